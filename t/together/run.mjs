// run.mjs [OPTION...]: transactions, indexes, time to live, streams, splits, replaced nodes, kills and clocks, all at once.  Then restores,
// backups, exports and recoveries must have all of each transaction or nothing, and backups every acknowledged write.  See t/README.
//
//	--bin DIR       the programs to test (bin of this checkout)
//	--seed N        of the load, and of the plan of faults and clocks (1)
//	--rounds N      each has all settings of the clocks and all faults (1)
//	--phase MS      least time that a setting of the clocks lasts (400)
//	--seconds N     restore to so many different seconds, and to as many times of single writes (4)
//	--steps no      clocks are up to 2 s apart, and make no steps of an hour
//	--keep          leave the homes and archives in place, and say where
//
// Exits 1 if something is wrong, or if too little was checked.
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Dice } from "../diff/dice.mjs";
import { Bank, TABLES } from "./bank.mjs";
import { Clocks, HOUR } from "./clocks.mjs";
import { Cluster, until } from "./cluster.mjs";
import * as views from "./views.mjs";

const TRANSFERS_A_PHASE = 30, LOOK_MS = 400, SHOWN = 3, AT_ONCE = 3;

const text = (value) => ({ type: "string", default: String(value) });
const { values: options } = parseArgs({ options: {
  bin: text(new URL("../../bin", import.meta.url).pathname), seed: text(1), rounds: text(1), phase: text(400), seconds: text(4), steps: text("yes"),
  keep: { type: "boolean" },
} });
const [seed, rounds, phaseMs, seconds] = [options.seed, options.rounds, options.phase, options.seconds].map(Number);

const dir = mkdtempSync(`${process.env.DDB_TEST_TMP ?? "/var/tmp"}/ddb-t.`), clocks = new Clocks(`${dir}/clocks`), dice = new Dice(seed);
const newCluster = (name) => new Cluster(resolve(options.bin), `${dir}/${name}`, clocks);
const cluster = newCluster("home"), clusters = [cluster], bank = new Bank(cluster, seed);
const backups = [], looks = [], lost = [], verdicts = new Map();

const begun = Date.now(), say = (what) => console.log(`${((Date.now() - begun) / 1000).toFixed(1).padStart(5)} s  ${what}`);
const iso = (us) => `${new Date(Math.floor(us / 1000)).toISOString().slice(0, -1)}${String(us % 1000).padStart(3, "0")}Z`;

// --- the plan

const apart = (ms) => {
  const nodes = dice.shuffled(cluster.nodes).map((node, i) => [`node-${node}`, [0, ms, dice.pick([0, ms / 2, ms])][i]]);
  const others = ["router", "archive", "autoadmin"].map((name) => [name, dice.pick([0, ms])]);
  return { ...Object.fromEntries(Object.keys(clocks.offsets).filter((name) => name !== "all").map((name) => [name, 0])), ...Object.fromEntries([...nodes, ...others]) };
};
const someNode = () => `node-${dice.pick(cluster.nodes)}`;
const together = (ms) => ({ all: clocks.offsets.all + ms });

// A clock that was ahead leaves the times in the logs ahead.  So a round ends with a step of all clocks to there.
function settings() {
  const near = [() => apart(0), () => apart(50), () => apart(2000)], way = dice.pick([HOUR, -HOUR]);
  return options.steps === "no" ? [0, 0, 0, 1, 1, 1, 1, 2, 2, 2].map((i) => near[i]) : [
    ...near,
    () => ({ ...apart(50), [someNode()]: -HOUR, router: way, archive: -way }),
    () => ({ ...apart(50), router: -way, archive: way, autoadmin: dice.pick([HOUR, -HOUR]) }),
    () => ({ ...apart(50), ...together(-HOUR) }),
    () => together(HOUR),
    () => ({ [someNode()]: HOUR }),
    () => apart(50),
    () => together(HOUR),
  ];
}

// The test's own commands that write to the archive take turns with copying it.
let turn = Promise.resolve();
const inTurn = (work) => (turn = turn.catch(() => {}).then(work));

