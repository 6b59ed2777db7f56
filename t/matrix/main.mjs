// main.mjs [OPTION...] [CASE...]: go through these cases of faults.mjs, or through all.  t/matrix/run calls this; see t/matrix/README.
//
//	--pace MS       between the requests of a lane (1000)
//	--hold SECONDS  a fault lasts at least so long (0)
//	--figures FILE  write the figures of each case there, as a line of JSON
//	--minutes N     a case a minute, in a random order, with an SDK and with ddb-canary; each fault lasts half a minute
//	--seed N        of that order (1)
//
// Prints lines "ok", "not ok" and "# figures".  Exits 1 if something is wrong, and 2 for a case that does not exist.
import { appendFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Dice } from "../diff/dice.mjs";
import { until } from "../together/cluster.mjs";
import { Clients, plain } from "./clients.mjs";
import { CASES } from "./faults.mjs";
import { healthy, hosts, spreadLeaders, withActiveAutoadmin } from "./host.mjs";
import { Canaries, sdk } from "./soak.mjs";
import { TABLE, Table } from "./table.mjs";

const OBJECTIVE = 99.99, MINUTE = 60000, FAILOVER_MS = 3000, CALM_MS = 7000, FAILURES_SHOWN = 3;
const UNNAMED_LOOKS = 4, SETTLED_MS = 8000, SETTLED_HANDSHAKES = 4;

const text = (value) => ({ type: "string", default: String(value) });
const { values: options, positionals } = parseArgs({
  allowPositionals: true, options: { pace: text(1000), hold: text(0), figures: text(""), minutes: text(0), seed: text(1) },
});
const minutes = Number(options.minutes);
// The case cpu takes the quorum away for a while, so the soak's objective does not apply to it.
const names = positionals.length > 0 ? positionals : Object.keys(CASES).filter((name) => minutes === 0 || name !== "cpu");
const holdMs = minutes > 0 ? MINUTE / 2 : options.hold * 1000;
const table = new Table(hosts[1]);
let clients, failed = false;

const seconds = (ms) => `${(ms / 1000).toFixed(1)} s`;
const pauseUntil = (time) => pause(Math.max(0, time - Date.now()));
const wrongIn = (check) => check.then((why) => why, (e) => e.message);

// Of `wrong` only the members that are texts count.
function verdict(name, ...wrong) {
  const reasons = wrong.filter((why) => typeof why === "string");
  for (const why of reasons) console.log(`# ${why}`);
  console.log(`${reasons.length > 0 ? "not ok" : "ok"} matrix: ${name}`);
  failed ||= reasons.length > 0;
}

// --- a case

// Each sound host must say it.  Each `ddb status` costs every process a handshake, so none runs during the failover, and few after it.
async function named(fault) {
  await pause(FAILOVER_MS);
  return Promise.all(hosts.filter((host) => host !== fault.unsound).map(async (host) => {
    let status;
    await until(() => `\`ddb status\` on ${host.name} names the fault; it says: ${status.problems.join("; ") || "healthy"}`, async () => {
      status = await host.status();
      return status.code === 1 && status.problems.some((problem) => problem.match(fault.named)) || pause(1000);
    });
    return status.verdict;
  }));
}

async function unnamed() {
  for (let look = 0; look < UNNAMED_LOOKS; look++) {
    await pause(FAILOVER_MS);
    const blamed = (await hosts[look % hosts.length].status()).troubles.find((trouble) => trouble.kind === "link");
    if (blamed) throw new Error(`a false alarm: ${blamed.text}`);
  }
  return ["no link is blamed"];
}

async function settled(fault) {
  const asked = hosts.find((host) => host !== fault.unsound);
  let total = await asked.handshakes(), more;
  await until(() => `the handshakes stop; there were ${more} in ${seconds(SETTLED_MS)}`, async () => {
    await pause(SETTLED_MS);
    more = await asked.handshakes() - total;
    total += more;
    console.log(`# ${more} handshakes in ${seconds(SETTLED_MS)}`);
    return total > 0 && more >= 0 && more <= SETTLED_HANDSHAKES;
  });
}

const served = (period, since) => until(() => `service goes on; ${period.stalled(since)}`, () => !period.stalled(since));
const archived = (time) => until("the archive goes on", () => clients.restorable > time);

function report(name, fault, period) {
  const [items, tables] = ["items", "tables"].map((group) => period.longest(group)), { requests, failures, lag } = period;
  console.log(`# ${name}: not served: items ${seconds(items.ms)} (${items.lane}), tables ${seconds(tables.ms)}; archive's lag ${seconds(lag)};`,
              `${failures.length} of ${requests} requests failed`);
  for (const failure of failures.slice(0, minutes > 0 ? FAILURES_SHOWN : 0)) console.log(`#   ${failure}`);
  const figures = { case: name, what: fault.what, items_ms: items.ms, tables_ms: tables.ms, lag_ms: lag, requests, failed: failures.length };
  if (options.figures) appendFileSync(options.figures, `${JSON.stringify(figures)}\n`);
}

