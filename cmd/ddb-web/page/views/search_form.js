// The form of a query or a scan.  Running it only changes the URL.
import { indexesOf, isGlobalIndex, keysOf } from "../core/schema.js";
import { FILTER_OPS, FILTER_TYPES, PAGE_SIZES, SORT_OPS, takesValue, toRequest, toUrl } from "../core/search.js";
import { TYPE_NAMES } from "../core/value.js";
import { go, tableHref } from "../route.js";
import {
  button,
  checkField,
  form,
  iconButton,
  input,
  segments,
  select,
  submitButton,
  typeSelect,
} from "../ui/controls.js";
import { div, fill, focusIn, span } from "../ui/dom.js";
import { icon } from "../ui/icons.js";
import { keyLabels } from "../ui/layout.js";

/** @import { Filter, Search } from "../core/search.js" */

/** @param {Filter} filter @param {Map<string, Type>} known @param {() => void} remove */
function filterRow(filter, known, remove) {
  const path = input({
    value: filter.path,
    list: "attributes",
    placeholder: "attribute",
    "aria-label": "Filter attribute",
  });
  const op = select(FILTER_OPS, filter.op, { "aria-label": "Filter operator" });
  const type = typeSelect(FILTER_TYPES, filter.type, { "aria-label": "Filter type" });
  const text = input({ value: filter.text, placeholder: "value", "aria-label": "Filter value" });
  const element = div(
    "condition",
    span("label", "Filter"),
    path,
    op,
    div("row tight", text, type, iconButton("close", "Remove the filter", remove)),
  );
  function refresh() {
    type.hidden = !takesValue(op.value);
    text.hidden = type.hidden || type.value === "NULL";
  }
  path.addEventListener(
    "input",
    () =>
      (type.value =
        FILTER_TYPES.find((other) => other === known.get(path.value.replace(/\[\d+\]/g, "[0]"))) ?? type.value),
  );
  element.addEventListener("input", refresh);
  refresh();
  return { element, read: () => ({ path: path.value, op: op.value, type: type.value, text: text.value }) };
}

/** @param {KeyAttribute} key @param {string} value @param {string} chosen  the operator @param {string} upper */
function keyRow(key, value = "", chosen = "=", upper = "") {
  const placeholder = TYPE_NAMES[key.type].toLowerCase() + (key.sort ? ", optional" : "");
  const text = input({
    value,
    placeholder,
    required: !key.sort,
    name: `key-${key.name}`,
    "aria-label": `Key ${key.name}`,
  });
  const to = input({ value: upper, placeholder: "and", hidden: chosen !== "between", "aria-label": "Upper end" });
  const ops = Object.entries(SORT_OPS).filter(([name]) => name !== "begins_with" || key.type !== "N");
  const op = select(ops, chosen, { disabled: !key.sort, "aria-label": `Operator of ${key.name}` });
  op.addEventListener("input", () => (to.hidden = op.value !== "between"));
  const element = div(
    "condition",
    span("label", key.sort ? "Sort key" : "Partition key"),
    span("", keyLabels([key])),
    op,
    div("row tight", text, to),
  );
  return { element, text, op, to };
}

/** @param {ReturnType<typeof keyRow>[]} rows */
function readKeys(rows) {
  const given = rows.slice(0, rows.map((row) => row.text.value !== "").lastIndexOf(true) + 1);
  if (given.slice(0, -1).some((row) => row.op.value !== "="))
    throw new Error("Only the last attribute of a sort key can have another operator than =.");
  return {
    keys: given.map((row) => row.text.value),
    op: given.at(-1)?.op.value ?? "=",
    to: given.at(-1)?.to.value ?? "",
  };
}

/** @param {Table} table
 * @param {Search} search
 * @param {Map<string, Type>} known  attributes, and the type that a filter on each needs */
export function searchForm(table, search, known) {
  const sources = [["", "Table"], ...indexesOf(table).map(({ IndexName }) => [IndexName, `Index ${IndexName}`])];
  const index = select(sources, search.index, {
    "aria-label": "Table or index",
    hidden: sources.length === 1,
    oninput: () => showKeys([]),
  });
  const limit = select(
    PAGE_SIZES.map((n) => [String(n), `${n} a page`]),
    String(search.limit),
    { "aria-label": "Page size" },
  );
  const [reverse, consistent] = [search.reverse, !search.eventual].map((checked) =>
    input({ type: "checkbox", checked }),
  );
  const [reverseField, consistentField] = [
    checkField("Descending", reverse),
    checkField("Strongly consistent", consistent),
  ];
  const [keyPlace, filterPlace] = [div("stack tight"), div("stack tight")];
  const filters = /** @type {Set<ReturnType<typeof filterRow>>} */ (new Set());
  let keyRows = /** @type {ReturnType<typeof keyRow>[]} */ ([]);
  let isQuery = search.keys.length > 0;

  /** @param {string[]} texts */
  function showKeys(texts) {
    keyRows = (isQuery ? keysOf(table, index.value) : []).map((key, i) =>
      key.sort && i === texts.length - 1 ? keyRow(key, texts[i], search.op, search.to) : keyRow(key, texts[i]),
    );
    fill(
      keyPlace,
      keyRows.map((row) => row.element),
    );
    reverseField.hidden = !isQuery;
    consistentField.hidden = isGlobalIndex(table, index.value);
  }
  /** @param {Filter} filter */
  function addFilter(filter) {
    const row = filterRow(filter, known, () => {
      filters.delete(row);
      row.element.remove();
      add.focus();
    });
    filters.add(row);
    filterPlace.append(row.element);
    focusIn(row.element, "input");
  }
  function run() {
    const next = {
      ...readKeys(keyRows),
      index: index.value,
      filters: [...filters].map((row) => row.read()).filter((filter) => filter.path || filter.text),
      reverse: reverse.checked,
      eventual: !consistent.checked,
      limit: Number(limit.value),
      start: "",
    };
    toRequest(table, next); // throws what is wrong
    go(tableHref(table.TableName, "items", toUrl(next)));
  }
  const add = button(
    [icon("plus"), "Add filter"],
    () => addFilter({ path: "", op: "=", type: "S", text: "" }),
    "quiet",
  );
  const operation = segments("Operation", ["Scan", "Query"], isQuery ? "Query" : "Scan", (label) => {
    isQuery = label === "Query";
    showKeys(index.value === search.index ? search.keys : []);
    focusIn(keyPlace, "input");
  });
  showKeys(search.keys);
  search.filters.forEach(addFilter);
  return form(
    run,
    (errors) => [
      div("row", operation, index, div("grow", add), reverseField, consistentField, limit, submitButton("Run")),
      keyPlace,
      filterPlace,
      errors,
    ],
    "stack tight",
  );
}
