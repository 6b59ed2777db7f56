// Starts the page, and opens the view that the URL names.
import { getSession } from "./api.js";
import { listenToKeys } from "./keyboard.js";
import { current, href, reload, remember } from "./route.js";
import { applyTheme, sidebar } from "./sidebar.js";
import { commandBox } from "./ui/command.js";
import { button, linkButton } from "./ui/controls.js";
import { div, fill, focusIn, h } from "./ui/dom.js";
import { emptyState, errorNotice, withCode } from "./ui/messages.js";
import { allBackupsView } from "./views/backups.js";
import { clusterView } from "./views/cluster.js";
import { createView } from "./views/create.js";
import { eventsView } from "./views/events.js";
import { hotView } from "./views/hot.js";
import { requestsView } from "./views/requests.js";
import { sqlView } from "./views/sql.js";
import { tableView } from "./views/table.js";
import { tablesView } from "./views/tables.js";

/** @type {import("./sidebar.js").Section[]} */
const SECTIONS = [
  { path: "tables", title: "Tables", icon: "table", key: "t", open: tablesView },
  { path: "sql", title: "PartiQL", icon: "prompt", key: "p", open: sqlView },
  { path: "requests", title: "Requests", icon: "pulse", key: "r", open: requestsView, onHome: true },
  { path: "hot", title: "Hot keys", icon: "flame", key: "h", open: hotView, onHome: true },
  { path: "cluster", title: "Cluster", icon: "cluster", key: "c", open: clusterView, onHome: true },
  { path: "events", title: "Events", icon: "clock", key: "e", open: eventsView, onHome: true },
];

const main = h("main", { tabindex: -1 });
const footer = h("footer", { "aria-label": "The same as a command" });
const backLink = () => linkButton("Show the tables", href(["tables"]));
/** @type {{view: View, controller: AbortController, command?: Command} | undefined} */
let shown;

/** @param {View} view @param {string[]} path */
function dispatch(view, [first = "tables", table, tab = "items"]) {
  const section = SECTIONS.find(({ path }) => path === first);
  document.title = `${table ?? section?.title ?? "Tables"} · ddb`;
  if (first === "tables" && table) return tableView(view, decodeURIComponent(table), tab);
  if (first === "create") return createView(view);
  if (first === "backups") return allBackupsView(view);
  if (!section) return view.show(emptyState("search", "There is no such view", "Check the URL.", backLink()));
  if (section.onHome && !view.session.cluster)
    return view.show(
      emptyState(
        "lock",
        "This view is not available",
        withCode(view.session.cluster_why),
        button("Check again", () => location.reload()),
        backLink(),
      ),
    );
  return section.open(view);
}

/** The old view stays until the new one has content.  A control keeps the focus if both have its name.
 * @param {Session} session */
async function open(session) {
  const { path, params } = current();
  const controller = new AbortController();
  const focused = main.querySelector(":focus")?.getAttribute("name");
  /** @type {View} */
  const view = {
    session,
    params,
    signal: controller.signal,
    show(...content) {
      if (view.signal.aborted) return;
      main.inert = false;
      fill(main, content).scrollTo(0, 0);
      if (document.activeElement?.matches("aside input")) return;
      main.focus();
      focusIn(main, focused ? `[name="${CSS.escape(focused)}"]` : "[data-focus]");
    },
    showCommand(command) {
      if (shown?.view !== view) return;
      shown.command = command;
      fill(footer, commandBox(session, command));
    },
  };
  shown?.controller.abort();
  shown = { view, controller };
  document.querySelector("dialog")?.close();
  main.inert = true;
  fill(footer);
  try {
    await dispatch(view, path);
  } catch (error) {
    view.show(errorNotice(error), div("row", button("Try again", reload), backLink()));
  }
}

/** A cluster may have restarted with another port or key.  If the program does not answer, the view says so.
 * @param {Session} session */
async function refreshSession(session) {
  const before = JSON.stringify(session);
  Object.assign(session, await getSession().catch(() => ({})));
  if (shown?.command && JSON.stringify(session) !== before) shown.view.showCommand(shown.command);
}

/** @param {Session} session */
function start(session) {
  const sections = SECTIONS.filter((section) => session.cluster || !section.onHome);
  void open(session);
  const side = sidebar(session, sections);
  document.body.prepend(side.element, main, footer);
  listenToKeys(sections);
  addEventListener("beforeunload", (event) => shown?.view.isDirty?.() && event.preventDefault());
  addEventListener("hashchange", (event) => {
    if (shown?.view.isDirty?.() && !confirm("Your changes are not saved. Discard them?")) return remember(event.oldURL);
    void open(session);
    side.markCurrent();
    void refreshSession(session).then(side.showServer);
  });
}

applyTheme();
getSession().then(start, (error) => document.body.prepend(fill(main, errorNotice(error))));
