// Policies that depend on the table: its tags and its resource policy, also while it changes.  Resources that a client could name falsely.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { ACCOUNT, S, STREAM, allow, arn, create, ddb, definition, deny, drop, firstShard, policy, root, until, user, withIndex } from "./setup.mjs";

const IN_FORCE_MS = 2000; // what the manual promises
const Key = { pk: S("a") }, get = (TableName) => ({ TableName, Key }), tags = (team) => ({ Tags: [{ Key: "team", Value: team }] });
const ofTeam = (team) => ({ StringEquals: { "aws:ResourceTag/team": team } });
const about = (who, statement) => ({ ...statement, Principal: { AWS: who.arn } });
const [red, guest, admin] = await Promise.all([user("red", allow("*", "*", ofTeam("red"))), user("guest"), user("admin", allow("*", "*"))]);

await test("a table's tags count for it, its indexes and its stream", async () => {
  const { LatestStreamArn: StreamArn } = await create({ ...withIndex(definition("tagged"), "by_x", "x"), ...STREAM, ...tags("red") });
  const requests = [["GetItem", get("tagged")], ["Scan", { TableName: "tagged", IndexName: "by_x" }], ["DescribeTable", { TableName: "tagged" }],
    ["DescribeStream", { StreamArn }], ["ExecuteStatement", { Statement: "SELECT * FROM tagged" }]];
  for (const [op, input] of requests)
    await red.ok(op, input);
  await red.denied("GetItem", get("absent"));
  await root.ok("TagResource", { ResourceArn: arn("tagged"), ...tags("blue") });
  await setTimeout(IN_FORCE_MS); // without a request, which would refresh the router's cache
  for (const [op, input] of requests)
    await red.denied(op, input);
});

await test("a tag that differs only in case does not stand in for another", async () => {
  await create({ ...definition("twice"), Tags: [{ Key: "TEAM", Value: "red" }, { Key: "team", Value: "blue" }] });
  await red.denied("GetItem", get("twice"));
});

await test("a request's tags are keys of conditions", async () => {
  const tagger = await user("tagger", allow(["CreateTable", "TagResource"], "*", { StringEquals: { "aws:RequestTag/team": "red" } }),
    allow("UntagResource", "*", { "ForAllValues:StringEquals": { "aws:TagKeys": "note" } }));
  const ResourceArn = arn("twice");
  await tagger.denied("CreateTable", definition("fresh"));
  await tagger.denied("CreateTable", { ...definition("fresh"), ...tags("blue") });
  await tagger.ok("CreateTable", { ...definition("fresh"), ...tags("red") });
  await tagger.denied("TagResource", { ResourceArn, ...tags("blue") });
  await tagger.ok("TagResource", { ResourceArn, ...tags("red") });
  await tagger.denied("UntagResource", { ResourceArn, TagKeys: ["note", "team"] });
  await tagger.ok("UntagResource", { ResourceArn, TagKeys: ["note"] });
});

await test("a resource policy admits and refuses from the table's creation on, but never refuses root", async () => {
  const T = arn("shared");
  await root.ok("CreateTable", { ...definition("shared"), ResourcePolicy: policy(about(guest, allow(["GetItem", "DescribeTable"], T)),
    { ...deny(["DeleteTable", "PutItem"], T), Principal: "*" }) });
  assert.equal((await admin.denied("DeleteTable", { TableName: "shared" })).message,
    `User: ${admin.arn} is not authorized to perform: dynamodb:DeleteTable on resource: ${T} with an explicit deny in a resource-based policy`);
  await until("it is active", async () => (await guest.ok("DescribeTable", { TableName: "shared" })).Table.TableStatus === "ACTIVE");
  await guest.ok("GetItem", get("shared"));
  await guest.denied("Scan", { TableName: "shared" });
  await admin.denied("TransactWriteItems", { TransactItems: [{ Put: { TableName: "shared", Item: Key } }] });
  await root.ok("PutItem", { TableName: "shared", Item: Key });
  await root.ok("DeleteResourcePolicy", { ResourceArn: T });
  await until("the guest is refused", () => guest.isDenied("GetItem", get("shared")));
});

