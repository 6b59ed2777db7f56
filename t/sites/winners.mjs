// winners.mjs DIR REGION=SECONDS...: is each item the last write by version?  SECONDS tells how far the region's clock was ahead.
// DIR has these files:
//	history          the writes of conflicts.mjs, with their times by the machine's clock and their outcomes
//	items            what clients read at the end, from equal.mjs
//	changes.REGION   the writes that the region has logged, with their versions, from `ddb-relay pull`
//	rows.REGION      its items and tombstones at the end, from `ddb-relay pull --all`
// First the versions are held against what the client saw.  Then this program picks the winners itself.
// Prints what was checked; or what is wrong, and exits 1.  It fails also if the history had too few conflicts to show anything.
import { readFileSync } from "node:fs";

const SLACK_US = 100000;                         // for the client's own clock, and for entries that are a microsecond apart
const SHOWN = 10, LEAST = 10;

const [dir, ...clocks] = process.argv.slice(2);
const ahead = new Map(clocks.map((clock) => clock.split("=")).map(([region, seconds]) => [region, seconds * 1e6]));
const read = (name) => readFileSync(`${dir}/${name}`, "utf8");
const keyOf = ({ pk, sk }) => `${pk.S}/${sk.N}`;
const idOf = (item) => item && Number(item.write.N);
const faults = [], expect = (holds, what, ...facts) => holds || faults.push(`${what}: ${JSON.stringify(facts)}`);

function microseconds(text) {
  const [seconds, fraction = ""] = text.slice(0, -1).split(".");
  return Date.parse(`${seconds}Z`) * 1000 + Number(fraction.padEnd(6, "0"));
}

// A tombstone has no id.
function rowsOf(name) {
  const lines = read(name).trim().split("\n").map((line) => JSON.parse(line));
  expect(lines.at(-1).end, "the file is not complete", name);
  return lines.filter(({ key }) => key).map(({ key, item, version }) =>
    ({ key: keyOf(key), id: idOf(item), region: version.region, time: microseconds(version.time) }));
}

function byKey(list) {
  const map = new Map();
  for (const one of list) map.set(one.key, [...(map.get(one.key) ?? []), one]);
  return map;
}

const history = JSON.parse(read("history")), writes = byKey(history);
const items = new Map(JSON.parse(read("items")).map((item) => [keyOf(item), idOf(item)]));
const changes = byKey([...ahead.keys()].flatMap((region) => rowsOf(`changes.${region}`)));
const replicas = [...ahead.keys()].map((region) => byKey(rowsOf(`rows.${region}`)));

// --- the versions

// A version is not before the clock of its region.  The writes of a peer may take it along, up to the clock that is most ahead.
const fits = (change, write) =>
  change.region === write.region && change.id === (write.deletes ? undefined : write.id) && write.outcome !== "refused" &&
  change.time >= write.sent + ahead.get(write.region) - SLACK_US &&
  (write.outcome === "unknown" || change.time <= write.answered + Math.max(...ahead.values()) + SLACK_US);

function checkVersions(key) {
  const logged = changes.get(key) ?? [], sent = writes.get(key) ?? [];
  const versionsOf = (write) => logged.filter((change) => fits(change, write)).map(({ time }) => time);
  for (const change of logged) expect(sent.some((write) => fits(change, write)), "nobody sent this write, or not at that time", change, sent);
  for (const write of sent.filter(({ outcome }) => outcome === "done")) {
    expect(versionsOf(write).length > 0, "an acknowledged write has no version that fits its time", write, logged);
    for (const earlier of sent.filter((w) => w.id === write.replaced || (w.outcome === "done" && w.region === write.region && w.answered < write.sent)))
      expect(Math.min(...versionsOf(earlier)) < Math.max(...versionsOf(write)), "a write has no higher version than one that it followed",
             write, earlier, logged);
  }
}

// --- the winners

const counts = { "keys written in several regions": 0, "where a delete won": 0, "where a transaction won": 0, "where a later write lost": 0 };

function checkWinner(key) {
  const logged = changes.get(key) ?? [], last = Math.max(...logged.map(({ time }) => time));
  const winners = logged.filter(({ time }) => time === last), rows = replicas.map((replica) => replica.get(key)?.[0]);
  const winner = winners.find(({ id }) => id === items.get(key));
  expect(winner || (logged.length === 0 && !items.has(key)), "the item is not the last write", key, items.get(key), logged);
  for (const row of rows)                        // a tombstone may have gone
    expect(row ? row.time === last && row.id === items.get(key) : !items.has(key), "a region has another version than the last", key, rows, logged);
  if (!winner || new Set(logged.map(({ region }) => region)).size < 2) return;
  const write = history[winner.id];
  counts["keys written in several regions"]++;
  counts["where a delete won"] += !write;
  counts["where a transaction won"] += write?.operation === "TransactWriteItems";
  counts["where a later write lost"] += writes.get(key).some((w) => w.outcome === "done" && w.sent > write?.answered);
}

for (const key of new Set([writes, items, changes, ...replicas].flatMap((map) => [...map.keys()]))) {
  checkVersions(key);
  checkWinner(key);
}
for (const [what, n] of Object.entries(counts)) expect(n >= LEAST, "too few", what, n);
const outcomes = ["done", "refused", "unknown"].map((outcome) => `${history.filter((write) => write.outcome === outcome).length} ${outcome}`);
console.log(`writes: ${outcomes.join(", ")}; ${Object.entries(counts).map(([what, n]) => `${n} ${what}`).join(", ")}`);
if (faults.length > 0) {
  console.log(`${faults.length} faults, such as:\n${faults.slice(0, SHOWN).join("\n")}`);
  process.exitCode = 1;
}
