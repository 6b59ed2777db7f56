// Under `ddb local` each access key and region has its own tables.
import assert from "node:assert/strict";
import { bash } from "./programs.mjs";
import { pageTest } from "./tab.mjs";

const as = (key, line) => bash(line, { AWS_ACCESS_KEY_ID: key, AWS_REGION: "eu-west-1" });

for (const key of ["shop", "blog"]) await as(key, `ddb create music --key id; ddb tail music --enable --once; ddb put music '{"id": "a", "of": "${key}"}'`);

pageTest("the page shows whose tables there are, and acts as the chosen owner", async (tab) => {
  await tab.serve([], { AWS_ACCESS_KEY_ID: "stranger" });
  await tab.open("tables");
  await tab.sees(/tables of stranger in us-east-1.*blog eu-west-1 · 1 table.*No tables yet/);
  await tab.click(/^shop/);
  await tab.click("music");
  await tab.showsColumn(1, ["shop"]);
  assert.equal(JSON.parse(await tab.runCommand()).of, "shop");
  await tab.click("a");
  await tab.fill({ "Value of of": "edited" });
  await tab.click("Save");
  await tab.sees("The item is saved");
  assert.match(await as("shop", "ddb get music a"), /edited/);
  await tab.click("Changes");
  await tab.click("Last 24 hours");
  await tab.sees(/"shop".*"edited"/);

  await tab.click("Hot keys", tab.page);
  await tab.fill({ Table: "music" });
  await tab.click("Filter");
  await tab.runCommand(/music/);
  await tab.sees(/is hot|Reads/);

  await tab.click("Tables", tab.page);
  await tab.click(/^blog/);
  await tab.sees("tables of blog");
  await tab.click("music");
  await tab.showsColumn(1, ["blog"]);
});

pageTest("the command for hot keys finds the table of an owner whose long key is hashed", async (tab) => {
  const key = "long".repeat(10);
  await as(key, "ddb create music --key id");
  await tab.serve([], { AWS_ACCESS_KEY_ID: key, AWS_REGION: "eu-west-1" });
  await tab.open("hot", { table: "music" });
  await tab.runCommand(/\+[0-9a-f]{16}:music/);
});