await test("the stream of a deleted table keeps its tags and policy, whatever table has the name now", async () => {
  const { LatestStreamArn: ResourceArn } = await create({ ...definition("reborn"), ...STREAM, ...tags("blue") });
  await root.ok("PutResourcePolicy", { ResourceArn, Policy: policy(about(guest, allow("GetRecords", ResourceArn)), about(admin, deny("GetRecords", ResourceArn))) });
  const { ShardIterator } = await root.ok("GetShardIterator", await firstShard(ResourceArn));
  await drop("reborn");
  await create({ ...definition("reborn"), ...STREAM, ...tags("red") });
  await red.ok("GetItem", get("reborn"));
  await red.denied("GetRecords", { ShardIterator });
  await admin.denied("GetRecords", { ShardIterator });
  await guest.ok("GetRecords", { ShardIterator });
});

await test("an iterator that names an allowed stream does not read another one's shard", async () => {
  const [open, closed] = await Promise.all(["open", "closed"].map(async (name) => (await create({ ...definition(name), ...STREAM })).LatestStreamArn));
  const reader = await user("reader", allow("*", arn("*")), deny("*", closed));
  const everywhere = Array.from({ length: 25 }, (_, i) => ({ PutRequest: { Item: { pk: S(`${i}`) } } })); // each shard gets some
  await root.ok("BatchWriteItem", { RequestItems: { closed: everywhere } });
  const { ShardIterator } = await root.ok("GetShardIterator", await firstShard(closed));
  // Earlier versions had no checksum in the upper 20 bits of the time of issue.
  const raw = Buffer.from(ShardIterator.slice(`${closed}|1|`.length), "hex");
  raw.writeBigUInt64LE(BigInt.asUintN(44, raw.readBigUInt64LE(26)), 26);
  const forged = (stream) => ({ ShardIterator: `${stream}|1|${raw.toString("hex")}` });
  let next = forged(closed);
  await until("root has read the change", async () => {
    const { Records, NextShardIterator } = await root.ok("GetRecords", next);
    next = { ShardIterator: NextShardIterator };
    return Records.length > 0;
  });
  await reader.denied("GetRecords", forged(closed));
  await reader.denied("GetRecords", forged(closed.replace(/(\d)T(\d)/, "$1 $2")));
  assert.equal((await reader.error("GetRecords", forged(open))).message, "Invalid ShardIterator");
});

await test("a backup is not found under the name of another table", async () => {
  const { BackupArn } = (await root.ok("CreateBackup", { TableName: "closed", BackupName: "mine" })).BackupDetails;
  const keeper = await user("keeper", allow("*", [arn("open/*"), arn("copy")])), renamed = BackupArn.replace("table/closed", "table/open");
  await keeper.denied("DescribeBackup", { BackupArn });
  for (const op of ["DescribeBackup", "DeleteBackup", "RestoreTableFromBackup"])
    assert.equal((await keeper.error(op, { BackupArn: renamed, TargetTableName: "copy" })).name, "BackupNotFoundException");
});

await test("the refusal of another account's table names the caller", async () => {
  const { message } = await admin.denied("GetItem", get(arn("open").replace(ACCOUNT, "123456789012")));
  assert(message.startsWith(`User: ${admin.arn} is not authorized`), message);
});

await test("no statement reaches a hidden table", async () => {
  await root.ok("TransactWriteItems", { ClientRequestToken: "token", TransactItems: [{ Put: { TableName: "open", Item: Key } }] });
  const statement = { Statement: "SELECT * FROM \"#ledger\" WHERE pk = 'token'" };
  for (const caller of [root, admin]) {
    assert.equal((await caller.error("ExecuteStatement", statement)).name, "ResourceNotFoundException");
    assert.equal((await caller.error("ExecuteTransaction", { TransactStatements: [statement] })).name, "ResourceNotFoundException");
  }
});

await test("in the mode log a refused request is carried out", async () => {
  const put = { TableName: "open", Item: { pk: S("logged") } };
  await ddb(["policy", "mode", "log"]);
  await guest.ok("PutItem", put);
  assert.deepEqual((await guest.ok("GetItem", { TableName: "open", Key: put.Item, ConsistentRead: true })).Item, put.Item);
  await ddb(["policy", "mode", "enforce"]);
  await guest.denied("PutItem", put);
});
