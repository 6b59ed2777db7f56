// The waiters of the unmodified AWS SDK after CreateTable and DeleteTable: each must need one question.  Prints "ok".
import assert from "node:assert/strict";
import {
  CreateTableCommand, DeleteTableCommand, DynamoDBClient, waitUntilTableExists, waitUntilTableNotExists,
} from "@aws-sdk/client-dynamodb";

const client = new DynamoDBClient({ maxAttempts: 1 });
let questions = 0;
client.middlewareStack.add((next, context) => (args) => {
  questions += context.commandName === "DescribeTableCommand";
  return next(args);
}, { step: "initialize" });

async function ask(command, wait, TableName) {
  await client.send(command);
  questions = 0;
  await wait({ client, maxWaitTime: 60 }, { TableName });
  assert.equal(questions, 1, command.constructor.name);
}

for (const TableName of ["waited-js-1", "waited-js-2", "waited-js-3"]) {
  await ask(new CreateTableCommand({
    TableName, BillingMode: "PAY_PER_REQUEST", AttributeDefinitions: [{ AttributeName: "pk", AttributeType: "S" }],
    KeySchema: [{ AttributeName: "pk", KeyType: "HASH" }],
  }), waitUntilTableExists, TableName);
  await ask(new DeleteTableCommand({ TableName }), waitUntilTableNotExists, TableName);
}
console.log("ok");
