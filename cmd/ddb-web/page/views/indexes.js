// The indexes of a table.
import { call, describe, poll } from "../api.js";
import { addIndexCommand, addIndexRequest, checked } from "../core/create.js";
import { bytes, figure, words } from "../core/format.js";
import { typesOf } from "../core/sample.js";
import { indexesOf, isGlobalIndex, keysOf } from "../core/schema.js";
import { TYPE_NAMES } from "../core/value.js";
import { reload, tableHref } from "../route.js";
import { caution } from "../ui/caution.js";
import { button } from "../ui/controls.js";
import { ask } from "../ui/dialog.js";
import { div, h, span, update } from "../ui/dom.js";
import { card, grid, keyLabels } from "../ui/layout.js";
import { emptyState, showError, statusBadge } from "../ui/messages.js";
import { indexFields } from "../ui/schema_fields.js";

/** @param {View} view @param {Table} table */
function askToAdd(view, table) {
  const fields = indexFields();
  const check = caution(table.TableName, (items) => {
    const odd = fields.read().keys.find(({ name, type }) => typesOf(items, name).some((other) => other !== type));
    return (
      odd &&
      `In some items ${odd.name} is not a ${TYPE_NAMES[odd.type].toLowerCase()}. The index would lack them, and writes of such items would fail.`
    );
  });
  void check.sample.then((items = []) => fields.suggest(items));
  ask(view, {
    title: "Add a global index",
    text: "The server fills the index in the background. The table stays available.",
    fields: fields.element,
    caution: check,
    verb: "Add index",
    command: () => addIndexCommand(table, fields.read()),
    run: () => call("UpdateTable", checked(addIndexRequest(table, fields.read()))).then(reload),
  });
}

/** @param {View} view @param {Table} table @param {string} name */
function askToDrop(view, table, name) {
  const member = isGlobalIndex(table, name) ? "GlobalSecondaryIndexUpdates" : "VectorIndexUpdates";
  ask(view, {
    title: `Drop the index ${name}?`,
    text: "Requests that read this index will fail. The table keeps its items.",
    verb: "Drop index",
    danger: true,
    command: () => ({ name: "index", operands: [table.TableName, "drop", name] }),
    run: () =>
      call("UpdateTable", { TableName: table.TableName, [member]: [{ Delete: { IndexName: name } }] }).then(reload),
  });
}

/** @param {Table} table */
const allIndexes = (table) => [...indexesOf(table), ...(table.VectorIndexes ?? [])];

/** @param {View} view @param {Table} table */
function indexGrid(view, table) {
  const rows = allIndexes(table).map((index) => {
    const { IndexName: name, Projection: projection } = index;
    const isVector = "VectorAttribute" in index;
    const kind = isVector ? "Vector" : isGlobalIndex(table, name) ? "Global" : "Local";
    return [
      isVector ? name : h("a", { class: "open", href: tableHref(table.TableName, "items", { index: name }) }, name),
      kind,
      statusBadge(index.IndexStatus ?? "ACTIVE"),
      isVector ? span("key", index.VectorAttribute.AttributeName) : keyLabels(keysOf(table, name)),
      projection.NonKeyAttributes
        ? `Keys, ${projection.NonKeyAttributes.join(", ")}`
        : words(projection.ProjectionType),
      figure(index.ItemCount),
      bytes(index.IndexSizeBytes),
      kind !== "Local" && !view.session.read_only && button("Drop", () => askToDrop(view, table, name), "quiet danger"),
    ];
  });
  if (rows.length === 0)
    return emptyState(
      "search",
      "No indexes",
      "A global index lets you query the items by other attributes than the table's key.",
    );
  return grid(
    [["Name"], ["Kind"], ["Status"], ["Key"], ["Projection"], ["Items", "number"], ["Size", "number"], ["", "actions"]],
    rows,
  );
}

/** @param {View} view @param {Table} table */
export function indexesView(view, table) {
  const [list, errors] = [div("", indexGrid(view, table)), div()];
  const isChanging = () => allIndexes(table).some(({ IndexStatus = "ACTIVE" }) => IndexStatus !== "ACTIVE");
  view.showCommand({ name: "index", operands: [table.TableName] });
  void poll({ ms: 1000, signal: view.signal, onError: (error) => showError(errors, error) }, async () => {
    if (!isChanging()) return false;
    table = await describe(table.TableName, view.signal);
    update(list, indexGrid(view, table));
  });
  return [errors, card("Indexes", !view.session.read_only && button("Add index", () => askToAdd(view, table)), list)];
}
