/* erase: deletes objects concurrently, within the limits of one run of prune. */
#ifndef ARCHIVE_PRUNE_ERASE_H
#define ARCHIVE_PRUNE_ERASE_H

#include "manifest/row_list.h"
#include "run/cron.h"

struct erase {
	struct cron *cron;
	uint64_t left;        /* how many objects may still be deleted */
	struct row_list done; /* the objects that were deleted.  The caller frees it */

	/* What has stayed, because the run had to stop or the storage has rejected a deletion. */
	uint64_t stayed, stayed_bytes;
	char rejection[ARCHIVE_WHY_MAX]; /* empty: there was none */
};

/*
 * Delete these objects.  Each key is a name within the folder a->id.  It is no failure if some have to stay; the caller
 * reports that at the end of the run.  Returns 0, or an exit code after logging why.
 */
int erase_objects(struct archive *a, struct erase *e, const struct row_list *objects);

#endif
