// A query or a scan in its three forms: the URL, the request, and the command.
import { parsePath, pathText } from "./path.js";
import { Placeholders } from "./placeholders.js";
import { isGlobalIndex, keyValue, keysOf } from "./schema.js";
import { commandOrRaw, rawCommand } from "./shell.js";
import { scalar, textOf } from "./value.js";

/** @typedef {{path: string, op: string, type: Type, text: string}} Filter */
/**
 * @typedef {object} Search
 * @property {string} index
 * @property {string[]} keys  the leading key attributes; none for a scan
 * @property {string} op  compares the last of `keys`, if that belongs to the sort key
 * @property {string} to  the upper end of "between"
 * @property {Filter[]} filters
 * @property {boolean} reverse
 * @property {boolean} eventual
 * @property {number} limit
 * @property {string} start  ExclusiveStartKey as JSON; empty on the first page
 */

export const PAGE_ITEMS = 50;
export const PAGE_SIZES = [10, PAGE_ITEMS, 100, 300];
const COMPARISONS = { "=": "=", "<": "<", "<=": "≤", ">": ">", ">=": "≥" };
export const SORT_OPS = { ...COMPARISONS, begins_with: "begins with", between: "between" };
export const FILTER_OPS = {
  ...COMPARISONS,
  "<>": "≠",
  begins_with: "begins with",
  contains: "contains",
  "NOT contains": "does not contain",
  attribute_exists: "exists",
  attribute_not_exists: "does not exist",
};
/** @type {Type[]} */
export const FILTER_TYPES = ["S", "N", "B", "BOOL", "NULL"];

/** @param {string} op */
export const takesValue = (op) => !op.startsWith("attribute_");

/** @template {string} Word @param {Word[]} words @param {string} noun @param {string} text */
function known(words, noun, text) {
  const word = words.find((each) => each === text);
  if (!word) throw new Error(`The URL has the unknown ${noun} "${text}".`);
  return word;
}

/** @param {string} text */
function startKey(text) {
  try {
    return JSON.parse(text);
  } catch {
    throw new Error("The URL has a damaged start of the page. Press Run for the first page.");
  }
}

/** @param {URLSearchParams} params @returns {Search} */
export function fromUrl(params) {
  const [ops, types, texts] = ["is", "type", "value"].map((name) => params.getAll(name));
  return {
    index: params.get("index") ?? "",
    keys: params.getAll("key"),
    op: known(Object.keys(SORT_OPS), "operator", params.get("op") ?? "="),
    to: params.get("to") ?? "",
    filters: params.getAll("filter").map((path, i) => ({
      path,
      op: known(Object.keys(FILTER_OPS), "operator", ops[i] ?? "="),
      type: known(FILTER_TYPES, "type", types[i] ?? "S"),
      text: texts[i] ?? "",
    })),
    reverse: params.has("reverse"),
    eventual: params.has("eventual"),
    limit: PAGE_SIZES.find((size) => String(size) === params.get("limit")) ?? PAGE_ITEMS,
    start: params.get("start") ?? "",
  };
}

/** @param {Search} search @returns {Query} */
export function toUrl({ index, keys, op, to, filters, reverse, eventual, limit, start }) {
  return {
    index,
    key: keys,
    op: keys.length > 1 && op !== "=" && op,
    to: keys.length > 1 && op === "between" && to,
    filter: filters.map((filter) => filter.path),
    is: filters.map((filter) => filter.op),
    type: filters.map((filter) => filter.type),
    value: filters.map((filter) => filter.text),
    reverse: keys.length > 0 && reverse && "1",
    eventual: eventual && "1",
    limit: limit !== PAGE_ITEMS && String(limit),
    start,
  };
}

/** @param {string} subject @param {string} op @param {string[]} values */
function condition(subject, op, values) {
  if (op === "between") return `${subject} BETWEEN ${values.join(" AND ")}`;
  return /^\w/.test(op) ? `${op}(${[subject, ...values].join(", ")})` : `${subject} ${op} ${values[0]}`;
}

/** @param {Filter} filter @param {(value: Value) => string} showValue @param {(name: string) => string} [showName] */
function filterCondition({ path, op, type, text }, showValue, showName) {
  return condition(pathText(parsePath(path), showName), op, takesValue(op) ? [showValue(scalar(type, text))] : []);
}

/** @param {Table} table @param {Search} search */
function keyConditions(table, search) {
  const keys = keysOf(table, search.index); // throws if there is no such index
  if (search.keys.length === 0) return [];
  return keys
    .filter((key, i) => !key.sort || i < search.keys.length)
    .map((key, i) => {
      const isRange = key.sort && i === search.keys.length - 1;
      const texts = isRange && search.op === "between" ? [search.keys[i], search.to] : [search.keys[i]];
      return {
        name: key.name,
        op: isRange ? search.op : key.sort ? "=" : undefined,
        values: texts.map((text) => keyValue(key, text)),
      };
    });
}

/** @param {Search} search */
export const operationOf = (search) => (search.keys.length > 0 ? "Query" : "Scan");

/** @param {Table} table @param {Search} search */
export function toRequest(table, search) {
  const slots = new Placeholders();
  const keys = keyConditions(table, search).map((key) =>
    condition(slots.name(key.name), key.op ?? "=", key.values.map(slots.value)),
  );
  const filters = search.filters.map((filter) => filterCondition(filter, slots.value, slots.name));
  return {
    TableName: table.TableName,
    IndexName: search.index || undefined,
    KeyConditionExpression: keys.join(" AND ") || undefined,
    FilterExpression: filters.join(" AND ") || undefined,
    ...slots.members(),
    ScanIndexForward: keys.length > 0 && search.reverse ? false : undefined,
    ConsistentRead: !search.eventual && !isGlobalIndex(table, search.index),
    Limit: search.limit,
    ExclusiveStartKey: search.start ? startKey(search.start) : undefined,
    ReturnConsumedCapacity: "TOTAL",
  };
}

/** `ddb query` and `ddb scan` cannot begin at a later page, so that takes `ddb call`.
 * @param {Table} table @param {Search} search @returns {Command} */
export function toCommand(table, search) {
  const operation = operationOf(search);
  const request = toRequest(table, search);
  if (search.start) return rawCommand(operation, request);
  const options = search.index ? ["--index", search.index] : [];
  const typed = /** @type {Value[]} */ ([]);

  /** @param {Value} value */
  function inline(value) {
    if (value.S !== undefined) return `"${value.S.replaceAll('"', '""')}"`;
    const text = value.NULL ? "null" : textOf(value);
    return value.B === undefined && /^([a-z]+|-?(0|[1-9]\d*)(\.\d+)?)$/.test(text) ? text : `:v${typed.push(value)}`;
  }
  for (const filter of search.filters) options.push("--filter", filterCondition(filter, inline));
  typed.forEach((value, i) => options.push("--value", `:v${i + 1}=${JSON.stringify(value)}`));
  if (typed.length > 0) options.push("--typed");
  if (search.reverse && search.keys.length > 0) options.push("--reverse");
  if (search.eventual) options.push("--eventual");
  options.push("--limit", String(search.limit));
  const keys = keyConditions(table, search).flatMap((key) => [...(key.op ? [key.op] : []), ...key.values.map(textOf)]);
  return commandOrRaw(
    { name: operation.toLowerCase(), operands: [table.TableName, ...keys], options },
    operation,
    request,
  );
}
