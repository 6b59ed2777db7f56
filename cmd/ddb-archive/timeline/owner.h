/*
 * owner: proves that this cluster owns the folder a->id.  If another one does, the cluster begins a new timeline.
 * A failure sets repo_why.  It is REPO_UNAVAILABLE also if the cluster has a new timeline, for which the archive must
 * be opened anew.  REPO_REFUSED: the folder is another's, and the cluster cannot begin a timeline now.
 */
#ifndef ARCHIVE_TIMELINE_OWNER_H
#define ARCHIVE_TIMELINE_OWNER_H

#include "timeline/heartbeat.h"

struct owner {
	uint64_t interval_ms;
	uint64_t series;              /* of this repository; 0: not known yet */
	uint64_t stored;              /* the value of the last heartbeat that is known to be stored */
	struct heartbeat_listing old; /* after owner_beat: for heartbeat_delete_old */
};

/* Store a heartbeat that was drawn during this call.  All that the caller has read before may then be archived. */
enum repo_result owner_beat(struct archive *a, struct owner *o);
/* Has no other cluster written to the folder so far?  This only reads the repository. */
enum repo_result owner_check(struct archive *a);
enum repo_result owner_check_stopped(struct archive *a); /* the same by the home's copy of the claim */
/* The folder has another history, whatever its heartbeats say.  Never returns REPO_OK. */
enum repo_result owner_leave(struct archive *a);

#endif
