// Finds the programs of ddb, or says why this machine has none.
const fs = require("node:fs");
const path = require("node:path");
const { version } = require("../package.json");

/** What this machine is, if the packaged programs do not run on it.  @returns {string | undefined} */
function unsupported() {
  if (process.platform === "darwin") return "macOS";
  if (process.platform === "win32") return "Windows";
  if (process.platform !== "linux") return process.platform;
  if (process.arch !== "x64" && process.arch !== "arm64") return `Linux on ${process.arch}`;
  return fs.readFileSync("/proc/self/maps", "utf8").includes("/ld-musl-") ? "Linux with musl" : undefined;
}

/** @returns {string} */
function packaged() {
  const system = unsupported();
  if (system) {
    throw new Error(`this package has no programs for ${system}; they need Linux with glibc on x86-64 or arm64.\n` +
      `Use the container image ddb:${version}, which \`make image\` builds:\n` +
      `    docker load -i ddb-${version}.tar\n    docker run -p 127.0.0.1:8000:8000 ddb:${version}`);
  }
  const name = `@ddb/linux-${process.arch}`;
  const advice = `Give npm both files, each with its directory: npm install -D ./ddb-${version}.tgz ./npm-ddb-${version}-linux-${process.arch}.tgz`;
  let manifest;
  try {
    manifest = require.resolve(`${name}/package.json`);
  } catch {
    throw new Error(`the programs are in the optional package ${name}, which is not installed.\n${advice}`);
  }
  const found = require(manifest).version;
  if (found !== version) throw new Error(`${name} has version ${found}, not ${version}.\n${advice}`);
  return path.join(path.dirname(manifest), "bin");
}

/** The path of a program, such as ddb-wal.  @param {string} name */
function program(name) {
  const file = path.resolve(process.env.DDB_BIN || packaged(), name);
  if (fs.existsSync(file)) return file;
  throw new Error(`there is no ${file}; ${process.env.DDB_BIN ? "correct or unset DDB_BIN" : "install the package again"}`);
}

module.exports = { program };
