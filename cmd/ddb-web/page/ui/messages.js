// Errors, notices, empty states and badges.
import { ApiError } from "../api.js";
import { messageOf, words } from "../core/format.js";
import { div, h, span, update } from "./dom.js";
import { icon } from "./icons.js";

/** @typedef {"good" | "warn" | "bad" | "plain"} Tone */

const TOAST_MS = 4000;

/** For some types of errors: a title, and what to do. */
const EXPLANATIONS = new Map([
  [
    "AccessDeniedException",
    ["A policy does not allow this", "Start ddb web with another key, or ask for the permission."],
  ],
  ["UnrecognizedClientException", ["The server does not know this key", "Start ddb web with another key."]],
  ["ResourceNotFoundException", ["Not found", "The table may have been dropped, or belong to another key or region."]],
  [
    "ProvisionedThroughputExceededException",
    ["The request was throttled", "Try again, or raise the table's capacity."],
  ],
  ["UnknownOperationException", ["This server lacks the feature"]],
  ["ValidationException", ["The server has refused the request"]],
  ["Unreachable", ["The endpoint does not answer"]],
  ["ReadOnly", ["This page is read-only"]],
  ["Stopped", ["ddb web has stopped"]],
]);

/** The messages of ddb have commands in backquotes.
 * @param {string} text */
export const withCode = (text = "") =>
  text.split(/`([^`]+)`/).map((part, i) => (i % 2 === 1 ? h("code", {}, part) : part));

/** @param {Tone} tone @param {Child} title @param {Child[]} content */
export function notice(tone, title, ...content) {
  return h(
    "div",
    { class: `notice ${tone}`, role: tone === "bad" ? "alert" : "status" },
    icon(tone === "good" ? "check" : "alert"),
    div("", h("strong", {}, title), content),
  );
}

/** @param {unknown} error */
export function errorNotice(error) {
  if (!(error instanceof ApiError)) return notice("bad", messageOf(error));
  const [title, advice] = EXPLANATIONS.get(error.type) ?? [error.type];
  return notice("bad", title, h("p", {}, error.message), advice && h("p", { class: "muted" }, advice));
}

/** @param {Element} place @param {unknown} [error]  none empties the place */
export const showError = (place, error) => update(place, error !== undefined && errorNotice(error));

/** A part of a view that loads, and may fail, by itself.
 * @param {Promise<Child>} content */
export function later(content, classes = "") {
  const place = div(`stack ${classes}`, div("loading", "Loading…"));
  content.then(
    (children) => update(place, children),
    (error) => showError(place, error),
  );
  return place;
}

/** @param {import("./icons.js").Icon} name @param {string} title @param {Child} text @param {Child[]} actions */
export const emptyState = (name, title, text, ...actions) =>
  div("empty", icon(name), h("h2", {}, title), h("p", {}, text), div("row", actions));

/** @param {string} text @param {Tone} tone */
export const badge = (text, tone = "plain") => span(`badge ${tone}`, text);

/** @param {string} status  of a table, an index, a backup or a setting */
export function statusBadge(status) {
  if (["ACTIVE", "AVAILABLE", "ENABLED"].includes(status)) return badge(words(status), "good");
  return badge(words(status), status === "DISABLED" ? "plain" : "warn");
}

/** @param {string} text @param {Tone} tone */
export function toast(text, tone = "good") {
  const element = div(`toast ${tone}`, icon(tone === "good" ? "check" : "alert"), text);
  document.getElementById("toasts")?.replaceChildren(element);
  setTimeout(() => element.remove(), tone === "good" ? TOAST_MS : 4 * TOAST_MS);
}
