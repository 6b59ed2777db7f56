#include "plan/placement.h"

#include <string.h>

#include "nodes/partition.h"
#include "plan/planner.h"

#define ON_DEMAND_PARTITIONS 4u
#define PARTITIONS_MANY 400u /* a hundred tables on demand */

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static uint64_t partitions_for(uint64_t units, uint64_t of_partition)
{
	return units / of_partition + (units % of_partition > 0);
}

size_t placement_partitions(const struct table *t, const struct throughput_limits *f, size_t all)
{
	uint64_t n = larger(partitions_for(larger(t->write_units, t->warm_write), throughput_limits_partition(f, true)),
	                    partitions_for(larger(t->read_units, t->warm_read), throughput_limits_partition(f, false)));

	n = larger(n, t->billing == TABLE_PAY_PER_REQUEST && all < PARTITIONS_MANY ? ON_DEMAND_PARTITIONS : 1);
	return n < PARTITIONS_PER_TABLE_MAX ? (size_t)n : PARTITIONS_PER_TABLE_MAX;
}

/* The first 8 of the 16 bytes of a key's hash decide: i * 2^64 / n. */
static void put_bound(size_t i, size_t n, struct buf *out)
{
	uint8_t b[16] = { 0 };

	if (i == 0 || i == n)
		return;
	store_be64(b, (uint64_t)(((unsigned __int128)i << 64) / n));
	buf_put(out, b, sizeof b);
}

void placement_range(size_t i, size_t n, struct buf *low, struct buf *high)
{
	put_bound(i, n, low);
	put_bound(i + 1, n, high);
}

static bool zone_taken(const struct placement_node *nodes, const size_t *chosen, size_t n, const char *zone)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(nodes[chosen[i]].zone, zone) == 0)
			return true;
	return false;
}

size_t placement_zones(const struct placement_node *nodes, size_t n)
{
	size_t zones = 0;

	for (size_t i = 0; i < n; i++) {
		bool seen = false;

		for (size_t j = 0; j < i; j++)
			seen |= strcmp(nodes[j].zone, nodes[i].zone) == 0;
		zones += !seen;
	}
	return zones;
}

static bool is_better_home(const struct placement_node *n, const struct placement_node *than)
{
	return n->shunned != than->shunned ? n->shunned < than->shunned : n->load < than->load;
}

/*
 * A hot node counts as leading more groups than any other can, but fewer than one with a wrong clock (tables_make.c).
 */
static bool is_better_leader(const struct placement_node *n, const struct placement_node *than)
{
	return n->leads + (n->shunned & PLANNER_SHUNS_HOT ? NODE_GROUPS_MAX : 0) <
	       than->leads + (than->shunned & PLANNER_SHUNS_HOT ? NODE_GROUPS_MAX : 0);
}

size_t placement_group(struct placement_node *nodes, size_t n, size_t want, size_t turn, uint32_t *out)
{
	size_t chosen[PX_MEMBERS_MAX], got = 0, first;

	while (got < want && got < PX_MEMBERS_MAX) {
		size_t best = n;

		for (size_t i = 0; i < n; i++)
			if (!zone_taken(nodes, chosen, got, nodes[i].zone) &&
			    (best == n || is_better_home(&nodes[i], &nodes[best])))
				best = i;
		if (best == n)
			break;
		chosen[got++] = best;
		nodes[best].load++;
	}
	/* Equal nodes take turns as the first leader. */
	first = got > 0 ? turn % got : 0;
	for (size_t i = 1; i < got; i++)
		if (is_better_leader(&nodes[chosen[(i + turn) % got]], &nodes[chosen[first]]))
			first = (i + turn) % got;
	for (size_t i = 0; i < got; i++)
		out[i] = nodes[chosen[(i + first) % got]].incarnation;
	if (got > 0)
		nodes[chosen[first]].leads++;
	return got;
}
