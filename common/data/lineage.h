/*
 * lineage: the parent of each partition that a split has made.
 * In a split the parent's group keeps the keys below the split key, and a new group, the child, gets the others.
 * Writes to the child's keys before the split are in the parent's log.
 * The lineage is the attribute Splits of the table's definition (table.h), which only autoadmin changes.  It is a list
 * of maps, oldest first, with these numbers:
 *   Group   the child
 *   Parent  the group that had the child's keys before
 *   Time    of the split, in microseconds since 1970; all entries of the child's log are later
 *   Slot    of the split in the parent's log; the child's log begins after it
 *   Token   the idempotency token of `ddb split`, by which a repeated request finds the split; 0: an automatic split
 * A partition that is not listed was created with the table.
 */
#ifndef COMMON_DATA_LINEAGE_H
#define COMMON_DATA_LINEAGE_H

#include "item/item.h"
#include "item/item_build.h"

struct lineage {
	uint64_t group, parent, time, slot, token;
};

/* for (it = lineage_begin(definition); lineage_next(&it, &l);) */
struct item_iter lineage_begin(struct bytes definition);
bool lineage_next(struct item_iter *it, struct lineage *out);
bool lineage_of(struct bytes definition, uint64_t group, struct lineage *out); /* false: it was made with the table */

/* Add the attribute Splits to an item under construction: the splits of definition, and one more. */
void lineage_put(struct item_build *b, struct bytes definition, const struct lineage *more);
void lineage_put_all(struct item_build *b, const struct lineage *all, size_t n); /* the same, with these splits */

#endif
