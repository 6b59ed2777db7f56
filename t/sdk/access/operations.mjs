// Every operation of the router: refused without each of its pairs of action and resource and by a Deny of each, and allowed by these pairs alone.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { ACCOUNT, REGION, S, STREAM, active, allow, arn, create, definition, deny, firstShard, policy, root, until, user, withIndex, withVectors } from "./setup.mjs";

const TableName = "music", T = arn(TableName), OTHER = arn("films"), INDEX = `${T}/index/by_genre`;
const Key = { pk: S("a") }, recovery = { PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true } };
const bucket = { S3Bucket: "policies" }, importing = (name) => ({ S3BucketSource: bucket, InputFormat: "CSV", TableCreationParameters: definition(name) });

const [{ LatestStreamArn: StreamArn }] = await Promise.all([
  create({ ...withVectors(withIndex(definition(TableName), "by_genre", "genre"), "near"), ...STREAM }), create(definition("films")), create(definition("doomed")),
]);
await root.ok("PutItem", { TableName, Item: { ...Key, genre: S("jazz") } });
await root.ok("UpdateContinuousBackups", { TableName, ...recovery });
const backup = async (BackupName) => (await root.ok("CreateBackup", { TableName, BackupName })).BackupDetails.BackupArn;
const BackupArn = await backup("kept"), doomedBackup = await backup("doomed");
for (const made of [BackupArn, doomedBackup])
  await until("a backup is available", async () =>
    (await root.ok("DescribeBackup", { BackupArn: made })).BackupDescription.BackupDetails.BackupStatus === "AVAILABLE");
const { ExportArn } = (await root.ok("ExportTableToPointInTime", { TableArn: T, ...bucket })).ExportDescription;
const { ImportArn } = (await root.ok("ImportTable", { ...importing("imported"), S3BucketSource: { ...bucket, S3KeyPrefix: "nothing" } })).ImportTableDescription;
await until("the import has ended", async () => (await root.ok("DescribeImport", { ImportArn })).ImportTableDescription.ImportStatus !== "IN_PROGRESS");
const BULK = `arn:aws:dynamodb:${REGION}:${ACCOUNT}:bulk-operation/*`, bulkPut = {
  TableName, InputS3Configuration: { ...bucket, S3KeyPrefix: "nothing", InputFormat: "ION" }, OutputS3Configuration: { ...bucket, OutputType: ["ERROR"] },
};
const { BulkOperationArn } = (await root.ok("StartBulkPutItems", bulkPut)).BulkOperationDescription;
await until("the bulk put has ended", async () => (await root.ok("DescribeBulkOperation", { BulkOperationArn })).BulkOperationDescription.EndTime);
const shard = await firstShard(StreamArn), { ShardIterator } = await root.ok("GetShardIterator", shard);
const nobody = await user("nobody");
const ResourcePolicy = policy({ ...allow("DescribeTimeToLive", arn("unrelated")), Principal: { AWS: nobody.arn } });

// An operation, its input, and the pairs that it needs; a lone resource stands for the operation's own action on it.
// `fails`: the error that an allowed request gets.
const cases = [];
function op(name, input, needs, fails) {
  cases.push({ name, input, fails, needs: typeof needs === "string" ? [[name, needs]] : needs });
}

const query = (name) => ({ TableName, KeyConditionExpression: `${name} = :v`, ExpressionAttributeValues: { ":v": S("a") } });
op("GetItem", { TableName, Key }, T);
op("GetItem", { TableName: T, Key }, T);
op("PutItem", { TableName, Item: { pk: S("put") } }, T);
op("UpdateItem", { TableName, Key: { pk: S("updated") } }, T);
op("DeleteItem", { TableName, Key }, T);
op("Query", query("pk"), T);
op("Query", { ...query("genre"), IndexName: "by_genre" }, INDEX);
op("Scan", { TableName }, T);
op("Scan", { TableName, IndexName: "by_genre" }, INDEX);
op("SearchVectors", { TableName, IndexName: "near", SearchVector: [{ N: "1" }, { N: "0" }], TopK: 1 }, `${T}/index/near`);
op("BatchGetItem", { RequestItems: { music: { Keys: [Key] }, [OTHER]: { Keys: [Key] } } }, [["BatchGetItem", T], ["BatchGetItem", OTHER]]);
op("BatchWriteItem", { RequestItems: { music: [{ DeleteRequest: { Key } }], films: [{ PutRequest: { Item: Key } }] } },
  [["BatchWriteItem", T], ["BatchWriteItem", OTHER]]);
