// An application whose table has fewer write units than it needs: the unmodified AWS SDK waits, tries again, and everything is written.
// Prints one "ok ..." line a step.  The table must have used up its burst.
import assert from "node:assert/strict";
import {
  BatchWriteItemCommand, DynamoDBClient, paginateScan, ProvisionedThroughputExceededException, PutItemCommand, TransactionCanceledException,
  TransactWriteItemsCommand,
} from "@aws-sdk/client-dynamodb";
import { setTimeout as sleep } from "node:timers/promises";

const TableName = process.argv[2];
const client = new DynamoDBClient();
const once = new DynamoDBClient({ maxAttempts: 1 });
const item = (k) => ({ k: { S: k } });

let attempts = 0;
for (let i = 0; i < 20; i++) {
  const { $metadata } = await client.send(new PutItemCommand({ TableName, Item: item(`put-${i}`) }));
  attempts += $metadata.attempts;
}
assert(attempts > 20, `${attempts} attempts`);
console.log("ok puts");

for (let refused = false; !refused;) {
  await once.send(new PutItemCommand({ TableName, Item: item("more") })).catch((e) => {
    assert(e instanceof ProvisionedThroughputExceededException);
    assert.deepEqual(e.ThrottlingReasons.map((r) => r.reason), ["TableWriteProvisionedThroughputExceeded"]);
    refused = true;
  });
}
console.log("ok the refusal is an exception that the SDK knows");

let left = Array.from({ length: 25 }, (_, i) => ({ PutRequest: { Item: item(`batch-${i}`) } }));
let batches = 0;
for (; left.length > 0; batches++) {
  const { UnprocessedItems } = await client.send(new BatchWriteItemCommand({ RequestItems: { [TableName]: left } }));
  left = UnprocessedItems[TableName] ?? [];
  if (left.length > 0) await sleep(100);
}
assert(batches > 1);
console.log("ok a batch");

let cancelled = 0;
for (let i = 0; i < 10 || cancelled === 0; i++) {
  const TransactItems = ["a", "b"].map((k) => ({ Put: { TableName, Item: item(`tx-${i}-${k}`) } }));
  for (let done = false; !done;) {
    done = await client.send(new TransactWriteItemsCommand({ TransactItems })).then(() => true, (e) => {
      assert(e instanceof TransactionCanceledException, e);
      assert(e.CancellationReasons.some((r) => r.Code === "ProvisionedThroughputExceeded"));
      cancelled++;
      return sleep(50).then(() => false);
    });
  }
}
console.log("ok transactions");

// The items that have used up the burst may fill a page.
const keys = new Set();
for await (const { Items } of paginateScan({ client }, { TableName, ConsistentRead: true, ProjectionExpression: "k" })) {
  for (const { k } of Items) keys.add(k.S);
}
for (let i = 0; i < 20; i++) assert(keys.has(`put-${i}`));
for (let i = 0; i < 10; i++) assert(keys.has(`tx-${i}-a`) && keys.has(`tx-${i}-b`));
for (let i = 0; i < 25; i++) assert(keys.has(`batch-${i}`));
console.log("ok all is there");
