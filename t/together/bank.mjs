// The load, and the judge of what a table may hold.
//
// Tellers move money between accounts of two tables, by transactions of two to four items.  An account counts the transfers of each teller
// that it took part in.  A teller makes one transfer after the other, so these counts tell exactly which transfers an account has seen.
// Clerks write rising numbers into notes of their own, without transactions, and items that expire.
// Each write is sent until it is carried out; a condition keeps it from being carried out twice.
import { setTimeout as pause } from "node:timers/promises";
import { Dice } from "../diff/dice.mjs";
import { isPassing, until } from "./cluster.mjs";

export const TABLES = ["east", "west"], INDEXES = ["local", "global"];
const ACCOUNTS = 24, START = 1000, TELLERS = 4, CLERKS = 2, NOTES = 8, PAUSE_MS = 20;
const NEVER = 4102444800;                        // a time to live that no step of a clock reaches
const SLACK_MS = 1000;                           // while clocks are behind the logs, each entry is a little later than the one before

const N = (n) => ({ N: String(n) });
const keyOf = (pk) => ({ pk: { S: pk }, sk: { S: "-" } });
const numberOf = (item, name) => Number(item?.[name]?.N ?? 0);
const range = (n) => Array.from({ length: n }, (_, i) => i);

export class Bank {
  accounts = TABLES.flatMap((table) => range(ACCOUNTS).map((i) => ({ table, pk: `account${i}`, counts: range(TELLERS).map(() => 0) })));
  // { name, legs: [{ table, pk, counter, count, amount }], sent, done, acknowledged }.  A table has a leg if the item's counter is at least count.
  writes = [];
  transfers = 0;
  expiring = 0;

  constructor(cluster, seed) {
    Object.assign(this, { cluster, seed });
  }

