/*
 * rejoin: recovers a replica of a global table from the other regions.
 * Its archive lacks the last seconds, and the other regions have gone on since.  So the table is created empty, as a
 * member that joins anew, and ddb-relay fills it.  Only the definition comes from the archive.
 */
#ifndef ARCHIVE_RESTORE_REJOIN_H
#define ARCHIVE_RESTORE_REJOIN_H

#include "data/global.h"
#include "data/table.h"
#include "format/archive.h"

enum global_state rejoin_state(struct bytes definition); /* of its own replica; GLOBAL_GONE: it is a plain table */

/*
 * t: the archived table.  This cluster must be its region, and the other regions must still count it as a member.  A
 * dry run checks only that.  Returns 0, or an exit code after logging why.
 */
int rejoin_table(struct archive *a, const char *name, const struct table *t, bool dry_run);

#endif
