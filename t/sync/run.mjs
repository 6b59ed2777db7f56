// run.mjs DIR SEED VIEW-TYPE [CUT-OVER-OPTION...]: ddb sync moves two tables under writers from the side "old" to the side "new" and back,
// and is killed in each phase.  t/bash/sync.bash starts the servers and their proxies (side.mjs), and the profiles have the sides' names.
//
// A kill comes at a random time, or when a proxy lets a chosen call hang.  Such calls also keep a phase from ending before it has had its
// kills, however fast or slow the machine is.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { Dice } from "../diff/dice.mjs";
import { until } from "../together/cluster.mjs";
import { Side, ddb } from "./side.mjs";
import { ORDERS, Writers, definitions } from "./writers.mjs";

const KILLS = { check: 3, copy: 10, verify: 10, follow: 7, "cut-over": 7, ended: 2, back: 8, "cut-over back": 3 };
const SLOW_SCANS = { "scan-seconds": 0.2, "short-scans": 80 }, FAST_SCANS = { "scan-seconds": 0, "short-scans": 400 };
const SCANS_MAX = 64;                              // of a process that is to be killed while it scans: a third of the items at most

const [dir, seed, StreamViewType, ...cutOverOptions] = process.argv.slice(2);
const dice = new Dice(Number(seed)), writers = new Writers(new Dice(Number(seed) + 1)), began = Date.now();
const old = new Side(dir, "old", ["orders", "accounts"]), fresh = new Side(dir, "new", ["orders", "balances"]), sides = [old, fresh];
const STATE = `${dir}/state`, MOVE = ["--from-profile", "old", "--to-profile", "new", "orders", "accounts=balances"];
const kills = {};
let running, reversed = false;

const stamped = (text) => `${((Date.now() - began) / 1000).toFixed(1).padStart(5)} s: ${text}`;
const say = (text) => console.log(stamped(text)), note = (text) => console.error(stamped(text));
const sum = (rows, name) => rows.reduce((n, row) => n + row[name], 0);
const status = async () => (existsSync(STATE) ? (await ddb(["sync", "--state", STATE, "--status", "--json"])).map((line) => JSON.parse(line)) : []);
const phase = async () => (await status())[0]?.phase ?? "check";
const saved = () => (existsSync(STATE) ? readFileSync(STATE, "utf8") : "");

// --- one process of ddb sync ---

function start(args) {
  const child = spawn("ddb", ["sync", "--state", STATE, "--settle", "1s", ...args], { stdio: ["ignore", "pipe", "pipe"] });
  const run = { child, args, said: "", closed: once(child, "close") };
  for (const pipe of [child.stdout, child.stderr]) pipe.on("data", (text) => (run.said += text));
  running = run;
}

function assertRuns() {
  assert.equal(running.child.exitCode ?? running.child.signalCode, null, "sync has ended by itself");
}

// A write of a dead process could otherwise land after those of the next one.  That fault has a test of its own.
async function ended() {
  const [code, signal] = await running.closed;
  await until("the proxies have finished its calls", async () => (await Promise.all(sides.map((side) => side.ask("hang")))).every((c) => !c.connections));
  // A repair would hide a fault of the copy or of the follower.
  assert.doesNotMatch(running.said, /^(missing|extra|changed)\t/m);
  assert.equal(sum(await status(), "repaired"), 0, "sync has repaired differences");
  return code ?? signal;
}

async function kill() {
  running.child.kill("SIGKILL");
  assert.equal(await ended(), "SIGKILL");
  let name = await phase();
  if (running.args.includes("--back")) name = "back";
  if (running.args.includes("--cut-over")) name = reversed ? "cut-over back" : name === "ended" ? name : "cut-over";
  kills[name] = (kills[name] ?? 0) + 1;
  note(`kill ${kills[name]} in the phase ${name}`);
  if (kills[name] === 1) say(`the phase ${name}`); // the runner ends a test that is silent for long
  assert(kills[name] < 100, "the phase does not end");
}

