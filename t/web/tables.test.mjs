// Tables, indexes and time to live.  These tests run with Dynoxide, too.
import assert from "node:assert/strict";
import { ddb } from "./programs.mjs";
import { times } from "./samples.mjs";
import { becomes, call, describe, eventually, newName, newTable, plain, put } from "./server.mjs";
import { pageTest, twinTest } from "./tab.mjs";

const keyNames = ({ KeySchema }) => KeySchema.map((key) => key.AttributeName);

pageTest("the list has all tables in pages, and its filter is in the URL", async (tab) => {
  const prefix = newName();
  const names = times(105, (i) => `${prefix}-${100 + i}`);
  await Promise.all(names.map((name) => ddb("create", name, "--key", "number:N", "--no-wait")));
  // The first rows do not wait for the second hundred names.
  const held = [];
  await tab.page.route("**/ListTables", (route) => (route.request().postData() === "{}" || held.push(route) > 1) && route.continue());
  await tab.open("tables");
  await tab.fill({ "Filter by name": prefix.toUpperCase() });
  await tab.showsColumn(0, names.slice(0, 30));
  await eventually(() => held[0].continue());
  await tab.click("Next");
  await tab.showsColumn(0, names.slice(30, 60));
  await tab.page.reload();
  await tab.showsColumn(0, names.slice(30, 60));
  await tab.fill({ "Filter by name": names[104] });
  await tab.sees(/-204 \w+ number ?N .*On demand/, tab.main);
  assert.match(await tab.runCommand(), /-204 .*number/);
  await tab.click(names[104]);
  await tab.sees("The table is empty");
});

twinTest("a table is created with its indexes, described, and dropped", async (tab, submit) => {
  const name = `-${newName()}`;
  await tab.open("tables");
  await tab.click("Create table");
  await tab.fill({ "Table name": name, "Partition key": "it's", "Sort key": "$n", "Type of the sort key": "N" });
  await tab.fill({ Capacity: "Provisioned", "Read capacity units": "7" });
  await tab.click("Add local index");
  await tab.fill({ "Index name": "near", "Sort key": "bytes", "Type of the sort key": "B", Projection: "Keys only" });
  await tab.click("Add global index");
  await tab.fill({ "Index name": "far", "Partition key": "a b", Projection: "INCLUDE", "Projected attributes": "x, y" });
  await submit("Create table", /ddb create/);
  const table = await describe(name);
  const indexes = [...table.LocalSecondaryIndexes, ...table.GlobalSecondaryIndexes];
  assert.deepEqual([table, ...indexes].map(keyNames), [["it's", "$n"], ["it's", "bytes"], ["a b"]]);
  assert.deepEqual(table.AttributeDefinitions.map((each) => `${each.AttributeName}:${each.AttributeType}`).sort(), ["$n:N", "a b:S", "bytes:B", "it's:S"]);
  assert.deepEqual(indexes.map((index) => index.Projection), [{ ProjectionType: "KEYS_ONLY" }, { ProjectionType: "INCLUDE", NonKeyAttributes: ["x", "y"] }]);

  await tab.open(`tables/${name}/settings`);
  await tab.sees(/Active.*it's.*\$n.*7 RCU, 5 WCU/, tab.region("Description"));
  assert.match(await tab.runCommand(), /it's/);
  await tab.click("Drop table");
  await tab.fill({ "Type the table's name to confirm": name }, tab.dialog);
  await submit("Drop table", /ddb drop/, "y");
  await eventually(() => assert.rejects(describe(name), /ResourceNotFound/));
  await tab.open(`tables/${name}/items`);
  await tab.sees("Not found", tab.alert);
});

pageTest("a key with two types, a name that is taken, and a wrong confirmation are refused", async (tab) => {
  const table = await newTable();
  await tab.open("create");
  await tab.fill({ "Table name": table, "Partition key": "a:b", "Sort key": "a:b", "Type of the sort key": "N" });
  await tab.click("Create table");
  await tab.sees("a:b has two types", tab.alert);
  await tab.fill({ "Sort key": "" });
  await tab.click("Create table");
  await tab.sees("already exists", tab.alert);
  await tab.open(`tables/${table}/settings`);
  await tab.click("Drop table");
  await tab.fill({ "Type the table's name to confirm": "other" }, tab.dialog);
  await tab.click("Drop table", tab.dialog);
  await tab.sees("nothing was dropped", tab.alert);
  assert.deepEqual(tab.writes, ["CreateTable"]);
});

twinTest("an index is added, read, and dropped", async (tab, submit) => {
  for (const key of ["the year", "a/b=c"]) {
    const table = await newTable();
    await put(table, plain({ id: "in", [key]: 1965 }), plain({ id: "out" }));
    await tab.open(`tables/${table}/indexes`);
    await tab.click("Add index");
    await tab.fill({ "Index name": "-by", "Partition key": key, "Type of the partition key": "N" }, tab.dialog);
    await submit("Add index");
    await tab.sees(`-by Global Active ${key}`);
    assert.match(await tab.runCommand(), /-by/);
    await tab.click("-by");
    await tab.showsColumn(1, ["in"]);
    await tab.click("Indexes");
    await tab.click("Drop");
    await submit("Drop index");
    await tab.sees("No indexes");
  }
});

twinTest("time to live is turned on and off", async (tab, submit) => {
  const TableName = await newTable();
  const state = async () => (await call("DescribeTimeToLive", { TableName })).TimeToLiveDescription;
  await tab.open(`tables/${TableName}/settings`);
  await tab.click("Turn on");
  await tab.fill({ Attribute: "--it's over" }, tab.dialog);
  await submit("Turn on");
  await becomes(state, { TimeToLiveStatus: "ENABLED", AttributeName: "--it's over" });
  await tab.sees("--it's over", tab.region("Time to live"));
  await tab.click("Turn off");
  await submit("Turn off");
  await tab.sees("Items do not expire");
  await becomes(async () => (await state()).TimeToLiveStatus, "DISABLED");
});
