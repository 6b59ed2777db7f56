// Arranges the report of `ddb status` as zones, which have hosts, which have nodes, which have replicas.

/** @typedef {{table: string, partition: Partition, role: string}} Replica  role: also "down" */
/** @typedef {StorageNode & {replicas: Replica[]}} PlacedNode */
/** @typedef {{name: string, hosts: (Host & {nodes: PlacedNode[]})[]}} Zone */

/** @param {Status} status */
export function partitionsOf({ cluster }) {
  const all = cluster?.catalogue ? [{ table: "(catalogue)", partition: cluster.catalogue }] : [];
  for (const { name, partitions = [], global_indexes: indexes = [] } of cluster?.tables ?? []) {
    for (const partition of partitions) all.push({ table: name, partition });
    for (const index of indexes) {
      for (const partition of index.partitions ?? []) all.push({ table: `${name}/${index.name}`, partition });
    }
  }
  return all;
}

/** @param {Status} status @param {string} filter  only tables whose names contain it @returns {Zone[]} */
export function zonesOf(status, filter) {
  const zones = /** @type {Zone[]} */ ([]);
  const nodes = /** @type {Map<string, PlacedNode>} */ (new Map());
  for (const node of status.cluster?.nodes ?? []) {
    // The command notices a dead process before the control plane does.
    const process = status.processes.find(({ name }) => name === `node-${node.name}`);
    const placed = { ...node, up: node.up && process?.up !== false, replicas: [] };
    const facts = status.hosts?.find(({ host }) => host === process?.host) ?? {
      host: "unknown host",
      state: "unknown",
      free_bytes: null,
    };
    let zone = zones.find(({ name }) => name === node.zone);
    if (!zone) zones.push((zone = { name: node.zone, hosts: [] }));
    let host = zone.hosts.find((other) => other.host === facts.host);
    if (!host) zone.hosts.push((host = { ...facts, nodes: [] }));
    host.nodes.push(placed);
    nodes.set(node.name, placed);
  }
  for (const { table, partition } of partitionsOf(status).filter((entry) => entry.table.includes(filter))) {
    for (const replica of partition.replicas ?? []) {
      const node = nodes.get(replica.node);
      node?.replicas.push({ table, partition, role: node.up && replica.up ? (replica.role ?? "follower") : "down" });
    }
  }
  return zones.sort((a, b) => a.name.localeCompare(b.name));
}

/** @param {Load} load */
export const rateOf = (load) => load.reads + (load.writes ?? 0);

/** Requests a second from which a partition has the heat 1, 2, 3 and 4. */
export const HEAT_STEPS = [1, 10, 100, 1000];

/** @param {number} rate */
export const heatOf = (rate) => HEAT_STEPS.filter((step) => rate >= step).length;
