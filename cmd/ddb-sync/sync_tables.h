/* sync_tables: the requests about tables as a whole: descriptions, streams, indexes, time to live. */
#ifndef SYNC_SYNC_TABLES_H
#define SYNC_SYNC_TABLES_H

#include "sync.h"

int sync_tables_connect(struct sync *s); /* to the servers of the state */
/* The connection to a side, for a request about this table. */
struct data *sync_tables_control(struct sync *s, const struct sync_table *t, enum sync_side side);
/* As data_try.  While the table is busy with another change, the request is repeated. */
int sync_tables_try(const struct sync *s, struct data *d, const char *op);
/* Fill t->schema[side], with time to live.  A table that is optional may be missing; its key is empty then. */
int sync_tables_describe(struct sync *s, struct sync_table *t, enum sync_side side, bool optional);
char *sync_tables_id(struct bytes description);            /* to be freed */
char *sync_tables_stream_view(const struct schema *table); /* to be freed; NULL: it has no stream */
bool sync_tables_has_stream(const struct schema *table);
bool sync_tables_keeps_stream(const struct sync_table *t); /* the source still has the one that is followed */

struct sync_count {
	uint64_t items; /* of the first page that has any */
	bool more;      /* there may be further pages */
};

int sync_tables_count(struct sync *s, const struct sync_table *t, enum sync_side side, uint64_t most,
                      struct sync_count *count);
int sync_tables_try_lookup(struct sync *s, const struct sync_table *t, enum sync_side side); /* may the key do that? */

int sync_tables_create(struct sync *s, struct sync_table *t); /* the target, without stream and time to live */
int sync_tables_await(struct sync *s, struct sync_table *t);  /* until the target can be used */
/* Give this side a stream with that view if it has none, wait for it, and take its position. */
int sync_tables_mark(struct sync *s, struct sync_table *t, enum sync_side side, const char *view);
int sync_tables_disable_stream(struct sync *s, struct sync_table *t); /* the source's, if it is still the one we read */
int sync_tables_await_indexes(struct sync *s, struct sync_table *t);  /* the target's */
int sync_tables_move_ttl(struct sync *s, struct sync_table *t);

/* In the workers: are all tables still those of the state? */
int sync_tables_watch(struct sync *s);

#endif
