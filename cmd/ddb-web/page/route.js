// URLs.  The fragment names the view: #/tables/orders/items?key=7
import { keyTexts } from "./core/schema.js";

/** @param {Query} query  a member that is not a list is left out if it is empty */
export function queryString(query) {
  const pairs = Object.entries(query).flatMap(([name, value]) =>
    value ? [value].flat().map((text) => [name, text]) : [],
  );
  return pairs.length > 0 ? `?${pairs.map((pair) => pair.map(encodeURIComponent).join("=")).join("&")}` : "";
}

export function current() {
  const [, path = "", query = ""] = /^#\/?([^?]*)\??(.*)$/s.exec(location.hash) ?? [];
  return { path: path.split("/").filter(Boolean), params: new URLSearchParams(query) };
}

/** Under `ddb local`, the ACCESS_KEY/REGION whose tables are shown.  Null: those of the program's own key. */
export const owner = () => new URLSearchParams(location.search).get("as");

/** @param {Session} session */
export function caller(session) {
  const [, key = session.access_key, region = session.region] = /^(.*)\/(.*)$/.exec(owner() ?? "") ?? [];
  return { key, region };
}

/** @param {string[]} path @param {Query} query */
export const href = (path, query = {}) => `#/${path.map(encodeURIComponent).join("/")}${queryString(query)}`;

/** @param {string} name @param {Query} query */
export const tableHref = (name, tab = "items", query = {}) => href(["tables", name, tab], query);

/** @param {Table} table @param {Item} item */
export const itemHref = (table, item) => tableHref(table.TableName, "item", { key: keyTexts(table, item) });

/** Open the present view anew. */
export const reload = () => void dispatchEvent(new HashChangeEvent("hashchange", { oldURL: location.href }));

/** @param {string} target */
export function go(target) {
  if (new URL(target, location.href).href === location.href) reload();
  else location.hash = target;
}

/** Let the URL follow a view that has changed by itself.
 * @param {string} target */
export const remember = (target) => history.replaceState(null, "", target);
