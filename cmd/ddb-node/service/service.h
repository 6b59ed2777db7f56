/*
 * service: what clients and ddb-autoadmin ask of a node: reads, writes, transactions, indexes, time to live, groups.
 * Source: DESIGN, Transactions, Indexes and D14.
 * Does not: replicate or store anything (replica/), do I/O, read a clock.
 */
#ifndef NODE_SERVICE_SERVICE_H
#define NODE_SERVICE_SERVICE_H

#include "base/metrics.h"
#include "proto/format_level.h"
#include "replica/replica.h"

struct service_options {
	uint32_t level;   /* of the cluster (level.h) */
	uint64_t lock_us; /* what a transaction has held for longer is asked about; 2 s */
	/* a pass over a group's items in search of expired ones begins at most that often; 10 s */
	uint64_t ttl_pass_us;
	uint32_t ttl_rows;  /* looked at in one slice of a pass; 64 */
	uint32_t ttl_bytes; /* and no more than these and one row; 256 KB */
	/* between two batches of changes for global indexes, if the first has index_batch_rows; 10 ms */
	uint64_t index_batch_us;
	uint32_t index_batch_rows; /* with fewer the next one waits less; 16 */
	uint64_t index_lag_max_us; /* a change that some index has not known for longer keeps new writes out; 10 s */
	/* most that the items of one partition key may have, if the table has local indexes; 10 GB */
	uint64_t collection_bytes;
	uint32_t backfill_rows;  /* of a group, looked at in one slice for a new global index; 200 */
	uint32_t backfill_bytes; /* and no more than these and one row; 256 KB */
};
void service_options_default(struct service_options *o);

struct service_metrics {
	struct metrics_count gets, writes, scans, expired, tx_prepared, tx_committed, tx_cancelled, tx_conflicts,
		tx_recovered, index_changes, index_gaps;
	struct metrics_count throttled[2];    /* reads, writes */
	struct metrics_count index_throttled; /* writes, because of a partition of an index */
	struct metrics_hist index_lag_us, split_pause_us;
};

struct service *service_new(const struct service_options *o);
void service_free(struct service *s);
/* With these, and the service as their owner, replicas are made (replica_new). */
extern const struct replica_events service_events;
struct service_metrics *service_metrics(struct node *n);
void service_raise_level(struct node *n, uint32_t level);
/* The node has hardly any time left, so partitions get no more than their caps (caps.h). */
void service_set_busy(struct node *n, bool busy);

void service_request(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);
/* from another node.  False: it is not for the service */
bool service_message(struct node *n, unsigned type, struct bytes body);
void service_tick(struct node *n); /* everything but the groups */
void service_tick_group(struct node *n, struct group *g);
bool service_rests(struct node *n, struct group *g);       /* nothing happens to it before an event */
bool service_waits(const struct node *n);                  /* some request waits for time to pass */
void service_flush_group(struct node *n, struct group *g); /* at the end of a turn that has changed it */
void service_flush(struct node *n);                        /* at the end of a turn, before the groups */

#endif
