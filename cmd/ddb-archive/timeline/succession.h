/*
 * succession: what this cluster may do with its predecessors.  It only reads one until it has taken it over.
 * Each function returns 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_TIMELINE_SUCCESSION_H
#define ARCHIVE_TIMELINE_SUCCESSION_H

#include "format/archive.h"

enum succession_state {
	SUCCESSION_ABSENT,    /* the repository has no such folder */
	SUCCESSION_INHERITED, /* this cluster only reads it */
	SUCCESSION_TAKEN,     /* this cluster has taken it over; this process may now change it */
};

enum succession_life {
	SUCCESSION_UNKNOWN, /* nothing has changed, but the folder has no heartbeats, as with an earlier version */
	SUCCESSION_SILENT,
	SUCCESSION_ALIVE,
};

int succession_state(struct archive *a, const char *folder, enum succession_state *out);
/* Watch the folder view->id for as long as a running owner may be silent, at most 25 s. */
int succession_watch(struct archive *view, enum succession_life *out);
/* Without force this refuses if the owner shows that it lives. */
int succession_take_over(struct archive *a, const char *folder, bool force);
/*
 * Hide the backups that old hides and owns; a rehearsal may have hidden the others.  A fork inherits none, because a
 * clone may have deleted them.
 */
int succession_inherit_hidden(struct archive *a, struct archive *old);
int succession_erase_hidden(struct archive *a); /* those in the own folder, and in the ones taken over */

#endif
