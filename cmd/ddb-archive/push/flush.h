/*
 * flush: archives the last writes before a cluster stops.  All followed tables become restorable to one time after all
 * acknowledged writes, so that a recovery has them.  The users, roles and keys are archived too.
 * Does not: limit its time; it may be killed at any moment.
 */
#ifndef ARCHIVE_PUSH_FLUSH_H
#define ARCHIVE_PUSH_FLUSH_H

#include "format/archive.h"

/* Returns 0, or an exit code after logging why.  If one table fails, the others are still archived. */
int flush_run(struct archive *a);

#endif
