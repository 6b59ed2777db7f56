// The editor's controls, its refusals, and changes that others make meanwhile.
import assert from "node:assert/strict";
import { ddb } from "./programs.mjs";
import { DIGITS_38, EXTREMES, assertSameItem } from "./samples.mjs";
import { get, newName, newTable, plain, put } from "./server.mjs";
import { pageTest, twinTest } from "./tab.mjs";

const table = await newTable();

// Stores an item, and opens it.  Answers its key.
async function edit(tab, attributes, id = newName()) {
  await put(table, { ...attributes, id: { S: id } });
  await tab.open(`tables/${table}/item`, { key: id });
  await tab.field("Value of id").waitFor();
  return id;
}

const assertStored = async (id, attributes) => assertSameItem(await get(table, id), attributes && plain({ id, ...attributes }));

twinTest("the form makes an item of all ten types", async (tab, submit) => {
  const id = `-it's ${newName()}`;
  const scalars = { S: "two\nlines", N: DIGITS_38, B: "AP8=" };
  async function add(type) {
    await tab.control("Add attribute").last().click();
    await tab.fill({ Name: type, Type: type });
  }
  await tab.open(`tables/${table}/items`);
  await tab.click("New item");
  await tab.fill({ "Value of id": id });
  for (const [type, text] of Object.entries(scalars)) {
    await add(type);
    await tab.fill({ [`Value of ${type}`]: text });
    await add(`${type}S`);
    await tab.control("Add member").last().click();
    await tab.fill({ Value: text });
  }
  await add("BOOL");
  await tab.fill({ "Value of BOOL": "true" });
  await add("NULL");
  await add("L");
  await tab.click("Add element");
  await add("M");
  await tab.click("Add attribute");
  await tab.fill({ Name: "__proto__", Value: "last" });
  await submit("Save", /last/);
  const { S, N, B } = scalars;
  const contents = { S, N, B, SS: [S], NS: [N], BS: [B], BOOL: true, NULL: true, L: [{ S: "" }], M: { ["__proto__"]: { S: "last" } } };
  assertSameItem(await get(table, id), { id: { S: id }, ...Object.fromEntries(Object.entries(contents).map(([type, x]) => [type, { [type]: x }])) });
});

twinTest("attributes of a large item are changed, removed, renamed and given another type", async (tab, submit) => {
  const large = EXTREMES["400 KB of text"];
  const id = await edit(tab, { ...large, ...plain({ crlf: "a\r\nb", gone: 1, z: "42" }) });
  assertSameItem(JSON.parse(await tab.runCommand()), await get(table, id));
  await tab.click("Remove gone");
  await tab.fill({ Name: "renamed", Type: "N", "Value of crlf": '"a\\r\\nlast"' });
  await tab.sees(/crlf.*last.*gone.*renamed 42/, tab.region("Unsaved changes"));
  await submit("Save", /last/);
  assertSameItem(await get(table, id), { ...large, ...plain({ id, crlf: "a\r\nlast", renamed: 42 }) });
});

twinTest("an item is deleted, and not the one whose key ends at its NUL", async (tab, submit) => {
  await put(table, plain({ id: "-short" }));
  for (const id of ["-short\0long", "-short"]) {
    await assertStored("-short", {});
    await edit(tab, {}, id);
    await tab.click("Delete");
    await submit("Delete item");
    await assertStored(id, undefined);
  }
});

pageTest("a duplicate does not replace an item", async (tab) => {
  const id = await edit(tab, plain({ n: 1 }));
  await tab.click("Duplicate");
  await tab.main.getByRole("heading", { name: "New item" }).waitFor();
  await tab.fill({ "Value of n": "2" });
  await tab.click("Save");
  await tab.sees("An item with this key exists", tab.alert);
  await assertStored(id, { n: 1 });
});

