// Queries, scans and PartiQL.  These tests run with Dynoxide, too.
import assert from "node:assert/strict";
import { jsonLines } from "./programs.mjs";
import { AWKWARD, DIGITS_38, assertSameItem, newDice, randomItem, times } from "./samples.mjs";
import { becomes, call, eventually, get, newTable, plain, put } from "./server.mjs";
import { pageTest, twinTest } from "./tab.mjs";

const ID = "-it's & #1";
const table = await newTable("--sort", "n:N", "--global", "by-colour=colour/n:N", "--local", "by-rank=rank:N");
const ITEMS = `tables/${table}/items`;
await put(table, ...times(60, (n) => ({
  ...plain({ id: n < 25 ? ID : "other", n, rank: -n, colour: n % 10 ? "grey" : "red", pad: "x".repeat(900) }),
  "a.b": { L: [{ BOOL: n === 12 }] },
})));
await becomes(async () => (await call("Scan", { TableName: table, IndexName: "by-colour" })).Count, 60);

// The view has the items with these values of n, and so have its URL and its command.
async function assertFinds(tab, expected, column = 1) {
  await tab.showsColumn(column, expected);
  await tab.page.reload();
  await tab.showsColumn(column, expected);
  const printed = jsonLines(await tab.runCommand()).flatMap((line) => line.Items ?? [line]);
  assert.deepEqual(printed.map(({ n }) => Number(n.N ?? n)), expected);
}

async function search(tab, fields, expected, column) {
  await tab.fill(fields);
  await tab.click("Run");
  await assertFinds(tab, expected, column);
}

pageTest("a scan reads one page at a time, forth and back", async (tab) => {
  const all = (await call("Scan", { TableName: table })).Items.map(({ n }) => Number(n.N));
  await tab.open(ITEMS);
  await tab.showsColumn(1, all.slice(0, 50));
  assert.equal(tab.calls.filter((operation) => operation === "Scan").length, 1);
  await tab.click("Next");
  await tab.showsColumn(1, all.slice(50));
  await tab.click("Previous");
  await assertFinds(tab, all.slice(0, 50));
  await tab.click("Next");
  await assertFinds(tab, all.slice(50));
  assert.equal(await tab.control("Next").count(), 0);
});

pageTest("a page shows the units that it has consumed", async (tab) => {
  await tab.open(ITEMS, { key: ID });
  await tab.sees(/25 items\W*25 read\W*6 capacity units/);
  await tab.fill({ "Strongly consistent": false });
  await tab.click("Run");
  await tab.sees(/25 items\W*25 read\W*3 capacity units/);
});

pageTest("a query has conditions on the sort key, an order, and an index", async (tab) => {
  await tab.open(ITEMS);
  await tab.click("Query");
  await search(tab, { "Key id": ID }, times(25, (n) => n));
  await search(tab, { "Operator of n": ">=", "Key n": "23" }, [23, 24]);
  await search(tab, { "Operator of n": "between", "Key n": "-1", "Upper end": "2", Descending: true }, [2, 1, 0]);
  await search(tab, { "Table or index": "by-colour", "Key colour": "red", Descending: false }, [0, 10, 20, 30, 40, 50]);
  await search(tab, { "Table or index": "by-rank", "Key id": ID, "Operator of rank": "<", "Key rank": "-22" }, [24, 23], 2);
  await tab.fill({ "Key rank": "1,5" });
  await tab.click("Run");
  await tab.sees('rank: "1,5" is not a number', tab.alert);
});

pageTest("filters are combined, and take the type of their attribute", async (tab) => {
  await tab.open(ITEMS, { key: ID });
  await tab.sees("25 read");
  await tab.click("Add filter");
  await search(tab, { "Filter attribute": "colour", "Filter operator": "does not contain", "Filter value": "ey" }, [0, 10, 20]);
  await tab.sees(/3 items\W*25 read/);
  await tab.click("Add filter");
  await search(tab, { "Filter attribute": "rank", "Filter operator": "<>", "Filter value": "-1e1" }, [0, 20]);
  await tab.click("Remove the filter");
  await search(tab, { "Filter attribute": "`a.b`[0]", "Filter operator": "=", "Filter type": "BOOL", "Filter value": "true" }, [12]);
});

