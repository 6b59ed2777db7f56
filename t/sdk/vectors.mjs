// SearchVectors through the SDK, against a plain computation.  The endpoint and the key come from the environment, as `ddb env` sets it.
//
//   node vectors.mjs fill|check|repeat [SEED]
//
// fill makes the tables, and waits until the indexes have the items.  check searches each index in each way.  repeat does that until
// SIGTERM, and prints a line after each round.  The same seed gives the same items.
import assert from "node:assert/strict";
import { S, create, definition, root, until, withVectors } from "./access/setup.mjs";

const ITEMS = 240, SHOPS = 3, DIMENSIONS = 75; // no multiple of a vector register's width
const [mode, seed = "1"] = process.argv.slice(2);
console.log(`seed ${seed}`);

let state = Number(seed);
const random = () => (state = (Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32;
const vector = () => Array.from({ length: DIMENSIONS }, () => Math.fround(4 * random() - 2));
const N = (n) => ({ N: String(n) });

// Some vectors occur twice, and some items lack the vector, the HASH attribute or the filter's.
const items = [];
for (let i = 0; i < ITEMS; i++)
  items.push({ pk: `item${i}`, v: i % 31 === 30 ? undefined : i % 10 === 9 ? items[i - 1].v : vector(),
    shop: i % 17 === 0 ? undefined : `shop${i % SHOPS}`, born: i % 13 === 0 ? undefined : 1900 + Math.floor(100 * random()) });
const stored = ({ pk, shop, born }) => ({ pk: S(pk), ...(shop && { shop: S(shop) }), ...(born && { born: N(born) }) });

const sum = (a, b, term) => a.reduce((total, x, i) => total + term(x, b[i]), 0);
const dot = (a, b) => sum(a, b, (x, y) => x * y);
const distances = {
  COSINE: (a, b) => 1 - dot(a, b) / Math.sqrt(dot(a, a) * dot(b, b)),
  EUCLIDEAN: (a, b) => Math.sqrt(sum(a, b, (x, y) => (x - y) ** 2)),
  DOT_PRODUCT: dot,
};
const schemas = { whole: { born: "INLINE_FILTER" }, shops: { shop: "HASH", born: "INLINE_FILTER" } };
const filters = [
  [undefined, {}, () => true],
  ["born = :a", { ":a": N(items[1].born) }, (x) => x.born === items[1].born],
  ["born BETWEEN :a AND :b", { ":a": N(1920), ":b": N(1960) }, (x) => x.born >= 1920 && x.born <= 1960],
  ["(born < :a OR attribute_not_exists(born))", { ":a": N(1930) }, (x) => x.born === undefined || x.born < 1930],
  ["NOT born IN (:a, :b)", { ":a": N(items[1].born), ":b": N(items[2].born) }, (x) => x.born !== items[1].born && x.born !== items[2].born],
];

function search(TableName, IndexName, v, TopK, shop, [text, values], more) {
  const SearchConditionExpression = [text, shop && "shop = :shop"].filter(Boolean).join(" AND ");
  const ExpressionAttributeValues = { ...values, ...(shop && { ":shop": S(shop) }) };
  return root.ok("SearchVectors", { TableName, IndexName, SearchVector: v.map(N), TopK, ReturnConsumedCapacity: "TOTAL",
    ...(SearchConditionExpression && { SearchConditionExpression, ExpressionAttributeValues }), ...more });
}

const searched = (shop) => items.filter((x) => x.v && (!shop || x.shop === shop));
const bytesOf = (shop) => 4 * DIMENSIONS * searched(shop).length;
const shopsOf = (table) => (table === "shops" ? Array.from({ length: SHOPS }, (_, i) => `shop${i}`) : [undefined]);

async function fill(TableName) {
  const table = definition(TableName);
  table.AttributeDefinitions.push({ AttributeName: "born", AttributeType: "N" });
  for (const DistanceFunction of Object.keys(distances))
    withVectors(table, DistanceFunction, schemas[TableName], { DistanceFunction, Dimensions: DIMENSIONS });
  await create(table);
  for (let i = 0; i < ITEMS; i += 25) {
    const puts = items.slice(i, i + 25).map((x) => ({ PutRequest: { Item: { ...stored(x), ...(x.v && { v: { L: x.v.map(N) } }) } } }));
    assert.deepEqual((await root.ok("BatchWriteItem", { RequestItems: { [TableName]: puts } })).UnprocessedItems, {});
  }
  for (const index of Object.keys(distances))
    for (const shop of shopsOf(TableName))
      await until(`${TableName} ${index} has its items`, async () =>
        (await search(TableName, index, items[0].v, 1, shop, filters[0])).ConsumedCapacity.VectorSearchRequestBytes === bytesOf(shop));
}

const isNear = (a, b) => Math.abs(a - b) <= 1e-7 * Math.max(1, Math.abs(b));

async function checkOne(table, index, shop, filter, top) {
  const v = vector(), score = (x) => distances[index](v, x.v), sign = index === "DOT_PRODUCT" ? -1 : 1;
  const wanted = searched(shop).filter(filter[2]), best = wanted.map(score).sort((a, b) => sign * (a - b)).slice(0, top);
  const { SearchResults: got, ConsumedCapacity } = await search(table, index, v, top, shop, filter);
  const what = `${table} ${index} ${shop} ${filter[0]} top ${top}`;

  assert.equal(ConsumedCapacity.VectorSearchRequestBytes, bytesOf(shop), `${what}: each vector is searched once`);
  assert.equal(new Set(got.map((r) => r.Item.pk.S)).size, best.length, what);
  got.forEach(({ Item, Score }, i) => {
    const item = wanted.find((x) => x.pk === Item.pk.S);
    assert.deepEqual(Item, item && stored(item), what);
    assert.ok(isNear(Score, best[i]) && isNear(Score, score(item)), `${what}: result ${i} has ${Score}, not ${best[i]} and ${score(item)}`);
  });

  // Fewer results are the start of these, in spite of ties, and can have their vectors.
  const fewer = (await search(table, index, v, Math.ceil(top / 2), shop, filter, { ProjectionExpression: "pk, v" })).SearchResults;
  assert.deepEqual(fewer.map(({ Item }) => [Item.pk.S, Item.v.L.map((n) => Math.fround(n.N))]),
    got.slice(0, Math.ceil(top / 2)).map(({ Item }) => [Item.pk.S, wanted.find((x) => x.pk === Item.pk.S).v]), what);
}

async function check() {
  for (const table of Object.keys(schemas))
    await Promise.all(Object.keys(distances).flatMap((index) => filters.map((filter, i) =>
      checkOne(table, index, shopsOf(table).at(i % shopsOf(table).length), filter, [100, 1, 7, 20][Math.floor(4 * random())]))));
}

let ending = false;
process.on("SIGTERM", () => (ending = true));
if (mode === "fill")
  await Promise.all(Object.keys(schemas).map(fill));
else
  do {
    await check();
    console.log("checked");
  } while (mode === "repeat" && !ending);
