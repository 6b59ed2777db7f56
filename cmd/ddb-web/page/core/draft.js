// An item while it is edited.  A draft may be invalid; toItem says where.
import { messageOf } from "./format.js";
import { parse } from "./json.js";
import { pathText } from "./path.js";
import { MEMBER_TYPES, TYPE_NAMES, identity, membersOf, scalar, textOf, typeOf } from "./value.js";

/** @import { Path } from "./path.js" */

/** A draft keeps both text and children, so a change of its type can be taken back.
 * @typedef {{name: string, type: Type, text: string, children: Draft[]}} Draft */

export class DraftError extends Error {
  /** @param {Path} path @param {string} message @param {Draft} [draft] */
  constructor(path, message, draft) {
    super(path.length > 0 ? `${pathText(path)}: ${message}` : message);
    this.draft = draft;
  }
}

/** @param {Type} type @returns {Draft} */
export const blank = (type, name = "") => ({ name, type, text: "", children: [] });

/** @param {Type} type */
export const hasChildren = (type) => type === "M" || type === "L" || type in MEMBER_TYPES;

/** @param {Value} value @returns {Draft} */
function fromValue(value, name = "") {
  if (value.M) return { ...fromItem(value.M), name };
  const children = (value.L ?? membersOf(value) ?? []).map((element) => fromValue(element));
  return { name, type: typeOf(value), text: textOf(value), children };
}

/** @param {Item} item @param {string[]} first  the names that precede the sorted rest @returns {Draft} */
export function fromItem(item, first = []) {
  const names = new Set([...first.filter((name) => Object.hasOwn(item, name)), ...Object.keys(item).sort()]);
  return { ...blank("M"), children: [...names].map((name) => fromValue(item[name], name)) };
}

/** @param {Draft} draft @param {Type} type @param {Path} path */
function toScalar(draft, type, path) {
  try {
    return scalar(type, draft.text);
  } catch (error) {
    throw new DraftError(path, messageOf(error), draft);
  }
}

/** @param {Draft} draft @param {Type} type  of the members @param {Path} path */
function toMembers(draft, type, path) {
  const seen = new Set();
  if (draft.children.length === 0)
    throw new DraftError(path, "A set cannot be empty. Add a member, or remove the set.", draft);
  return draft.children.map((child, i) => {
    const member = toScalar(child, type, [...path, i]);
    if (seen.has(identity(member))) throw new DraftError([...path, i], "The set has this member twice.", child);
    seen.add(identity(member));
    return textOf(member);
  });
}

/** @param {Draft} draft @param {Path} path @returns {Value} */
function toValue(draft, path) {
  const memberType = MEMBER_TYPES[draft.type];
  if (memberType) return { [draft.type]: toMembers(draft, memberType, path) };
  if (draft.type === "M") return { M: toItem(draft, path) };
  if (draft.type === "L") return { L: draft.children.map((child, i) => toValue(child, [...path, i])) };
  if (draft.type === "BOOL") return { BOOL: draft.text === "true" };
  return toScalar(draft, draft.type, path);
}

/** @param {Draft} draft @param {Path} path @returns {Item} */
export function toItem(draft, path = []) {
  const attributes = new Map();
  for (const child of draft.children) {
    if (child.name === "" && path.length === 0)
      throw new DraftError(path, "An attribute has no name. Name it, or remove it.", child);
    toScalar({ ...child, text: child.name }, "S", path); // a name must be a valid string, too
    if (attributes.has(child.name))
      throw new DraftError([...path, child.name], "Two attributes have this name.", child);
    attributes.set(child.name, toValue(child, [...path, child.name]));
  }
  return Object.fromEntries(attributes);
}

// --- DynamoDB JSON

const LINES_MAX = 5000; // of one list or map; a browser takes seconds to lay out 100,000 lines

/** @param {Draft} draft @param {Type} type @param {string} indent @returns {string} */
function contentText(draft, type, indent) {
  const inner = `${indent}  `;
  if (type === "NULL") return "true";
  if (type === "BOOL") return String(draft.text === "true");
  if (!hasChildren(type)) return JSON.stringify(draft.text);
  if (type in MEMBER_TYPES) return `[${draft.children.map((child) => JSON.stringify(child.text)).join(", ")}]`;
  const perLine = Math.ceil(draft.children.length / LINES_MAX);
  const parts = draft.children.map((child, i) => {
    const gap = i % perLine === 0 ? `\n${inner}` : " ";
    const name = type === "M" ? `${JSON.stringify(child.name)}: ` : "";
    return `${gap}${name}{"${child.type}": ${contentText(child, child.type, inner)}}`;
  });
  const text = parts.length > 0 ? `${parts.join(",")}\n${indent}` : "";
  return type === "M" ? `{${text}}` : `[${text}]`;
}

/** @param {Draft} draft */
export const toText = (draft) => contentText(draft, "M", "");

/** @param {Json} json @param {Type} type @param {Path} path @returns {Draft} */
export function fromContent(json, type, path) {
  const draft = blank(type);
  const memberType = MEMBER_TYPES[type];
  if (type === "M" && json instanceof Map) {
    draft.children = [...json].map(([name, inner]) => ({ ...fromTyped(inner, [...path, name]), name }));
  } else if (type === "L" && Array.isArray(json)) {
    draft.children = json.map((inner, i) => fromTyped(inner, [...path, i]));
  } else if (memberType && Array.isArray(json)) {
    draft.children = json.map((inner, i) => fromContent(inner, memberType, [...path, i]));
  } else if (type === "N" && json instanceof Object && "digits" in json) {
    draft.text = json.digits;
  } else if (type === "BOOL" ? typeof json === "boolean" : ["S", "N", "B"].includes(type) && typeof json === "string") {
    draft.text = String(json);
  } else if (path.length === 0) {
    throw new DraftError(path, "An item is one JSON object. ddb load writes a list of items.");
  } else if (type !== "NULL" || json !== true) {
    throw new DraftError(path, `The value does not fit the type ${type} (${TYPE_NAMES[type].toLowerCase()}).`);
  }
  return draft;
}

/** @param {Json} json @param {Path} path */
function fromTyped(json, path) {
  const [type, content] = json instanceof Map && json.size === 1 ? [...json][0] : ["", null];
  if (!Object.hasOwn(TYPE_NAMES, type))
    throw new DraftError(path, 'A value needs its type, as in {"S": "text"} or {"N": "42"}.');
  return fromContent(content, /** @type {Type} */ (type), path);
}

/** @param {string} text */
export const fromText = (text) => fromContent(parse(text.trim()), "M", []);
