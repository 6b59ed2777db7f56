// Each worker of Jest runs a copy of this file against one `ddb local`, with its own access key; see t/1011-isolate.bats.
const { mkdirSync, readdirSync, writeFileSync } = require("node:fs");
const { setTimeout } = require("node:timers/promises");
const { afterAll, beforeAll, beforeEach, expect, test } = require("@jest/globals");
const { DynamoDB } = require("@aws-sdk/client-dynamodb");

const endpoint = process.env.AWS_ENDPOINT_URL, key = `worker${process.env.JEST_WORKER_ID}`, region = "local";
const db = new DynamoDB({ endpoint, region, credentials: { accessKeyId: key, secretAccessKey: "any" } });

// Returns when all four workers have come to this point.
async function meet(point) {
  mkdirSync(point, { recursive: true });
  writeFileSync(`${point}/${key}`, "");
  while (readdirSync(point).length < 4)
    await setTimeout(5);
}

beforeAll(() => db.createTable({
  TableName: "orders",
  BillingMode: "PAY_PER_REQUEST",
  KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
  AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
}));

beforeEach(async () => {
  expect((await fetch(`${endpoint}/_ddb/reset?key=${key}&region=${region}`, { method: "POST" })).status).toBe(200);
});

afterAll(() => db.destroy());

test.each([1, 2, 3, 4, 5])("test %i begins without items, and sees only its own", async (n) => {
  const Item = { id: { S: "first" }, by: { S: key } };

  await db.putItem({ TableName: "orders", Item, ConditionExpression: "attribute_not_exists(id)" });
  await meet(`written-${n}`);
  expect((await db.scan({ TableName: "orders" })).Items).toEqual([Item]);
  expect((await db.listTables({})).TableNames).toEqual(["orders"]);
});
