// The cases.  Each is a function that looks at the cluster, and resolves to a fault:
//	what      in words
//	at        the host that suffers most
//	unsound   a host whose clients may fail
//	named     a regular expression that one of the problems of `ddb status` must match
//	begin     causes the fault, and resolves to a function that mends it
//	skip      instead of all that: why this machine cannot have the fault
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { family, signal, until } from "../together/cluster.mjs";
import { hosts, withActiveAutoadmin } from "./host.mjs";

const [a, b, c] = hosts;
const others = (host) => hosts.filter((other) => other !== host);

// --- processes

// A parent is stopped before its children are listed, so that it starts no more.
function stop(pid, withFamily) {
  const stopped = new Set();
  for (let rest = [pid]; rest.length > 0; rest = withFamily ? family(pid).filter((p) => !stopped.has(p)) : [])
    for (const p of rest) {
      signal(p, "SIGSTOP");
      stopped.add(p);
    }
  return () => stopped.forEach((p) => signal(p, "SIGCONT"));
}

function daemon(at, program, named, { which = "", unsound } = {}) {
  const begin = async () => stop(await until(`ddb-${program} runs`, () => at.pidOf(program)), true);
  return { what: `${which}ddb-${program} of ${at.name} is stopped`, at, unsound, named, begin };
}

const numbered = (at, program, more) => daemon(at, program, `${program}-${at.number} does not answer.*: it hangs`, more);

async function stoppedHost(at) {
  const more = at === await withActiveAutoadmin() ? ", with the active autoadmin" : "";
  return { what: `host ${at.name} is stopped${more}`, at, unsound: at, named: `host ${at.name} hangs`, begin: () => stop(at.supervisor, true) };
}

// --- links

// A packet is dropped where it arrives, so its sender gets no error.
async function drop(links, condition = "") {
  await Promise.all(links.map(([from, to]) => to.run("nft", [`add rule inet faults in ip saddr ${from.address} ${condition} drop`])));
  return () => Promise.all(hosts.map((host) => host.run("nft", ["flush chain inet faults in"])));
}

const bothWays = (x, y) => [[x, y], [y, x]];

function cut(what, links) {
  const ends = links[0].map((host) => host.name).sort().join(" and ");
  return { what, at: links[0][1], named: `the link between hosts ${ends} is broken`, begin: () => drop(links) };
}

function loss(at) {
  const begin = () => drop(others(at).flatMap((other) => bothWays(at, other)), "numgen random mod 10 == 0");
  return { what: `10 % of the packets to and from ${at.name} are lost`, at, named: `the links between host ${at.name} and hosts .* lose`, begin };
}

// --- disks

// The shell thaws the disk when its input ends, so also when this program is killed.
async function freeze(dir) {
  const script = 'fsfreeze --freeze "$0" || exit; echo; read -r _; fsfreeze --unfreeze "$0"';
  const shell = spawn("sh", ["-c", script, dir], { detached: true, stdio: ["pipe", "pipe", "inherit"] }), ended = once(shell, "exit");
  if (await Promise.race([once(shell.stdout, "data").then(() => false), ended])) throw new Error(`${dir} cannot be frozen`);
  return () => {
    shell.stdin.end();
    return ended;
  };
}

function hungDisk(at) {
  if (spawnSync("mountpoint", ["-q", at.home]).status !== 0) return { skip: "needs loop devices" };
  return { what: `the disk of ${at.name} hangs`, at, unsound: at, named: `the disk of node.${at.name} hangs`, begin: () => freeze(at.home) };
}

// ---

// Routers prefer the gac of the first host.  No agent of the archive is a standby: all of them archive all tables.
export const CASES = {
  ...Object.fromEntries(hosts.map((host) => [`host-${host.name}`, () => stoppedHost(host)])),
  node: () => daemon(b, "node", "node-b does not answer.*: it hangs"),
  router: () => numbered(c, "router", { unsound: c }),
  memds: () => numbered(a, "memds"),
  gac: () => numbered(a, "gac"),
  autoadmin: async () => numbered(await withActiveAutoadmin(), "autoadmin", { which: "the active " }),
  standby: async () => numbered(others(await withActiveAutoadmin())[0], "autoadmin", { which: "the standby " }),
  hostd: () => daemon(b, "hostd", "hostd on host b hangs|ddb-hostd of this host does not answer"),
  agent: () => daemon(a, "archive", "archive on host a hangs|archive does not answer"),
  supervisor: () => ({ what: "the supervisor of c is stopped", at: c, named: "supervisor (on host c|of this host) hangs", begin: () => stop(c.supervisor, false) }),
  ...Object.fromEntries(hosts.flatMap((from) => others(from).map((to) =>
    [`${from.name}-to-${to.name}`, () => cut(`the link from ${from.name} to ${to.name} is cut`, [[from, to]])]))),
  ...Object.fromEntries([[a, b], [a, c], [b, c]].map(([x, y]) =>
    [`${x.name}-and-${y.name}`, () => cut(`the link between ${x.name} and ${y.name} is cut`, bothWays(x, y))])),
  loss: () => loss(b),
  disk: () => hungDisk(c),
};
