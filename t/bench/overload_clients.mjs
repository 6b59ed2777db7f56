// The clients of t/bench/overload.  Requests are signed in advance, and go over bare sockets: an SDK would need more CPU than the cluster has.
import { connect } from "node:net";

const ATTEMPTS = 3, TIMEOUT_MS = 2000, BACKOFF_MS = 100, SOCKETS_MAX = 1000, TICK_MS = 5;
const DIALS_MAX = 25, REDIAL_MS = 100;          // in flight; after a refusal.  Without both, dials would take the CPU of the clients

// The connections to one router.  An attempt that times out closes its connection, as an SDK does.
class Pool {
  idle = [];
  all = new Set();
  dialling = new Set();
  refused = -Infinity;

  constructor(host, calls) {
    this.url = host.client.url;
    this.requests = calls.map(([operation, request]) => {
      const body = JSON.stringify(request), headers = { ...host.client.signed(`DynamoDB_20120810.${operation}`, body), "content-length": body.length };
      return Buffer.from(["POST / HTTP/1.1", ...Object.entries(headers).map((h) => h.join(": ")), "", body].join("\r\n"));
    });
  }

  open() {
    const socket = connect({ host: this.url.hostname, port: this.url.port, noDelay: true }).setEncoding("latin1");
    let text = "";
    this.all.add(socket);
    this.dialling.add(socket);
    socket.on("connect", () => this.dialling.delete(socket)).on("error", () => socket.destroy()).on("close", () => {
      if (this.dialling.delete(socket)) this.refused = performance.now();
      this.all.delete(socket);
      socket.done?.(false);
    });
    return socket.on("data", (part) => {
      text += part;
      const head = text.indexOf("\r\n\r\n"), ok = text.startsWith("HTTP/1.1 200"), { done } = socket;
      if (head < 0 || text.length < head + 4 + Number(text.match(/content-length: *(\d+)/i)?.[1] ?? 0)) return;
      text = "";
      socket.done = null;
      this.idle.push(socket);
      done?.(ok);
    });
  }

  mayDial() {
    return this.all.size < SOCKETS_MAX && this.dialling.size < DIALS_MAX && performance.now() - this.refused > REDIAL_MS;
  }

  // Calls done once, with whether the attempt has succeeded.
  attempt(number, done) {
    while (this.idle.at(-1)?.writable === false) this.idle.pop();
    if (this.idle.length === 0 && !this.mayDial()) done(false);
    else Object.assign(this.idle.pop() ?? this.open(), { done, sent: performance.now() }).write(this.requests[number]);
  }

  expire(now) {
    for (const socket of this.all) if (socket.done && now - socket.sent > TIMEOUT_MS) socket.destroy();
  }
}

export class Clients {
  rate = 0;                                     // of new requests, whether or not earlier ones were answered
  counts = { offered: 0, succeeded: 0 };

  // calls: a list of [operation, request].  Their signatures last for 15 minutes.
  constructor(hosts, calls) {
    let last = performance.now(), due = 0;
    this.pools = hosts.map((host) => new Pool(host, calls));
    this.calls = calls.length;
    setInterval(() => this.pools.forEach((pool) => pool.expire(performance.now())), TIMEOUT_MS / 20);
    setInterval(() => {
      const now = performance.now();
      for (due += this.rate * (now - last) / 1000, last = now; due >= 1; due--) this.request();
    }, TICK_MS);
  }

  // Each attempt goes to the next router, after exponential backoff with jitter.  No budget limits the retries.
  request(done) {
    const turn = this.counts.offered++, number = Math.floor(Math.random() * this.calls);
    const attempt = (n) => this.pools[(turn + n) % this.pools.length].attempt(number, (ok) => {
      this.counts.succeeded += ok;
      if (ok || n + 1 === ATTEMPTS) done?.();
      else setTimeout(attempt, Math.random() * BACKOFF_MS * 2 ** n, n + 1);
    });
    attempt(0);
  }

  // Resolves to the rate of so many clients that each wait for their answer.
  async sustained(clients, seconds) {
    const began = performance.now(), before = this.counts.succeeded;
    await Promise.all(Array.from({ length: clients }, async () => {
      while (performance.now() - began < seconds * 1000) await new Promise((done) => this.request(done));
    }));
    return (this.counts.succeeded - before) * 1000 / (performance.now() - began);
  }
}
