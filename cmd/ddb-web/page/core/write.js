// The editor's requests and commands.  Each write is conditional on what was read; see cmd/ddb-web/page/DESIGN, Saving.
import { figure } from "./format.js";
import { pathText } from "./path.js";
import { keyFromTexts, keyOf, keyTexts, keysOf } from "./schema.js";
import { commandOrRaw } from "./shell.js";
import { attribute, equal, namesOf } from "./value.js";

const EXPECTED_MAX = 2048; // attributes in one condition; the limit of ddb-router

/** @param {Item} read @param {string[]} needed  these are in the condition even if not all attributes fit */
function expected(read, needed) {
  const names = [...new Set([...needed, ...Object.keys(read)])].slice(0, Math.max(EXPECTED_MAX, needed.length));
  return Object.fromEntries(names.map((name) => [name, attribute(read, name) ? { Value: read[name] } : { Exists: false }]));
}

/** @param {Table} table @param {Item} item */
export function putRequest(table, item) {
  return { TableName: table.TableName, Item: item, Expected: expected({}, [keysOf(table)[0].name]) };
}

/** @param {Table} table @param {Item} read @param {Item} edited  has the same key */
export function updateRequest(table, read, edited) {
  const changed = namesOf(read, edited).filter((name) => !equal(attribute(read, name), attribute(edited, name)));
  const updates = changed.map((name) => [name, attribute(edited, name) ? { Action: "PUT", Value: edited[name] } : { Action: "DELETE" }]);
  return {
    TableName: table.TableName,
    Key: keyOf(table, read),
    AttributeUpdates: Object.fromEntries(updates),
    Expected: expected(read, [keysOf(table)[0].name, ...changed]),
    ReturnValues: "ALL_NEW",
  };
}

/** Each changed attribute must be in the condition, and so must the key.
 * @param {ReturnType<typeof updateRequest>} request */
export function checkedUpdate(request) {
  if (Object.keys(request.Expected).length <= EXPECTED_MAX) return request;
  throw new Error(`One save can change at most ${figure(EXPECTED_MAX - 1)} attributes. Save in several steps, or use ddb put.`);
}

/** @param {Table} table @param {Item} read */
export function deleteRequest(table, read) {
  return { TableName: table.TableName, Key: keyOf(table, read), Expected: expected(read, []) };
}

/** @param {Table} table @param {Item} key */
export const getRequest = (table, key) => ({ TableName: table.TableName, Key: key, ConsistentRead: true });

/** @param {Table} table @param {string[]} texts  of the key */
export function getCommand(table, texts) {
  return commandOrRaw({ name: "get", operands: [table.TableName, ...texts], options: ["--typed"] }, "GetItem", getRequest(table, keyFromTexts(table, texts)));
}

/** @param {Table} table @param {Item | undefined} item  undefined while the draft is invalid */
export function putCommand(table, item) {
  const options = ["--typed", "--if", `attribute_not_exists(${pathText([keysOf(table)[0].name])})`];
  return commandOrRaw({ name: "put", operands: [table.TableName, item ? JSON.stringify(item) : "ITEM"], options }, "PutItem", putRequest(table, item ?? {}));
}

/** @param {Table} table @param {Item} read */
export function deleteCommand(table, read) {
  return commandOrRaw({ name: "del", operands: [table.TableName, ...keyTexts(table, read)] }, "DeleteItem", deleteRequest(table, read));
}
