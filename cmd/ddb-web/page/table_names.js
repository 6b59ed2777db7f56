// The names of all tables, which the sidebar and several views share.
import { call } from "./api.js";

/** @type {Promise<string[]> | undefined} */
let names;
/** @type {Promise<Answers["ListTables"]> | undefined} */
let first;
/** @type {(() => void) | undefined} */
let listener;

const firstPage = () => (first ??= call("ListTables", {}));

async function list() {
  let page = await firstPage();
  const all = [...page.TableNames];
  while (page.LastEvaluatedTableName) {
    page = await call("ListTables", { ExclusiveStartTableName: page.LastEvaluatedTableName });
    all.push(...page.TableNames);
  }
  return all;
}

/** The first hundred.  Each further hundred takes another request. */
export const firstTableNames = async () => (await firstPage()).TableNames;

export const tableNames = () => (names ??= list());

export function refreshTableNames() {
  names = first = undefined;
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
