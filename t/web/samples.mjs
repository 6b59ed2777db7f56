// Random and extreme items.  The oracle of t/diff says which are equal; it shares no code with the page.
import assert from "node:assert/strict";
import { Dice } from "../diff/dice.mjs";
import { canonicalItem } from "../diff/value.mjs";

const SEED = Number(process.env.SEED ?? 1);
console.log(`# SEED=${SEED}`);

// Each test has dice of its own, so it can be repeated alone.
export const newDice = () => new Dice(SEED);
export const times = (n, make) => Array.from({ length: n }, (_, i) => make(i));
export const canonical = (item) => item && canonicalItem(item, assert.fail);
export const assertSameItem = (actual, expected) => assert.deepEqual(canonical(actual), canonical(expected));

export const TYPES = ["S", "N", "B", "BOOL", "NULL", "SS", "NS", "BS", "L", "M"];
export const DIGITS_38 = "12345678901234567890123456789012345678";

// Each means something to JavaScript, a browser, a URL, a shell, or ddb's own grammar.
export const AWKWARD = [
  ...["__proto__", "constructor", "toString", "length", "digits", "S", "M", "0", "007", "1e3", "true", "null"],
  ...["\r", "\r\n", "\n", "\t", "a\0b", "\x1b[0m", "\x7f", "\x85", "\u00a0", "\u2028", "\ufeff", "\u202e", "😀", "e\u0301", "\uffff"],
  ...[" ", " a ", "<b>", "&amp;", "%", "%41", "+", "#n1", "?", "a&b=c", "a/b", ".."],
  ...["'", '"', "\\", "`", "$HOME", "$(echo x)", "!!", "*", "~", "{a,b}", ";", "-", "--", "--help", "@a"],
  ...["a.b", "a[0]", "a:N", "a,b", ":v1", "=", "> 1", "and", "between", "begins_with", "size", "not", "keys", "all"],
];

export const text = (dice) => times(1 + dice.below(3), () => dice.pick(AWKWARD)).join("");

export function number(dice) {
  const digits = times(dice.pick([0, 2, 16, 22, 37]), () => dice.below(10)).join("");
  const [sign, first] = [dice.pick(["", "-"]), 1 + dice.below(9)];
  return dice.pick(["0", `${sign}${first}${digits}`, `${sign}0.00${first}${digits}`, `${sign}${first}.${digits}0E${dice.below(256) - 130}`]);
}

const binary = (dice) => Buffer.from(times(1 + dice.below(9), () => dice.below(256))).toString("base64");

export const scalar = (dice, type) => ({ [type]: { S: text, N: number, B: binary }[type](dice) });

function members(dice, type) {
  const all = times(1 + dice.below(4), () => scalar(dice, type));
  return [...new Map(all.map((member) => [canonical({ member }).member[type], member[type]])).values()];
}

export function value(dice, depth = 0, type = dice.pick(depth < 3 ? TYPES : TYPES.slice(0, -2))) {
  if (type === "BOOL" || type === "NULL") return { [type]: type === "NULL" || dice.chance(50) };
  if (type === "L") return { L: times(dice.below(4), () => value(dice, depth + 1)) };
  if (type === "M") return { M: Object.fromEntries(times(dice.below(4), () => [text(dice), value(dice, depth + 1)])) };
  if (type.length === 2) return { [type]: members(dice, type[0]) };
  return type !== "N" && dice.chance(10) ? { [type]: "" } : scalar(dice, type);
}

// It has each of the ten types.
export function randomItem(dice) {
  const names = dice.shuffled(AWKWARD);
  return Object.fromEntries(TYPES.map((type, i) => [names[i], value(dice, 0, type)]));
}

const nested = (levels) => (levels === 1 ? { N: DIGITS_38 } : levels % 2 ? { L: [nested(levels - 1)] } : { M: { in: nested(levels - 1) } });
const LARGE = 400 * 1024 - 100; // leaves room for a key and an edit

export const EXTREMES = {
  "38 digits": {
    whole: { N: DIGITS_38 },
    largest: { N: `9.${"9".repeat(37)}E125` },
    smallest: { N: "-1E-130" },
    neighbours: { NS: [DIGITS_38, DIGITS_38.replace(/8$/, "9")] },
  },
  "32 levels": { deep: nested(32) },
  "400 KB of text": { large: { S: 'ab"\r\0\\😀'.repeat(LARGE / 10) } },
  "400 KB of binary": { large: { B: Buffer.from(times(LARGE, (i) => i % 251)).toString("base64") } },
  "5,000 attributes": Object.fromEntries(times(5000, (i) => [`x${i}`, { N: `${i}` }])),
  "a set of 30,000": { set: { NS: times(30000, String) } },
  "a list of 150,000": { list: { L: times(150000, () => ({ NULL: true })) } },
  "awkward names and texts": Object.fromEntries(AWKWARD.map((name) => [name, { S: name }])),
  "empty values": { s: { S: "" }, b: { B: "" }, m: { M: {} }, l: { L: [] }, ss: { SS: [""] }, bs: { BS: [""] } },
};
