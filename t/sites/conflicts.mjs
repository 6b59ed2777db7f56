// conflicts.mjs TABLE HISTORY SEED RATE: puts, deletes and transactions on the same keys in all regions, until SIGTERM.
// Prints "writing", and at the end saves every write in the file HISTORY, for winners.mjs.
//
// Only the last writes of a key decide what is left of it.  So the keys in use keep changing, and every moment of the test is the
// last for some of them.
import { writeFileSync } from "node:fs";
import { Dice } from "../diff/dice.mjs";
import { attempt, now, paced, regions, terminated } from "./regions.mjs";

const WRITES_A_KEY = 5, WINDOW_SECONDS = 6, HOT_KEYS = 4, ATTEMPT_MS = 15000;

const [TableName, file, seed, rate] = process.argv.slice(2);
const dice = new Dice(Number(seed)), history = [];
const window = Math.ceil((WINDOW_SECONDS * rate) / WRITES_A_KEY);

function drawKey(n) {
  const first = Math.floor(n / WRITES_A_KEY);
  const kind = dice.weighted({ current: 90, old: 5, hot: 5 });
  return kind === "current" ? first + dice.below(window) : dice.below(kind === "old" ? first + 1 : HOT_KEYS);
}

// Three items share a partition key, and each index lacks some items.
function drawWrite(region, k) {
  const write = { id: history.length, region: region.region, key: `p${Math.floor(k / 3)}/${k % 3}`, deletes: dice.chance(25) };
  const Key = { pk: { S: `p${Math.floor(k / 3)}` }, sk: { N: String(k % 3) } };
  const Item = { ...Key, write: { N: String(write.id) },
                 ...(dice.chance(80) && { g: { S: `g${dice.below(10)}` } }), ...(dice.chance(80) && { l: { N: String(dice.below(100)) } }) };
  history.push(write);
  return { write, request: write.deletes ? { TableName, Key } : { TableName, Item } };
}

async function send(region, operation, request, writes) {
  const sent = now(), { status, body } = await attempt(region, operation, request, ATTEMPT_MS);
  if (status >= 400 && status < 500 && !JSON.stringify(body).includes("TransactionConflict") && !body.__type.endsWith("CanceledException"))
    throw new Error(`${region.region}: ${operation}: ${JSON.stringify(body)}`);
  const outcome = status === 200 ? "done" : status >= 400 && status < 500 ? "refused" : "unknown";
  const facts = { operation, sent, answered: now(), outcome, replaced: body.Attributes && Number(body.Attributes.write.N) };
  for (const write of writes) Object.assign(write, facts);
}

function one(n) {
  const region = dice.pick(regions);
  if (dice.chance(85)) {
    const { write, request } = drawWrite(region, drawKey(n));
    return send(region, write.deletes ? "DeleteItem" : "PutItem", { ...request, ReturnValues: "ALL_OLD" }, [write]);
  }
  const parts = [...new Set([drawKey(n), drawKey(n), drawKey(n)])].map((k) => drawWrite(region, k));
  const TransactItems = parts.map(({ write, request }) => ({ [write.deletes ? "Delete" : "Put"]: request }));
  return send(region, "TransactWriteItems", { TransactItems }, parts.map(({ write }) => write));
}

const enough = terminated();
console.log(`writing, with the seed ${seed}`);
await paced({ rate: Number(rate), open: 300 }, enough, one);
writeFileSync(file, JSON.stringify(history));
