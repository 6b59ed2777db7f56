// Figures and times for people.  The numbers in items never come here.

const UNKNOWN = "–";
const WHOLE = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });

/** @param {string} text @param {number} length */
export const clip = (text, length) =>
  text.length > length ? `${text.slice(0, length).replace(/\p{Surrogate}$/u, "")}…` : text;

/** @param {number | null | undefined} n */
export function figure(n) {
  if (n === null || n === undefined) return UNKNOWN;
  return n >= 100 ? WHOLE.format(n) : String(Number(n.toFixed(n >= 1 ? 1 : 2)));
}

/** @param {number} n @param {string} one @param {string} many */
export const count = (n, one, many = `${one}s`) => `${figure(n)} ${n === 1 ? one : many}`;

/** @param {number | null | undefined} n */
export function bytes(n) {
  if (n === null || n === undefined) return UNKNOWN;
  const power = Math.min(4, Math.floor(Math.log2(Math.max(n, 1)) / 10));
  return `${figure(n / 1024 ** power)} ${["B", "KB", "MB", "GB", "TB"][power]}`;
}

/** @param {string | number} time  ISO 8601, or seconds since 1970 */
function local(time) {
  const date = new Date(typeof time === "number" ? time * 1000 : time);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60000).toJSON() ?? "";
}

/** @param {string | number | undefined} time */
export const dateTime = (time) => (time === undefined ? UNKNOWN : local(time).slice(0, 19).replace("T", " "));

/** @param {string | number} time */
export const timeOfDay = (time, withMs = false) => local(time).slice(11, withMs ? 23 : 19);

/** "KEYS_ONLY" becomes "Keys only".
 * @param {string} constant */
export const words = (constant) =>
  constant.charAt(0).toUpperCase() + constant.slice(1).toLowerCase().replaceAll("_", " ");

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));
