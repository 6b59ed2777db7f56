// The keys and indexes of a table, as its description has them.
import { messageOf } from "./format.js";
import { TYPE_NAMES, attribute, scalar, textOf } from "./value.js";

/** @param {Table} table */
export const indexesOf = (table) => [...(table.GlobalSecondaryIndexes ?? []), ...(table.LocalSecondaryIndexes ?? [])];

/** @param {Table} table @param {string} name */
export const isGlobalIndex = (table, name) =>
  (table.GlobalSecondaryIndexes ?? []).some((index) => index.IndexName === name);

/** Undefined for a table that is on demand.
 * @param {Table} table @returns {Throughput | undefined} */
export function throughputOf(table) {
  const { ReadCapacityUnits = 0, WriteCapacityUnits = 0 } = table.ProvisionedThroughput ?? {};
  const isOnDemand = table.BillingModeSummary?.BillingMode === "PAY_PER_REQUEST" || ReadCapacityUnits === 0;
  return isOnDemand ? undefined : { ReadCapacityUnits, WriteCapacityUnits };
}

/** The key attributes of the table or of an index, those of the partition key first.
 * @param {Table} table @returns {KeyAttribute[]} */
export function keysOf(table, indexName = "") {
  const source = indexName ? indexesOf(table).find((index) => index.IndexName === indexName) : table;
  if (!source) throw new Error(`The table ${table.TableName} has no index ${indexName}.`);
  return (source.KeySchema ?? []).map(({ AttributeName: name, KeyType }) => ({
    name,
    type: table.AttributeDefinitions.find((definition) => definition.AttributeName === name)?.AttributeType ?? "S",
    sort: KeyType === "RANGE",
  }));
}

/** @param {KeyAttribute} key @param {string | undefined} text */
export function keyValue(key, text) {
  if (!text) throw new Error(`The key attribute ${key.name} needs a value.`);
  try {
    return scalar(key.type, text);
  } catch (error) {
    throw new Error(`${key.name}: ${messageOf(error)}`, { cause: error });
  }
}

/** @param {Table} table @param {string[]} texts @returns {Item} */
export const keyFromTexts = (table, texts) =>
  Object.fromEntries(keysOf(table).map((key, i) => [key.name, keyValue(key, texts[i])]));

/** A text is empty if the item lacks that key attribute.
 * @param {Table} table @param {Item} item */
export const keyTexts = (table, item) => keysOf(table).map((key) => textOf(attribute(item, key.name) ?? {}));

/** @param {Table} table @param {Item} item */
export function keyOf(table, item) {
  const odd = keysOf(table).find(({ name, type }) => attribute(item, name) && !(type in item[name]));
  if (odd) throw new Error(`The key attribute ${odd.name} must be a ${TYPE_NAMES[odd.type].toLowerCase()}.`);
  return keyFromTexts(table, keyTexts(table, item));
}
