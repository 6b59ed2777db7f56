// The condition keys of items.  The first policies are those of the developer guide's examples for fine-grained access control.
import assert from "node:assert/strict";
import { test } from "node:test";
import { S, allow, arn, create, definition, deny, root, user, withIndex } from "./setup.mjs";

const TableName = "scores", T = arn(TableName), INDEX = `${T}/index/by_place`;
const ITEMS = ["GetItem", "BatchGetItem", "Query", "PutItem", "UpdateItem", "DeleteItem", "BatchWriteItem", "ConditionCheckItem", "PartiQL*"];
const key = (player) => ({ player: S(player), game: S("go") });
const values = { ExpressionAttributeValues: { ":v": S("ann") } };

await Promise.all([
  create(withIndex(definition(TableName, { player: "S", game: "S" }), "by_place", "land", "town")),
  create(definition("numbers", { n: "N" })), create(definition("blobs", { b: "B" })),
]);
for (const player of ["ann", "bob"])
  await root.ok("PutItem", { TableName, Item: { ...key(player), best: S("1"), secret: S("s") } });

// Requests of every kind for the items of one player.
function requestsFor(player) {
  const Key = key(player), where = `WHERE player = '${player}' AND game = 'go'`, mine = { ...key("ann"), game: S("chess") };
  const statement = (Statement) => ["ExecuteStatement", { Statement }];
  return [
    ["GetItem", { TableName, Key }],
    ["Query", { TableName, KeyConditionExpression: "game > :g AND #p = :v", ExpressionAttributeNames: { "#p": "player" },
      ExpressionAttributeValues: { ":v": S(player), ":g": S("ann") } }],
    ["Query", { TableName, KeyConditions: { player: { ComparisonOperator: "EQ", AttributeValueList: [S(player)] } } }],
    ["BatchGetItem", { RequestItems: { scores: { Keys: [mine, Key] } } }],
    ["TransactGetItems", { TransactItems: [mine, Key].map((k) => ({ Get: { TableName, Key: k } })) }],
    ["UpdateItem", { TableName, Key, UpdateExpression: "SET best = :v", ...values }],
    ["PutItem", { TableName, Item: { ...Key, game: S("dice") } }],
    ["DeleteItem", { TableName, Key: { ...Key, game: S("dice") } }],
    ["BatchWriteItem", { RequestItems: { scores: [{ DeleteRequest: { Key: mine } }, { PutRequest: { Item: { ...Key, game: S("dice") } } }] } }],
    ["TransactWriteItems", { TransactItems: [{ Put: { TableName, Item: mine } },
      { ConditionCheck: { TableName, Key, ConditionExpression: "attribute_exists(best)" } }] }],
    statement(`SELECT * FROM scores ${where}`),
    statement(`SELECT * FROM scores WHERE player IN [${[...new Set(["ann", player])].map((p) => `'${p}'`)}]`),
    statement(`UPDATE scores SET best = 'x' ${where}`),
    statement(`INSERT INTO scores VALUE {'player': '${player}', 'game': 'skat'}`),
    statement(`DELETE FROM scores WHERE player = '${player}' AND game = 'skat'`),
    ["ExecuteTransaction", { TransactStatements: [{ Statement: "SELECT * FROM scores WHERE player = ? AND game = 'go'", Parameters: [S(player)] }] }],
  ];
}

const ownItems = { "ForAllValues:StringEquals": { "dynamodb:LeadingKeys": ["${aws:username}"] } };
const ann = await user("ann", allow(ITEMS, T, ownItems), deny("PartiQLSelect", T, { Bool: { "dynamodb:FullTableScan": "true" } }));

await test("a user may reach only the items whose partition key is her name", async () => {
  for (const [op, input] of requestsFor("ann"))
    await ann.ok(op, input);
  for (const [op, input] of requestsFor("bob"))
    await ann.denied(op, input);
  await ann.denied("Scan", { TableName });
  await ann.denied("ExecuteStatement", { Statement: "SELECT * FROM scores WHERE player = 'ann' OR best = '1'" });
  const { Items } = await root.ok("ExecuteStatement", { Statement: "SELECT game, best FROM scores WHERE player = 'bob'", ConsistentRead: true });
  assert.deepEqual(Items, [{ game: S("go"), best: S("1") }]);
});

