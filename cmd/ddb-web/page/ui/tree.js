// The form of the item editor: a row for each value.  A field writes to its draft only when the user types in it.
import { blank, hasChildren } from "../core/draft.js";
import { clip, count, figure } from "../core/format.js";
import { MEMBER_TYPES, TYPE_NAMES } from "../core/value.js";
import { button, iconButton, input, select, typeSelect } from "./controls.js";
import { div, fill, focusIn, h, span } from "./dom.js";
import { icon } from "./icons.js";

/** @import { Draft } from "../core/draft.js" */

const TYPES = /** @type {Type[]} */ (Object.keys(TYPE_NAMES));
const ROWS_AT_ONCE = 100; // of one map, list or set
const ROWS_OPEN_MAX = 150; // beyond so many rows, values begin collapsed
const LENGTH_AT_ONCE = 20000; // a browser takes long to lay out a longer text
const INDENT_MAX = 12;

/** @param {Type} type */
const childNoun = (type) => (type === "M" ? "attribute" : type === "L" ? "element" : "member");

/** A browser changes line ends in a field, and hides control characters.  So such a text is edited as a JSON string.
 * @param {HTMLInputElement | HTMLTextAreaElement} field @param {string} text @param {(text: string) => void} store */
function bind(field, text, store) {
  const isEscaped = /\p{Cc}/u.test(field instanceof HTMLTextAreaElement ? text.replace(/[\n\t]/g, "") : text);
  field.value = isEscaped ? JSON.stringify(text) : text;
  field.addEventListener("input", () => {
    try {
      const value = isEscaped ? JSON.parse(field.value) : field.value;
      if (typeof value !== "string") throw new TypeError();
      store(value);
      field.setCustomValidity("");
    } catch {
      field.setCustomValidity('This text has control characters, so write it as a JSON string, such as "a\\r\\nb".');
    }
  });
  // Nobody sees a line end behind a single line.
  field.onkeydown = (event) => {
    if (event.key !== "Enter" || event.shiftKey || event.isComposing || field.value.includes("\n")) return;
    event.preventDefault();
    field.form?.requestSubmit();
  };
  return [field, isEscaped && span("hint", "JSON string")];
}

/** Adding and removing count as input, too.
 * @param {Element | null} element */
const announce = (element) => element?.dispatchEvent(new Event("input", { bubbles: true }));

export class Tree {
  /** @param {Draft} root @param {KeyAttribute[]} keys @param {boolean} readOnly */
  constructor(root, keys, readOnly) {
    this.readOnly = readOnly;
    this.keys = new Map(
      keys.map((key) => [root.children.find(({ name, type }) => name === key.name && type === key.type), key]),
    );
    /** @type {WeakMap<Draft, HTMLElement>} */
    this.rows = new WeakMap();
    this.rowCount = 0;
    this.element = div("tree");
    fill(
      this.element,
      div("entry head", span("", "Attribute"), span("", "Type"), span("", "Value")),
      this.#children(root, 0),
    );
  }

  /** @param {Draft} draft */
  focus(draft) {
    focusIn(this.rows.get(draft), draft.name ? ".value > *" : "input, .value > *");
  }

