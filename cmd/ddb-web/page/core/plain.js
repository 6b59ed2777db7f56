// Items as people paste them: plain JSON, or an answer of the AWS CLI.
import { blank, fromContent } from "./draft.js";
import { parse } from "./json.js";
import { TYPE_NAMES } from "./value.js";

/** @param {Json} json */
const looksTyped = (json) => json instanceof Map && json.size === 1 && Object.hasOwn(TYPE_NAMES, [...json.keys()][0]);

/** @param {Json} json @returns {import("./draft.js").Draft} */
function fromPlain(json, name = "") {
  if (json instanceof Map)
    return { ...blank("M", name), children: [...json].map(([member, inner]) => fromPlain(inner, member)) };
  if (Array.isArray(json)) return { ...blank("L", name), children: json.map((inner) => fromPlain(inner)) };
  if (json === null) return blank("NULL", name);
  if (typeof json === "object") return { ...blank("N", name), text: json.digits };
  return { ...blank(typeof json === "string" ? "S" : "BOOL", name), text: String(json) };
}

/** Undefined for all else.  One typed attribute makes it DynamoDB JSON with a mistake, which must not become maps.
 * @param {string} text */
export function fromPasted(text) {
  try {
    const json = parse(text.trim());
    if (!(json instanceof Map) || json.size === 0 || [...json.values()].some(looksTyped)) return undefined;
    // A plain item has a scalar, which is its key.
    const isPlain = [...json.values()].some((inner) => !(inner instanceof Map));
    return { isPlain, draft: isPlain ? fromPlain(json) : fromContent(json.get("Item") ?? null, "M", []) };
  } catch {
    return undefined;
  }
}