op("TransactGetItems", { TransactItems: [{ Get: { TableName, Key } }, { Get: { TableName: OTHER, Key } }] }, [["GetItem", T], ["GetItem", OTHER]]);
op("TransactWriteItems", { TransactItems: [
  { Put: { TableName, Item: { pk: S("t1") } } },
  { Update: { TableName: "films", Key: { pk: S("t2") }, UpdateExpression: "REMOVE x" } },
  { Delete: { TableName, Key } },
  { ConditionCheck: { TableName, Key: { pk: S("t4") }, ConditionExpression: "attribute_not_exists(pk)" } },
] }, [["PutItem", T], ["UpdateItem", OTHER], ["DeleteItem", T], ["ConditionCheckItem", T]]);

op("ExecuteStatement", { Statement: "SELECT * FROM music" }, [["PartiQLSelect", T]]);
op("ExecuteStatement", { Statement: 'SELECT * FROM "music"."by_genre"' }, [["PartiQLSelect", INDEX]]);
op("ExecuteStatement", { Statement: "INSERT INTO music VALUE {'pk': 'q'}" }, [["PartiQLInsert", T]]);
op("ExecuteStatement", { Statement: "UPDATE music SET x = 1 WHERE pk = 'q'" }, [["PartiQLUpdate", T]]);
op("ExecuteStatement", { Statement: `DELETE FROM "${T}" WHERE pk = 'a'` }, [["PartiQLDelete", T]]);
op("BatchExecuteStatement", { Statements: [{ Statement: "INSERT INTO music VALUE {'pk': 'b'}" }] }, [["PartiQLInsert", T]]);
op("ExecuteTransaction", { TransactStatements: [{ Statement: "SELECT * FROM music WHERE pk = 'a'" }] }, [["PartiQLSelect", T]]);
op("ExecuteTransaction", { TransactStatements: [
  { Statement: "INSERT INTO films VALUE {'pk': 'x'}" }, { Statement: "EXISTS(SELECT * FROM music WHERE pk = 'q' AND x = 1)" },
] }, [["PartiQLInsert", OTHER], ["PartiQLSelect", T]]);

op("CreateTable", definition("made"), arn("made"));
op("CreateTable", { ...definition("tagged"), Tags: [{ Key: "k", Value: "v" }], ResourcePolicy },
  ["CreateTable", "TagResource", "PutResourcePolicy"].map((action) => [action, arn("tagged")]));
op("DeleteTable", { TableName: "doomed" }, arn("doomed"));
op("UpdateTable", { TableName, DeletionProtectionEnabled: true }, T);
const toCreate = ["CreateTableReplica", "CreateTable", "Scan", "Query", "GetItem", "PutItem", "UpdateItem", "DeleteItem", "BatchWriteItem"];
for (const [kind, ...actions] of [["Create", ...toCreate], ["Delete", "DeleteTableReplica", "DeleteTable"], ["Update", "UpdateTable"]])
  op("UpdateTable", { TableName, ReplicaUpdates: [{ [kind]: { RegionName: "eu-west-3", ...(kind === "Update" && { TableClassOverride: "STANDARD" }) } }] },
    [["UpdateTable", T], ...actions.map((action) => [action, arn(TableName, "eu-west-3")])], "ValidationException");
op("UpdateTimeToLive", { TableName, TimeToLiveSpecification: { Enabled: true, AttributeName: "expires" } }, T);
op("UpdateContinuousBackups", { TableName: "films", ...recovery }, OTHER);
for (const name of ["DescribeTable", "DescribeTimeToLive", "DescribeContinuousBackups", "DescribeContributorInsights", "DescribeKinesisStreamingDestination"])
  op(name, { TableName }, T);
op("DescribeContributorInsights", { TableName, IndexName: "by_genre" }, INDEX);
op("UpdateContributorInsights", { TableName, ContributorInsightsAction: "ENABLE" }, T);
op("UpdateContributorInsights", { TableName, IndexName: "by_genre", ContributorInsightsAction: "DISABLE" }, INDEX);
for (const verb of ["Enable", "Update", "Disable"])
  op(`${verb}KinesisStreamingDestination`, { TableName }, T, "UnknownOperationException");
op("DescribeTableReplicaAutoScaling", { TableName }, T, "ResourceNotFoundException");
op("UpdateTableReplicaAutoScaling", { TableName }, T, "ResourceNotFoundException");
op("CreateGlobalTable", { GlobalTableName: TableName, ReplicationGroup: [] }, T, "ValidationException");
for (const name of ["DescribeGlobalTable", "DescribeGlobalTableSettings", "UpdateGlobalTable", "UpdateGlobalTableSettings"])
  op(name, { GlobalTableName: TableName }, T, "GlobalTableNotFoundException");