  /** @param {Draft} parent @param {number} depth @returns {HTMLElement} */
  #children(parent, depth) {
    const list = div("entries");
    const actions = div("row more");
    const waiting = [...parent.children];
    const showMore = () => {
      const next = waiting.splice(0, ROWS_AT_ONCE);
      this.rowCount += next.length;
      list.append(...next.map((child) => this.#entry(child, parent, depth)));
      more.textContent = `Show more (${figure(waiting.length)} left)`;
      added.style.counterIncrement = `position ${waiting.length}`;
      more.hidden = waiting.length === 0;
    };
    const more = button("", showMore, "quiet");
    const added = div("entries");
    const add = () => {
      const child = blank(MEMBER_TYPES[parent.type] ?? "S");
      parent.children.push(child);
      added.append(this.#entry(child, parent, depth));
      this.focus(child);
      announce(added);
    };
    showMore();
    fill(actions, !this.readOnly && button([icon("plus"), `Add ${childNoun(parent.type)}`], add, "quiet"), more);
    const element = div("children", list, added, actions);
    element.style.setProperty("--depth", String(Math.min(depth, INDENT_MAX)));
    return element;
  }

  /** @param {Draft} draft @param {Draft} parent */
  #name(draft, parent) {
    const key = this.keys.get(draft);
    if (key) return [span("fixed", draft.name), span("hint", key.sort ? "sort key" : "partition key")];
    if (parent.type !== "M") return span(parent.type === "L" ? "fixed position" : "fixed bullet");
    return bind(
      input({ "aria-label": "Name", placeholder: "name", readonly: this.readOnly }),
      draft.name,
      (text) => (draft.name = text),
    );
  }

  /** @param {Draft} draft @param {Type} type @returns {Child} */
  #scalar(draft, type) {
    const attributes = { "aria-label": draft.name ? `Value of ${clip(draft.name, 100)}` : "Value", "data-type": type };
    if (type === "NULL") return h("span", { class: "fixed", "data-type": type }, "null");
    if (type === "BOOL") {
      const choice = select({ false: "false", true: "true" }, draft.text, { ...attributes, disabled: this.readOnly });
      choice.addEventListener("input", () => (draft.text = choice.value));
      return choice;
    }
    const placeholder =
      type === "B" ? "base64" : type === "N" ? "number" : this.keys.has(draft) ? "required" : "empty string";
    const options = { ...attributes, placeholder, readonly: this.readOnly, spellcheck: "false" };
    const rows = Math.min(8, Math.max(draft.text.split("\n", 8).length, Math.ceil(draft.text.length / 80)));
    const edit = () =>
      bind(
        type === "N" || this.keys.has(draft) ? input(options) : h("textarea", { ...options, rows }),
        draft.text,
        (text) => (draft.text = text),
      );
    if (draft.text.length <= LENGTH_AT_ONCE) return edit();
    const place = span("row tight grow");
    const reveal = button(
      `Show all ${count(draft.text.length, "character")}`,
      () => focusIn(fill(place, edit()), "textarea"),
      "quiet",
    );
    return fill(place, span("fixed", clip(draft.text, 40)), reveal);
  }

  /** @param {Draft} draft @param {Draft} parent @param {number} depth */
  #entry(draft, parent, depth) {
    const memberType = MEMBER_TYPES[parent.type];
    const isKey = this.keys.has(draft);
    const [value, nested, element] = [div("value"), div(), div()];
    const size = span("fixed muted");
    const showSize = () => (size.textContent = count(draft.children.length, childNoun(draft.type)));
    const setOpen = (/** @type {boolean} */ isOpen) => {
      toggle.setAttribute("aria-expanded", String(isOpen));
      fill(nested, isOpen && this.#children(draft, depth + 1));
    };
    const toggle = iconButton("chevron", "Show or hide the content", () => setOpen(!nested.firstChild));
    const showValue = (/** @type {boolean} */ isOpen) => {
      const type = memberType ?? draft.type;
      toggle.disabled = !hasChildren(type);
      showSize();
      fill(value, hasChildren(type) ? size : this.#scalar(draft, type));
      setOpen(isOpen && hasChildren(type));
    };
    const type = memberType ? undefined : typeSelect(TYPES, draft.type, { disabled: isKey || this.readOnly });
    type?.addEventListener("input", () => {
      draft.type = type.value;
      showValue(true);
    });
    const remove = () => {
      const list = element.closest(".children");
      parent.children.splice(parent.children.indexOf(draft), 1);
      element.remove();
      focusIn(list, ":scope > .more button");
      announce(list);
    };
    const row = div(
      "entry",
      div("name", toggle, this.#name(draft, parent)),
      type ?? span(),
      value,
      !isKey && !this.readOnly && iconButton("close", `Remove ${clip(draft.name, 100)}`.trim(), remove),
    );
    nested.addEventListener("input", showSize);
    this.rows.set(draft, row);
    showValue(this.rowCount < ROWS_OPEN_MAX);
    return fill(element, row, nested);
  }
}