  async open() {
    const key = (...names) => names.map((AttributeName, i) => ({ AttributeName, KeyType: i ? "RANGE" : "HASH" })), Projection = { ProjectionType: "ALL" };
    await Promise.all(TABLES.map(async (TableName) => {
      await this.cluster.call("CreateTable", {
        TableName, BillingMode: "PAY_PER_REQUEST", KeySchema: key("pk", "sk"),
        AttributeDefinitions: Object.entries({ pk: "S", sk: "S", branch: "S", balance: "N" }).map(([AttributeName, AttributeType]) => ({ AttributeName, AttributeType })),
        LocalSecondaryIndexes: [{ IndexName: "local", KeySchema: key("pk", "balance"), Projection }],
        GlobalSecondaryIndexes: [{ IndexName: "global", KeySchema: key("branch", "balance"), Projection }],
        StreamSpecification: { StreamEnabled: true, StreamViewType: "NEW_IMAGE" },
      });
      await this.cluster.active(TableName);
      await this.cluster.call("UpdateTimeToLive", { TableName, TimeToLiveSpecification: { AttributeName: "expires", Enabled: true } });
      await Promise.all(this.accounts.filter((a) => a.table === TableName).map(({ pk }, i) =>
        this.cluster.call("PutItem", { TableName, Item: { ...keyOf(pk), branch: { S: `branch${i % 5}` }, balance: N(START), expires: N(NEVER) } })));
      await this.cluster.call("UpdateContinuousBackups", { TableName, PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true } });
    }));
  }

  // Resolves when the load has ended, after stop().
  work() {
    const loop = async (seed, step) => {
      const dice = new Dice(this.seed * 100 + seed);
      for (let n = 1; !this.stopped; n++) {
        await step(dice, n);
        await pause(dice.below(PAUSE_MS));
      }
    };
    return Promise.all([
      ...range(TELLERS).map((t) => loop(t, (dice, n) => this.transfer(t, dice, n))),
      ...range(CLERKS).map((c) => loop(TELLERS + c, (dice, n) => (dice.chance(10) ? this.expire(c, dice, n) : this.note(c, dice, n)))),
    ]);
  }

  stop() {
    this.stopped = true;
  }

  async write(name, legs, operation, request) {
    const write = { name, legs, sent: Date.now() };
    let answer, unknown = false;
    this.writes.push(write);
    await until(() => `${name}: ${JSON.stringify(answer.body)}`, async () => {
      answer = await this.cluster.send(operation, request);
      if (!answer.error) return (write.acknowledged = performance.now());
      unknown ||= answer.unknown || answer.error === "TransactionInProgressException";
      const isRefused = /ConditionalCheckFailed/.test(JSON.stringify(answer.body));
      if (isRefused && unknown) return true;     // an earlier attempt was carried out
      if (isRefused || !(isPassing(answer) || /^Transaction(Canceled|InProgress)/.test(answer.error))) throw new Error(`${name}: ${JSON.stringify(answer.body)}`);
      return false;
    });
    write.done = Date.now();
  }

  async transfer(teller, dice, n) {
    const table = dice.pick([...TABLES, undefined, undefined]), counter = `teller${teller}`, name = `transfer-${teller}-${n}`;
    const accounts = dice.shuffled(this.accounts.filter((a) => a.table === (table ?? a.table))).slice(0, 2 + dice.below(3));
    const legs = accounts.map((a) => ({ table: a.table, pk: a.pk, counter, count: ++a.counts[teller], amount: 1 + dice.below(50) }));
    legs[0].amount = -legs.slice(1).reduce((sum, leg) => sum + leg.amount, 0);
    await this.write(name, legs, "TransactWriteItems", {
      ClientRequestToken: dice.chance(50) ? name : undefined,
      TransactItems: legs.map((leg) => ({ Update: {
        TableName: leg.table, Key: keyOf(leg.pk), UpdateExpression: `ADD balance :amount, ${counter} :one`,
        ConditionExpression: `attribute_not_exists(${counter}) OR ${counter} < :count`,
        ExpressionAttributeValues: { ":amount": N(leg.amount), ":one": N(1), ":count": N(leg.count) },
      } })),
    });
    this.transfers++;
  }

  note(clerk, dice, count) {
    const table = dice.pick(TABLES), pk = `note${clerk}.${dice.below(NOTES)}`;
    return this.write(`put-${clerk}-${count}`, [{ table, pk, counter: "n", count }], "PutItem", {
      TableName: table, Item: { ...keyOf(pk), n: N(count) },
      ConditionExpression: "attribute_not_exists(n) OR n < :n", ExpressionAttributeValues: { ":n": N(count) },
    });
  }

  async expire(clerk, dice, n) {
    const expires = N(Math.floor(this.cluster.clocks.now() / 1000));
    await this.cluster.call("PutItem", { TableName: dice.pick(TABLES), Item: { ...keyOf(`brief${clerk}.${n}`), branch: { S: "brief" }, balance: N(0), expires } });
    this.expiring++;
  }

  // What is wrong with { table: its items }, for one table or all, as { kind: an example }.
  //   has     tells of a write whether the tables must have it (true), or must not (false)
  judge(tables, has = () => undefined) {
    const wrong = {}, items = new Map(), balances = new Map(), counters = new Map();
    for (const [table, list] of Object.entries(tables))
      for (const item of list) {
        if (items.has(`${table}/${item.pk.S}`)) wrong.double ??= `${table}/${item.pk.S} is there twice`;
        items.set(`${table}/${item.pk.S}`, item);
      }
    for (const write of this.writes) {
      const legs = write.legs.filter((leg) => leg.table in tables), where = (list) => list.map((leg) => `${leg.table}/${leg.pk}`).join(" ");
      const there = legs.filter((leg) => numberOf(items.get(where([leg])), leg.counter) >= leg.count), wanted = legs.length > 0 ? has(write) : undefined;
      if (there.length > 0 && there.length < legs.length) wrong.torn ??= `${write.name} is in ${where(there)}, not in ${where(legs.filter((leg) => !there.includes(leg)))}`;
      if (wanted === true && there.length < legs.length) wrong.lacking ??= `${write.name} to ${where(legs)} is missing`;
      if (wanted === false && there.length > 0) wrong.early ??= `${write.name} to ${where(there)} was made later`;
      for (const leg of there) {
        balances.set(where([leg]), (balances.get(where([leg])) ?? START) + leg.amount);
        counters.set(`${where([leg])} ${leg.counter}`, leg.count);
      }
    }
    for (const [key, item] of items)
      for (const name of Object.keys(item).filter((n) => /^(n|teller\d+)$/.test(n)))
        if (numberOf(item, name) !== counters.get(`${key} ${name}`)) wrong.invented ??= `${key} has ${name} = ${numberOf(item, name)}, which nobody wrote`;
    let sum = 0;
    for (const key of this.accounts.filter((a) => a.table in tables).map((a) => `${a.table}/${a.pk}`)) {
      const balance = numberOf(items.get(key), "balance"), wanted = balances.get(key) ?? START;
      if (!items.has(key)) wrong.lacking ??= `${key} is missing`;
      else if (balance !== wanted) wrong.balance ??= `${key} has ${balance}, and its transfers make ${wanted}`;
      sum += balance;
    }
    if (TABLES.every((t) => t in tables) && sum !== this.accounts.length * START) wrong.sum = `the sum is ${sum}, not ${this.accounts.length * START}`;
    return wrong;
  }

  // For judge: a time means a moment only as far as the clocks agree.
  asOf(us) {
    const { clocks } = this.cluster;
    return (write) => {
      write.earliest ??= clocks.earliest(write.sent, write.done);
      write.latest ??= write.acknowledged ? clocks.latest(write.done) + SLACK_MS : Infinity;
      return write.latest < us / 1000 ? true : write.earliest > us / 1000 ? false : undefined;
    };
  }

  // How many changes each account of a table has had, its opening included: { pk: number }.
  changes(table) {
    return Object.fromEntries(this.accounts.filter((a) => a.table === table).map((a) => [a.pk, a.counts.reduce((x, y) => x + y, 1)]));
  }
}

// Which change of its account an image is, from 1 on.
export const versionOf = (item) => range(TELLERS).reduce((sum, t) => sum + numberOf(item, `teller${t}`), 1);
