// equal.mjs TABLE [INDEX=ATTRIBUTE...]: wait until all regions have the same items, and print those as one JSON array.
// Each INDEX projects everything, and must have exactly the items that have its ATTRIBUTE.  Exits 1 if that does not come about.
import { difference, regions, scan, settled } from "./regions.mjs";

const [TableName, ...indexes] = process.argv.slice(2);
let items;

async function differs() {
  const tables = await Promise.all(regions.map((region) => scan(region, { TableName, ConsistentRead: true })));
  items = tables[0];
  for (const [i, region] of regions.entries()) {
    const why = i > 0 && difference(tables[i], items);
    if (why) return `compared with ${regions[0].region}, ${region.region} ${why}`;
  }
  for (const region of regions)
    for (const [IndexName, attribute] of indexes.map((index) => index.split("="))) {
      const why = difference(await scan(region, { TableName, IndexName }), items.filter((item) => attribute in item));
      if (why) return `in ${region.region} the index ${IndexName} ${why}`;
    }
  return null;
}

await settled(differs);
console.log(JSON.stringify(items));
