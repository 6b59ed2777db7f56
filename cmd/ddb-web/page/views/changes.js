// The changes of a table as they happen, from `ddb tail`.
import { call } from "../api.js";
import { clip, dateTime, timeOfDay, words } from "../core/format.js";
import { keyTexts, keysOf } from "../core/schema.js";
import { go, itemHref, reload, tableHref } from "../route.js";
import { button, segments } from "../ui/controls.js";
import { ask } from "../ui/dialog.js";
import { div, h, span } from "../ui/dom.js";
import { liveList } from "../ui/live.js";
import { badge, emptyState, notice } from "../ui/messages.js";
import { diffList, keyPairs } from "../ui/values.js";

const BOTH_IMAGES = "NEW_AND_OLD_IMAGES";
const TONES = /** @type {const} */ ({ INSERT: "good", MODIFY: "warn", REMOVE: "bad" });

/** @param {Table} table @param {StreamRecord} record */
function changeRow(table, { eventName, userIdentity, dynamodb }) {
  const { ApproximateCreationDateTime: time, Keys, OldImage = Keys, NewImage = Keys } = dynamodb;
  const texts = keyTexts(table, Keys);
  const key = keyPairs(keysOf(table).map(({ name }, i) => [name, clip(texts[i], 200)]));
  const isRemoved = eventName === "REMOVE";
  return h(
    "li",
    {},
    h("time", { class: "muted", title: dateTime(time) }, timeOfDay(time)),
    span("", badge(isRemoved && userIdentity ? "Expire" : words(eventName), TONES[eventName])),
    div("mono", isRemoved ? key : h("a", { class: "open", href: itemHref(table, Keys) }, key)),
    diffList(OldImage, NewImage),
  );
}

/** @param {View} view @param {string} table */
function askForStream(view, table) {
  ask(view, {
    title: "Turn the stream on?",
    text: "The stream keeps the old and the new version of each changed item for 24 hours. It stays on when you leave this page.",
    verb: "Turn on",
    command: () => ({ name: "tail", operands: [table], options: ["--enable"] }),
    run: () =>
      call("UpdateTable", {
        TableName: table,
        StreamSpecification: { StreamEnabled: true, StreamViewType: BOTH_IMAGES },
      }).then(reload),
  });
}

/** @param {View} view @param {Table} table */
export function changesView(view, table) {
  const { TableName: name, StreamSpecification: stream } = table;
  const from = view.params.get("from") === "start" && "start";
  view.showCommand({ name: "tail", operands: [name], options: from ? ["--from", from] : [] });
  if (!stream?.StreamEnabled) {
    return emptyState(
      "pulse",
      "The table has no stream",
      "With a stream, this view shows each change of an item as it happens.",
      !view.session.read_only && button("Turn the stream on", () => askForStream(view, name), "primary"),
    );
  }
  const rows = h("ol", { class: "card changes", "aria-label": "Changes" });
  const live = liveList(view, {
    feed: "tail",
    query: { table: name, from },
    noun: "change",
    rowsMax: 100,
    rows,
    frame: rows,
    empty: emptyState("pulse", "Waiting for changes", "Write to the table, and the difference appears here."),
    timeOf: (/** @type {StreamRecord} */ record) => record.dynamodb.ApproximateCreationDateTime,
    row: (line) => changeRow(table, JSON.parse(line)),
  });
  const starts = ["From now", "Last 24 hours"];
  const start = segments("Start", starts, starts[from ? 1 : 0], () =>
    go(tableHref(name, "changes", { from: !from && "start" })),
  );
  return [
    div("row", start, div("row grow", live.status), live.buttons),
    stream.StreamViewType !== BOTH_IMAGES &&
      notice(
        "plain",
        `The stream is of the type ${stream.StreamViewType}`,
        h("p", {}, `Differences need ${BOTH_IMAGES}. This list shows all that the stream has of each item.`),
      ),
    live.content,
  ];
}
