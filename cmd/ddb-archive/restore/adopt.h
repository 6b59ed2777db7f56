/*
 * adopt: makes a lost cluster a predecessor of this one (format/predecessor.h), and tells the operator what this
 * cluster's own archive lacks of it.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_RESTORE_ADOPT_H
#define ARCHIVE_RESTORE_ADOPT_H

#include "format/archive.h"

/* Record that this cluster's table `name` continues the table `from` of old. */
int adopt_table(struct archive *own, const struct archive *old, uint64_t from, const char *name);
/*
 * Link old, and each of its tables that this cluster has: one with the same name, and with the same TableId or the same
 * beginning of its point-in-time recovery.  *tables: their number.
 */
int adopt_cluster(struct archive *own, struct archive *old, bool is_rescue, size_t *tables);
int adopt_parent(struct archive *own); /* the same for the timeline that own has forked from, unless that is done */

/*
 * Warn if own, which the agent uses, has no objects of old or of one of its predecessors, or lacks their key.  The
 * warning has the remedy.  repo: the URL at which old is read.
 */
void adopt_warn(struct archive *own, struct archive *old, const char *repo);

/* predecessor_link, with an event and a note. */
int adopt_link(struct archive *own, struct archive *old, uint64_t complete);

#endif
