/* push_gap: records that damage has cost a table restorable times.  Functions return 0, or an exit code after logging why. */
#ifndef ARCHIVE_PUSH_PUSH_GAP_H
#define ARCHIVE_PUSH_PUSH_GAP_H

#include "push/push.h"

/* Damage has cost the times after `from`, or all if that is 0, up to `to`. */
int push_gap_by_damage(struct archive *a, const struct table *t, uint64_t from, uint64_t to);

#endif
