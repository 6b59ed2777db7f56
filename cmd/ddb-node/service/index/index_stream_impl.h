/* index_stream_impl: what the files of index_stream share. */
#ifndef NODE_SERVICE_INDEX_INDEX_STREAM_IMPL_H
#define NODE_SERVICE_INDEX_INDEX_STREAM_IMPL_H

#include "replica/replica.h"
#include "service/index/index_stream.h"

struct target { /* an index group, as the source sees it */
	uint32_t index;
	uint64_t group;
	struct bytes low; /* owned */
	uint32_t replica; /* the replica that acknowledged last; 0 = unknown */
	uint64_t knows;   /* it has acknowledged all changes up to this time */
	struct buf rows;  /* its part of the batch */
	uint64_t sent;    /* when the rows were sent last; 0 = not yet */
	unsigned tries;   /* how often they were sent again */
	bool waiting;     /* it has not acknowledged the batch */
	uint32_t cost;    /* of clients' writes not reported to it yet, in halves of a unit */
	uint32_t cap;
	struct buf cost_key;
	uint64_t spent_until; /* clients' writes that concern it are refused until then */
};

struct batch {
	uint64_t time[INDEX_STREAM_ROWS_MAX]; /* of each outbox row */
	size_t n, bytes, moves, waiting;
	bool full; /* more outbox rows are waiting */
};

struct owed { /* an acknowledgement to be sent when slot is chosen */
	STAILQ_ENTRY(owed) next;
	uint64_t slot, source, upto;
	uint32_t replica;
};

struct asking { /* a request that waits until all global indexes have the changes up to time */
	STAILQ_ENTRY(asking) next;
	uint64_t time;
	uint64_t conn, rid; /* from a router, */
	uint64_t child;     /* or, if not 0, from this child of a split, */
	uint32_t replica;   /* whose leader is this replica */
};

struct parent {               /* a group that had some of our keys before a split */
	uint64_t group, time; /* time: of its last change of these keys */
	bool done;            /* all global indexes have its changes up to then */
};

struct mark { /* Maps timestamps to monotonic time.  A timestamp alone gives no age, because wall clocks step. */
	uint64_t time; /* outbox rows from this time on */
	uint64_t at;   /* were written then or later, by the monotonic clock */
};

struct index_stream {
	uint64_t written;    /* the newest entry that writes an outbox row */
	uint64_t newest;     /* the time of that row */
	uint64_t ballot;     /* the fields below hold for this leadership alone; 0 = none */
	bool some;           /* the outbox may have rows */
	uint64_t led, since; /* when the leadership began; since when the oldest outbox row has been waiting */
	struct mark *mark;   /* ascending */
	size_t nmarks;
	uint64_t due;           /* when the next batch may begin */
	uint64_t looked;        /* the outbox was empty as of this slot */
	uint64_t end_due;       /* when to try again to delete the outbox rows of this batch */
	uint64_t done;          /* outbox rows up to this time are acknowledged, and their deletion is proposed */
	struct attempt reading; /* of the outbox, or of the parents' rows */
	struct batch *batch;    /* the one that is being sent; NULL: none */
	uint64_t version;       /* of the indexes to which the targets belong */
	struct target *target;  /* ordered by index, then by low */
	size_t ntargets;
	uint64_t spent_until;     /* the latest of the targets' */
	STAILQ_HEAD(, owed) owed; /* by slot */
	size_t nowed;
	STAILQ_HEAD(, asking) asking; /* by time */
	size_t nasking;
	struct parent *parents; /* parents whose changes may not have reached the indexes */
	size_t nparents, done_parents;
	bool parents_known;
	uint64_t parents_asked; /* when they were last queried; 0: not yet */
};

/* --- index_stream.c */
/* The index stream of a group that we lead; NULL if we do not. */
struct index_stream *index_stream_leading(struct node *n, struct group *g);

/* make the targets match set */
void index_stream_set_targets(struct index_stream *f, const struct index_set *set);
/* The group of this index that has key in its range; NULL: the index was deleted. */
struct target *index_stream_target(struct index_stream *f, uint32_t index, struct bytes key);

/* --- index_stream_caps.c */
void index_stream_send_cost(struct node *n, const struct group *g, struct target *t);

/* --- index_stream_apply.c */
/* send the acknowledgements whose slot is chosen */
void index_stream_apply_ack(struct node *n, struct group *g, struct index_stream *f);
void index_stream_apply_forget(struct index_stream *f); /* drop the others */

/* --- index_stream_wait.c */
/* Answer the requests whose changes have reached all indexes. */
void index_stream_wait_answer(struct node *n, struct group *g, struct index_stream *f);
/* We no longer lead: tell waiting routers to ask the next leader. */
void index_stream_wait_refuse(struct node *n, struct group *g, struct index_stream *f);
void index_stream_wait_forget(struct index_stream *f); /* drop the waiting requests without an answer */

/* --- index_stream_parent.c */
/* Have all parents sent their changes, so that this group may send its own?  If not, this queries them. */
bool index_stream_parents_done(struct node *n, struct group *g, struct index_stream *f);
void index_stream_parent_forget(struct index_stream *f);

#endif
