// failover.mjs TABLE LEDGER REQUESTS RATE: a client that fails over between regions, in the order of SITES.
// It ends after SIGTERM, but not before it has sent REQUESTS requests.
//
// A request goes to each region at most once, to the healthy ones first.  A region is unhealthy from a failure until it has passed three
// checks in a row.  Requests go on while earlier ones hang, but none waits for a connection: on a busy machine it would time out there.
// Prints "uses REGION" whenever its first choice changes, a line for each request that no region served, and at last its counts as JSON.
// The file LEDGER gets { present, absent }: the items that must exist because of what was acknowledged, and the ids that must not.
import { writeFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { Dice } from "../diff/dice.mjs";
import { attempt, CONNECTIONS, paced, regions, terminated, textOf } from "./regions.mjs";

const ATTEMPT_MS = 1000, DEADLINE_MS = 10000, CHECK_MS = 300, CHECKS = 3;

const [TableName, file, requests, rate] = process.argv.slice(2);
const dice = new Dice(1), checksDue = new Map(regions.map((region) => [region, 0]));
const counts = { requests: 0, failed: 0, wrong: 0, failovers: 0, longest_ms: 0, served: Object.fromEntries(regions.map(({ region }) => [region, 0])) };
const present = new Set(), absent = [], acknowledged = [];
let first, over = false;

// --- regions

function order() {
  const list = [...regions.filter((r) => checksDue.get(r) === 0), ...regions.filter((r) => checksDue.get(r) > 0)];
  if (list[0] !== first) console.log(`uses ${(first = list[0]).region}`);
  return list;
}

async function check(region) {
  for (let n = 0; !over; n++, await pause(CHECK_MS)) {
    if (checksDue.get(region) === 0) continue;
    const { status } = await attempt(region, "GetItem", { TableName, Key: keyOf(`check${n}`), ConsistentRead: true }, ATTEMPT_MS);
    checksDue.set(region, status === 200 ? checksDue.get(region) - 1 : CHECKS);
  }
}

// Returns { body, region, once }, or null if no region served it.  `once`: no other region may still carry it out.
async function ask(operation, request) {
  const began = performance.now(), list = order(), errors = [];
  counts.requests++;
  for (const region of list) {
    const left = Math.max(1, Math.round(began + DEADLINE_MS - performance.now()));
    const { status, body } = await attempt(region, operation, request, region === list.at(-1) ? left : ATTEMPT_MS);
    if (status === 200) {
      counts.served[region.region]++;
      counts.failovers += errors.length > 0;
      counts.longest_ms = Math.max(counts.longest_ms, Math.round(performance.now() - began));
      return { body, region, once: errors.length === 0 };
    }
    checksDue.set(region, CHECKS);
    errors.push(`${region.region}: ${status} ${body.message ?? body.Message}`);
  }
  counts.failed++;
  console.log(`failed: ${operation}: ${errors.join("; ")}`);
  return null;
}

// --- requests.  An id is written once and deleted at most once, so the order of versions is known.

const keyOf = (id) => ({ id: { S: id } });
const itemOf = (id) => ({ ...keyOf(id), text: { S: id.padEnd(100, ".") } });

async function write(ids, operation, request) {
  const answer = await ask(operation, request);
  for (const id of answer ? ids : []) {
    present.add(id);
    acknowledged.push({ id, region: answer.region, once: answer.once });
  }
}

const kinds = {
  put: (n) => write([`${n}`], "PutItem", { TableName, Item: itemOf(`${n}`) }),

  transact(n) {
    const ids = [`${n}a`, `${n}b`];
    return write(ids, "TransactWriteItems", { TransactItems: ids.map((id) => ({ Put: { TableName, Item: itemOf(id) } })) });
  },

  // Another region may lack the item yet; the one that acknowledged it may not.
  async get() {
    const { id, region } = dice.pick(acknowledged), answer = await ask("GetItem", { TableName, Key: keyOf(id), ConsistentRead: true });
    const item = answer?.body.Item;
    if (item ? textOf(item) === textOf(itemOf(id)) : answer?.region !== region || !present.has(id)) return;
    counts.wrong++;
    console.log(`wrong: ${answer.region.region} has ${JSON.stringify(item)} for ${id}`);
  },

  async delete() {
    const { id, once } = dice.pick(acknowledged);
    if (!once || !present.delete(id)) return kinds.get();
    if (await ask("DeleteItem", { TableName, Key: keyOf(id) })) absent.push(id);
  },
};

const stopped = terminated(), checks = regions.map(check);
await paced({ rate: Number(rate), open: CONNECTIONS - 1 }, (n) => stopped() && n >= Number(requests),
            (n) => kinds[acknowledged.length === 0 ? "put" : dice.weighted({ put: 30, transact: 2, delete: 3, get: 65 })](n));
over = true;
await Promise.all(checks);
writeFileSync(file, JSON.stringify({ present: [...present].map(itemOf), absent }));
console.log(JSON.stringify(counts));
