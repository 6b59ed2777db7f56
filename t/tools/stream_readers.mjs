// Two kinds of readers of a stream.  The endpoint and the key come from the environment, as `ddb env` sets it.  Both make TABLE.
//
//	stream_readers.mjs prompt TABLE [--rounds N]
//		Reads each shard once, right after each write, as tests for emulators do.  Writes of each kind come --rounds (10) times: after
//		the stream was turned on, after it was replaced, and after `ddb split`.  Prints how many were seen, and exits 1 unless all were.
//	stream_readers.mjs crowd TABLE [--readers N] [--stall MS]
//		--readers (500) ask at once for three pages each of records of 700 KB, and leave each answer unread for --stall (0).
//		Prints how they were answered, and exits 1 if one got anything but records or LimitExceededException.  Needs --any-key.
//		On a busy machine this process can stall.  A disconnection counts as "stalled" if the reader has read less than 64 KB of
//		its response in two seconds, which is the rule of ddb-router(8).  Any other disconnection is an error.
import { execFileSync } from "node:child_process";
import { request } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Client } from "../diff/client.mjs";

const { env } = process, endpoint = env.AWS_ENDPOINT_URL_DYNAMODB;
const number = (given) => ({ type: "string", default: String(given) });
const { values, positionals: [kind, TableName] } = parseArgs({ allowPositionals: true,
                                                               options: { rounds: number(10), readers: number(500), stall: number(0) } });
const client = new Client({ endpoint, region: env.AWS_REGION ?? "us-east-1", connections: 4,
                            accessKeyId: env.AWS_ACCESS_KEY_ID, secretAccessKey: env.AWS_SECRET_ACCESS_KEY });

async function enable() {
  const StreamSpecification = { StreamEnabled: true, StreamViewType: "NEW_AND_OLD_IMAGES" };
  return (await client.ok("UpdateTable", { TableName, StreamSpecification })).TableDescription.LatestStreamArn;
}

async function create() {
  await client.ok("CreateTable", { TableName, BillingMode: "PAY_PER_REQUEST", KeySchema: [{ AttributeName: "pk", KeyType: "HASH" }],
                                   AttributeDefinitions: [{ AttributeName: "pk", AttributeType: "S" }] });
  while ((await client.ok("DescribeTable", { TableName })).Table.TableStatus !== "ACTIVE")
    await pause(20);
  return enable();
}

// One page of each shard, from its beginning.
async function pages(StreamArn) {
  const { Shards } = (await client.ok("DescribeStream", { StreamArn })).StreamDescription;
  return Promise.all(Shards.map(async ({ ShardId }) => {
    const { ShardIterator } = await client.ok("GetShardIterator", { StreamArn, ShardId, ShardIteratorType: "TRIM_HORIZON" });
    return { ShardIterator, ...await client.ok("GetRecords", { ShardIterator }) };
  }));
}

// --- prompt

const insert = (pk) => ({ Statement: `INSERT INTO "${TableName}" VALUE {'pk': ?}`, Parameters: [pk] });
const WRITES = {
  PutItem: ([pk]) => ({ TableName, Item: { pk } }),
  UpdateItem: ([pk]) => ({ TableName, Key: { pk }, UpdateExpression: "SET v = :v", ExpressionAttributeValues: { ":v": pk } }),
  ExecuteStatement: ([pk]) => insert(pk),
  BatchWriteItem: (all) => ({ RequestItems: { [TableName]: all.map((pk) => ({ PutRequest: { Item: { pk } } })) } }),
  TransactWriteItems: (all) => ({ TransactItems: all.map((pk) => ({ Put: { TableName, Item: { pk } } })) }),
  BatchExecuteStatement: (all) => ({ Statements: all.map(insert) }),
  ExecuteTransaction: (all) => ({ TransactStatements: all.map(insert) }),
};

async function isSeenAtOnce(arn, op, name) {
  const keys = Array.from({ length: /Batch|Transact/.test(op) ? 3 : 1 }, (_, i) => ({ S: `${name} ${i}` }));
  await client.ok(op, WRITES[op](keys));
  const seen = (await pages(arn)).flatMap((page) => page.Records.map((r) => r.dynamodb.Keys.pk.S));
  return keys.every(({ S }) => seen.includes(S));
}

async function prompt(first) {
  const results = [];
  let arn = first;
  for (const phase of ["new", "replaced", "split"]) {
    if (phase === "replaced") {
      await client.ok("UpdateTable", { TableName, StreamSpecification: { StreamEnabled: false } });
      arn = await enable();
    }
    if (phase === "split")
      execFileSync("ddb", ["split", TableName], { stdio: "ignore" });
    for (let round = 0; round < Number(values.rounds); round++)
      for (const op of Object.keys(WRITES))
        results.push(await isSeenAtOnce(arn, op, `${phase} ${round} ${op}`));
  }
  console.log(`${results.filter(Boolean).length} of ${results.length} writes were in the stream at once`);
  return results.every(Boolean);
}

// --- crowd

const STALL_MS = 2000, STALL_BYTES = 65536;

// The sockets were polled between any two runs of a timer.  So what is read now has arrived after the last run but one.
const ticks = [performance.now(), performance.now()];
setInterval(() => { ticks.shift(); ticks.push(performance.now()); }, 5);

// Call the result whenever the socket may have been read.  It returns whether the reader has stalled since its response arrived.
function watchStalls(socket) {
  let movedAt = ticks[0], bytes = socket.bytesRead, stalled = false;
  return () => {
    const now = performance.now();
    stalled ||= now - movedAt >= STALL_MS;
    if (socket.bytesRead - bytes >= STALL_BYTES)
      [movedAt, bytes] = [now, socket.bytesRead];
    return stalled;
  };
}

// Resolves to "records", "stalled", or the type of the error.  The records are dropped as they come.
function read(ShardIterator) {
  const headers = { "Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": "DynamoDBStreams_20120810.GetRecords" };
  return new Promise((resolve, reject) => {
    request(endpoint, { method: "POST", headers, agent: false }, async (answer) => {
      let head = "";
      const hasStalled = watchStalls(answer.socket);
      answer.on("error", (error) => hasStalled() ? resolve("stalled") : reject(error));
      await pause(Number(values.stall));
      answer.on("data", (chunk) => { head ||= chunk.toString("latin1", 0, 200); hasStalled(); });
      answer.on("end", () => resolve(head.startsWith('{"Records":[{') ? "records" : /#(\w+)/.exec(head)?.[1] ?? head));
    }).on("error", reject).end(JSON.stringify({ ShardIterator }));
  });
}

async function crowd(arn) {
  const counts = {};
  for (let i = 0; i < 20; i++)
    await client.ok("PutItem", { TableName, Item: { pk: { S: "large" }, v: { S: `${i} `.padEnd(350000, "x") } } });
  let page;
  while (!(page = (await pages(arn)).find((p) => p.Records.length > 0)))
    await pause(20);
  await Promise.all(Array.from({ length: Number(values.readers) }, async () => {
    for (const iterator of [page.ShardIterator, page.NextShardIterator, page.ShardIterator]) {
      const outcome = await read(iterator);
      counts[outcome] = (counts[outcome] ?? 0) + 1;
    }
  }));
  console.log(JSON.stringify(counts));
  return counts.records > 0 && Object.keys(counts).every((k) => ["records", "stalled", "LimitExceededException"].includes(k));
}

process.exit(await { prompt, crowd }[kind](await create()) ? 0 : 1);
