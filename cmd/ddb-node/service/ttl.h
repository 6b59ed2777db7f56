/* ttl: deletes items whose time to live is over.  Source: cmd/ddb-node/service/DESIGN, Time to live. */
#ifndef NODE_SERVICE_TTL_H
#define NODE_SERVICE_TTL_H

#include "replica/replica.h"
#include "service/ttl_ranges.h"

struct ttl_pass { /* over the ranges in which an item may have expired */
	bool under_way;
	bool first;             /* of a leadership: it reads all rows */
	struct buf from;        /* the key where it goes on */
	uint64_t began;         /* when */
	uint64_t kept, deleted; /* the weight of the rows that it has read and kept; the number of the others */
};

struct ttl {                    /* of a group */
	struct bytes attribute; /* owned; the attribute that says when an item expires; n = 0: items do not expire */
	uint64_t at;            /* when the next slice may be read */
	uint64_t slot;          /* the newest chosen one at the last slice */
	unsigned slices;        /* that may still follow the last tick's first one */
	struct attempt attempt;

	uint64_t ballot; /* the leadership that knows the following; 0: none does */
	struct ttl_ranges ranges;
	uint64_t earliest_s; /* no range is due before */
	uint64_t too_old_s;  /* the latest time of an item that has stayed because that was over five years ago */
	struct ttl_pass pass;
};

struct ttl_alarm {       /* of a node: when the next of its groups that rest is due */
	uint64_t at;     /* one whose pass must wait until then; 0: none */
	uint64_t wall_s; /* one in which an item expires then; 0: none */
	uint64_t seen_s; /* the wall clock at the last tick */
};

void ttl_set(struct group *g, struct bytes attribute);                      /* copies it; empty: items do not expire */
void ttl_row(struct node *n, struct group *g, const struct entry_row *row); /* an entry writes it */
void ttl_forget(struct group *g); /* rows have changed in another way than by ttl_row */
/* Read a slice of one group, if one is due.  yields: only of a group that gets many writes. */
void ttl_tick(struct node *n, bool yields);
void ttl_tick_group(struct node *n, struct group *g);  /* before it may rest */
void ttl_flush_group(struct node *n, struct group *g); /* go on with a slice that has waited for the disk */
bool ttl_rests(struct node *n, struct group *g);       /* of a leader: ttl_tick wakes it when a slice is due */
void ttl_fini(struct ttl *t);
/* May items have expired by clocks that were ahead, and have been set back since? */
bool ttl_was_early(struct node *n, struct group *g);

#endif
