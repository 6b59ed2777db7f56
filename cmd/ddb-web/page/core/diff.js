// The differences between two versions of an item, and the merge of two edits.
import { attribute, equal, identity, membersOf, namesOf, textOf, typeOf } from "./value.js";

/** @import { Path } from "./path.js" */
/** @typedef {{path: Path, before?: Value, after?: Value}} Difference */

/** The members that only the first set has; undefined if there are none.
 * @param {Value} set @param {Value} other @returns {Value | undefined} */
function without(set, other) {
  const known = new Set(membersOf(other)?.map(identity));
  const rest = membersOf(set)?.filter((member) => !known.has(identity(member))) ?? [];
  return rest.length > 0 ? { [typeOf(set)]: rest.map(textOf) } : undefined;
}

/** The common end is left out, so one insertion is one difference.
 * @param {Value[]} before @param {Value[]} after @param {Path} path */
function ofLists(before, after, path) {
  let same = 0;
  while (same < Math.min(before.length, after.length) && equal(before.at(-1 - same), after.at(-1 - same))) same++;
  const [a, b] = [before, after].map((list) => list.slice(0, list.length - same));
  return (a.length > b.length ? a : b).flatMap((_, i) => ofValues(a[i], b[i], [...path, i]));
}

/** @param {Value | undefined} before @param {Value | undefined} after @param {Path} path @returns {Difference[]} */
function ofValues(before, after, path) {
  if (before?.M && after?.M) return differences(before.M, after.M, path);
  if (before?.L && after?.L) return ofLists(before.L, after.L, path);
  if (equal(before, after)) return [];
  if (before && after && typeOf(before) === typeOf(after) && membersOf(before)) {
    return [{ path, before: without(before, after), after: without(after, before) }];
  }
  return [{ path, before, after }];
}

/** Of a set, a difference has only the members that have gone and come.
 * @param {Item} before @param {Item} after @param {Path} path */
export function differences(before, after, path = []) {
  return namesOf(before, after)
    .sort()
    .flatMap((name) => ofValues(attribute(before, name), attribute(after, name), [...path, name]));
}

/** Undefined if no member is left.
 * @param {Value} base @param {Value} ours @param {Value} theirs */
function mergeSets(base, ours, theirs) {
  const kept = without(theirs, without(base, ours) ?? {}) ?? {};
  const added = without(without(ours, base) ?? {}, theirs) ?? {};
  const members = [kept, added].flatMap((set) => membersOf(set) ?? []);
  return members.length > 0 ? { [typeOf(base)]: members.map(textOf) } : undefined;
}

/** Their version with our changes.  Maps are merged by name, and sets by member.  Where both have changed another
 * value, ours counts.
 * @param {Item} base @param {Item} ours @param {Item} theirs @returns {Item} */
export function merge(base, ours, theirs) {
  return Object.fromEntries(
    namesOf(ours, theirs).flatMap((name) => {
      const [was, our, their] = [base, ours, theirs].map((item) => attribute(item, name));
      if (was?.M && our?.M && their?.M) return [[name, { M: merge(was.M, our.M, their.M) }]];
      const areSets = was && our && their && membersOf(was) && typeOf(was) in our && typeOf(was) in their;
      const value = areSets ? mergeSets(was, our, their) : equal(was, our) ? their : our;
      return value ? [[name, value]] : [];
    }),
  );
}
