/* control_plane: asks autoadmin which tables have point-in-time recovery, and whether a table still exists. */
#ifndef ARCHIVE_RUN_CONTROL_PLANE_H
#define ARCHIVE_RUN_CONTROL_PLANE_H

#include "format/archive.h"

/* Does any autoadmin answer?  Waits up to a second for each. */
bool control_plane_is_up(struct archive *a);
/* Does it answer, and has the cluster FORMAT_LEVEL_ENCRYPTION?  This raises the level if it may. */
bool control_plane_allows_encryption(struct archive *a);

/*
 * Call each for every table with point-in-time recovery.  each returns 0, or an exit code that ends the loop.  Returns
 * 0, or an exit code after logging why.
 */
int control_plane_pitr_tables(struct archive *a, int (*each)(void *arg, const char *name, uint64_t id), void *arg);
/* The same for all tables. */
int control_plane_all_tables(struct archive *a, int (*each)(void *arg, const char *name, uint64_t id), void *arg);
/* The same for the tables that are archived continuously: with a bucket, all. */
int control_plane_followed_tables(struct archive *a, int (*each)(void *arg, const char *name, uint64_t id), void *arg);
/* The same for the process that follows them; autoadmin then has the nodes keep their logs. */
int control_plane_follow(struct archive *a, int (*each)(void *arg, const char *name, uint64_t id), void *arg);

enum control_plane_presence { CONTROL_PLANE_UNKNOWN, CONTROL_PLANE_PRESENT, CONTROL_PLANE_GONE };

/* Does a table of this name exist?  If so, this sets *id. */
enum control_plane_presence control_plane_find(struct archive *a, const char *name, uint64_t *id);
/* Does the table with this name and id exist?  If id is 0, any table of that name counts. */
enum control_plane_presence control_plane_table(struct archive *a, const char *name, uint64_t id);

#endif
