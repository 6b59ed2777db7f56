// The form for a new table.
import { call } from "../api.js";
import { checked, createCommand, createRequest } from "../core/create.js";
import { go, href, tableHref } from "../route.js";
import { refreshTableNames } from "../table_names.js";
import { button, field, form, iconButton, input, linkButton, nameInput, select, submitButton } from "../ui/controls.js";
import { div, focusIn } from "../ui/dom.js";
import { icon } from "../ui/icons.js";
import { card, heading } from "../ui/layout.js";
import { emptyState, toast } from "../ui/messages.js";
import { indexFields, keyField } from "../ui/schema_fields.js";

/** @param {View} view */
export function createView(view) {
  if (view.session.read_only)
    return view.show(
      emptyState("lock", "This page is read-only", "Start ddb web without --read-only to create tables."),
    );
  const name = nameInput();
  const [partition, sort] = [keyField(false, true), keyField(true, false)];
  const mode = select({ "": "On demand", provisioned: "Provisioned" }, "");
  const [reads, writes] = [5, 5].map((value) => input({ type: "number", min: 1, required: true, value }));
  const units = [field("Read capacity units", reads), field("Write capacity units", writes)];
  const indexes = /** @type {Set<ReturnType<typeof indexFields>>} */ (new Set());
  const cards = div("stack");

  /** @returns {import("../core/create.js").NewTable} */
  const read = () => ({
    name: name.value,
    keys: [...partition.read(), ...sort.read()],
    indexes: [...indexes].map((index) => index.read()),
    throughput: mode.value
      ? { ReadCapacityUnits: Number(reads.value), WriteCapacityUnits: Number(writes.value) }
      : undefined,
  });
  function refresh() {
    for (const element of units) element.hidden = !mode.value;
    reads.disabled = writes.disabled = !mode.value;
    view.showCommand(createCommand(read()));
  }
  /** @param {boolean} isLocal */
  function addIndex(isLocal) {
    const fields = indexFields(isLocal ? partition.read : undefined);
    const element = card(
      isLocal ? "Local index" : "Global index",
      iconButton("close", "Remove the index", () => {
        indexes.delete(fields);
        element.remove();
        refresh();
      }),
      div("pad", fields.element),
    );
    indexes.add(fields);
    cards.append(element);
    focusIn(element, "input");
    refresh();
  }
  async function create() {
    const table = read();
    await call("CreateTable", checked(createRequest(table)));
    view.isDirty = undefined;
    toast(`The table ${table.name} is created.`);
    refreshTableNames();
    if (!view.signal.aborted) go(tableHref(table.name));
  }
  const element = form(
    create,
    (errors) => [
      div(
        "card pad fields",
        field("Table name", name),
        field("Capacity", mode),
        partition.element,
        sort.element,
        units,
      ),
      cards,
      errors,
      div(
        "row",
        div(
          "row grow",
          button([icon("plus"), "Add global index"], () => addIndex(false), "quiet"),
          button([icon("plus"), "Add local index"], () => addIndex(true), "quiet"),
        ),
        linkButton("Cancel", href(["tables"])),
        submitButton("Create table"),
      ),
    ],
    "stack narrow",
  );
  view.isDirty = () => name.value !== "";
  element.addEventListener("input", refresh);
  refresh();
  view.show(heading("Create a table", "Its keys and local indexes cannot be changed later."), element);
  name.focus();
}
