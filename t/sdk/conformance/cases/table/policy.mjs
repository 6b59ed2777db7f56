// PutResourcePolicy, GetResourcePolicy, DeleteResourcePolicy, and ResourcePolicy in CreateTable.  API reference, of these.
// DynamoDB itself wants 15 seconds between two changes of a policy.
import assert from "node:assert/strict";
import { fails, like, ok, settled } from "../../flows.mjs";
import { OPV, keys, ve } from "../../tables.mjs";

const unsure = { unconfirmed: true };
const NOT_FOUND = "Resource-based policy not found for the provided ResourceArn: ";
const none = (arn) => ({ name: "PolicyNotFoundException", message: NOT_FOUND + arn });
const stale = { name: "PolicyNotFoundException", message: new RegExp(`^${NOT_FOUND}Requested update for policy with revision id `) };
const missing = { name: "ResourceNotFoundException", message: /^Requested resource not found/ };
const accountOf = (arn) => arn.split(":")[4];
const statement = (Resource, more) =>
  ({ Effect: "Allow", Principal: { AWS: `arn:aws:iam::${accountOf(Resource)}:root` }, Action: "dynamodb:GetItem", Resource, ...more });
const policy = (...Statement) => JSON.stringify({ Version: "2012-10-17", Statement });
const create = (TableName, more) => ({ TableName, ...keys("pk", "S"), BillingMode: "PAY_PER_REQUEST", ...more });
const put = async (ResourceArn, Policy, more) => (await ok("PutResourcePolicy", { ResourceArn, Policy, ...more })).RevisionId;
const get = (ResourceArn) => ok("GetResourcePolicy", { ResourceArn });

const flow = (name, table, f, more) => ({ name: `resource policy: ${name}`, ...more, run: async ({ key }) => {
  const TableName = `pol-${key}`;
  await ok("CreateTable", create(TableName, table));
  const description = await settled(TableName);
  await f(description.TableArn, description);
  await ok("DeleteTable", { TableName });
} });

