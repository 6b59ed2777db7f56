// The item editor: one draft, shown as a form or as DynamoDB JSON.
import { DraftError, fromItem, fromText, toItem, toText } from "../core/draft.js";
import { fromPasted } from "../core/plain.js";
import { button, segments } from "./controls.js";
import { div, fill, h } from "./dom.js";
import { notice, showError } from "./messages.js";
import { Tree } from "./tree.js";

export class Editor {
  #draft = fromItem({});
  #errors = div();
  #offer = div();
  #text = h("textarea", { class: "code", rows: 20, spellcheck: "false", "aria-label": "Item as DynamoDB JSON" });
  /** @type {Tree | undefined} */
  #tree;
  #isJson = false;
  element = div("stack");
  switcher = segments("Editor", ["Form", "JSON"], "Form", (label) => this.#switchTo(label === "JSON"));

  /** @param {KeyAttribute[]} keys @param {boolean} readOnly */
  constructor(keys, readOnly) {
    this.keys = keys;
    this.#text.readOnly = readOnly;
    this.#text.addEventListener("input", () => this.#offerConversion());
  }

  /** @param {Item} item */
  load(item) {
    this.#draft = fromItem(
      item,
      this.keys.map((key) => key.name),
    );
    this.#render();
  }

  /** Throws what is wrong with the draft. */
  read() {
    return toItem(this.#current());
  }

  /** Move the focus to the value that an error of read is about.
   * @param {unknown} error */
  pointAt(error) {
    if (error instanceof DraftError && error.draft) this.#tree?.focus(error.draft);
  }

  /** Plain JSON has lost types, so it is converted only when the user says so. */
  #offerConversion() {
    const pasted = fromPasted(this.#text.value);
    if (!pasted) return void fill(this.#offer);
    const convert = () => {
      this.#draft = pasted.draft;
      this.#render();
      this.#text.focus();
      this.#text.dispatchEvent(new Event("input", { bubbles: true }));
    };
    const title = pasted.isPlain
      ? "This is plain JSON. It has no sets or binaries, only lists and strings."
      : "This is an answer of GetItem.";
    fill(this.#offer, notice("plain", title, div("row", button("Convert to DynamoDB JSON", convert))));
  }

  #current() {
    const invalid = /** @type {HTMLInputElement | null} */ (this.element.querySelector(":invalid"));
    if (invalid) throw new Error(invalid.validationMessage);
    return this.#isJson ? fromText(this.#text.value) : this.#draft;
  }

  /** @param {boolean} isJson */
  #switchTo(isJson) {
    try {
      this.#draft = this.#current();
    } catch (error) {
      showError(this.#errors, error);
      return false;
    }
    this.#isJson = isJson;
    this.#render();
    return true;
  }

  #render() {
    this.#tree = this.#isJson ? undefined : new Tree(this.#draft, this.keys, this.#text.readOnly);
    this.#text.value = this.#isJson ? toText(this.#draft) : "";
    fill(this.element, fill(this.#errors), fill(this.#offer), this.#tree?.element ?? this.#text);
  }
}
