/*
 * day_cluster: runs the planner of ddb-autoadmin through a simulated day (day_traffic.h), and judges it by the true
 * load.  All but the planner is a model:
 *  - There are three zones.  At midnight all nodes have about as many replicas and leaderships, whatever their heat.
 *    At DAY_GROW_AT_S the cluster gets 5 % more nodes, which are empty.
 *  - The planner sees reports.  They are smoothed over 4 s, and have noise of 10 % for each partition and 3 % for each
 *    node.  A saturated node reports only the work that it gets done.
 *  - A leadership transfer takes a second.  A replica is copied as fast as nodes do it, which costs both 2 %.
 *  - A split takes 5 s and halves the heat.  At most four are under way.  A partition must have had heat for 10 s
 *    before its leader can say where to split it.
 * Does not: fail nodes, fill disks or lose messages.  t/sim does that, with the real autoadmin.
 */
#ifndef T_LIB_DAY_CLUSTER_H
#define T_LIB_DAY_CLUSTER_H

#include "cmd/ddb-autoadmin/plan/planner.h"
#include "day_traffic.h"

#define DAY_MINUTES (DAY_S / 60)
#define DAY_GROW_AT_S (17 * 3600)
#define DAY_UNEVEN 1.3       /* times the mean: a node above that is too busy */
#define DAY_UNEVEN_MAX_S 600 /* for so long at most */
#define DAY_RETURN_S 600     /* a step that undoes one of less than this long ago is a return */

struct day_options {
	uint64_t nodes, partitions, seed, step_s;
	bool balancing;
};

struct day_minute {
	double mean, busiest; /* true pressure, in the step in which they were furthest apart; 1 is saturation */
	uint32_t uneven_s;    /* the longest time for which a node had been too busy */
	unsigned steps[PLANNER_SPLIT + 1]; /* by action */
};

struct day_figures {
	struct day_minute minute[DAY_MINUTES];
	uint64_t steps[PLANNER_SPLIT + 1][PLANNER_COUNT + 1]; /* by action and reason */
	uint64_t bytes_moved;
	uint64_t steady_steps; /* in the last hour of the steady traffic */
	uint64_t returns, quickest_return_s;
	uint64_t uneven_s, uneven_until_s; /* the longest time for which one node was too busy, and when it ended */
	uint64_t long_uneven;              /* how often that was longer than DAY_UNEVEN_MAX_S */
	uint64_t saturated_s;              /* summed over the nodes */
	uint64_t illegal_steps;            /* they break the contract in planner.h, or put two replicas into a zone */
	uint32_t moves_most,
		node_moves_most; /* replicas that were moving at once: in the cluster; to or from one node */
	uint32_t replicas_least, replicas_most; /* of a node, at the end */
	uint64_t planning_us, slowest_plan_us;
};

/* The caller frees the result. */
struct day_figures *day_cluster_run(const struct day_options *o);

#endif
