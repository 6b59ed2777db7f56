// cmd/ddb-web/page/core by itself: neither a browser nor a server.
import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { differences, merge } from "../../cmd/ddb-web/page/core/diff.js";
import { fromItem, fromText, toItem, toText } from "../../cmd/ddb-web/page/core/draft.js";
import { bytes, clip, figure } from "../../cmd/ddb-web/page/core/format.js";
import { keyOfLine, parse } from "../../cmd/ddb-web/page/core/json.js";
import { parsePath, pathText } from "../../cmd/ddb-web/page/core/path.js";
import { quote } from "../../cmd/ddb-web/page/core/shell.js";
import { zonesOf } from "../../cmd/ddb-web/page/core/topology.js";
import { equal, equalItems, preview, scalar } from "../../cmd/ddb-web/page/core/value.js";
import * as oracle from "../diff/number.mjs";
import { bash } from "./programs.mjs";
import { AWKWARD, DIGITS_38, EXTREMES, assertSameItem, canonical, newDice, number, randomItem, text, times, value } from "./samples.mjs";

function randomTest(name, rounds, check) {
  test(name, () => {
    const dice = newDice();
    times(rounds, () => check(dice));
  });
}

// Undefined if the input is refused.  A TypeError or a RangeError is a crash.
function unlessRefused(read) {
  try {
    return read();
  } catch (error) {
    if (error instanceof TypeError || error instanceof RangeError) throw error;
    return undefined;
  }
}

function damaged(dice, whole, pieces) {
  const at = dice.below(whole.length + 1);
  return whole.slice(0, at) + dice.pick(["", ...pieces]) + whole.slice(at + dice.below(3));
}

function edited(dice, item, percent = 20) {
  const entries = Object.entries(item).flatMap(([name, old]) => {
    if (old.M && dice.chance(50)) return [[name, { M: edited(dice, old.M, percent) }]];
    if (!dice.chance(percent)) return [[name, old]];
    return dice.pick([[], [[name, value(dice)]], [[name, value(dice, 0, Object.keys(old)[0])]]]);
  });
  return Object.fromEntries(dice.chance(percent) ? [...entries, [text(dice), value(dice)]] : entries);
}

function assertRoundTrips(item) {
  const json = toText(fromItem(item));
  assert.deepEqual(toItem(fromItem(item)), item);
  assert.deepEqual(JSON.parse(json), item);
  assert.deepEqual(toItem(fromText(json)), item);
}

randomTest("a random item passes the form and the JSON unchanged", 300, (dice) => assertRoundTrips(randomItem(dice)));

test("an extreme item passes them unchanged, has few lines, and has a short preview", () => {
  for (const item of Object.values(EXTREMES)) {
    assertRoundTrips(item);
    assert.ok(toText(fromItem(item)).split("\n").length < 5010);
    assert.ok(preview({ M: item }, 100).length < 400);
  }
});

test("a number without quotes keeps its digits", () => {
  assert.deepEqual(toItem(fromText(`\ufeff{"n": {"N": ${DIGITS_38}},\r\n"s": {"NS": [1.10]}}`)), { n: { N: DIGITS_38 }, s: { NS: ["1.10"] } });
  assert.deepEqual(keyOfLine(`{"key": {"n": ${DIGITS_38}, "digits": "x"}}`), [["n", DIGITS_38], ["digits", "x"]]);
});

test("a mistake in the JSON is named, with its place", () => {
  for (const [json, message] of [
    ['{"a": {"S": "x"}, "a": {"S": "y"}}', /"a" twice/],
    ['{"a": {"L": [{"M": {"b c": 1}}]}}', /^a\[0\]\.`b c`: A value needs its type/],
    ['{"a": {"S": "x", "N": "1"}}', /^a: A value needs its type/],
    ['{"a": {"constructor": "x"}}', /^a: A value needs its type/],
    ['{"a": {"S": 1}}', /^a: .* not fit/],
    ['{"a": {"N": {"digits": "1"}}}', /^a: .* not fit/],
    ['{"a": {"NULL": false}}', /^a: .* not fit/],
    ['{"a": {"SS": []}}', /^a: A set cannot be empty/],
    ['{"a": {"NS": ["10", "1e1"]}}', /^a\[1\]: .* twice/],
    ['{"a": {"B": "!"}}', /^a: .* base64/],
    [`{"a": {"N": "${DIGITS_38}9"}}`, /^a: .* 39 digits/],
    ['{"a": {"S": "\\ud800"}}', /^a: .* surrogate/],
    ['{"\\ud800": {"S": "a"}}', /surrogate/],
    ['{"": {"S": "a"}}', /no name/],
    ["[".repeat(1000) + "]".repeat(1000), /too deeply/],
  ]) {
    assert.throws(() => toItem(fromText(json)), { message }, json);
  }
});

randomTest("damaged JSON is refused, or read as JSON.parse reads it", 3000, (dice) => {
  const ordinary = (json) => {
    if (json instanceof Map) return Object.fromEntries([...json].map(([name, inner]) => [name, ordinary(inner)]));
    return Array.isArray(json) ? json.map(ordinary) : json?.digits ? Number(json.digits) : json;
  };
  const json = damaged(dice, JSON.stringify({ a: value(dice), b: value(dice) }), [...'{}[]",:\\ \n-1eSN', "null", "\\u00"]);
  const read = unlessRefused(() => parse(json));
  if (read === undefined) return assert.throws(() => parse(json), /SyntaxError|twice/);
  assert.deepEqual(ordinary(read), JSON.parse(json));
  canonical(unlessRefused(() => toItem(fromText(json)))); // throws if the server would refuse the item
});

