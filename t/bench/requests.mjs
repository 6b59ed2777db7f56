// requests.mjs put|get|transaction [--count N | --seconds N] [--connections N] [--size BYTES]: use the table `bench`, which must be there.
// A get reads what a put has written.  A transaction has a token and puts two items.
// Each connection has keys of its own, so nothing conflicts.  Any refusal ends the run.
// Prints the members of `ddb bench --json` that t/bench/cost uses.  The endpoint and the key come from the environment, as `ddb env` sets it.
import { randomUUID } from "node:crypto";
import { parseArgs } from "node:util";
import { Client } from "../diff/client.mjs";

const KEYS = 200;

const text = (value) => ({ type: "string", default: String(value) });
const { values, positionals: [kind] } = parseArgs({
  allowPositionals: true, options: { count: text(Infinity), seconds: text(Infinity), connections: text(1), size: text(1024) },
});
const [count, seconds, connections, size] = [values.count, values.seconds, values.connections, values.size].map(Number);
const { env } = process;
const client = new Client({
  endpoint: env.AWS_ENDPOINT_URL_DYNAMODB, region: env.AWS_REGION, connections,
  accessKeyId: env.AWS_ACCESS_KEY_ID, secretAccessKey: env.AWS_SECRET_ACCESS_KEY,
});
const [{ AttributeName }] = (await client.ok("DescribeTable", { TableName: "bench" })).Table.KeySchema;

function put(connection, n) {
  const key = `${connection}.${n % KEYS}`;
  return { TableName: "bench", Item: { [AttributeName]: { S: key }, v: { S: String(n).padEnd(size - key.length - AttributeName.length - 1, "x") } } };
}

const send = {
  put: (c, n) => client.ok("PutItem", put(c, n)),
  get: (c, n) => client.ok("GetItem", { TableName: "bench", Key: { [AttributeName]: put(c, n).Item[AttributeName] }, ConsistentRead: true }),
  transaction: (c, n) => client.ok("TransactWriteItems", { ClientRequestToken: randomUUID(), TransactItems: [2 * n, 2 * n + 1].map((i) => ({ Put: put(c, i) })) }),
}[kind];

const begun = performance.now(), elapsed = () => (performance.now() - begun) / 1000, times = [];
let sent = 0;
await Promise.all(Array.from({ length: connections }, async (_, c) => {
  for (let n = 0; sent++ < count && elapsed() < seconds; n++) {
    const before = performance.now();
    await send(c, n);
    times.push((performance.now() - before) * 1000);
  }
}));
times.sort((a, b) => a - b);
console.log(JSON.stringify({
  requests: times.length, seconds: elapsed(), throughput: times.length / elapsed(),
  p50_us: times[Math.floor(times.length * 0.5)], p99_us: times[Math.floor(times.length * 0.99)],
}));
process.exit();