// Resolves to the period from the fault's beginning on, which lasts until the next one begins.  Rejects if the cluster does not heal.
async function runCase(name) {
  const fault = await CASES[name]();
  if (fault.skip) return void console.log(`skip matrix: ${name} # ${fault.skip}`);
  await spreadLeaders(TABLE, fault.at);
  const period = clients.beginPeriod(fault.unsound), mend = await fault.begin(), began = Date.now();
  console.log(`# ${new Date(began).toISOString()} ${fault.what}`);
  const naming = (fault.named ? named(fault) : unnamed()).then(([said]) => console.log(`# after ${seconds(Date.now() - began)}: ${said}`))
    .then(() => fault.settles && settled(fault));
  const wrong = await Promise.all([naming, archived(began), pause(holdMs)].map(wrongIn));
  // The first requests may have been lucky, so this comes when the fault has had its effect.
  wrong.push(await wrongIn(served(period, Date.now())));
  await mend();
  const mended = Date.now(), sick = await wrongIn(healthy());
  if (typeof sick !== "string") console.log(`# healthy ${seconds(Date.now() - mended)} after the mend`);
  wrong.push(await wrongIn(served(period, Date.now())));
  report(name, fault, period);
  verdict(`${name}: ${fault.what}`, ...wrong, sick, ...clients.wrong.splice(0).slice(0, FAILURES_SHOWN));
  if (typeof sick === "string") throw new Error("no further case runs");
  return period;
}

// --- a case a minute

function share(what, bad, all) {
  const percent = 100 * (1 - bad / all);
  console.log(`# ${what}: ${percent.toFixed(4)} %, ${bad} of ${all} requests failed`);
  return percent;
}

async function soak() {
  const canaries = new Canaries(hosts), dice = new Dice(Number(options.seed)), periods = [], sum = (of) => periods.reduce((n, p) => n + of(p), 0);
  console.log(`# seed ${options.seed}`);
  await canaries.start();
  for (let rest = [], left = minutes; left > 0; left--) {
    const end = Date.now() + MINUTE;
    if (rest.length === 0) rest = dice.shuffled(names);
    const period = await runCase(rest.pop());
    if (period) periods.push(period);
    await pauseUntil(Math.max(end, Date.now() + CALM_MS));
    await canaries.collect(period?.unsound);
  }
  clients.beginPeriod();
  const requests = sum((p) => p.requests), lost = sum((p) => p.failures.length), { ok, ...bad } = canaries.counts, missed = bad.failed + bad.refused + bad.wrong;
  share("ddb-canary, which never retries and waits 0.9 s", missed, ok + missed);
  share("the SDK's first attempts", lost + sum((p) => p.retried), requests);
  const percent = share("the SDK with its default retries", lost, requests);
  verdict(`${OBJECTIVE} % of the requests at sound hosts succeed with the SDK's default retries`, percent >= OBJECTIVE || "too many have failed");
  verdict("ddb-canary has no wrong answer, and no lost write", await wrongIn(canaries.finish()));
}

// --- the run

async function checkEnd() {
  clients.stop();
  await until("all requests are answered", () => clients.open.size === 0);
  const acknowledged = table.writes.filter((write) => write.acknowledged).length;
  verdict("the table has each acknowledged write, and no part of a transaction", await wrongIn(table.checkItems()), ...clients.wrong.slice(0, FAILURES_SHOWN));
  console.log(`# ${acknowledged} of ${table.writes.length} writes were acknowledged`);
  verdict("the global index has the table's items", await wrongIn(table.checkIndex()));
  verdict("the stream has each write once", await wrongIn(table.checkStream()));
  await table.host.insist(() => table.host.archive("push", TABLE));
  verdict("a restore has the table's items", await wrongIn(table.checkRestore()));
}

async function main() {
  await healthy();
  await withActiveAutoadmin();
  await table.create();
  clients = new Clients(hosts, table, minutes > 0 ? sdk : plain, Number(options.pace));
  clients.start();
  await Promise.all([archived(0), served(clients.period, 0)]);
  if (minutes > 0) await soak();
  else for (const name of names) await runCase(name);
  await checkEnd();
}

for (const name of names.filter((wanted) => !Object.hasOwn(CASES, wanted))) {
  console.error(`matrix: there is no case ${name}; the cases are: ${Object.keys(CASES).join(" ")}`);
  process.exit(2);
}
await main().catch((e) => verdict("the run comes to its end", e.message));
process.exit(failed ? 1 : 0);
