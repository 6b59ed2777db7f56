// overload.mjs PARTITIONS PERCENT PLOT [FAULT...]: one run of t/bench/overload, on the hosts of t/matrix/run.
// Prints a row for each fault, and writes the input of t/bench/plot to the file PLOT.
import { writeFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { CpuLimit } from "../matrix/cpu.mjs";
import { healthy, hosts } from "../matrix/host.mjs";
import { signal, until } from "../together/cluster.mjs";
import { Clients } from "./overload_clients.mjs";

const LOAD = 0.7, RECOVERED = 0.9, FAULT_S = 10, GOAL_S = 10, STEADY_S = 10, WATCH_S_MAX = 60, WINDOW_S = 2;
const TABLES_MIN = 10, PARTITIONS_OF_TABLE_MAX = 500, ITEMS = 20000, CLOSED_LOOP_CLIENTS = 600, UNITS_OF_PARTITION = 1000;

const [partitions, percent, plot, ...wanted] = process.argv.slice(2);
const tables = Math.max(TABLES_MIN, Math.ceil(partitions / PARTITIONS_OF_TABLE_MAX));
const [, b, c] = hosts, limits = new Map(hosts.map((host) => [host, new CpuLimit(host)]));
const samples = [], phases = [];
let clients;

// --- faults.  Each resolves when it ends.

const signalAll = (some, name) => some.forEach((host) => limits.get(host).pids().forEach((pid) => signal(pid, name)));

async function stop(some) {
  signalAll(some, "SIGSTOP");
  await pause(FAULT_S * 1000);
  signalAll(some, "SIGCONT");
}

async function flap() {
  for (let s = 0; s < FAULT_S; s += 4) {
    if (s > 0) await pause(2000);
    await Promise.all([[b, c], [c, b]].map(([from, to]) => to.run("nft", [`add rule inet faults in ip saddr ${from.address} drop`])));
    await pause(2000);
    await Promise.all([b, c].map((host) => host.run("nft", ["flush chain inet faults in"])));
  }
}

async function triple() {
  clients.rate *= 3;
  await pause(FAULT_S * 1000);
  clients.rate /= 3;
}

// The start is a part of the recovery, and has the same limit.
async function restart() {
  signalAll(hosts, "SIGKILL");
  await pause(FAULT_S * 1000);
  for (const host of hosts)
    host.spawn("sh", ["-c", `echo $$ >${limits.get(host).procs} && exec ddb up -d --listen ${host.address}:8000 --scrub 0`], "ignore");
}

const FAULTS = { pause: () => stop([b, c]), hang: () => stop([c]), flap, triple, restart };

// --- measuring

async function createTables() {
  const { client } = hosts[0];
  for (let i = 0; i < tables; i++) {
    await client.ok("CreateTable", {
      TableName: `table${i}`, BillingMode: "PAY_PER_REQUEST",
      WarmThroughput: { WriteUnitsPerSecond: Math.ceil(partitions / tables) * UNITS_OF_PARTITION },
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }], AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
    });
    await until("the table is active", async () => (await client.ok("DescribeTable", { TableName: `table${i}` })).Table.TableStatus === "ACTIVE");
  }
  return (await healthy()).cluster.tables.filter((t) => t.name.startsWith("table")).flatMap((t) => t.partitions).length;
}

function calls() {
  return Array.from({ length: ITEMS }, (_, i) => {
    const TableName = `table${i % tables}`, Key = { id: { S: `item${i}` } };
    return [["PutItem", { TableName, Item: { ...Key, v: { S: "v".repeat(200) } } }], ["GetItem", { TableName, Key, ConsistentRead: true }]];
  }).flat();
}

// A late timer must not shorten the time axis.
function sampleEachSecond() {
  const began = performance.now();
  let last = { ...clients.counts, time: began };
  setInterval(() => {
    const now = { ...clients.counts, time: performance.now() }, rate = (name) => (now[name] - last[name]) * 1000 / (now.time - last.time);
    const sample = { offered: rate("offered"), succeeded: rate("succeeded") };
    for (; samples.length + 1 <= (now.time - began) / 1000; last = now) samples.push(sample);
  }, 20);
}

const mean = (from, to) => samples.slice(from, to).reduce((sum, s) => sum + s.succeeded, 0) / (to - from);

// Resolves to the seconds from now until the rate is back and stays so, or to Infinity.
async function recovery(rate) {
  const end = samples.length;
  let since = end;
  for (let at = end; at - since < STEADY_S || at - end < GOAL_S + WINDOW_S; at++) {
    while (samples.length < at + WINDOW_S) await pause(50);
    if (mean(at, at + WINDOW_S) < RECOVERED * rate) since = at + 1;
    if (since - end > WATCH_S_MAX) return Infinity;
  }
  return since - end;
}

function draw(count, rate) {
  const series = (name) => [`series ${name}`, ...samples.map((s, i) => `point ${i + 1} ${s[name]}`)];
  writeFileSync(plot, [
    `title Recovery from overload, with ${count} partitions`, `subtitle three hosts with ${percent} % of a core each; each fault lasts ${FAULT_S} s`,
    "x seconds", ...phases, "panel requests per second", `limit ${RECOVERED * rate} nine tenths`, ...series("succeeded"), ...series("offered"), "",
  ].join("\n"));
}

if (!wanted.every((name) => name in FAULTS)) {
  console.error(`overload: the faults are ${Object.keys(FAULTS).join(", ")}`);
  process.exit(2);
}
const count = await createTables();
clients = new Clients(hosts, calls());
await clients.sustained(CLOSED_LOOP_CLIENTS, 3);
limits.forEach((limit) => limit.set(percent));
const most = await clients.sustained(CLOSED_LOOP_CLIENTS, STEADY_S);
clients.rate = LOAD * most;
sampleEachSecond();
while (samples.length < STEADY_S) await pause(50);
const earlier = mean(0, STEADY_S);
let missed = false;

console.log(`${count} partitions: the hosts sustain ${most.toFixed()} requests a second; of ${clients.rate.toFixed()}, ${earlier.toFixed()} succeed`);
for (const name of wanted.length > 0 ? wanted : Object.keys(FAULTS)) {
  const begin = samples.length;
  await FAULTS[name]();
  phases.push(`phase ${begin} ${name}`, `phase ${samples.length} after`);
  const during = mean(begin, samples.length), seconds = await recovery(earlier);
  console.log(`  ${name.padEnd(8)} ${(100 * during / earlier).toFixed().padStart(3)} % meanwhile, ` +
    (seconds === Infinity ? `not back after ${WATCH_S_MAX} s` : `back after ${seconds} s`));
  missed ||= seconds > GOAL_S;
  if (seconds === Infinity) break;
}
draw(count, earlier);
process.exit(missed ? 1 : 0);
