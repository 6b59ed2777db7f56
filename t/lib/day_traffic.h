/*
 * day_traffic: what clients ask of each partition in the course of a simulated day.  The seed decides all of it, and
 * nothing depends on where the replicas are.
 *  - Tables differ in size, in heat and in what a follower costs.  The heat of partitions is log-normal.
 *  - Each table has a daily wave with a phase of its own.  The mean pressure is between about 30 and 60 %.
 *  - Hot spots begin on one partition, at once or as a ramp, and last from 3 minutes to 4 hours.  They cost the leader
 *    from a tenth of a node to three nodes.  One in ten is a single item, which no split divides; that one costs at
 *    most a quarter of a node, because no placement could even out more.
 *  - From DAY_STEADY_FROM_S to DAY_STEADY_UNTIL_S the traffic does not change.
 *
 * Heat is in nodes: 1 saturates a node.  Times are seconds since midnight.
 */
#ifndef T_LIB_DAY_TRAFFIC_H
#define T_LIB_DAY_TRAFFIC_H

#include <stddef.h>
#include <stdint.h>

#define DAY_S 86400
#define DAY_STEADY_FROM_S (13 * 3600 - 600)
#define DAY_STEADY_UNTIL_S (14 * 3600)

struct day_table {
	double peak_s, swing; /* of its wave */
	float level;          /* now; 1 on average */
	float follower;       /* what a follower costs, as a share of what the leader costs */
};

struct day_spot {
	double from_s, until_s, ramp_s, heat;
	bool one_item, begun;
	float level; /* its heat now */
};

struct day_demand {           /* of a partition */
	float base;           /* its leader's heat at level 1 of its table */
	float share;          /* of its hot spot */
	uint32_t table, spot; /* indexes; spot 0 never has heat */
};

struct day_traffic {
	struct day_table *table;
	struct day_spot *spot;
	struct day_demand *demand;
	size_t ntables, nspots, npartitions;
	size_t first_partitions; /* those that no split has made */
	uint64_t dice;
};

void day_traffic_init(struct day_traffic *t, size_t nodes, size_t partitions, uint64_t seed);
void day_traffic_fini(struct day_traffic *t);
void day_traffic_advance(struct day_traffic *t, double now_s);
bool day_traffic_divides(const struct day_traffic *t, size_t partition); /* would a split halve its heat? */
void day_traffic_split(struct day_traffic *t, size_t partition);         /* the new partition is the last one */

double day_traffic_uniform(uint64_t *dice, double low, double high);
double day_traffic_normal(uint64_t *dice); /* mean 0, standard deviation 1 */

/* What the partition costs the node of its leader. */
static inline float day_traffic_heat(const struct day_traffic *t, size_t partition)
{
	const struct day_demand *d = &t->demand[partition];

	return d->base * t->table[d->table].level + d->share * t->spot[d->spot].level;
}

#endif
