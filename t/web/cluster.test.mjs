// The views of a cluster of three nodes, while its processes and ddb web fail.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { kill } from "../deaths/kill.mjs";
import { ddb, run } from "./programs.mjs";
import { eventually, get, newTable, plain, put } from "./server.mjs";
import { pageTest } from "./tab.mjs";

const { DDB_HOME, DDB_PORT, PAGE_PORT, TEMP } = process.env;
const table = await newTable();
const nodeBox = (tab, name) => tab.main.getByRole("group", { name: `Node ${name}` });

pageTest("the picture has zones, leaders and heat, and the charts follow the traffic", async (tab) => {
  await tab.open("cluster", { table: "bench" });
  tab.start("ddb bench --rate 200 --items 10 --duration 1h");
  await tab.sees(/Zone.*Node a.*Zone.*Node b.*Zone.*Node c/i, tab.region("Partitions"));
  await tab.sees(/[1-9] leader/, tab.region("Partitions"));
  await tab.sees(/[12]\d\d a second/, tab.region("Requests"));
  await tab.sees(/[1-9][\d.]* ms at p99/, tab.region("Latency"));
  await tab.main.getByRole("group", { name: "Replicas" }).press("ArrowRight");
  await tab.sees(/bench · partition \d+.* · [\d.]+ requests\/s/);
  await eventually(async () => {
    await assert.rejects(get("missing", "a"));
    assert.match(await tab.region("Errors a second").innerText(), /[1-9][\d.]*\s+refused/);
  });
});

pageTest("a killed node appears, and goes when it heals", async (tab) => {
  const supervisor = Number(readFileSync(`${DDB_HOME}/ddb.pid`, "utf8"));
  const node = Number(await run("pgrep", ["-P", supervisor, "-f", "ddb-node .*--node b"]));
  assert.ok(supervisor > 1 && node > 1);
  await tab.open("cluster");
  await tab.sees("Healthy");
  kill(supervisor, "SIGSTOP"); // or it would start the node again at once
  try {
    kill(node, "SIGKILL");
    await tab.sees(/Problem.*node.b/, tab.alert);
    await tab.sees(/Down .*\D0 leaders/, nodeBox(tab, "b"));
    await tab.sees("Up", nodeBox(tab, "a"));
    await tab.sees("node b does not respond", tab.region("Last events"));
    await assert.rejects(tab.runCommand(), { stdout: /node.b/ });
  } finally {
    kill(supervisor, "SIGCONT");
  }
  await tab.sees("Healthy");
  await tab.sees("Up", nodeBox(tab, "b"));
  await tab.click("All events");
  await tab.fill({ Filter: "node b responds again" });
  await tab.sees(/Event [\d: -]+ back node b responds again/, tab.main);
  const events = tab.start(await tab.command());
  await eventually(() => assert.match(events.lines.join(), /node b responds again/));
});

pageTest("a cluster that is down is not called healthy, and the views go on when it is back", async (tab) => {
  await ddb("tail", table, "--enable", "--once");
  await tab.serve(["--home", DDB_HOME]);
  for (const [path, working, after] of [["cluster", "Healthy", /Healthy.*\d a second/], ["requests", "Live", /PutItem/], [`tables/${table}/changes`, "Live", /id a/]]) {
    await tab.open(path);
    await tab.sees(working);
    await ddb("down");
    await tab.sees(/is stopped|not running|not answer|no cluster|cannot (connect|reach)|Connection refused|interrupted/i, tab.main);
    assert.doesNotMatch(await tab.main.innerText(), /Healthy/);
    await ddb("up", "-d", "--port", DDB_PORT);
    await eventually(async () => {
      await put(table, plain({ id: "a", time: Date.now() }));
      assert.match((await tab.main.innerText()).replace(/\s+/g, " "), after);
      assert.equal(await tab.alert.count(), 0);
    });
  }
});

pageTest("the page says that ddb web has stopped, and afterwards that its list has a gap", async (tab) => {
  const options = ["--port", PAGE_PORT, "--token-file", `${TEMP}/token`];
  await tab.serve(options);
  await tab.open("requests");
  await tab.sees("Live");
  await tab.web.stop();
  await tab.sees("ddb web has stopped", tab.alert);
  await tab.serve(options);
  await tab.sees(/Live.*was interrupted/);
  await get(table, "afterwards");
  await tab.sees("afterwards");
});

pageTest("the sidebar follows the cluster to another port", async (tab) => {
  await tab.serve(["--home", DDB_HOME]);
  await tab.open("sql");
  await tab.sees(`127.0.0.1:${DDB_PORT}`);
  await ddb("down");
  await ddb("up", "-d", "--port", PAGE_PORT);
  await eventually(async () => {
    for (const section of ["Tables", "PartiQL"]) await tab.click(section, tab.page);
    assert.ok((await tab.page.getByRole("complementary").innerText()).includes(`:${PAGE_PORT}`));
  });
});
