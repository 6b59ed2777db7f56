/* route: the router's cache of the routing map, which it gets from memds. */
#ifndef ROUTER_ROUTE_ROUTE_H
#define ROUTER_ROUTE_ROUTE_H

#include <uthash.h>

#include "data/index.h"
#include "data/table.h"
#include "proto/route_list.h"
#include "route/router.h"

struct iam_policy;

struct route_policy {
	uint64_t stream;           /* as in data/table_policy.h */
	struct iam_policy *policy; /* NULL: it cannot be compiled */
};

/* A table as memds described it.  References are counted, because the cache may replace a table at any time. */
struct route_table {
	UT_hash_handle hh;
	unsigned refs;
	uint64_t version; /* of the map's entry */
	uint32_t changes; /* the table's count on the board before memds was last asked */
	struct table table;
	bool closed;                 /* it is a replica of a global table that is being filled or deleted */
	bool streams;                /* its stream is enabled */
	struct index_set indexes;    /* of the table; if it has none, only n = 0 is set */
	struct route_list parts;     /* may have gaps, which must be fetched */
	struct route_policy *policy; /* the resource policies, once `compiled` is set */
	size_t npolicies;
	bool compiled;
	uint64_t congested_until_ms; /* its calls obey the limits of congestion.h until then */
	/* of budget/budget.c: */
	enum { ROUTE_UNREAD, ROUTE_BEING_READ, ROUTE_MEASURED } sizing;
	size_t item_bytes; /* the mean size of the items that were read last */
};

/* Can the table's items be read and written? */
static inline bool route_serves(const struct route_table *t)
{
	return !t->table.restoring && !t->closed &&
	       (t->table.status == TABLE_ACTIVE || t->table.status == TABLE_UPDATING);
}

/* A table that is not in the cache, with one reference and no partitions.  NULL if the definition is invalid. */
struct route_table *route_table_new(struct bytes definition);
struct route_table *route_hold(struct route_table *t);
void route_release(struct route_table *t); /* NULL is harmless */

/* Hold t in place of *held, which may be t or NULL. */
static inline void route_replace(struct route_table **held, struct route_table *t)
{
	route_hold(t);
	route_release(*held);
	*held = t;
}

/*
 * The resource policy of the table or of one of its streams (data/table_policy.h), valid as long as t; NULL if there is
 * none.  False: there is one that cannot be compiled.
 */
bool route_policy(struct route_table *t, uint64_t stream, const struct iam_policy **out);

/*
 * The cached table; NULL if there is none, or if another router of the port may have seen a newer one.  After a hit,
 * call route_refresh once, so that memds sees every request.
 */
struct route_table *route_cached(struct router *r, struct bytes name);
void route_forget(struct router *r, struct bytes name); /* remove the table from the cache, if it is there */
/*
 * Ask memds about the table and the partition that holds key.  The answer only updates the cache; no request waits for
 * it.
 */
void route_refresh(struct router *r, struct route_table *t, struct bytes key);
/*
 * Ask memds.  Then call done with RESULT_OK and the table, which is valid during the call, or with NO_TABLE or
 * UNAVAILABLE and NULL.
 *   key  fetch the partition with this key and those after it; empty: from the first
 */
void route_fetch(struct router *r, struct bytes name, struct bytes key,
                 void (*done)(void *arg, enum result, struct route_table *t), void *arg);
/* The same with a deadline instead of 2 seconds. */
void route_fetch_by(struct router *r, struct bytes name, struct bytes key, uint64_t deadline_ms,
                    void (*done)(void *arg, enum result, struct route_table *t), void *arg);
/* The partition that holds key; NULL if the cache does not know it. */
struct route_part *route_part(const struct route_table *t, struct bytes key);
/*
 * Update the cache from a `partition` message in a node's answer.  True if that partition was unknown, because it comes
 * from a split.
 */
bool route_learn(struct router *r, struct route_table *t, struct bytes partition);
struct route_node *route_node(struct router *r, uint32_t incarnation); /* NULL if unknown */
struct net_peer *route_peer(const struct router *r, uint32_t replica); /* NULL if unknown, down or silent */
/*
 * Decode the answer to a lookup.  False: ask again.  The router turns away from a memds that is not ready, or whose map
 * may be out of date.
 */
bool route_read_answer(struct router *r, unsigned type, struct bytes body, struct msg_route *m);
void route_init(struct router *r);
void route_stop(struct router *r); /* call it before the connections close; route_fetch then retries no lookup */
void route_fini(struct router *r);

/* --- route_whole.c ------------------------------------------------------------------------------------------------ */

/* Ask memds.  done is called once, later; t is valid during the call, and NULL unless the result is RESULT_OK. */
void route_whole(struct router *r, struct bytes name, uint64_t deadline_ms,
                 void (*done)(void *arg, enum result result, const struct route_whole *t), void *arg);

#endif
