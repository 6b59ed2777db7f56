/*
 * change_log: the changes of a group's items, kept for the readers of the table's stream, and for its peers.
 * Source: cmd/ddb-node/service/DESIGN, Streams; cmd/ddb-node/replica/change_log/DESIGN.
 *
 * All storage replicas make the same change records when they apply the same entries.  They keep them in the store, in
 * segments.  A segment holds the changes of a period of time, and is dropped as a whole when it expires.
 * A position is the timestamp of an entry and the ordinal of an item within that entry.
 *
 * Invariant: the store gets a change record before the entry that caused it.  So replaying entries after a crash
 * neither loses nor repeats a record.
 * Does not: know stream view types, shards or readers.
 */
#ifndef NODE_REPLICA_CHANGE_LOG_CHANGE_LOG_H
#define NODE_REPLICA_CHANGE_LOG_CHANGE_LOG_H

#include "proto/msg.h"

struct node;
struct group;

/* Who reads, and what a page lists for that reader. */
enum change_log_reader {
	CHANGE_LOG_FOR_STREAM, /* `change`: the writes that have changed an item */
	CHANGE_LOG_FOR_PEER,   /* `global_row`: the writes of this region to a global table */
	CHANGE_LOG_FOR_COPY,   /* all records as they are stored */
};

struct change_log_query {
	uint64_t stream;     /* the stream's label */
	uint64_t after_time; /* with after_n: return the changes after this position */
	uint16_t after_n;
	uint32_t limit, bytes_max; /* 0: no limit.  The first change may exceed bytes_max; for a peer, the last one */
	enum change_log_reader reader;
};

struct change_log_page {
	struct buf changes; /* a list; the caller frees it */
	uint64_t next_time;
	uint16_t next_n;
	/* With oldest_n: this replica has all changes from that position to the end of the page. */
	uint64_t oldest;
	uint16_t oldest_n;
	enum msg_missed missed; /* why it lacks changes between the reader's position and `oldest` */
	uint64_t lost_time;     /* when the last gap of lost changes after the page ends; 0: there is none */
	bool more, ended;       /* with more, the page may be empty, but its position has moved */
	size_t skipped;         /* what the records that are not for this reader have cost, in bytes */
};

/* The label of the stream that is on, as of the entries that are being applied; 0: none is. */
uint64_t change_log_stream(struct node *n, struct group *g);
/*
 * Read a page of changes.  A page ends before a gap.  The next one has `missed` set, and the changes after the gap.
 * False: the stream has not begun on this replica.  It may miss (attempt_missed).
 */
bool change_log_read(struct node *n, struct group *g, const struct change_log_query *q, struct change_log_page *out);
/* MSG_history_want: send a page to a replica that copies the change log, unless a read misses. */
void change_log_source_on_want(struct node *n, struct bytes body);

#endif
