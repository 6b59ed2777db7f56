// Headings, cards and grids.
import { TYPE_NAMES } from "../core/value.js";
import { div, h, span } from "./dom.js";
import { statusBadge } from "./messages.js";

/** @param {string} title @param {Child} subtitle @param {Child[]} actions */
export const heading = (title, subtitle, ...actions) =>
  h("header", { class: "row heading" }, h("h1", {}, title), div("row muted grow", subtitle), actions);

/** @param {string} title @param {Child} actions @param {Child[]} content */
export function card(title, actions, ...content) {
  return h(
    "section",
    { class: "card", "aria-label": title },
    h("header", { class: "row" }, h("h2", { class: "grow" }, title), actions),
    content,
  );
}

/** @param {string} status @param {Child} text @param {Child} action */
export const setting = (status, text, action) => div("row pad", statusBadge(status), span("grow", text), action);

/** @param {Record<string, Child>} pairs  those without a value are left out */
export function facts(pairs) {
  return h(
    "dl",
    { class: "facts" },
    Object.entries(pairs).map(([name, value]) => value && [h("dt", {}, name), h("dd", {}, value)]),
  );
}

/** @param {KeyAttribute[]} keys */
export function keyLabels(keys) {
  return keys.map((key) => span("key", key.name, h("abbr", { title: TYPE_NAMES[key.type] }, key.type)));
}

/** @typedef {[title: Child, classes?: string]} Column */

/** @param {Column[]} columns @param {Child[]} cells */
export const gridRow = (columns, cells) =>
  h(
    "tr",
    {},
    columns.map(([, classes], i) => h("td", { class: classes }, cells[i])),
  );

/** A click on a row follows its link of the class "open".
 * @param {MouseEvent} event */
function openRow({ target }) {
  if (!(target instanceof Element) || target.closest("a, button") || getSelection()?.isCollapsed === false) return;
  const link = target.closest("tr")?.querySelector(".open");
  if (link instanceof HTMLElement) link.click();
}

/** @param {Column[]} columns @param {Child[][] | HTMLTableSectionElement} rows */
export function grid(columns, rows, classes = "") {
  const head = h(
    "thead",
    {},
    h(
      "tr",
      {},
      columns.map(([title, kind]) => h("th", { class: kind, scope: "col" }, title)),
    ),
  );
  const body = Array.isArray(rows)
    ? h(
        "tbody",
        {},
        rows.map((cells) => gridRow(columns, cells)),
      )
    : rows;
  return div(`grid ${classes}`, h("table", { onclick: openRow }, head, body));
}
