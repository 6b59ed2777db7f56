/*
 * legacy_pruned: the row t/TABLE/pruned/TIME.  In format 1 it tells a pruned object from a lost one, so prune must
 * commit it before it deletes anything of the table.
 */
#ifndef ARCHIVE_LEGACY_LEGACY_PRUNED_H
#define ARCHIVE_LEGACY_LEGACY_PRUNED_H

#include "format/archive.h"

struct legacy_pruned_range { /* the snapshot at `from`, and the slots up to before `next` */
	uint64_t group;
	uint64_t from; /* UINT64_MAX: nothing of the partition stays */
	uint64_t next; /* 0: there is no end */
};

/* For an edit: replace the row.  The ranges may overlap.  Returns 0, or an exit code after logging why. */
int legacy_pruned_put(struct archive *a, uint64_t table, uint64_t now, const struct legacy_pruned_range *kept,
                      size_t n);

#endif
