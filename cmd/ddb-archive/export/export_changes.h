/*
 * export_changes: computes the changes of a partition between two times.
 * Memory is needed only for a hash of each key that was written in between.  The earlier versions of these items wait
 * in a temporary file, whose key exists only in memory.
 */
#ifndef ARCHIVE_EXPORT_EXPORT_CHANGES_H
#define ARCHIVE_EXPORT_EXPORT_CHANGES_H

#include "pitr/pitr.h"

struct export_change {
	struct bytes old, new; /* empty: the item did not exist */
	uint64_t time;         /* of the last write */
};

/*
 * Call each once for every item that differs, in no order.  each returns 0, or an exit code that ends the loop.
 * Returns 0, or an exit code after logging why.
 */
int export_changes_read(struct archive *a, const struct pitr *p, size_t group, uint64_t from, uint64_t until,
                        int (*each)(void *arg, const struct export_change *change), void *arg);

#endif
