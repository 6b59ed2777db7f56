/*
 * dispute: two copies of a cluster, of which nobody can tell which is the original.  The names say all:
 *
 *	fork/PARENT-CHILD-SERIES-SERIAL   the objection of the copy that has lost PARENT; see struct claim_fork
 *	PARENT/rival/CHILD                the owner of PARENT has seen that, and cannot tell
 *	PARENT/rival/CHILD-settled        the owner of PARENT is the original
 *
 * Each function returns 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_TIMELINE_DISPUTE_H
#define ARCHIVE_TIMELINE_DISPUTE_H

#include "format/archive.h"
#include "timeline/claim.h"

struct dispute {
	char folder[CLAIM_ID_DIGITS + 1]; /* that both claim; empty: there is no dispute */
};

int dispute_object(struct archive *a, const struct claim *c); /* after claim_fork */
/*
 * Make predecessors of the other timelines that descend from a's parent, but for known clones.  A cluster that was put
 * back may have written them itself.
 */
int dispute_link_relatives(struct archive *a, const char *parent);
/* Answer the objections to this timeline, and find a dispute in which it is either party. */
int dispute_find(struct archive *a, const struct claim *c, struct dispute *out);
int dispute_settle(struct archive *a, size_t *n); /* all about the own folder, in this cluster's favour */

#endif
