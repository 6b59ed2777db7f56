/*
 * sync_tags: the tags that mark the target as a copy, and later as being in use (cmd/ddb-sync/DESIGN, Tags).
 * If the server has no tags, or the key may not use them, there is a warning, and no mark.
 */
#ifndef SYNC_SYNC_TAGS_H
#define SYNC_SYNC_TAGS_H

#include "sync.h"

int sync_tags_mark_copy(struct sync *s, const struct sync_table *t);
/* DDB_EXIT_NEGATIVE: the source is a copy of the target, and has not taken over from it. */
int sync_tags_check_sides(struct sync *s, const struct sync_table *t);

int sync_tags_mark_in_use(struct sync *s, const struct sync_table *t);
int sync_tags_check(struct sync *s, const struct sync_table *t); /* DDB_EXIT_FENCED: a later cut-over has set it */
int sync_tags_watch(struct sync *s);                             /* the same while the turns go on */

#endif
