// The cases.  Each is a function that looks at the cluster, and resolves to a fault:
//	what      in words
//	at        the host that suffers most
//	unsound   a host whose clients may fail
//	named     a regular expression that one of the problems of `ddb status` must match; without one, no link may be blamed
//	settles   once it is named, the daemons of sound hosts all but stop making handshakes
//	begin     causes the fault, and resolves to a function that mends it
//	skip      instead of all that: why this machine cannot have the fault
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { family, signal, until } from "../together/cluster.mjs";
import { CpuLimit } from "./cpu.mjs";
import { hosts, withActiveAutoadmin } from "./host.mjs";

const DELAY = new URL("delay.py", import.meta.url).pathname;
const [a, b, c] = hosts;
const others = (host) => hosts.filter((other) => other !== host);

// The child prints a line when it has caused a fault.  It mends that when its input ends, so also when this program is killed.
async function held(child, failure) {
  const ended = once(child, "exit");
  if (await Promise.race([once(child.stdout, "data").then(() => false), ended])) throw new Error(failure);
  return () => {
    child.stdin.end();
    return ended;
  };
}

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
  const begin = async () => stop(await until(`ddb-${program} runs`, () => at.pidOf(program === "node" ? `node-${at.name}` : program)), true);
  return { what: `${which}ddb-${program} of ${at.name} is stopped`, at, unsound, named, begin };
}

const numbered = (at, program, more) => daemon(at, program, `${program}-${at.number} does not answer.*: it hangs`, more);

async function stoppedHost(at) {
  const more = at === await withActiveAutoadmin() ? ", with the active autoadmin" : "";
  return { what: `host ${at.name} is stopped${more}`, at, unsound: at, named: `host ${at.name} hangs`, settles: true,
           begin: () => stop(at.supervisor, true) };
}

function starved(percent) {
  let limits;
  try {
    limits = hosts.map((host) => new CpuLimit(host));
  } catch (e) {
    return { skip: `needs cgroups: ${e.message}` };
  }
  const begin = async () => {
    limits.forEach((limit) => limit.set(percent));
    const wakes = [b, c].map((host) => stop(host.supervisor, true));
    await pause(3000);
    wakes.forEach((wake) => wake());
    return () => limits.forEach((limit) => limit.lift());
  };
  return { what: `each host has ${percent} % of a core, and b and c pause for 3 s`, at: b, settles: true, begin };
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

const bypassed = (how) => ({ at: c, named: `the link between hosts b and c ${how}; (node a[.0-9]* carries|nodes a.* carry) the traffic`, settles: true });

function flap() {
  let flaps = true;
  const flapping = (async () => {
    while (flaps) {
      const mend = await drop(bothWays(b, c));
      await pause(2000);
      await mend();
      await pause(2000);
    }
  })();
  return () => {
    flaps = false;
    return flapping;
  };
}

const blackHole = (where, links, bytes) => ({
  what: `packets of over ${bytes} bytes ${where} are lost`, ...bypassed("drops large packets"), begin: () => drop(links, `meta length > ${bytes}`),
});

// All packets between these hosts take `ms` longer.
function delayed(fault, among, ms) {
  const begin = async () => {
    const mends = await Promise.all(among.map((from) => {
      const to = among.filter((host) => host !== from).map((host) => host.address);
      return held(from.spawn(DELAY, [`${ms}`, from.address, ...to], ["pipe", "pipe", "inherit"]), "packets cannot be delayed");
    }));
    return () => Promise.all(mends.map((mend) => mend()));
  };
  return existsSync("/dev/net/tun") ? { ...fault, begin } : { skip: "needs TUN devices" };
}

// --- disks

function freeze(dir) {
  const script = 'fsfreeze --freeze "$0" || exit; echo; read -r _; fsfreeze --unfreeze "$0"';
  return held(spawn("sh", ["-c", script, dir], { detached: true, stdio: ["pipe", "pipe", "inherit"] }), `${dir} cannot be frozen`);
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
  flap: () => ({ what: "the link between b and c is cut for 2 s of every 4", ...bypassed("flaps"), begin: flap }),
  large: () => blackHole("between b and c", bothWays(b, c), 600),
  "large-to-c": () => blackHole("from b to c", [[b, c]], 1400),
  slow: () => delayed({ what: "the round trip between b and c takes 200 ms", ...bypassed("is slow, .* ms") }, [b, c], 100),
  distant: () => delayed({ what: "all round trips take 100 ms", at: a, settles: true }, hosts, 50),
  cpu: () => starved(15),
  loss: () => loss(b),
  disk: () => hungDisk(c),
};
