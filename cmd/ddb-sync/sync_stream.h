/* sync_stream: takes the position of a table's stream, and applies the changes of all tables, a turn at a time. */
#ifndef SYNC_SYNC_STREAM_H
#define SYNC_SYNC_STREAM_H

#include "sync.h"

#define SYNC_CLOCKS_MS 900000 /* a position is this much earlier, because clocks differ */

/* Take a position in this side's stream that is not later than now: t->shards, or for the target t->back. */
int sync_stream_mark(struct sync *s, struct sync_table *t, enum sync_side side, const char *arn);

uint64_t sync_stream_due(const struct sync *s); /* as clock_ms */
/* List the shards, and read and apply a page of each, as far as that is due.  DDB_EXIT_WINDOW: changes are lost. */
int sync_stream_turn(struct sync *s);
void sync_stream_set_goal(struct sync *s); /* later turns will move s->passed_ms past this moment */
void sync_stream_say_ended(const struct sync *s, const struct sync_table *t); /* as an error */
bool sync_stream_has_ended(const struct sync *s);                             /* of all tables */

#endif
