/* backpressure_impl: the state of backpressure.c, and the events that the rest of replica/ reports to it. */
#ifndef NODE_REPLICA_BACKPRESSURE_BACKPRESSURE_IMPL_H
#define NODE_REPLICA_BACKPRESSURE_BACKPRESSURE_IMPL_H

#include "base/bytes.h"
#include "paxos/px.h"
#include "replica/backpressure/backpressure.h"
#include "replica/backpressure/write_limit.h"

struct backpressure { /* of a node */
	struct fair_window window;
	struct write_limit limit;
	struct write_limit_backlog
		*backlog; /* ranked, as of the last round of ticks; empty while the overlays are small */
	size_t nbacklog;
	struct {
		const struct group *g; /* NULL: no entry is being timed */
		uint64_t slot, at;
	} timed;
	struct {
		uint64_t end, at; /* end 0: the WAL was idle.  at 0: the records up to `end` are not timed */
	} syncing;
};

struct backpressure_report { /* of a follower, in its last ACCEPTED */
	uint32_t replica;
	uint16_t level;
	bool has_neighbour, paused;
	uint64_t until; /* it is outdated then */
};

struct backpressure_group {
	size_t in_flight_bytes; /* its part of the window's */
	uint64_t last_slot;     /* of those entries */
	uint64_t quiet_until;   /* its ACCEPTs say until then that its table is quiet, and has clients */
	struct backpressure_report report[PX_MEMBERS_MAX];
};

void backpressure_init(struct node *n);
void backpressure_fini(struct node *n);
void backpressure_tick(struct node *n);    /* once a round, when node.behind is up to date */
void backpressure_flushed(struct node *n); /* after wal_flush */
void backpressure_written(struct node *n); /* more of the log is durable */

void backpressure_proposed(struct node *n, struct group *g, uint64_t slot, struct bytes entry);
void backpressure_chosen(struct node *n, struct group *g, uint64_t last); /* before group.chosen moves there */
void backpressure_forget(struct node *n, struct group *g);                /* its leadership has ended */

/* What a message of Paxos carries for this module.  Nodes before version 9 send zeros, and ignore both. */
struct backpressure_note {
	/* In ACCEPT: the group's table is quiet, and has clients.  In ACCEPTED: the sender has another such table. */
	bool quiet;
	uint64_t level; /* ACCEPTED, in the field `top`: of the table's backlog at the sender */
	bool paused;    /* ACCEPTED: space_is_paused */
};

struct backpressure_note backpressure_tell(const struct node *n, const struct group *g, enum px_msg_type type);
void backpressure_heard(struct node *n, struct group *g, const struct px_msg *m, struct backpressure_note note);
bool backpressure_is_paused(const struct node *n, const struct group *g, uint32_t replica); /* by its last report */

#endif
