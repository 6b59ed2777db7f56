/*
 * hot_splits: splits partitions that have used nearly all of their throughput for a while.  The nodes know which these
 * are, and which key halves the load.  If one item or partition key has most of the load, a split is useless, and the
 * log says so once.  Source: ATC'22 paper, section 4.4.
 */
#ifndef AUTOADMIN_HOT_SPLITS_H
#define AUTOADMIN_HOT_SPLITS_H

#include "catalogue/state.h"

struct hot_splits {
	struct autoadmin_hot *by_group; /* uthash */
	uint64_t ask_at;
};

void hot_splits_tick(struct autoadmin *a);
/* The same explanation for a partition that is hot for its node, whatever its throughput.  Call it while that lasts. */
void hot_splits_explain(struct autoadmin *a, const struct autoadmin_table *t, const struct msg_hot_group *m);
uint64_t hot_splits_patience_ms(
	const struct autoadmin *a); /* for so long a node is hot before it has a partition split */
void hot_splits_clear(struct autoadmin *a);

#endif
