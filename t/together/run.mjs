// run.mjs [OPTION...]: transactions, indexes, time to live, streams, large items, splits, drains, regions, kills and clocks, all at once.
// No write, record or restorable second may be lost, and no transaction torn.  See t/together/README.
//
//	--bin DIR       the programs to test (bin of this checkout)
//	--seed N        of the load, and of the plan of faults and clocks (1)
//	--rounds N      each has all settings of the clocks and all faults (1)
//	--minutes N     go on with more rounds for so long (0)
//	--regions       run two more regions, in which replicas come and go
//	--encryption    all homes are encrypted, and the first region rotates its host key again and again
//	--drains N      nodes that each round replaces, one after the other (1)
//	--pause MS      longest pause of a writer (20)
//	--phase MS      least time that a setting of the clocks lasts (400)
//	--seconds N     restore to so many different seconds, and to as many times of single writes (4)
//	--steps no      clocks are up to 2 s apart, and make no steps of an hour
//	--keep          leave the homes and archives in place, and say where
//
// Exits 1 if something is wrong, or if too little was done or checked.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Dice } from "../diff/dice.mjs";
import { Bank, GLOBAL, ROAMING, TABLES } from "./bank.mjs";
import { Clocks, HOUR } from "./clocks.mjs";
import { Cluster, until } from "./cluster.mjs";
import { Reader } from "./reader.mjs";
import { Replicas } from "./replicas.mjs";
import { Verdicts } from "./verdicts.mjs";
import * as views from "./views.mjs";
import { Window } from "./window.mjs";

const TRANSFERS_A_PHASE = 30, LOOK_MS = 400, AT_ONCE = 3;
const PEERS = { "eu-west-1": "0", "ap-south-1": "700ms" };                // and the delay of their links
const LARGE_PUTS = 600, LOOKS_MAX = 60, BACKUPS_MAX = 40;                  // these bound the disk, the memory and the checks of a long run
const STEPPED_MAX = 12 * HOUR;                                             // streams keep their records for a day
const APART_MS = 2000;

const text = (value) => ({ type: "string", default: String(value) });
const { values: options } = parseArgs({ options: {
  bin: text(process.env.DDB_TEST_BIN ?? new URL("../../bin", import.meta.url).pathname), seed: text(1), rounds: text(1), phase: text(400), seconds: text(4), steps: text("yes"),
  minutes: text(0), drains: text(1), pause: text(20), regions: { type: "boolean" }, encryption: { type: "boolean" }, keep: { type: "boolean" },
} });
const [seed, rounds, phaseMs, seconds, minutes, drains, pauseMs] = ["seed", "rounds", "phase", "seconds", "minutes", "drains", "pause"].map((name) => Number(options[name]));

const dir = mkdtempSync(`${process.env.DDB_TEST_TMP ?? "/var/tmp"}/ddb-t.`), clocks = new Clocks(`${dir}/clocks`), dice = new Dice(seed);
const newCluster = (name, settings) => new Cluster(resolve(options.bin), `${dir}/${name}`, clocks, { ...settings, encrypted: options.encryption });
const cluster = newCluster("home"), peers = Object.keys(options.regions ? PEERS : {}).map((region) =>
  newCluster(region, { region, replicas: 1, clock: region, options: ["--credentials", `${cluster.home}/credentials`] }));
const regions = [cluster, ...peers], clusters = [...regions], verdicts = new Verdicts(), check = verdicts.check.bind(verdicts);
const bank = new Bank(cluster, verdicts, { seed, pauseMs, largePauseMs: (2 * Math.max(minutes, 2) * 60000) / LARGE_PUTS });
// Each peer has a table of its own, on its only node.
const branches = peers.map((peer) => ({ cluster: peer, table: `branch-${peer.region}` }));
const watched = [...TABLES.map((table) => ({ cluster, table })), ...branches];
const readers = watched.map((w) => new Reader(w.cluster, w.table)), windows = watched.map((w) => new Window(w.cluster, w.table));
const backups = [], looks = [], lost = [], setBack = [], shown = new Set();

const begun = Date.now(), say = (what) => console.log(`${((Date.now() - begun) / 1000).toFixed(1).padStart(6)} s  ${what}`);
const iso = (us) => `${new Date(Math.floor(us / 1000)).toISOString().slice(0, -1)}${String(us % 1000).padStart(3, "0")}Z`;
const some = (list, n) => dice.shuffled(list).slice(0, n);
const common = (list) => ({ from: Math.max(...list.map((w) => w.from)), to: Math.min(...list.map((w) => w.to)) });
const announced = () => common(windows.filter((w) => w.cluster === cluster));

