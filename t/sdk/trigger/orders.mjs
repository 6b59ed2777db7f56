// A function as it would be deployed to Lambda.  It notes each order in the file `handled`, and fails once on one that is flaky.
import { appendFileSync, existsSync, writeFileSync } from "node:fs";
import { BatchProcessor, EventType, processPartialResponse } from "@aws-lambda-powertools/batch";

const processor = new BatchProcessor(EventType.DynamoDBStreams);

async function handleRecord(record) {
  const { id, kind } = record.dynamodb.NewImage;
  if (kind.S === "bad" || (kind.S === "flaky" && !existsSync("failed-once"))) {
    writeFileSync("failed-once", "");
    throw new Error(`cannot handle ${id.S}`);
  }
  console.log(`handled ${id.S}`);
  appendFileSync("handled", `${id.S}\n`);
}

export const handler = async (event, context) => processPartialResponse(event, handleRecord, processor, { context });
