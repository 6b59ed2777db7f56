// The list of tables.  Only those of the present page are described.
import { describe, getOwners, isError } from "../api.js";
import { bytes, count, figure, messageOf } from "../core/format.js";
import { indexesOf, keysOf, throughputOf } from "../core/schema.js";
import { caller, href, owner, queryString, remember, tableHref } from "../route.js";
import { firstTableNames, matching, refreshTableNames, tableNames } from "../table_names.js";
import { input, linkButton } from "../ui/controls.js";
import { div, fill, h, span } from "../ui/dom.js";
import { card, grid, gridRow, heading, keyLabels } from "../ui/layout.js";
import { badge, emptyState, errorNotice, later, statusBadge } from "../ui/messages.js";

const PAGE_TABLES = 30;
const CALLS_AT_ONCE = 4;
/** @type {import("../ui/layout.js").Column[]} */
const COLUMNS = [
  ["Name", "w5"],
  ["Status", "w2"],
  ["Key"],
  ["Indexes", "number w1"],
  ["Items", "number w2"],
  ["Size", "number w2"],
  ["Capacity", "w3"],
];

/** @param {Table} table */
export function capacityText(table) {
  const units = throughputOf(table);
  return units ? `${figure(units.ReadCapacityUnits)} RCU, ${figure(units.WriteCapacityUnits)} WCU` : "On demand";
}

/** @param {string} name @param {AbortSignal} signal @returns {Promise<Child[]>} */
async function details(name, signal) {
  try {
    const table = await describe(name, signal);
    const indexes = indexesOf(table).length + (table.VectorIndexes?.length ?? 0);
    return [
      statusBadge(table.TableStatus),
      keyLabels(keysOf(table)),
      figure(indexes || null),
      figure(table.ItemCount),
      bytes(table.TableSizeBytes),
      span("muted", capacityText(table)),
    ];
  } catch (error) {
    if (isError(error, "ResourceNotFoundException")) return [badge("Dropped")];
    return isError(error, "AccessDeniedException")
      ? [badge("No access")]
      : [badge("Unknown", "warn"), span("muted", messageOf(error))];
  }
}

/** @param {string[]} names @param {AbortSignal} signal */
function tableGrid(names, signal) {
  const rows = names.map((name) =>
    gridRow(COLUMNS, [h("a", { class: "open", href: tableHref(name), title: name }, name)]),
  );
  const waiting = names.entries();
  async function work() {
    for (const [i, name] of waiting) {
      (await details(name, signal)).forEach((cell, column) => fill(rows[i].cells[column + 1], cell));
      if (!rows[i].isConnected) return;
    }
  }
  for (let i = 0; i < CALLS_AT_ONCE; i++) void work();
  return grid(COLUMNS, h("tbody", {}, rows), "even");
}

/** Another owner is another page, so nothing of this one's tables stays behind.
 * If only one owner has tables, those are opened.
 * @param {View} view */
async function ownerCard({ session, signal }) {
  const owners = await getOwners();
  const [first] = owners;
  if (!owner() && owners.length === 1 && first.exact && !first.own && !signal.aborted) {
    location.replace(`./${queryString({ as: `${first.access_key}/${first.region}` })}`);
  }
  const { key, region } = caller(session);
  const links = owners.map((other) => {
    const name = `${other.access_key}/${other.region}`;
    return linkButton(
      [span("mono", other.access_key), span("muted", `${other.region} · ${count(other.tables, "table")}`)],
      (other.exact || other.own) && `./${queryString({ as: !other.own && name })}`,
      {
        "aria-current": (owner() ? owner() === name : other.own) && "true",
        title: !other.exact && "Only the beginning of this key is known. Start ddb web with the whole key.",
      },
    );
  });
  return card(
    "Whose tables",
    null,
    div(
      "stack pad",
      h(
        "p",
        {},
        "Under ddb local, each access key and region has its own tables. These are the tables of ",
        h("code", {}, key),
        ` in ${region}.`,
      ),
      div("row", links),
    ),
  );
}

/** @param {View} view */
export async function tablesView(view) {
  const { session, params } = view;
  const create = () =>
    !session.read_only && linkButton("Create table", href(["create"]), { class: "button primary", "data-new": true });
  const filter = input({
    type: "search",
    placeholder: "Filter by name",
    "aria-label": "Filter by name",
    value: params.get("filter") ?? "",
  });
  const list = div("stack shrink");
  const [subtitle, links] = [span(), div("row")];
  let names = /** @type {string[]} */ ([]);
  let isComplete = false;
  let wanted = parseInt(params.get("page") ?? "") || 1;
  let shown = ""; // the names in the grid, which stays when further names arrive

  function showPage() {
    const found = matching(names, filter.value);
    const pages = Math.ceil(found.length / PAGE_TABLES);
    const page = Math.max(1, Math.min(wanted, pages));
    const link = (/** @type {number} */ n) =>
      n >= 1 && n <= pages && href(["tables"], { filter: filter.value, page: String(n) });
    const rows = found.slice((page - 1) * PAGE_TABLES, page * PAGE_TABLES);
    if (!isComplete && found.length < wanted * PAGE_TABLES) {
      fill(list, div("loading", "Loading…"));
    } else if (names.length === 0) {
      fill(
        list,
        emptyState(
          "table",
          "No tables yet",
          session.local === "separate"
            ? "Other keys and regions that have tables are listed above."
            : "The tables that you or your application create appear here.",
          create(),
        ),
      );
    } else if (found.length === 0) {
      fill(list, emptyState("search", "No table matches", `No name contains "${filter.value}".`));
    } else {
      if (!list.contains(links) || shown !== rows.join()) fill(list, tableGrid(rows, view.signal), links);
      shown = rows.join();
      links.hidden = !isComplete || pages === 1;
      fill(
        links,
        span("muted grow", `Page ${page} of ${pages}`),
        linkButton("Previous", link(page - 1), { rel: "prev", name: "prev" }),
        linkButton("Next", link(page + 1), { rel: "next", name: "next" }),
      );
    }
  }
  filter.addEventListener("input", () => {
    remember(href(["tables"], { filter: filter.value }));
    wanted = 1;
    showPage();
  });
  view.showCommand({ name: "tables", options: ["--long"] });
  if (!params.has("page")) refreshTableNames();
  try {
    names = await firstTableNames();
  } catch (error) {
    if (!isError(error, "AccessDeniedException")) throw error;
    return view.show(
      heading("Tables", null),
      errorNotice(error),
      emptyState("lock", "This key may not list the tables", [
        "To open a table, press ",
        h("kbd", {}, "/"),
        " and type its name.",
      ]),
    );
  }
  view.show(
    heading(
      "Tables",
      subtitle,
      names.length > 0 && filter,
      linkButton("All backups", href(["backups"])),
      names.length > 0 && create(),
    ),
    session.local === "separate" && later(ownerCard(view)),
    list,
  );
  showPage();
  names = await tableNames();
  isComplete = true;
  fill(subtitle, count(names.length, "table"), session.local === "shared" && ", shared by all keys and regions");
  showPage();
}
