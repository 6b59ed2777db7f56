/*
 * split_turns: how many splits may be under way.  The limits are by table and by node, so a larger cluster splits more
 * at a time, and a split that cannot go on holds up no other part of it.
 */
#ifndef AUTOADMIN_SPLIT_TURNS_H
#define AUTOADMIN_SPLIT_TURNS_H

#include "catalogue/split_rows.h"

#define SPLIT_TURNS_OF_NODE 4 /* a table with its indexes has CHANGES_SPLITS_MAX */

/*
 * May one more split of that group of t be asked for?  The splits that wait for their row count as under way.
 * Those for a warm throughput get half of the turns, so that hot and large partitions need not wait for hundreds.
 */
bool split_turns_may_queue(const struct autoadmin *a, const struct autoadmin_table *t, uint64_t group,
                           enum split_reason reason);
/* May the write that is being built begin one? */
bool split_turns_may_begin(const struct autoadmin *a, const struct autoadmin_table *t, uint64_t group);

#endif
