// Stops a process under load, as SIGSTOP does, and tells how long clients waited for their answers.
//
//	hang.mjs TABLE PID SECONDS      TABLE has the key pk:S and is written to for so many seconds; PID goes on when all requests have ended
//
// A line for each operation: how many requests ended while PID stood still, the longest time in milliseconds, and how often
// each status came.  Nothing is asked again.  The endpoint and the key come from the environment, as `ddb env` sets it.
import { Client } from "../diff/client.mjs";

const [TableName, pid, seconds] = process.argv.slice(2);
const { env } = process;
const client = new Client({
  endpoint: env.AWS_ENDPOINT_URL_DYNAMODB ?? env.AWS_ENDPOINT_URL, region: env.AWS_REGION ?? "us-east-1", connections: 64,
  accessKeyId: env.AWS_ACCESS_KEY_ID, secretAccessKey: env.AWS_SECRET_ACCESS_KEY,
});
const WORKERS = 3, KEYS = 40, SOME = 20;

const key = (n) => ({ pk: { S: `k${n % KEYS}` } });
const several = (n) => [0, 1, 2, 3].map((i) => key(n + i));
const operations = {
  PutItem: (n) => ({ TableName, Item: key(n) }),
  UpdateItem: (n) => ({ TableName, Key: key(n), UpdateExpression: "ADD n :one", ExpressionAttributeValues: { ":one": { N: "1" } } }),
  GetItem: (n) => ({ TableName, Key: key(n), ConsistentRead: n % 2 === 0 }),
  Scan: () => ({ TableName }),
  BatchWriteItem: (n) => ({ RequestItems: { [TableName]: several(n).map((Item) => ({ PutRequest: { Item } })) } }),
  BatchGetItem: (n) => ({ RequestItems: { [TableName]: { Keys: several(n) } } }),
};

const ended = Object.fromEntries(Object.keys(operations).map((op) => [op, []]));
let stopped = Infinity, over = false, warm = 0, isWarm;
const allWarm = new Promise((done) => (isWarm = done));

async function work(op, n) {
  for (let i = 0; !over; i++, n += 7) {
    const began = performance.now();
    const { status } = await client.send(op, operations[op](n));
    const now = performance.now();
    if (now > stopped) ended[op].push({ status, ms: now - began });
    if (i === SOME && ++warm === WORKERS * Object.keys(operations).length) isWarm();
  }
}

const workers = Object.keys(operations).flatMap((op) => Array.from({ length: WORKERS }, (_, i) => work(op, i * 13)));
await Promise.race([allWarm, Promise.all(workers)]);
stopped = performance.now();
process.kill(pid, "SIGSTOP");
try {
  await new Promise((done) => setTimeout(done, seconds * 1000));
  over = true;
  await Promise.all(workers);
} finally {
  process.kill(pid, "SIGCONT");
}
for (const [op, all] of Object.entries(ended)) {
  const statuses = [...new Set(all.map((e) => e.status))].map((s) => `${s}:${all.filter((e) => e.status === s).length}`);
  console.log(op, all.length, Math.round(Math.max(...all.map((e) => e.ms))), ...statuses);
}
