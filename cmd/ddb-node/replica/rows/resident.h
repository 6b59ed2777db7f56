/*
 * resident: a copy in memory of a group's few small system rows, as its store has them or is about to.  So code that
 * cannot wait for the disk may read them.  Source: cmd/ddb-node/service/DESIGN, Reads that miss.
 *
 * These are the rows INDEXES, HORIZON, BACKFILL, PARENT and SPLIT.  The others are as many as a group's traffic or its
 * table's partitions make them.
 */
#ifndef NODE_REPLICA_ROWS_RESIDENT_H
#define NODE_REPLICA_ROWS_RESIDENT_H

#include "store/store.h"
#include "store/system_row.h"

struct resident_row {
	enum system_row_kind kind;
	uint64_t of;      /* the number in its key */
	struct bytes row; /* owned */
};

struct resident {               /* zeroed: it has no rows */
	struct resident_row *v; /* in the order of their keys */
	size_t n;
};

void resident_fini(struct resident *r); /* leaves it empty */
bool resident_is(struct bytes key);     /* is it the key of such a row? */
/* The stored row, valid until it is put again; n = 0: there is none. */
struct bytes resident_get(const struct resident *r, struct bytes key);
/* The store gets this row; row.n = 0 deletes it.  Other keys are ignored. */
void resident_put(struct resident *r, struct bytes key, struct bytes row);
/* Read them from the store.  False: damage hides some. */
bool resident_load(struct resident *r, const struct store *store, uint64_t group);
bool resident_is_hidden(const struct holes *holes); /* would resident_load meet one of them? */
/* Give an empty child the rows that the store copies in a split (store_batch.split). */
void resident_inherit(struct resident *child, const struct resident *parent);

#endif
