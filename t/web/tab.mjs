// A test with a tab and a `ddb web` of its own.  t/web/README says what fails every such test.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { bash, openWindow, run, serve, start } from "./programs.mjs";
import { becomes, eventually } from "./server.mjs";

class Tab {
  faults = [];
  // The operations that the page has asked for.
  calls = [];
  #programs = [];
  #origins = new Set();
  #inspections = [];

  constructor(page) {
    this.page = page;
    this.main = page.getByRole("main");
    this.dialog = page.getByRole("dialog");
    this.alert = page.getByRole("alert");
    page.on("dialog", (question) => (this.declines ? question.dismiss() : question.accept()));
    page.on("pageerror", (error) => this.faults.push(error.stack));
    // Chromium logs each violation of the content security policy as an error.  So it does each refusal of the API.
    page.on("console", (message) => {
      if (message.type() === "error" && !message.location().url.includes("/api/")) this.faults.push(message.text());
    });
    page.on("request", (request) => {
      const { origin, pathname } = new URL(request.url());
      if (!this.#origins.has(origin)) this.faults.push(`a request to ${request.url()}`);
      if (pathname.includes("/api/call/")) this.calls.push(pathname.split("/").pop());
    });
    page.on("requestfinished", (request) => request.url().includes("/api/") && this.#inspections.push(this.#inspect(request)));
  }

  // The browser forgets an answer when it leaves the page.
  async #inspect(request) {
    const text = await request.response().then(async (answer) => JSON.stringify(answer.headers()) + (await answer.text())).catch(() => "");
    const secrets = [process.env, this.env].flatMap((env) => env.AWS_SECRET_ACCESS_KEY ?? []);
    if (secrets.some((secret) => text.includes(secret))) this.faults.push(`the secret in ${request.url()}`);
  }

  // Without this call, the first `open` starts a plain `ddb web`.
  async serve(options = [], env = {}) {
    this.env = env;
    this.web = await serve(options, env);
    this.#programs.push(this.web);
    this.#origins.add(new URL(this.web.url).origin);
  }

  // It ends with the test.
  start(line) {
    this.#programs.push(start("bash", ["-c", `exec env ${line}`], this.env));
    return this.#programs.at(-1);
  }

  // Loads the page anew, so nothing of the previous view can be taken for this one.
  async open(path, query) {
    if (!this.web) await this.serve();
    const url = `${this.web.url}#/${path}${query ? `?${new URLSearchParams(query)}` : ""}`;
    if (!this.page.url().startsWith(this.web.url)) return this.page.goto(url);
    await this.page.evaluate((target) => history.replaceState(null, "", target), url);
    return this.page.reload();
  }

  async close() {
    await this.page.close();
    await Promise.all(this.#inspections);
    for (const program of this.#programs) {
      if ((await program.stop()) !== 0 && program.url) this.faults.push(`ddb web has failed: ${program.messages}`);
    }
  }

  get writes() {
    return this.calls.filter((operation) => !/^(Get|List|Describe|Query|Scan)/.test(operation));
  }

  region(name) {
    return this.page.getByRole("region", { name, exact: true });
  }

  // A button or a link.
  control(name, within = this.main) {
    return within.getByRole("button", { name, exact: true }).or(within.getByRole("link", { name, exact: true }));
  }

  click(name, within) {
    return this.control(name, within).first().click();
  }

  // The last one of this name, which is the one that was added last.
  field(name, within = this.main) {
    const roles = ["textbox", "searchbox", "combobox", "spinbutton", "checkbox"];
    return roles.map((role) => within.getByRole(role, { name, exact: true })).reduce((a, b) => a.or(b)).last();
  }

  // Types, chooses or ticks, in the order of the members.
  async fill(values, within) {
    for (const [name, value] of Object.entries(values)) {
      const field = this.field(name, within);
      if (typeof value === "boolean") await field.setChecked(value);
      else if (await field.evaluate((element) => element.matches("select"))) await field.selectOption(value);
      else await field.fill(value);
    }
  }

  sees(text, within = this.page.locator("body")) {
    return eventually(async () => {
      const shown = (await within.allInnerTexts()).join(" ").replace(/\s+/g, " ");
      assert.ok(text instanceof RegExp ? text.test(shown) : shown.includes(text), `${text} is not shown`);
    });
  }

  // The texts of a grid's column.
  column(index, within = this.main) {
    return within.getByRole("row").evaluateAll((rows, i) => rows.slice(1).map((row) => row.cells[i].textContent.trim()), index);
  }

  showsColumn(index, expected, within) {
    return becomes(() => this.column(index, within), expected.map(String));
  }

  // What "Copy the command" copies, in the dialog if one is open.  The command follows the typing a little later.
  async command(expected = /ddb/) {
    const within = (await this.dialog.count()) > 0 ? this.dialog : this.page.getByRole("contentinfo");
    await this.page.evaluate(() => navigator.clipboard.writeText(""));
    return eventually(async () => {
      await this.click("Copy the command", within);
      const line = await this.page.evaluate(() => navigator.clipboard.readText());
      assert.match(line, expected);
      return line;
    });
  }

  async runCommand(expected) {
    return bash(await this.command(expected), this.env);
  }

  // Runs `action` after the page has sent this operation, and before ddb web gets it.
  before(operation, action) {
    return this.page.route(`**/api/call/${operation}`, (route) => action().then(() => route.continue()), { times: 1 });
  }
}

// The tests of a file share a browser.
let context;
after(() => context?.browser().close());

export function pageTest(name, body) {
  test(name, async (t) => {
    context ??= await openWindow();
    const tab = new Tab(await context.newPage());
    try {
      await body(tab, t);
    } catch (error) {
      const shown = await tab.main.or(tab.dialog).allInnerTexts().then(String, String);
      t.diagnostic(JSON.stringify({ url: tab.page.url(), faults: tab.faults, shown: shown.replace(/\s+/g, " ").slice(0, 1500) }));
      throw error;
    } finally {
      await tab.close();
    }
    assert.deepEqual(tab.faults, []);
  });
}

// Two tests of one body.  Its `submit(BUTTON, PATTERN, ANSWER)` presses the button in one.  In the other, bash runs the command that is shown,
// once that matches the PATTERN.  A command that asks for an ANSWER gets a terminal.
export function twinTest(name, body) {
  pageTest(`${name}, by the page`, (tab, t) =>
    body(tab, async (button) => {
      const answered = tab.page.waitForResponse(/api\/call\/(?!Get|List|Describe)/);
      await tab.click(button, (await tab.dialog.count()) > 0 ? tab.dialog : tab.main);
      assert.ok((await answered).ok());
      await tab.dialog.waitFor({ state: "detached" });
    }, t));
  pageTest(`${name}, by its command`, (tab, t) =>
    body(tab, async (_, expected, answer) => {
      if (answer) await run("script", ["-qec", await tab.command(expected), "/dev/null"], { input: `${answer}\n`, env: { SHELL: "/bin/bash" } });
      else await tab.runCommand(expected);
      assert.deepEqual(tab.writes, []);
      await tab.page.reload();
    }, t));
}
