/*
 * log_replicas: when the node of a storage replica is away, a log replica on another node replaces it within seconds.
 * That gets only the recent log, so three disks have each new write long before anybody has copied the rows.
 * Each step follows from the catalogue and the nodes' reports, so whichever autoadmin is active goes on:
 *  1. A member's node is away, and no member is a log replica: another node is told to create one.  Then the leader
 *     proposes the configuration with that replica instead of the absent one.
 *  2. A node that is no member has the group with its rows, because it is back or joining: it replaces the log replica.
 *  3. No node will come back: the log replica becomes a storage replica.  It gets the rows, and votes meanwhile.
 *     It waits for its turn at its own node and at the leader's, which sends the rows (REPLICAS_COPY_BUDGET).
 *  4. A log replica that is no longer a member leaves when all members have their rows (rebalance.h).
 */
#ifndef AUTOADMIN_LOG_REPLICAS_H
#define AUTOADMIN_LOG_REPLICAS_H

#include "env/autoadmin.h"

struct log_replicas {
	bool away; /* some node is away now */
	uint64_t next_at;
	/* As of the last pass over all groups. */
	size_t count;    /* log replicas that are members */
	size_t changing; /* changes under way */
};

void log_replicas_tick(struct autoadmin *a);

#endif
