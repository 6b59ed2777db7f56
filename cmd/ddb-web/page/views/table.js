// The heading and the tabs around the views of one table.
import { describe, isError, poll } from "../api.js";
import { bytes, count } from "../core/format.js";
import { keysOf } from "../core/schema.js";
import { reload, tableHref } from "../route.js";
import { refreshTableNames } from "../table_names.js";
import { linkButton } from "../ui/controls.js";
import { div, h, span } from "../ui/dom.js";
import { heading, keyLabels } from "../ui/layout.js";
import { emptyState, errorNotice, showError, statusBadge } from "../ui/messages.js";
import { backupsView } from "./backups.js";
import { changesView } from "./changes.js";
import { indexesView } from "./indexes.js";
import { itemView, newItemView } from "./item.js";
import { itemsView, lastSearchHref } from "./items.js";
import { settingsView } from "./settings.js";

/** @type {Record<string, (view: View, table: Table) => Child | Promise<Child>>} */
const VIEWS = {
  items: itemsView,
  item: itemView,
  new: newItemView,
  changes: changesView,
  indexes: indexesView,
  backups: backupsView,
  settings: settingsView,
};
const TABS = { items: "Items", changes: "Changes", indexes: "Indexes", backups: "Backups", settings: "Settings" };

/** @param {View} view @param {Table} table */
function whileCreating(view, table) {
  const errors = div();
  void poll({ ms: 400, signal: view.signal, onError: (error) => showError(errors, error) }, async () => {
    if ((await describe(table.TableName, view.signal)).TableStatus !== "CREATING") reload();
  });
  return [errors, emptyState("clock", "The table is being created", "This view opens when the table is active.")];
}

/** @param {View} view @param {string} name @param {string} tab */
export async function tableView(view, name, tab) {
  if (!Object.hasOwn(VIEWS, tab)) throw new Error(`A table has no view "${tab}". Check the URL.`);
  const table = await describe(name, view.signal).catch((error) => {
    if (isError(error, "ResourceNotFoundException")) refreshTableNames();
    throw error;
  });
  let content;
  view.showCommand({ name: "desc", operands: [name] });
  try {
    content = await (table.TableStatus === "CREATING" ? whileCreating : VIEWS[tab])(view, table);
  } catch (error) {
    content = errorNotice(error);
  }
  const size = h(
    "span",
    { title: "The server updates these figures from time to time." },
    `about ${count(table.ItemCount ?? 0, "item")}, ${bytes(table.TableSizeBytes)}`,
  );
  view.show(
    heading(
      name,
      [
        table.TableStatus !== "ACTIVE" && statusBadge(table.TableStatus),
        span("", keyLabels(keysOf(table))),
        Boolean(table.ItemCount) && size,
      ],
      !view.session.read_only && tab !== "new" && linkButton("New item", tableHref(name, "new"), { "data-new": true }),
    ),
    h(
      "nav",
      { class: "tabs", "aria-label": "Views of the table" },
      Object.entries(TABS).map(([path, title]) =>
        h(
          "a",
          {
            href: path === "items" && tab !== "items" ? lastSearchHref(name) : tableHref(name, path),
            name: `tab-${path}`,
            "aria-current": path === (tab in TABS ? tab : "items") && "page",
          },
          title,
        ),
      ),
    ),
    content,
  );
}
