/*
 * export_changes: what has changed in a partition between two times, in bounded memory, whatever the number of changes.
 * The items that were written meanwhile are read as they were at either time, and divided by their keys into many
 * parts.  A part that grows goes to a temporary file.  In the end each part is sorted in memory, which brings the two
 * versions of an item together.
 */
#ifndef ARCHIVE_EXPORT_EXPORT_CHANGES_H
#define ARCHIVE_EXPORT_EXPORT_CHANGES_H

#include "pitr/pitr.h"

struct export_change {
	struct bytes old, new; /* no bytes: there was no item */
	uint64_t time;         /* of the last write */
};

/*
 * Each item that differs, once, in no order.  each returns 0, or an exit code that ends this; so does this, after
 * saying why.
 */
int export_changes_read(struct archive *a, const struct pitr *p, size_t group, uint64_t from, uint64_t until,
                        int (*each)(void *arg, const struct export_change *change), void *arg);

#endif
