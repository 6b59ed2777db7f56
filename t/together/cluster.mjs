// A cluster as `ddb up` runs it, each process with its own clock, and what the test does to it.
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync, statSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { Client, Unavailable } from "../diff/client.mjs";
import { kill } from "../deaths/kill.mjs";
import { slim } from "./large.mjs";

const LIBRARY = new URL("../../build/rel/t/tools/clock.so", import.meta.url).pathname;
const WAIT_MS = Number(process.env.WAIT_SECONDS ?? 120) * 1000;           // only against hanging

// Call `attempt` until it returns something true, and return that.
export async function until(what, attempt) {
  const end = Date.now() + WAIT_MS;
  for (let nap = 10; ; nap = Math.min(nap + 10, 250)) {
    const result = await attempt();
    if (result) return result;
    if (Date.now() > end) throw new Error(`not within ${WAIT_MS / 1000} s: ${typeof what === "function" ? what() : what}`);
    await pause(nap);
  }
}

// Of a process that may end at any moment.
function proc(pid, file) {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "latin1");
  } catch (e) {
    if (!["ENOENT", "ESRCH"].includes(e.code)) throw e;
    return "";
  }
}

const children = (pid) => proc(pid, `task/${pid}/children`).split(" ").filter(Boolean).map(Number);
export const family = (pid) => [pid, ...children(pid).flatMap(family)];
const isDead = (pid) => proc(pid, "cmdline") === "";

export function signal(pid, name) {
  try {
    kill(pid, name);
  } catch (e) {
    if (e.code !== "ESRCH") throw e;
  }
}

export class Cluster {
  port = 0;
  replaced = 0;

  //   options    for each `ddb up`
  //   clock      the name of one clock for all processes
  //   encrypted  with the key file HOME.keys
  constructor(bin, home, clocks, { region = "us-east-1", replicas = 3, options = [], clock, encrypted } = {}) {
    Object.assign(this, { bin, home, clocks, region, clock, options: ["--region", region, "--replicas", replicas, ...options] });
    this.nodes = ["a", "b", "c"].slice(0, replicas);                       // the oldest first
    const own = Object.entries(process.env).filter(([name]) => !/^(AWS_|DDB_|TEST_CLOCK)/.test(name));
    const LD_PRELOAD = [process.env.LD_PRELOAD, LIBRARY].filter(Boolean).join(":");
    this.env = { ...Object.fromEntries(own), DDB_HOME: home, LD_PRELOAD, TEST_CLOCKS: clocks.dir, TEST_CLOCK: clock };
    if (!encrypted) return;
    execFileSync(`${bin}/ddb`, ["encrypt", "new-key", `${home}.keys`], { env: this.env });
    this.options.push("--encryption-key", `${home}.keys`);
  }

  // Resolves to what the program prints; rejects with its message.
  async run(program, args, env) {
    try {
      return (await promisify(execFile)(`${this.bin}/${program}`, args.map(String), { env: { ...this.env, ...env }, maxBuffer: 1 << 30, timeout: WAIT_MS })).stdout;
    } catch (e) {
      throw new Error(`${program} ${args.join(" ")}: exit ${e.code ?? e.signal}: ${e.stderr?.trim()}`, { cause: e });
    }
  }

  ddb(...args) {
    return this.run("ddb", args);
  }

  archive(...args) {
    return this.run("ddb-archive", args, { TEST_CLOCK: this.clock ?? "archive" });
  }

  // For output that is too long to keep.
  async *archiveLines(...args) {
    const child = spawn(`${this.bin}/ddb-archive`, args, { env: this.env, stdio: ["ignore", "pipe", "inherit"] }), closed = once(child, "close");
    yield* createInterface({ input: child.stdout });
    const [code, signalName] = await closed;
    if (code !== 0) throw new Error(`ddb-archive ${args.join(" ")}: exit ${code ?? signalName}`);
  }

  // Waits for a whole round of continuous archiving.  Each round ends by setting the times of run/archived.
  async archiveRound() {
    const seen = new Set();
    await until(`the archive of ${this.region} makes a round`, () =>
      seen.add(statSync(`${this.home}/run/archived`, { throwIfNoEntry: false })?.ctimeMs).size > 2);
  }

  // For commands that may fail while processes are killed.
  insist(command) {
    let why;
    return until(() => why, () => command().then((out) => ({ out }), (e) => void (why = e.message))).then((done) => done.out);
  }

  async start() {
    if (this.closed) throw new Error("the run has ended");
    await this.ddb("up", "-d", "--port", this.port, "--no-throttle", "--sweep", "1s", "--scrub", "0", ...this.options);
    this.supervisor = Number(readFileSync(`${this.home}/ddb.pid`, "latin1"));
    this.port = Number(readFileSync(`${this.home}/port`, "latin1"));
  }

  async up() {
    await this.insist(() => (this.starting = this.start()));
    if (this.client) return;
    const env = await this.ddb("env"), value = (name) => env.match(new RegExp(`${name}='?([^'\\s;]+)`))[1];
    this.client = new Client({
      endpoint: `http://127.0.0.1:${this.port}`, region: this.region, connections: 32,
      accessKeyId: value("AWS_ACCESS_KEY_ID"), secretAccessKey: value("AWS_SECRET_ACCESS_KEY"),
    });
    this.client.now = () => this.clocks.now(this.clock ?? "router");       // it rightly refuses signatures from a far clock
  }

