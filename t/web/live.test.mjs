// Changes, requests and hot keys.
import assert from "node:assert/strict";
import { bash, consumedUnits, ddb } from "./programs.mjs";
import { DIGITS_38, times } from "./samples.mjs";
import { becomes, call, describe, eventually, get, newTable, newUser, plain, put } from "./server.mjs";
import { pageTest } from "./tab.mjs";

const changes = (tab) => tab.main.getByRole("list", { name: "Changes" }).getByRole("listitem");
const texts = (within, role) => within.getByRole(role).allTextContents();

async function watchedTable(tab) {
  const table = await newTable();
  await ddb("tail", table, "--enable", "--once");
  await tab.open(`tables/${table}/changes`);
  await tab.sees("Live");
  return table;
}

pageTest("a stream is turned on only on request, by the page or by its command", async (tab) => {
  for (const turnOn of [async () => tab.start(await tab.command()), () => tab.click("Turn on", tab.dialog)]) {
    const table = await newTable();
    await tab.open(`tables/${table}/changes`);
    await tab.click("Turn the stream on");
    assert.equal((await describe(table)).StreamSpecification, undefined);
    await turnOn();
    await becomes(async () => (await describe(table)).StreamSpecification?.StreamViewType, "NEW_AND_OLD_IMAGES");
  }
  await tab.sees("Live");
});

pageTest("an insert, an update and a delete appear as differences", async (tab) => {
  const table = await watchedTable(tab);
  const item = (N, SS) => ({ ...plain({ id: "a", same: "same" }), map: { M: { n: { N } } }, tags: { SS } });
  const next = DIGITS_38.replace(/8$/, "9");
  await put(table, item(DIGITS_38, ["x", "y"]));
  await put(table, item(next, ["y", "z"]));
  await ddb("del", table, "a");
  await tab.sees(/Remove id a .*Modify id a .*Insert id a /, changes(tab));
  const update = changes(tab).nth(1);
  assert.deepEqual(await texts(update, "term"), ["map.n", "tags"]);
  assert.deepEqual(await texts(update, "deletion"), [DIGITS_38, '<<"x">>']);
  assert.deepEqual(await texts(update, "insertion"), [next, '<<"z">>']);
  await tab.click("Clear");
  await tab.sees("Waiting for changes");
  await tab.click("Last 24 hours");
  await tab.sees("3 changes");
  const tail = tab.start(await tab.command());
  await becomes(() => tail.lines.map((line) => JSON.parse(line).eventName), ["INSERT", "MODIFY", "REMOVE"]);
});

pageTest("the changes of transactions appear once and in order, across splits; a cancelled one has none", async (tab) => {
  const TableName = await watchedTable(tab);
  const ids = [..."abcdef"];
  const transact = (n, ...more) => call("TransactWriteItems", { TransactItems: [...ids.map((id) => ({ Put: { TableName, Item: plain({ id, n }) } })), ...more] });
  const impossible = { ConditionCheck: { TableName, Key: plain({ id: "none" }), ConditionExpression: "attribute_exists(id)" } };
  for (let n = 1; n <= 6; n++) {
    if (n % 2 === 0) await ddb("split", TableName, "--at", ids[n - 1]);
    await assert.rejects(transact(-1, impossible), /TransactionCanceled/);
    await eventually(() => transact(n));
  }
  await tab.sees("36 changes");
  for (const id of ids) assert.deepEqual(await texts(changes(tab).filter({ hasText: `id ${id}` }), "insertion"), [..."654321"]);
});

pageTest("a list can be paused, keeps only its newest rows, and counts all", async (tab) => {
  const table = await watchedTable(tab);
  await tab.click("Pause");
  for (let n = 1; n <= 300; n++) await put(table, plain({ id: "a", n }));
  await tab.sees("300 changes, 0 shown");
  await tab.click("Resume");
  await becomes(() => texts(changes(tab), "insertion"), times(100, (i) => `${300 - i}`));
});

