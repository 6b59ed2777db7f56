// The ways to see tables as they were.  Each gives { table: its items }.  Times are in microseconds.
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { INDEXES, TABLES } from "./bank.mjs";
import { until } from "./cluster.mjs";
import { slim } from "./large.mjs";

export const parsed = (text) => text.split("\n").filter(Boolean).map((line) => JSON.parse(line));
export const microseconds = (iso) => Date.parse(`${iso.slice(0, 19)}Z`) * 1000 + Number(iso.slice(20, 26));
const eachTable = async (get, tables = TABLES) => Object.fromEntries(await Promise.all(tables.map(async (table) => [table, await get(table)])));
const textOf = (item) => JSON.stringify(Object.entries(item ?? {}).sort());
export const textsOf = (items) => items.map(textOf).sort().join("\n");

export const isSame = (a, b) => TABLES.every((table) => textsOf(a[table]) === textsOf(b[table]));

export const isRefusedAsAhead = (error) => error.message.includes("its timestamps are ahead");

// Calls `read` without options.  Only at times at which the test had clocks ahead may that be refused; then it gets --inexact.
function exactly(cluster, times, read) {
  return read().catch((error) => {
    if (!isRefusedAsAhead(error) || !times.some((time) => cluster.clocks.wereAhead(time / 1000))) throw error;
    return read("--inexact");
  });
}

// The times of the archived writes.
export async function writeTimes(cluster) {
  const times = new Set();
  await eachTable(async (table) => {
    for await (const line of cluster.archiveLines("cat", table)) if (/^\d{4}-\S+Z/.test(line)) times.add(microseconds(line));
  });
  return [...times];
}

export async function printedTable(cluster, table, time, ...options) {
  return parsed(await cluster.archive("restore", table, "--print", "--offline", "--to-time", time, ...options)).map(slim);
}

export function printed(cluster, time, tables) {
  return eachTable((table) => exactly(cluster, [time], (...options) => printedTable(cluster, table, time, ...options)), tables);
}

// The items of a table of the cluster, once each index has exactly those of them that have a balance.
export async function withIndexes(cluster, name) {
  let items;
  await cluster.active(name);
  await until(`the indexes of ${name} have its items`, async () => {
    items = await cluster.scan(name);
    const indexes = await Promise.all(INDEXES.map((index) => cluster.scan(name, index)));
    return indexes.every((rows) => textsOf(rows) === textsOf(items.filter((item) => item.balance)));
  });
  return items;
}

async function readAndDrop(cluster, TableName) {
  const items = await withIndexes(cluster, TableName);
  await cluster.call("DeleteTable", { TableName });
  return items;
}

// Into new tables, by the API.  The time is a whole number of milliseconds.  Where timestamps were ahead, only ddb-archive restores.
export function restored(cluster, time) {
  return eachTable(async (SourceTableName) => {
    const TargetTableName = `${SourceTableName}-${time}`;
    await exactly(cluster, [time], (inexact) => (inexact
      ? cluster.archive("restore", SourceTableName, "--as", TargetTableName, inexact, "--to-time", time)
      : cluster.call("RestoreTableToPointInTime", { SourceTableName, TargetTableName, RestoreDateTime: time / 1e6 })));
    return readAndDrop(cluster, TargetTableName);
  });
}

export async function backedUp(cluster, { table, name, BackupArn }) {
  await until(`backup ${name} is AVAILABLE`, async () =>
    (await cluster.call("DescribeBackup", { BackupArn })).BackupDescription.BackupDetails.BackupStatus === "AVAILABLE");
  await cluster.call("RestoreTableFromBackup", { BackupArn, TargetTableName: name });
  return { [table]: await readAndDrop(cluster, name) };
}

async function exportLines(cluster, table, time, from) {
  const args = ["export", table, "--bucket", "exports", "--to-time", time, ...(from ? ["--incremental-from", from] : [])];
  const read = (name) => readFileSync(`${cluster.home}/buckets/exports/${name}`);
  const summary = JSON.parse(read((await exactly(cluster, [time, from ?? time], (...options) => cluster.archive(...args, ...options))).trim()));
  return parsed(read(summary.manifestFilesS3Key).toString()).flatMap((file) => parsed(gunzipSync(read(file.dataFileS3Key)).toString()));
}

export function exported(cluster, time) {
  return eachTable(async (table) => (await exportLines(cluster, table, time)).map((line) => slim(line.Item)));
}

// What an incremental export makes of the tables as they were at `from`.
export function exportedSince(cluster, tables, from, time) {
  return eachTable(async (table) => {
    const items = new Map(tables[table].map((item) => [item.pk.S, item]));
    for (const { Keys, OldImage, NewImage } of await exportLines(cluster, table, time, from)) {
      if (textOf(slim(OldImage)) !== textOf(items.get(Keys.pk.S))) throw new Error(`the old image of ${table}/${Keys.pk.S} is not the item as of ${from}`);
      items.set(Keys.pk.S, slim(NewImage));
    }
    return [...items.values()].filter(Boolean);
  });
}

// What `ddb-archive recover` makes of the archive in a directory, in an empty cluster.
export async function recovered(cluster, dir, ...options) {
  const plan = await cluster.archive("recover", "--repo", `dir:${dir}`, "--plain", ...options, ...TABLES);
  if (plan.match(/ common time /g)?.length !== TABLES.length) throw new Error(`the tables are not recovered to their common time:\n${plan}`);
  return eachTable((table) => withIndexes(cluster, table));
}
