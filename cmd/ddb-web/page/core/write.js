// The editor's requests and commands.  Each write is conditional on what was read; see cmd/ddb-web/page/DESIGN, Saving.
import { figure } from "./format.js";
import { pathText } from "./path.js";
import { Placeholders } from "./placeholders.js";
import { keyFromTexts, keyOf, keysOf } from "./schema.js";
import { commandOrRaw, rawCommand } from "./shell.js";
import { attribute, equal, namesOf } from "./value.js";

const EXPECTED_MAX = 2048; // attributes in one condition; the limit of ddb-router
const EXPRESSION_NAMES_MAX = 100; // so many fit into the 4 KB and the 300 operators of an expression

/** @typedef {[name: string, value: Value | undefined][]} Attributes  one without a value is absent */

/** @param {Attributes} expected @param {Attributes} updates */
function asExpressions(expected, updates) {
  const slots = new Placeholders();
  const condition = expected.map(([name, value]) =>
    value ? `${slots.name(name)} = ${slots.value(value)}` : `attribute_not_exists(${slots.name(name)})`,
  );
  const set = updates
    .flatMap(([name, value]) => (value ? `${slots.name(name)} = ${slots.value(value)}` : []))
    .join(", ");
  const remove = updates.flatMap(([name, value]) => (value ? [] : slots.name(name))).join(", ");
  return {
    UpdateExpression: `${set && `SET ${set}`} ${remove && `REMOVE ${remove}`}`.trim() || undefined,
    ConditionExpression: condition.join(" AND "),
    ...slots.members(),
  };
}

/** @param {Attributes} expected @param {Attributes} updates */
function asLegacyParameters(expected, updates) {
  const actions = updates.map(([name, Value]) => [name, { Action: Value ? "PUT" : "DELETE", Value }]);
  return {
    AttributeUpdates: actions.length > 0 ? Object.fromEntries(actions) : undefined,
    Expected: Object.fromEntries(expected.map(([name, Value]) => [name, Value ? { Value } : { Exists: false }])),
  };
}

/** The key and the updated attributes are in the condition even if not all attributes fit.
 * @param {Table} table @param {Item} read @param {Attributes} updates */
function conditional(table, read, updates = []) {
  const needed = [keysOf(table)[0].name, ...updates.map(([name]) => name)];
  const names = [...new Set([...needed, ...Object.keys(read)])].slice(0, Math.max(EXPECTED_MAX, needed.length));
  const form = names.length <= EXPRESSION_NAMES_MAX ? asExpressions : asLegacyParameters;
  return form(
    names.map((name) => [name, attribute(read, name)]),
    updates,
  );
}

/** @param {Table} table @param {Item} item */
export const putRequest = (table, item) => ({ TableName: table.TableName, Item: item, ...conditional(table, {}) });

/** @param {Table} table @param {Item} read @param {Item} edited  has the same key */
export function updateRequest(table, read, edited) {
  const changed = namesOf(read, edited).filter((name) => !equal(attribute(read, name), attribute(edited, name)));
  return {
    TableName: table.TableName,
    Key: keyOf(table, read),
    ...conditional(
      table,
      read,
      changed.map((name) => [name, attribute(edited, name)]),
    ),
    ReturnValues: "ALL_NEW",
  };
}

/** Each changed attribute must be in the condition, and so must the key.
 * @param {ReturnType<typeof updateRequest>} request */
export function checkedUpdate(request) {
  if (!("Expected" in request) || Object.keys(request.Expected).length <= EXPECTED_MAX) return request;
  throw new Error(
    `One save can change at most ${figure(EXPECTED_MAX - 1)} attributes. Save in several steps, or use ddb put.`,
  );
}

/** @param {Table} table @param {Item} read */
export function deleteRequest(table, read) {
  return { TableName: table.TableName, Key: keyOf(table, read), ...conditional(table, read) };
}

/** @param {Table} table @param {Item} key */
export const getRequest = (table, key) => ({ TableName: table.TableName, Key: key, ConsistentRead: true });

/** @param {Table} table @param {string[]} texts  of the key */
export function getCommand(table, texts) {
  return commandOrRaw(
    { name: "get", operands: [table.TableName, ...texts], options: ["--typed"] },
    "GetItem",
    getRequest(table, keyFromTexts(table, texts)),
  );
}

/** @param {Table} table @param {Item | undefined} item  undefined while the draft is invalid */
export function putCommand(table, item) {
  const options = ["--typed", "--if", `attribute_not_exists(${pathText([keysOf(table)[0].name])})`];
  return commandOrRaw(
    { name: "put", operands: [table.TableName, item ? JSON.stringify(item) : "ITEM"], options },
    "PutItem",
    putRequest(table, item ?? {}),
  );
}

/** @param {Table} table @param {Item} read */
export const deleteCommand = (table, read) => rawCommand("DeleteItem", deleteRequest(table, read));
