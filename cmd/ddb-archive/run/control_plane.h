/* control_plane: asks autoadmin which tables have point-in-time recovery, and whether a table still exists. */
#ifndef ARCHIVE_RUN_CONTROL_PLANE_H
#define ARCHIVE_RUN_CONTROL_PLANE_H

#include "format/archive.h"
#include "format/inventory.h"

/* Does any autoadmin answer?  Waits up to a second for each. */
bool control_plane_is_up(struct archive *a);
/* Does it answer, and has the cluster FORMAT_LEVEL_ENCRYPTION?  This raises the level if it may. */
bool control_plane_allows_encryption(struct archive *a);

enum control_plane_tables {
	CONTROL_PLANE_PITR, /* those with point-in-time recovery */
	CONTROL_PLANE_ALL,
	CONTROL_PLANE_FOLLOWED, /* those that are archived continuously: with a bucket, all */
	CONTROL_PLANE_FOLLOW,   /* the same for their follower; autoadmin then has the nodes keep their logs */
};

/*
 * Call each for these tables.  each returns 0, or an exit code that ends the loop.  Returns 0, or an exit code after
 * logging why.
 */
int control_plane_each(struct archive *a, enum control_plane_tables which,
                       int (*each)(void *arg, const char *name, uint64_t id), void *arg);

enum control_plane_presence { CONTROL_PLANE_UNKNOWN, CONTROL_PLANE_PRESENT, CONTROL_PLANE_GONE };

/* Does a table of this name exist?  If so, this sets *id. */
enum control_plane_presence control_plane_find(struct archive *a, const char *name, uint64_t *id);
/* Does the table with this name and id exist?  If id is 0, any table of that name counts. */
enum control_plane_presence control_plane_table(struct archive *a, const char *name, uint64_t id);
/*
 * Does this table of the archive still exist?  In format 1 a table's name is lost when none of its definitions can be
 * read.  Such a table is looked up by its id, and if it exists, this restores i->name.
 */
enum control_plane_presence control_plane_archived(struct archive *a, struct inventory *i);

#endif