pageTest("an empty page of a filter is not the end", async (tab) => {
  await tab.open(ITEMS, { key: ID, filter: "rank", type: "N", value: "-12", limit: 10 });
  await tab.sees("later pages may have matches");
  await tab.click("Next");
  await assertFinds(tab, [12]);
});

pageTest("a row leads to its item, whatever the key, and an edit there keeps the rest", async (tab) => {
  const TableName = await newTable("--sort", "n:N");
  const item = { ...randomItem(newDice()), id: { S: AWKWARD.join("") }, n: { N: DIGITS_38 }, note: { S: "old" } };
  await put(TableName, item);
  await tab.open(`tables/${TableName}/items`);
  await tab.main.getByRole("cell", { name: DIGITS_38 }).click();
  await tab.fill({ "Value of note": "new" });
  await tab.click("Save");
  await tab.sees("The item is saved.");
  assertSameItem((await call("Scan", { TableName, ConsistentRead: true })).Items[0], { ...item, note: { S: "new" } });
});

pageTest("a wrong URL gets an explanation", async (tab) => {
  for (const [path, message] of [
    ["nowhere", "no such view"],
    [`tables/${table}/constructor`, "no view"],
    [`${ITEMS}?index=none`, "no index none"],
    [`${ITEMS}?key=a&key=1&op=like`, "unknown operator"],
    [`${ITEMS}?start={"id`, "The URL"],
    [`${ITEMS}?filter=a&type=X`, "unknown type"],
    [`tables/${table}/item?key=a`, "n needs a value"],
    [`tables/${table}/item?key=a&key=1`, "no such item"],
  ]) {
    await tab.open(path);
    await tab.sees(message, tab.main);
  }
});

pageTest("a SELECT has pages, reads an index, and shows its error", async (tab) => {
  await tab.open("sql");
  await search(tab, { Statement: `SELECT * FROM "${table}"\nWHERE id = '-it''s & #1' AND n < 2` }, [0, 1]);
  await search(tab, { Statement: `select n from "${table}"."by-colour" where colour = 'red' and n = 40` }, [40], 0);
  await tab.open("sql", { statement: `SELECT * FROM "${table}"` });
  await tab.sees("50 items");
  const first = await tab.column(1);
  await tab.click("Next");
  await eventually(async () => assert.equal(new Set([...first, ...(await tab.column(1))]).size, 60));
  await assertFinds(tab, (await tab.column(1)).map(Number));
  await tab.open("sql", { statement: "SELECT FROM" });
  await tab.sees("refused", tab.alert);
});

twinTest("a statement writes once, and not again at a reload", async (tab, submit) => {
  const name = await newTable();
  await put(name, plain({ id: "a", n: 1 }));
  await tab.open("sql");
  await tab.fill({ Statement: `UPDATE "${name}" SET n = n + 1 WHERE id = 'a'` });
  await submit("Run");
  await tab.page.reload({ waitUntil: "networkidle" });
  assertSameItem(await get(name, "a"), plain({ id: "a", n: 2 }));
});

pageTest("a SELECT after a comment is not taken for a write", async (tab) => {
  await tab.open("sql", { statement: `/* 1/2: select all\nfrom here */ SELECT * FROM "${table}"` });
  await tab.sees(/50 items|refused/, tab.main); // not every server knows comments
  await tab.command(/--limit 50/);
});

pageTest("a URL never writes", async (tab) => {
  const name = await newTable();
  const insert = `INSERT INTO "${name}" VALUE {'id': 'a'}`;
  for (const before of ["", "/* SELECT */", "-- SELECT\n", "--\rSELECT\n", "/*/ SELECT */", "/* /* */ SELECT */", `SELECT * FROM "${name}";`]) {
    await tab.open("sql", { statement: before + insert });
    await tab.sees(/only when you press Run|refused|No item matches/, tab.main);
    assert.equal(await get(name, "a"), undefined, before);
  }
});
