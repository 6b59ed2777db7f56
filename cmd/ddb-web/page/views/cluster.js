// The cluster: the verdict and the picture from `ddb status`, charts and heat from `ddb top`, and the last events.
import { follow, poll, report } from "../api.js";
import { count } from "../core/format.js";
import { partitionsOf, rateOf } from "../core/topology.js";
import { href, remember } from "../route.js";
import { chart } from "../ui/chart.js";
import { input } from "../ui/controls.js";
import { div, h, span, update } from "../ui/dom.js";
import { card, heading } from "../ui/layout.js";
import { notice, showError, withCode } from "../ui/messages.js";
import { clusterMap } from "./cluster_map.js";
import { eventList } from "./events.js";

const CHART_MS = 10 * 60 * 1000;
const EVENTS_SHOWN = 5;

/** @param {Status} status */
function verdictOf({ verdict, processes, troubles, warnings = [], notes = [] }) {
  if (!processes.some((process) => process.up)) return notice("bad", "The cluster is stopped: no process answers");
  const line = (/** @type {string} */ text) => h("p", {}, withCode(text));
  const silent = processes.filter((process) => !process.up).map(({ name, state }) => `${name} (${state})`);
  const first = verdict?.replace(/^problem: | \(and \d+ more.*\)$/g, "");
  return [
    first === undefined
      ? notice("good", `Healthy: all ${processes.length} processes answer, no problems`)
      : notice(
          "bad",
          withCode(`Problem: ${first}`),
          troubles.map(({ text }) => text !== first && line(text)),
          silent.length > 1 && line(`No answer from ${silent.join(", ")}.`),
        ),
    warnings.length > 0 && notice("warn", count(warnings.length, "warning"), warnings.map(line)),
    notes.length > 0 && notice("plain", count(notes.length, "note"), notes.map(line)),
  ];
}

/** @param {Status} status */
function totals(status) {
  const nodes = status.cluster?.nodes;
  if (!nodes) return [];
  return [
    count(status.hosts?.length ?? 0, "host"),
    count(nodes.length, "node"),
    count(partitionsOf(status).length, "partition"),
  ].map((text) => span("", text));
}

/** Each update of `ddb top` begins with its line of the kind "cluster".
 * @param {View} view @param {(rates: Map<number, number>) => void} onRates */
function trafficCharts(view, onRates) {
  const errors = div();
  const charts = [
    chart("Requests", [{ member: "requests", unit: "a second", tone: "accent" }]),
    chart("Latency", [{ member: "p99_ms", unit: "ms at p99", tone: "accent" }]),
    chart("Errors a second", [
      { member: "failed", unit: "failed", tone: "bad" },
      { member: "throttled", unit: "throttled", tone: "warn" },
      { member: "refused", unit: "refused", tone: "plain" },
    ]),
  ];
  const rates = new Map();
  let samples = /** @type {Traffic[]} */ ([]);
  follow(
    "top",
    {},
    { ms: 1000, signal: view.signal, onError: (error) => showError(errors, error) },
    ({ lines, restarted }) => {
      if (restarted) samples = [];
      if (lines.length === 0) return;
      for (const row of lines.map((line) => JSON.parse(line))) {
        const last = samples.at(-1);
        if (row.kind === "cluster") {
          // An operation's refused requests include the throttled ones.
          samples = [
            ...samples.filter(({ time }) => Date.parse(row.time) - Date.parse(time) <= CHART_MS),
            { ...row, refused: -row.throttled },
          ];
          rates.clear();
        } else if (row.kind === "operation" && last) {
          last.refused += row.refused;
        } else if (row.kind === "partition") {
          rates.set(row.partition, rateOf(row));
        }
      }
      for (const each of charts)
        each.show(samples.map((sample) => ({ ...sample, refused: Math.max(0, sample.refused) })));
      onRates(rates);
    },
  );
  return [
    errors,
    div(
      "charts",
      charts.map((each) => each.element),
    ),
  ];
}

/** @param {View} view */
export function clusterView(view) {
  const [verdict, summary] = [div("stack tight", div("loading", "Loading…")), div("summary")];
  const filter = input({
    type: "search",
    placeholder: "Filter by table",
    "aria-label": "Filter by table",
    value: view.params.get("table") ?? "",
  });
  const map = clusterMap();
  let status = /** @type {Status | undefined} */ (undefined);
  let rates = new Map();
  const draw = () => status && map.show(status, rates, filter.value.trim());

  /** Old facts must not stand for the present.
   * @param {unknown} error */
  function onError(error) {
    details.hidden = Boolean(error) || !status?.processes.some((process) => process.up);
    if (error) showError(verdict, error);
  }
  void poll({ ms: 2000, signal: view.signal, onError }, async () => {
    status = /** @type {Status} */ (JSON.parse((await report("status", {}, view.signal))[0]));
    update(verdict, verdictOf(status));
    update(summary, totals(status));
    draw();
  });
  filter.addEventListener("input", () => {
    remember(href(["cluster"], { table: filter.value }));
    draw();
  });
  const charts = trafficCharts(view, (latest) => {
    rates = latest;
    draw();
  });
  view.showCommand({ name: "status", onHome: true });
  const details = div(
    "stack",
    charts,
    card("Partitions", filter, map.element),
    card(
      "Last events",
      h("a", { href: href(["events"]) }, "All events"),
      eventList(view, (events) => events.slice(0, EVENTS_SHOWN)).content,
    ),
  );
  view.show(heading("Cluster", summary), verdict, details);
}
