// Shows items, and their differences.
import { differences } from "../core/diff.js";
import { fromItem, toText } from "../core/draft.js";
import { clip, count, figure } from "../core/format.js";
import { pathText } from "../core/path.js";
import { keyTexts, keysOf } from "../core/schema.js";
import { TYPE_NAMES, attribute, namesOf, preview, typeOf } from "../core/value.js";
import { itemHref } from "../route.js";
import { dialog } from "./dialog.js";
import { div, h, span } from "./dom.js";
import { grid, keyLabels } from "./layout.js";

const COLUMNS_MAX = 40;
const CELL_LENGTH = 100;
const DIFFERENCES_MAX = 30;
const DIFFERENCE_LENGTH = 240;
const CONTEXT_LENGTH = 40;

/** A string has quotes only if it could be taken for something else.
 * @param {Value | undefined} value */
function cell(value) {
  if (!value) return "";
  const isPlain = value.S && !/^\s|\s$|\p{Cc}|^(true|false|null|-?[\d.]+)$|^[[{"]/u.test(value.S);
  const text = value.S && isPlain ? clip(value.S, CELL_LENGTH) : preview(value, CELL_LENGTH);
  return h("span", { "data-type": typeOf(value), title: `${TYPE_NAMES[typeOf(value)]}: ${text}` }, text);
}

/** An item with its whole key opens in the editor.  Another one, which PartiQL has projected, opens as JSON.
 * @param {Table | undefined} table @param {Item} item @param {Child} label */
function opener(table, item, label) {
  if (table && keyTexts(table, item).every(Boolean))
    return h("a", { class: "open", href: itemHref(table, item) }, label);
  return h(
    "button",
    { class: "open", onclick: () => dialog("Result", h("pre", {}, toText(fromItem(item)))) },
    label || "…",
  );
}

/** @param {Item[]} items @param {Table | undefined} table */
export function itemGrid(items, table, index = "") {
  const present = namesOf(...items).sort();
  const keys = table ? [...keysOf(table, index), ...keysOf(table)].filter((key) => present.includes(key.name)) : [];
  const names = [...new Set([...keys.map((key) => key.name), ...present])].slice(0, COLUMNS_MAX);
  const columns = names.map((name, i) => {
    const key = keys.find((other) => other.name === name);
    const isNumeric = i > 0 && items.every((item) => typeOf(attribute(item, name) ?? { N: "" }) === "N");
    return /** @type {import("./layout.js").Column} */ ([
      key ? keyLabels([key]) : clip(name, CELL_LENGTH),
      isNumeric ? "number" : "",
    ]);
  });
  const rows = items.map((item) => {
    const [first, ...rest] = names.map((name) => cell(attribute(item, name)));
    return [opener(table, item, first), ...rest];
  });
  const omitted = present.length - names.length;
  return [
    grid(columns, rows, "items"),
    omitted > 0 && h("p", { class: "muted" }, `Open an item to see ${count(omitted, "more attribute")}.`),
  ];
}

/** What a page has cost.
 * @param {Page} page @param {number} ms @param {Child[]} actions */
export function pageSummary({ Items = [], ScannedCount, ConsumedCapacity }, ms, ...actions) {
  const units = ConsumedCapacity?.CapacityUnits;
  return div(
    "row",
    h(
      "div",
      { class: "summary grow", role: "status" },
      h("strong", {}, count(Items.length, "item")),
      ScannedCount !== undefined && span("", `${figure(ScannedCount)} read`),
      units !== undefined && span("", count(units, "capacity unit")),
      span("", `${Math.round(ms)} ms`),
    ),
    actions,
  );
}

/** Two long strings are shown from shortly before the place where they differ.
 * @param {Value | undefined} value @param {Value | undefined} other */
function excerpt(value, other) {
  if (!value?.S || !other?.S) return value && preview(value, DIFFERENCE_LENGTH);
  let same = 0;
  while (same < value.S.length && value.S[same] === other.S[same]) same++;
  return preview(
    same > 3 * CONTEXT_LENGTH ? { S: `…${value.S.slice(same - CONTEXT_LENGTH)}` } : value,
    DIFFERENCE_LENGTH,
  );
}

/** @param {Item} older @param {Item} newer */
export function diffList(older, newer) {
  const all = differences(older, newer);
  const lines = all
    .slice(0, DIFFERENCES_MAX)
    .map(({ path, before, after }) => [
      h("dt", {}, clip(pathText(path), DIFFERENCE_LENGTH)),
      h(
        "dd",
        {},
        before && h("del", {}, excerpt(before, after)),
        before && after && span("muted", "→"),
        after && h("ins", {}, excerpt(after, before)),
      ),
    ]);
  const omitted = all.length - lines.length;
  return h(
    "dl",
    { class: "diff" },
    lines,
    omitted > 0 && [h("dt", {}, "…"), h("dd", { class: "muted" }, count(omitted, "more difference"))],
  );
}

/** @param {[string, string][]} key  names and values */
export const keyPairs = (key) => key.map(([name, text]) => span("pair", span("muted", `${name} `), text, " "));