// --- the plan

const apart = (ms) => {
  const nodes = dice.shuffled(cluster.nodes).map((node, i) => [`node-${node}`, [0, ms, dice.pick([0, ms / 2, ms])][i]]);
  const others = ["router", "archive", "autoadmin", ...peers.map((peer) => peer.clock)].map((name) => [name, dice.pick([0, ms])]);
  return { ...Object.fromEntries(Object.keys(clocks.offsets).filter((name) => name !== "all").map((name) => [name, 0])), ...Object.fromEntries([...nodes, ...others]) };
};
const someNode = () => `node-${dice.pick(cluster.nodes)}`;
const together = (ms) => ({ all: clocks.offsets.all + ms });

// The ten settings of a round: { clocks, and what to do `before`, `during` and `after` their phase }.  Of four rounds, the first two have steps of an
// hour, the third has equal clocks, and the fourth near ones.
function settings(number) {
  const near = (...list) => list.map((ms) => ({ clocks: () => apart(ms) })), way = dice.pick([HOUR, -HOUR]);
  if (number % 4 === 3) return near(...Array(10).fill(0));
  if (number % 4 === 0 || options.steps === "no" || clocks.offsets.all >= STEPPED_MAX) return near(0, 0, 0, 50, 50, 50, 50, APART_MS, APART_MS, APART_MS);
  return [
    ...near(0, 50, APART_MS),
    { clocks: () => ({ ...apart(50), [someNode()]: -HOUR, router: way, archive: -way }) },
    { clocks: () => ({ ...apart(50), router: -way, archive: way, autoadmin: dice.pick([HOUR, -HOUR]) }) },
    // From here on clocks of nodes are ahead, and leave the times in the logs ahead.  So the round ends with a step of all clocks to there.
    { clocks: () => ({ ...apart(50), [someNode()]: HOUR }), before: () => clocks.ahead.push({ from: common(windows).to / 1000 - APART_MS, to: Infinity }) },
    ...near(50),
    { clocks: () => together(HOUR) },
    { clocks: () => together(-HOUR), after: noteSetBack },
    { clocks: () => together(HOUR), during: endAhead },
  ];
}

// The archive notices that timestamps are ahead only if it reads the tables meanwhile.
async function noteSetBack() {
  setBack.push({ at: Date.now(), time: (clocks.now() + 100) * 1000 });       // the clocks are up to 50 ms apart
  await pushAll();
}

// The archive sees a step only in its next round, and cannot tell when it was made.
async function endAhead() {
  await Promise.all(regions.map((region) => region.archiveRound()));
  clocks.ahead.at(-1).to = clocks.now() + APART_MS;
}

// The test's own commands that write to the archive take turns with copying it.
let turn = Promise.resolve();
const inTurn = (work) => (turn = turn.catch(() => {}).then(work));
const pushAll = () => forEach(watched, (w) => w.cluster.insist(() => inTurn(() => w.cluster.archive("push", w.table))));

// After many rounds the largest partition has only one item.
const split = (table) => cluster.ddb("split", table).catch((error) =>
  (error.message.includes("fewer than two") ? cluster.ddb("split", table, "--at", `key${dice.next()}`) : Promise.reject(error)));

const faults = {
  "a node is killed": () => cluster.kill(someNode()),
  "the router is killed": () => cluster.kill("router"),
  "the agent is killed": () => cluster.kill("archive"),
  "autoadmin is killed": () => cluster.kill("autoadmin"),
  ...Object.fromEntries(TABLES.flatMap((table) => [
    [`a partition of ${table} is split`, () => cluster.insist(() => split(table))],
    [`a snapshot of ${table} is taken`, () => cluster.insist(() => inTurn(() => cluster.archive("snapshot", table)))],
  ])),
  "everything is killed, and the archive is kept for a recovery": () => inTurn(async () => {
    // A recovery is bound to reach only a time that all archived tables have, the roaming one too.  Then one table gets ahead again.
    const time = announced().to;
    await cluster.insist(() => cluster.archive("push"));
    await progress();
    await cluster.insist(() => cluster.archive("push", TABLES[lost.length % TABLES.length]));
    await cluster.killAll();
    lost.push({ dir: `${dir}/lost-${lost.length}`, time });
    execFileSync("cp", ["-al", `${cluster.home}/archive`, lost.at(-1).dir]);                    // objects never change
    await cluster.up();
  }),
};

