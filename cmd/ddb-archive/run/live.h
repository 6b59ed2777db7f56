/*
 * live: what the running cluster says of its tables: which are archived all the time, and whether one is still there.
 */
#ifndef ARCHIVE_RUN_LIVE_H
#define ARCHIVE_RUN_LIVE_H

#include "format/archive.h"

bool live_is_up(struct archive *a); /* the control plane can be asked; waits a second for each place where it may run */

/*
 * Each table with point-in-time recovery.  each returns 0, or an exit code that ends this.  0, or an exit code after
 * saying why.
 */
int live_archived(struct archive *a, int (*each)(void *arg, const char *name, uint64_t id), void *arg);

enum live_there { LIVE_UNKNOWN, LIVE_THERE, LIVE_GONE };

/*
 * Is the table with this name and id still in the cluster?  Another one of the same name does not count, unless id is
 * 0.
 */
enum live_there live_table(struct archive *a, const char *name, uint64_t id);

#endif
