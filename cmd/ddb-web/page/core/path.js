// Document paths, written as ddb-query(1) has them: address.city, tags[0], `odd name`.

/** @typedef {(string | number)[]} Path */

/** @param {string} name */
function quoted(name) {
  const isBare =
    /^[a-z]\w*$/i.test(name) && !/^(and|or|not|in|between|true|false|null|set|add|remove|delete)$/i.test(name);
  return isBare ? name : `\`${name.replaceAll("`", "``")}\``;
}

/** @param {Path} path @param {(name: string) => string} show */
export function pathText(path, show = quoted) {
  return path.map((step, i) => (typeof step === "number" ? `[${step}]` : (i > 0 ? "." : "") + show(step))).join("");
}

/** A name needs backquotes here only if it has a dot, a bracket or a backquote.
 * @param {string} text @returns {Path} */
export function parsePath(text) {
  const dotted = `.${text.trim()}`;
  const steps = [...dotted.matchAll(/\.`((?:[^`]|``)+)`|\.([^.[`]+)|\[(\d{1,9})\]/gy)];
  if (steps.map((step) => step[0]).join("") !== dotted) {
    throw new Error(`"${text}" is not an attribute. Write it like price, address.city, tags[0] or \`a.b\`.`);
  }
  return steps.map(([, inQuotes, bare, index]) => inQuotes?.replaceAll("``", "`") ?? bare ?? Number(index));
}
