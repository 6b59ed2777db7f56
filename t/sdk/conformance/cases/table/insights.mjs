// The switch of Contributor Insights, and the refusals of Kinesis destinations.  API reference, of these operations.
import assert from "node:assert/strict";
import { fails, like, ok, settled } from "../../flows.mjs";
import { keys, ve } from "../../tables.mjs";
import { among, constraint, notNull, valueAtMost } from "../../words.mjs";

const UPDATE = "UpdateContributorInsights", ALL = "ACCESSED_AND_THROTTLED_KEYS", THROTTLED = "THROTTLED_KEYS";
const ON = { ContributorInsightsAction: "ENABLE" }, OFF = { ContributorInsightsAction: "DISABLE" };
const missing = { name: "ResourceNotFoundException", message: /^Requested resource not found/ };
const index = (IndexName, KeySchema) => ({ IndexName, KeySchema, Projection: { ProjectionType: "KEYS_ONLY" } });
const bySort = [{ AttributeName: "sk", KeyType: "HASH" }], sorted = keys("pk", "S", "sk", "S");

const refused = (name, op, input, error) => ({ name: `insights: ${name}`, op, in: { TableName: "hash", ...input },
  error: error.name ? error : ve(error) });
const refusals = [
  refused("no action", UPDATE, {}, constraint(null, "contributorInsightsAction", notNull)),
  refused("an action of no meaning", UPDATE, { ContributorInsightsAction: "ON" },
          constraint("ON", "contributorInsightsAction", among("ENABLE", "DISABLE"))),
  refused("a mode of no meaning", UPDATE, { ...ON, ContributorInsightsMode: "ALL" },
          constraint("ALL", "contributorInsightsMode", among(ALL, THROTTLED))),
  refused("a table that is not there", UPDATE, { ...ON, TableName: "nowhere" }, missing),
  refused("an index that is not there", UPDATE, { ...ON, IndexName: "nowhere" }, missing),
  refused("the list of a table that is not there", "ListContributorInsights", { TableName: "nowhere" }, missing),
  refused("a page that is too large", "ListContributorInsights", { MaxResults: 101 }, constraint("101", "maxResults", valueAtMost(100))),
  ...["x", "hash/", "hash/-1", "#ledger/0", "other/0"].map((NextToken) =>
    refused(`the token ${NextToken}`, "ListContributorInsights", { NextToken }, /^Invalid NextToken/)),
  ...["Enable", "Update", "Disable"].map((verb) => refused(`${verb} a Kinesis destination`, `${verb}KinesisStreamingDestination`,
    { StreamArn: "arn:aws:kinesis:us-east-1:000000000000:stream/changes" },
    { name: "UnknownOperationException", message: /no Kinesis destinations.*ddb-trigger/ })),
];

async function listed(TableName, input) {
  const all = [];
  let page = {};
  do {
    page = await ok("ListContributorInsights", { ...input, NextToken: page.NextToken });
    assert.ok(page.ContributorInsightsSummaries.length <= input.MaxResults);
    all.push(...page.ContributorInsightsSummaries);
  } while (page.NextToken);
  return all.filter((s) => s.TableName === TableName).map((s) => `${s.IndexName ?? ""} ${s.ContributorInsightsMode}`);
}

async function story({ key }) {
  const TableName = `insights-${key}`;
  const describe = (IndexName) => ok("DescribeContributorInsights", { TableName, IndexName });
  const rules = async (IndexName) => (await describe(IndexName)).ContributorInsightsRuleList.map((rule) => rule.replace(/-\d+$/, ""));
  await ok("CreateTable", { TableName, ...sorted, BillingMode: "PAY_PER_REQUEST",
    GlobalSecondaryIndexes: [index("one", bySort), index("two", bySort)], LocalSecondaryIndexes: [index("local", sorted.KeySchema)] });
  await settled(TableName);
  await fails(UPDATE, { TableName, IndexName: "local", ...ON }, missing);

  like({ TableName, ContributorInsightsStatus: "ENABLING", ContributorInsightsMode: ALL }, await ok(UPDATE, { TableName, ...ON }));
  await ok(UPDATE, { TableName, IndexName: "two", ...ON, ContributorInsightsMode: THROTTLED });
  assert.equal((await describe()).ContributorInsightsStatus, "ENABLED");
  assert.deepEqual(await rules(), ["PKC", "SKC", "PKT", "SKT"].map((kind) => `DynamoDBContributorInsights-${kind}-${TableName}`));
  assert.deepEqual(await rules("two"), [`DynamoDBContributorInsights-PKT-${TableName}-two`]);
  like({ TableName, IndexName: "one", ContributorInsightsStatus: "DISABLED" }, await describe("one"));
  for (const input of [{ TableName, MaxResults: 100 }, { TableName, MaxResults: 1 }, { MaxResults: 1 }])
    assert.deepEqual(await listed(TableName, input), [` ${ALL}`, `two ${THROTTLED}`]);

  // A new index does not inherit the switch of a deleted one, and other changes keep the table's.
  for (const change of [{ Delete: { IndexName: "two" } }, { Create: index("two", bySort) }]) {
    await ok("UpdateTable", { TableName, AttributeDefinitions: sorted.AttributeDefinitions, GlobalSecondaryIndexUpdates: [change] });
    await settled(TableName);
  }
  assert.deepEqual(await listed(TableName, { TableName, MaxResults: 100 }), [` ${ALL}`]);

  assert.equal((await ok(UPDATE, { TableName, ...OFF })).ContributorInsightsStatus, "DISABLING");
  like({ TableName, ContributorInsightsStatus: "DISABLED", ContributorInsightsMode: ALL, LastUpdateDateTime: () => true }, await describe());
  assert.deepEqual(await listed(TableName, { TableName, MaxResults: 100 }), []);
  await ok("DeleteTable", { TableName });
}

export const cases = [...refusals, { name: "insights: the switches of a table and its indexes", run: story }];
