/*
 * sweep: removes the tombstones that no region needs any more.  Source: cmd/ddb-node/service/DESIGN, Global tables.
 * A leader passes over its group in slices, at the pace of expiry (service_options.ttl_*).
 */
#ifndef NODE_SERVICE_GLOBAL_SWEEP_H
#define NODE_SERVICE_GLOBAL_SWEEP_H

#include "replica/replica.h"

struct sweep {              /* of a group */
	uint64_t ballot;    /* the leadership that makes the pass; 0: none is under way */
	struct buf from;    /* the key where it goes on */
	uint64_t swept;     /* the tombstones before that key are later */
	uint64_t plain;     /* the IndexVersion at its beginning, if the group was not global then; else 0 */
	uint64_t began, at; /* when it began; when the next slice is due */
	unsigned slices;    /* that may still follow the last tick's first one */
	struct attempt attempt;
};

void sweep_tick(struct node *n);                         /* read a slice of one group, if one is due */
void sweep_flush_group(struct node *n, struct group *g); /* go on with one that has waited for the disk */
bool sweep_rests(struct node *n, struct group *g);       /* of a leader: no tombstone may go */
void sweep_fini(struct sweep *s);

#endif
