// The global setup that Jest and Vitest share.  Their workers inherit the environment.
const fs = require("node:fs");
const path = require("node:path");
const { start } = require("./cluster.js");

/** @type {{ cluster: import("../index.js").Cluster, before: NodeJS.ProcessEnv } | undefined} */
let running;

/** The member "ddb" of the nearest package.json.  @param {string} folder  @returns {import("../index.js").Options} */
function readOptions(folder) {
  const file = path.join(folder, "package.json");
  if (!fs.existsSync(file)) return path.dirname(folder) === folder ? {} : readOptions(path.dirname(folder));
  const options = require(file).ddb ?? {};
  return typeof options.seed === "string" ? { ...options, seed: path.resolve(folder, options.seed) } : options;
}

/** @param {NodeJS.ProcessEnv} env */
function adopt(env) {
  for (const name of Object.keys({ ...process.env, ...env }).filter((name) => /^(AWS|DDB)_/.test(name))) {
    if (env[name] === undefined) delete process.env[name];
    else process.env[name] = env[name];
  }
}

/** The projects of one run share the environment, and so the cluster of the first.  @param {string} root */
async function setup(root) {
  if (running) return;
  running = { before: { ...process.env }, cluster: await start(readOptions(root)) };
  adopt(running.cluster.env);
}

async function teardown() {
  if (!running) return;
  const { cluster, before } = running;
  running = undefined;
  adopt(before);
  await cluster.stop();
}

module.exports = { setup, teardown };
