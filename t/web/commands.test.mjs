// The requests and the commands that cmd/ddb-web/page/core makes do the same to a server.  No browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { pathText } from "../../cmd/ddb-web/page/core/path.js";
import { keyTexts } from "../../cmd/ddb-web/page/core/schema.js";
import { FILTER_OPS, SORT_OPS, fromUrl, operationOf, toCommand, toRequest, toUrl } from "../../cmd/ddb-web/page/core/search.js";
import { commandLine } from "../../cmd/ddb-web/page/core/shell.js";
import { createCommand, createRequest } from "../../cmd/ddb-web/page/core/create.js";
import { deleteCommand, getCommand, putCommand, updateRequest } from "../../cmd/ddb-web/page/core/write.js";
import { queryString } from "../../cmd/ddb-web/page/route.js";
import { bash, jsonLines } from "./programs.mjs";
import { AWKWARD, EXTREMES, assertSameItem, newDice, randomItem, scalar, times } from "./samples.mjs";
import { becomes, call, describe, get, newName, newTable, plain, put } from "./server.mjs";

const run = (command) => bash(commandLine(command, { options: [] }, null));
const content = (value) => Object.values(value)[0];

// All of them with EVERY=1.
const awkwardTexts = (dice) => (process.env.EVERY ? AWKWARD : [...new Set(["a\0b", "a,b", "--help", "> 1", ...dice.shuffled(AWKWARD).slice(0, 8)])]);

async function created(definition) {
  await call("CreateTable", createRequest({ indexes: [], ...definition }));
  await becomes(async () => (await describe(definition.name)).TableStatus, "ACTIVE");
  return describe(definition.name);
}

// Items are known by their attribute "tag".  Answers the tags.
async function assertSameSearch(table, members) {
  const search = { ...fromUrl(new URLSearchParams()), limit: 300, ...members };
  const request = toRequest(table, search);
  assert.deepEqual(toRequest(table, fromUrl(new URLSearchParams(queryString(toUrl(search))))), request);
  const tags = (await call(operationOf(search), request)).Items.map(({ tag }) => tag.S);
  const printed = jsonLines(await run(toCommand(table, search))).flatMap((line) => line.Items ?? [line]);
  assert.deepEqual(printed.map(({ tag }) => tag.S ?? tag), tags, JSON.stringify(toCommand(table, search)));
  return tags;
}

test("a put, a get and a delete reach the item with their key, and no other", async () => {
  const dice = newDice();
  const table = await describe(await newTable());
  await put(table.TableName, plain({ id: "a" }));
  for (const [id, rest] of [...awkwardTexts(dice).map((text) => [text, randomItem(dice)]), ["large", EXTREMES["400 KB of text"]]]) {
    const item = { ...rest, id: { S: id } };
    await run(putCommand(table, item));
    await assert.rejects(run(putCommand(table, plain({ id }))), { code: 1 });
    const printed = JSON.parse(await run(getCommand(table, keyTexts(table, item))));
    assertSameItem(printed.Item ?? printed, item);
    await assert.rejects(run(deleteCommand(table, plain({ id, outdated: 1 }))), { code: 1 });
    await run(deleteCommand(table, item));
    assert.equal(await get(table.TableName, id), undefined);
  }
  assert.ok(await get(table.TableName, "a"));
});

test("an update makes the edited item, and fails on any other than the one that was read", async () => {
  const dice = newDice();
  const table = await describe(await newTable());
  for (let width = 60; width < 100; width++) {
    const added = Object.fromEntries(times(width, (i) => [`x${i}`, { NULL: true }])); // until no expression has room for them
    const [read, edited] = times(2, () => ({ ...randomItem(dice), ...plain({ id: "a", same: 1 }) }));
    const name = dice.pick(Object.keys({ ...read, ...edited }).filter((each) => each !== "id"));
    Object.assign(edited, added);
    const request = updateRequest(table, read, edited);
    await put(table.TableName, { ...read, [name]: { S: "theirs" } });
    await assert.rejects(call("UpdateItem", request), /ConditionalCheckFailed/);
    await put(table.TableName, read);
    assertSameItem((await call("UpdateItem", request)).Attributes, edited);
  }
});

