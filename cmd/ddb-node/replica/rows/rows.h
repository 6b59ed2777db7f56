/*
 * rows: loads a group's entries into its overlay and its lock table, and reports each row to the owner of the replicas.
 * Does not: write to the store (apply.h).
 */
#ifndef NODE_REPLICA_ROWS_ROWS_H
#define NODE_REPLICA_ROWS_ROWS_H

#include "proto/entry.h"
#include "replica/rows/refbuf.h"

struct node;
struct group;

void rows_load(struct node *n, struct group *g, uint64_t from, uint64_t to); /* the entries of slots from .. to */

/* Load one entry that is already decoded.  e points into raw. */
void rows_load_entry(struct node *n, struct group *g, uint64_t slot, const struct entry *e, struct refbuf *raw);

/* Read the resident rows and the locks from the store.  False: damage hides some. */
bool rows_load_stored(struct node *n, struct group *g);
void rows_note_lock(struct node *n, struct group *g, struct bytes key, struct bytes row); /* of a row in the store */
void rows_retract(struct node *n, struct group *g); /* unload all entries that are not chosen */

#endif
