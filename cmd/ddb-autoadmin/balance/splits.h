/*
 * splits: splits partitions that are too large, that are hot (hot_splits.h), or that `ddb split` names.
 *  1. The catalogue gets a row for the split, with the id of the new group, the child.
 *  2. The leader is asked to split, again and again until it has done so or says that it never will.
 *  3. One write puts both partitions into the table's row and deletes the split's row.  Then memds is told.
 * If this autoadmin dies, the next one goes on from that row.  A leader that is asked twice for one child splits once.
 */
#ifndef AUTOADMIN_SPLITS_H
#define AUTOADMIN_SPLITS_H

#include "catalogue/split_rows.h"

struct splits {
	struct autoadmin_split *refused; /* by their leaders, oldest first; kept until `ddb split` has asked why */
	uint64_t sizes_at;               /* when to look for large partitions next */
	struct metrics_count done;
};

void splits_tick(struct autoadmin *a);
void splits_clear(struct autoadmin *a);
/* May autoadmin split it unasked, and now? */
bool splits_may(const struct autoadmin *a, const struct autoadmin_table *t, uint64_t group, enum split_reason reason);
bool splits_is_pending(const struct autoadmin *a, uint64_t group);
/* key: n = 0 lets the leader choose the middle. */
void splits_begin(struct autoadmin *a, struct bytes name, uint64_t group, struct bytes key, enum split_reason reason);
void splits_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
