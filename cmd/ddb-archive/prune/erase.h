/*
 * erase: deletes objects concurrently, within the limits of one run of prune.  It is thread-safe.
 */
#ifndef ARCHIVE_PRUNE_ERASE_H
#define ARCHIVE_PRUNE_ERASE_H

#include "run/cron.h"

struct erase {
	struct cron *cron;
	_Atomic uint64_t left; /* how many objects may still be deleted */
};

/* How many of n objects may be deleted; they count as deleted from now on.  0 if the run must stop. */
size_t erase_allow(struct erase *e, size_t n);
/*
 * Delete name[*done] to name[n - 1] in any order, and advance *done.  Returns 0, DDB_EXIT_INCOMPLETE without logging
 * if the run must stop, or another exit code after logging why.
 */
int erase_objects(struct archive *a, struct erase *e, char **name, size_t n, size_t *done);

#endif
