// The sidebar: the sections, the tables, and the server and key that the page uses.
import { figure } from "./core/format.js";
import { moveFocus, showShortcuts } from "./keyboard.js";
import { caller, current, go, href, tableHref } from "./route.js";
import { matching, onRefresh, refreshTableNames, tableNames } from "./table_names.js";
import { iconButton, input } from "./ui/controls.js";
import { div, h, span, update } from "./ui/dom.js";
import { icon } from "./ui/icons.js";
import { facts } from "./ui/layout.js";
import { badge } from "./ui/messages.js";

/** @typedef {{path: string, title: string, icon: import("./ui/icons.js").Icon, key: string, open: (view: View) =>
 * unknown, onHome?: boolean}} Section */

const TABLES_MAX = 100;
const systemIsDark = matchMedia("(prefers-color-scheme: dark)");
const systemTheme = () => (systemIsDark.matches ? "dark" : "light");

export function applyTheme() {
  document.documentElement.dataset.theme = localStorage.getItem("theme") ?? systemTheme();
  systemIsDark.onchange = applyTheme;
}

/** A switch back to the system's theme follows the system again. */
function switchTheme() {
  const theme = document.documentElement.dataset.theme === "dark" ? "light" : "dark";
  if (theme === systemTheme()) localStorage.removeItem("theme");
  else localStorage.setItem("theme", theme);
  applyTheme();
}

/** A key that may not list the tables can still open one by its name. */
function tableFinder() {
  const filter = input({
    placeholder: "Find a table",
    "aria-label": "Find a table",
    onfocus: refreshTableNames,
    oninput: render,
  });
  const list = h("nav", { class: "names", "aria-label": "Tables" });
  const found = async () => matching(await tableNames().catch(() => []), filter.value);

  async function render() {
    const names = await found();
    const [, table] = current().path;
    update(
      list,
      names
        .slice(0, TABLES_MAX)
        .map((name) =>
          h("a", { href: tableHref(name), title: name, tabindex: -1, "aria-current": name === table && "page" }, name),
        ),
      names.length > TABLES_MAX && h("p", {}, `${figure(names.length - TABLES_MAX)} more; type to find them`),
      names.length === 0 && filter.value && h("p", {}, "No match. Enter opens the table of this name."),
    );
  }
  /** @param {KeyboardEvent} event */
  async function onkeydown(event) {
    const typed = filter.value.trim();
    if (event.key === "ArrowDown" || event.key === "ArrowUp") {
      event.preventDefault();
      moveFocus(".finder :is(input, a)", event.key === "ArrowDown" ? 1 : -1);
    } else if (event.key === "Enter" && event.target === filter && typed) {
      const names = await found();
      filter.value = "";
      filter.blur();
      go(tableHref(names.includes(typed) ? typed : (names[0] ?? typed)));
    }
  }
  onRefresh(render);
  return { element: h("div", { class: "finder", onkeydown }, div("find", filter, h("kbd", {}, "/")), list), render };
}

/** @param {Session} session @param {Section[]} sections */
export function sidebar(session, sections) {
  const finder = tableFinder();
  const links = h("nav", { "aria-label": "Sections" });
  const server = div();
  const whole = (/** @type {string} */ text) => h("span", { title: text }, text);

  function markCurrent() {
    const [first = "tables", table] = current().path;
    update(
      links,
      sections.map((section) =>
        h(
          "a",
          { href: href([section.path]), "aria-current": section.path === first && !table && "page" },
          icon(section.icon),
          section.title,
        ),
      ),
    );
    void finder.render();
  }
  function showServer() {
    const { key, region } = caller(session);
    update(
      server,
      facts({ Server: whole(session.endpoint.replace(/^https?:\/\//, "")), Region: whole(region), Key: whole(key) }),
    );
  }
  markCurrent();
  showServer();
  const element = h(
    "aside",
    {},
    div(
      "row tight brand",
      h("img", { src: "icon.svg", alt: "", width: 20, height: 20 }),
      h("strong", { title: session.version }, "ddb"),
      span("grow", session.read_only && badge("Read-only")),
      iconButton("keyboard", "Keyboard shortcuts", () => showShortcuts(sections)),
      iconButton("theme", "Switch between light and dark", switchTheme),
    ),
    links,
    finder.element,
    !session.cluster && h("a", { class: "why", href: href(["cluster"]) }, "Why is the cluster not shown?"),
    server,
  );
  return { element, markCurrent, showServer };
}