// Start sync, and kill it when a call hangs, or when `due` says so.  `hangs` has the parameters of /hang for each side.
async function life(args, hangs, due = () => false) {
  for (const side of sides) await side.ask("hang", hangs[side.name]);
  start(args);
  const hanging = async () => (await Promise.all(sides.filter((side) => hangs[side.name]).map((side) => side.ask("counts")))).some((c) => c.hanging);
  await until(`the moment of a kill: ${JSON.stringify(hangs)}`, async () => assertRuns() ?? ((await due()) || hanging()));
  await kill();
}

async function finish(args) {
  start(args);
  await until("sync ends", () => running.child.exitCode !== null || running.child.signalCode !== null);
  assert.equal(await ended(), 0);
}

// A random moment: soon after the start, or after the process has saved its progress.  The first save of a process has none.
function randomMoment() {
  const states = new Set([saved()]), wanted = states.has("") || dice.chance(70) ? 3 : 1, ms = dice.below(500);
  return async () => states.add(saved()).size >= wanted && pause(ms, true);
}

const beforeOrAfter = (n) => (dice.chance(50) ? n : -n);

// --- the phases ---

// The streams begin after the fill.  A sync that resumes may read older records again, which would do the work of a faulty copy.
async function createTables() {
  const active = (TableName) => until("the table is ACTIVE", async () => (await old.client.ok("DescribeTable", { TableName })).Table.TableStatus === "ACTIVE");
  for (const table of definitions) await old.client.ok("CreateTable", { ...table, BillingMode: "PAY_PER_REQUEST" });
  for (const TableName of old.tables) await active(TableName);
  await writers.fill(old);
  await old.client.ok("UpdateTimeToLive", { TableName: "orders", TimeToLiveSpecification: { Enabled: true, AttributeName: "expires" } });
  for (const TableName of old.tables) await old.client.ok("UpdateTable", { TableName, StreamSpecification: { StreamEnabled: true, StreamViewType } });
  for (const TableName of old.tables) await active(TableName);
}

async function check() {
  for (const CreateTable of [-1, 1, 1]) await life(MOVE, { new: { CreateTable } });
}

// Kills during the scan of the source, whose items `counter` of the status counts.
async function scanning(name, counter, count) {
  while ((kills[name] ?? 0) < count) {
    assert.notEqual(await phase(), name === "copy" ? "verify" : "follow", `the ${name} has ended too soon`);
    const Scan = beforeOrAfter(sum(await status(), counter) > ORDERS / 2 ? 2 : SCANS_MAX);
    if (kills[name] === 4) await Promise.all(sides.map((side) => side.split()));
    await life(existsSync(STATE) && dice.chance(50) ? [] : MOVE, { old: { Scan } }, randomMoment());
  }
  const done = sum(await status(), counter);
  say(`${name}: ${done} items were ${counter} by processes that were killed`);
  assert(done > 0, "no process has resumed a scan");
}

async function copyAndVerify() {
  for (const side of sides) await side.ask("set", SLOW_SCANS);
  await scanning("copy", "copied", KILLS.copy);
  await old.ask("set", { ...FAST_SCANS, "scan-seconds": 0.15 });
  for (let Scan = 80; (await phase()) === "copy"; Scan += 24) await life([], { old: { Scan }, new: { BatchGetItem: 10 } });
  await old.ask("set", SLOW_SCANS);
  await scanning("verify", "compared", KILLS.verify - 1);
  await old.ask("set", FAST_SCANS);
  await life([], { new: { Scan: SCANS_MAX } });
  await fresh.ask("set", FAST_SCANS);
  await life([], {}, async () => (await phase()) === "follow");
}

async function becomeEqual(from, to) {
  let result;
  await until(() => result.why, async () => (result = await from.compare(to, { withShortLived: true })).items || pause(500));
  assert(result.items > ORDERS / 2);
  say(`${from.name} and ${to.name} have the same ${result.items} items`);
}

async function moreWrites(count) {
  const total = writers.total + count;
  await until("the writers write", () => writers.total >= total);
}

