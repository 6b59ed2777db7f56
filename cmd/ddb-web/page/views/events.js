// The cluster's event log, from `ddb events`.
import { follow } from "../api.js";
import { dateTime } from "../core/format.js";
import { href, remember } from "../route.js";
import { input } from "../ui/controls.js";
import { div, update } from "../ui/dom.js";
import { grid, heading } from "../ui/layout.js";
import { badge, emptyState, showError } from "../ui/messages.js";

const EVENTS_MAX = 200;

/** @param {View} view @param {(newestFirst: ClusterEvent[]) => ClusterEvent[]} choose */
export function eventList(view, choose) {
  const [errors, list] = [div(), div("stack shrink")];
  let events = /** @type {ClusterEvent[]} */ ([]);

  function render() {
    const rows = choose(events).map(({ time, kind, text }) => [dateTime(time), badge(kind), text]);
    update(
      list,
      rows.length > 0
        ? grid(
            [
              ["Time", "muted w3"],
              ["Kind", "w2"],
              ["Event", "wrap"],
            ],
            rows,
            "even",
          )
        : emptyState(
            "clock",
            events.length > 0 ? "No event matches" : "No events",
            "Failovers, splits and changes of access appear here.",
          ),
    );
  }
  follow(
    "events",
    {},
    { ms: 400, signal: view.signal, onError: (error) => showError(errors, error) },
    ({ lines, restarted }) => {
      events = [...lines.map((line) => JSON.parse(line)).reverse(), ...(restarted ? [] : events)].slice(0, EVENTS_MAX);
      if (lines.length > 0 || !list.firstChild) render();
    },
  );
  return { content: [errors, list], render };
}

/** @param {View} view */
export function eventsView(view) {
  const filter = input({
    type: "search",
    placeholder: "Filter",
    "aria-label": "Filter",
    value: view.params.get("filter") ?? "",
  });
  const list = eventList(view, (events) =>
    events.filter(({ kind, text }) => `${kind} ${text}`.toLowerCase().includes(filter.value.toLowerCase())),
  );
  filter.addEventListener("input", () => {
    remember(href(["events"], { filter: filter.value }));
    list.render();
  });
  view.showCommand({ name: "events", options: ["--follow", "--last", String(EVENTS_MAX)], onHome: true });
  view.show(heading("Events", `The last ${EVENTS_MAX}, newest first`, filter), list.content);
}
