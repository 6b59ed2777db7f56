// The requests that the cluster answers, from `ddb trace`.
import { figure, timeOfDay } from "../core/format.js";
import { keyOfLine } from "../core/json.js";
import { go, href } from "../route.js";
import { checkField, form, input, select, submitButton } from "../ui/controls.js";
import { dialog } from "../ui/dialog.js";
import { div, h, span } from "../ui/dom.js";
import { facts, grid, gridRow, heading } from "../ui/layout.js";
import { liveList } from "../ui/live.js";
import { badge, emptyState } from "../ui/messages.js";
import { keyPairs } from "../ui/values.js";

/** @type {import("../ui/layout.js").Column[]} */
const COLUMNS = [
  ["Time", "muted"],
  ["Operation"],
  ["Table"],
  ["Key", "mono"],
  ["ms", "number"],
  ["Units", "number"],
  ["Items", "number"],
  ["Error", "reason"],
];
/** The URL, the feed and the command have the same names for these. */
const FILTERS = ["table", "op", "access-key", "slow", "errors"];
const STREAM_READS = ["GetRecords", "GetShardIterator", "DescribeStream"];

/** Readers of streams poll all the time, and would crowd out the other requests.
 * @param {Trace} trace */
const isStreamPoll = ({ operation, outcome }) => outcome === "ok" && STREAM_READS.includes(operation);

/** @param {Trace} trace */
const tablesText = ({ tables, index }) => tables.join(", ") + (index ? `/${index}` : "");

/** @param {Trace} trace */
function outcomes({ outcome, unprocessed, fault }) {
  return [
    outcome !== "ok" && badge(outcome, outcome === "ConditionalCheckFailedException" ? "warn" : "bad"),
    Boolean(unprocessed) && badge(`${unprocessed} unprocessed`, "warn"),
    fault && badge(`Fault: ${fault}`, "warn"),
  ];
}

/** @param {Trace} trace @param {[string, string][]} key */
function showDetails(trace, key) {
  dialog(
    trace.operation || "Request",
    facts({
      Time: timeOfDay(trace.time, true),
      Outcome: div("row", outcomes(trace), `HTTP ${trace.status}`),
      Reason: trace.message,
      Table: tablesText(trace),
      Key: key.length > 0 && span("mono", keyPairs(key)),
      Statement: trace.statement && span("mono", trace.statement),
      "Access key":
        trace.access_key &&
        h("a", { class: "mono", href: href(["requests"], { "access-key": trace.access_key }) }, trace.access_key),
      Latency: `${figure(trace.ms)} ms`,
      "Capacity units": trace.units?.toString(),
      "Items read": trace.read?.toString(),
      "Items returned": trace.returned?.toString(),
      "Items written": trace.written?.toString(),
    }),
  );
}

/** @param {string} line */
function requestRow(line) {
  const trace = /** @type {Trace} */ (JSON.parse(line));
  const key = keyOfLine(line);
  return gridRow(COLUMNS, [
    timeOfDay(trace.time, true),
    h("button", { class: "open", onclick: () => showDetails(trace, key) }, trace.operation || "Unknown"),
    tablesText(trace),
    [keyPairs(key), trace.statement],
    trace.ms.toFixed(2),
    trace.units?.toFixed(1),
    trace.read === undefined ? trace.written?.toString() : `${trace.returned ?? 0}/${trace.read}`,
    [outcomes(trace), trace.message],
  ]);
}

/** @param {Record<string, string>} query */
function filterForm(query) {
  const text = (/** @type {string} */ name, /** @type {string} */ label) =>
    input({ name, size: 16, value: query[name], placeholder: label, "aria-label": label });
  const limits = [...new Set(["", "10ms", "50ms", "250ms", "1s", query.slow])].map((time) => [
    time,
    time ? `At least ${time}` : "Any latency",
  ]);
  function apply() {
    go(
      href(
        ["requests"],
        Object.fromEntries([...new FormData(element)].map(([name, value]) => [name, String(value).trim()])),
      ),
    );
  }
  const element = form(
    apply,
    () => [
      text("table", "Table"),
      text("op", "Operation"),
      text("access-key", "Access key"),
      select(limits, query.slow, { name: "slow", "aria-label": "Latency", onchange: apply }),
      checkField(
        "Errors only",
        input({ type: "checkbox", name: "errors", value: "1", checked: Boolean(query.errors), onchange: apply }),
      ),
      checkField(
        "Stream reads",
        input({ type: "checkbox", name: "streams", value: "1", checked: Boolean(query.streams), onchange: apply }),
      ),
      submitButton("Filter", ""),
    ],
    "row",
  );
  return element;
}

/** @param {View} view */
export function requestsView(view) {
  const query = Object.fromEntries(FILTERS.map((name) => [name, view.params.get(name) ?? ""]));
  const options = FILTERS.filter((name) => query[name]).flatMap((name) =>
    name === "errors" ? ["--errors"] : [`--${name}`, query[name]],
  );
  const streams = view.params.get("streams") ?? "";
  const rows = h("tbody");
  const live = liveList(view, {
    feed: "trace",
    query,
    noun: "request",
    rowsMax: 200,
    rows,
    frame: grid(COLUMNS, rows, "even requests"),
    row: requestRow,
    timeOf: (/** @type {Trace} */ trace) => Date.parse(trace.time),
    isWanted: (/** @type {Trace} */ trace) => Boolean(streams || query.op) || !isStreamPoll(trace),
    empty: emptyState(
      "pulse",
      "Waiting for requests",
      options.length > 0
        ? "Those that match the filter appear here."
        : `Each request to ${view.session.endpoint} appears here, with its cost and its error.`,
    ),
  });
  view.showCommand({ name: "trace", options, onHome: true });
  view.show(heading("Requests", live.status, live.buttons), filterForm({ ...query, streams }), live.content);
}
