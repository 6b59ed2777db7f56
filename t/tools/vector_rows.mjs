// Does a vector index have the rows that follow from its table?  The endpoint and the key come from the environment.
//
//	vector_rows.mjs define TABLE [INDEX...]     prints CreateTable's parameters, with these of the indexes below
//	vector_rows.mjs add TABLE INDEX             UpdateTable; does not wait
//	vector_rows.mjs fill TABLE [--spoilt]       puts all items; with --spoilt every fifth has a vector that no index takes
//	vector_rows.mjs write TABLE                 random writes of every kind until SIGTERM; prints "writing" after the first
//	vector_rows.mjs check TABLE [--within S]    reads all rows of each index by SearchVectors, and compares them with the items,
//		again for S seconds until they agree.  Prints "INDEX ROWS" a line; or what differs, and exits 1.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Client, Unavailable } from "../diff/client.mjs";

// Each item is in one of the classes.  A class has far fewer than TopK items, so a search for it returns all its rows.
const ITEMS = 600, CLASSES = 20, DIMENSIONS = 4, TOP_K = 100;

const { env } = process;
const client = new Client({ endpoint: env.AWS_ENDPOINT_URL_DYNAMODB, region: env.AWS_REGION, connections: 16,
                            accessKeyId: env.AWS_ACCESS_KEY_ID, secretAccessKey: env.AWS_SECRET_ACCESS_KEY });
const { values: options, positionals: [verb, TableName, ...names] } = parseArgs({ allowPositionals: true, options: {
  spoilt: { type: "boolean" }, within: { type: "string", default: "0" } } });

const index = (IndexName, SearchSchemaElementType, Projection) => ({ IndexName, VectorAttribute: { AttributeName: "v" }, Dimensions: DIMENSIONS,
  DistanceFunction: "EUCLIDEAN", SearchSchema: [{ AttributeName: "c", SearchSchemaElementType }], Projection });
const indexes = {
  hashed: index("hashed", "HASH", { ProjectionType: "ALL" }),
  filtered: index("filtered", "INLINE_FILTER", { ProjectionType: "INCLUDE", NonKeyAttributes: ["x"] }),
};
const CLASS = { AttributeName: "c", AttributeType: "N" };

let state = 1;
const roll = (n) => Math.floor((state = (state * 48271) % 2147483647) / 2147483647 * n);
const range = (n, f) => Array.from({ length: n }, (_, i) => f(i));
const N = (n) => ({ N: String(n) });
const key = (i) => ({ pk: { S: `p${i >> 1}` }, sk: N(i & 1) });
// Numbers of four digits come back from a float as they were.
const vector = () => ({ L: range(DIMENSIONS, () => N((roll(2000) - 1000) / 1000)) });
const item = (i) => ({ ...key(i), c: N(roll(CLASSES)), x: N(roll(1000)), ...(roll(8) > 0 && { v: vector() }) });
const isVector = (v) => v?.L?.length === DIMENSIONS && v.L.every((e) => Math.abs(e.N) < 1e38);
const SPOILT = [{ B: Buffer.alloc(4 * DIMENSIONS).toString("base64") }, { L: [N(1)] }, { L: range(DIMENSIONS, () => N("1e50")) },
                { L: range(DIMENSIONS, () => ({ S: "1" })) }];

function define() {
  console.log(JSON.stringify({ TableName, BillingMode: "PAY_PER_REQUEST",
    KeySchema: [{ AttributeName: "pk", KeyType: "HASH" }, { AttributeName: "sk", KeyType: "RANGE" }],
    AttributeDefinitions: [{ AttributeName: "pk", AttributeType: "S" }, { AttributeName: "sk", AttributeType: "N" }, ...(names.length > 0 ? [CLASS] : [])],
    ...(names.length > 0 && { VectorIndexes: names.map((n) => indexes[n]) }) }));
}

const add = () => client.ok("UpdateTable", { TableName, AttributeDefinitions: [CLASS], VectorIndexUpdates: [{ Create: indexes[names[0]] }] });

