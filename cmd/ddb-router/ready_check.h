/*
 * ready_check: finds out by real requests what this router reaches: memds, the nodes, and leaders.
 * A check has rounds, each of which asks again for what is still missing.  It reads a few partitions, its witnesses:
 * the catalogue, one partition for each of some unreachable leaders, and others if the catalogue has no leader.
 * Does not: give a verdict, set timers.
 */
#ifndef ROUTER_READY_CHECK_H
#define ROUTER_READY_CHECK_H

#include "route/router.h"

#define READY_CHECK_LOST_MS \
	2000 /* a node is lost when it has been unreachable for longer than a lease or a detour takes */

struct ready_check_found {
	bool memds;       /* has answered from a complete map */
	size_t zones;     /* of all nodes */
	size_t answered;  /* zones with a node that has answered, and whose log works */
	size_t hung;      /* answers that a node's log hangs */
	bool leader;      /* some leader has answered a strongly consistent read */
	bool catalogue;   /* that of the catalogue has */
	uint32_t cut_off; /* a lost node that leads a partition, and is heard by a follower; 0: none */
	bool in_doubt;    /* another round may find such a node */
};

/*
 * Begin with the first round.  changed is called from the loop after each answer.
 *   catalogue_leader  who is asked first; the check updates it
 */
struct ready_check *ready_check_open(struct router *r, uint32_t *catalogue_leader, uint64_t deadline_ms,
                                     void (*changed)(void *arg), void *arg);
void ready_check_round(struct ready_check *c);
struct ready_check_found ready_check_found(const struct ready_check *c);
void ready_check_close(struct ready_check *c); /* also from `changed`, which is not called again */

void ready_check_note_lost(struct router *r); /* call it every few seconds: it notes since when nodes are unreachable */

#endif
