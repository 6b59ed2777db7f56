/*
 * key_scan: finds the key of each object of a cluster and its predecessors.
 * That takes a listing, and a read of each object's first bytes.  A cache in HOME/archive-state remembers the keys by
 * name and tag, so a later scan reads only the objects that are new or were replaced.
 */
#ifndef ARCHIVE_KEYS_KEY_SCAN_H
#define ARCHIVE_KEYS_KEY_SCAN_H

#include "run/cron.h"

struct key_scan_object {
	const char *name;
	uint64_t bytes, key; /* KEYRING_NONE: it is not encrypted */
};

enum key_scan_flag {
	KEY_SCAN_REMEMBER = 1,  /* write the cache; only one process of a home may at a time */
	KEY_SCAN_OURS_ONLY = 2, /* leave out a predecessor that is not taken over */
	KEY_SCAN_SMALL = 4,     /* leave out snapshots and segments */
};

/*
 * each may use the repository, and returns 0, or an exit code that ends the scan.  Returns 0, or an exit code after
 * logging why; DDB_EXIT_INCOMPLETE if cron says to stop.
 */
int key_scan_run(struct archive *a, struct cron *cron, unsigned flags,
                 int (*each)(void *arg, const struct key_scan_object *o), void *arg);
/* The same for one table of the cluster itself, or for all its tables with 0. */
int key_scan_tables(struct archive *a, uint64_t table, int (*each)(void *arg, const struct key_scan_object *o),
                    void *arg);

#endif