async function fill() {
  const one = (i) => ({ ...item(i), ...(options.spoilt && i % 5 === 0 && { v: SPOILT[roll(SPOILT.length)] }) });
  for (let i = 0; i < ITEMS; i += 25)
    for (let rest = { [TableName]: range(25, (k) => ({ PutRequest: { Item: one(i + k) } })) }; rest?.[TableName];)
      rest = (await client.ok("BatchWriteItem", { RequestItems: rest })).UnprocessedItems;
}

// Every fifth item stays as it was filled.
function randomWrite() {
  const i = 5 * roll(ITEMS / 5) + 1 + roll(3), Key = key(i);
  const set = (name, value) => ({ TableName, Key, UpdateExpression: `SET ${name} = :v, c = :c`,
                                  ExpressionAttributeValues: { ":v": value, ":c": N(roll(CLASSES)) } });
  return [
    ["PutItem", { TableName, Item: item(i) }],
    ["UpdateItem", set("v", vector())],
    ["UpdateItem", set("x", N(roll(1000)))],
    ["UpdateItem", { TableName, Key, UpdateExpression: "REMOVE v" }],
    ["DeleteItem", { TableName, Key }],
    ["BatchWriteItem", { RequestItems: { [TableName]: [i, i + 1].map((k) => ({ PutRequest: { Item: item(k) } })) } }],
    ["TransactWriteItems", { TransactItems: [{ Update: set("v", vector()) }, { Put: { TableName, Item: item(i + 1) } }] }],
  ][roll(7)];
}

// While nodes die, the outcome of a write may be unknown, and its transaction may keep others out.
async function write() {
  let ending = false, done = 0;
  process.on("SIGTERM", () => { ending = true; });
  for (; !ending; await sleep(2)) {
    const { status, body } = await client.send(...randomWrite());
    assert.ok(status !== 400 || /#Transaction/.test(body.__type), JSON.stringify(body));
    if (status === 200 && ++done === 1)
      console.log("writing");
  }
  console.log(`${done} writes`);
}

const lines = (items) => items.map(({ pk, sk, c, x, v }) => JSON.stringify([pk, sk, c, x, v])).sort();

async function scan() {
  const all = [];
  let page = {};
  do {
    page = await client.ok("Scan", { TableName, ConsistentRead: true, ExclusiveStartKey: page.LastEvaluatedKey });
    all.push(...page.Items);
  } while (page.LastEvaluatedKey);
  return all;
}

async function rowsOf(IndexName) {
  const found = await Promise.all(range(CLASSES, (c) => client.ok("SearchVectors", { TableName, IndexName, TopK: TOP_K, SearchVector: vector().L,
    SearchConditionExpression: "c = :c", ExpressionAttributeValues: { ":c": N(c) }, ProjectionExpression: "pk, sk, c, x, v" })));
  return found.flatMap((f) => f.SearchResults.map((r) => r.Item));
}

// ItemCount also shows rows that no search returns.
async function compare() {
  const wanted = lines((await scan()).filter((i) => isVector(i.v)));
  const described = (await client.ok("DescribeTable", { TableName })).Table.VectorIndexes ?? [];
  assert.ok(wanted.length > ITEMS / 4, `only ${wanted.length} items have a vector`);
  for (const { IndexName, IndexStatus, ItemCount, IndexSizeBytes } of described) {
    assert.equal(IndexStatus, "ACTIVE");
    assert.deepEqual(lines(await rowsOf(IndexName)), wanted);
    assert.equal(ItemCount, wanted.length);
    assert.ok(IndexSizeBytes > 4 * DIMENSIONS * ItemCount);
  }
  return described.map((x) => `${x.IndexName} ${wanted.length}`);
}

async function check() {
  for (const end = Date.now() + 1000 * options.within; ; await sleep(200))
    try {
      return (await compare()).forEach((line) => console.log(line));
    } catch (e) {
      if (Date.now() > end || !(e instanceof Unavailable || e instanceof assert.AssertionError))
        throw e;
    }
}

await { define, add, fill, write, check }[verb]();
process.exit(0);
