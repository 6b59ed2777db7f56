#include "plan/placement.h"

#include <string.h>
#include <sys/param.h>

#include "base/prng.h"
#include "plan/planner.h"

#define ON_DEMAND_PARTITIONS 4u
#define PARTITIONS_MANY 400u                /* a hundred tables on demand */
#define SMALL_CLUSTER_NODES 6u              /* four partitions give each of them replicas */
#define WIDE_PARTITIONS_MAX 96u             /* a scan and a stream's reader visit every partition, however empty */
#define WIDE_TABLES 16u                     /* so many tables get a partition for each node */
#define COPIED_PARTITIONS_MAX 128u          /* a larger replica is split as it fills */
#define HASHES ((unsigned __int128)1 << 64) /* the first 8 of the 16 bytes of a key's hash decide */
#define CUT_MIN (HASHES / 256) /* nodes refuse to split below it, because their system rows begin with a zero byte */

static uint64_t partitions_for(uint64_t units, uint64_t of_partition)
{
	return units / of_partition + (units % of_partition > 0);
}

static uint64_t partitions_for_both(struct warm w, const struct throughput_limits *f)
{
	return MAX(partitions_for(w.write, throughput_limits_partition(f, true)),
	           partitions_for(w.read, throughput_limits_partition(f, false)));
}

static size_t partitions_on_demand(size_t all, size_t nodes)
{
	size_t wide = nodes > SMALL_CLUSTER_NODES ? MIN(nodes, WIDE_PARTITIONS_MAX) : 0;

	if (all < wide * WIDE_TABLES)
		return wide;
	return all < wide * WIDE_TABLES + PARTITIONS_MANY ? ON_DEMAND_PARTITIONS : 1;
}

size_t placement_partitions(const struct table *t, const struct throughput_limits *f, size_t all, size_t nodes)
{
	const struct warm provisioned = { t->read_units, t->write_units }, warm = { t->warm_read, t->warm_write };
	uint64_t n = partitions_for_both(warm_higher(provisioned, warm), f);

	n = MAX(n, t->billing == TABLE_PAY_PER_REQUEST ? partitions_on_demand(all, nodes) : 1);
	return n < PARTITIONS_PER_TABLE_MAX ? (size_t)n : PARTITIONS_PER_TABLE_MAX;
}

/* The splits may have been for the throughput that n stands for, so not all of n is added. */
size_t placement_like_source(size_t n, size_t splits)
{
	size_t source = (n < ON_DEMAND_PARTITIONS ? n : ON_DEMAND_PARTITIONS) + splits;

	return MAX(n, source < COPIED_PARTITIONS_MAX ? source : COPIED_PARTITIONS_MAX);
}

/* The bounds of the whole key space are empty. */
static void put_bound(unsigned __int128 hash, struct buf *out)
{
	uint8_t b[KEY_HASH_N] = { 0 };

	if (hash == 0 || hash == HASHES)
		return;
	store_be64(b, (uint64_t)hash);
	buf_put(out, b, sizeof b);
}

void placement_range(size_t i, size_t n, struct buf *low, struct buf *high)
{
	put_bound(HASHES * i / n, low);
	put_bound(HASHES * (i + 1) / n, high);
}

/* --- more partitions for a table that exists ---------------------------------------------------------------------- */

static unsigned __int128 hash_of(struct bytes bound, unsigned __int128 if_empty)
{
	uint8_t b[8] = { 0 };

	if (bound.n == 0)
		return if_empty;
	memcpy(b, bound.p, bound.n < sizeof b ? bound.n : sizeof b);
	return load_be64(b);
}

uint64_t placement_pieces(const struct autoadmin_partition *p, uint64_t shares)
{
	unsigned __int128 low = hash_of(p->low, 0), high = hash_of(p->high, HASHES);

	if (high <= CUT_MIN || high <= low || shares > PARTITIONS_PER_TABLE_MAX)
		return 1;
	return MAX((uint64_t)(((high - low) * shares + HASHES - HASHES / 16 - 1) / HASHES), 1);
}

void placement_cut(const struct autoadmin_partition *p, uint64_t shares, struct buf *key)
{
	unsigned __int128 low = hash_of(p->low, 0), high = hash_of(p->high, HASHES);
	uint64_t pieces = placement_pieces(p, shares);
	unsigned __int128 cut = low + (high - low) * (pieces / 2) / pieces;

	put_bound(cut > CUT_MIN ? cut : CUT_MIN, key);
}

