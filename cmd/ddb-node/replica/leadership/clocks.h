/*
 * clocks: tracks the wall clocks of the other nodes, and computes the majority's time.
 * Source: cmd/ddb-node/replica/leadership/DESIGN, Clocks; Cristian, "Probabilistic clock synchronization".
 *
 * Each wall clock is kept as an offset from this node's monotonic clock.  So a step of this node's wall clock does not
 * disturb what is known of the others, and is noticed at the very next reading.
 * Does not: send, read a clock, set one.  All times are microseconds; now is monotonic, wall is this node's wall clock.
 */
#ifndef NODE_REPLICA_LEADERSHIP_CLOCKS_H
#define NODE_REPLICA_LEADERSHIP_CLOCKS_H

#include "proto/msg.h"

#define CLOCKS_PEERS_MAX 14       /* in a larger cluster, those with the lowest sources count */
#define CLOCKS_FAR_US 5000000     /* clocks that are further apart disagree */
#define CLOCKS_SETTLE_US 2000000u /* grace period: clocks that are all being set disagree for a moment */

struct clocks_peer {
	uint32_t source;  /* of its time, as in node_env: the nodes of a host are one peer */
	uint32_t replica; /* the one that has answered last */
	int64_t offset;
	uint64_t asked;  /* when we sent the last question that it answered */
	unsigned missed; /* rounds of questions since */
};

/* All zero: nothing is known. */
struct clocks {
	struct clocks_peer peer[CLOCKS_PEERS_MAX];
	unsigned n;
	int64_t own;                   /* offset of this node's clock, as last seen */
	int64_t agreed;                /* the median of all offsets; without a majority the lowest */
	enum msg_clock_verdict latest; /* the most recent verdict, */
	uint64_t since;                /* and since when */
	enum msg_clock_verdict state;  /* the last verdict that held for CLOCKS_SETTLE_US */
	uint64_t ask_at;               /* when the next round of questions is due */
	bool alone; /* set by the caller: this node needs no other one, so silence does not stop its writes */
};

/* The time to use: wall, unless that disagrees with the majority. */
static inline uint64_t clocks_time(const struct clocks *c, uint64_t now, uint64_t wall)
{
	uint64_t agreed = now + (uint64_t)c->agreed;

	return c->n == 0 || wall - agreed + CLOCKS_FAR_US <= 2 * CLOCKS_FAR_US ? wall : agreed;
}

/* Call it several times a second.  True: ask the peers now; if there is room for more, ask all nodes. */
bool clocks_tick(struct clocks *c, uint64_t now, uint64_t wall);
/*
 * Record an answer: the replica's clock showed `told` for our question sent at `asked`.  Impossible values are ignored.
 */
void clocks_told(struct clocks *c, uint32_t source, uint32_t replica, uint64_t asked, uint64_t told, uint64_t now,
                 uint64_t wall);

bool clocks_wants(const struct clocks *c, uint32_t source); /* Is that clock unknown, and would it count? */
/* Does that clock agree with the majority?  Also true if it is not among those that count. */
bool clocks_trusts(const struct clocks *c, uint32_t source);
int64_t clocks_ahead_us(const struct clocks *c);   /* our clock minus the agreed time */
uint64_t clocks_spread_us(const struct clocks *c); /* from the earliest clock to the latest */

#endif
