/*
 * scheduler: decides which request a node serves next, and when a turn has served enough.
 * Source: cmd/ddb-node/DESIGN, Fair queueing.
 *
 * Clients' requests wait by table, and tables get equal time (data/fair_queue.h).  Background requests wait apart.
 * They are served in turns without clients' requests, and otherwise get one part in SCHEDULER_SHARE of the time.
 * Does not: know what a request means, refuse one, read a clock.
 */
#ifndef NODE_SERVICE_SCHEDULER_H
#define NODE_SERVICE_SCHEDULER_H

#include "base/bytes.h"
#include "data/fair_queue.h"

/* A turn begins no request after it has spent this much on requests: while tables compete, and otherwise. */
#define SCHEDULER_TURN_US 250u
#define SCHEDULER_LONG_TURN_US 4000u
#define SCHEDULER_SHARE 10
#define SCHEDULER_ROUNDS 8u /* a saturated node runs slices of background work in one of so many rounds of ticks */
#define SCHEDULER_REQUESTS_MAX 16384u
#define SCHEDULER_BYTES_MAX ((size_t)32 << 20)

struct scheduler_request {
	struct fair_item item;
	uint64_t conn, rid;
	unsigned type;
	struct bytes body;
	bool background, is_message; /* is_message: from another node; it has no conn, and gets no answer */
	struct disk_request *waited; /* not NULL: it has waited for the disk, and is that request (disk_queue.h) */
};

struct scheduler {
	struct fair_queue clients, background;
	size_t bytes;                 /* of the bodies in both */
	struct fair_queue *serving;   /* the request that is yet to be charged came from there; NULL: from neither */
	bool at_once;                 /* that request is a client's, and has not waited */
	uint64_t turn_us;             /* spent in this turn */
	bool turn_had_clients;        /* it has served one of their requests */
	int64_t background_credit_us; /* in clients' time; negative: background requests have had their share */
	uint64_t last_turn_us;        /* spent in the turn that has just ended */
	uint64_t searches_waited_us;  /* spent on requests since the last slice of a search */
	bool clients_waited;          /* since the last round of ticks */
	unsigned rounds_yielded;      /* in a row */
};

void scheduler_init(struct scheduler *s);
void scheduler_fini(struct scheduler *s); /* drops what waits */

void scheduler_note(struct scheduler *s, uint64_t table, uint64_t now_us); /* a request has arrived */
/* May a client's request be served at once?  If not, the caller adds it. */
bool scheduler_admit(struct scheduler *s);
/* copies */
void scheduler_add(struct scheduler *s, uint64_t table, bool background, const struct scheduler_request *r);
size_t scheduler_waiting(const struct scheduler *s);
bool scheduler_is_full(const struct scheduler *s); /* the caller must serve requests now, whatever the turn has spent */

/* The request whose turn it is; the caller frees it.  NULL: none waits. */
struct scheduler_request *scheduler_take(struct scheduler *s);
/* The same if this turn may serve it.  NULL ends the turn. */
struct scheduler_request *scheduler_next(struct scheduler *s);
/* What the request has cost that was last admitted or taken.  Only the first call for a request counts. */
void scheduler_charge(struct scheduler *s, uint64_t cost_us);

/*
 * After scheduler_next has ended a turn: for how long vector searches may now begin slices.  They get one slice after a
 * turn without requests, and a third of the time while there is no such turn.
 */
uint64_t scheduler_search_us(struct scheduler *s);

/*
 * Call it once in a round of ticks.  True: slices of background work sit this round out.  busy: the loop is saturated.
 */
bool scheduler_round_yields(struct scheduler *s, bool busy);

#endif