pageTest("a list of the last 24 hours says that it has skipped changes", async (tab) => {
  const table = await watchedTable(tab);
  await tab.click("Last 24 hours");
  await put(table, ...times(1010, (i) => plain({ id: `${i}` })));
  await tab.sees("1,010 changes");
  await tab.page.reload(); // the feed goes on, and has only its last lines
  await tab.sees(/1,010 changes.*has skipped some changes/);
});

pageTest("requests appear with their keys, and with the reason of a policy's refusal", async (tab) => {
  const [table, other] = [await newTable("--sort", "n:N"), await newTable()];
  const reader = await newUser("--read", table);
  const refusedPut = () => assert.rejects(bash(`ddb call PutItem '${JSON.stringify({ TableName: table, Item: plain({ id: "a", n: 1 }) })}'`, reader));
  const read = () => call("GetItem", { TableName: table, Key: { id: { S: "a" }, n: { N: DIGITS_38 } } });
  await tab.open("requests", { table });
  await tab.sees("Live");
  await get(other, "a");
  await read();
  await refusedPut();
  await tab.showsColumn(1, ["PutItem", "GetItem"]);
  await tab.sees(`id a n ${DIGITS_38}`);
  await tab.click("PutItem");
  await tab.sees(/AccessDeniedException.* because no identity-based policy allows/, tab.dialog);
  await tab.click(reader.AWS_ACCESS_KEY_ID, tab.dialog);
  await tab.dialog.waitFor({ state: "detached" });
  await tab.command(/--access-key/);
  await tab.fill({ "Errors only": true });
  const trace = tab.start(await tab.command(/--errors/));
  await eventually(async () => {
    await bash(`ddb scan ${table}`, reader);
    await assert.rejects(get("missing", "a"));
    await refusedPut();
    assert.ok(trace.lines.filter((line) => /PutItem.*AccessDenied/.test(line)).length > 1 && (await tab.column(1)).length > 1);
  });
  assert.deepEqual(new Set(await tab.column(1)), new Set(["PutItem"]));
  assert.doesNotMatch(trace.lines.join(), /GetItem|Scan/);
});

pageTest("the hottest key comes first", async (tab) => {
  const TableName = await newTable("--sort", "n:N");
  await tab.open("hot", { table: TableName });
  await tab.sees("Nothing is hot");
  await eventually(async () => {
    await Promise.all(times(200, (i) => call("GetItem", { TableName, Key: { id: { S: i % 5 ? "star" : `extra${i}` }, n: { N: DIGITS_38 } } })));
    assert.match((await tab.column(2, tab.region("Keys")))[0], /^id star/);
    assert.match(await tab.runCommand(), /star/);
  });
});

// The page's clock runs fast, so that a refresh after an hour would be seen.
pageTest("an idle page asks for no items, and consumes no capacity", async (tab) => {
  await tab.page.clock.install();
  const table = await watchedTable(tab);
  await put(table, plain({ id: "a" }));
  const ofTable = { items: "1 read", "item?key=a": "partition key", "changes?from=start": "Insert", indexes: "No indexes", backups: /No backups.*Disabled/, settings: "not expire" };
  const others = { [`tables?filter=${table}`]: "On demand", [`sql?statement=SELECT * FROM "${table}"`]: "1 item", requests: "Live", hot: /is hot|Reads/, cluster: "leader", events: "created" };
  for (const [path, shown] of [...Object.entries(ofTable).map(([view, text]) => [`tables/${table}/${view}`, text]), ...Object.entries(others)]) {
    await tab.open(path);
    await tab.sees(shown, tab.main);
    const before = await consumedUnits();
    assert.ok(before > 0);
    tab.calls = [];
    for (let i = 0; i < 6; i++) {
      await tab.page.clock.fastForward("20:00");
      assert.equal(await consumedUnits(), before, path);
    }
    assert.deepEqual(tab.calls.filter((operation) => operation !== "ListTables"), [], path);
  }
});
