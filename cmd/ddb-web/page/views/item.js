// One item in the editor: saving, deleting, and what others have changed meanwhile.
import { call, isError } from "../api.js";
import { merge } from "../core/diff.js";
import { keyFromTexts, keyOf, keyTexts, keysOf } from "../core/schema.js";
import { rawCommand } from "../core/shell.js";
import { equalItems } from "../core/value.js";
import {
  checkedUpdate,
  deleteCommand,
  deleteRequest,
  getCommand,
  getRequest,
  putCommand,
  putRequest,
  updateRequest,
} from "../core/write.js";
import { go, itemHref, remember, tableHref } from "../route.js";
import { button, form, linkButton, submitButton } from "../ui/controls.js";
import { ask } from "../ui/dialog.js";
import { div, fill, h, span, update } from "../ui/dom.js";
import { Editor } from "../ui/editor.js";
import { icon } from "../ui/icons.js";
import { card } from "../ui/layout.js";
import { badge, emptyState, notice, toast } from "../ui/messages.js";
import { diffList, keyPairs } from "../ui/values.js";
import { lastSearchHref } from "./items.js";

const REVIEW_MS = 150; // after the last keystroke
const CONDITION_FAILED = "ConditionalCheckFailedException";

/** @param {Table} table @param {Item} key @param {AbortSignal} [signal] */
const getItem = async (table, key, signal) => (await call("GetItem", getRequest(table, key), signal)).Item;

class ItemForm {
  /** The item as it was read; undefined if it is new.
   * @type {Item | undefined} */
  #stored;
  #isTouched = false;
  #title = h("h2", { class: "grow" });
  #state = span();
  #actions = div("row");
  #conflict = div();
  #changes = div("stack");
  #saveButton = submitButton("Save");

