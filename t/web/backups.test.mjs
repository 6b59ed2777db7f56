// Backups and point-in-time recovery.
import assert from "node:assert/strict";
import { ddb } from "./programs.mjs";
import { assertSameItem, newDice, randomItem } from "./samples.mjs";
import { get, newTable, put } from "./server.mjs";
import { twinTest } from "./tab.mjs";

twinTest("a backup is made, restored after its table is dropped, and deleted", async (tab, submit) => {
  const table = await newTable();
  const item = { ...randomItem(newDice()), id: { S: "kept" } };
  const row = tab.main.getByRole("row", { name: table });
  await put(table, item);
  await tab.open(`tables/${table}/backups`);
  await tab.click("Create backup");
  await tab.fill({ "Backup name": "--nightly" }, tab.dialog);
  await submit("Create backup");
  await tab.sees(/--nightly .*Available/, row);
  assert.match(await tab.runCommand(), /--nightly/);

  await ddb("drop", "--yes", table);
  await tab.open("tables");
  await tab.click("All backups");
  await tab.click("Restore", row);
  await submit("Restore");
  await tab.open(`tables/${table}-restored/items`);
  await tab.showsColumn(0, ["kept"]);
  assertSameItem(await get(`${table}-restored`, "kept"), item);

  await tab.open("backups");
  assert.match(await tab.runCommand(), /--nightly/);
  await tab.click("Delete", row);
  await submit("Delete backup");
  await tab.sees("No backups");
});

twinTest("point-in-time recovery is turned on and off", async (tab, submit) => {
  await tab.open(`tables/${await newTable()}/backups`);
  for (const [button, shown] of [["Turn on", /Enabled .*from 2\d{3}-/], ["Turn off", "Disabled"]]) {
    await tab.click(button);
    await submit(button);
    await tab.sees(shown, tab.region("Point-in-time recovery"));
  }
});
