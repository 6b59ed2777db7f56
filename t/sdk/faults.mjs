// The unmodified AWS SDK meets each kind of ddb-fault(1).  t/1030-fault.bats has made the tables.  Run with node --test.
import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { DynamoDB } from "@aws-sdk/client-dynamodb";

const db = new DynamoDB();
const once = new DynamoDB({ maxAttempts: 1 });
const TableName = "ondemand";
const key = (id, sk = "s") => ({ id: { S: id }, sk: { S: sk } });
const add1 = (id) => ({ TableName, Key: key(id), UpdateExpression: "ADD n :1", ExpressionAttributeValues: { ":1": { N: "1" } } });
const putOf = (table, id) => ({ Put: { TableName: table, Item: key(id) } });
const requests = (...ids) => ids.map((id) => ({ PutRequest: { Item: key(id) } }));
const insert = (table, id) => ({ Statement: `INSERT INTO "${table}" VALUE {'id':'${id}','sk':'s'}` });
const stored = async (id, table = TableName) => (await db.getItem({ TableName: table, Key: key(id), ConsistentRead: true })).Item;
const failure = (promise) => promise.then(() => assert.fail("it has succeeded"), (e) => e);
const codes = (e) => e.CancellationReasons.map((r) => r.Code);

async function faults(verb, body = {}) {
  const answer = await fetch(`${process.env.AWS_ENDPOINT_URL}/_ddb/faults/${verb}`, { method: "POST", body: JSON.stringify(body) });
  assert.equal(answer.status, 200);
  return answer.json();
}
const add = (Kind, more) => faults("add", { Kind, ...more });
const hits = async () => (await faults("list")).Faults.map((f) => f.Hits);

async function until(holds) {
  while (!await holds()) await sleep(20);
}

afterEach(() => faults("clear"));

for (const kind of ["throttle", "error", "unavailable"]) {
  test(`${kind}: the SDK's third attempt writes, once`, async () => {
    await add(kind, { TableName, Operation: "UpdateItem", Count: 2 });
    assert.equal((await db.updateItem(add1(kind))).$metadata.attempts, 3);
    assert.deepEqual(await hits(), [2]);
    assert.equal((await stored(kind)).n.N, "1");
  });
}

test("500 and 503 find their table in batches, transactions and PartiQL, and spare others", async () => {
  const all = (t) => [
    () => once.batchWriteItem({ RequestItems: { capped: requests("e"), [t]: requests("e") } }),
    () => once.batchGetItem({ RequestItems: { [t]: { Keys: [key("e")] } } }),
    () => once.transactWriteItems({ TransactItems: [putOf("capped", "e"), putOf(t, "e")] }),
    () => once.transactGetItems({ TransactItems: [{ Get: { TableName: t, Key: key("e") } }] }),
    () => once.executeStatement(insert(t, "e1")),
    () => once.batchExecuteStatement({ Statements: [insert(t, "e2")] }),
    () => once.executeTransaction({ TransactStatements: [insert(t, "e3")] }),
    () => once.scan({ TableName: `arn:aws:dynamodb:us-east-1:000000000000:table/${t}` }),
  ];
  for (const [kind, name, status] of [["error", "InternalServerError", 500], ["unavailable", "ServiceUnavailable", 503]]) {
    await faults("clear");
    await add(kind, { TableName });
    for (const send of all(TableName)) {
      const e = await failure(send());
      assert.deepEqual([e.name, e.$metadata.httpStatusCode], [name, status]);
    }
  }
  assert.equal(await stored("e", "capped"), undefined);
  for (const send of all("provisioned")) await send();
  await once.describeTable({ TableName });
  assert.deepEqual(await hits(), [8]);
});

