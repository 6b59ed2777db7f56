/* snapshot_read: the items of a snapshot, in order.  Several threads fetch, check and decompress its parts. */
#ifndef ARCHIVE_PITR_SNAPSHOT_READ_H
#define ARCHIVE_PITR_SNAPSHOT_READ_H

#include "format/inventory.h"

struct snapshot_read {
	const struct inventory_snapshot *snapshot;
	double share; /* of its table, for progress.h */
	/*
	 * Called on any thread, but on one at a time; it may call archive_error, but must not use the archive's repo.
	 * Returns 0, or an exit code that ends the reading.
	 */
	int (*each)(void *arg, struct bytes item);
	void *arg;
};

int snapshot_read(struct archive *a, const struct snapshot_read *s); /* 0, or an exit code after logging why */

#endif