op("ListTables", {}, arn("*"));
op("ListContributorInsights", {}, arn("*"));
op("ListGlobalTables", {}, "*");
op("DescribeLimits", {}, "*");
op("DescribeEndpoints", {}, []);

op("TagResource", { ResourceArn: T, Tags: [{ Key: "k", Value: "v" }] }, T);
op("ListTagsOfResource", { ResourceArn: T }, T);
op("UntagResource", { ResourceArn: T, TagKeys: ["k"] }, T);
for (const ResourceArn of [T, StreamArn]) {
  op("PutResourcePolicy", { ResourceArn, Policy: ResourcePolicy }, ResourceArn);
  op("GetResourcePolicy", { ResourceArn }, ResourceArn);
  op("DeleteResourcePolicy", { ResourceArn }, ResourceArn);
}

op("ListStreams", {}, arn("*/stream/*"));
op("ListStreams", { TableName }, `${T}/stream/*`);
op("DescribeStream", { StreamArn }, StreamArn);
op("GetShardIterator", shard, StreamArn);
op("GetRecords", { ShardIterator }, StreamArn);

const onTarget = (name) => ["Scan", "Query", "GetItem", "PutItem", "UpdateItem", "DeleteItem", "BatchWriteItem"].map((action) => [action, arn(name)]);
op("CreateBackup", { TableName, BackupName: "third" }, T);
op("DescribeBackup", { BackupArn }, BackupArn);
op("DeleteBackup", { BackupArn: doomedBackup }, doomedBackup);
op("ListBackups", {}, arn("*/backup/*"));
op("ListBackups", { TableName }, `${T}/backup/*`);
op("RestoreTableFromBackup", { BackupArn, TargetTableName: "copy1" }, [["RestoreTableFromBackup", BackupArn], ...onTarget("copy1")]);
op("RestoreTableToPointInTime", { SourceTableName: TableName, TargetTableName: "copy2", UseLatestRestorableTime: true },
  [["RestoreTableToPointInTime", T], ...onTarget("copy2")]);
op("RestoreTableToPointInTime", { SourceTableArn: T, TargetTableName: "films", UseLatestRestorableTime: true },
  [["RestoreTableToPointInTime", T], ...onTarget("films")], "TableAlreadyExistsException");
op("ExportTableToPointInTime", { TableArn: T, ...bucket }, T);
op("DescribeExport", { ExportArn }, ExportArn);
op("ImportTable", importing("more"), arn("more"));
op("DescribeImport", { ImportArn }, ImportArn);
op("StartBulkPutItems", bulkPut, [["StartBulkOperation", BULK], ["BulkPutItems", T]]);
op("DescribeBulkOperation", { BulkOperationArn }, BulkOperationArn);
op("CancelBulkOperation", { BulkOperationArn }, BulkOperationArn, "ValidationException");
op("ListBulkOperations", {}, "*");
for (const name of ["ListExports", "ListImports"]) {
  op(name, {}, arn("*"));
  op(name, { TableArn: T }, T);
}

// A batch of statements succeeds even if they are refused.
async function send(caller, name, input) {
  const out = await caller.ok(name, input), error = name === "BatchExecuteStatement" && out.Responses[0].Error;
  if (error) {
    assert.deepEqual(Object.keys(out.Responses[0]), ["Error"]);
    throw Object.assign(new Error(error.Message), { name: `${error.Code}Exception` });
  }
}

function refuses(caller, name, input, [action, resource], explicit) {
  const ending = explicit ? "with an explicit deny in an identity-based policy" : `because no identity-based policy allows the dynamodb:${action} action`;
  return assert.rejects(send(caller, name, input), {
    name: "AccessDeniedException", message: `User: ${caller.arn} is not authorized to perform: dynamodb:${action} on resource: ${resource} ${ending}`,
  });
}