pageTest("a mistake is named, and nothing is written", async (tab) => {
  await edit(tab, plain({ n: 1 }));
  await tab.fill({ "Value of n": `${DIGITS_38}9` });
  await tab.click("Save");
  await tab.sees("n: The number has 39 digits", tab.alert);
  await tab.click("JSON");
  for (const [json, message] of [["{", "JSON"], ["{}", "id needs a value"], ['{"id": "a"}', "needs its type"], ['{"id": {"N": "1"}}', /id .*String/i]]) {
    await tab.fill({ "Item as DynamoDB JSON": json });
    await tab.field("Item as DynamoDB JSON").press("Control+Enter");
    await tab.sees(message, tab.alert);
  }
  assert.deepEqual(tab.writes, []);
});

pageTest("unsaved work is left only after a question", async (tab) => {
  await edit(tab, plain({ n: 1 }));
  const url = tab.page.url();
  await tab.fill({ "Value of n": "2" });
  tab.declines = true;
  await Promise.all([tab.page.waitForEvent("dialog"), tab.click("Indexes")]);
  await tab.page.waitForURL(url);
  assert.equal(await tab.field("Value of n").inputValue(), "2");
  tab.declines = false;
  await tab.click("Indexes");
  await tab.sees("No indexes");
});

pageTest("a save whose answer is lost, before or behind ddb web, says so and is not repeated", async (tab) => {
  for (const loseAnswer of [
    () => ddb("fault", "add", "--table", table, "--op", "UpdateItem", "--lose-answer", "1", "--count", "1"),
    () => tab.page.route("**/UpdateItem", (route) => route.fetch().then(() => route.abort())),
  ]) {
    const id = await edit(tab, plain({ n: 1 }));
    await loseAnswer();
    await tab.fill({ "Value of n": "2" });
    await tab.click("Save");
    await tab.sees("may have been carried out", tab.alert);
    await assertStored(id, { n: 2 });
  }
  assert.deepEqual(tab.writes, ["UpdateItem", "UpdateItem"]);
});

// What another client makes of {mine: "old", other: "old"}, and what the page then shows.
const RIVALS = [
  ["a change of the same attribute", { mine: "theirs", other: "old" }, /changed this item.*mine.*old.*theirs/],
  ["a change of another attribute", { mine: "old", other: "theirs" }, /changed this item.*other.*old.*theirs/],
  ["a removed attribute", { mine: "old" }, /changed this item.*other/],
  ["an added attribute", { mine: "old", other: "old", added: "theirs" }, /changed this item.*added.*theirs/],
  ["a deletion", undefined, /deleted this item/],
];
const MOMENTS = { "during the editing": (tab, operation, change) => change(), "just before the write": (tab, ...rest) => tab.before(...rest) };

for (const [moment, at] of Object.entries(MOMENTS)) {
  for (const [what, theirs, shown] of RIVALS) {
    pageTest(`${what} ${moment} is shown, and not overwritten`, async (tab) => {
      const id = await edit(tab, plain({ mine: "old", other: "old" }));
      await tab.fill({ "Value of mine": "ours" });
      await at(tab, "UpdateItem", () => (theirs ? put(table, plain({ id, ...theirs })) : ddb("del", table, id)));
      await tab.click("Save");
      if (theirs?.added && moment === "just before the write") {
        await tab.sees("also has what somebody else has just added"); // cmd/ddb-web/page/DESIGN, Saving
      } else {
        await tab.sees(shown, tab.alert);
        await assertStored(id, theirs);
        await tab.click(theirs ? "Apply my changes to their version" : "Keep it as a new item");
        await tab.click("Save");
        await tab.sees(/The item is (saved|created)/);
      }
      await assertStored(id, { ...(theirs ?? { other: "old" }), mine: "ours" });
    });
  }

  pageTest(`a change ${moment} stops a delete`, async (tab) => {
    const id = await edit(tab, plain({ n: 1 }));
    await at(tab, "DeleteItem", () => put(table, plain({ id, n: 2 })));
    await tab.click("Delete");
    await tab.click("Delete item", tab.dialog);
    await tab.click("Show their version");
    assert.equal(await tab.field("Value of n").inputValue(), "2");
    await assertStored(id, { n: 2 });
  });
}
