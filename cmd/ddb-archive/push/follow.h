/*
 * follow: keeps the archive of all tables with point-in-time recovery up to date, until it is told to stop.
 * The log is archived every 10 s.  Snapshots take long, so a process of its own takes them, and the log goes on
 * meanwhile.
 */
#ifndef ARCHIVE_PUSH_FOLLOW_H
#define ARCHIVE_PUSH_FOLLOW_H

#include "format/archive.h"

int follow_run(struct archive *a, char *const *options); /* options: for the processes that take snapshots; NULL ends */

#endif
