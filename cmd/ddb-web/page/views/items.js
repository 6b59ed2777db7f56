// One page of a query or a scan.  Nothing is read until the user asks for the next.
import { call } from "../api.js";
import { filterTypes } from "../core/sample.js";
import { fromUrl, operationOf, toCommand, toRequest, toUrl } from "../core/search.js";
import { tableHref } from "../route.js";
import { h } from "../ui/dom.js";
import { emptyState, later } from "../ui/messages.js";
import { pager } from "../ui/pager.js";
import { itemGrid, pageSummary } from "../ui/values.js";
import { searchForm } from "./search_form.js";

let lastSearch = { table: "", query: {} };

/** The way back from an item to the results in which it was found.
 * @param {string} table */
export const lastSearchHref = (table) => tableHref(table, "items", table === lastSearch.table ? lastSearch.query : {});

/** @param {import("../core/search.js").Search} search @param {Page} page */
function noItems(search, page) {
  if (page.LastEvaluatedKey)
    return emptyState(
      "search",
      "No item on this page matches",
      "A filter applies after a page is read, so later pages may have matches.",
    );
  if (search.start) return emptyState("check", "No more items", "This is the last page.");
  if (search.keys.length + search.filters.length > 0)
    return emptyState("search", "No item matches", "Check the values and their types. Upper and lower case differ.");
  if (search.index)
    return emptyState("table", "The index is empty", "It has only the items that have all of its key attributes.");
  return emptyState("table", "The table is empty", [
    "Items that are written appear here. ",
    h("code", {}, "ddb load"),
    " reads them from JSON or CSV.",
  ]);
}

/** @param {View} view @param {Table} table */
export function itemsView(view, table) {
  const search = fromUrl(view.params);
  const known = /** @type {Map<string, Type>} */ (new Map());

  async function results() {
    view.showCommand(toCommand(table, search));
    const began = performance.now();
    const page = await call(operationOf(search), toRequest(table, search), view.signal);
    lastSearch = { table: table.TableName, query: toUrl(search) };
    const items = page.Items ?? [];
    const next = page.LastEvaluatedKey && JSON.stringify(page.LastEvaluatedKey);
    const summary = pageSummary(
      page,
      performance.now() - began,
      pager(search.start, next, (start) => tableHref(table.TableName, "items", toUrl({ ...search, start }))),
    );
    filterTypes(items).forEach((type, path) => known.set(path, type));
    return [
      items.length > 0 ? itemGrid(items, table, search.index) : noItems(search, page),
      summary,
      h(
        "datalist",
        { id: "attributes" },
        [...known.keys()].sort().map((value) => h("option", { value })),
      ),
    ];
  }
  return [searchForm(table, search, known), later(results(), "shrink")];
}
