/*
 * alone: writes a new log in which a replica is the only member of its group, and all that it has accepted is chosen.
 * That breaks consensus.  It is only for the working copy of a rescue (cmd/ddb-node/rescue/DESIGN).
 */
#ifndef NODE_REPLICA_COPIES_ALONE_H
#define NODE_REPLICA_COPIES_ALONE_H

#include "safety/safety.h"
#include "replica/replica.h"

#define ALONE_END_ENTRIES 2 /* that follow those of the replica: a no-op and a configuration */

struct alone_log {
	struct wal *wal;
	uint32_t self;            /* the incarnation that it belongs to */
	void (*drain)(void *arg); /* called before each record; returns when the log has room */
	void *arg;
};

struct alone_nodes { /* the nodes whose files are at hand */
	struct node **v;
	size_t n;
};

/* False for a log replica, and for one whose store was damaged or whose first snapshot has not come. */
bool alone_has_rows(const struct group *g);
bool alone_has_whole_change_log(struct node *n, struct group *g);
uint64_t alone_count_entries(const struct group *g); /* in its log */
/* Describes a group as it would be if only these nodes ran.  One of them must have a replica of it. */
void alone_describe(uint64_t group, struct alone_nodes nodes, struct safety_partition *out);

struct alone_gap {        /* between the end of a replica and the entries of a later one that has no rows */
	bool may_skip;    /* in: write those entries, although the ones before them are missing */
	uint64_t entries; /* out: their number; 0: there is no gap */
	uint64_t time;    /* out: of the last entry before it */
	uint64_t unread;  /* out, also without a gap: the replica's own entries from the first unreadable one on */
};

/* Write g, a replica of n that has rows, and the entries that `nodes` have beyond it.  False after logging why. */
bool alone_write(const struct alone_log *out, struct node *n, struct group *g, struct alone_nodes nodes,
                 struct alone_gap *gap);
/* Write a group whose log begins after that state of its store.  Of d only table, schema, low and high count. */
struct msg_group_desc;
void alone_write_stored(const struct alone_log *out, uint64_t group, const struct msg_group_desc *d,
                        const struct store_meta *m);

#endif
