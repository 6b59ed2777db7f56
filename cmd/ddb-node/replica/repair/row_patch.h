/* row_patch: the rows that make a range of keys right.  A later row of a key replaces an earlier one. */
#ifndef NODE_REPLICA_REPAIR_ROW_PATCH_H
#define NODE_REPLICA_REPAIR_ROW_PATCH_H

#include "replica/rows/overlay.h"
#include "store/store.h"

#define ROW_PATCH_HASH_BYTES 16

struct row_patch {
	struct overlay *rows; /* NULL: it is not open */
	struct buf from, until;
};

struct bytes row_patch_hash(struct bytes row, uint8_t out[ROW_PATCH_HASH_BYTES]); /* by which replicas compare rows */

void row_patch_open(struct row_patch *p, struct hole range); /* without rows */
void row_patch_close(struct row_patch *p);                   /* accepts one that is not open */
struct hole row_patch_range(const struct row_patch *p);

void row_patch_put(struct row_patch *p, struct bytes key, struct bytes row); /* an empty row deletes */
/* These two ignore keys outside the range. */
bool row_patch_add_list(struct row_patch *p, struct bytes rows); /* of `row`.  False: the list is malformed */
void row_patch_add_entry(struct row_patch *p, uint64_t slot, const struct entry *e);

bool row_patch_get(const struct row_patch *p, struct bytes key, struct bytes *row); /* false: outside the range */
/* Those of its rows that lie in the holes, for store_ops.mend. */
struct store_batch *row_patch_batch(const struct row_patch *p, uint64_t store, const struct holes *holes);

#endif
