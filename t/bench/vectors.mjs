// vectors.mjs create|load|search [OPTION...]: the requests of t/bench/vectors, on the table `vectors`.
//   create   makes the table.  Exits 3 if the server has no SearchVectors
//   load     writes the items --from up to --to, and waits until the index finds the last ones
//   search   asks for the 10 nearest items, for --seconds, on --connections.  Each query is an item's vector, and must find that item first
// Prints a line of JSON.  The endpoint and the key come from the environment.
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Client } from "../diff/client.mjs";

const TableName = "vectors", IndexName = "near", BATCH = 25, QUERIES = 64;

const text = (value) => ({ type: "string", default: String(value) });
const { values, positionals: [mode] } = parseArgs({
  allowPositionals: true, options: { from: text(0), to: text(0), dimensions: text(768), seconds: text(1), connections: text(4) },
});
const [from, to, Dimensions, seconds, connections] = [values.from, values.to, values.dimensions, values.seconds, values.connections].map(Number);
const { env } = process;
const client = new Client({
  endpoint: env.AWS_ENDPOINT_URL_DYNAMODB, region: env.AWS_REGION, connections,
  accessKeyId: env.AWS_ACCESS_KEY_ID, secretAccessKey: env.AWS_SECRET_ACCESS_KEY,
});
const begun = performance.now(), elapsed = () => (performance.now() - begun) / 1000;
const together = (work) => Promise.all(Array.from({ length: connections }, work));

const numbers = Array.from({ length: 2048 }, (_, i) => ({ N: ((i - 1024) / 1000).toFixed(3) }));
function vector(item) {
  let state = Math.imul(item + 1, 0x9e3779b1);
  return Array.from({ length: Dimensions }, () => numbers[(state = Math.imul(state, 1664525) + 1013904223 | 0) >>> 21]);
}

const query = (item) => ({ TableName, IndexName, SearchVector: vector(item), TopK: 10 });
const nearest = async (request) => (await client.ok("SearchVectors", request)).SearchResults[0]?.Item.pk.S;

async function create() {
  const made = await client.call("CreateTable", {
    TableName, BillingMode: "PAY_PER_REQUEST", KeySchema: [{ AttributeName: "pk", KeyType: "HASH" }],
    AttributeDefinitions: [{ AttributeName: "pk", AttributeType: "S" }],
    VectorIndexes: [{ IndexName, VectorAttribute: { AttributeName: "v" }, Dimensions, DistanceFunction: "COSINE", Projection: { ProjectionType: "KEYS_ONLY" } }],
  });
  for (;; await setTimeout(100)) {
    const { status, body } = await client.call("SearchVectors", query(0));
    if (status === 200)
      return {};
    if (body.__type.endsWith("UnknownOperationException"))
      process.exit(3);
    assert(made.status === 200 && elapsed() < 30, JSON.stringify([made.body, body]));
  }
}

async function load() {
  let next = from;
  await together(async () => {
    while (next < to) {
      const items = Array.from({ length: Math.min(BATCH, to - next) }, () => next++);
      let left = { [TableName]: items.map((i) => ({ PutRequest: { Item: { pk: { S: String(i) }, v: { L: vector(i) } } } })) };
      while (left?.[TableName])
        left = (await client.ok("BatchWriteItem", { RequestItems: left })).UnprocessedItems;
    }
  });
  for (let i = Math.max(from, to - 4); i < to; i++)
    while (await nearest(query(i)) !== String(i))
      await setTimeout(100);
  return { seconds: elapsed(), seconds_each: elapsed() / (to - from) };
}

async function search() {
  const items = Array.from({ length: QUERIES }, (_, i) => Math.floor(i * to / QUERIES)), queries = items.map(query), times = [];
  let sent = 0;
  await together(async () => {
    while (elapsed() < seconds) {
      const i = sent++ % QUERIES, before = performance.now();
      assert.equal(await nearest(queries[i]), String(items[i]));
      times.push(performance.now() - before);
    }
  });
  times.sort((a, b) => a - b);
  return { requests: times.length, throughput: times.length / elapsed(), p50_ms: times[Math.floor(times.length / 2)] };
}

console.log(JSON.stringify(await { create, load, search }[mode]()));
process.exit();