test("the error of throttling depends on the capacity mode, and names table or index", async () => {
  const query = (t) => ({ TableName: t, IndexName: "global", KeyConditionExpression: "g = :g", ExpressionAttributeValues: { ":g": { S: "x" } } });
  const told = (e) => [e.name, ...(e.ThrottlingReasons ?? e.throttlingReasons).flatMap((r) => [r.reason, r.resource.replace(/.*:/, "")])].join(" ");
  await add("throttle");
  for (const [send, expected] of [
    [() => once.putItem({ TableName, Item: key("t") }), "ThrottlingException TableWriteKeyRangeThroughputExceeded table/ondemand"],
    [() => once.query(query(TableName)), "ThrottlingException IndexReadKeyRangeThroughputExceeded table/ondemand/index/global"],
    [() => once.scan({ TableName: "capped" }), "ThrottlingException TableReadMaxOnDemandThroughputExceeded table/capped"],
    [() => once.executeStatement(insert("provisioned", "t")),
      "ProvisionedThroughputExceededException TableWriteProvisionedThroughputExceeded table/provisioned"],
    [() => once.batchGetItem({ RequestItems: { provisioned: { Keys: [key("t"), key("u")] } } }),
      "ProvisionedThroughputExceededException TableReadProvisionedThroughputExceeded table/provisioned"],
  ]) assert.equal(told(await failure(send())), expected);
  assert.equal((await failure(once.getItem({ TableName, Key: { id: { S: "no sort key" } } }))).name, "ValidationException");
  assert.deepEqual(await hits(), [5]);
});

test("throttling hits only its table's part of a batch or a transaction", async () => {
  await add("throttle", { TableName });
  const batch = await once.batchWriteItem({ RequestItems: { [TableName]: requests("p"), provisioned: requests("p") } });
  assert.deepEqual(batch.UnprocessedItems, { [TableName]: requests("p") });
  assert.deepEqual([await stored("p", "provisioned")], [key("p")]);
  const items = { TransactItems: [putOf("provisioned", "q"), putOf(TableName, "q")] };
  assert.deepEqual(codes(await failure(once.transactWriteItems(items))), ["None", "ThrottlingError"]);
  const { Responses } = await once.batchExecuteStatement({ Statements: [insert(TableName, "r"), insert("provisioned", "r")] });
  assert.deepEqual(Responses.map((r) => r.Error?.Code), ["ThrottlingError", undefined]);
  await faults("clear");
  await add("throttle", { TableName: "provisioned", Count: 1 });
  assert.deepEqual(codes(await failure(once.transactWriteItems(items))), ["ProvisionedThroughputExceeded", "None"]);
  assert.deepEqual([await stored("p"), await stored("q"), await stored("r")], [undefined, undefined, undefined]);
});

test("an operation on tables is throttled if it is named", async () => {
  await add("throttle", { TableName, Operation: "DescribeTable", Count: 2 });
  assert.equal((await failure(once.describeTable({ TableName }))).name, "ThrottlingException");
  assert.equal((await db.describeTable({ TableName })).$metadata.attempts, 2);
});

test("a lost answer makes an ADD count twice, and a transaction with its token once", async () => {
  await add("lose-answer", { Count: 1 });
  await db.executeStatement({ Statement: `SELECT * FROM ${TableName} WHERE id = 'lost'` });
  await failure(db.updateItem({ ...add1("lost"), ConditionExpression: "attribute_exists(id)" }));
  assert.deepEqual(await hits(), [0]);
  assert.equal((await db.updateItem(add1("lost"))).$metadata.attempts, 2);
  assert.equal((await stored("lost")).n.N, "2");
  await add("lose-answer", { Count: 1 });
  assert.equal((await db.transactWriteItems({ TransactItems: [{ Update: add1("token") }, putOf("capped", "token")] })).$metadata.attempts, 2);
  assert.equal((await stored("token")).n.N, "1");
  assert.deepEqual(await hits(), [1, 1]);
});

