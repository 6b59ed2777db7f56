// The requests and commands that create tables and indexes.
import { throughputOf } from "./schema.js";
import { rawCommand } from "./shell.js";

/** @typedef {{name: string, local: boolean, keys: KeyAttribute[], projection: string, included: string[]}} NewIndex */

/** @param {KeyAttribute[]} keys @returns {KeySchema} */
const keySchema = (keys) => keys.map((key) => ({ AttributeName: key.name, KeyType: key.sort ? "RANGE" : "HASH" }));

/** @param {KeyAttribute[]} keys */
function definitions(keys) {
  return [
    ...new Map(keys.map(({ name, type }) => [type + name, { AttributeName: name, AttributeType: type }])).values(),
  ];
}

/** @param {NewIndex} index @param {Throughput | undefined} throughput */
function indexRequest(index, throughput) {
  return {
    IndexName: index.name,
    KeySchema: keySchema(index.keys),
    Projection: {
      ProjectionType: index.projection,
      NonKeyAttributes: index.projection === "INCLUDE" ? index.included : undefined,
    },
    ProvisionedThroughput: index.local ? undefined : throughput,
  };
}

/** @param {KeyAttribute} key */
const keyOperand = (key) => `${key.name || "KEY"}:${key.type}`;

/** As `ddb create` and `ddb index` take it.
 * @param {NewIndex} index */
function indexOperand(index) {
  const keys = index.keys
    .filter((key) => key.sort || !index.local)
    .map(keyOperand)
    .join("/");
  const projection = { KEYS_ONLY: "=keys", INCLUDE: `=${index.included.join(",")}` }[index.projection] ?? "";
  return `${index.name || "INDEX"}=${keys}${projection}`;
}

/** The operands of `ddb create` and `ddb index` cannot quote their own punctuation and words.
 * @param {KeyAttribute[]} keys @param {NewIndex[]} indexes */
function fitOperands(keys, indexes) {
  const included = indexes.flatMap((index) => index.included);
  const names = [...keys, ...indexes.flatMap((index) => index.keys)].map((key) => key.name);
  return (
    !/[,/:=\p{Cc}]/u.test([...names, ...included].join("")) &&
    !included.some((name) => /^(all|keys(_only)?)$/i.test(name))
  );
}

/** @typedef {{name: string, keys: KeyAttribute[], indexes: NewIndex[], throughput?: Throughput}} NewTable */

/** @param {NewTable} table */
export function createRequest({ name, keys, indexes, throughput }) {
  const [local, global] = [true, false].map((isLocal) =>
    indexes.filter((index) => index.local === isLocal).map((index) => indexRequest(index, throughput)),
  );
  return {
    TableName: name,
    KeySchema: keySchema(keys),
    AttributeDefinitions: definitions([...keys, ...indexes.flatMap((index) => index.keys)]),
    BillingMode: throughput ? "PROVISIONED" : "PAY_PER_REQUEST",
    ProvisionedThroughput: throughput,
    LocalSecondaryIndexes: local.length > 0 ? local : undefined,
    GlobalSecondaryIndexes: global.length > 0 ? global : undefined,
  };
}

/** @param {NewTable} table @returns {Command} */
export function createCommand(table) {
  const { name, keys, indexes, throughput } = table;
  if (!fitOperands(keys, indexes)) return rawCommand("CreateTable", createRequest(table));
  const options = [
    ...keys.flatMap((key) => [key.sort ? "--sort" : "--key", keyOperand(key)]),
    ...indexes.flatMap((index) => [index.local ? "--local" : "--global", indexOperand(index)]),
    ...(throughput ? ["--provisioned", `${throughput.ReadCapacityUnits}:${throughput.WriteCapacityUnits}`] : []),
  ];
  return { name: "create", operands: [name || "TABLE"], options };
}

/** @param {Table} table @param {NewIndex} index */
export function addIndexRequest(table, index) {
  const known = table.AttributeDefinitions.map(({ AttributeName, AttributeType }) => ({
    name: AttributeName,
    type: AttributeType,
    sort: false,
  }));
  return {
    TableName: table.TableName,
    AttributeDefinitions: definitions([...known, ...index.keys]),
    GlobalSecondaryIndexUpdates: [{ Create: indexRequest(index, throughputOf(table)) }],
  };
}

/** @param {Table} table @param {NewIndex} index @returns {Command} */
export function addIndexCommand(table, index) {
  if (!fitOperands([], [index])) return rawCommand("UpdateTable", addIndexRequest(table, index));
  return { name: "index", operands: [table.TableName, "add", indexOperand(index)] };
}

/** A command is shown for any draft, so a request is checked only before it is sent.
 * @param {{AttributeDefinitions: Table["AttributeDefinitions"]}} request */
export function checked(request) {
  const odd = request.AttributeDefinitions.map(({ AttributeName }) => AttributeName).find(
    (name, i, all) => all.indexOf(name) < i,
  );
  if (odd) throw new Error(`The attribute ${odd} has two types. Give it the same type in all keys.`);
  return request;
}
