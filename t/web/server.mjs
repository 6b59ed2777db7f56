// The tests' own way to the server, which passes neither the page nor ddb web.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "../diff/client.mjs";
import { WAIT_MS, ddb } from "./programs.mjs";

const { AWS_ENDPOINT_URL: endpoint, AWS_REGION: region, AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = process.env;
const client = new Client({ endpoint, region, accessKeyId, secretAccessKey, connections: 8 });
let tableCount = 0;

export const call = (operation, request) => client.ok(operation, request);
export const describe = async (TableName) => (await call("DescribeTable", { TableName })).Table;
export const put = (TableName, ...items) => Promise.all(items.map((Item) => call("PutItem", { TableName, Item })));
export const get = async (TableName, id) => (await call("GetItem", { TableName, Key: { id: { S: id } }, ConsistentRead: true })).Item;

// An item of strings and small numbers.
export const plain = (object) => Object.fromEntries(Object.entries(object).map(([name, x]) => [name, { [typeof x === "number" ? "N" : "S"]: `${x}` }]));

export const newName = () => `t${process.pid}-${++tableCount}`;

// Its partition key is the string "id".  The options are those of `ddb create`.
export async function newTable(...options) {
  const name = newName();
  await ddb("create", name, "--key", "id", ...options);
  return name;
}

// The environment of a new user with these options of `ddb key create`.
export async function newUser(...options) {
  const exports = await ddb("key", "create", newName(), ...options);
  return Object.fromEntries([...exports.matchAll(/(AWS_\w*ACCESS_KEY\w*)='?([^\s']+)/g)].map(([, name, text]) => [name, text]));
}

// Repeats a check until it no longer throws.
export async function eventually(check) {
  for (const end = Date.now() + WAIT_MS; ; await sleep(100)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
  }
}

export const becomes = (read, expected) => eventually(async () => assert.deepEqual(await read(), expected));