  // One request: { body } if it was carried out, else { error: its type, body, unknown: it may have been carried out }.
  async send(operation, request) {
    try {
      const { status, body } = await this.client.send(operation, request);
      return status === 200 ? { body } : { error: body.__type.replace(/.*#/, ""), body, unknown: status === 500 };
    } catch (e) {
      if (!(e instanceof Unavailable)) throw e;
      return { error: "no answer", body: { message: e.message }, unknown: true };
    }
  }

  // A request that is sent until it is carried out, or refused for another reason than a fault or a step of the router's clock.
  // The error `expected` gives undefined.
  async call(operation, request, expected) {
    let answer;
    await until(() => `${operation}: ${JSON.stringify(answer.body)}`, async () => !isPassing((answer = await this.send(operation, request))));
    if (expected && answer.error === expected) return undefined;
    if (answer.error) throw new Error(`${operation} ${JSON.stringify(request)}: ${answer.error}: ${answer.body.message}`);
    return answer.body;
  }

  async scan(TableName, IndexName) {
    const items = [];
    let ExclusiveStartKey;
    do {
      const page = await this.call("Scan", { TableName, IndexName, ConsistentRead: !IndexName, ExclusiveStartKey });
      items.push(...page.Items.map(slim));
      ExclusiveStartKey = page.LastEvaluatedKey;
    } while (ExclusiveStartKey);
    return items;
  }

  active(TableName) {
    return until(`table ${TableName} is ACTIVE`, async () => (await this.call("DescribeTable", { TableName })).Table.TableStatus === "ACTIVE");
  }

  // Of "router", "archive", "autoadmin", "relay" or "node-a", if that daemon runs.
  pidOf(name) {
    const [program, node] = name.split("-");
    return children(this.supervisor).find((child) => {
      const args = proc(child, "cmdline").split("\0");
      return args[0].endsWith(`ddb-${program}`) && (!node || args[args.indexOf("--node") + 1] === node);
    });
  }

  // kill -9 of a daemon and of what it has started.  The supervisor starts it again.
  async kill(name) {
    const pid = await until(`${name} runs`, () => this.pidOf(name));
    for (const p of family(pid)) signal(p, "SIGKILL");
  }

  // kill -9 of everything.
  async killAll() {
    if (!this.supervisor) return;
    signal(this.supervisor, "SIGSTOP");
    const all = family(this.supervisor);
    this.supervisor = undefined;
    for (const pid of all) signal(pid, "SIGKILL");
    await until("all processes have ended", () => all.every(isDead));
  }

  // Ends the cluster for good, also one that is starting.
  async close() {
    this.closed = true;
    await this.starting?.catch(() => {});
    await this.killAll();
  }

  // Ends when the old key has left the key file.  `on` also goes on with a rotation that a kill has interrupted.
  async rotateKey() {
    const keys = async () => JSON.parse(await this.ddb("encrypt", "status", "--json")).keys;
    await this.ddb("encrypt", "new-key", `${this.home}.keys`);
    await this.insist(() => this.ddb("encrypt", "on"));
    await this.insist(async () => {
      for (const { key } of (await keys()).filter(({ state }) => state !== "current")) await this.ddb("encrypt", "drop-key", "--yes", key);
    });
  }

  async nodeList() {
    return (await this.insist(() => this.ddb("node", "--json"))).trim().split("\n").map((line) => JSON.parse(line));
  }

  // The streams of removed replicas add partitions, so the drains of a long run take ever longer.  Only one that moves nothing hangs.
  async drain(name, before = Infinity) {
    await this.insist(() => this.ddb("node", "drain", name)).catch(async (error) => {
      const left = (await this.nodeList()).find((n) => n.name === name).to_move;
      if (!(left < before)) throw error;
      await this.drain(name, left);
    });
  }

  // A new node takes over all replicas of the oldest one, which is removed.  A command whose answer was lost may have worked.
  async replaceNode() {
    const [old] = this.nodes, name = `n${++this.replaced}`;
    const find = async (wanted) => (await this.nodeList()).find((n) => n.name === wanted), { zone } = await find(old);
    await this.insist(async () => (await find(name)) ?? this.ddb("node", "add", name, "--zone", zone, "--no-wait"));
    await until(`node ${name} is up`, async () => (await find(name))?.up);
    this.nodes = [...this.nodes.slice(1), name];
    await this.drain(old);
    await this.insist(async () => (await find(old)) && this.ddb("node", "remove", old));
    await until(`node ${old} has ended`, () => this.supervisor && !this.pidOf(`node-${old}`));
    rmSync(`${this.home}/node-${old}`, { recursive: true });
  }
}

// Is this an answer that faults explain?
export function isPassing({ error, body, unknown }) {
  return unknown || error === "ServiceUnavailable" || (error === "InvalidSignatureException" && /Signature (expired|not yet current)/.test(body.message));
}