await test("a start key does not lead out of the allowed partition", async () => {
  const e = await ann.error("Query", { TableName, KeyConditionExpression: "player = :v", ...values, ExclusiveStartKey: { ...key("bob"), game: S("a") } });
  assert.equal(e.name, "ValidationException");
  const Statement = "SELECT * FROM scores WHERE player = 'ann'", page = await ann.ok("ExecuteStatement", { Statement, Limit: 1 });
  const NextToken = Buffer.from(Buffer.from(page.NextToken, "base64").toString("latin1").replace("\x03ann", "\x03bob"), "latin1").toString("base64");
  assert.notEqual(NextToken, page.NextToken);
  assert.equal((await ann.error("ExecuteStatement", { Statement, NextToken })).name, "ValidationException");
});

await test("in a batch of statements only the refused one fails", async () => {
  const Statements = ["bob", "ann"].map((player) => ({ Statement: `SELECT player FROM scores WHERE player = '${player}' AND game = 'go'` }));
  const { Responses, ConsumedCapacity } = await ann.ok("BatchExecuteStatement", { Statements, ReturnConsumedCapacity: "TOTAL" });
  assert.deepEqual(Responses.map((r) => r.Error?.Code ?? r.Item), ["AccessDenied", { player: S("ann") }]);
  assert.equal(ConsumedCapacity[0].CapacityUnits, 0.5);
});

await test("the token of another's transaction does not repeat it", async () => {
  const input = { ClientRequestToken: "once", TransactItems: [{ Put: { TableName, Item: key("cyd") } }] };
  await root.ok("TransactWriteItems", input);
  await ann.denied("TransactWriteItems", input);
});

await test("a key that cannot be told is not taken for absent", async () => {
  await ann.denied("GetItem", { TableName, Key: { game: S("go") } });
  await ann.denied("GetItem", { TableName, Key: { ...key("ann"), player: { B: Buffer.from("ann") } } });
  await ann.denied("Query", { TableName, KeyConditionExpression: "game = :v", ...values });
  assert.match((await ann.error("Query", { TableName, KeyConditionExpression: "player = = :v", ...values })).message, /Syntax error/);
});

