/*
 * route_list: the partitions of one table, as the answers of memds and of nodes describe them.
 * A cache learns them one by one, and may have gaps.  struct route_whole collects all of them, page by page.
 * Does not: send requests, retry, read a clock.
 */
#ifndef COMMON_PROTO_ROUTE_LIST_H
#define COMMON_PROTO_ROUTE_LIST_H

#include "base/mem.h"
#include "proto/msg.h"
#include "proto/paxos.h"

struct route_part {
	struct bytes low, high; /* owned; high.n = 0: to the end */
	uint64_t group, ballot, config_slot;
	uint32_t leader;                 /* replica; 0 = unknown */
	uint32_t nmembers, nlogs;        /* storage replicas and log replicas */
	uint32_t member[PX_MEMBERS_MAX]; /* the storage replicas, and behind them the log replicas */
	/* Notes of the list's owner, 0 at first.  The router's: */
	uint64_t asked_ms; /* when a waiting call last asked memds about it */
	uint64_t read_ms;  /* when it last got an eventually consistent read */
	/* The relay's: */
	uint64_t born; /* as global_ask.born */
};

struct route_list {              /* zeroed is empty */
	struct route_part *part; /* ascending, and disjoint */
	size_t n;
};

void route_list_fini(struct route_list *l); /* leaves it empty */

/* The partition that holds key; NULL if the list does not know it.  It is inline, because every request calls it. */
static inline struct route_part *route_list_find(const struct route_list *l, struct bytes key)
{
	size_t i;

	ARRAY_BISECT(i, l->n, bytes_cmp(l->part[i].low, key) <= 0);
	if (i == 0 || (l->part[i - 1].high.n > 0 && bytes_cmp(key, l->part[i - 1].high) >= 0))
		return NULL;
	return &l->part[i - 1];
}

bool route_list_has(const struct route_list *l, const struct msg_partition *m); /* by its group */
/*
 * Add a partition, or update its members and leader if m is newer.  A child of a split shortens its parent.  Returns
 * the entry; entries move when one is added.
 */
struct route_part *route_list_put(struct route_list *l, const struct msg_partition *m);

struct bytes route_list_addr(struct bytes nodes, uint32_t incarnation); /* in a list of node; empty: it has none */

/* Has this answer come from a memds whose map may be out of date? */
static inline bool route_list_is_doubtful(const struct msg_route *m)
{
	return m->map_version == 0;
}

#define ROUTE_LIST_DOUBT_MS 1000 /* so long another memds is looked for before that one's NO_TABLE counts */

/* A table's definition and all its partitions, of one version.  Zeroed is empty. */
struct route_whole {
	uint64_t version;
	struct bytes definition; /* owned; a valid item */
	struct route_list parts;
};

enum route_list_page {
	ROUTE_LIST_WHOLE,
	ROUTE_LIST_MORE,    /* look up route_list_next_key */
	ROUTE_LIST_CHANGED, /* the table has changed between two pages; w is empty again */
	ROUTE_LIST_MALFORMED,
};

/* m: an answer with RESULT_OK to a lookup of route_list_next_key, with table_version 0. */
enum route_list_page route_list_add_page(struct route_whole *w, const struct msg_route *m);
struct bytes route_list_next_key(const struct route_whole *w);
void route_list_whole_fini(struct route_whole *w); /* leaves it empty */

#endif
