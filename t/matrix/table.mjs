// The table that the clients use, what they have written, and whether any of that is lost.
// Each write makes new items, so the set of acknowledged items is all that the checks need.
import { until } from "../together/cluster.mjs";
import { Reader } from "../together/reader.mjs";

export const TABLE = "matrix", INDEX = "by-write";
const UNITS = { ReadCapacityUnits: 2000, WriteCapacityUnits: 2000 }, TRIAL_KEYS = 50;

const keysOf = (hash, range) => [{ AttributeName: hash, KeyType: "HASH" }, { AttributeName: range, KeyType: "RANGE" }];
const idOf = (item) => `${item.pk.S}/${item.write.S}`;

// The ids of all records of the stream, and the shard of each partition key.
class Records extends Reader {
  ids = [];
  shardOf = new Map();

  take(shard, { dynamodb: { Keys, SequenceNumber }, eventName }) {
    this.ids.push(eventName === "INSERT" ? idOf(Keys) : `${eventName} of ${idOf(Keys)}`);
    this.shardOf.set(Keys.pk.S, shard);
    shard.last = SequenceNumber;
    this.records++;
  }

  async readAll() {
    while (await this.poll());
    return this.ids;
  }
}

function difference(ids, wanted) {
  const has = new Set(ids), should = new Set(wanted), missing = wanted.filter((id) => !has.has(id)), extra = ids.filter((id) => !should.has(id));
  if (missing.length > 0) return `lacks ${missing.length} of ${wanted.length} items, such as ${missing[0]}`;
  if (extra.length > 0) return `has ${extra.length} items too many, such as ${extra[0]}`;
  return ids.length > has.size ? `has ${ids.length - has.size} items twice` : undefined;
}

export class Table {
  keys = [];                                     // a partition key for each partition
  writes = [];                                   // { items, acknowledged }
  newest = new Map();                            // for each of the keys, the item that was acknowledged last
  oldest = new Map();

  constructor(host) {
    this.host = host;
  }

  // Notes a write of an item for each of these keys, before it is sent.
  newWrite(...keys) {
    const write = { items: keys.map((key) => ({ pk: { S: key }, write: { S: String(this.writes.length) } })) };
    this.writes.push(write);
    return write;
  }

  acknowledge(write) {
    write.acknowledged = true;
    for (const item of write.items) this.newest.set(item.pk.S, item);
  }

  async create() {
    const { host } = this, TableName = TABLE, records = new Records(host, TABLE);
    await host.call("CreateTable", {
      TableName, KeySchema: keysOf("pk", "write"), ProvisionedThroughput: UNITS,
      AttributeDefinitions: ["pk", "write"].map((AttributeName) => ({ AttributeName, AttributeType: "S" })),
      GlobalSecondaryIndexes: [{ IndexName: INDEX, KeySchema: keysOf("write", "pk"), Projection: { ProjectionType: "ALL" }, ProvisionedThroughput: UNITS }],
      StreamSpecification: { StreamEnabled: true, StreamViewType: "KEYS_ONLY" },
    }, "ResourceInUseException");
    await host.active(TableName);
    await host.call("UpdateContinuousBackups", { TableName, PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true } });
    await Promise.all(Array.from({ length: TRIAL_KEYS }, (_, i) => this.newWrite(`key${i}`)).map(async (write) => {
      await host.call("PutItem", { TableName, Item: write.items[0] });
      this.acknowledge(write);
    }));
    this.oldest = new Map(this.newest);
    await until("the stream has the first items", async () => (await records.readAll()).length >= TRIAL_KEYS);
    this.keys = [...records.shards.values()].map((shard) => [...records.shardOf].find(([, its]) => its === shard)[0]);
  }

  async scan(table, index) {
    return (await this.host.scan(table, index)).map(idOf);
  }

  // Each of the checks below resolves to what is wrong, or to nothing.  This one comes first, because the others compare with its items.
  // A write that was not acknowledged may be there, but only as a whole.  A transaction may still be unfinished, so this waits.
  async checkItems() {
    const isThere = (has) => (write) => write.acknowledged || write.items.some((item) => has.has(idOf(item)));
    return this.settled(async () => {
      this.ids = await this.scan(TABLE);
      return difference(this.ids, this.writes.filter(isThere(new Set(this.ids))).flatMap((write) => write.items.map(idOf)));
    });
  }

  checkIndex() {
    return this.settled(async () => difference(await this.scan(TABLE, INDEX), await this.scan(TABLE)));
  }

  checkStream() {
    const records = new Records(this.host, TABLE);
    return this.settled(async () => difference(await records.readAll(), await this.scan(TABLE)));
  }

  // The archive must have reached the end of the load.
  async checkRestore() {
    await this.host.call("RestoreTableToPointInTime", { SourceTableName: TABLE, TargetTableName: "restored", UseLatestRestorableTime: true });
    await this.host.active("restored");
    return difference(await this.scan("restored"), this.ids) ?? this.settled(async () => difference(await this.scan("restored", INDEX), this.ids));
  }

  async settled(differs) {
    let why;
    await until("", async () => !(why = await differs())).catch((e) => (why ??= e.message));
    return why;
  }
}
