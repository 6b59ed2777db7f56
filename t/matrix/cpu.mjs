// A limit on the CPU time of a host, as a container has it: a cgroup of version 1 or 2.  t/matrix/run removes those in TEMP/cgroups.
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { family } from "../together/cluster.mjs";

const V1 = existsSync("/sys/fs/cgroup/cpu/cpu.cfs_quota_us"), PERIOD_US = 100000, LIMITED_WEIGHT = 20;
const { TEMP } = process.env;

export class CpuLimit {
  // Moves the processes of the host into the cgroup.  Throws if this machine allows none.
  constructor(host) {
    this.dir = `/sys/fs/cgroup/${V1 ? "cpu/" : ""}${basename(TEMP)}-${host.name}`;
    this.procs = `${this.dir}/cgroup.procs`;
    mkdirSync(this.dir, { recursive: true });
    appendFileSync(`${TEMP}/cgroups`, `${this.dir}\n`);
    this.lift();
    this.add(host.supervisor);
    family(host.supervisor).forEach((pid) => this.add(pid));
  }

  add(pid) {
    try {
      writeFileSync(this.procs, `${pid}`);
    } catch (e) {
      if (e.code !== "ESRCH") throw e;
    }
  }

  pids() {
    return readFileSync(this.procs, "latin1").split("\n").filter(Boolean).map(Number);
  }

  #quota(value) {
    writeFileSync(`${this.dir}/${V1 ? "cpu.cfs_quota_us" : "cpu.max"}`, `${value}`);
  }

  #weight(times) {
    writeFileSync(`${this.dir}/${V1 ? "cpu.shares" : "cpu.weight"}`, `${times * (V1 ? 1024 : 100)}`);
  }

  // In percent of one core.  The weight keeps other work on the machine from taking a part of that.
  set(percent) {
    this.#weight(LIMITED_WEIGHT);
    this.#quota(PERIOD_US * percent / 100);
  }

  lift() {
    this.#weight(1);
    this.#quota(V1 ? -1 : "max");
  }
}
