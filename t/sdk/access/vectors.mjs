// The condition keys of SearchVectors: a search shows nothing that a policy on keys or attributes forbids.
import { test } from "node:test";
import { S, allow, arn, create, definition, deny, user, withVectors } from "./setup.mjs";

const TableName = "notes", INDEXES = arn(`${TableName}/index/*`);
await create(withVectors(withVectors(definition(TableName), "all", { pk: "INLINE_FILTER" }), "own", { pk: "HASH", topic: "INLINE_FILTER" }));

const search = (IndexName, more) => ["SearchVectors", { TableName, IndexName, SearchVector: [{ N: "1" }, { N: "0" }], TopK: 5, ...more }];
function where(IndexName, SearchConditionExpression, ...values) {
  return search(IndexName, { SearchConditionExpression, ExpressionAttributeValues: Object.fromEntries(values.map((v) => [`:${v}`, S(v)])) });
}

await test("LeadingKeys is the value of the HASH attribute, and no other condition stands in for it", async () => {
  const ann = await user("ann", allow("SearchVectors", INDEXES, { "ForAllValues:StringEquals": { "dynamodb:LeadingKeys": ["ann"] } }));
  await ann.ok(...where("own", "pk = :ann", "ann"));
  await ann.ok(...where("own", "topic = :bob AND :ann = pk", "ann", "bob"));
  await ann.denied(...where("own", "pk = :bob", "bob"));
  await ann.denied(...where("own", "topic = :ann AND pk = :bob", "ann", "bob"));
  await ann.denied(...where("own", "pk = :ann OR pk = :bob", "ann", "bob"));
  await ann.denied(...where("own", "NOT pk = :ann", "ann"));
  await ann.denied(...search("own"));
  await ann.denied(...search("all"));
  await ann.denied(...where("all", "pk = :ann", "ann"));
});

await test("a Deny of one key also holds for an index without a HASH attribute", async () => {
  const bob = await user("bob", allow("SearchVectors", INDEXES),
    deny("SearchVectors", INDEXES, { "ForAnyValue:StringEquals": { "dynamodb:LeadingKeys": ["ann"] } }));
  await bob.ok(...where("own", "pk = :bob", "bob"));
  await bob.denied(...where("own", "pk = :ann", "ann"));
  await bob.denied(...search("all"));
});

await test("Attributes has those of the condition and the projection, and the vector", async () => {
  const only = (name, ...attributes) => user(name, allow("SearchVectors", INDEXES, {
    "ForAllValues:StringEquals": { "dynamodb:Attributes": attributes }, StringEquals: { "dynamodb:Select": "SPECIFIC_ATTRIBUTES" } }));
  const [cat, dan] = [await only("cat", "pk", "v"), await only("dan", "pk")];
  const [op, byTopic] = where("own", "pk = :ann AND topic = :ann", "ann");
  await cat.ok(...search("all", { ProjectionExpression: "pk" }));
  await cat.denied(...search("all"));
  await cat.denied(...search("all", { ProjectionExpression: "pk, secret" }));
  await cat.denied(op, { ...byTopic, ProjectionExpression: "pk" });
  await dan.denied(...search("all", { ProjectionExpression: "pk" }));
});