randomTest("numbers are accepted and compared as the oracle does", 5000, (dice) => {
  const whole = number(dice);
  const other = damaged(dice, whole, [..."00019.eE+-x,"]);
  const known = unlessRefused(() => oracle.parse(other));
  assert.equal(Boolean(unlessRefused(() => scalar("N", other))), Boolean(known), other);
  if (!known) return;
  assert.ok(equal({ N: other }, { N: oracle.print(known) }), other);
  assert.equal(equal({ N: whole }, { N: other }), oracle.compare(oracle.parse(whole), known) === 0, `${whole} and ${other}`);
});

randomTest("a path is read as it was written; a damaged one is refused, or is another path", 2000, (dice) => {
  const path = [text(dice), ...times(dice.below(4), () => (dice.chance(30) ? dice.below(1000) : text(dice)))];
  assert.deepEqual(parsePath(pathText(path)), path);
  const other = unlessRefused(() => parsePath(damaged(dice, pathText(path), [..."`.[]1 "])));
  if (other) assert.deepEqual(parsePath(pathText(other)), other);
});

randomTest("exactly the attributes that differ have differences", 500, (dice) => {
  const item = randomItem(dice);
  const next = canonical(edited(dice, item, 10));
  const [before, after] = [canonical(item), next].map((each) => new Map(Object.entries(each)));
  const changed = [...before.keys(), ...after.keys()].filter((name) => !isDeepStrictEqual(before.get(name), after.get(name)));
  assert.deepEqual(new Set(differences(item, next).map(({ path }) => path[0])), new Set(changed));
  assert.equal(equalItems(item, next), changed.length === 0);
});

test("an insertion into a list is one difference, and a set's has only the members that differ", () => {
  const item = (list, NS) => ({ l: { L: [...list].map((S) => ({ S })) }, m: { M: { set: { NS } } } });
  assert.deepEqual(differences(item("acd", ["1", "2"]), item("abcd", ["3", "1.0"])), [
    { path: ["l", 1], before: undefined, after: { S: "b" } },
    { path: ["m", "set"], before: { NS: ["2"] }, after: { NS: ["3"] } },
  ]);
});

randomTest("a merge keeps the changes of both sides", 150, (dice) => {
  const [a, b] = times(2, () => randomItem(dice));
  const [ours, theirs] = [edited(dice, a), edited(dice, b)];
  const both = (left, right, contested) => ({ m: { M: { left: { M: left }, right: { M: right }, contested: { S: contested } } } });
  assertSameItem(merge(both(a, b, "old"), both(ours, b, "ours"), both(a, theirs, "theirs")), both(ours, theirs, "ours"));
});

test("a merge keeps the members that either side has added to a set or removed", () => {
  const item = (members) => (members ? { set: { SS: [...members] } } : {});
  assertSameItem(merge(item("abc"), item("bcxz"), item("acyz")), item("cxyz"));
  assertSameItem(merge(item("ab"), item("a"), item("b")), item(""));
});

test("bash reads a quoted word as it was, and a terminal sees no control character", async () => {
  const dice = newDice();
  const all = ["", ...AWKWARD, ...times(255, (i) => `${String.fromCharCode(i + 1)}a`), ...times(2000, () => text(dice))];
  const words = all.filter((word) => !word.includes("\0")); // commands.test.mjs has those
  const line = words.map(quote).join(" ");
  assert.doesNotMatch(line, /[\p{Cc}\p{Bidi_Control}]/u);
  assert.deepEqual((await bash(`set -H -o history\nprintf '%s\\0' ${line}`, { HISTFILE: "" })).split("\0").slice(0, -1), words);
});

test("figures are rounded, and no character is cut in two", () => {
  assert.deepEqual([0, 0.5, 1.25, 1234.5, null].map(figure), ["0", "0.5", "1.3", "1,235", "–"]);
  assert.deepEqual([0, 1023, 1536, 2 ** 50].map(bytes), ["0 B", "1,023 B", "1.5 KB", "1,024 TB"]);
  assert.deepEqual([2, 3, 4].map((length) => clip("a😀b", length)), ["a…", "a😀…", "a😀b"]);
});

test("nodes are placed in their hosts and zones, and a dead process has no leaders", () => {
  const nodes = [["b", "z2", "h3"], ["a", "z1", "h1"], ["d", "z1", "h2"], ["e", "z1", "h1"]];
  const partitions = [{ replicas: [{ node: "a", up: true, role: "follower" }, { node: "b", up: true, role: "leader" }] }];
  const status = {
    hosts: ["h1", "h2", "h3"].map((host) => ({ host })),
    processes: nodes.map(([name, , host]) => ({ name: `node-${name}`, host, up: name !== "b" })),
    cluster: { nodes: nodes.map(([name, zone]) => ({ name, zone, up: true })), tables: ["music", "other"].map((name) => ({ name, partitions })) },
  };
  const places = zonesOf(status, "mus").flatMap((zone) =>
    zone.hosts.flatMap((host) => host.nodes.map((node) => [zone.name, host.host, node.name, ...node.replicas.map(({ role }) => role)].join(" "))));
  assert.deepEqual(places, ["z1 h1 a follower", "z1 h1 e", "z1 h2 d", "z2 h3 b down"]);
  assert.deepEqual(zonesOf({ processes: [] }, ""), []);
});
