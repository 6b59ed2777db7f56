// The clients of all hosts.  A lane is one kind of request through one host's router, for items also to one partition.
// A lane sends at a fixed rate, whether or not its earlier requests are answered, so a request that hangs hides nothing.
import { appendFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { INDEX, TABLE } from "./table.mjs";

const OPEN_MAX = 60, OPEN_MAX_UNSOUND = 2;       // requests of a lane that are under way
const CHANGES_SLOWER = 4, ACTIVE_POLL_MS = 100;
const SLOW_MS = 1000, LOG = `${process.env.TEMP}/log/clients`;            // of requests that fail or are slow
const TableName = TABLE;

// An answer that no fault excuses.
class Wrong extends Error {}

async function write(table, keys, send) {
  const one = table.newWrite(...keys);
  await send(one.items);
  table.acknowledge(one);
}

async function get(call, Key, ConsistentRead) {
  if (!(await call("GetItem", { TableName, Key, ConsistentRead })).Item) throw new Wrong(`the item ${JSON.stringify(Key)} is missing`);
}

// Each takes a function that sends a request and rejects unless it is carried out.
const ITEMS = {
  put: (call, table, key) => write(table, [key], ([Item]) => call("PutItem", { TableName, Item })),
  "strong get": (call, table, key) => get(call, table.newest.get(key), true),
  "eventual get": (call, table, key) => get(call, table.oldest.get(key), false),
  "query of the index": (call, table, key) => call("Query", {
    TableName, IndexName: INDEX, KeyConditionExpression: "#w = :w", ExpressionAttributeNames: { "#w": "write" },
    ExpressionAttributeValues: { ":w": table.newest.get(key).write },
  }),
  transaction: (call, table, key) => write(table, [key, table.keys.at(table.keys.indexOf(key) - 1)], (items) =>
    call("TransactWriteItems", { TransactItems: items.map((Item) => ({ Put: { TableName, Item } })) })),
};

// The life of a table until it has taken a put and is being deleted.
async function changeTables(call, name) {
  const its = { TableName: name }, exists = (e) => Promise.reject(e.name === "ResourceNotFoundException" ? new Wrong(`the new table ${name} is gone`) : e);
  let { TableStatus } = (await call("CreateTable", {
    ...its, BillingMode: "PAY_PER_REQUEST", KeySchema: [{ AttributeName: "id", KeyType: "HASH" }], AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
  })).TableDescription;
  for (; TableStatus !== "ACTIVE"; await pause(ACTIVE_POLL_MS)) ({ TableStatus } = (await call("DescribeTable", its).catch(exists)).Table);
  await call("PutItem", { ...its, Item: { id: { S: "1" } } });
  await call("DeleteTable", its).catch(exists);
}

// One attempt for each request.
export function plain(host) {
  return async (operation, request) => {
    const { error, body } = await host.send(operation, request);
    if (error) throw Object.assign(new Error(body.message ?? body.Message), { name: error });
    return body;
  };
}

// What has happened at the sound hosts since a moment.  Times are in milliseconds.
class Period {
  began = Date.now();
  requests = 0;                                  // for items, as are the next two
  retried = 0;
  failures = [];
  served = new Map();                            // for each lane { last: its latest success, longest: time without one, anew }
  lag = 0;

  constructor(lanes, unsound) {
    this.unsound = unsound;
    for (const lane of lanes.filter(({ host }) => host !== unsound)) this.served.set(lane, { last: this.began, longest: 0, anew: 0 });
  }

  note(lane, sent, error, attempts) {
    const served = this.served.get(lane), now = Date.now();
    if (!served) return;
    if (lane.group === "items") {
      this.requests++;
      this.retried += !error && attempts > 1;
      if (error) this.failures.push(`${lane.name}: ${error.name}: ${error.message}`);
    }
    if (error) served.error = error;
    else Object.assign(served, { last: now, longest: Math.max(served.longest, now - served.last), anew: Math.max(served.anew, sent) });
  }

  // A lane that has served no request that was sent after this time, with its last error.
  stalled(since) {
    const [lane, served] = [...this.served].find(([, { anew }]) => anew <= since) ?? [];
    return lane && `${lane.name}: ${served.error?.message ?? "no answer"}`;
  }

  // { ms, lane }: the longest time in which a lane of the group was not served.
  longest(group) {
    return [...this.served].filter(([lane]) => lane.group === group)
      .map(([{ name }, { longest, last }]) => ({ lane: name, ms: Math.max(longest, Date.now() - last) })).sort((x, y) => y.ms - x.ms)[0];
  }
}

export class Clients {
  lanes = [];
  open = new Set();
  wrong = [];
  restorable = 0;                                // the latest time that a host has announced
  tables = 0;

  //   connect  makes the function that sends the requests for items to a host
  //   paceMs   between the requests of a lane
  constructor(hosts, table, connect, paceMs) {
    const add = (host, group, kind, everyMs, request) => this.lanes.push({ host, group, name: `${kind} at ${host.name}`, everyMs, request, open: 0 });
    for (const host of hosts) {
      const call = connect(host), once = plain(host);
      for (const [kind, request] of Object.entries(ITEMS))
        for (const key of table.keys) add(host, "items", `${kind} of ${key}`, paceMs, (counted) => request(counted(call), table, key));
      add(host, "tables", "DescribeTable", paceMs, () => once("DescribeTable", { TableName }));
      add(host, "tables", "CreateTable and DeleteTable", CHANGES_SLOWER * paceMs, () => changeTables(once, `brief-${++this.tables}`));
    }
    Object.assign(this, { hosts, paceMs });
    this.beginPeriod();
  }

  beginPeriod(unsound) {
    return (this.period = new Period(this.lanes, unsound));
  }

  // A request counts in the period in which it ends, unless its host was unsound when it was sent.
  async send(lane) {
    const sent = Date.now(), wasSound = lane.host !== this.period.unsound;
    let attempts = 1;
    const counted = (call) => async (...request) => {
      const answer = await call(...request);
      attempts = answer.$metadata?.attempts ?? 1;
      return answer;
    };
    lane.open++;
    const error = await lane.request(counted).then(() => undefined, (e) => e);
    lane.open--;
    if (error instanceof Wrong) this.wrong.push(`${lane.name}: ${error.message}`);
    if (error || Date.now() - sent > SLOW_MS)
      appendFileSync(LOG, `${new Date(sent).toISOString()} ${Date.now() - sent} ms, ${lane.name}: ${error ? `${error.name}: ${error.message}` : "ok"}\n`);
    if (wasSound) this.period.note(lane, sent, error, attempts);
  }

  async repeat(everyMs, firstMs, work) {
    for (let due = Date.now() + firstMs; await pause(Math.max(0, due - Date.now()), true) && !this.stopped; due = Math.max(due + everyMs, Date.now())) work();
  }

  // The lag is greatest just before the archive announces a later time.
  async askArchive(host) {
    const { body } = await host.send("DescribeContinuousBackups", { TableName });
    const latest = body.ContinuousBackupsDescription?.PointInTimeRecoveryDescription.LatestRestorableDateTime ?? 0;
    if (this.restorable > 0) this.period.lag = Math.max(this.period.lag, Date.now() - this.restorable);
    this.restorable = Math.max(this.restorable, Math.floor(latest * 1000));
  }

  start() {
    for (const [i, lane] of this.lanes.entries())
      this.repeat(lane.everyMs, (lane.everyMs * i) / this.lanes.length, () => {
        if (lane.open >= (lane.host === this.period.unsound ? OPEN_MAX_UNSOUND : OPEN_MAX)) return;
        const one = this.send(lane).then(() => this.open.delete(one));
        this.open.add(one);
      });
    for (const [i, host] of this.hosts.entries())
      this.repeat(1000, (1000 * i) / this.hosts.length, () => host === this.period.unsound || this.askArchive(host));
  }

  stop() {
    this.stopped = true;
  }
}
