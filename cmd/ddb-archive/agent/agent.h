/*
 * agent: the daemon of ddb-archive.  It answers ddb-router's requests about backups, restores, exports and imports, and
 * starts a job for each.  One more job archives the tables with point-in-time recovery continuously.
 * Its verbs are in proto/admin.def, and ddb-protocol(5) describes them and their records.
 */
#ifndef ARCHIVE_AGENT_AGENT_H
#define ARCHIVE_AGENT_AGENT_H

#include "daemon/daemon.h"
#include "format/archive.h"

struct agent_options {
	struct daemon daemon; /* not yet opened */
	struct archive_options archive;
};

/* Serve until the daemon is told to stop.  Returns an exit code. */
int agent_run(const struct agent_options *o);

#endif
