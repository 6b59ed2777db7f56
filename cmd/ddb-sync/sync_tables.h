/* sync_tables: the requests about tables as a whole: descriptions, creation, streams. */
#ifndef SYNC_SYNC_TABLES_H
#define SYNC_SYNC_TABLES_H

#include "sync.h"

int sync_tables_connect(struct sync *s); /* to the servers of the state */
/* The connection to a side, for a request about this table. */
struct data *sync_tables_control(struct sync *s, const struct sync_table *t, enum sync_side side);
/* As data_try.  While the table is busy with another change, the request is repeated. */
int sync_tables_try(const struct sync *s, struct data *d, const char *op);
/* The same for a request that must succeed.  A refusal after a lost answer counts as success: look at the table. */
int sync_tables_change(struct sync *s, enum sync_side side, const char *op);
/* Fill t->schema[side], with time to live.  A table that is optional may be missing; its key is empty then. */
int sync_tables_describe(struct sync *s, struct sync_table *t, enum sync_side side, bool optional);
char *sync_tables_id(struct bytes description);            /* to be freed */
char *sync_tables_stream_view(const struct schema *table); /* to be freed; NULL: it has no stream */
bool sync_tables_has_stream(const struct schema *table);
bool sync_tables_keeps_stream(const struct sync_table *t,
                              enum sync_side side); /* it still has the one that is followed */

struct sync_count {
	uint64_t items; /* of the first page that has any */
	bool more;      /* there may be further pages */
};

int sync_tables_count(struct sync *s, const struct sync_table *t, enum sync_side side, uint64_t most,
                      struct sync_count *count);
int sync_tables_try_lookup(struct sync *s, const struct sync_table *t, enum sync_side side); /* may the key do that? */

int sync_tables_create(struct sync *s, struct sync_table *t); /* the target: on demand, no stream, no time to live */
int sync_tables_await(struct sync *s, struct sync_table *t);  /* until the target can be used */
/* view NULL: disable it. */
int sync_tables_set_stream(struct sync *s, const struct sync_table *t, enum sync_side side, const char *view);
/* The same, unless t->schema[side] has a stream. */
int sync_tables_enable_stream(struct sync *s, const struct sync_table *t, enum sync_side side, const char *view);
int sync_tables_await_stream(struct sync *s, struct sync_table *t, enum sync_side side); /* and describe the table */

/* For a job: describe the table. */
bool sync_tables_fetch(struct sync_worker *w, const struct sync_table *t, enum sync_side side, struct schema *schema);
/* In the workers: are all tables still those of the state? */
int sync_tables_check_ids(struct sync *s);

#endif
