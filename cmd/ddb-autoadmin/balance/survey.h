/* survey: describes the cluster to the planner (plan/planner.h), from the nodes' reports and the moves under way. */
#ifndef AUTOADMIN_SURVEY_H
#define AUTOADMIN_SURVEY_H

#include "balance/moves.h"
#include "nodes/replicas.h"

/* What the planner remembers of the cluster and its nodes.  Zeroed is empty. */
struct survey_memory {
	struct planner_memory cluster;
	struct planner_node *node; /* owned: those of the last plan */
	size_t nnodes;
};

/* Valid until the end of the turn.  c.node[i] is a->nodes->v[i]. */
struct survey {
	struct planner_cluster c;
	struct surveyed {
		const struct autoadmin_partition *p;
		const struct autoadmin_table *t;    /* NULL: the catalogue */
		const struct replica_heat *hottest; /* of the replicas that have advice; NULL: none has */
	} *of;                                      /* c.partition[i] is of[i] */
	struct planner_step *steps;
	size_t nsteps;
};

enum survey_scope {
	SURVEY_NO_STEPS, /* the plan still tells which nodes are hot, and for how long they have been */
	SURVEY_OFF,      /* balancing is off: only part the splits that the planner has made */
	SURVEY_ON,
	SURVEY_AT_ONCE, /* an operator asks */
};

/* Describe the cluster, and have the planner make its steps. */
void survey_plan(struct survey *s, struct autoadmin *a, const struct survey_memory *memory, enum survey_scope scope);
struct move survey_move(const struct survey *s, const struct planner_step *step);
/* Is partition i very hot, though a split would not help?  Then *why is set, for hot_why (proto/hot.h). */
bool survey_is_unsplit(const struct survey *s, size_t i, struct msg_hot_group *why);
/* Carry the planner's memory over to the next plan.  A dry run does not call this, and so affects no later plan. */
void survey_remember(const struct survey *s, struct survey_memory *memory);
void survey_fini(struct survey *s);
void survey_forget(struct survey_memory *memory);

#endif
