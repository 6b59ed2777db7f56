/*
 * change_log: what has changed in the items of a group whose table has a stream, for as long as readers may ask.
 * Source: DESIGN, Streams.
 *
 * Every storage replica makes the same records when it applies the same entries, and keeps them beside its rows, in
 * chapters: each has the changes of some time, and goes as a whole when it is old.
 *
 * Invariants: the store has a record before it has the entry that made it.  So after a crash, entries that are applied
 * again make no record that is missing or stands twice.
 * Does not: know views, shards or who reads.
 */
#ifndef NODE_REPLICA_CHANGE_LOG_CHANGE_LOG_H
#define NODE_REPLICA_CHANGE_LOG_CHANGE_LOG_H

#include "base/bytes.h"

struct node;
struct group;

struct change_log_query {
	uint64_t stream;     /* its label */
	uint64_t after_time; /* changes up to this time and place are not wanted */
	uint16_t after_n;
	uint32_t limit, bytes_max; /* 0: as many as there are.  The first change may be larger */
};

struct change_log_page {
	struct buf changes; /* list of change; the caller frees it */
	uint64_t next_time;
	uint16_t next_n;
	uint64_t oldest; /* everything behind that time is here */
	bool more, ended;
};

/* False: the stream has not begun here. */
bool change_log_read(struct node *n, struct group *g, const struct change_log_query *q, struct change_log_page *out);

#endif