const regionFaults = !options.regions ? {} : {
  "a relay is killed": () => dice.pick(regions).kill("relay"),
  "a peer is killed": async () => {
    const peer = dice.pick(peers);
    await peer.killAll();
    await peer.up();
  },
  "a peer's only node is replaced": () => dice.pick(peers).replaceNode(),
  "a link is cut": async () => {
    const [a, b] = dice.shuffled(regions);
    await a.insist(() => a.ddb("region", "cut", b.region));
    await pause(1000 + phaseMs);
    await a.insist(() => a.ddb("region", "mend", b.region));
  },
};

async function backup(table) {
  const name = `backup-${backups.length}`, entry = { table, name, asked: Date.now(), offsets: JSON.stringify(clocks.offsets) };
  backups.push(entry);
  entry.BackupArn = (await cluster.call("CreateBackup", { TableName: table, BackupName: name })).BackupDetails.BackupArn;
}

async function progress() {
  const wanted = verdicts.count("transfers") + TRANSFERS_A_PHASE / 2;
  await Promise.all([pause(phaseMs / 2), until("transfers go on", () => verdicts.count("transfers") >= wanted)]);
}

async function replaceNodes() {
  for (let i = 0; i < drains; i++) {
    say(`node ${cluster.nodes[0]} is replaced`);
    await cluster.replaceNode();
    verdicts.did("nodes drained and removed");
  }
}

async function round(number) {
  const steps = settings(number), going = [], beside = (work) => going.push(work.catch(fail));
  const plan = dice.shuffled(Object.entries(faults)), regionPlan = dice.shuffled(steps.map((_, i) => Object.entries(regionFaults)[i]));
  beside(replaceNodes());
  for (const [i, step] of steps.entries()) {
    const due = [plan[i - 1], regionPlan[i]].filter(Boolean);
    step.before?.();
    clocks.set(step.clocks());
    if (step.during) beside(step.during());
    const offsets = Object.entries(clocks.offsets).filter(([, ms]) => ms !== 0).map(([name, ms]) => `${name} ${ms / 1000} s`);
    say([`clocks: ${offsets.join(", ") || "equal"}`, ...due.map(([name]) => name)].join("; "));
    await progress();
    beside(backup(TABLES[(i + number) % TABLES.length]));
    for (const [name, fault] of due) {
      const done = fault().then(() => verdicts.did(name));
      if (name.includes("killed")) await done;
      else beside(done);
    }
    await progress();
    await step.after?.();
  }
  await Promise.all(going);
}

async function rotateKeys() {
  while (options.encryption && !bank.stopped) {
    await cluster.rotateKey();
    verdicts.did("rotations of the host key");
    await pause(phaseMs);
  }
}

const checkWindows = () => forEach(windows, (window) => check("recovery windows", window.table, () => window.look()));

// Meanwhile the tables are archived, each at another moment, and restored to the latest time that is announced.  That time must be final.
async function look() {
  const own = new Dice(seed);
  for (let i = 0; !bank.stopped; i++) {
    await pause(LOOK_MS + phaseMs / 4);
    // Faults may keep it from that.  In every other minute the agent is left alone, so that drains meet writes that are not archived.
    if ((Date.now() - begun) % 120000 < 60000) await inTurn(() => cluster.archive("push", TABLES[i % TABLES.length])).catch(() => {});
    await checkWindows();
    const { to } = announced(), place = looks.length < LOOKS_MAX ? looks.length : own.below(i);       // reservoir sampling
    if (place < LOOKS_MAX && !looks.some(({ time }) => time === to)) looks[place] = { time: to, tables: await views.printed(cluster, to).catch((e) => e) };
  }
}

// --- the checks

async function forEach(list, work) {
  const rest = list.entries();
  await Promise.all(Array.from({ length: AT_ONCE }, async () => {
    for (const [i, x] of rest) await work(x, i);
  }));
}

const judgeAt = (tables, time) => bank.judge(tables, bank.asOf(time));

async function judgeLikePrinted(tables, time) {
  return { ...judgeAt(tables, time), ...(!views.isSame(tables, await views.printed(cluster, time)) && { different: "restore --print gives other items now" }) };
}

