/* service_impl: the state and functions that the files of service/ share.  Outside, only tests include it. */
#ifndef NODE_SERVICE_SERVICE_IMPL_H
#define NODE_SERVICE_SERVICE_IMPL_H

#include <sys/queue.h>

#include "data/digest.h"
#include "data/index.h"
#include "data/key.h"
#include "proto/msg.h"
#include "service/caps.h"
#include "service/disk_queue.h"
#include "service/global/horizon.h"
#include "service/global/sweep.h"
#include "service/held_writes.h"
#include "service/index/backfill.h"
#include "service/scheduler.h"
#include "service/service.h"
#include "service/ttl.h"
#include "service/tx/tx_session.h"
#include "service/vector/vector_cache.h"
#include "service/vector/vector_search.h"

struct parked; /* a request that waits for a moment, because its group is being split */
STAILQ_HEAD(parked_list, parked);

#define SERVICE_COUNTED_MAX 8
#define SERVICE_BAD_REQUEST "malformed request"
#define SERVICE_BAD_ROW "a stored row is malformed"

struct service { /* of a node */
	struct parked_list parked;
	size_t nparked;
	struct caps_list loaded; /* the caps of groups with recent requests */
	bool busy;               /* service_set_busy */
	struct heat_meter meter;
	struct scheduler scheduler;
	struct disk_queue disk_queue;
	struct {
		struct metrics_count *counter;
		uint64_t by;
	} counted[SERVICE_COUNTED_MAX]; /* by service_count, in the present attempt of a request */
	size_t ncounted;
	struct ttl_alarm ttl_alarm;
	struct held_writes held;
	struct vector_searches searches;
	struct vector_pool vector_pool;
	struct service_options opt;
	struct service_metrics metrics;
	struct key_hasher *hasher;
	struct digest_hasher *sums; /* NULL until the first request for digests */
};

struct service_group {            /* what the service keeps of a group */
	struct index_set indexes; /* as of the newest proposed state, if indexes_known (indexes_of) */
	uint64_t indexes_slot;    /* the slot that wrote them; 0: none that is still in flight */
	bool deleted;             /* as of the same state: indexes_deleted */
	bool closed;              /* and indexes_closed */
	bool indexes_known;
	struct index_stream *stream; /* owned (index_stream.h) */
	struct backfill backfill;
	struct attempt backfilling, checking_locks, sweeping_sessions;
	struct ttl ttl;
	struct horizon horizon; /* as of the newest proposed state, if horizon_known (horizon_of) */
	bool horizon_known;
	struct sweep sweep;
	struct tx_session_sweep sessions;
	struct caps caps;
	struct vector_cache *vectors; /* NULL: none of its rows are cached for searches */
	struct heat *heat;            /* heat.c's; NULL: the replica has had no work lately */
	uint64_t store_wait_until;    /* a split waits for the store until then; 0: none does */
};

static inline struct service *service_of(const struct node *n)
{
	return replica_owner(n);
}

static inline struct service_group *service_group(const struct group *g)
{
	return group_owner(g);
}

/*
 * The year 10000.  A message with a later time is refused: it would advance the group's clock, which never goes back.
 */
#define SERVICE_TIME_US_MAX 253402300800000000u

/* The limit that a request names, but at most max; 0 names none. */
static inline uint32_t service_limit(uint32_t wanted, uint32_t max)
{
	return wanted > 0 && wanted < max ? wanted : max;
}

/* --- service.c */
/*
 * Attempt a request now, without waiting for a split, and charge its time.  A handler whose read has missed returns
 * without any effect, and is called again later.
 */
void service_dispatch(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);
/* As metrics_add, for a request that may yet miss: the count is taken back if it does. */
void service_count(struct node *n, struct metrics_count *counter, uint64_t by);
enum result service_met_damage(struct node *n, struct attempt *a); /* ends a; returns the refusal of its request */
unsigned service_answer_type(unsigned request);                    /* of the message that answers one of this type */
/* The group that a request is for.  NULL: it cannot serve the request, and this has refused it. */
struct group *service_route(struct node *n, uint64_t conn, uint64_t rid, unsigned type, uint64_t id, uint64_t table,
                            uint32_t schema);
/* g will serve the client's request that is being dispatched: its time is heat of g, in this part. */
void service_admit(struct node *n, struct group *g, enum heat_part part);
/*
 * May the group take a write now?  If not, this refuses it.  changes: its list of op, or for global_told of global_row.
 * A full disk takes it if none of them stores an item.
 */
bool service_may_write(struct node *n, struct group *g, uint64_t conn, uint64_t rid, unsigned type,
                       struct bytes changes);
/*
 * The same for a get or a scan.  *consistent: an enum msg_read; afterwards 1 for a strongly consistent read, and 0 for
 * others.
 */
bool service_may_read(struct node *n, struct group *g, uint64_t conn, uint64_t rid, unsigned type, uint8_t *consistent);

/* --- exec.c */
struct effect {               /* the result of one op on one image */
	bool changes;         /* the row must be written */
	struct bytes image;   /* n = 0: delete */
	uint8_t reason;       /* INVALID: enum msg_reason */
	struct buf made, why; /* memory for an update's new image, and for an error text */
};
/* Is op well-formed, for a table with these indexes? */
bool exec_check_op(const struct msg_op *op, const struct index_set *set);
/* Apply op to old, in a table with these indexes.  If the result is INVALID, *text says why; it may point into e. */
enum result exec_effect(const struct msg_op *op, const struct image *old, const struct index_set *set, struct effect *e,
                        struct bytes *text);
bool exec_grows(const struct effect *e, const struct image *old); /* the item is new, or larger */
void exec_effect_fini(struct effect *e);
/* The group's size, for item collection metrics (messages.def, group_bytes); 0 without local indexes. */
uint64_t exec_group_bytes(const struct group *g, const struct index_set *set);
void exec_get(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);
void exec_write(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);

/* --- collection.c */
/* Has the item collection of this key reached its size limit?  Only in a table with local indexes. */
bool collection_is_full(struct node *n, struct group *g, const struct index_set *set, struct bytes key);

/* --- scan.c */
/*
 * Does a request for these keys (messages.def, scan) reach beyond the group's range, because the router has not heard
 * of a split?  It would continue after the old end, and miss the child's items.  *key: a key that has moved.
 */
bool scan_is_outdated(struct group *g, struct bytes from, struct bytes to, bool reverse, struct bytes *key);
void scan_run(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);

/* --- archive.c */
void archive_read(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);
void archive_advance(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);

/* --- stream.c */
void stream_read(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);

/* --- scrub.c */
void scrub_barrier(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);
void scrub_read(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);

/* --- tx.c, tx_prepare.c, tx_commit.c, tx_recover.c */
void tx_prepare(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);
void tx_finish(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);
void tx_commit(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);
void tx_inquire(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);
void tx_get(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);
uint64_t tx_oldest_lock(struct node *n, struct group *g); /* time of the oldest chosen lock; UINT64_MAX: none */
void tx_ask(struct node *n, struct bytes body);
void tx_told(struct node *n, struct bytes body);
void tx_tick(struct node *n, struct group *g); /* query the ledger about old locks */

/* --- split_request.c */
void split_request_run(struct node *n, uint64_t conn, uint64_t rid, struct bytes body); /* MSG_group_split */
/* Park the request if it should wait for a split or a new group.  True: split_request_flush will carry it out. */
bool split_request_parks(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);
void split_request_flush(struct node *n);
void split_request_fini(struct service *s);

/* --- control.c */
void control_request(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);

#endif
