// Attribute values in DynamoDB JSON.  A number is a string throughout.
import { clip } from "./format.js";

/** @type {Record<Type, string>} */
export const TYPE_NAMES = {
  S: "String",
  N: "Number",
  B: "Binary",
  BOOL: "Boolean",
  NULL: "Null",
  M: "Map",
  L: "List",
  SS: "String set",
  NS: "Number set",
  BS: "Binary set",
};
/** @type {Partial<Record<Type, Type>>} */
export const MEMBER_TYPES = { SS: "S", NS: "N", BS: "B" };

const DIGITS_MAX = 38;
const EXPONENT_MIN = -130;
const EXPONENT_MAX = 125;

/** @param {Value} value */
export const typeOf = (value) => /** @type {Type} */ (Object.keys(value)[0]);

/** Use this in place of item[name]: an attribute may be called "constructor".
 * @param {Item} item @param {string} name */
export const attribute = (item, name) => (Object.hasOwn(item, name) ? item[name] : undefined);

/** @param {Item[]} items */
export const namesOf = (...items) => [...new Set(items.flatMap(Object.keys))];

/** @param {Value} value */
export const textOf = (value) => value.S ?? value.N ?? value.B ?? String(value.BOOL ?? "");

/** The members of a set; undefined for other types.
 * @param {Value} value @returns {Value[] | undefined} */
export function membersOf(value) {
  return value.SS?.map((S) => ({ S })) ?? value.NS?.map((N) => ({ N })) ?? value.BS?.map((B) => ({ B }));
}

/** @param {string} text */
function decimal(text) {
  const match = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d{1,6}))?$/i.exec(text);
  if (!match) throw new Error(`"${clip(text, 50)}" is not a number. Write it like 42, -1.5 or 6e23.`);
  const [, sign, whole, fraction = "", power = "0"] = match;
  const significant = /[1-9](?:\d*[1-9])?/.exec(whole + fraction);
  if (!significant) return { negative: false, digits: "0", exponent: 0 };
  return {
    negative: sign === "-",
    digits: significant[0],
    exponent: whole.length - significant.index - 1 + Number(power),
  };
}

/** Two scalars of one type are equal if these texts are.
 * @param {Value} value */
export function identity(value) {
  if (value.N === undefined) return textOf(value);
  const { negative, digits, exponent } = decimal(value.N);
  return `${negative ? "-" : ""}${digits}e${exponent}`;
}

/** The scalar that the user has typed.  Throws what is wrong with it.
 * @param {Type} type @param {string} text @returns {Value} */
export function scalar(type, text) {
  switch (type) {
    case "N": {
      const { digits, exponent } = decimal(text.trim());
      if (digits.length > DIGITS_MAX)
        throw new Error(`The number has ${digits.length} digits, and ${DIGITS_MAX} are allowed.`);
      if (exponent < EXPONENT_MIN || exponent > EXPONENT_MAX)
        throw new Error("The number is outside of 1e-130 to 9.99e125.");
      return { N: text.trim() };
    }
    case "B":
      try {
        return { B: btoa(atob(text)) };
      } catch {
        throw new Error("A binary is written in base64, such as aGk=.");
      }
    case "BOOL":
      if (text !== "true" && text !== "false") throw new Error("A boolean is true or false.");
      return { BOOL: text === "true" };
    case "NULL":
      return { NULL: true };
    default:
      if (/\p{Surrogate}/u.test(text))
        throw new Error("The string has half of a surrogate pair, which UTF-8 cannot encode.");
      return { S: text };
  }
}

/** @param {Value | undefined} a @param {Value | undefined} b @returns {boolean} */
export function equal(a, b) {
  if (!a || !b || typeOf(a) !== typeOf(b)) return a === b;
  if (a.M && b.M) return equalItems(a.M, b.M);
  if (a.L) return a.L.length === b.L?.length && a.L.every((element, i) => equal(element, b.L?.[i]));
  const ours = new Set((membersOf(a) ?? [a]).map(identity));
  const theirs = membersOf(b) ?? [b];
  return ours.size === theirs.length && theirs.every((member) => ours.has(identity(member)));
}

/** @param {Item} a @param {Item} b */
export const equalItems = (a, b) => namesOf(a, b).every((name) => equal(attribute(a, name), attribute(b, name)));

/** One line of about `room` characters.  Sets are written as in PartiQL.  A number is never cut.
 * @param {Value} value @param {number} room @returns {string} */
export function preview(value, room) {
  /** @template T @param {T[]} parts @param {(part: T, left: number) => string} show */
  function joined(parts, show) {
    let text = "";
    for (const part of parts) {
      if (text) text += ", ";
      if (text.length >= room) return `${text}…`;
      text += show(part, room - text.length);
    }
    return text;
  }
  const members = membersOf(value);
  if (members) return `<<${joined(members, preview)}>>`;
  if (value.L) return `[${joined(value.L, preview)}]`;
  if (value.M)
    return `{${joined(Object.entries(value.M), ([name, inner], left) => `${clip(name, 40)}: ${preview(inner, left)}`)}}`;
  if (value.S !== undefined) return JSON.stringify(clip(value.S, room));
  if (value.B !== undefined) return `b"${clip(value.B, room)}"`;
  return value.NULL ? "null" : textOf(value);
}