async function checkLive() {
  await check("live tables", "at the end", async () => {
    const tables = Object.fromEntries(await Promise.all(TABLES.map(async (table) => [table, await views.withIndexes(cluster, table)])));
    return bank.judge(tables, (write) => write.done > 0 || undefined);
  });
  await forEach(branches, (b) => check("live tables", b.table, async () => bank.judge({ [b.table]: await b.cluster.scan(b.table) }, () => true)));
  await forEach(readers, async (live) => {
    const again = new Reader(live.cluster, live.table);
    verdicts.did("records read under load", live.records);
    await check("streams, read live", live.table, () => live.finish(() => bank.judgeStream(live)));
    await check("streams, read again", live.table, () => again.finish(() => ({ ...bank.judgeStream(again), ...again.compare(live) })));
  });
  await forEach(regions, (region) => check("status", region.region, () => region.insist(() => region.ddb("status")).then(() => ({}))));
}

// A restore to a time that the clocks showed after a step back is whole, or refused.
function checkSetBack() {
  return forEach(setBack, ({ at, time }) => forEach(watched, ({ cluster: region, table }) => check("restores to a time after a step back", iso(time), () =>
    views.printedTable(region, table, time).then(
      (items) => bank.judge({ [table]: items }, (write) => write.arrived < at || undefined),
      (error) => (views.isRefusedAsAhead(error) ? {} : Promise.reject(error))))));
}

async function checkTimes({ from }) {
  await pushAll();
  await checkWindows();
  await checkSetBack();
  const { to } = announced(), times = (await views.writeTimes(cluster)).filter((t) => t > from + 1000 && t <= to);
  const whole = [...shown].filter((t) => t >= from), isAhead = (t) => clocks.wereAhead(t / 1000);
  const checkSeconds = (subject, list) => forEach(list, (t) => check(subject, iso(t), async () => judgeAt(await views.printed(cluster, t), t)));
  await checkSeconds("restores to a second", some(whole.filter((t) => !isAhead(t)), seconds));
  await checkSeconds("restores to a second at which clocks were ahead", some(whole.filter(isAhead), Math.ceil(seconds / 4)));
  for (const b of branches)
    await forEach(some(whole, seconds), (t) => check("restores in peers", `${b.table}, ${iso(t)}`, async () => judgeAt(await views.printed(b.cluster, t, [b.table]), t)));
  await forEach(some(times, Math.max(seconds, 20)), (t) => check("restores to the time of a write", iso(t), async () => judgeAt(await views.printed(cluster, t), t)));
  await forEach(looks, ({ time, tables }) => check("restores to the latest time, under load", iso(time), async () => {
    if (tables instanceof Error) throw tables;
    return judgeLikePrinted(tables, time);
  }));
  const few = Math.ceil(seconds / 20), inOrder = some(times, 3 * few + 1).sort((a, b) => a - b);
  await forEach(inOrder, async (t, i) => {
    await check("exports", iso(t), async () => judgeLikePrinted(await views.exported(cluster, t), t));
    if (i > 0) await check("incremental exports", `${iso(inOrder[i - 1])} to ${iso(t)}`, async () =>
      judgeLikePrinted(await views.exportedSince(cluster, await views.printed(cluster, inOrder[i - 1]), inOrder[i - 1], t), t));
  });
  await forEach(some([...new Set(times.map((t) => t - (t % 1000)))], few), (t) => check("restores into tables", iso(t), async () => {
    await forEach(TABLES, (TableName) => until(`${TableName} can be restored to ${iso(t)}`, async () =>
      (await cluster.call("DescribeContinuousBackups", { TableName })).ContinuousBackupsDescription.PointInTimeRecoveryDescription.LatestRestorableDateTime > t / 1e6));
    return judgeLikePrinted(await views.restored(cluster, t), t);
  }));
}

function checkBackups() {
  return forEach(some(backups, BACKUPS_MAX), (b) => check("backups", `${b.name} with clocks ${b.offsets}`, async () =>
    bank.judge(await views.backedUp(cluster, b), (write) => write.arrived < b.asked || undefined)));
}

