// PartiQL.  Opening a URL runs only a SELECT, so no link and no reload can write.
import { call, describe } from "../api.js";
import { count } from "../core/format.js";
import { isGlobalIndex } from "../core/schema.js";
import { PAGE_ITEMS } from "../core/search.js";
import { rawCommand } from "../core/shell.js";
import { go, href, remember } from "../route.js";
import { tableNames } from "../table_names.js";
import { button, form, submitButton } from "../ui/controls.js";
import { div, fill, h, span } from "../ui/dom.js";
import { heading } from "../ui/layout.js";
import { emptyState, later, notice } from "../ui/messages.js";
import { pager } from "../ui/pager.js";
import { itemGrid, pageSummary } from "../ui/values.js";

/** Only comments that all servers read alike are skipped.
 * @param {string} statement */
const fromFirstWord = (statement) => statement.replace(/\s+|--[^\r\n]*\r?\n|\/\*(?!\/)((?!\/\*).)*?\*\//gsy, "");

/** @param {string} statement */
const isSelect = (statement) => /^select\b/i.test(fromFirstWord(statement));

/** Rows with nested paths get no link to the editor, because such a value may have the name of a key.
 * @param {View} view @param {string} statement @param {string} start */
async function select(view, statement, start) {
  const [, projection = "", quoted, bare, index = ""] =
    /select(.*?)\bfrom\s*(?:"([^"]+)"|(\w+))(?:\s*\.\s*"?([\w.-]+))?/is.exec(fromFirstWord(statement)) ?? [];
  const table = projection ? await describe(quoted ?? bare, view.signal).catch(() => undefined) : undefined;
  const request = {
    Statement: statement,
    Limit: PAGE_ITEMS,
    NextToken: start || undefined,
    ConsistentRead: table && !isGlobalIndex(table, index),
    ReturnConsumedCapacity: "TOTAL",
  };
  if (start) view.showCommand(rawCommand("ExecuteStatement", request)); // `ddb sql` cannot begin at a later page
  const began = performance.now();
  const page = await call("ExecuteStatement", request, view.signal);
  const summary = pageSummary(
    page,
    performance.now() - began,
    pager(start, page.NextToken, (token) => href(["sql"], { statement, start: token })),
  );
  if (page.Items?.length) return [itemGrid(page.Items, projection.includes(".") ? undefined : table), summary];
  return [
    page.NextToken
      ? emptyState("search", "No item on this page matches", "Later pages may have matches.")
      : emptyState(
          "search",
          start ? "No more items" : "No item matches",
          "Strings take 'single quotes', and names take \"double quotes\".",
        ),
    summary,
  ];
}

/** @param {string} statement */
async function write(statement) {
  const { Items = [], ConsumedCapacity } = await call("ExecuteStatement", {
    Statement: statement,
    ReturnConsumedCapacity: "TOTAL",
  });
  const units = ConsumedCapacity?.CapacityUnits;
  return [
    notice(
      "good",
      "The statement was carried out",
      units !== undefined && h("p", {}, `It has consumed ${count(units, "capacity unit")}.`),
    ),
    Items.length > 0 && itemGrid(Items, undefined),
  ];
}

/** @param {(statement: string) => void} choose */
async function examples(choose) {
  const names = await tableNames().catch(() => []);
  return emptyState(
    "prompt",
    "Run a statement",
    "A SELECT without the partition key in its WHERE scans the table, one page at a time.",
    names
      .slice(0, 3)
      .map((name) => `SELECT * FROM "${name}"`)
      .map((statement) => button(statement, () => choose(statement), "mono")),
  );
}

/** @param {View} view */
export function sqlView(view) {
  const given = view.params.get("statement") ?? "";
  const text = h(
    "textarea",
    {
      class: "code",
      rows: 4,
      required: true,
      spellcheck: "false",
      name: "statement",
      "aria-label": "Statement",
      "data-focus": !given,
      placeholder: "SELECT * FROM \"orders\" WHERE id = '7'",
      oninput: showCommand,
    },
    history.state?.draft ?? given,
  );
  text.addEventListener("input", () => history.replaceState({ draft: text.value }, ""));
  const results = div("stack shrink");
  const open = (/** @type {string} */ statement) => go(href(["sql"], { statement }));

  function showCommand() {
    view.showCommand({
      name: "sql",
      operands: [text.value.trim() || "STATEMENT"],
      options: isSelect(text.value) ? ["--limit", String(PAGE_ITEMS)] : [],
    });
  }
  async function run() {
    const statement = text.value.trim();
    history.replaceState(null, "");
    if (isSelect(statement)) return open(statement);
    remember(href(["sql"], { statement }));
    fill(results);
    fill(results, await write(statement));
  }
  if (!given) fill(results, later(examples(open)));
  else if (isSelect(given)) fill(results, later(select(view, given, view.params.get("start") ?? ""), "shrink"));
  else fill(results, notice("plain", "This statement is not a SELECT, so it runs only when you press Run."));
  showCommand();
  view.show(
    heading("PartiQL", view.session.read_only ? "SELECT only" : "SELECT, INSERT, UPDATE and DELETE"),
    form(
      run,
      (errors) => [
        text,
        div("row end", span("", h("kbd", {}, "Ctrl"), h("kbd", {}, "Enter")), submitButton("Run")),
        errors,
      ],
      "stack tight",
    ),
    results,
  );
}
