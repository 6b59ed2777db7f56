// bench.mjs PART ITEMS RATE SECONDS ROUNDS: the browser's side of t/bench/web.  Prints a line for each figure: what, figure, unit, target.
import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { WAIT_MS, consumedUnits, ddb, openWindow, run, serve, start } from "./programs.mjs";

const TARGET_MS = 1000;
const SETTLE_MS = 300; // for the browser, which closes one tab and opens another
const [part, items, rate, seconds, rounds] = process.argv.slice(2);
const keyName = JSON.parse(await ddb("desc", "bench", "--json")).KeySchema[0].AttributeName;
const key = encodeURIComponent(JSON.parse(await ddb("scan", "bench", "--limit", "1"))[keyName]);

// A name, the URL, and the text by which the content is known.
const VIEWS = [
  ["Tables, with 30 descriptions", "tables", /^(((?!On demand).)*On demand){30}/],
  ["Scan", "tables/bench/items", /50 read/],
  ["Scan, 300 a page", "tables/bench/items?limit=300", /300 read/],
  ["Query", `tables/bench/items?key=${key}`, /1 read/],
  ["Item", `tables/bench/item?key=${key}`, /Add attribute/],
  ["PartiQL", "sql?statement=SELECT * FROM bench", /50 items/],
  ["Indexes", "tables/bench/indexes", /No indexes/],
  ["Backups", "tables/bench/backups", /No backups.*Disabled/],
  ["Settings", "tables/bench/settings", /do not expire/],
  ["Events", "events", /created: /],
  ["Cluster", "cluster", /\d leaders/],
];
const LIVE_VIEWS = [
  ["Requests", "requests", /GetItem/],
  ["Changes", "tables/bench/changes", /Modify/],
  ["Hot keys", "hot", /Reads\/s/],
  ["Cluster", "cluster", /\d leaders/],
];

const context = await openWindow();
const row = (...fields) => console.log(fields.join("\t"));
const median = (list) => Math.round(list.sort((a, b) => a - b)[list.length >> 1]);

// Runs in the page.  Answers the time of the frame after the text has come: since `hash` was set, or else since the navigation began.
async function timeOfContent({ hash, text, limitMs }) {
  const began = hash ? performance.now() : 0;
  const frame = () => new Promise(requestAnimationFrame);
  if (hash && text.test(document.querySelector("main").textContent)) throw new Error(`the previous view has ${text}, too`);
  if (hash) location.hash = hash;
  while (!text.test(document.querySelector("main")?.textContent)) {
    if (performance.now() - began > limitMs) throw new Error(`no ${text} in ${document.body.innerText}`);
    await frame();
  }
  await frame();
  return performance.now() - began;
}

// Each look has a new `ddb web`, so it finds no feed running.
async function withTab([, path, text], look) {
  const web = await serve();
  const page = await context.newPage();
  await sleep(SETTLE_MS);
  await page.goto(`${web.url}#/${path}`, { waitUntil: "commit" });
  const result = await look({ web, page, ms: await page.evaluate(timeOfContent, { text, limitMs: WAIT_MS }) });
  await page.close();
  await web.stop();
  return result;
}

async function times(view) {
  const [name, path, text] = view;
  const [fresh, switched] = [[], []];
  for (let i = 0; i < rounds; i++) {
    fresh.push(await withTab(view, ({ ms }) => ms));
    switched.push(
      await withTab(["", "sql", /Run a statement/], ({ page }) => page.evaluate(timeOfContent, { hash: `#/${path}`, text, limitMs: WAIT_MS })),
    );
  }
  row(`${name}: in a new tab`, median(fresh), "ms", TARGET_MS);
  row(`${name}: from another view`, median(switched), "ms", TARGET_MS);
}

// A child that has ended meanwhile counts as nothing.
async function proportionalBytes(pids) {
  const maps = await Promise.all(pids.map((pid) => readFile(`/proc/${pid}/smaps_rollup`, "utf8").catch(() => "")));
  return maps.reduce((sum, text) => sum + 1024 * (/^Pss: *(\d+)/m.exec(text)?.[1] ?? 0), 0);
}

// Reports are short-lived children, so this is the peak of two seconds.
async function programBytes({ pid }) {
  let peak = 0;
  for (const end = Date.now() + 2000; Date.now() < end; await sleep(50)) {
    const pids = (await run("ps", ["-o", "pid=", "--pid", pid, "--ppid", pid])).match(/\d+/g);
    peak = Math.max(peak, await proportionalBytes(pids));
  }
  return peak;
}

async function memory(name, { web, page }) {
  const tools = await context.newCDPSession(page);
  const megabytes = (bytes) => (bytes / 2 ** 20).toFixed(1);
  for (const [when, pause] of [["early", Math.min(20, seconds)], ["late", seconds]]) {
    await sleep(1000 * pause);
    row(`${name}, ${when}: ddb web with its children`, megabytes(await programBytes(web)), "MB");
    await tools.send("HeapProfiler.collectGarbage");
    const { usedSize, embedderHeapUsedSize = 0 } = await tools.send("Runtime.getHeapUsage");
    row(`${name}, ${when}: the page's heaps, of scripts and elements`, megabytes(usedSize + embedderHeapUsedSize), "MB");
  }
}

// The rate that the view itself counts shows both that the load is there and that the view keeps up.
async function countedRate({ page }) {
  const counted = async () => Number(/([\d,]+) request/.exec(await page.getByText(/^[\d,]+ request/).textContent())[1].replaceAll(",", ""));
  const [before, began] = [await counted(), Date.now()];
  await sleep(1000 * Math.min(20, seconds));
  row("Requests: counted by the view", Math.round((1000 * ((await counted()) - before)) / (Date.now() - began)), "/s");
}

const PARTS = {
  async views() {
    for (const view of VIEWS) await times(view);
  },
  async live() {
    const load = start("ddb", ["bench", "--workload=a", "--keys=zipf", "--size=200", `--items=${items}`, `--rate=${rate}`, "--duration=1d"]);
    await withTab(LIVE_VIEWS[0], countedRate);
    for (const view of LIVE_VIEWS) await times(view);
    for (const view of LIVE_VIEWS) await withTab(view, (tab) => memory(view[0], tab));
    await load.stop();
  },
  async idle() {
    const web = await serve();
    for (const [, path, text] of [...VIEWS, ...LIVE_VIEWS.map(([name, path]) => [name, path, /Live|Hot keys|leaders/])]) {
      const page = await context.newPage();
      await page.goto(`${web.url}#/${path}`);
      await page.evaluate(timeOfContent, { text, limitMs: WAIT_MS });
    }
    const before = await consumedUnits();
    await sleep(500 * seconds);
    row(`all views open for ${seconds / 2} s: consumed capacity`, (await consumedUnits()) - before, "units", 0);
    await web.stop();
  },
};
await PARTS[part]();
await context.browser().close();
