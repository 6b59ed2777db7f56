// Hot keys and hot partitions, from `ddb hot`.
import { poll, report } from "../api.js";
import { figure } from "../core/format.js";
import { keyOfLine } from "../core/json.js";
import { heatOf, rateOf } from "../core/topology.js";
import { go, href } from "../route.js";
import { form, input, submitButton } from "../ui/controls.js";
import { div, h, span, update } from "../ui/dom.js";
import { card, grid, heading } from "../ui/layout.js";
import { emptyState, showError } from "../ui/messages.js";
import { keyPairs } from "../ui/values.js";

const FULL_BAR_RATE_MIN = 50; // requests a second

/** @typedef {Load & {key: [string, string][]}} HotRow */

/** @param {string} title @param {HotRow[]} rows @param {string} column @param {(row: HotRow) => Child} subject */
function ranking(title, rows, column, subject) {
  const top = Math.max(FULL_BAR_RATE_MIN, ...rows.map(rateOf));
  const cells = rows.map((row) => {
    const bar = h("div", { class: "bar", "data-heat": heatOf(rateOf(row)) });
    bar.style.width = `${(100 * rateOf(row)) / top}%`;
    return [row.table, String(row.partition), subject(row), figure(row.reads), figure(row.writes), bar];
  });
  return (
    rows.length > 0 &&
    card(
      title,
      null,
      grid(
        [
          ["Table", "w4"],
          ["Partition", "w2 muted"],
          [column],
          ["Reads/s", "number w2"],
          ["Writes/s", "number w2"],
          ["Load", "w4"],
        ],
        cells,
        "even",
      ),
    )
  );
}

/** @param {View} view */
export function hotView(view) {
  const table = view.params.get("table") ?? "";
  const filter = input({ name: "table", value: table, placeholder: "Table, or table/index", "aria-label": "Table" });
  const [errors, lists] = [div(), div("stack")];
  const namespace = table.includes(":") ? "" : view.session.namespace;
  view.showCommand({
    name: "hot",
    operands: table ? [namespace + table] : [],
    options: ["--keys", "25"],
    onHome: true,
  });
  view.show(
    heading(
      "Hot keys",
      "Over the last ten seconds",
      form(
        () => go(href(["hot"], { table: filter.value.trim() })),
        () => [filter, submitButton("Filter", "")],
        "row",
      ),
    ),
    errors,
    lists,
  );
  void poll({ ms: 2000, signal: view.signal, onError: (error) => showError(errors, error) }, async () => {
    /** @type {HotRow[]} */
    const rows = (await report("hot", { table }, view.signal))
      .map((line) => ({ table, ...JSON.parse(line), key: keyOfLine(line) }))
      .filter((row) => rateOf(row) > 0);
    update(
      lists,
      rows.length === 0 &&
        emptyState(
          "flame",
          "Nothing is hot",
          "The keys and partitions with the most requests appear here while the cluster has traffic.",
        ),
      ranking(
        "Keys",
        rows.filter((row) => row.key.length > 0),
        "Key",
        (row) => span("mono", keyPairs(row.key)),
      ),
      ranking(
        "Partitions",
        rows.filter((row) => row.key.length === 0),
        "",
        (row) => row.no_split && `A split would not help: ${row.no_split}`,
      ),
    );
  });
}
