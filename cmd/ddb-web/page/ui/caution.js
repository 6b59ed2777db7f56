// Tries a change of a table on some of its items, and has the user confirm it if it would do harm.
import { call } from "../api.js";
import { checkField, input } from "./controls.js";
import { div, update } from "./dom.js";
import { notice } from "./messages.js";

const SAMPLE_ITEMS = 100;

/** @param {string} table @param {(items: Item[]) => string | false | undefined} harm */
export function caution(table, harm) {
  const element = div();
  const sample = call("Scan", { TableName: table, Limit: SAMPLE_ITEMS }).then(
    (page) => page.Items ?? [],
    () => undefined,
  );
  return {
    element,
    sample,
    /** False until the user has ticked the box below the present warning. */
    async isAccepted() {
      const items = await sample;
      const text = items ? harm(items) : "The items cannot be read, so the effect on them is not known.";
      update(element, text && notice("warn", text, checkField("I mean it", input({ type: "checkbox" }))));
      return !text || Boolean(element.querySelector(":checked"));
    },
  };
}
