#include "settings/sizing.h"

#include <sys/param.h>

#include "http/http_budget.h"
#include "os/diskfree.h"

#define NODE_CORES 2 /* its loop, and its threads for the log and for compaction */
#define CACHE_EIGHTHS_MAX 3

/* What a busy process takes beside its budgets: memtables, log batches, queues, the routing map. */
#define NODE_FIXED_BYTES ((uint64_t)300 << 20)
#define ROUTER_FIXED_BYTES ((uint64_t)64 << 20)
#define MEMDS_FIXED_BYTES ((uint64_t)32 << 20)

/* A busy node takes up to half of this beside its rows: its log, spare segments, its reserve, its part of the floor. */
#define NODE_DISK_BYTES ((uint64_t)1 << 30)
#define DISK_LIMIT_PART 4

static unsigned clamp_count(unsigned n, unsigned most)
{
	return MAX(1, MIN(n, most));
}

static unsigned auto_nodes(const struct sizing_host *h, unsigned cores)
{
	uint64_t by_disk = h->disk_bytes > 0 ? h->disk_free_bytes / NODE_DISK_BYTES / h->regions : UINT64_MAX;

	return (unsigned)MIN(cores / NODE_CORES, by_disk) / h->zones;
}

/* Routers get three eighths of the cores, and nodes the rest. */
static void count_processes(const struct sizing_host *h, unsigned cores, struct sizing *s)
{
	unsigned for_routers = (cores * 3 + 4) / 8, now = h->nodes_now / h->zones;
	unsigned nodes = h->nodes == SIZING_AUTO ? auto_nodes(h, cores - for_routers) : h->nodes;

	s->routers = clamp_count(h->routers == SIZING_AUTO ? for_routers : h->routers, SIZING_ROUTERS_MAX);
	s->memds = MIN(howmany(s->routers + h->guests, SIZING_ROUTERS_PER_MEMDS), SIZING_MEMDS_MAX);
	s->nodes = clamp_count(nodes, SIZING_NODES_MAX);
	s->keeps_nodes = s->nodes <= now && !h->may_shrink;
	if (s->keeps_nodes)
		s->nodes = now;
}

/*
 * Blocks get an eighth of the memory for each node, and at most three eighths.  Vectors get as much, and routers their
 * defaults.  If the rest of the budget is too small for both, routers have a right to two thirds of it.
 */
static void divide_memory(const struct sizing_host *h, uint64_t nodes, struct sizing *s)
{
	uint64_t eighth = h->resources.memory_bytes / 8, routers = s->routers;
	uint64_t blocks, rest, http, vectors;

	nodes *= h->regions;
	routers *= h->regions;
	blocks = eighth * MIN(nodes, h->in_memory ? 1 : CACHE_EIGHTHS_MAX);
	rest = eighth * 6 - blocks;
	http = MIN(routers * (HTTP_BUDGET_ANSWERS_DEFAULT + HTTP_BUDGET_REQUESTS_DEFAULT),
	           MAX(rest - blocks, rest / 3 * 2));
	vectors = MIN(blocks, rest - http);
	http = MAX(http / routers, 2 * SIZING_HTTP_BYTES_MIN);

	s->bytes[SIZING_BLOCKS] = MAX(blocks / nodes, SIZING_BLOCKS_BYTES_MIN);
	s->bytes[SIZING_VECTORS] = vectors / nodes;
	s->bytes[SIZING_ANSWERS] = MAX(http / 3, SIZING_HTTP_BYTES_MIN);
	s->bytes[SIZING_REQUESTS] = http - s->bytes[SIZING_ANSWERS];
	s->total_bytes = 0;
	for (enum sizing_budget b = 0; b < SIZING_BUDGETS; b++) {
		uint64_t processes = b < SIZING_ANSWERS ? nodes : routers;
		uint64_t unit = s->bytes[b] >= 16 << 20 ? 1 << 20 : 1 << 10; /* people read these sizes */

		s->bytes[b] = h->budget[b].given ? h->budget[b].bytes : s->bytes[b] / unit * unit;
		s->total_bytes += MIN(s->bytes[b], UINT64_MAX / SIZING_BUDGETS / processes) * processes;
	}
}

/* A host without the setting `nodes` keeps its limits: lower ones would drop what it has stored. */
static struct sizing_disk divide_disk(const struct sizing_host *h, const struct sizing *s)
{
	struct sizing_disk d = { MAX(h->nodes_now, s->nodes * h->zones) * h->regions, UINT64_MAX };

	if (h->nodes != 0 && h->disk_bytes > 0 && d.nodes > DISKFREE_NODES)
		d.limit_bytes = MAX(h->disk_bytes / DISK_LIMIT_PART / d.nodes >> 20, 1) << 20;
	return d;
}

/* The fixed costs must fit into the quarter that the budgets leave. */
static bool processes_fit(const struct sizing_host *h, struct sizing s)
{
	uint64_t nodes = (uint64_t)s.nodes * h->zones, memory = h->resources.memory_bytes;
	uint64_t fixed = nodes * NODE_FIXED_BYTES + s.routers * ROUTER_FIXED_BYTES + s.memds * MEMDS_FIXED_BYTES;

	divide_memory(h, nodes, &s);
	return fixed * h->regions <= memory / 4 && s.total_bytes <= memory / 4 * 3;
}

struct sizing sizing_derive(const struct sizing_host *given)
{
	struct sizing_host h = *given;
	struct sizing s = { 0 };
	unsigned cores;

	h.regions = MAX(h.regions, 1);
	h.zones = MAX(h.zones, 1);
	cores = clamp_count(h.resources.cores / h.regions, RESOURCES_CORES_MAX);
	do
		count_processes(&h, cores, &s);
	while (--cores > 0 && !processes_fit(&h, s));
	divide_memory(&h, h.nodes_now > 0 ? h.nodes_now : s.nodes * h.zones, &s);
	s.disk = divide_disk(&h, &s);
	return s;
}
