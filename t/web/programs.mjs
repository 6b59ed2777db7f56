// Starts what the tests and the benchmark of the page need: Chromium, `ddb web`, and other commands.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

export const WAIT_MS = 1000 * (process.env.WAIT_SECONDS ?? 120);

// Answers a window, whose blank tab keeps it open: a new window costs far more than a new tab.
// The browser can resolve no name, and no address but that of loopback.
export async function openWindow() {
  const { chromium } = await import("playwright-core"); // which the tests without a browser do not install
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM,
    args: ["--disable-gpu", "--disable-quic", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
  });
  const context = await browser.newContext({ permissions: ["clipboard-read", "clipboard-write"] });
  context.setDefaultTimeout(WAIT_MS);
  await context.newPage();
  return context;
}

// The standard output of a program, which must succeed.
export async function run(program, words, { input = "", env = {} } = {}) {
  const running = promisify(execFile)(program, words, { env: { ...process.env, ...env }, maxBuffer: 256 << 20 });
  running.child.stdin.end(input || undefined);
  return (await running).stdout;
}

export const ddb = (...words) => run("ddb", words);

// As if the line were pasted: it is no argument, so it may be of any length.
export const bash = (line, env) => run("bash", ["--norc", "-e", "-o", "pipefail"], { input: `${line}\n`, env });

export const jsonLines = (text) => text.split("\n").filter(Boolean).map((line) => JSON.parse(line));

// A program that keeps running.  `lines` grows with its output.
export function start(program, words, env = {}) {
  const child = spawn(program, words, { env: { ...process.env, ...env }, stdio: ["ignore", "pipe", "pipe"] });
  const kill = () => child.kill();
  const ended = once(child, "close").then(() => process.off("exit", kill));
  const reader = createInterface(child.stdout);
  const started = {
    pid: child.pid,
    lines: [],
    messages: "",
    ended,
    spoke: Promise.race([once(reader, "line"), ended]),
    async stop() {
      kill();
      await ended;
      return child.exitCode;
    },
  };
  process.on("exit", kill);
  reader.on("line", (line) => started.lines.push(line));
  child.stderr.on("data", (text) => (started.messages += text));
  return started;
}

export async function serve(options = [], env = {}) {
  const web = start("ddb", ["web", ...(options.includes("--port") ? [] : ["--port", "0"]), ...options], env);
  await web.spoke;
  if (web.lines.length === 0) throw new Error(`ddb web has ended: ${web.messages}`);
  return Object.assign(web, { url: web.lines[0] });
}

// Of all tables, since the routers have started.
export async function consumedUnits() {
  const samples = [...(await ddb("metrics")).matchAll(/^ddb_table_consumed_units_total\S* (\S+)/gm)];
  return samples.reduce((sum, [, units]) => sum + Number(units), 0);
}
