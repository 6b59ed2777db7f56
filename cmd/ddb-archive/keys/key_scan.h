/*
 * key_scan: adds up the stored bytes under each key, for a cluster and its predecessors.  Foreign files do not count.
 * Nor do objects that the manifest does not name, if their key is missing.
 *
 * Rows know the keys of their objects.  Of any other object the first bytes have to be read: pages, abandoned uploads,
 * and everything from format 1.  There may be very many of the last kind, so a cache in HOME/archive-state remembers
 * what was read, by name and ETag.
 */
#ifndef ARCHIVE_KEYS_KEY_SCAN_H
#define ARCHIVE_KEYS_KEY_SCAN_H

#include "crypto/key_tally.h"
#include "run/cron.h"

/*
 * Only one process of a home may scan at a time.  If the cluster's own manifest needs a missing key, its predecessors
 * are unknown, and are left out.  Returns 0, or an exit code after logging why; DDB_EXIT_INCOMPLETE if cron says to
 * stop.
 */
int key_scan_run(struct archive *a, struct cron *cron, struct key_tally *out);

#endif
