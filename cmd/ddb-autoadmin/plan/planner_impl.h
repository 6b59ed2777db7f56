/* planner_impl: one plan while it is being made, and the rules that all kinds of steps share. */
#ifndef AUTOADMIN_PLANNER_IMPL_H
#define AUTOADMIN_PLANNER_IMPL_H

#include "plan/planner.h"

#define PERCENT 10000u       /* of a saturated node */
#define QUIET (15 * PERCENT) /* below this pressure, heat is no reason for or against a step */
#define NOBODY UINT16_MAX

struct plan {
	struct planner_cluster *c;
	uint64_t now;
	struct planner_step *steps;
	size_t n, max;
	uint32_t hot;     /* a node with more pressure begins a round */
	uint32_t warm;    /* in a round, nodes shed heat until they have no more than this */
	uint32_t cold;    /* a node with less pressure begins a round, if it also has too few replicas or leaderships */
	bool any_to_part; /* some partition has to_part */
	bool any_idle;    /* some partition has no heat */
	uint32_t *transfers; /* by node: the leaderships that it gives up in this plan */
	/* on[first[i]] up to on[first[i + 1]] are the partitions of node i; NULL: not needed yet */
	uint32_t *first, *on;
};

void planner_heat_part(struct plan *p);
void planner_heat_shed(struct plan *p);
void planner_space_free(struct plan *p);
void planner_even_replicas(struct plan *p);
void planner_even_leaders(struct plan *p);

/*
 * Append s, and describe the cluster as it will be afterwards.  The caller has checked that there is room for a step.
 */
void planner_take(struct plan *p, struct planner_step s);
/* The partitions with a replica on this node.  The list may be outdated for those that have a step in this plan. */
const uint32_t *planner_partitions_on(struct plan *p, uint16_t node, size_t *n);
/* The index of a node among the members; x->nmembers: it is none. */
unsigned planner_position(const struct planner_partition *x, uint16_t node);
/* The move of the replica on `from`.  The leadership goes with it. */
struct planner_step planner_move_of(const struct plan *p, uint32_t partition, uint16_t from, uint16_t to,
                                    enum planner_reason reason);
uint32_t planner_heat_on(const struct planner_partition *x, uint16_t node);

uint32_t planner_limit(uint32_t mean, uint32_t percent, uint32_t least); /* so much of the mean, but at least `least` */
/* Is n->memory.excess or n->memory.lack more than noise explains? */
bool planner_is_certain(const struct plan *p, uint64_t sum);
bool planner_in_round(const struct plan *p);
void planner_prolong_round(struct plan *p);

/* Budgets. */
bool planner_may_transfer(const struct plan *p, uint16_t from);
bool planner_may_move(const struct plan *p, uint16_t node); /* from it or to it */
/* Hysteresis: x has moved a moment ago, or has left `to` recently. */
bool planner_rests(const struct plan *p, const struct planner_partition *x, uint16_t to);

bool planner_space_is_short(const struct planner_node *n);
bool planner_space_fits(const struct planner_node *from, const struct planner_node *to, uint64_t bytes);

#endif