// All that root can see of what the operations change.
async function everything() {
  const tables = [TableName, "films", "doomed"].flatMap((name) => [
    root.ok("Scan", { TableName: name, ConsistentRead: true }),
    active(name).then((t) => ({ ...t, ItemCount: 0, TableSizeBytes: 0, GlobalSecondaryIndexes: 0, VectorIndexes: 0 })),
    root.ok("DescribeTimeToLive", { TableName: name }),
    root.ok("DescribeContinuousBackups", { TableName: name }).then((d) => d.ContinuousBackupsDescription.PointInTimeRecoveryDescription.PointInTimeRecoveryStatus),
    root.ok("ListTagsOfResource", { ResourceArn: arn(name) }),
  ]);
  return Promise.all([
    ...tables, ...[T, StreamArn].map((ResourceArn) => root.error("GetResourcePolicy", { ResourceArn }).then((e) => e.name)),
    root.ok("ListTables", {}).then((l) => l.TableNames.filter((name) => name !== "imported")),
    root.ok("ListBackups", {}).then((l) => l.BackupSummaries.map((b) => b.BackupArn)),
    root.ok("ListExports", {}).then((l) => l.ExportSummaries.length), root.ok("ListImports", {}).then((l) => l.ImportSummaryList.length),
    root.ok("ListBulkOperations", {}).then((l) => l.BulkOperationsSummaryList.length),
  ]);
}

// In a policy a star would match more than itself.
const exactly = (resource) => resource.replaceAll("*", "${*}").replace(/^\$\{\*\}$/, "*");
const title = (c) => `${c.name} ${c.needs.map(([action, resource]) => `${action}:${resource.replace(arn(""), "")}`).slice(0, 2).join(" ")}`;
const before = await everything();

await test("the list has every operation that the router runs", () => {
  const table = readFileSync(new URL("../../../cmd/ddb-router/api_ops.c", import.meta.url), "utf8");
  const built = [...table.matchAll(/^\t(?!TESTING)[A-Z_]+\("(\w+)"/gm)].map((m) => m[1]);
  assert.deepEqual([...new Set(cases.map((c) => c.name))].sort(), built.sort());
});

for (const [i, c] of cases.entries())
  await test(`refused: ${title(c)}`, async () => {
    for (const [j, need] of c.needs.entries()) {
      const [action, resource] = [need[0], exactly(need[1])];
      const allElse = [{ Effect: "Allow", NotAction: `dynamodb:${action}`, Resource: "*" }, { ...allow(action), NotResource: resource }];
      const [lacking, denied] = await Promise.all([user(`lacking-${i}-${j}`, ...allElse), user(`denied-${i}-${j}`, allow("*", "*"), deny(action, resource))]);
      await refuses(lacking, c.name, c.input, need, false);
      await refuses(denied, c.name, c.input, need, true);
    }
    // The answer does not tell whether the table exists.  An iterator has a checksum, so it cannot be changed like this.
    const absent = (value) => JSON.parse(JSON.stringify(value).replaceAll(TableName, "absent"));
    if (c.needs.length > 0)
      await refuses(nobody, c.name, c.input, c.needs[0], false);
    if (c.needs.length > 0 && c.name !== "GetRecords")
      await refuses(nobody, c.name, absent(c.input), absent(c.needs[0]), false);
  });

await test("a bulk put does not get around conditions on items, or a Deny of PutItem", async () => {
  const may = allow("StartBulkOperation", "*"), all = allow("*", "*");
  const reporting = { ...bulkPut, OutputS3Configuration: { ...bucket, OutputType: ["CONDITION_CHECK_FAILURE"] } };
  for (const [i, [input, action, ...statements]] of [
    [bulkPut, "BulkPutItems", may, allow("*", T, { "ForAllValues:StringEquals": { "dynamodb:LeadingKeys": "a" } })],
    [bulkPut, "BulkPutItems", may, allow("*", T, { "ForAllValues:StringEquals": { "dynamodb:Attributes": "pk" } })],
    [bulkPut, "PutItem", all, deny("PutItem", T)],
    [bulkPut, "PutItem", all, deny("PutItem", T, { "ForAnyValue:StringEquals": { "dynamodb:LeadingKeys": "admin" } })],
    [reporting, "BulkPutItems", may, allow("*", T, { StringEquals: { "dynamodb:ReturnValues": "NONE" } })],
  ].entries())
    assert.match((await (await user(`bulk-${i}`, ...statements)).denied("StartBulkPutItems", input)).message, new RegExp(`dynamodb:${action} on`));
});

await test("the refused requests have changed nothing", async () => {
  assert.deepEqual(await everything(), before);
});

for (const [i, c] of cases.entries())
  await test(`allowed: ${title(c)}`, async () => {
    const caller = await user(`narrow-${i}`, ...c.needs.map(([action, resource]) => allow(action, exactly(resource))));
    await (c.fails ? assert.rejects(send(caller, c.name, c.input), { name: c.fails }) : send(caller, c.name, c.input));
  });