export const cases = [
  flow("comes and goes", {}, async (ResourceArn) => {
    await fails("GetResourcePolicy", { ResourceArn }, none(ResourceArn));
    assert.equal((await ok("DeleteResourcePolicy", { ResourceArn })).RevisionId, undefined);
    const Policy = policy(statement(ResourceArn)), RevisionId = await put(ResourceArn, Policy);
    assert.match(RevisionId, /^\d{13}$/);
    like({ Policy, RevisionId }, await get(ResourceArn));
    assert.match((await ok("DeleteResourcePolicy", { ResourceArn })).RevisionId, /^\d{13}$/);
    await fails("GetResourcePolicy", { ResourceArn }, none(ResourceArn));
  }),
  flow("has one form, and an equivalent one the same revision", {}, async (arn) => {
    const loose = { Resource: [arn], Action: ["dynamodb:GetItem"], Principal: { AWS: accountOf(arn) }, Effect: "Allow" };
    const RevisionId = await put(arn, JSON.stringify({ Statement: loose }, null, 2));
    const Policy = JSON.stringify({ Version: "2008-10-17", Statement: [statement(arn)] });
    like({ Policy, RevisionId }, await get(arn));
    assert.equal(await put(arn, Policy), RevisionId);
  }),
  flow("ExpectedRevisionId", {}, async (ResourceArn) => {
    const Policy = policy(statement(ResourceArn)), other = policy(statement(ResourceArn, { Action: "dynamodb:Query" }));
    await fails("PutResourcePolicy", { ResourceArn, Policy, ExpectedRevisionId: "1" }, stale);
    const first = await put(ResourceArn, Policy, { ExpectedRevisionId: "NO_POLICY" });
    await fails("PutResourcePolicy", { ResourceArn, Policy: other, ExpectedRevisionId: "NO_POLICY" }, stale);
    const second = await put(ResourceArn, other, { ExpectedRevisionId: first });
    await fails("DeleteResourcePolicy", { ResourceArn, ExpectedRevisionId: first }, stale);
    like({ Policy: other, RevisionId: second }, await get(ResourceArn));
    await ok("DeleteResourcePolicy", { ResourceArn, ExpectedRevisionId: second });
  }),
  flow("a stream has its own", { StreamSpecification: { StreamEnabled: true, StreamViewType: "KEYS_ONLY" } }, async (arn, { LatestStreamArn }) => {
    const Policy = policy(statement(LatestStreamArn, { Action: "dynamodb:GetRecords" }));
    await put(arn, policy(statement(arn)));
    await fails("GetResourcePolicy", { ResourceArn: LatestStreamArn }, none(LatestStreamArn));
    const RevisionId = await put(LatestStreamArn, Policy);
    await ok("DeleteResourcePolicy", { ResourceArn: arn });
    like({ Policy, RevisionId }, await get(LatestStreamArn));
    await fails("PutResourcePolicy", { ResourceArn: `${arn}/stream/2020-01-01T00:00:00.000`, Policy }, missing);
  }, unsure),
  flow("is given to CreateTable", {}, async (arn, { TableName }) => {
    const second = `${TableName}-2`, Policy = policy(statement(`${arn}-2`));
    await fails("CreateTable", create(second, { ResourcePolicy: "{" }), ve(`${OPV}Invalid policy document: This policy contains invalid Json`));
    await ok("CreateTable", create(second, { ResourcePolicy: Policy }));
    assert.equal((await settled(second)).ResourcePolicies, undefined);
    like({ Policy, RevisionId: /^\d{13}$/ }, await get(`${arn}-2`));
    await ok("DeleteTable", { TableName: second });
  }),
  flow("bad documents", {}, async (ResourceArn) => {
    const bad = `${OPV}Invalid policy document: `, one = (more) => statement(ResourceArn, more);
    for (const [Policy, message] of [
      ["no JSON", `${bad}This policy contains invalid Json`],
      [policy(one({ Resource: undefined })), `${bad}Missing required field Resource`],
      [policy(), `${bad}Could not parse the policy: Statement is empty!`],
      [policy(one({ Sid: "a" }), one({ Sid: "a" })), `${bad}The Statement Ids in the policy are not unique`],
      [policy(one({ Action: "dynamodb:Fly" })), new RegExp(`^${bad}The following action names are invalid: `)],
      [policy(one()).padEnd(20481), `${OPV}Maximum policy size of 20480 bytes exceeded`],
      [policy(one({ Principal: { AWS: `arn:aws:iam::${accountOf(ResourceArn)}:user/nobody` } })), `${OPV}Invalid principal in policy document.`],
      [policy(one({ Principal: "*" })), /^Resource-based policy grants unbounded access in one or more elements\./],
    ])
      await fails("PutResourcePolicy", { ResourceArn, Policy }, ve(message));
    await fails("GetResourcePolicy", { ResourceArn }, none(ResourceArn));
    await put(ResourceArn, policy(one()).padEnd(20480));
  }),
  flow("bad resources", {}, async (arn) => {
    const Policy = policy(statement(arn)), elsewhere = arn.replace(/^(arn:aws:dynamodb):[^:]*/, "$1:mars-north-1");
    for (const op of ["PutResourcePolicy", "GetResourcePolicy", "DeleteResourcePolicy"]) {
      await fails(op, { ResourceArn: "music", Policy }, ve(`${OPV}ARNs must start with 'arn:': music`));
      await fails(op, { ResourceArn: `${arn}/index/i`, Policy },
                  ve(`${OPV}Invalid resource arn provided, only table or stream is accepted. Provided resource arn: ${arn}/index/i`));
      await fails(op, { ResourceArn: elsewhere, Policy }, ve(`${OPV}Invalid resource Arn: ${elsewhere}`));
      await fails(op, { ResourceArn: `${arn}-none`, Policy }, missing);
    }
  }),
];