await test("a user may name only certain attributes, and get no others back", async () => {
  const some = await user("some", allow([...ITEMS.filter((a) => !/Put|Delete|BatchWrite/.test(a)), "Scan"], T, {
    "ForAllValues:StringEquals": { "dynamodb:Attributes": ["player", "game", "best"] },
    StringEqualsIfExists: { "dynamodb:Select": "SPECIFIC_ATTRIBUTES", "dynamodb:ReturnValues": ["NONE", "UPDATED_OLD", "UPDATED_NEW"] },
  }));
  const Key = key("ann"), where = "WHERE player = 'ann' AND game = 'go'", query = { TableName, KeyConditionExpression: "player = :v", ...values };
  const update = { TableName, Key, UpdateExpression: "SET best = :v", ...values }, best = { ProjectionExpression: "best" };
  const naming = (a) => [
    ["GetItem", { TableName, Key, ProjectionExpression: `game, ${a}` }],
    ["GetItem", { TableName, Key, ProjectionExpression: "#a.deep[1]", ExpressionAttributeNames: { "#a": a } }],
    ["GetItem", { TableName, Key, AttributesToGet: [a] }],
    ["Query", { ...query, ...best, FilterExpression: `size(${a}) > :v` }],
    ["Scan", { TableName, AttributesToGet: ["best"], ScanFilter: { [a]: { ComparisonOperator: "NOT_NULL" } } }],
    ["BatchGetItem", { RequestItems: { scores: { Keys: [Key], ProjectionExpression: "#a", ExpressionAttributeNames: { "#a": a } } } }],
    ["BatchGetItem", { RequestItems: { scores: { Keys: [Key], AttributesToGet: [a] } } }],
    ["TransactGetItems", { TransactItems: [{ Get: { TableName, Key, ProjectionExpression: a } }] }],
    ["UpdateItem", { ...update, UpdateExpression: `SET ${a} = :v`, ReturnValues: "UPDATED_NEW" }],
    ["UpdateItem", { ...update, UpdateExpression: `SET best = if_not_exists(${a}, :v)` }],
    ["UpdateItem", { ...update, ConditionExpression: `attribute_exists(${a})` }],
    ["UpdateItem", { TableName, Key, AttributeUpdates: { [a]: { Value: S("2") } } }],
    ["UpdateItem", { TableName, Key, Expected: { [a]: { ComparisonOperator: "NOT_NULL" } } }],
    ["TransactWriteItems", { TransactItems: [{ Update: { TableName, Key, UpdateExpression: `SET best = ${a}` } }] }],
    ["TransactWriteItems", { TransactItems: [{ ConditionCheck: { TableName, Key, ConditionExpression: `attribute_exists(${a})` } }] }],
    ...[`SELECT ${a} FROM scores ${where}`, `SELECT best FROM scores ${where} AND ${a} > 'a'`, `UPDATE scores SET best = ${a} ${where}`]
      .map((Statement) => ["ExecuteStatement", { Statement }]),
  ];
  for (const [op, input] of naming("best"))
    await some.ok(op, input);
  for (const [op, input] of naming("secret"))
    await some.denied(op, input);

  const onFailure = { ReturnValuesOnConditionCheckFailure: "ALL_OLD" };
  for (const [op, input] of [
    ["GetItem", { TableName, Key }], ["Query", query], ["Scan", { TableName }], ["BatchGetItem", { RequestItems: { scores: { Keys: [Key] } } }],
    ["TransactGetItems", { TransactItems: [{ Get: { TableName, Key } }] }],
    ["UpdateItem", { ...update, ReturnValues: "ALL_NEW" }], ["UpdateItem", { ...update, ...onFailure }],
    ["TransactWriteItems", { TransactItems: [{ Update: { ...update, ...onFailure } }] }],
    ["ExecuteStatement", { Statement: `SELECT * FROM scores ${where}` }],
    ["ExecuteStatement", { Statement: "INSERT INTO scores VALUE {'player': 'dan', 'game': 'go', 'secret': 1}" }],
    ["ExecuteStatement", { Statement: `UPDATE scores SET best = 'x' ${where} RETURNING ALL OLD *` }],
    ["ExecuteStatement", { Statement: `UPDATE scores SET best = 'x' ${where}`, ...onFailure }],
    ["ExecuteTransaction", { TransactStatements: [{ Statement: `EXISTS(SELECT best FROM scores ${where} AND best = 'no')`, ...onFailure }] }],
  ])
    await some.denied(op, input);
});

await test("a Deny keeps an attribute out of all writes", async () => {
  const writer = await user("writer", allow(ITEMS, T), deny("*", T, { "ForAnyValue:StringEquals": { "dynamodb:Attributes": "secret" } }));
  for (const [name, check] of [["best", "ok"], ["secret", "denied"]]) {
    const Item = { ...key("eve"), [name]: S("x") };
    await writer[check]("PutItem", { TableName, Item });
    await writer[check]("BatchWriteItem", { RequestItems: { scores: [key("fay"), Item].map((i) => ({ PutRequest: { Item: i } })) } });
    await writer[check]("TransactWriteItems", { TransactItems: [{ Put: { TableName, Item } }] });
    await writer[check]("UpdateItem", { TableName, Key: key("eve"), UpdateExpression: `REMOVE ${name}` });
  }
});

