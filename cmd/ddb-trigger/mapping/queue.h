/*
 * queue: the records of one shard that were read and are not finished.  It decides about batches, retries and
 * bisecting.  All changes of an item are in one lane, and a lane has one batch at a time:
 *
 *	when queue_due says so:  queue_take
 *	    queue_pass           for the records at its start that have succeeded
 *	    queue_fail           if others are left; if that says so, give them up, and queue_pass them
 *	    queue_defer          instead of both, if the function was not reached
 *	queue_release
 *
 * Times are monotonic, except for wall_ms.
 */
#ifndef DDB_TRIGGER_MAPPING_QUEUE_H
#define DDB_TRIGGER_MAPPING_QUEUE_H

#include "mapping/event.h"

#define QUEUE_LANES_MAX 10
#define QUEUE_PARTS_MAX 15 /* EVENT_RECORDS_MAX can be halved 14 times */
#define QUEUE_NEVER UINT64_MAX
#define QUEUE_PAUSE_MS 100 /* after a first failure; doubled with each further one */
#define QUEUE_PAUSE_MS_MAX 60000
#define QUEUE_DEFER_MS_MAX 5000

struct queue_rules {
	uint64_t batch_size; /* 1..EVENT_RECORDS_MAX */
	uint64_t window_ms;
	uint64_t lanes;           /* 1..QUEUE_LANES_MAX */
	uint64_t retries, age_ms; /* QUEUE_NEVER: no limit */
	bool bisect;
};

struct queue_lane {
	struct event_record *head, *tail;
	size_t n;
	/* The batches that were formed and are not finished, as a stack.  The top one begins at head. */
	struct queue_part {
		unsigned n, attempts;
	} part[QUEUE_PARTS_MAX];
	unsigned parts;
	unsigned pauses, deferrals; /* since the last progress */
	uint64_t due_ms;            /* of the next batch, at the earliest */
	bool busy;                  /* between queue_take and queue_release */
};

struct queue {
	const struct queue_rules *rules;
	struct queue_lane *lane;
	size_t n, bytes;
	uint64_t added;
};

struct queue_batch {
	struct event_batch records; /* the caller frees v.  A record is valid until it is passed */
	unsigned attempts;          /* that have failed before */
	bool expired;               /* the records are too old: give them up without a call */
};

void queue_init(struct queue *q, const struct queue_rules *rules); /* rules are not copied */
void queue_fini(struct queue *q);

bool queue_has_room(const struct queue *q);                               /* for another page */
void queue_add(struct queue *q, struct event_record *r, uint64_t now_ms); /* takes ownership */
const struct event_record *queue_first(const struct queue *q);            /* NULL: it is empty */
bool queue_is_idle(const struct queue *q);                                /* empty, and all lanes are released */

/* When the lane's next batch is due, or QUEUE_NEVER.  last: no records will be added, so do not wait for the window. */
uint64_t queue_due(const struct queue *q, unsigned lane, bool last);
struct queue_batch queue_take(struct queue *q, unsigned lane, uint64_t wall_ms);
void queue_pass(struct queue *q, unsigned lane, size_t n);
/* partial: some records of the batch were passed.  True: the others have used up their attempts. */
bool queue_fail(struct queue *q, unsigned lane, bool partial, uint64_t now_ms);
void queue_defer(struct queue *q, unsigned lane, uint64_t now_ms);
void queue_release(struct queue *q, unsigned lane, uint64_t now_ms);

#endif
