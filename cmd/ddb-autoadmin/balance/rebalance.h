/*
 * rebalance: the passes of balancing.  In each, the mover (mover.h) goes on with what is under way, the planner is
 * asked for new steps (survey.h), and these begin.
 */
#ifndef AUTOADMIN_REBALANCE_H
#define AUTOADMIN_REBALANCE_H

#include "balance/survey.h"
#include "base/metrics.h"

struct rebalance {
	bool off; /* as in the catalogue: the planner makes no steps unless an operator asks */
	uint64_t next_at;
	uint64_t census_at;  /* when redundancy.h counts the replicas next */
	size_t under_way;    /* moves, transfers of leadership and replicas about to leave, as of the last pass */
	uint64_t evening_at; /* when the numbers of replicas were last equal, or on their way to that */
	struct survey_memory memory;
	struct metrics_count begun, transfers;
};

void rebalance_tick(struct autoadmin *a);
/* Is the cluster in a state for which the planner can make steps?  If not, *why says so, for people. */
bool rebalance_may_plan(struct autoadmin *a, const char **why);
void rebalance_adopt(struct autoadmin *a, const struct survey *s); /* have the steps of this plan carried out */
void rebalance_clear(struct autoadmin *a);

#endif
