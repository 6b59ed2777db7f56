/*
 * router: the state of ddb-router, its cache of the routing map, and its calls to storage nodes.
 * DESIGN, Map, says what each file is for.
 */
#ifndef ROUTER_ROUTE_ROUTER_H
#define ROUTER_ROUTE_ROUTER_H

#include <uthash.h>
#include <uv.h>

#include "base/metrics.h"
#include "data/index.h"
#include "data/table.h"
#include "http/http.h"
#include "http/origin_check.h"
#include "net/net.h"
#include "proto/paxos.h"
#include "proto/result.h"
#include "proto/throughput_limits.h"

#define ROUTER_NODES_MAX 256
#define ROUTER_TABLES_MAX 65536     /* in the cache: as many as a cluster may have */
#define ROUTER_PARTITIONS_ASKED 128 /* partitions fetched with a table that is not cached */
#define ROUTER_DEADLINE_MS 10000    /* of a user's request, retries included */
/* of items that wait for the rest of their answer, all requests together */
#define ROUTER_HELD_BYTES_MAX ((size_t)256 << 20)

struct hot_keys;
struct op_stream_queue;
struct op_stream_tails;
struct throttle;

struct router_metrics {
	struct metrics_count requests, lookups, lookups_missed, misroutes, retries, unknown, hung;
	struct metrics_count tx_committed, tx_cancelled, tx_repeated;
};

struct route_node {
	uint32_t incarnation;
	char *addr;
	struct net_peer *peer;
	uint64_t zone; /* a hash of its name */
};

struct router {
	uv_loop_t *loop;
	struct net *net;
	struct net_peer *memds, *autoadmin, *archive;
	bool no_archive;            /* the cluster has none, so `ddb up` starts no agent */
	struct route_table *tables; /* the cache, by name */
	struct route_node node[ROUTER_NODES_MAX];
	size_t nnodes;
	uint64_t nodes_version;
	uint32_t turn; /* round robin over replicas */
	struct key_hasher *hasher;
	const char *region;
	struct origin_check guard; /* --any-key, and what goes with it */
	struct throughput_limits figures;
	uint64_t ttl_change_ms;            /* the time to live of a table changes at most this often */
	size_t held_bytes;                 /* against ROUTER_HELD_BYTES_MAX */
	unsigned tx_behind;                /* answered transactions whose row in the ledger is not marked as done yet */
	void (*tx_idle)(struct router *r); /* called when tx_behind becomes 0; NULL: nobody waits */
	/* the timestamp of the ledger's last answer, and clock_us when it was asked; 0: none yet */
	uint64_t ledger_us, ledger_at_us;
	struct router_metrics metrics;
	struct throttle *throttle;       /* holds tables to their provisioned throughput; NULL: nobody does */
	struct hot_keys *heat;           /* NULL: nobody counts */
	struct op_stream_tails *tails;   /* of streams; NULL: none are kept */
	struct op_stream_queue *readers; /* of streams; NULL: they are not limited */
	struct api *api;                 /* api.c's own */
};

/* --- route.c ------------------------------------------------------------------------------------------------------ */

struct route_part {
	struct bytes low, high; /* owned; high.n = 0: to the end */
	uint64_t group, ballot, config_slot;
	uint32_t leader;   /* replica; 0 = unknown */
	uint64_t asked_ms; /* when memds was last asked about it because somebody waits */
	uint64_t read_ms;  /* when it was last asked for an eventually consistent read */
	uint32_t nmembers;
	uint32_t member[PX_MEMBERS_MAX]; /* those that hold data */
};

/* A table as memds described it.  References are counted, because the cache may replace a table at any time. */
struct route_table {
	UT_hash_handle hh;
	unsigned refs;
	uint64_t version; /* of the map's entry */
	struct table table;
	struct index_set indexes; /* of the table; if it has none, only n = 0 is set */
	struct route_part *part;  /* ascending; partitions that are missing must be asked for */
	size_t nparts;
};

/* Can the table's items be read and written? */
static inline bool route_serves(const struct route_table *t)
{
	return !t->table.restoring && (t->table.status == TABLE_ACTIVE || t->table.status == TABLE_UPDATING);
}

