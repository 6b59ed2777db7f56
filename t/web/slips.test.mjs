// A slip of the hand damages nothing, and loses no work.
import assert from "node:assert/strict";
import { ddb } from "./programs.mjs";
import { DIGITS_38, assertSameItem } from "./samples.mjs";
import { describe, get, newTable, plain, put } from "./server.mjs";
import { pageTest, twinTest } from "./tab.mjs";

async function tableWith(attributes) {
  const table = await newTable();
  await put(table, plain({ id: "a", ...attributes }));
  return table;
}

async function secondClick({ page: { mouse } }) {
  await mouse.down({ clickCount: 2 });
  await mouse.up({ clickCount: 2 });
}

pageTest("a double click runs a statement once", async (tab) => {
  const table = await tableWith({ n: 0 });
  await tab.open("sql", { statement: `UPDATE "${table}" SET n = n + 1 WHERE id = 'a'` });
  await tab.click("Run");
  await tab.sees("was carried out");
  await secondClick(tab);
  await tab.sees("was carried out");
  assertSameItem(await get(table, "a"), plain({ id: "a", n: 1 }));
});

pageTest("a double click removes one attribute, and Enter adds no line end", async (tab) => {
  const table = await tableWith({ x: "1", y: "2" });
  await tab.open(`tables/${table}/item`, { key: "a" });
  await tab.click("Remove x");
  await secondClick(tab);
  await tab.fill({ "Value of y": "paid" });
  await tab.page.keyboard.press("Enter");
  await tab.sees("The item is saved.");
  assertSameItem(await get(table, "a"), plain({ id: "a", y: "paid" }));
});

pageTest("time to live that would delete items at once needs a confirmation", async (tab) => {
  await tab.open(`tables/${await tableWith({ created: Math.floor(Date.now() / 1000) - 60 })}/settings`);
  await tab.click("Turn on");
  await tab.fill({ Attribute: "created" }, tab.dialog);
  await tab.page.keyboard.press("Enter");
  await tab.sees("1 would be deleted now");
  await tab.page.keyboard.press("Enter");
  await tab.fill({ "I mean it": true }, tab.dialog);
  assert.deepEqual(tab.writes, []);
  await tab.click("Turn on", tab.dialog);
  await tab.sees("An item expires");
});

pageTest("an index gets the type of the items, and another type needs a confirmation", async (tab) => {
  const table = await tableWith({ total: 7 });
  await tab.open(`tables/${table}/indexes`);
  await tab.click("Add index");
  await tab.fill({ "Index name": "by-total", "Partition key": "total", "Type of the partition key": "S" }, tab.dialog);
  await tab.click("Add index", tab.dialog);
  await tab.sees("total is not a string");
  assert.deepEqual(tab.writes, []);
  await tab.fill({ "Partition key": "total " }, tab.dialog);
  await tab.click("Add index", tab.dialog);
  await tab.showsColumn(0, ["by-total"]);
  assert.equal((await describe(table)).AttributeDefinitions.find((each) => each.AttributeName === "total").AttributeType, "N");
});

pageTest("pasted JSON is converted on request, but not DynamoDB JSON with a mistake", async (tab) => {
  const table = await newTable();
  const item = (id) => ({ id: { S: id }, n: { N: DIGITS_38 }, l: { L: [{ NULL: true }, { M: { b: { BOOL: true } } }] } });
  const texts = { a: `\ufeff{"id": "a", "n": ${DIGITS_38}, "l": [null, {"b": true}]}`, b: JSON.stringify({ Item: item("b") }) };
  for (const [id, text] of Object.entries(texts)) {
    await tab.open(`tables/${table}/new`);
    await tab.click("JSON");
    await tab.fill({ "Item as DynamoDB JSON": '{"id": "c", "tags": {"SS": ["x"]}}' });
    assert.equal(await tab.control("Convert to DynamoDB JSON").count(), 0);
    await tab.fill({ "Item as DynamoDB JSON": text });
    await tab.click("Convert to DynamoDB JSON");
    await tab.click("Save");
    await tab.sees("The item is created.");
    assertSameItem(await get(table, id), item(id));
  }
});

pageTest("a filter on a nested number gets its type, and an item leads back to the results", async (tab) => {
  const table = await tableWith({});
  await ddb("put", table, '{"id": "b", "lines": [{"q": 1}, {"q": 2}]}');
  await tab.open(`tables/${table}/items`);
  await tab.sees("2 read");
  await tab.click("Add filter");
  await tab.fill({ "Filter attribute": "lines[1].q", "Filter value": "2" });
  await tab.click("Run");
  await tab.showsColumn(0, ["b"]);
  await tab.main.getByText("b", { exact: true }).click();
  await tab.click("Back to the results");
  await tab.showsColumn(0, ["b"]);
});

pageTest("a statement that has not run is there after Back", async (tab) => {
  await tab.open("sql");
  await tab.fill({ Statement: "SELECT half" });
  await tab.click("Tables", tab.page);
  await tab.sees("All backups");
  await tab.page.goBack();
  assert.equal(await tab.field("Statement").inputValue(), "SELECT half");
});

twinTest("a stream can be disabled again", async (tab, submit) => {
  const table = await newTable();
  await ddb("tail", table, "--enable", "--once");
  await tab.open(`tables/${table}/settings`);
  await tab.click("Disable stream");
  await submit("Disable stream", /UpdateTable/);
  await tab.sees("Stream Off");
});
