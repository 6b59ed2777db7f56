// The picture of the cluster: zones, hosts and nodes, with a square for each replica.
import { bytes, count, figure, words } from "../core/format.js";
import { HEAT_STEPS, heatOf, zonesOf } from "../core/topology.js";
import { div, h, span, update } from "../ui/dom.js";
import { badge, emptyState } from "../ui/messages.js";

/** @import { PlacedNode, Replica, Zone } from "../core/topology.js" */
/** @typedef {Map<number, number>} Rates  requests a second, by partition */

const SQUARES_MAX = 600; // of all nodes together
const NODE_SQUARES_MIN = 16;

/** @param {Replica} replica @param {Rates} rates */
function square({ table, partition: { group, items, bytes: size }, role }, rates) {
  const rate = rates.get(group);
  const title = [
    table,
    `partition ${group}`,
    items !== undefined && `${count(items, "item")}, ${bytes(size)}`,
    rate && `${figure(rate)} requests/s`,
  ];
  return h("i", {
    class: "replica",
    "data-role": role,
    "data-heat": heatOf(rate ?? 0),
    "data-partition": group,
    title: title.filter(Boolean).join(" · "),
  });
}

/** If not all replicas fit, those that are down or hot are shown.
 * @param {PlacedNode} node @param {Rates} rates @param {number} room */
function nodeBox({ name, up, wanted, pressure, replicas }, rates, room) {
  const weight = (/** @type {Replica} */ replica) =>
    (replica.role === "down" ? HEAT_STEPS.length : 0) + heatOf(rates.get(replica.partition.group) ?? 0);
  const shown = replicas.length <= room ? replicas : [...replicas].sort((a, b) => weight(b) - weight(a)).slice(0, room);
  const leaders = replicas.filter((replica) => replica.role === "leader").length;
  return h(
    "div",
    { class: up ? "node" : "node down", role: "group", "aria-label": `Node ${name}` },
    div(
      "row",
      h("strong", { class: "grow" }, `Node ${name}`),
      wanted !== "active" && badge(words(wanted), "warn"),
      up ? badge("Up", "good") : badge("Down", "bad"),
    ),
    div(
      "replicas",
      shown.map((replica) => square(replica, rates)),
      replicas.length > room && span("muted", `+${figure(replicas.length - room)}`),
    ),
    div(
      "summary",
      span("", count(replicas.length, "replica")),
      span("", count(leaders, "leader")),
      up && pressure !== undefined && span("", `${Math.round(pressure)} % pressure`),
    ),
  );
}

/** @param {Zone} zone @param {Rates} rates @param {number} room */
function zoneBox({ name, hosts }, rates, room) {
  return div(
    "zone",
    h("h3", {}, /^zone/.test(name) ? name : `Zone ${name}`),
    hosts.map(({ host, state, free_bytes: free, nodes }) =>
      div(
        "host",
        div(
          "row muted",
          span("grow", `Host ${host}`),
          !["up", "partial"].includes(state) && badge(words(state), "warn"),
          free !== null && `${bytes(free)} free`,
        ),
        nodes.map((node) => nodeBox(node, rates, room)),
      ),
    ),
  );
}

function legend() {
  const sample = (/** @type {string} */ role, /** @type {number} */ heat, /** @type {string} */ text) =>
    span("row tight", h("i", { class: "replica", "data-role": role, "data-heat": heat }), text);
  return [
    sample("leader", 0, "leader"),
    sample("follower", 0, "follower"),
    sample("log", 0, "log replica"),
    sample("down", 0, "down"),
    HEAT_STEPS.map((step, i) => sample("leader", i + 1, `${figure(step)}+`)),
    "requests/s",
  ];
}

export function clusterMap() {
  const zones = h("div", {
    class: "zones",
    tabindex: 0,
    role: "group",
    "aria-label": "Replicas; the left and right arrows choose a partition",
  });
  const caption = h("span", { class: "grow" });
  const squares = () => /** @type {HTMLElement[]} */ ([...zones.querySelectorAll(".replica")]);
  let chosen = /** @type {string | undefined} */ (undefined);

  /** Mark all replicas of a partition.
   * @param {string | undefined} partition */
  function choose(partition) {
    chosen = partition;
    const marked = squares().filter((element) =>
      element.classList.toggle("chosen", element.dataset.partition === chosen),
    );
    update(caption, marked[0]?.title ?? "Point at a replica to see its partition.");
  }
  zones.addEventListener(
    "pointerover",
    ({ target }) => target instanceof HTMLElement && target.dataset.partition && choose(target.dataset.partition),
  );
  zones.addEventListener("pointerleave", () => choose(undefined));
  zones.addEventListener("keydown", ({ key }) => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[key];
    const partitions = [...new Set(squares().map((element) => element.dataset.partition))];
    if (step) choose(partitions[partitions.indexOf(chosen) + step] ?? chosen);
  });
  return {
    element: div("stack pad", zones, div("row muted legend", caption, legend())),
    /** @param {Status} status @param {Rates} rates @param {string} filter */
    show(status, rates, filter) {
      const all = zonesOf(status, filter);
      const room = Math.max(NODE_SQUARES_MIN, Math.floor(SQUARES_MAX / (status.cluster?.nodes?.length || 1)));
      update(
        zones,
        all.length > 0
          ? all.map((zone) => zoneBox(zone, rates, room))
          : emptyState(
              "cluster",
              "The control plane does not answer",
              "The picture returns when a majority of the nodes is up.",
            ),
      );
      choose(chosen);
    },
  };
}
