// Other people's text, other people's pages, and users who may only read.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { bash, ddb } from "./programs.mjs";
import { assertSameItem, times } from "./samples.mjs";
import { call, describe, eventually, get, newName, newTable, newUser, plain, put } from "./server.mjs";
import { pageTest } from "./tab.mjs";

const markup = (place) => `<img data-planted>&lt;${place}`;

async function assertText(tab, ...places) {
  for (const place of places) await tab.sees(markup(place));
  assert.equal(await tab.page.locator("[data-planted]").count(), 0);
}

pageTest("the harness notices an exception and a violation of the content security policy", async (tab) => {
  await tab.open("sql");
  await tab.page.evaluate(() => {
    document.body.setAttribute("style", "color: red");
    setTimeout(() => (document.body.innerHTML = "<b>"));
  });
  await eventually(() => assert.match(tab.faults.join(), /Content Security Policy.*TypeError.*TrustedHTML/s));
  tab.faults.length = 0;
});

pageTest("markup in names, keys, values, errors, requests and events stays text", async (tab) => {
  const TableName = newName();
  const Key = plain({ [markup("key name")]: markup("key") });
  const item = { ...Key, ...plain({ [markup("name")]: markup("value") }), map: { M: { [markup("inner")]: { SS: [markup("member")] } } } };
  const all = ["key name", "key", "name", "value", "inner", "member"];
  await ddb("create", TableName, "--key", markup("key name"), "--global", `index=${markup("name")}`);
  await ddb("ttl", TableName, markup("expiry"));
  await ddb("tail", TableName, "--enable", "--once");
  await put(TableName, item);
  for (const [path, query, places] of [
    ["tables", { filter: TableName }, ["key name"]],
    ["tables", { filter: markup("filter") }, ["filter"]],
    [`tables/${TableName}/items`, {}, all],
    [`tables/${TableName}/changes`, { from: "start" }, all],
    [`tables/${TableName}/indexes`, {}, ["name"]],
    [`tables/${TableName}/settings`, {}, ["key name", "expiry"]],
    [`tables/${encodeURIComponent(markup("error"))}`, {}, ["error"]],
    ["sql", { statement: `SELECT * FROM "${TableName}"` }, all],
    ["events", {}, ["expiry"]],
    [`tables/${TableName}/item`, { key: markup("key") }, ["key name", "key"]],
  ]) {
    await tab.open(path, query);
    await assertText(tab, ...places);
  }
  assert.equal(await tab.field(`Value of ${markup("name")}`).inputValue(), markup("value"));
  await put(TableName, { ...item, theirs: { S: markup("conflict") } });
  await tab.click("Save");
  await assertText(tab, "conflict");

  await tab.open("requests");
  await tab.sees("Live");
  await call("GetItem", { TableName, Key });
  await assert.rejects(get(markup("error"), "a"));
  await call("ExecuteStatement", { Statement: `SELECT "${markup("statement")}" FROM "${TableName}"` });
  await tab.click("ExecuteStatement");
  await assertText(tab, "key name", "error", "statement");

  await tab.open("hot", { table: TableName });
  await eventually(async () => {
    await Promise.all(times(200, () => call("GetItem", { TableName, Key })));
    assert.equal(await tab.region("Keys").count(), 1);
  });
  await assertText(tab, "key name", "key");
});

pageTest("a page of another origin can neither write, read nor frame, even with the token", async (tab, t) => {
  const TableName = await newTable();
  const body = JSON.stringify({ TableName, Item: plain({ id: "a=b" }) });
  const site = createServer((_, response) => response.setHeader("Content-Type", "text/html").end("<body>")).listen(0, "127.0.0.1");
  t.after(() => site.close().closeAllConnections());
  await once(site, "listening");
  await tab.open("tables");
  const { url } = tab.web;
  const putUrl = `${url}api/call/PutItem`;
  const fetchIn = (page, ...request) => page.evaluate((given) => fetch(...given).then(({ status }) => status, () => "blocked"), request);
  const other = await tab.page.context().newPage();
  t.after(() => other.close());
  await other.goto(`http://127.0.0.1:${site.address().port}/`);

  assert.equal(await fetchIn(other, `${url}api/session`), "blocked");
  assert.equal(await fetchIn(other, putUrl, { method: "POST", body, headers: { "Content-Type": "application/json" } }), "blocked");
  await fetchIn(other, putUrl, { method: "POST", body, mode: "no-cors", referrerPolicy: "no-referrer" });
  await other.setContent(`<iframe src="${url}"></iframe>`);
  assert.match(other.frames()[1].url(), /^chrome-error:/);
  const [name, value] = body.split("=");
  await other.setContent(`<form method=post enctype=text/plain action="${putUrl}"><button name='${name}' value='${value}'>`);
  const [answer] = await Promise.all([other.waitForResponse(putUrl), other.getByRole("button").click()]);
  assert.equal(answer.status(), 403);
  assert.equal(await get(TableName, "a=b"), undefined);

  assert.equal(await fetchIn(tab.page, "/api/call/PutItem", { method: "POST", body }), 403);
  assert.equal(await fetchIn(tab.page, putUrl, { method: "POST", body }), 200);
  assert.deepEqual(await tab.page.context().cookies(), []);
});

