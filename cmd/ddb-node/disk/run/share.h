/*
 * share: which rows of a space a group has, when a split has left two groups in one (ddb-store(5)).
 * It never changes.  References are counted by the loop alone.
 */
#ifndef NODE_DISK_RUN_SHARE_H
#define NODE_DISK_RUN_SHARE_H

#include "base/bytes.h"

struct share {
	unsigned refs;
	uint32_t space;
	uint32_t system_space;  /* where its system rows are: `space` for the group that was there first */
	bool counted;           /* what the group's meta says of its rows is exact */
	struct bytes low, high; /* of its other rows; high.n = 0: to the end */
};

struct share *share_new(const struct share *of); /* copies the keys; refs = 1 */
struct share *share_hold(struct share *s);       /* s may be NULL, as in: */
void share_drop(struct share *s);

/* The space of a row of the group, which has all of `space` if s is NULL; 0: it has no such key. */
uint32_t share_space_of(const struct share *s, uint32_t space, struct bytes key);

#endif
