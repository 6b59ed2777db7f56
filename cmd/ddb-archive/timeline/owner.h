/*
 * owner: proves that this cluster owns the folder a->id.  If another one does, the cluster begins a new timeline.
 * A failure sets repo_why.  It is REPO_UNAVAILABLE also if the cluster has a new timeline, for which the archive must
 * be opened again.  REPO_REFUSED: the folder is another's, and the cluster cannot begin a timeline now.
 */
#ifndef ARCHIVE_TIMELINE_OWNER_H
#define ARCHIVE_TIMELINE_OWNER_H

#include "folder/folder.h"

/* Decide the heartbeat of the next commit, and draw one if that is due. */
enum repo_result owner_ask(struct archive *a, struct folder_attempt *attempt, uint64_t interval_ms);
/* Has no other cluster written to the folder so far?  This only reads the repository. */
enum repo_result owner_check(struct archive *a);
/* The same by the home's copy of the claim.  newest: the folder's heartbeat; NULL: read it. */
enum repo_result owner_check_stopped(struct archive *a, const struct heartbeat *newest);
/* The folder has another history, whatever its heartbeats say.  Never returns REPO_OK. */
enum repo_result owner_leave(struct archive *a);

#endif
