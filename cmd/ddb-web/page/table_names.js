// The names of all tables, which the sidebar and several views share.
import { call } from "./api.js";

/** @type {Promise<string[]> | undefined} */
let names;
/** @type {(() => void) | undefined} */
let listener;

async function list() {
  const all = [];
  let after;
  do {
    /** @type {Answers["ListTables"]} */
    const page = await call("ListTables", { ExclusiveStartTableName: after });
    all.push(...page.TableNames);
    after = page.LastEvaluatedTableName;
  } while (after);
  return all;
}

export const tableNames = () => (names ??= list());

export function refreshTableNames() {
  names = undefined;
  listener?.();
}

/** @param {() => void} callback */
export function onRefresh(callback) {
  listener = callback;
}

/** @param {string[]} all @param {string} filter */
export function matching(all, filter) {
  const part = filter.trim().toLowerCase();
  return all.filter((name) => name.toLowerCase().includes(part));
}
