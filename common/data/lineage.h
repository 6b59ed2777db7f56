/*
 * lineage: which partitions of a table came from which, by splits.
 * A partition splits at a key: its group keeps the keys below, a new group, the child, gets the others.  What was
 * written to the child's keys before the cut is in the log of its parent.
 * It is the attribute Splits of the table's definition (table.h), which only autoadmin changes: a list of maps, oldest
 * first, of
 *   Group   number: the child
 *   Parent  number: the group that had its keys before
 *   Time    number: of the cut, in microseconds since 1970; all entries of the child's log are later
 *   Slot    number: of the parent's log, where the cut is; the child's log begins behind it
 *   Token   number: what `ddb split` called its request, so that a repeated one finds the split; 0: nobody asked for it
 * A partition that is in none of them was made with the table.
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

/* Append the attribute, name and value, to an item under construction: that of definition, and one split more. */
void lineage_put(struct item_build *b, struct bytes definition, const struct lineage *more);

#endif