const faults = {
  "a node is killed": () => cluster.kill(someNode()),
  "the router is killed": () => cluster.kill("router"),
  "the agent is killed": () => cluster.kill("archive"),
  "autoadmin is killed": () => cluster.kill("autoadmin"),
  ...Object.fromEntries(TABLES.flatMap((table) => [
    [`a partition of ${table} is split`, () => cluster.insist(() => cluster.ddb("split", table))],
    [`a snapshot of ${table} is taken`, () => cluster.insist(() => inTurn(() => cluster.archive("snapshot", table)))],
  ])),
  "everything is killed, and the archive is kept for a recovery": () => inTurn(async () => {
    await cluster.killAll();
    lost.push({ dir: `${dir}/lost-${lost.length}`, look: looks.at(-1) });
    cpSync(`${cluster.home}/archive`, lost.at(-1).dir, { recursive: true });
    await cluster.up();
  }),
};

async function backup(table) {
  const name = `backup-${backups.length}`, entry = { table, name, asked: performance.now(), offsets: JSON.stringify(clocks.offsets) };
  backups.push(entry);
  entry.BackupArn = (await cluster.call("CreateBackup", { TableName: table, BackupName: name })).BackupDetails.BackupArn;
}

async function progress() {
  const wanted = bank.transfers + TRANSFERS_A_PHASE / 2;
  await Promise.all([pause(phaseMs / 2), until("transfers go on", () => bank.transfers >= wanted)]);
}

async function round(number) {
  const steps = settings(), plan = dice.shuffled(Object.keys(faults)), old = dice.pick(cluster.nodes), going = [];
  const beside = (work) => going.push(work.catch(fail));
  say(`node ${old} is replaced by n${number}`);
  beside(cluster.replace(old, `n${number}`));
  for (const [i, step] of steps.entries()) {
    const fault = plan[i - 1];
    clocks.set(step());
    say(`clocks: ${Object.entries(clocks.offsets).filter(([, ms]) => ms !== 0).map(([name, ms]) => `${name} ${ms / 1000} s`).join(", ") || "equal"}${fault ? `; ${fault}` : ""}`);
    await progress();
    beside(backup(TABLES[(i + number) % TABLES.length]));
    if (fault?.includes("killed")) await faults[fault]();
    else if (fault) beside(faults[fault]());
    await progress();
  }
  await Promise.all(going);
}

// Meanwhile the tables are archived, each at another moment, and restored to the latest time that is announced.  That time must be final.
async function look() {
  for (let i = 0; !bank.stopped; i++) {
    await pause(LOOK_MS + phaseMs / 4);
    await inTurn(() => cluster.archive("push", TABLES[i % TABLES.length])).catch(() => {});        // faults may keep it from that
    const { to } = await views.window(cluster);
    if (to !== looks.at(-1)?.time) looks.push({ time: to, tables: await views.printed(cluster, to).catch((e) => e) });
  }
}

// --- the checks

// `find` resolves to { kind: an example } of what is wrong.
async function check(subject, which, find) {
  const wrong = await find().catch((e) => ({ failed: e.message }));
  if (!verdicts.has(subject)) verdicts.set(subject, { checked: 0, wrong: 0, kinds: {} });
  const verdict = verdicts.get(subject);
  verdict.checked++;
  if (Object.keys(wrong).length > 0) verdict.wrong++;
  for (const [kind, example] of Object.entries(wrong))
    if ((verdict.kinds[kind] = (verdict.kinds[kind] ?? 0) + 1) <= SHOWN) console.log(`WRONG: ${subject}, ${which}: ${example}`);
}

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
    return bank.judge(tables, (write) => (write.acknowledged ? true : undefined));
  });
  await forEach(TABLES, (table) => check("streams", table, async () => {
    let stream;
    await until(`an item of ${table} expires`, async () => (stream = await views.streamed(cluster, table)).expired > 0);
    const bad = Object.entries(bank.changes(table)).find(([pk, n]) => stream.versions[pk]?.length !== n || stream.versions[pk].some((v, i) => v !== i + 1));
    return bad ? { order: `${bad[0]} had ${bad[1]} changes, and the stream has ${stream.versions[bad[0]]}` } : {};
  }));
}

