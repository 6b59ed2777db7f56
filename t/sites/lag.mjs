// lag.mjs TABLE SECONDS: the replication lag from the first region of SITES to the second, as clients see it.
// Puts 50 items a second in one, and asks the other every 10 ms for those that have not arrived.  A lag lasts from sending the put until
// the first answer that has the item.  The table's key is the string pk.  Prints { samples, p50_ms, p99_ms, max_ms }.
import { setTimeout as pause } from "node:timers/promises";
import { now, paced, regions, settled } from "./regions.mjs";

const RATE = 50, POLL_MS = 10, BATCH_MAX = 100;

const [TableName, seconds] = process.argv.slice(2), [from, to] = regions;
const underWay = new Map(), lags = [];
let writing = true;

function put() {
  const sent = now(), pk = { S: `lag-${sent}` };
  underWay.set(pk.S, sent);
  return from.ok("PutItem", { TableName, Item: { pk } });
}

async function poll() {
  const Keys = [...underWay.keys()].slice(0, BATCH_MAX).map((S) => ({ pk: { S } }));
  if (Keys.length === 0) return null;
  for (const { pk } of (await to.ok("BatchGetItem", { RequestItems: { [TableName]: { Keys } } })).Responses[TableName]) {
    lags.push((now() - underWay.get(pk.S)) / 1000);
    underWay.delete(pk.S);
  }
  return underWay.size === 0 ? null : `${underWay.size} items have not arrived`;
}

const writes = paced({ rate: RATE, open: RATE }, (n) => n >= RATE * seconds, put).then(() => (writing = false));
for (; writing; await pause(POLL_MS)) await poll();
await writes;
await settled(poll);
lags.sort((a, b) => a - b);
const at = (share) => Math.round(lags[Math.ceil(share * lags.length) - 1]);
console.log(JSON.stringify({ samples: lags.length, p50_ms: at(0.5), p99_ms: at(0.99), max_ms: at(1) }));