// The stream alone must make the sides equal.  Leaves sync killed, and changes that it has not seen.
async function follow(name, args, from, to) {
  while ((kills[name] ?? 0) < KILLS[name] - 1) {
    if (kills[name] === 2) await from.split();
    await life(args, { [to.name]: { BatchWriteItem: beforeOrAfter(1 + dice.below(30)) } }, randomMoment());
  }
  start(args);
  await to.split();
  for (const side of sides) {
    const refusals = (await side.ask("counts")).hits.expired_key ?? 0;
    await until(`a key of ${side.name} expires`, async () => assertRuns() ?? ((await side.ask("expire")).hits.expired_key > refusals || pause(1000)));
  }
  await writers.stop();
  await becomeEqual(from, to);
  writers.start(from);
  await moreWrites(100);
  await kill();
  await from.split();
  await moreWrites(200);
  await writers.stop();
  assert.deepEqual(writers.takeUnused(), []);
}

// When sync has ended, only items that expire on both sides may still differ.
async function assertEqualNow(from, to) {
  const { why } = await from.compare(to, { withShortLived: false });
  assert(!why, why);
}

async function cutOver() {
  const args = ["--cut-over", ...cutOverOptions], disables = cutOverOptions.includes("--disable-stream");
  const steps = [
    { new: { BatchWriteItem: 1 } }, { old: { GetShardIterator: 1 } }, { old: { GetRecords: 20 } }, { old: { DescribeStream: 3 } },
    { new: { GetRecords: 50 } }, { new: { UpdateTimeToLive: -2 } }, { new: { UpdateTimeToLive: 1 } }, { new: { UpdateTable: 1 } },
    { new: { BatchGetItem: 2 } }, disables ? { old: { UpdateTable: 1 } } : { old: { GetRecords: 100 } },
  ];
  assert.equal((await old.ask("counts")).writing_calls, 0);
  for (const hangs of steps) await life(args, hangs);
  for (let TagResource = -3; (await phase()) !== "ended"; TagResource--) await life(args, { new: { TagResource } });
  await life(args, { new: { TagResource: 1 } });
  await finish(args);
  await assertEqualNow(old, fresh);
  const { calls, writing_calls } = await old.ask("counts");
  assert.equal(writing_calls, disables ? calls.UpdateTable : 0);
  const { TimeToLiveDescription } = await fresh.client.ok("DescribeTimeToLive", { TableName: "orders" });
  assert.deepEqual(TimeToLiveDescription, { AttributeName: "expires", TimeToLiveStatus: "ENABLED" });
}

async function back() {
  const { writing_calls, calls } = await fresh.ask("counts");
  writers.start(fresh);
  await moreWrites(100);
  await life(["--back"], { new: { DescribeTable: 1 } });
  await follow("back", ["--back"], fresh, old);
  reversed = true;
  assert.equal((await fresh.ask("counts")).calls.Scan, calls.Scan, "the way back has scanned");
  await life(["--cut-over"], { old: { BatchWriteItem: 1 } });
  await life(["--cut-over"], { new: { GetRecords: 50 } });
  await life(["--cut-over"], { old: { DescribeStream: 1 } });
  await finish(["--cut-over"]);
  await assertEqualNow(fresh, old);
  assert.equal((await fresh.ask("counts")).writing_calls, writing_calls);
}

process.on("SIGTERM", () => process.exit(1));
process.on("exit", (code) => {
  if (code !== 0) note(`ddb sync ${running?.args.join(" ")}:\n${running?.said}\nthe state: ${saved()}`);
  running?.child.kill("SIGKILL");
});

say(`seed ${seed}`);
await createTables();
writers.start(old);
await check();
await copyAndVerify();
await follow("follow", [], old, fresh);
await cutOver();
say("cut over");
await back();
say(`${writers.total} writes; kills: ${JSON.stringify(kills)}`);
assert.deepEqual(Object.keys(KILLS).filter((name) => !(kills[name] >= KILLS[name])), [], "phases with too few kills");
for (const side of sides) side.client.agent.destroy();