async function checkRecoveries() {
  for (const [i, { dir: archive, time }] of lost.entries())
    await check("recoveries", archive, async () => {
      const fresh = newCluster(`new-${i}`, { replicas: 1 }), had = bank.asOf(time);
      clusters.push(fresh);
      await fresh.up();
      fresh.env.DDB_ENCRYPTION_KEY = options.encryption && `${cluster.home}.keys`;               // which opens the lost home's archive.key
      const keys = options.encryption ? ["--key-file", `${cluster.home}/archive.key`] : [];
      const tables = await views.recovered(fresh, archive, ...keys).finally(() => fresh.close());
      if (!options.keep) rmSync(fresh.home, { recursive: true });
      return bank.judge(tables, (write) => had(write) || undefined);
    });
}

// --- the run

// The least counts of a run that passes.
function least() {
  const once = ["transfers", "puts", "puts of large items", "puts of items that expire", "records read under load", "restores into tables",
    ...Object.keys({ ...faults, ...regionFaults })];
  if (options.steps !== "no") once.push("restores to a time after a step back");
  if (options.encryption) once.push("rotations of the host key");
  if (options.regions) once.push("new replicas", "replicas removed by a peer", "replicas dropped by their region", "replicas that removed each other",
    "replicas after a removal", "writes to replicas", "writes to a replica during its removal", "writes that a removed replica refused",
    "writes to the tables of peers", "restores in peers");
  return {
    ...Object.fromEntries(once.map((what) => [what, 1])), "nodes drained and removed": drains * rounds, "recovery windows": 6 * rounds,
    "restores to a second": seconds, "restores to the latest time, under load": Math.min(3 * rounds, LOOKS_MAX), "restores to the time of a write": 20,
    exports: 4, "incremental exports": 3, backups: Math.min(10 * rounds, BACKUPS_MAX), recoveries: rounds,
  };
}

let ending;
function end(code) {
  return (ending ??= (async () => {
    await Promise.all(clusters.map((c) => c.close()));
    if (options.keep) console.log(`kept in ${dir}`);
    else rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
    process.exit(code);
  })());
}

function fail(error) {
  if (ending) return ending;
  verdicts.report({});
  console.log(`WRONG: seed ${seed}: ${error.message}`);
  return end(1);
}

// Starts the peers, and resolves to the global tables.
async function openRegions() {
  await Promise.all(peers.map((peer) => peer.up()));
  for (const a of regions)
    for (const b of regions.filter((other) => other !== a))
      await a.insist(() => a.ddb("region", "add", b.region, `http://127.0.0.1:${b.port}`, "--delay", PEERS[b.region] ?? PEERS[a.region]));
  await forEach([{ cluster, table: ROAMING }, ...branches], (b) => bank.openBranch(b.cluster, b.table));
  return [{ table: GLOBAL, anchor: cluster }, { table: ROAMING }].map((which, i) =>
    new Replicas({ ...which, regions, bank, verdicts, dice: new Dice(seed * 10 + i), say, fail }));
}

async function runLoad(globals) {
  let isOver = false;
  const ticker = setInterval(() => shown.add(Math.floor(clocks.now() / 1000) * 1e6), 250);
  const load = Promise.all([bank.work(), look(), rotateKeys(), ...branches.map((b) => bank.visit(b)), ...readers.map((reader) => reader.follow(() => bank.stopped))]).catch(fail);
  const changes = Promise.all(globals.map((replicas) => replicas.work(2 * phaseMs, () => isOver))).catch(fail);
  for (let i = 1; i <= rounds || Date.now() - begun < minutes * 60000; i++) await round(i);
  isOver = true;
  await changes;
  await until("the clocks have shown enough seconds", () => [...shown].filter((t) => !clocks.wereAhead(t / 1000)).length > seconds);
  clearInterval(ticker);
  await progress();
  bank.stop();
  await load;
}

async function main() {
  console.log(`seed ${seed}`);
  await cluster.up();
  const globals = options.regions ? await openRegions() : [];
  await bank.open();
  await pushAll();
  await checkWindows();
  const firstWindow = common(windows);
  await runLoad(globals);
  say("the load has ended");
  await forEach(globals, (replicas) => replicas.checkEnd());
  await checkLive();
  await Promise.all([checkBackups(), checkRecoveries(), checkTimes(firstWindow)]);
  say(`all is checked; seed ${seed}, ${Math.round(process.resourceUsage().maxRSS / 1024)} MB of memory`);
  await end(verdicts.report(least()) ? 0 : 1);
}

for (const name of ["SIGINT", "SIGTERM"]) process.on(name, () => end(1));
await main().catch(fail);
