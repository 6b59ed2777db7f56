/*
 * home_usage: measures the files of a home as du(1) does, by file system, node and kind.  It goes by their names, opens
 * none, and writes nothing.  It follows a symbolic link only in the place of one of the home's own directories.
 * Any thread may call it.  It does not log.
 */
#ifndef COMMON_HOME_FILES_HOME_USAGE_H
#define COMMON_HOME_FILES_HOME_USAGE_H

#include "base/bytes.h"

#define HOME_USAGE_FOREIGN_BYTES (1u << 20) /* a smaller file or directory with an unknown name counts as STATE */

/* Messages have these numbers. */
enum home_usage_kind {
	HOME_USAGE_STATE,
	HOME_USAGE_TABLES, /* all runs and blob files */
	HOME_USAGE_OBSOLETE,
	HOME_USAGE_LOG, /* all segments */
	HOME_USAGE_PREALLOCATED,
	HOME_USAGE_RESERVE,
	HOME_USAGE_ARCHIVE,
	HOME_USAGE_SNAPSHOTS,
	HOME_USAGE_BUCKETS,
	HOME_USAGE_TEXT_LOGS,
	HOME_USAGE_SET_ASIDE,
	HOME_USAGE_REGIONS,
	HOME_USAGE_FOREIGN,
	HOME_USAGE_KINDS
};

/*
 * Appends a message usage_home.  archive_url may be NULL.  If it names a directory on a file system of the home, that
 * directory counts, too.
 */
void home_usage_measure(const char *home, const char *archive_url, struct buf *out);

#endif
