// Makes elements.  A string always becomes a text node, so no name or value can be markup.

/** A function is the listener of the event that its name gives: onclick.  False and undefined leave an attribute out.
 * @typedef {Record<string, string | number | boolean | undefined | ((event: any) => unknown)>} Attributes */

/** @param {Child} child @returns {(Node | string)[]} */
const flatten = (child) => (Array.isArray(child) ? child.flatMap(flatten) : child ? [child] : []);

/** Replace the children.
 * @template {Element} E @param {E} element @param {Child[]} children */
export function fill(element, ...children) {
  element.replaceChildren(...flatten(children));
  return element;
}

/** As fill, but children that would look the same stay, with their focus and selection.
 * @param {Element} element @param {Child[]} children */
export function update(element, ...children) {
  const next = fill(/** @type {Element} */ (element.cloneNode()), children);
  if (!next.isEqualNode(element)) element.replaceChildren(...next.childNodes);
}

/** @template {Element} E @param {E} element @param {Attributes} attributes @param {Child[]} children */
function build(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name.slice(2), value);
    else if (value !== undefined && value !== false) element.setAttribute(name, value === true ? "" : String(value));
  }
  return fill(element, children);
}

/** @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes
 * @param {Child[]} children */
export const h = (tag, attributes = {}, ...children) => build(document.createElement(tag), attributes, children);

/** @template {keyof SVGElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes
 * @param {Child[]} children */
export const svg = (tag, attributes, ...children) =>
  build(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

/** @param {string} classes @param {Child[]} children */
export const div = (classes = "", ...children) => h("div", { class: classes || undefined }, children);

/** @param {string} classes @param {Child[]} children */
export const span = (classes = "", ...children) => h("span", { class: classes || undefined }, children);

/** @param {ParentNode | null | undefined} parent @param {string} selector */
export function focusIn(parent, selector) {
  const element = parent?.querySelector(selector);
  if (element instanceof HTMLElement) element.focus();
}
