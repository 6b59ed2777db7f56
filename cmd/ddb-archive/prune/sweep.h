/*
 * sweep: deletes the objects of a folder that its manifest does not name.  See DESIGN.
 * Functions return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_PRUNE_SWEEP_H
#define ARCHIVE_PRUNE_SWEEP_H

#include "prune/erase.h"

#define SWEEP_EXPIRED_DIR "expired/" /* the notes of sweep_expire; the name of the object follows */

enum sweep_mode {
	SWEEP_ROUTINE, /* the agent's: expired objects stay for an hour */
	SWEEP_NOW,     /* an operator's, or that of cron */
	SWEEP_FULL,    /* the storage takes no commit, so make none, and keep as few old ones as possible */
};

/*
 * For an edit: delete the row, and note that its object has expired at this time.  is_merged: another object has its
 * contents.  Do not call this in a folder of format 1, which cannot store the note.
 */
int sweep_expire(struct archive *a, const struct manifest_row *row, uint64_t now, bool is_merged);

bool sweep_is_merged(const struct manifest_row *object); /* of one that a sweep has deleted */

/* A folder of format 1 is left alone. */
int sweep_folder(struct archive *a, struct erase *e, enum sweep_mode mode, uint64_t now);

#endif