test("the repetition of a committed transaction is never cancelled", async () => {
  const request = { TransactItems: [{ Update: add1("again") }], ClientRequestToken: "again" };
  await add("lose-answer", { Count: 1 });
  await failure(once.transactWriteItems(request));
  await add("conflict");
  await add("throttle", { Operation: "TransactWriteItems" });
  await once.transactWriteItems(request);
  assert.equal((await stored("again")).n.N, "1");
  assert.deepEqual(await hits(), [1, 0, 0]);
});

test("unprocessed items are not written until they are sent again, and each batch gets on", async () => {
  const ids = ["u1", "u2", "u3", "u4"];
  await add("unprocessed", { TableName });
  for (let left = requests(...ids), n = 3; n >= 0; n--) {
    left = (await db.batchWriteItem({ RequestItems: { [TableName]: left } })).UnprocessedItems[TableName] ?? [];
    assert.equal(left.length, n);
    assert.equal((await Promise.all(ids.map((id) => stored(id)))).filter(Boolean).length, 4 - n);
  }
  const got = await db.batchGetItem({ RequestItems: { [TableName]: { Keys: ids.map((id) => key(id)), ConsistentRead: true } } });
  assert.deepEqual(got.Responses[TableName], [key("u4")]);
  assert.deepEqual(got.UnprocessedKeys[TableName], { Keys: [key("u1"), key("u2"), key("u3")], ConsistentRead: true });
  assert.deepEqual(await hits(), [3 + 2 + 1 + 3]);
});

test("conflicts reach the application, with their reasons, and write nothing", async () => {
  const gets = ["capped", TableName].map((t) => ({ Get: { TableName: t, Key: key("c") } }));
  await add("conflict", { TableName });
  for (const send of [() => db.updateItem(add1("c")), () => db.executeStatement(insert(TableName, "c"))]) {
    assert.equal((await failure(send())).name, "TransactionConflictException");
  }
  for (const send of [
    () => db.transactWriteItems({ TransactItems: [putOf("capped", "c"), putOf(TableName, "c")] }),
    () => db.transactGetItems({ TransactItems: gets }),
    () => db.executeTransaction({ TransactStatements: [insert("capped", "c"), insert(TableName, "c")] }),
  ]) {
    const e = await failure(send());
    assert.deepEqual([e.name, ...codes(e)], ["TransactionCanceledException", "None", "TransactionConflict"]);
  }
  assert.deepEqual([await stored("c"), await stored("c", "capped")], [undefined, undefined]);
  assert.deepEqual(await hits(), [5]);
});

test("a delayed write times out, is retried, and still happens when its delay ends", async () => {
  const impatient = new DynamoDB({ maxAttempts: 10, requestHandler: { socketTimeout: 1000 } });
  await add("delay", { Operation: "UpdateItem", Milliseconds: 120000, Count: 1 });
  const { attempts } = (await impatient.updateItem(add1("late"))).$metadata;
  assert(attempts >= 2);
  await until(async () => (await stored("late")).n.N === `${attempts - 1}`);
  await faults("clear");
  await until(async () => (await stored("late")).n.N === `${attempts}`);
});

test("a delay lasts at least its time", async () => {
  await add("delay", { Milliseconds: 150 });
  const start = performance.now();
  await stored("none");
  assert(performance.now() - start >= 150);
});

test("the same seed hits the same requests, and about its share", async () => {
  async function pattern(Seed) {
    let seen = "";
    await faults("clear");
    await add("error", { Share: 0.3, Seed });
    for (let i = 0; i < 100; i++) seen += await once.getItem({ TableName, Key: key("none") }).then(() => ".", () => "x");
    assert.deepEqual(await hits(), [seen.replaceAll(".", "").length]);
    return seen;
  }
  const first = await pattern(7);
  assert.equal(await pattern(7), first);
  assert.notEqual(await pattern(8), first);
  assert.match(first.replaceAll(".", ""), /^x{20,40}$/);
});

