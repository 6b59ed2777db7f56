// JSON without the two losses of JSON.parse: rounded numbers, and members that are named twice.

const DEPTH_MAX = 100;

/** @param {string} text @returns {Json} */
export function parse(text) {
  JSON.parse(text); // checks the grammar, so the tokens below are in order
  const tokens = text.match(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^\s,:[\]{}"]+/g) ?? [];
  let at = 0;

  /** @param {number} depth @returns {Json} */
  function read(depth) {
    const token = tokens[at++];
    if (depth > DEPTH_MAX) throw new Error("The JSON is nested too deeply.");
    if (token === "[") {
      const list = [];
      while (tokens[at] !== "]") list.push(read(depth + 1));
      at++;
      return list;
    }
    if (token === "{") {
      const members = new Map();
      while (tokens[at] !== "}") {
        const name = JSON.parse(tokens[at++]);
        if (members.has(name)) throw new Error(`The JSON has "${name}" twice. Remove one of them.`);
        members.set(name, read(depth + 1));
      }
      at++;
      return members;
    }
    return /^[-\d]/.test(token) ? { digits: token } : JSON.parse(token);
  }
  return read(0);
}

/** The member `key` of a line of `ddb trace` or `ddb hot`, as names and texts.
 * @param {string} line @returns {[string, string][]} */
export function keyOfLine(line) {
  const row = parse(line);
  const key = row instanceof Map && row.get("key");
  if (!(key instanceof Map)) return [];
  return [...key].map(([name, json]) => [
    name,
    json instanceof Object && "digits" in json ? json.digits : String(json),
  ]);
}
