// What some items of a table tell about the others.
import { pathText } from "./path.js";
import { MEMBER_TYPES, attribute, typeOf } from "./value.js";

const PATHS_MAX = 200;
const EXPIRED_S_MAX = 5 * 366 * 86400; // time to live ignores older times

/** The paths in these items, outer ones first, each with the type that a filter on it needs.
 * @param {Item[]} items */
export function filterTypes(items) {
  const types = /** @type {Map<string, Type>} */ (new Map());
  const queue = items.map((M) => ({
    path: /** @type {import("./path.js").Path} */ ([]),
    value: /** @type {Value} */ ({ M }),
  }));
  for (const { path, value } of queue) {
    if (types.size === PATHS_MAX) break;
    if (path.length > 0 && !value.NULL) types.set(pathText(path), MEMBER_TYPES[typeOf(value)] ?? typeOf(value));
    for (const [name, inner] of Object.entries(value.M ?? {})) queue.push({ path: [...path, name], value: inner });
    if (value.L?.length) queue.push({ path: [...path, 0], value: value.L[0] });
  }
  return types;
}

/** The type of this attribute in each item that has it.
 * @param {Item[]} items @param {string} name */
export const typesOf = (items, name) => items.flatMap((item) => attribute(item, name) ?? []).map(typeOf);

/** How many items time to live would delete at once.
 * @param {Item[]} items @param {string} name @param {number} now  in seconds */
export function countExpired(items, name, now) {
  return items.map((item) => now - Number(attribute(item, name)?.N)).filter((age) => age >= 0 && age < EXPIRED_S_MAX)
    .length;
}