struct route_table *route_hold(struct route_table *t);
void route_release(struct route_table *t); /* NULL is harmless */

/* From the cache, or NULL.  If it is not NULL, call route_refresh once, so that memds sees every request. */
struct route_table *route_cached(struct router *r, struct bytes name);
/*
 * Ask memds about the table and the partition that holds key.  The answer only updates the cache; no request waits for
 * it.
 */
void route_refresh(struct router *r, struct route_table *t, struct bytes key);
/*
 * Ask memds, then call done(arg, RESULT_OK, table), or done with NO_TABLE or UNAVAILABLE and NULL.  The table is valid
 * during done.
 *   key  the partition wanted and those behind it; empty = from the first
 */
void route_fetch(struct router *r, struct bytes name, struct bytes key,
                 void (*done)(void *arg, enum result, struct route_table *t), void *arg);
/* The same with a deadline instead of 2 seconds. */
void route_fetch_by(struct router *r, struct bytes name, struct bytes key, uint64_t deadline_ms,
                    void (*done)(void *arg, enum result, struct route_table *t), void *arg);
/* The partition that holds key; NULL if the cache does not know it. */
struct route_part *route_part(const struct route_table *t, struct bytes key);
/*
 * Use a node's report about one of the table's partitions (a `partition` message).  True: it was not known, because
 * another one was split.
 */
bool route_learn(struct router *r, struct route_table *t, struct bytes partition);
struct net_peer *route_peer(const struct router *r, uint32_t replica); /* NULL if unknown or down */
void route_init(struct router *r);
void route_fini(struct router *r);

/* --- route_whole.c ------------------------------------------------------------------------------------------------ */

struct route_range {
	uint64_t group;
	struct bytes low, high; /* owned */
};

/* A table's definition and all its partitions, as they were at the same moment. */
struct route_whole {
	uint64_t version;
	struct bytes definition;  /* owned; a valid item */
	struct route_range *part; /* owned; ascending */
	size_t n;
};

/* Ask memds.  done is called once, later; t is valid during the call, and NULL unless the result is RESULT_OK. */
void route_whole(struct router *r, struct bytes name, uint64_t deadline_ms,
                 void (*done)(void *arg, enum result result, const struct route_whole *t), void *arg);

/* --- call.c ------------------------------------------------------------------------------------------------------- */

enum call_kind { CALL_READ_ANY, CALL_READ_LEADER, CALL_WRITE }; /* READ_LEADER: also for writes that may be repeated */

/*
 * One request to the partition that holds key.  Until the deadline it is sent again if it certainly was not carried
 * out, with a new route if the old one was wrong.
 *   encode  writes the message, in that version of the protocol; called at each attempt, because group and schema may
 *           have changed
 *   whole   of a request with several keys: are all of them in this partition?  If not, since another request was made
 *           or sent the partition was split, nothing was carried out, and the result is RESULT_NO_GROUP.  NULL: there
 *           is one key
 *   done    called once, later, with the table as it is now.  RESULT_OK: body is the node's answer.  Other results:
 *           body is the refusing message, or empty if there was none.  RESULT_STALE_SCHEMA: nothing was carried out,
 *           because the name now belongs to another table
 */
struct call_request {
	enum call_kind kind;
	unsigned type;        /* MSG_get, MSG_write, MSG_scan */
	struct bytes key;     /* copied */
	uint32_t replica;     /* of a READ_ANY: asked first, if it is up; 0: any */
	uint64_t deadline_ms; /* absolute, as clock_ms() */
	void (*encode)(void *arg, const struct route_table *t, const struct route_part *p, unsigned version,
	               struct buf *out);
	bool (*whole)(void *arg, const struct route_part *p);
	void (*done)(void *arg, enum result result, struct route_table *t, struct bytes body);
	void *arg;
};

void call_start(struct router *r, struct route_table *t, const struct call_request *q); /* holds t */
/*
 * call_settle.c: q, or with --any-key and for a write a request that is done when the table's global indexes have it,
 * too.
 */
struct call_request call_settle(struct router *r, const struct route_table *t, const struct call_request *q);

/* Tests written for emulators expect every read to see what was written before. */
static inline bool call_is_consistent(const struct router *r, bool asked)
{
	return asked || r->guard.any_key;
}

#endif
