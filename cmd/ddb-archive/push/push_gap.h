/*
 * push_gap: records that a table loses restorable times (format/gap.h).  A table without point-in-time recovery gets no
 * record, because gaps between its backups are normal.
 * Each function returns 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_PUSH_PUSH_GAP_H
#define ARCHIVE_PUSH_PUSH_GAP_H

#include "push/push_part.h"

/* No replica has the partition's next entries, up to `slot`.  Append a gap to its chain, and make an event. */
int push_gap_in_log(const struct push_part *o, uint64_t slot);
/* Damage has cost the times after `from`, or all if that is 0.  floor: the table's, before any repair. */
int push_gap_by_damage(struct archive *a, const struct table *t, uint64_t floor, uint64_t from);

#endif
