/*
 * follow: continuous archiving (`push --follow`) of all tables with point-in-time recovery, until SIGTERM or SIGINT.
 * It archives the logs every 10 s.  Most snapshots take long, so child processes take them beside the rounds.
 * Source: push/DESIGN.
 */
#ifndef ARCHIVE_PUSH_FOLLOW_H
#define ARCHIVE_PUSH_FOLLOW_H

#include "format/archive.h"

int follow_run(struct archive *a, char *const *options); /* options: for the children; ends with NULL */

#endif