for (const type of ["S", "N", "B"]) {
  test(`a query with keys of the type ${type} is the same as a URL, a request and a command`, async () => {
    const dice = newDice();
    const table = await created({ name: `-${newName()}`, keys: [{ name: "__proto__", type }, { name: "a.b `c`", type, sort: true }] });
    const values = awkwardTexts(dice).map((S) => (type === "S" ? { S } : scalar(dice, type)));
    const ops = Object.keys(SORT_OPS).filter((op) => op !== "begins_with" || type !== "N");
    for (const value of values) {
      const text = content(value);
      await put(table.TableName, ...[value, ...values.slice(0, 9)].map((sort, i) => ({ ["__proto__"]: value, "a.b `c`": sort, tag: { S: `${i}` } })));
      for (const op of process.env.EVERY && type === "S" ? ops : [dice.pick(ops)]) {
        const tags = await assertSameSearch(table, { keys: [text, text], op, to: text, reverse: dice.chance(50) });
        if (op === "=" || op === "between") assert.equal(tags.length, 1);
      }
    }
  });
}

test("so is a query of an index with several attributes in each key", async () => {
  const table = await describe(await newTable("--global", "wide=a,b/c,d"));
  const texts = awkwardTexts(newDice());
  await put(table.TableName, ...texts.map((x) => plain({ id: x, tag: x, a: x, b: x, c: x, d: x })));
  await becomes(async () => (await call("Scan", { TableName: table.TableName, IndexName: "wide" })).Count, texts.length);
  for (const text of texts) {
    for (const n of [2, 3, 4]) assert.deepEqual(await assertSameSearch(table, { index: "wide", keys: times(n, () => text) }), [text]);
  }
});

test("so is a scan with filters", async () => {
  const dice = newDice();
  const table = await describe(await newTable());
  for (const name of awkwardTexts(dice)) {
    const other = dice.pick([scalar(dice, "N"), scalar(dice, "B"), { BOOL: true }, { NULL: true }, { S: "" }]);
    await put(table.TableName, { ...plain({ id: name, tag: name, [name]: name }), in: { L: [{ M: { [name]: other } }] } });
    const filters = [
      { path: pathText([name]), op: "=", type: "S", text: name },
      { path: pathText(["in", 0, name]), op: "=", type: Object.keys(other)[0], text: `${content(other)}` },
    ];
    assert.deepEqual(await assertSameSearch(table, { filters }), [name]);
    await assertSameSearch(table, { filters: [{ ...filters[0], op: dice.pick(Object.keys(FILTER_OPS)) }] });
  }
});

test("the command creates the table that the request does, whatever its attributes are called", async () => {
  const shapeOf = ({ KeySchema, AttributeDefinitions, LocalSecondaryIndexes, GlobalSecondaryIndexes }) => [
    KeySchema,
    new Set(AttributeDefinitions),
    [LocalSecondaryIndexes, GlobalSecondaryIndexes].map(([index]) => [index.IndexName, index.KeySchema, index.Projection]),
  ];
  for (const text of awkwardTexts(newDice())) {
    const keys = [{ name: text, type: "N" }, { name: "sort", type: "B", sort: true }];
    const indexes = [
      { name: "-near", local: true, keys: [keys[0], { name: `x${text}`, type: "S", sort: true }], projection: "KEYS_ONLY", included: [] },
      { name: "far", local: false, keys: [{ name: `${text}y`, type: "S" }], projection: "INCLUDE", included: [text] },
    ];
    const name = `${newName()}.json`;
    await run(createCommand({ name, keys, indexes }));
    assert.deepEqual(shapeOf(await describe(name)), shapeOf(await created({ name: newName(), keys, indexes })));
  }
});