await test("an index has its own key values, and its own default for Select", async () => {
  const local = await user("local", allow(["Query", "PartiQLSelect"], INDEX, {
    "ForAllValues:StringEquals": { "dynamodb:FirstPartitionKeyValues": "fr", "dynamodb:SecondPartitionKeyValues": "nice" },
    Null: { "dynamodb:LeadingKeys": "false", "dynamodb:ThirdPartitionKeyValues": "true" },
    StringEquals: { "dynamodb:Select": "ALL_PROJECTED_ATTRIBUTES" },
  }));
  const query = (land, town) => ({
    TableName, IndexName: "by_place", KeyConditionExpression: "town = :t AND land = :l", ExpressionAttributeValues: { ":l": S(land), ":t": S(town) },
  });
  await local.ok("Query", query("fr", "nice"));
  await local.denied("Query", query("fr", "lyon"));
  await local.denied("Query", query("nice", "fr"));
  await local.denied("Query", { ...query("fr", "nice"), Select: "ALL_ATTRIBUTES" });
  await local.ok("ExecuteStatement", { Statement: "SELECT * FROM scores.by_place WHERE land = 'fr' AND town = 'nice'" });
  await local.denied("ExecuteStatement", { Statement: "SELECT * FROM scores.by_place WHERE land = 'fr'" });
});

await test("numbers and binaries are keys, too, however they are spelled", async () => {
  const typed = await user("typed", allow("GetItem", arn("numbers")), deny("GetItem", arn("numbers"), { "ForAnyValue:StringEquals": { "dynamodb:LeadingKeys": "100" } }),
    allow("GetItem", arn("blobs"), { "ForAllValues:BinaryEquals": { "dynamodb:LeadingKeys": "/wA=" } }));
  await typed.ok("GetItem", { TableName: "numbers", Key: { n: { N: "101" } } });
  await typed.denied("GetItem", { TableName: "numbers", Key: { n: { N: "+01.0e2" } } });
  await typed.ok("GetItem", { TableName: "blobs", Key: { b: { B: Uint8Array.of(255, 0) } } });
  await typed.denied("GetItem", { TableName: "blobs", Key: { b: { B: Uint8Array.of(255) } } });
});

await test("writes may be allowed only within transactions", async () => {
  const careful = await user("careful", allow(["PutItem", "PartiQLInsert"], T,
    { "ForAnyValue:StringEquals": { "dynamodb:EnclosingOperation": ["TransactWriteItems", "ExecuteTransaction"] } }));
  const put = { TableName, Item: key("gil") }, insert = { Statement: "INSERT INTO scores VALUE {'player': 'hal', 'game': 'go'}" };
  await careful.denied("PutItem", put);
  await careful.denied("ExecuteStatement", insert);
  await careful.ok("TransactWriteItems", { TransactItems: [{ Put: put }] });
  await careful.ok("ExecuteTransaction", { TransactStatements: [insert] });
});

await test("the keys of the connection and of the time", async () => {
  const get = { TableName, Key: key("ann") }, now = Math.floor(Date.now() / 1000), iso = (s) => new Date(s * 1000).toISOString();
  const holding = {
    IpAddress: { "aws:SourceIp": "127.0.0.0/8" }, Bool: { "aws:SecureTransport": "false" }, StringLike: { "aws:UserAgent": "* my-app" },
    StringEquals: { "aws:RequestedRegion": process.env.AWS_REGION, "dynamodb:ReturnConsumedCapacity": "TOTAL" },
    DateGreaterThan: { "aws:CurrentTime": iso(now - 600) }, DateLessThan: { "aws:CurrentTime": iso(now + 600) },
    NumericGreaterThan: { "aws:EpochTime": now - 600 }, NumericLessThan: { "aws:EpochTime": now + 600 },
  };
  const [near, far] = await Promise.all([
    user("near", allow("GetItem", T, holding)), user("far", allow("GetItem", T), deny("*", "*", { NotIpAddress: { "aws:SourceIp": "192.0.2.0/24" } })),
  ]);
  await near.with({ customUserAgent: "my-app" }).ok("GetItem", { ...get, ReturnConsumedCapacity: "TOTAL" });
  await near.with({ customUserAgent: "my-app" }).denied("GetItem", get);
  await near.denied("GetItem", { ...get, ReturnConsumedCapacity: "TOTAL" });
  await far.denied("GetItem", get);
});
