/*
 * share: the key range that a group owns in a space, when a split has left several groups in one (ddb-store(5)).
 * A share is immutable.  Only the loop counts references.
 */
#ifndef NODE_DISK_RUN_SHARE_H
#define NODE_DISK_RUN_SHARE_H

#include "base/bytes.h"

struct share {
	unsigned refs;
	uint32_t space;
	uint32_t system_space;  /* where its system rows are: `space` for the group that had the space first */
	bool counted;           /* the row counts in the group's meta are exact */
	struct bytes low, high; /* low <= key < high; high.n = 0: to the end */
};

struct share *share_new(const struct share *of); /* copies the keys; refs = 1 */
struct share *share_hold(struct share *s);       /* accepts NULL, as does share_drop */
void share_drop(struct share *s);

/* The space in which the group has key; 0: key is outside its range.  s = NULL: the group owns all of `space`. */
uint32_t share_space_of(const struct share *s, uint32_t space, struct bytes key);

#endif