test("stale reads show table and indexes as they were; consistent ones as they are", async () => {
  const put = (sk, l, v) => db.putItem({ TableName, Item: { ...key("stale", sk), l: { S: l }, g: { S: "stale" }, v: { S: v } } });
  const text = (items) => items.map((i) => i.sk.S + i.v.S).sort().join(" ");
  const of = (name) => ({ TableName, KeyConditionExpression: `${name} = :v`, ExpressionAttributeValues: { ":v": { S: "stale" } } });
  const filtered = { TableName, FilterExpression: "id = :v", ExpressionAttributeValues: { ":v": { S: "stale" } } };
  const Keys = ["a", "b", "c", "d"].map((sk) => key("stale", sk));
  async function paged(request) {
    const items = [];
    for (let page = {}, first = true; first || page.LastEvaluatedKey; first = false) {
      page = await db.query({ ...request, Limit: 1, ExclusiveStartKey: page.LastEvaluatedKey });
      items.push(...page.Items);
    }
    return items;
  }
  const reads = async (ConsistentRead) => [
    (await Promise.all(Keys.map((Key) => db.getItem({ TableName, Key, ConsistentRead })))).flatMap((a) => a.Item ?? []),
    (await db.batchGetItem({ RequestItems: { [TableName]: { Keys, ConsistentRead } } })).Responses[TableName],
    await paged({ ...of("id"), ConsistentRead, ScanIndexForward: false }),
    await paged({ ...of("id"), ConsistentRead, IndexName: "local", Select: "ALL_ATTRIBUTES" }),
    (await db.scan({ ...filtered, ConsistentRead })).Items,
    (await db.executeStatement({ Statement: `SELECT * FROM ${TableName} WHERE id = 'stale'`, ConsistentRead })).Items,
  ].map(text);
  const global = async () => [
    await paged({ ...of("g"), IndexName: "global" }),
    (await db.scan({ ...filtered, IndexName: "global" })).Items,
    (await db.executeStatement({ Statement: `SELECT * FROM ${TableName}."global" WHERE g = 'stale'` })).Items,
  ].map(text);
  const then = "a1 b1 c1", now = "a3 c1 d2";

  await Promise.all([put("a", "x", "1"), put("b", "y", "1"), put("c", "z", "1")]);
  await add("stale", { TableName, Milliseconds: 3600000 });
  await put("a", "moved", "2");
  await put("a", "again", "3");
  await db.transactWriteItems({ TransactItems: [{ Delete: { TableName, Key: key("stale", "b") } }, putOf("capped", "stale")] });
  await put("d", "new", "2");
  assert.deepEqual([...await reads(false), ...await global()], Array(9).fill(then));
  assert.deepEqual(await reads(true), Array(6).fill(now));
  assert.deepEqual((await db.getItem({ TableName: "capped", Key: key("stale") })).Item, key("stale"));

  await faults("clear");
  await add("stale", { TableName, IndexName: "global", Milliseconds: 3600000 });
  await put("c", "z", "4");
  assert.deepEqual(await global(), Array(3).fill(now));
  assert.deepEqual(await reads(false), Array(6).fill("a3 c4 d2"));
});

test("a write shows when it is as old as the fault says, and not before", async () => {
  await add("stale", { Milliseconds: 300 });
  const start = performance.now();
  await db.putItem({ TableName, Item: key("ages") });
  await until(async () => (await db.getItem({ TableName, Key: key("ages") })).Item);
  assert(performance.now() - start >= 300);
});

test("beyond 32 MB of replaced items the oldest writes show", async () => {
  const large = { S: "x".repeat(400000) };
  const n = async () => Number((await db.getItem({ TableName: "capped", Key: key("large") })).Item?.n.N ?? 0);
  await add("stale", { TableName: "capped", Milliseconds: 3600000 });
  for (let i = 1; i <= 90; i++) {
    await db.putItem({ TableName: "capped", Item: { ...key("large"), n: { N: `${i}` }, large } });
    if (i === 80) assert.equal(await n(), 0);
  }
  assert.equal(await n(), 90 - Math.floor(32 * 2 ** 20 / 400100));
});
