/*
 * sync_tags: reads and sets sync's tags, and marks the target as a copy (cmd/ddb-sync/DESIGN, Tags).
 * If the server has no tags, or the key may not use them, there is a warning, and no mark.
 */
#ifndef SYNC_SYNC_TAGS_H
#define SYNC_SYNC_TAGS_H

#include "json/json_list.h"
#include "sync.h"

#define SYNC_TAGS_TOOK_OVER SCHEMA_SYNC_TAGS "took-over" /* a time in ms, a space, and the source's TableId */

/* If tags are not allowed, `tags` stays empty, and both functions warn of `consequence` (NULL: no warning). */
int sync_tags_set(struct sync *s, const struct sync_table *t, const char *key, const char *value,
                  const char *consequence);
int sync_tags_read(struct sync *s, const struct sync_table *t, enum sync_side side, const char *consequence,
                   struct buf *tags);

char *sync_tags_value(struct json_list tags, const char *key); /* to be freed; "" if there is no such tag */
/* When the table with these tags has taken over from `other`; 0: it has not. */
uint64_t sync_tags_took_over_ms(struct json_list tags, const struct schema *other);

int sync_tags_mark_copy(struct sync *s, const struct sync_table *t);
/* DDB_EXIT_NEGATIVE: the source is a copy of the target, and has not taken over from it. */
int sync_tags_check_sides(struct sync *s, const struct sync_table *t);

/* The target's stream, if it has one, is sync's own.  The tag keeps that and t->on_demand for a new state. */
int sync_tags_mark_interim(struct sync *s, const struct sync_table *t);
int sync_tags_read_interim(struct sync *s, struct sync_table *t);

#endif
