// Items pass the editor unchanged.
import assert from "node:assert/strict";
import { EXTREMES, assertSameItem, newDice, randomItem, text, times } from "./samples.mjs";
import { get, newTable, plain, put } from "./server.mjs";
import { pageTest } from "./tab.mjs";

const table = await newTable();

// An unchanged save writes nothing, and an edit writes one attribute.  Only a copy writes all that the editor holds.
async function assertSurvives(tab, id, attributes) {
  const item = (changes) => ({ ...attributes, ...plain({ id, _edit: "old", ...changes }) });
  const json = tab.main.getByLabel("Item as DynamoDB JSON");
  async function save(button, changes) {
    const answered = tab.page.waitForResponse(/(Put|Update)Item/);
    await tab.click(button);
    assert.ok((await answered).ok());
    await tab.main.getByText("Not saved").waitFor({ state: "detached" });
    assertSameItem(await get(table, changes.id ?? id), item(changes));
  }
  await put(table, item());
  tab.calls = [];
  await tab.open(`tables/${table}/item`, { key: id });
  await tab.click("Save");
  await tab.sees("nothing was written");
  assert.deepEqual(tab.writes, []);

  await tab.fill({ "Value of _edit": "in the form" });
  await save("Save", { _edit: "in the form" });

  await tab.click("JSON");
  assertSameItem(JSON.parse(await json.inputValue()), item({ _edit: "in the form" }));
  await json.evaluate((area) => area.setSelectionRange(area.value.indexOf("the form"), area.value.indexOf("the form") + 8));
  await json.press("J");
  await save("Save", { _edit: "in J" });

  await tab.click("Form");
  const isEscaped = (await tab.field("Value of id").inputValue()) !== id;
  await tab.fill({ "Value of id": isEscaped ? JSON.stringify(`${id} copy`) : `${id} copy` });
  await tab.sees("A changed key makes another item");
  await save("Save as a new item", { _edit: "in J", id: `${id} copy` });
  assertSameItem(await get(table, id), item({ _edit: "in J" }));
}

pageTest("random items of all ten types stay equal", async (tab) => {
  const dice = newDice();
  for (let i = 0; i < (process.env.ROUNDS ?? 12); i++) await assertSurvives(tab, text(dice) + i, randomItem(dice));
});

for (const [name, attributes] of Object.entries(EXTREMES)) {
  pageTest(`an item with ${name} stays equal`, (tab) => assertSurvives(tab, name, attributes));
}

pageTest("one save changes as many attributes as a condition can cover, and refuses more", async (tab) => {
  const item = (changed) => plain({ id: "wide", ...Object.fromEntries(times(3000, (i) => [`x${i}`, Number(i < changed)])) });
  await put(table, item(0));
  await tab.open(`tables/${table}/item`, { key: "wide" });
  await tab.click("JSON");
  for (const [changed, message, stored] of [[2048, "at most 2,047 attributes", 0], [2047, "The item is saved.", 2047]]) {
    await tab.fill({ "Item as DynamoDB JSON": JSON.stringify(item(changed)) });
    await tab.click("Save");
    await tab.sees(message);
    assertSameItem(await get(table, "wide"), item(stored));
  }
});
