// The placeholders of a request's expressions: #n1 for a name, and :v1 for a value.

/** @template T @param {string} prefix @param {T[]} list */
const numbered = (prefix, list) =>
  list.length > 0 ? Object.fromEntries(list.map((x, i) => [prefix + (i + 1), x])) : undefined;

export class Placeholders {
  #names = /** @type {string[]} */ ([]);
  #values = /** @type {Value[]} */ ([]);

  name = (/** @type {string} */ name) => `#n${this.#names.indexOf(name) + 1 || this.#names.push(name)}`;
  value = (/** @type {Value} */ value) => `:v${this.#values.push(value)}`;

  members() {
    return {
      ExpressionAttributeNames: numbered("#n", this.#names),
      ExpressionAttributeValues: numbered(":v", this.#values),
    };
  }
}