pageTest("a user who may only read changes nothing", async (tab) => {
  const table = await newTable("--global", "index=n:N");
  await put(table, plain({ id: "a", n: 1 }));
  await tab.serve([], await newUser("--read", table));
  // The view, the button that opens a dialog, what is typed, and the button that sends it.
  for (const [path, opener, fields, button] of [
    [`tables/${table}/item?key=a`, "", { "Value of n": "2" }, "Save"],
    [`tables/${table}/item?key=a`, "Delete", {}, "Delete item"],
    [`tables/${table}/new`, "", { "Value of id": "b" }, "Save"],
    [`tables/${table}/changes`, "Turn the stream on", {}, "Turn on"],
    [`tables/${table}/indexes`, "Drop", {}, "Drop index"],
    [`tables/${table}/backups`, "Create backup", {}, "Create backup"],
    [`tables/${table}/settings`, "Drop table", { "Type the table's name to confirm": table }, "Drop table"],
    ["create", "", { "Table name": "mine", "Partition key": "id" }, "Create table"],
    ["sql", "", { Statement: `DELETE FROM "${table}" WHERE id = 'a'` }, "Run"],
  ]) {
    const within = opener ? tab.dialog : tab.main;
    await tab.open(path);
    if (opener) await tab.click(opener);
    await tab.fill(fields, within);
    await tab.click(button, within);
    await tab.sees("A policy does not allow this", within);
  }
  assert.equal(await ddb("scan", table), '{"id":"a","n":1}\n');
  assert.equal((await describe(table)).GlobalSecondaryIndexes[0].IndexStatus, "ACTIVE");
});

pageTest("such a user sees neither other tables nor the cluster", async (tab) => {
  const [table, hidden] = [await newTable(), await newTable()];
  const reader = await newUser("--read", table);
  await assert.rejects(bash(`ddb desc ${hidden}`, reader), /not authorized/);
  await tab.serve([], reader);
  for (const path of [`tables/${hidden}/items`, `tables/${hidden}/changes`, `sql?statement=SELECT * FROM "${hidden}"`, "backups"]) {
    await tab.open(path);
    await tab.sees("A policy does not allow this", tab.alert);
  }
  for (const path of ["requests", "hot", "cluster", "events"]) {
    await tab.open(path);
    await tab.sees(/not available .*root key/, tab.main);
  }
  assert.deepEqual(await tab.page.getByRole("navigation", { name: "Sections" }).getByRole("link").allInnerTexts(), ["Tables", "PartiQL"]);
  await tab.page.keyboard.type(`/${table}\n`);
  await tab.sees("The table is empty");
});

pageTest("a wrong secret is refused, and is not in the answer", async (tab) => {
  await tab.serve([], { AWS_SECRET_ACCESS_KEY: "almost-the-right-secret" });
  await tab.open("tables");
  await tab.sees(/signature/i, tab.alert);
});

pageTest("with --read-only no view offers a change, and the program refuses one", async (tab) => {
  const table = await newTable("--global", "index=n:N");
  await put(table, plain({ id: "a", n: 1 }));
  await ddb("backup", table);
  await tab.serve(["--read-only"]);
  const ofTable = { items: "1 read", new: "read-only", changes: "no stream", indexes: "Global", backups: /Available.*Disabled/, settings: "not expire", "item?key=a": "partition key" };
  for (const [path, shown] of [["tables", "On demand"], ["create", "read-only"], ...Object.entries(ofTable).map(([view, text]) => [`tables/${table}/${view}`, text])]) {
    await tab.open(path);
    await tab.sees(shown, tab.main);
    assert.deepEqual(await tab.control(/^(Create|New|Save|Delete|Drop|Turn|Restore|Remove|Duplicate|Add (?!filter))/).allInnerTexts(), [], path);
  }
  assert.equal(await tab.field("Value of n").isEditable(), false);
  await tab.open("sql", { statement: `SELECT * FROM "${table}"` });
  await tab.showsColumn(0, ["a"]);
  await tab.fill({ Statement: `DELETE FROM "${table}" WHERE id = 'a'` });
  await tab.click("Run");
  await tab.sees("This page is read-only", tab.alert);
  assertSameItem(await get(table, "a"), plain({ id: "a", n: 1 }));
});
