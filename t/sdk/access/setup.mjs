// What the tests of policies share: callers with the SDK's clients, users made by `ddb key create`, and tables.
// The cluster and root's key come from the environment, as `ddb env` sets it.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import * as sdk from "@aws-sdk/client-dynamodb";
import * as streams from "@aws-sdk/client-dynamodb-streams";

const { env } = process;
export const ACCOUNT = "000000000000", REGION = env.AWS_REGION;
export const arn = (resource, region = REGION) => `arn:aws:dynamodb:${region}:${ACCOUNT}:table/${resource}`;
export const S = (text) => ({ S: text });

export class Caller {
  constructor(name, credentials, options) {
    const config = { maxAttempts: 1, region: REGION, endpoint: env.AWS_ENDPOINT_URL_DYNAMODB ?? env.AWS_ENDPOINT_URL, credentials, ...options };
    Object.assign(this, { name, credentials, arn: `arn:aws:iam::${ACCOUNT}:user/${name}` });
    this.tables = new sdk.DynamoDBClient(config);
    this.streams = new streams.DynamoDBStreamsClient(config);
  }

  // The same key with other options of the client.
  with(options) {
    return new Caller(this.name, this.credentials, options);
  }

  async ok(op, input) {
    const name = `${op}Command`;
    const out = await (name in sdk ? this.tables.send(new sdk[name](input)) : this.streams.send(new streams[name](input)));
    delete out.$metadata;
    return out;
  }

  // The error of a request that must fail.
  error(op, input) {
    return this.ok(op, input).then(() => assert.fail(`${this.name} may ${op} ${JSON.stringify(input)}`), (e) => e);
  }

  async denied(op, input) {
    const e = await this.error(op, input);
    assert.equal(e.name, "AccessDeniedException", `${op} ${JSON.stringify(input)}: ${e.message}`);
    return e;
  }

  async isDenied(op, input) {
    return this.ok(op, input).then(() => false, (e) => e.name === "AccessDeniedException" || Promise.reject(e));
  }
}

export const root = new Caller("root");

export async function ddb(args, input = "") {
  const running = promisify(execFile)("ddb", args);
  running.child.stdin.on("error", () => {}).end(input);
  return (await running).stdout;
}

const statement = (Effect) => (actions, Resource, Condition) => ({ Effect, Action: [actions].flat().map((a) => `dynamodb:${a}`), Resource, Condition });
export const allow = statement("Allow"), deny = statement("Deny");
export const policy = (...Statement) => JSON.stringify({ Version: "2012-10-17", Statement });

// A new user with one policy, or without statements with none.
export async function user(name, ...statements) {
  const rights = statements.length > 0 ? ["--policy", "-"] : [];
  const key = JSON.parse(await ddb(["key", "create", name, "--json", ...rights], policy(...statements)));
  return new Caller(name, { accessKeyId: key.access_key_id, secretAccessKey: key.secret_access_key });
}

export async function until(what, condition) {
  for (const end = Date.now() + 60000; !(await condition()); await setTimeout(20))
    assert(Date.now() < end, `still waiting until ${what}`);
}

// Members of CreateTable.  keys: { name: type }, the partition key first.
export function definition(TableName, keys = { pk: "S" }) {
  return {
    TableName, BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: Object.entries(keys).map(([AttributeName, AttributeType]) => ({ AttributeName, AttributeType })),
    KeySchema: Object.keys(keys).map((AttributeName, i) => ({ AttributeName, KeyType: i === 0 ? "HASH" : "RANGE" })),
  };
}

// Adds a global index.  Its partition key is made of these strings.
export function withIndex(table, IndexName, ...names) {
  table.AttributeDefinitions.push(...names.map((AttributeName) => ({ AttributeName, AttributeType: "S" })));
  (table.GlobalSecondaryIndexes ??= []).push({
    IndexName, Projection: { ProjectionType: "ALL" }, KeySchema: names.map((AttributeName) => ({ AttributeName, KeyType: "HASH" })),
  });
  return table;
}

// Adds a vector index of the attribute v.  schema: { name: HASH or INLINE_FILTER }; attributes that the table lacks are strings.
export function withVectors(table, IndexName, schema = {}, more = {}) {
  const SearchSchema = Object.entries(schema).map(([AttributeName, SearchSchemaElementType]) => ({ AttributeName, SearchSchemaElementType }));
  for (const { AttributeName } of SearchSchema)
    if (!table.AttributeDefinitions.some((a) => a.AttributeName === AttributeName))
      table.AttributeDefinitions.push({ AttributeName, AttributeType: "S" });
  (table.VectorIndexes ??= []).push({
    IndexName, VectorAttribute: { AttributeName: "v" }, Dimensions: 2, DistanceFunction: "COSINE", Projection: { ProjectionType: "ALL" },
    ...(SearchSchema.length > 0 && { SearchSchema }), ...more,
  });
  return table;
}

export const STREAM = { StreamSpecification: { StreamEnabled: true, StreamViewType: "NEW_IMAGE" } };

export async function active(TableName) {
  let Table;
  await until(`${TableName} is active`, async () => ({ Table } = await root.ok("DescribeTable", { TableName }), Table.TableStatus === "ACTIVE"));
  return Table;
}

export async function create(table) {
  await root.ok("CreateTable", table);
  return active(table.TableName);
}

export async function drop(TableName) {
  await root.ok("DeleteTable", { TableName });
  await until(`${TableName} is gone`, async () => !(await root.ok("ListTables", {})).TableNames.includes(TableName));
}

// The members of GetShardIterator for the start of a stream's first shard.
export async function firstShard(StreamArn) {
  const { StreamDescription } = await root.ok("DescribeStream", { StreamArn });
  return { StreamArn, ShardId: StreamDescription.Shards[0].ShardId, ShardIteratorType: "TRIM_HORIZON" };
}
