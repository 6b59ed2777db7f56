/*
 * horizon: the system row of a group that may have tombstones.  Format: ddb-stream(5).
 * Source: cmd/ddb-relay/DESIGN, Tombstones.
 *
 * The row is written with the definition that makes the group global.  It is deleted when the group is no longer
 * global, and its last tombstone is gone.
 */
#ifndef NODE_SERVICE_GLOBAL_HORIZON_H
#define NODE_SERVICE_GLOBAL_HORIZON_H

#include "base/bytes.h"

struct node;
struct group;
struct mutation;

struct horizon { /* zeroed: the group has no such row */
	bool exists;
	uint64_t time;  /* all regions have all writes up to then */
	uint64_t swept; /* the entry of every unlocked tombstone is later */
	uint64_t slot;  /* that wrote the row; 0: it is already applied */
};

struct horizon horizon_of(struct node *n, struct group *g); /* as of the newest proposed state */

/* These add the row to a mutation. */
void horizon_begin(struct mutation *c); /* only if the group has none */
void horizon_put(struct mutation *c, const struct horizon *h);
void horizon_delete(struct mutation *c);

#endif
