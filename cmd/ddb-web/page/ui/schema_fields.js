// The fields with which tables and indexes are defined.
import { typesOf } from "../core/sample.js";
import { field, input, nameInput, select, typeSelect } from "./controls.js";
import { div } from "./dom.js";

/** @type {Type[]} */
const KEY_TYPES = ["S", "N", "B"];

/** @param {boolean} sort @param {boolean} required */
export function keyField(sort, required) {
  const label = sort ? "Sort key" : "Partition key";
  const name = input({ required, placeholder: required ? "attribute" : "none", "aria-label": label });
  const type = typeSelect(KEY_TYPES, "S", { "aria-label": `Type of the ${label.toLowerCase()}` });
  return {
    element: field(label, name, type),
    /** From now on, typing a name chooses the type that it has in these items.
     * @param {Item[]} items */
    suggest(items) {
      name.oninput = () =>
        (type.value = typesOf(items, name.value.trim()).find((other) => KEY_TYPES.includes(other)) ?? type.value);
    },
    /** @returns {KeyAttribute[]} */
    read: () => (required || name.value.trim() ? [{ name: name.value.trim(), type: type.value, sort }] : []),
  };
}

/** @param {() => KeyAttribute[]} [tableKey]  given for a local index, which has the table's partition key */
export function indexFields(tableKey) {
  const name = nameInput();
  const [partition, sort] = [keyField(false, true), keyField(true, Boolean(tableKey))];
  const projection = select({ ALL: "All attributes", KEYS_ONLY: "Keys only", INCLUDE: "Keys and…" }, "ALL");
  const included = input({ hidden: true, placeholder: "name, price", "aria-label": "Projected attributes" });
  projection.addEventListener("input", () => {
    included.required = projection.value === "INCLUDE";
    included.hidden = !included.required;
  });
  return {
    element: div(
      "fields",
      field("Index name", name),
      field("Projection", projection, included),
      !tableKey && partition.element,
      sort.element,
    ),
    /** @param {Item[]} items */
    suggest: (items) => [partition, sort].forEach((key) => key.suggest(items)),
    /** @returns {import("../core/create.js").NewIndex} */
    read: () => ({
      name: name.value,
      local: Boolean(tableKey),
      keys: [...(tableKey ?? partition.read)(), ...sort.read()],
      projection: projection.value,
      included: included.value
        .split(",")
        .map((part) => part.trim())
        .filter(Boolean),
    }),
  };
}
