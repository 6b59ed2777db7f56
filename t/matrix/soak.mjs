// What --minutes adds: the AWS SDK for JavaScript as the clients' way to the routers, and ddb-canary on each host.
import { once } from "node:events";
import { openSync } from "node:fs";
import { createRequire } from "node:module";
import { until } from "../together/cluster.mjs";

const RESULTS = ["ok", "failed", "wrong", "refused"];

// The SDK is given only where to send and how to sign, so it retries by its defaults.
export function sdk(host) {
  const { DynamoDBClient, ...commands } = createRequire(new URL("../sdk/", import.meta.url))("@aws-sdk/client-dynamodb");
  const client = new DynamoDBClient({ endpoint: host.endpoint, region: host.region, credentials: host.credentials });
  return (operation, request) => client.send(new commands[`${operation}Command`](request));
}

export class Canaries {
  counts = Object.fromEntries(RESULTS.map((result) => [result, 0]));      // at the hosts while they were sound
  seen = new Map();

  constructor(hosts) {
    this.hosts = hosts;
  }

  async start() {
    this.processes = this.hosts.map((host) => host.spawn("ddb-canary", ["--zone", host.name, "--ledger", "--listen", `${host.address}:8001`, "--log-level", "debug"],
      ["ignore", "ignore", openSync(`${host.home}/log/canary.log`, "a")]));
    for (const host of this.hosts)
      this.seen.set(host, await until(`the canary of ${host.name} is served`, () => this.totals(host).then((n) => n.ok > 0 && n, () => false)));
  }

  async totals(host) {
    const text = await (await fetch(`http://${host.address}:8001/metrics`)).text();
    const sum = (result) => [...text.matchAll(new RegExp(`^ddb_canary_requests_total\\{.*result="${result}".* (\\d+)$`, "gm"))].reduce((n, m) => n + Number(m[1]), 0);
    return Object.fromEntries(RESULTS.map((result) => [result, sum(result)]));
  }

  // Counts the requests since the last call.  Of the unsound host only wrong answers count.  A canary's metrics are up to 5 s old.
  async collect(unsound) {
    for (const host of this.hosts) {
      const now = await this.totals(host), before = this.seen.get(host);
      for (const result of host === unsound ? ["wrong"] : RESULTS) this.counts[result] += now[result] - before[result];
      this.seen.set(host, now);
    }
  }

  // Resolves to what is wrong, or to nothing.
  async finish() {
    await Promise.all(this.processes.map((canary) => canary.kill() && once(canary, "exit")));
    for (const host of this.hosts) await host.run("ddb-canary", ["check"]);
    return this.counts.wrong > 0 ? `${this.counts.wrong} answers were wrong` : undefined;
  }
}
