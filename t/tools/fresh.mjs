// Puts two items a second, reads them in a loop without ConsistentRead, and kills one node after the other.
//
//	fresh.mjs TABLE INDEX AGE KILLS EVERY COMMAND
//
// TABLE is empty, and has the key pk:S and the global index INDEX with the key g:S.  Every EVERY seconds, KILLS times, bash runs COMMAND
// to kill the node $1.  The endpoint and the key come from the environment, as `ddb env` sets it.
// A line for each kind of read: how many there were, how many of them lacked an item that was AGE seconds old, and the age in
// milliseconds of the oldest item that one lacked.  An item's age counts from the answer to its put; in the index, from when it was first seen.
import { execFileSync } from "node:child_process";
import { setTimeout as pause } from "node:timers/promises";
import { Client } from "../diff/client.mjs";

const [TableName, IndexName] = process.argv.slice(2);
const [age, kills, every] = process.argv.slice(4, 7).map(Number);
const command = process.argv[7];
const { env } = process;
const client = new Client({
  endpoint: env.AWS_ENDPOINT_URL_DYNAMODB ?? env.AWS_ENDPOINT_URL, region: env.AWS_REGION ?? "us-east-1", connections: 8,
  accessKeyId: env.AWS_ACCESS_KEY_ID, secretAccessKey: env.AWS_SECRET_ACCESS_KEY,
});
const PUT_MS = 500, BATCH_KEYS = 100, LAST_MS = 1500, NODES = ["a", "b", "c"];

const written = new Map(), indexed = new Map(); // since when each key is known to be there
let over = false;

async function ask(operation, request) {
  const { status, body } = await client.call(operation, request);
  if (status !== 200) throw new Error(`${operation}: ${status} ${JSON.stringify(body)}`);
  return body;
}

// A put that meets a dying leader is sent again.
async function put(key) {
  while ((await client.send("PutItem", { TableName, Item: { pk: { S: key }, g: { S: key } } })).status !== 200) await pause(50);
  written.set(key, performance.now());
}

async function batch(keys) {
  const { Responses, UnprocessedKeys } = await ask("BatchGetItem", { RequestItems: { [TableName]: { Keys: keys.map((S) => ({ pk: { S } })) } } });
  return [...(Responses[TableName] ?? []), ...(UnprocessedKeys?.[TableName]?.Keys ?? [])];
}

const kinds = {
  Scan: { since: written, read: async () => (await ask("Scan", { TableName })).Items },
  ScanIndex: { since: indexed, read: async () => (await ask("Scan", { TableName, IndexName })).Items },
  BatchGetItem: { since: written, most: BATCH_KEYS, read: batch },
};

async function readAll(name, { since, most = Infinity, read }) {
  let reads = 0, stale = 0, oldest = 0;
  while (!over) {
    const began = performance.now(), wanted = [...since.keys()].slice(-most);
    const seen = new Set((await read(wanted)).map((item) => item.pk.S));
    const lacked = Math.max(0, ...wanted.filter((key) => !seen.has(key)).map((key) => began - since.get(key)));
    if (since === indexed) for (const key of seen) if (!since.has(key)) since.set(key, performance.now());
    reads++;
    stale += lacked >= age * 1000;
    oldest = Math.max(oldest, lacked);
  }
  console.log(name, reads, stale, Math.round(oldest));
}

async function putAll() {
  for (let n = 1; !over; n++) await Promise.all([put(`k${n}`), pause(PUT_MS)]);
}

async function killAll() {
  for (let n = 0; n < kills; n++) {
    await pause(every * 1000);
    execFileSync("bash", ["-c", command, "bash", NODES[n % NODES.length]]);
  }
  await pause(LAST_MS);
  over = true;
}

await put("k0");
await Promise.all([putAll(), killAll(), ...Object.entries(kinds).map(([name, kind]) => readAll(name, kind))]);
if (indexed.size === 0) throw new Error("no item reached the index");
