/*
 * service: the requests that a node serves: reads, writes, transactions, indexes, streams, time to live, global
 * tables, and the commands of ddb-autoadmin.  Source: cmd/ddb-node/service/DESIGN.
 * Does not: replicate or store anything (replica/), do I/O, read a clock.
 */
#ifndef NODE_SERVICE_SERVICE_H
#define NODE_SERVICE_SERVICE_H

#include "base/metrics.h"
#include "replica/replica.h"
#include "service/heat.h"
#include "service/vector/vector_kernel.h"

struct service_options {
	uint64_t hold_us; /* a write that backpressure has held for so long is refused; 5 s */
	uint64_t lock_us; /* the ledger is queried about locks older than this; 2 s */
	/* least interval between two passes over a group for expired items, or for tombstones; 10 s */
	uint64_t ttl_pass_us;
	uint32_t ttl_rows;  /* rows read in one slice of a pass; 64 */
	uint32_t ttl_bytes; /* bytes in a slice; the last row may exceed it; 256 KB */
	/* in a group with more rows, a pass that deletes little is followed by a pause; 50,000 */
	uint64_t ttl_small_rows;
	/* pause after a batch for global indexes that has index_batch_rows or more; 10 ms */
	uint64_t index_batch_us;
	uint32_t index_batch_rows; /* a smaller batch is followed by a shorter pause; 16 */
	uint64_t index_lag_max_us; /* a group refuses writes while an index lags by more; 10 s */
	/* size limit of an item collection, in a table with local indexes; 10 GB */
	uint64_t collection_bytes;
	uint32_t backfill_rows;  /* rows read in one slice of a backfill; 200 */
	uint32_t backfill_bytes; /* bytes in a slice; the last row may exceed it; 256 KB */
	uint64_t ahead_us_max;   /* a peer's write waits while it is further ahead of the wall clock; 10 s */
	uint64_t vector_bytes;   /* of the cache for vector searches; 256 MB */
	const struct vector_kernel *vector_kernel; /* the fastest one */
};
void service_options_default(struct service_options *o);

struct service_metrics {
	struct metrics_count gets, writes, scans, expired, tx_prepared, tx_committed, tx_cancelled, tx_conflicts,
		tx_recovered, tx_one_phase, index_changes, index_gaps;
	struct metrics_count throttled[2];                     /* reads, writes */
	struct metrics_count index_throttled;                  /* writes refused at the cap of an index partition */
	struct metrics_count queued[2];                        /* requests of clients, background requests */
	struct metrics_count expiry_yielded, backfill_yielded; /* slices that were due, and were put off */
	struct metrics_count replicated, obsolete, swept;      /* rows of peers, applied and not; tombstones */
	struct metrics_count expiry_rows;                      /* read in search of expired items */
	struct metrics_count pauses;                           /* of scans, among rows that they do not want */
	struct metrics_count searches;
	struct metrics_count disk_waited, disk_refused; /* requests that have missed; those refused for the wait */
	struct metrics_count vector_read[2]; /* bytes of records that they have read: from the store, from the cache */
	struct metrics_count vector_unkept;  /* those from the store for which the cache had no room */
	struct metrics_count held, held_refused; /* writes, by backpressure */
	struct metrics_hist index_lag_us, split_pause_us, held_us;
};

struct service *service_new(const struct service_options *o);
void service_free(struct service *s);
/* Pass these to replica_new, with the service as the owner. */
extern const struct replica_events service_events;
struct service_metrics *service_metrics(struct node *n);
void service_limit_vectors(struct node *n, uint64_t bytes); /* changes service_options.vector_bytes */
uint64_t service_vector_bytes(const struct node *n);        /* in the cache for vector searches */
/*
 * While the event loop is saturated, partitions get no bursts beyond their caps (caps.h), and background work yields.
 */
void service_set_busy(struct node *n, bool busy);

/* Serve a request now, or queue it.  background: it yields to the requests of clients. */
void service_request(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body, bool background);
void service_serve_queued(struct node *n);             /* once a turn: as many requests as the turn has time for */
size_t service_queued(const struct node *n);           /* vector searches in progress count, too */
size_t service_waiting_for_disk(const struct node *n); /* requests, searches included */
/* Handle a message from another node.  False: its type is not for service/. */
bool service_message(struct node *n, unsigned type, struct bytes body);
void service_tick(struct node *n); /* the node's part of a tick, once a round */
void service_tick_group(struct node *n, struct group *g);
bool service_rests(struct node *n, struct group *g);       /* it may sleep until an event comes */
bool service_waits(const struct node *n);                  /* some request waits for a timeout */
void service_flush_group(struct node *n, struct group *g); /* at the end of a turn that has changed it */
void service_flush(struct node *n);                        /* at the end of a turn, before the groups */

#endif
