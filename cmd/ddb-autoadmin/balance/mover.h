/*
 * mover: carries out the moves that are wanted (moves.h), and wants those of drains.  A replica moves from A to B so:
 *  1. B is told to join.  It gets a snapshot from a member, slowly, and has no vote.
 *  2. If A leads, it transfers leadership to another member.
 *  3. The leader proposes the configuration with B instead of A, once the replicas that stay are complete.
 *  4. A is told to leave once B is complete, too.  If the move says so, the leader transfers leadership to B.
 * Each pass decides the next command from the nodes' reports.  A node that has a group without being a member joins if
 * a move to it is wanted, and else leaves.  So a move that is given up or forgotten leaves nothing behind.
 */
#ifndef AUTOADMIN_MOVER_H
#define AUTOADMIN_MOVER_H

#include "balance/growth.h"

/* What one pass has found. */
struct mover_pass {
	size_t moves;     /* of replicas, begun */
	size_t waiting;   /* for their turn */
	size_t transfers; /* of leaderships */
	size_t leaving;   /* replicas that wait for their leader's word before they leave */
	size_t begun;     /* moves of replicas that began in this pass */
	size_t inquiries; /* about the proposed members of groups without a leader */
	struct growth_pass growth;
};

/* Go on with the moves that have begun, with drains, and with the growth of groups. */
void mover_continue(struct autoadmin *a, struct mover_pass *pass);
/* After that: begin the moves that wait, as far as the budget allows. */
void mover_begin(struct autoadmin *a, struct mover_pass *pass);

void mover_recount_load(struct autoadmin *a); /* of each node, without the moves that are under way */
size_t mover_count_replicas(struct autoadmin *a,
                            const struct autoadmin_node *n); /* groups that n has or is a member of */

#endif
