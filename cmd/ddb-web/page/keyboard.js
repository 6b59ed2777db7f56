// Keyboard shortcuts.
import { go, href, reload } from "./route.js";
import { dialog } from "./ui/dialog.js";
import { focusIn, h } from "./ui/dom.js";

/** @import { Section } from "./sidebar.js" */

/** @param {Section[]} sections */
export function showShortcuts(sections) {
  const rows = [
    ["/", "Find a table"],
    ...sections.map(({ key, title }) => [`g ${key}`, `Go to ${title}`]),
    ["j k", "Next and previous row; Enter opens it"],
    ["[ ]", "Previous and next page"],
    ["n", "New table or item"],
    ["r", "Read this view again"],
    ["y", "Copy the command"],
    ["Ctrl Enter", "Run, or save"],
    ["Shift Enter", "New line in a string"],
    ["Esc", "Leave a field, or close a dialog"],
  ];
  dialog(
    "Keyboard shortcuts",
    h(
      "dl",
      { class: "facts" },
      rows.map(([keys, text]) => [
        h(
          "dt",
          {},
          keys.split(" ").map((key) => h("kbd", {}, key)),
        ),
        h("dd", {}, text),
      ]),
    ),
  );
}

/** @param {string} selector @param {number} step */
export function moveFocus(selector, step) {
  const all = /** @type {HTMLElement[]} */ ([...document.querySelectorAll(selector)]);
  all[Math.max(0, all.findIndex((element) => element === document.activeElement) + step)]?.focus();
}

/** @param {string} selector */
const click = (selector) => /** @type {HTMLElement | null} */ (document.querySelector(selector))?.click();

/** @param {Section[]} sections */
export function listenToKeys(sections) {
  /** @type {Record<string, (() => void) | undefined>} */
  const actions = {
    "/": () => focusIn(document, "aside input"),
    "?": () => showShortcuts(sections),
    "[": () => click("main [rel=prev]"),
    "]": () => click("main [rel=next]"),
    j: () => moveFocus("main .open", 1),
    k: () => moveFocus("main .open", -1),
    n: () => click("main [data-new]"),
    r: reload,
    y: () => click("footer button"),
  };
  for (const { key, path } of sections) actions[`g ${key}`] = () => go(href([path]));
  let prefix = "";
  addEventListener("keydown", (event) => {
    // Some keyboards need AltGr, which looks like Ctrl and Alt, for the brackets.
    if (event.metaKey || event.ctrlKey !== event.altKey || document.querySelector("dialog")) return;
    if (event.key === "Escape") focusIn(document, "main");
    if (document.activeElement?.matches("input, textarea, select")) return;
    const action = actions[prefix + event.key];
    prefix = event.key === "g" ? "g " : "";
    if (!action) return;
    event.preventDefault();
    action();
  });
}
