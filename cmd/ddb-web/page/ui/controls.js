// Buttons, fields and forms.
import { messageOf } from "../core/format.js";
import { TYPE_NAMES } from "../core/value.js";
import { div, h, span } from "./dom.js";
import { icon } from "./icons.js";
import { showError, toast } from "./messages.js";

/** @import { Attributes } from "./dom.js" */

/** The second click of a double click must not write again, or hit the row that has moved under the pointer.
 * @param {() => unknown} action @returns {(event: MouseEvent) => unknown} */
const once =
  (action = () => {}) =>
  (event) =>
    event.detail > 1 ? event.preventDefault() : action();

/** @param {Child} label @param {() => unknown} onclick */
export const button = (label, onclick, kind = "") =>
  h("button", { type: "button", class: `button ${kind}`, onclick: once(onclick) }, label);

/** @param {string} label */
export const submitButton = (label, kind = "primary") =>
  h("button", { class: `button ${kind}`, name: "send", onclick: once() }, label);

/** @param {import("./icons.js").Icon} name @param {string} label @param {() => unknown} onclick */
export function iconButton(name, label, onclick) {
  return h(
    "button",
    { type: "button", class: "button quiet square", title: label, "aria-label": label, onclick: once(onclick) },
    icon(name),
  );
}

/** A link that looks like a button.  Without a target it is disabled.
 * @param {Child} label @param {string | false | undefined} href @param {Attributes} attributes */
export function linkButton(label, href, attributes = {}) {
  return h("a", { class: "button", href: href || undefined, "aria-disabled": !href && "true", ...attributes }, label);
}

/** @param {Attributes} attributes */
export const input = (attributes = {}) =>
  h("input", { autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...attributes });

/** For the name of a table, an index or a backup. */
export function nameInput(value = "") {
  return input({
    value,
    required: true,
    pattern: "[A-Za-z0-9_.\\-]{3,255}",
    title: "3 to 255 letters, digits, _ . or -",
  });
}

/** @param {Record<string, string> | string[][]} choices  values and their labels
 * @param {string} chosen
 * @param {Attributes} attributes */
export function select(choices, chosen, attributes = {}) {
  const pairs = Array.isArray(choices) ? choices : Object.entries(choices);
  return h(
    "select",
    attributes,
    pairs.map(([value, label]) => h("option", { value, selected: value === chosen }, label)),
  );
}

/** @param {Type[]} types @param {Type} chosen @param {Attributes} attributes */
export function typeSelect(types, chosen, attributes = {}) {
  const element = select(
    types.map((type) => [type, TYPE_NAMES[type]]),
    chosen,
    { "aria-label": "Type", ...attributes },
  );
  return /** @type {HTMLSelectElement & {value: Type}} */ (element);
}

/** @param {Child} label @param {Child[]} controls */
export const field = (label, ...controls) =>
  h("label", { class: "field" }, span("label", label), span("row tight", controls));

/** @param {string} label @param {HTMLInputElement} box */
export const checkField = (label, box) => h("label", { class: "check" }, box, label);

/** One of a few choices, side by side.
 * @param {string} name
 * @param {string[]} labels
 * @param {string} chosen
 * @param {(label: string) => boolean | void} choose  false refuses */
export function segments(name, labels, chosen, choose) {
  const buttons = labels.map((label) =>
    button(label, () => {
      if (label === chosen || choose(label) === false) return;
      chosen = label;
      mark();
    }),
  );
  const mark = () =>
    buttons.forEach((element, i) => element.setAttribute("aria-pressed", String(labels[i] === chosen)));
  mark();
  return h("div", { class: "segments", role: "group", "aria-label": name }, buttons);
}

/** A form that runs one action at a time, and shows its error.  Ctrl-Enter submits it from a text area, too.
 * @param {() => unknown} action @param {(errors: HTMLElement) => Child} content */
export function form(action, content, classes = "stack") {
  const errors = div();
  const element = h("form", { class: classes }, content(errors));
  element.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey || event.repeat)) return;
    event.preventDefault();
    if (!event.repeat) element.requestSubmit();
  });
  element.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (element.hasAttribute("aria-busy")) return;
    element.setAttribute("aria-busy", "true");
    showError(errors);
    try {
      await action();
    } catch (error) {
      if (element.isConnected) showError(errors, error);
      else toast(messageOf(error), "bad");
    }
    element.removeAttribute("aria-busy");
  });
  return element;
}