  /** @param {View} view @param {Table} table @param {Item | undefined} stored @param {Item} shown */
  constructor(view, table, stored, shown) {
    const readOnly = view.session.read_only;
    const back = linkButton(icon("back"), lastSearchHref(table.TableName), {
      class: "button square",
      title: "Back to the results",
    });
    let timer = 0;
    this.view = view;
    this.table = table;
    this.editor = new Editor(keysOf(table), readOnly);
    this.element = form(
      () => readOnly || this.#save(),
      (errors) => [
        div(
          "stack toolbar",
          div(
            "row",
            back,
            this.#title,
            this.#state,
            this.editor.switcher,
            !readOnly && [this.#actions, this.#saveButton],
          ),
          errors,
        ),
        this.#conflict,
        this.editor.element,
        this.#changes,
      ],
    );
    this.element.addEventListener("input", () => {
      this.#isTouched = true;
      clearTimeout(timer);
      timer = setTimeout(() => this.#review(), REVIEW_MS);
    });
    view.isDirty = () => {
      const edited = this.#isTouched && this.#validItem();
      return this.#isTouched && !(edited && this.#stored && equalItems(edited, this.#stored));
    };
    this.#load(stored, shown);
  }

  /** @param {Item | undefined} stored @param {Item} shown */
  #load(stored, shown, isTouched = false) {
    const { table } = this;
    const key = keyTexts(table, shown);
    this.#stored = stored;
    this.#isTouched = isTouched;
    this.editor.load(shown);
    fill(this.#conflict);
    fill(this.#title, stored ? span("mono", keyPairs(keysOf(table).map(({ name }, i) => [name, key[i]]))) : "New item");
    fill(
      this.#actions,
      stored && [
        linkButton("Duplicate", tableHref(table.TableName, "new", { key })),
        button("Delete", () => this.#askToDelete(stored), "danger"),
      ],
    );
    this.#review();
  }

  #validItem() {
    try {
      const item = this.editor.read();
      keyOf(this.table, item);
      return item;
    } catch {
      return undefined;
    }
  }

  /** The stored item that a save of this one would change.  Undefined: the save would create an item.
   * @param {Item} item */
  #replaced(item) {
    return this.#stored && equalItems(keyOf(this.table, item), keyOf(this.table, this.#stored))
      ? this.#stored
      : undefined;
  }

  /** Show what a save would do. */
  #review() {
    const { table, view } = this;
    const item = this.#validItem();
    const old = item ? this.#replaced(item) : this.#stored;
    const isCopy = Boolean(this.#stored && !old);
    const isChanged = old && item && !equalItems(old, item);
    update(this.#saveButton, isCopy ? "Save as a new item" : "Save");
    update(this.#state, view.isDirty?.() && badge("Not saved", "warn"));
    update(
      this.#changes,
      isCopy &&
        notice("warn", "A changed key makes another item", h("p", {}, "The item with the old key stays as it is.")),
      isChanged &&
        card(
          "Unsaved changes",
          button("Discard", () => this.#stored && this.#load(this.#stored, this.#stored), "quiet"),
          div("pad", diffList(old, item)),
        ),
    );
    if (isChanged) view.showCommand(rawCommand("UpdateItem", updateRequest(table, old, item)));
    else view.showCommand(old ? getCommand(table, keyTexts(table, old)) : putCommand(table, item));
  }

  async #save() {
    let item;
    try {
      item = this.editor.read();
    } catch (error) {
      this.editor.pointAt(error);
      throw error;
    }
    const old = this.#replaced(item);
    // The saved item replaces the draft, so nothing may be typed meanwhile.
    this.editor.element.inert = true;
    this.#saveButton.focus();
    try {
      await (old ? this.#update(old, item) : this.#create(item));
    } finally {
      this.editor.element.inert = false;
    }
  }

  /** @param {Item} item */
  async #create(item) {
    keyOf(this.table, item); // throws if a key attribute is missing
    await call("PutItem", putRequest(this.table, item)).catch((error) => {
      throw isError(error, CONDITION_FAILED)
        ? new Error("An item with this key exists, so nothing was saved. Choose another key.")
        : error;
    });
    toast(this.#stored ? "The item is created. The item with the old key still exists." : "The item is created.");
    this.#load(item, item);
    if (!this.view.signal.aborted) remember(itemHref(this.table, item));
  }

  /** @param {Item} old @param {Item} item */
  #update(old, item) {
    return this.#ifUnchanged(old, async () => {
      if (equalItems(old, item)) return toast("The item is unchanged, so nothing was written.");
      const { Attributes: saved } = await call("UpdateItem", checkedUpdate(updateRequest(this.table, old, item)));
      toast(
        equalItems(saved, item)
          ? "The item is saved."
          : "The item is saved. It also has what somebody else has just added.",
      );
      this.#load(saved, saved);
    });
  }

  /** @param {Item} old */
  #askToDelete(old) {
    const { table, view } = this;
    ask(view, {
      title: "Delete this item?",
      text: "This cannot be undone.",
      verb: "Delete item",
      danger: true,
      command: () => deleteCommand(table, old),
      run: () =>
        this.#ifUnchanged(old, async () => {
          await call("DeleteItem", deleteRequest(table, old));
          toast("The item is deleted.");
          this.#isTouched = false;
          if (!view.signal.aborted) go(lastSearchHref(table.TableName));
        }),
    });
  }

  /** No condition notices a new attribute, so the item is also read again.
   * @param {Item} old @param {() => Promise<void>} write  is conditional on `old` */
  async #ifUnchanged(old, write) {
    const key = keyOf(this.table, old);
    const current = await getItem(this.table, key);
    if (!current || !equalItems(old, current)) return this.#showConflict(old, current);
    try {
      await write();
    } catch (error) {
      if (!isError(error, CONDITION_FAILED)) throw error;
      this.#showConflict(old, await getItem(this.table, key));
    }
  }

  /** @param {Item} old @param {Item | undefined} current */
  #showConflict(old, current) {
    const title = `Somebody has ${current ? "changed" : "deleted"} this item, so nothing was written`;
    if (this.view.signal.aborted) return toast(title, "bad");
    const keep = () => {
      const ours = this.#validItem();
      if (!ours) return this.element.requestSubmit(); // which shows the mistake
      this.#load(current, current ? merge(old, ours, current) : ours, true);
      this.#saveButton.focus();
    };
    const choices =
      current && !this.view.isDirty?.()
        ? button("Show their version", () => this.#load(current, current))
        : [
            button(current ? "Apply my changes to their version" : "Keep it as a new item", keep),
            current && button("Discard my changes", () => this.#load(current, current)),
            span("muted", "You can review the result before you save."),
          ];
    fill(this.#conflict, notice("bad", title, current && diffList(old, current), div("row", choices)));
    this.#conflict.scrollIntoView({ block: "center" });
  }
}

/** @param {View} view @param {Table} table */
export async function itemView(view, table) {
  const texts = view.params.getAll("key");
  view.showCommand(getCommand(table, texts));
  const item = await getItem(table, keyFromTexts(table, texts), view.signal);
  if (item) return new ItemForm(view, table, item, item).element;
  return emptyState(
    "search",
    "There is no such item",
    "It may have been deleted, or have expired.",
    linkButton("Show the items", tableHref(table.TableName)),
  );
}

/** With a key in the URL, the new item begins as a copy of that one.
 * @param {View} view @param {Table} table */
export async function newItemView(view, table) {
  if (view.session.read_only)
    return emptyState("lock", "This page is read-only", "Start ddb web without --read-only to write items.");
  const texts = view.params.getAll("key");
  const model =
    texts.length > 0
      ? await getItem(table, keyFromTexts(table, texts), view.signal)
      : Object.fromEntries(keysOf(table).map(({ name, type }) => [name, { [type]: "" }]));
  if (!model) throw new Error("The item to duplicate does not exist.");
  const { element } = new ItemForm(view, table, undefined, model);
  element.querySelector(".value input")?.setAttribute("data-focus", "");
  return element;
}
