// Runs a program of ddb as if it had replaced this process: with its descriptors, signals and exit status.
const { spawn } = require("node:child_process");
const fs = require("node:fs");
const os = require("node:os");
const { program } = require("./programs.js");

const EXIT_USAGE = 2;
const EXIT_SIGNALLED = 128;
const SIGNALS = ["HUP", "INT", "QUIT", "TERM", "USR1", "USR2"];
// A trap makes `read` fail, as the end of the input does; `woken` tells the two apart.
const RELAY = `
for name in ${SIGNALS.join(" ")}; do trap "got_$name=1 woken=1" "$name"; done
while name= woken=; read -r name || [ "$woken" ]; do
  [ "$name" ] || continue
  eval "got=\\$got_$name got_$name="
  [ "$got" ] || kill -s "$name" "$1"
done
kill "$1"`;

/**
 * Signals go through a shell in our process group.  One for the whole group, such as ^C, reaches that shell too, which then does not
 * pass it on: `ddb up` stops without draining at a second signal.  If this process is killed, the shell ends the program.
 * @param {() => import("node:child_process").ChildProcess} startProgram
 */
function withSignals(startProgram) {
  /** @type {import("node:child_process").ChildProcess | undefined} */
  let relay;
  for (const name of SIGNALS) process.on(`SIG${name}`, () => relay?.stdin?.write(`${name}\n`));
  const child = startProgram();
  const startRelay = () => {
    relay = spawn("/bin/sh", ["-c", RELAY, "sh", String(child.pid)], { env: {}, stdio: ["pipe", "ignore", "ignore"] });
    relay.stdin?.on("error", () => {});
    relay.on("exit", () => setImmediate(startRelay));
  };
  if (child.pid) startRelay();
  return child.on("exit", () => relay?.kill("SIGKILL"));
}

/** Node.js passes on only the descriptors that it is told.  @param {string[]} args */
function descriptors(args) {
  const matches = args.join(" ").matchAll(/(?:--ready-fd[ =]|\/dev\/fd\/|\/proc\/self\/fd\/)(\d+)/g);
  const passed = [0, 1, 2, ...Array.from(matches, (match) => Number(match[1])).filter((fd) => fs.existsSync(`/proc/self/fd/${fd}`))];
  return Array.from({ length: Math.max(...passed) + 1 }, (_, fd) => (passed.includes(fd) ? fd : "ignore"));
}

/** @param {number | null} code  @param {NodeJS.Signals | null} signal */
function exitAlike(code, signal) {
  if (!signal) process.exit(code);
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
  process.exit(EXIT_SIGNALLED + os.constants.signals[signal]); // Node.js ignores SIGPIPE
}

/** @param {string} name  @param {string[]} args */
function launch(name, args) {
  /** @param {unknown} error */
  const fail = (error) => {
    console.error(`${name}: ${error instanceof Error ? error.message : error}`);
    process.exitCode = EXIT_USAGE;
  };
  try {
    const file = program(name);
    withSignals(() => spawn(file, args, { stdio: descriptors(args) })).on("error", fail).on("exit", exitAlike);
  } catch (error) {
    fail(error);
  }
}

module.exports = { launch };
