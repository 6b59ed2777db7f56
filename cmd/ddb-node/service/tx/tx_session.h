/*
 * tx_session: the system rows by which a group knows which transactions it has committed in one phase.
 * Source: cmd/ddb-node/service/tx/DESIGN, Transactions; the sessions of Ongaro, "Consensus: Bridging Theory and
 * Practice", section 6.3.
 *
 * A router's session has one attempt at a time, and goes on only when nobody needs the last one's record any more.  So
 * one row for each session is enough, however many transactions there are.
 */
#ifndef NODE_SERVICE_TX_SESSION_H
#define NODE_SERVICE_TX_SESSION_H

#include "proto/msg.h"
#include "replica/replica.h"

#define TX_SESSION_KEEP_US 900000000u /* at least; a token counts for ten minutes */

struct mutation;

struct tx_session_sweep { /* of a group; zeroed at first */
	uint64_t at;      /* when the rows up to `slot` are old enough; 0: that is yet to be noted */
	uint64_t slot;
	uint64_t from; /* the session with which the pass goes on */
};

struct tx_session {
	struct buf room;
	struct msg_tx_attempt last; /* points into room; attempt 0: the group has no record of the session */
	struct image row;
};

/* As of the newest proposed state.  False: as image_get.  Call tx_session_fini in either case. */
bool tx_session_get(struct node *n, struct group *g, uint64_t session, struct tx_session *out);
void tx_session_fini(struct tx_session *s);
void tx_session_put(struct mutation *c, uint64_t session, const struct msg_tx_attempt *last);
/*
 * If that is due, propose to delete some rows that were not written for TX_SESSION_KEEP_US.  The monotonic clock
 * measures this, so no jump of a wall clock ends a record early.
 */
void tx_session_sweep(struct node *n, struct group *g);

#endif