async function checkTimes() {
  await forEach(TABLES, (table) => cluster.insist(() => cluster.archive("push", table)));
  const { from, to } = await views.window(cluster), times = (await views.writeTimes(cluster)).filter((t) => t > from + 1000 && t <= to);
  const whole = [...new Set(times.map((t) => t - (t % 1e6)))].filter((t) => t >= from), some = (list, n) => dice.shuffled(list).slice(0, n);
  await forEach(some(whole, seconds), (t) => check("restores to a second", iso(t), async () => judgeAt(await views.printed(cluster, t), t)));
  await forEach(some(times, Math.max(seconds, 20)), (t) => check("restores to the time of a write", iso(t), async () => judgeAt(await views.printed(cluster, t), t)));
  await forEach(looks, ({ time, tables }) => check("restores to the latest time, under load", iso(time), async () => {
    if (tables instanceof Error) throw tables;
    return judgeLikePrinted(tables, time);
  }));
  const few = Math.ceil(seconds / 20), inOrder = some([...new Set(times)], 3 * few + 1).sort((a, b) => a - b);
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
  return forEach(backups, (b) => check("backups", `${b.name} with clocks ${b.offsets}`, async () =>
    bank.judge(await views.backedUp(cluster, b), (write) => (write.acknowledged < b.asked ? true : undefined))));
}

async function checkRecoveries() {
  for (const [i, { dir: archive, look: before }] of lost.entries())
    await check("recoveries", archive, async () => {
      const fresh = newCluster(`new-${i}`), had = before && bank.asOf(before.time);
      clusters.push(fresh);
      await fresh.up("--replicas", "1");
      return bank.judge(await views.recovered(fresh, archive).finally(() => fresh.killAll()), (write) => had?.(write) || undefined);
    });
}

// --- the run

function report() {
  const least = { "restores to a second": seconds, "restores to the latest time, under load": 3 * rounds, "restores into tables": 1,
    "restores to the time of a write": 20, exports: 4, "incremental exports": 3, backups: 10 * rounds, recoveries: rounds };
  const tooFew = Object.entries(least).filter(([subject, n]) => (verdicts.get(subject)?.checked ?? 0) < n);
  console.log(`seed ${seed}: ${bank.transfers} transfers, ${bank.writes.length - bank.transfers} puts, ${bank.expiring} items that expire`);
  for (const [subject, { checked, wrong, kinds }] of verdicts)
    console.log(`${subject}: ${checked} checked, ${wrong} wrong${wrong ? ` (${Object.entries(kinds).map(([kind, n]) => `${kind} ${n}`).join(", ")})` : ""}`);
  for (const [subject, n] of tooFew) console.log(`WRONG: too little was checked: fewer than ${n} ${subject}`);
  return tooFew.length === 0 && [...verdicts.values()].every((v) => v.wrong === 0);
}

let ending;
function end(code) {
  return (ending ??= (async () => {
    await Promise.all(clusters.map((c) => c.killAll()));
    if (options.keep) console.log(`kept in ${dir}`);
    else rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
    process.exit(code);
  })());
}

function fail(error) {
  if (!ending) console.log(`WRONG: seed ${seed}: ${error.message}`);
  return end(1);
}

async function main() {
  console.log(`seed ${seed}`);
  await cluster.up();
  await bank.open();
  await forEach(TABLES, (table) => cluster.insist(() => cluster.archive("push", table)));
  const load = Promise.all([bank.work(), look()]).catch(fail);
  for (let i = 1; i <= rounds; i++) await round(i);
  bank.stop();
  await load;
  say("the load has ended");
  await checkLive();
  await Promise.all([checkBackups(), checkRecoveries(), checkTimes()]);
  say("all is checked");
  await end(report() ? 0 : 1);
}

for (const name of ["SIGINT", "SIGTERM"]) process.on(name, () => end(1));
await main().catch(fail);
