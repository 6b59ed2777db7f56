// What the programs of this folder share.  SITES lists the regions as "NAME=URL ..."; the key is in the usual variables.
import { setTimeout as pause } from "node:timers/promises";
import { Client } from "../diff/client.mjs";

const { env } = process;

export const CONNECTIONS = 100;                  // to each region

export const regions = env.SITES.split(" ").map((site) => site.split("=")).map(([region, endpoint]) =>
  new Client({ endpoint, region, connections: CONNECTIONS, accessKeyId: env.AWS_ACCESS_KEY_ID, secretAccessKey: env.AWS_SECRET_ACCESS_KEY }));

// The machine's time in microseconds, as in versions.
export const now = () => Math.round((performance.timeOrigin + performance.now()) * 1000);

// One attempt.  The status is 0 if no answer came in time.
export const attempt = (region, operation, request, ms) =>
  region.send(operation, request, AbortSignal.timeout(ms)).catch((e) => ({ status: 0, body: { message: e.message } }));

// Call `request` `rate` times a second, whether or not earlier calls have ended, until `enough` says so.  At most `open` are under way.
export async function paced({ rate, open }, enough, request) {
  const running = new Set();
  for (let n = 0, due = performance.now(); !enough(n); n++, due += 1000 / rate) {
    if (due > performance.now()) await pause(due - performance.now());
    if (running.size >= open) {
      await Promise.race(running);
      due = performance.now();
    }
    const one = request(n).then(() => running.delete(one));
    running.add(one);
  }
  await Promise.all(running);
}

// Returns a function that tells whether SIGTERM has come.
export function terminated() {
  let come = false;
  process.on("SIGTERM", () => (come = true));
  return () => come;
}

// An item as text that does not depend on the order of its attributes, which must be scalars.
export const textOf = (item) => JSON.stringify(Object.entries(item).sort(([a], [b]) => (a < b ? -1 : 1)));

export async function scan(region, request) {
  const items = [];
  for (let ExclusiveStartKey, more = true; more; more = ExclusiveStartKey !== undefined) {
    const page = await region.ok("Scan", { ...request, ExclusiveStartKey });
    items.push(...page.Items);
    ExclusiveStartKey = page.LastEvaluatedKey;
  }
  return items;
}

// How a list of items differs from the wanted one, in whatever order.  Null: it does not.
export function difference(items, wanted) {
  const has = new Set(items.map(textOf)), should = new Set(wanted.map(textOf));
  const missing = [...should].filter((text) => !has.has(text)), extra = [...has].filter((text) => !should.has(text));
  if (missing.length + extra.length === 0) return items.length === wanted.length ? null : "has an item twice";
  return `lacks ${missing.length} items, such as ${missing[0]}, and has ${extra.length} others, such as ${extra[0]}`;
}

// Call `differs` until it returns null.  Throws its last result if that takes longer than WAIT_SECONDS.
export async function settled(differs) {
  const end = Date.now() + Number(process.env.WAIT_SECONDS ?? 120) * 1000;
  for (let why; (why = await differs().catch((e) => e.message)) !== null; await pause(200))
    if (Date.now() > end) throw new Error(why);
}
