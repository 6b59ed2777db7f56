/*
 * timeline: opens the archive for a command, in the folder that the cluster owns and with a guard.  See DESIGN.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_TIMELINE_TIMELINE_H
#define ARCHIVE_TIMELINE_TIMELINE_H

#include "format/archive.h"
#include "timeline/claim.h"

/* As archive_open, which asks nobody.  Call timeline_close in any case, also after the next function. */
int timeline_open(struct archive *a, const struct archive_options *o);
/* The same, but a running cluster first begins a new timeline if it must.  The agent sees to that for its jobs. */
int timeline_enter(struct archive *a, const struct archive_options *o);
void timeline_close(struct archive *a);

bool timeline_has_changed(const struct archive *a); /* since a was opened, as far as the home knows */
/* folder_refresh, but without a request to a bucket if this home has the cluster's last commit. */
int timeline_refresh(struct archive *a);
/* Fail unless all that was read from the own folder so far is this cluster's history.  A stopped one only warns. */
int timeline_confirm(struct archive *a);
/* A log does not continue the archive, so begin a new timeline.  Never returns 0. */
int timeline_leave(struct archive *a);

/* After a fork, object to the parent, and make it a predecessor.  out->parent is empty if nothing is left to do. */
int timeline_link_parent(struct archive *a, struct claim_fork *out);
int timeline_finish_fork(struct archive *a); /* the tables are linked, too */

#endif
