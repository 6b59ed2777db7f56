/* placement: how many partitions a new table gets, their key ranges, and the nodes for their replicas. */
#ifndef AUTOADMIN_PLACEMENT_H
#define AUTOADMIN_PLACEMENT_H

#include "data/table.h"
#include "data/warm.h"
#include "nodes/partition.h"
#include "proto/throughput_limits.h"

#define PLACEMENT_LEADS_LAST UINT32_MAX /* added to `leads` of a node that should not lead */

struct placement_node {
	uint32_t incarnation;
	const char *zone;
	uint64_t load, leads; /* replicas, and first leaders among them; placement_group adds what it places */
	unsigned shunned;     /* enum planner_shuns */
	bool down;            /* it is a member only for want of zones, and gets its replica when it is back */
};

/*
 * One partition for each 1000 write and 3000 read units, as in DynamoDB.  On demand 4, or in a cluster of more than six
 * nodes one for each.  Each costs memory and an election, so a cluster that has many (`all`) gives 4, and then 1.
 */
size_t placement_partitions(const struct table *t, const struct throughput_limits *f, size_t all, size_t nodes);
/* For a replica of a table that was split so often, if placement_partitions gives n. */
size_t placement_like_source(size_t n, size_t splits);
/* The bounds of partition i of n, which cut the hash space evenly.  The first low and the last high are empty. */
void placement_range(size_t i, size_t n, struct buf *low, struct buf *high);

/*
 * Into how many equal shares the key space must be divided for this warm throughput, as in a new table.  It is fewer if
 * the n partitions would become too many.  0: none of them has to be split.
 */
uint64_t placement_shares(struct warm w, const struct throughput_limits *f, const struct autoadmin_partition *part,
                          size_t n);
/* Into how many pieces p must be split, so that none is more than a sixteenth wider than a share. */
uint64_t placement_pieces(const struct autoadmin_partition *p, uint64_t shares);
/* Append the key at which to split p first: the bound of a piece near its middle.  It must have several pieces. */
void placement_cut(const struct autoadmin_partition *p, uint64_t shares, struct buf *key);

size_t placement_zones(const struct placement_node *nodes, size_t n); /* how many there are */
/*
 * A node of each of at most `want` zones: one that is up and neither full nor hot if there is one, and of those the
 * least loaded.  `turn` decides among equal nodes, so that each comes to share groups with many others.
 * out[0] is the first leader.  Returns how many.
 */
size_t placement_group(struct placement_node *nodes, size_t n, size_t want, size_t turn, uint32_t *out);

struct placement_members {
	uint32_t v[PX_MEMBERS_MAX];
	size_t n;
};

/*
 * As placement_group, for each of the `parts` partitions of a table.  If there are enough for all nodes of a large
 * cluster, each gets an equal part of this table, whatever else it has.  That overwrites the loads.
 */
void placement_table(struct placement_node *nodes, size_t n, size_t turn, struct placement_members *out, size_t parts);

#endif
