// A host that t/matrix/run has made: its commands, its processes, and its router.
import { execFile, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { Client } from "../diff/client.mjs";
import { Cluster, until } from "../together/cluster.mjs";

const { env } = process;
const SAY = new URL("../../build/rel/t/tools/say", import.meta.url).pathname;
const NAMES = ["a", "b", "c"];

export class Host extends Cluster {
  constructor(name) {
    super("", `${env.TEMP}/${name}`, {});
    const number = NAMES.indexOf(name) + 1, address = `10.77.0.${number}`, keys = readFileSync(`${this.home}/credentials`, "latin1");
    const key = (what) => keys.match(new RegExp(`aws_${what} *= *(\\S+)`))[1];
    Object.assign(this, { name, number, address, endpoint: `http://${address}:8000`, env: { ...env, DDB_HOME: this.home } });
    this.credentials = { accessKeyId: key("access_key_id"), secretAccessKey: key("secret_access_key") };
    this.client = new Client({ endpoint: this.endpoint, region: this.region, ...this.credentials });
    this.supervisor = Number(readFileSync(`${this.home}/ddb.pid`, "latin1"));
    this.enter = ["-n", "-t", readFileSync(`${env.TEMP}/pids/${name}`, "latin1").trim()];
  }

  // Resolves to { code, stdout, stderr }.
  attempt(program, args) {
    const options = { env: this.env, maxBuffer: 1 << 30, timeout: env.WAIT_SECONDS * 1000 };
    return new Promise((done) => execFile("nsenter", [...this.enter, program, ...args.map(String)], options, (e, stdout, stderr) =>
      done({ code: e ? e.code ?? e.signal : 0, stdout, stderr })));
  }

  async run(program, args) {
    const { code, stdout, stderr } = await this.attempt(program, args);
    if (code !== 0) throw new Error(`host ${this.name}: ${program} ${args.join(" ")}: exit ${code}: ${stderr.trim()}`);
    return stdout;
  }

  spawn(program, args, stdio) {
    return spawn("nsenter", [...this.enter, program, ...args], { env: this.env, stdio });
  }

  // How many the daemons that answer have dialled.
  async handshakes() {
    const { stdout } = await this.attempt("ddb", ["metrics"]);
    return [...stdout.matchAll(/^ddb_net_handshakes_total\{.*way="out".* (\d+)$/gm)].reduce((sum, line) => sum + Number(line[1]), 0);
  }

  // The object of `ddb status --json`, with its exit status as `code`, and all that it complains of as `problems`.
  async status() {
    const { code, stdout, stderr } = await this.attempt("ddb", ["status", "--json"]);
    const status = stdout ? JSON.parse(stdout) : { verdict: stderr.trim(), processes: [], troubles: [] };
    const down = status.processes.filter((p) => !p.up).map((p) => `${p.name} is not up`);
    return { ...status, code, problems: [status.verdict, ...status.troubles.map((t) => t.text), ...down].filter(Boolean) };
  }
}

export const hosts = NAMES.map((name) => new Host(name));

// Resolves to the last status, when each of these hosts has said that the cluster is healthy.
export async function healthy(asked = hosts) {
  let status;
  for (const host of asked)
    await until(() => `the cluster is healthy; host ${host.name} says: ${status.verdict}`, async () => (status = await host.status()).code === 0 || pause(500));
  return status;
}

export function withActiveAutoadmin() {
  return until("an autoadmin is active", async () => {
    const { stdout } = await hosts[0].attempt("ddb", ["metrics"]);
    return hosts[stdout.match(/^ddb_autoadmin_active\{instance="autoadmin-(\d)".* 1$/m)?.[1] - 1];
  });
}

// The second node of host b is b.2.
const hostOf = (/** @type {string} */ node) => hosts.find((host) => host.name === node.split(".")[0]);
const addressOf = (/** @type {string} */ node) => [`tls:${hostOf(node).address}:7001`, ...node.split(".").slice(1)].join("/");

// Each fault takes leaderships from a node, and the next one would find it idle.  So the hosts take turns at leading the partitions of
// the table, and `first` gets the catalogue.
export async function spreadLeaders(table, first) {
  await until(`each node leads a partition of ${table}`, async () => {
    const { cluster } = await healthy([first]), { partitions } = cluster.tables.find((t) => t.name === table);
    const moves = [[cluster.catalogue, first], ...partitions.map((p, i) => [p, hosts[i % hosts.length]])]
      .map(([{ group, replicas }, host]) => ({
        group, to: replicas.find((r) => hostOf(r.node) === host)?.node, from: replicas.find((r) => r.role === "leader")?.node }))
      .filter(({ from, to }) => !to || from !== to);
    await Promise.all(moves.map(({ group, from, to }) => from && to && hostOf(from).attempt(SAY, [hostOf(from).home, "autoadmin", addressOf(from),
      `group_lead{epoch=${cluster.epoch} group=${group} target=${cluster.nodes.find((n) => n.name === to).incarnation}}`])));
    return moves.length === 0;
  });
}
