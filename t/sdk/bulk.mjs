// bulk.mjs REQUEST [cancel]: StartBulkPutItems by the unmodified SDK, and its waiter.  Prints the last description.
import assert from "node:assert/strict";
import {
  CancelBulkOperationCommand, DynamoDBClient, ListBulkOperationsCommand, StartBulkPutItemsCommand, waitForBulkOperationCompleted,
} from "@aws-sdk/client-dynamodb";

const client = new DynamoDBClient({ endpoint: process.env.AWS_ENDPOINT_URL_DYNAMODB });
const { BulkOperationDescription: started } = await client.send(new StartBulkPutItemsCommand(JSON.parse(process.argv[2])));
const { BulkOperationArn } = started;
assert.equal(started.BulkOperationStatus, "IN_PROGRESS");
assert.equal(started.EndTime, undefined);
if (process.argv[3] === "cancel")
  assert.equal((await client.send(new CancelBulkOperationCommand({ BulkOperationArn }))).BulkOperationStatus, "CANCELLING");

const { state, reason } = await waitForBulkOperationCompleted({ client, minDelay: 0.1, maxDelay: 0.2, maxWaitTime: 120 }, { BulkOperationArn });
const { BulkOperationStatus, StartTime, EndTime } = reason.BulkOperationDescription;
assert.equal(state, BulkOperationStatus.startsWith("COMPLETED") ? "SUCCESS" : "FAILURE");
assert.ok(EndTime >= StartTime);
const { BulkOperationsSummaryList } = await client.send(new ListBulkOperationsCommand({ MaxResults: 1 }));
assert.deepEqual(BulkOperationsSummaryList, [{ BulkOperationArn, BulkOperationStatus, StartTime, EndTime }]);
console.log(JSON.stringify(reason.BulkOperationDescription));
