// The page without a mouse.
import assert from "node:assert/strict";
import { ddb } from "./programs.mjs";
import { assertSameItem, newDice, randomItem, times } from "./samples.mjs";
import { becomes, get, newName, newTable, plain, put } from "./server.mjs";
import { pageTest } from "./tab.mjs";

const STOPS_MAX = 60;
const hasFocus = (control) => control.evaluate((element) => element === document.activeElement);

async function tabTo(control) {
  for (let stops = 0; !(await hasFocus(control)); stops++) {
    assert.ok(stops < STOPS_MAX, `Tab does not reach ${control}`);
    await control.page().keyboard.press("Tab");
  }
}

async function typeAt(control, keys) {
  await tabTo(control);
  await control.page().keyboard.type(keys);
}

pageTest("a table and an item are created and deleted by keyboard", async (tab) => {
  const { keyboard } = tab.page;
  const table = newName();
  await tab.open("tables");
  await tab.sees("Create table");
  await keyboard.type("n");
  await becomes(() => hasFocus(tab.field("Table name")), true);
  await keyboard.type(table);
  await typeAt(tab.field("Partition key"), "id\n");
  await tab.sees("The table is empty");
  await keyboard.type("n");
  await becomes(() => hasFocus(tab.field("Value of id")), true);
  await keyboard.type("gt/?r"); // in a field these are no shortcuts
  await typeAt(tab.control("Add attribute"), "\nyear");
  await typeAt(tab.field("Type"), "N");
  await typeAt(tab.field("Value of year"), "1965");
  await keyboard.press("Control+Enter");
  await tab.sees("The item is created");
  assertSameItem(await get(table, "gt/?r"), plain({ id: "gt/?r", year: 1965 }));

  await typeAt(tab.control("Delete"), "\n");
  assert.ok(await hasFocus(tab.control("Cancel", tab.dialog)));
  await keyboard.press("Escape");
  await becomes(() => hasFocus(tab.control("Delete")), true);
  await keyboard.type("\n");
  await typeAt(tab.control("Delete item", tab.dialog), "\n");
  await tab.sees("The table is empty");
  await typeAt(tab.control("Settings"), "\n");
  await typeAt(tab.control("Drop table"), `\n${table}\n`);
  await tab.sees("is dropped");
});

pageTest("each shortcut does what the help says", async (tab) => {
  const { keyboard } = tab.page;
  const table = await newTable("--sort", "n:N");
  await put(table, ...times(53, (n) => plain({ id: "a", n })));
  await tab.open("tables");
  await tab.sees("Create table");
  for (const [keys, shown] of [[`/${table}\n`, "50 read"], ["]", "3 read"], ["[", "50 read"], ["jjjk\n", "id a n 1 "], ["y", "is copied"]]) {
    await keyboard.type(keys);
    await tab.sees(shown);
  }
  assert.equal(await tab.page.evaluate(() => navigator.clipboard.readText()), `ddb get ${table} a 1 --typed`);
  await ddb("del", table, "a", "1");
  await keyboard.type("r");
  await tab.sees("no such item");
  for (const title of ["PartiQL", "Requests", "Hot keys", "Cluster", "Events", "Tables"]) {
    await keyboard.type(`g${title[0].toLowerCase()}`);
    await tab.sees(title, tab.main.getByRole("heading", { level: 1 }));
    await keyboard.press("Escape");
  }
  await keyboard.type("?");
  await tab.sees("Find a table", tab.dialog);
});

pageTest("each control has a name", async (tab) => {
  const table = await newTable("--sort", "n:N", "--global", "index=other");
  await put(table, { ...randomItem(newDice()), ...plain({ id: "a", n: 1 }) });
  const ofTable = ["items?key=a&key=1&op=between&to=2&filter=x", "item?key=a&key=1", "changes", "indexes", "backups", "settings"];
  for (const path of ["tables", "create", "sql", "requests", "hot", "cluster", "events", ...ofTable.map((view) => `tables/${table}/${view}`)]) {
    await tab.open(path);
    await tab.sees(/^(?!.*Loading).+/, tab.main);
    assert.doesNotMatch(await tab.page.locator("body").ariaSnapshot(), /- (button|link|\w+box|spinbutton)(:| \[|$)/m, path);
  }
});

pageTest("the theme follows the system, until the user chooses one", async (tab) => {
  const hasLightText = () => tab.main.evaluate((element) => /\d+/.exec(getComputedStyle(element).color)[0] > 128);
  await tab.open("tables");
  await becomes(hasLightText, false);
  await tab.page.emulateMedia({ colorScheme: "dark" });
  await becomes(hasLightText, true);
  await typeAt(tab.control("Switch between light and dark", tab.page), "\n");
  await tab.page.reload();
  await becomes(hasLightText, false);
});
