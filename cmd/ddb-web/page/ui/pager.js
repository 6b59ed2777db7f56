// Links between the pages of a result.  The API only goes forward, so the way back is remembered.
import { linkButton } from "./controls.js";

const REMEMBERED_MAX = 1000;
/** The URL of each page's predecessor.
 * @type {Map<string, string>} */
const previous = new Map();

/** @param {string} start  of this page; empty for the first
 * @param {string | undefined} next
 * @param {(start: string) => string} hrefOf */
export function pager(start, next, hrefOf) {
  const back = previous.get(hrefOf(start));
  if (previous.size >= REMEMBERED_MAX) previous.clear();
  if (next) previous.set(hrefOf(next), hrefOf(start));
  return (
    Boolean(start || next) && [
      linkButton("First", start && hrefOf("")),
      linkButton("Previous", back, { rel: "prev" }),
      linkButton("Next", next && hrefOf(next), { rel: "next" }),
    ]
  );
}
