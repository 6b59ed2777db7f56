/* router: the state of ddb-router that all requests share. */
#ifndef ROUTER_ROUTE_ROUTER_H
#define ROUTER_ROUTE_ROUTER_H

#include <uv.h>

#include "base/metrics.h"
#include "data/key.h"
#include "http/http.h"
#include "http/origin_check.h"
#include "net/net.h"
#include "proto/result.h"
#include "proto/throughput_limits.h"

#define ROUTER_NODES_MAX 256
#define ROUTER_TABLES_MAX 65536     /* in the cache: as many as a cluster may have */
#define ROUTER_PARTITIONS_ASKED 128 /* partitions fetched with a table that is not cached */
#define ROUTER_DEADLINE_MS 10000    /* of a user's request, retries included */
/* of items that wait for the rest of their answer, all requests together */
#define ROUTER_HELD_BYTES_MAX ((size_t)256 << 20)

struct api;
struct hot_keys;
struct op_stream_queue;
struct op_stream_tails;
struct route_table;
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

#endif
