/*
 * rebalance: moves replicas away from nodes that are draining or lost, and to nodes that have fewer than others of
 * their zone.  It also evens out leaderships.  A replica moves from A to B like this:
 *  1. B is told to join.  It gets a snapshot from a member, slowly, and has no vote.
 *  2. If A leads, it transfers leadership to another member.
 *  3. The leader proposes the configuration with B instead of A.
 *  4. A is told to leave.
 * There is no list of moves.  Each pass decides anew from the catalogue and the nodes' reports, so whichever autoadmin
 * is active goes on.  A node that has a group without being a member joins if a move to it is wanted, and else leaves.
 */
#ifndef AUTOADMIN_REBALANCE_H
#define AUTOADMIN_REBALANCE_H

#include "base/metrics.h"
#include "nodes/node.h"

struct rebalance {
	uint64_t next_at;
	size_t under_way; /* moves, transfers of leadership and replicas about to leave, as of the last pass */
	struct metrics_count begun;
};

void rebalance_tick(struct aa *a);
bool rebalance_can_drain(struct aa *a, const struct aa_node *n);        /* each replica of n has a node to go to */
size_t rebalance_count_replicas(struct aa *a, const struct aa_node *n); /* groups that n has or is a member of */

#endif
