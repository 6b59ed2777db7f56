// The ways to see tables as they were.  Each gives { table: its items }.  Times are in microseconds.
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { INDEXES, TABLES, versionOf } from "./bank.mjs";
import { until } from "./cluster.mjs";

const parsed = (text) => text.split("\n").filter(Boolean).map((line) => JSON.parse(line));
const microseconds = (iso) => Date.parse(`${iso.slice(0, 19)}Z`) * 1000 + Number(iso.slice(20, 26));
const eachTable = async (get) => Object.fromEntries(await Promise.all(TABLES.map(async (table) => [table, await get(table)])));
const textOf = (item) => JSON.stringify(Object.entries(item ?? {}).sort());
const textsOf = (items) => items.map(textOf).sort().join("\n");

export const isSame = (a, b) => TABLES.every((table) => textsOf(a[table]) === textsOf(b[table]));

// The times to which all tables can be restored, as the archive announces them.
export async function window(cluster) {
  const tables = parsed(await cluster.archive("list", "--json", ...TABLES));
  return { from: Math.max(...tables.map((t) => microseconds(t.from))), to: Math.min(...tables.map((t) => microseconds(t.to))) };
}

// The times of the archived writes, ascending.
export async function writeTimes(cluster) {
  const texts = Object.values(await eachTable((table) => cluster.archive("cat", table)));
  return texts.flatMap((text) => text.match(/^\d{4}-\S+Z/gm) ?? []).map(microseconds).sort((a, b) => a - b);
}

export function printed(cluster, time) {
  return eachTable(async (table) => parsed(await cluster.archive("restore", table, "--print", "--offline", "--inexact", "--to-time", time)));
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
    await cluster.call("RestoreTableToPointInTime", { SourceTableName, TargetTableName, RestoreDateTime: time / 1e6 }).catch((error) => {
      if (!error.message.includes("its timestamps are ahead")) throw error;
      return cluster.archive("restore", SourceTableName, "--as", TargetTableName, "--inexact", "--to-time", time);
    });
    return readAndDrop(cluster, TargetTableName);
  });
}

export async function backedUp(cluster, { table, name, BackupArn }) {
  await until(`backup ${name} is AVAILABLE`, async () =>
    (await cluster.call("DescribeBackup", { BackupArn })).BackupDescription.BackupDetails.BackupStatus === "AVAILABLE");
  await cluster.call("RestoreTableFromBackup", { BackupArn, TargetTableName: name });
  return { [table]: await readAndDrop(cluster, name) };
}

async function exportLines(cluster, table, ...options) {
  const read = (name) => readFileSync(`${cluster.home}/buckets/exports/${name}`);
  const summary = JSON.parse(read((await cluster.archive("export", table, "--bucket", "exports", "--inexact", ...options)).trim()));
  return parsed(read(summary.manifestFilesS3Key).toString()).flatMap((file) => parsed(gunzipSync(read(file.dataFileS3Key)).toString()));
}

export function exported(cluster, time) {
  return eachTable(async (table) => (await exportLines(cluster, table, "--to-time", time)).map((line) => line.Item));
}

// What an incremental export makes of the tables as they were at `from`.
export function exportedSince(cluster, tables, from, time) {
  return eachTable(async (table) => {
    const items = new Map(tables[table].map((item) => [item.pk.S, item]));
    for (const { Keys, OldImage, NewImage } of await exportLines(cluster, table, "--incremental-from", from, "--to-time", time)) {
      if (textOf(OldImage) !== textOf(items.get(Keys.pk.S))) throw new Error(`the old image of ${table}/${Keys.pk.S} is not the item as of ${from}`);
      items.set(Keys.pk.S, NewImage);
    }
    return [...items.values()].filter(Boolean);
  });
}

// What `ddb-archive recover` makes of the archive in a directory, in an empty cluster.
export async function recovered(cluster, dir) {
  await cluster.archive("recover", "--repo", `dir:${dir}`);
  return eachTable((table) => withIndexes(cluster, table));
}

// A table's stream from its beginning: { versions: { pk of an account: the numbers of its changes, in order }, expired: a number of items }.
export async function streamed(cluster, TableName) {
  const StreamArn = (await cluster.call("DescribeTable", { TableName })).Table.LatestStreamArn, versions = {}, shards = [];
  let expired = 0, ExclusiveStartShardId;
  do {
    const page = (await cluster.call("DescribeStream", { StreamArn, ExclusiveStartShardId })).StreamDescription;
    shards.push(...page.Shards);
    ExclusiveStartShardId = page.LastEvaluatedShardId;
  } while (ExclusiveStartShardId);
  for (const { ShardId } of shards) {            // ids rise, so parents come first
    let { ShardIterator } = await cluster.call("GetShardIterator", { StreamArn, ShardId, ShardIteratorType: "TRIM_HORIZON" });
    for (let empty = 0; ShardIterator && empty < 2;) {
      const { Records, NextShardIterator } = await cluster.call("GetRecords", { ShardIterator });
      for (const { dynamodb, userIdentity } of Records) {
        if (dynamodb.Keys.pk.S.startsWith("account")) (versions[dynamodb.Keys.pk.S] ??= []).push(versionOf(dynamodb.NewImage));
        if (userIdentity) expired++;
      }
      empty = Records.length > 0 ? 0 : empty + 1;
      ShardIterator = NextShardIterator;
    }
  }
  return { versions, expired };
}