static uint64_t count_pieces(const struct autoadmin_partition *part, size_t n, uint64_t shares)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < n; i++)
		sum += placement_pieces(&part[i], shares);
	return sum;
}

uint64_t placement_shares(struct warm w, const struct throughput_limits *f, const struct autoadmin_partition *part,
                          size_t n)
{
	uint64_t shares = partitions_for_both(w, f);

	shares = shares < PARTITIONS_PER_TABLE_MAX ? shares : PARTITIONS_PER_TABLE_MAX;
	while (shares > 0 && count_pieces(part, n, shares) > PARTITIONS_PER_TABLE_MAX)
		shares--;
	return count_pieces(part, n, shares) > n ? shares : 0;
}

/* --- nodes -------------------------------------------------------------------------------------------------------- */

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
	if (n->down != than->down)
		return than->down;
	return n->shunned != than->shunned ? n->shunned < than->shunned : n->load < than->load;
}

/*
 * One of the nodes of a zone that are as good as `best`, the first of them.  Taken in their order, the nodes would
 * form fixed triples, and only two could send the replicas of a lost one.
 */
static size_t scatter(const struct placement_node *nodes, size_t n, size_t best, uint64_t *dice)
{
	size_t drawn = best, equals = 1;

	for (size_t i = best + 1; i < n; i++)
		if (!is_better_home(&nodes[best], &nodes[i]) && strcmp(nodes[i].zone, nodes[best].zone) == 0 &&
		    prng_below(dice, ++equals) == 0)
			drawn = i;
	return drawn;
}

/*
 * A hot node counts as leading more groups than any other can, but fewer than one with a wrong clock (tables_make.c).
 */
static bool is_better_leader(const struct placement_node *n, const struct placement_node *than)
{
	if (n->down != than->down)
		return than->down;
	return n->leads + (n->shunned & PLANNER_SHUNS_HOT ? NODE_GROUPS_MAX : 0) <
	       than->leads + (than->shunned & PLANNER_SHUNS_HOT ? NODE_GROUPS_MAX : 0);
}

/* Adds to the `got` nodes that are chosen already.  Returns how many there are then. */
static size_t choose_members(struct placement_node *nodes, size_t n, size_t want, size_t turn, size_t *chosen,
                             size_t got)
{
	uint64_t dice = prng_seed(turn);

	while (got < want && got < PX_MEMBERS_MAX) {
		size_t best = n;

		for (size_t i = 0; i < n; i++)
			if (!zone_taken(nodes, chosen, got, nodes[i].zone) &&
			    (best == n || is_better_home(&nodes[i], &nodes[best])))
				best = i;
		if (best == n)
			break;
		if (got > 0)
			best = scatter(nodes, n, best, &dice);
		chosen[got++] = best;
		nodes[best].load++;
	}
	return got;
}

size_t placement_group(struct placement_node *nodes, size_t n, size_t want, size_t turn, uint32_t *out)
{
	size_t chosen[PX_MEMBERS_MAX], got = choose_members(nodes, n, want, turn, chosen, 0), first;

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

/* usual: the reasons for which all nodes are shunned. */
static bool is_fit_to_lead(const struct placement_node *n, unsigned usual)
{
	return !n->down && n->shunned == usual && n->leads < PLACEMENT_LEADS_LAST;
}

/* The busiest node limits a table.  Leaders that are chosen after the members leave some nodes two, and others none. */
void placement_table(struct placement_node *nodes, size_t n, size_t turn, struct placement_members *out, size_t parts)
{
	size_t rounds = n > SMALL_CLUSTER_NODES ? parts / n : 0, placed = 0;
	unsigned usual = ~0u;

	for (size_t i = 0; i < n; i++)
		usual &= nodes[i].shunned;
	for (size_t i = 0; rounds > 0 && i < n; i++)
		nodes[i].load = is_fit_to_lead(&nodes[i], usual) ? rounds : 0;
	for (size_t i = 0; i < rounds * n; i++) {
		size_t chosen[PX_MEMBERS_MAX] = { (turn + i) % n };
		struct placement_members *m = &out[placed];

		if (!is_fit_to_lead(&nodes[chosen[0]], usual))
			continue;
		nodes[chosen[0]].leads++;
		m->n = choose_members(nodes, n, PARTITION_REPLICAS, turn + placed++, chosen, 1);
		for (size_t j = 0; j < m->n; j++)
			m->v[j] = nodes[chosen[j]].incarnation;
	}
	for (; placed < parts; placed++)
		out[placed].n = placement_group(nodes, n, PARTITION_REPLICAS, turn + placed, out[placed].v);
}
