/* router: the state of ddb-router that all requests share. */
#ifndef ROUTER_ROUTE_ROUTER_H
#define ROUTER_ROUTE_ROUTER_H

#include <sys/queue.h>
#include <uv.h>

#include "base/metrics.h"
#include "home/cluster.h"
#include "data/key.h"
#include "http/http.h"
#include "http/origin_check.h"
#include "net/net.h"
#include "proto/result.h"
#include "proto/throughput_limits.h"
#include "route/latency.h"
#include "route/ledger_clock.h"
#include "route/outcomes.h"

#define ROUTER_TABLES_MAX 65536     /* in the cache: as many as a cluster may have */
#define ROUTER_PARTITIONS_ASKED 128 /* partitions fetched with a table that is not cached */
#define ROUTER_DEADLINE_MS 10000    /* of a user's request, retries included */

struct api;
struct api_queue;
struct audit;
struct budget;
struct call_window;
struct hot_keys;
struct inject;
struct op_stream_queue;
struct op_stream_tails;
struct port_share_board;
struct principals;
struct route_table;
struct seed;
struct throttle;
struct trace_ring;

struct router_metrics {
	struct metrics_count requests, lookups, lookups_missed, misroutes, retries, unknown, hung, queued, avoided;
	struct metrics_count held, held_refused; /* writes that have waited for the window of a node */
	struct metrics_count memory_delayed, memory_shortened, memory_refused;
	struct metrics_count tx_committed, tx_cancelled, tx_repeated;
	struct metrics_count unused_definitions; /* of attributes, which --like-local has ignored */
};

struct route_node {
	uint32_t incarnation;
	char *addr;
	struct net_peer *peer;
	uint64_t zone; /* a hash of the zone's name */
	struct latency latency;
	uint64_t down_ms; /* since when it is known to be unreachable (ready_check.h); 0: it is not */
};

enum router_sharing {
	ROUTER_SHARED,        /* tables have no namespace */
	ROUTER_ISOLATED,      /* each access key and region has its own */
	ROUTER_ONE_NAMESPACE, /* the cluster isolates, but this router gives all requests the same one */
};

struct router {
	uv_loop_t *loop;
	struct net *net;
	struct net_peer *memds, *autoadmin, *archive;
	struct net_peer *relay; /* this host's ddb-relay; NULL until the cluster has had a peer */
	/*
	 * the cluster file as it is now, for cluster_peer() and peers_n.  Its contents change between turns of the loop
	 */
	const struct cluster *peers;
	bool no_archive;                /* the cluster has no archive, so `ddb up` starts no agent */
	struct route_table *tables;     /* the cache, by name */
	struct port_share_board *board; /* shared with the other routers of the port; NULL: there are none */
	struct route_node node[CLUSTER_NODES_MAX];
	size_t nnodes;
	uint64_t nodes_version;
	struct call_window *windows; /* route/call_window.h */
	uint64_t doubt_ms;           /* since when memds has said that its map may be out of date; 0: it does not */
	LIST_HEAD(, lookup) paused_lookups;
	unsigned wide_lookups; /* in flight, for ROUTER_PARTITIONS_ASKED partitions */
	unsigned retrying;     /* calls and lookups that pause before their next attempt */
	bool stopped;          /* by route_stop */
	uint32_t round_robin;  /* a counter for choosing replicas */
	bool ignores_latency;  /* that choice does not depend on time, for tests */
	struct outcomes outcomes;
	struct key_hasher *hasher;
	const char *region, *account;
	struct origin_check origin_check; /* --any-key, and its related options */
	enum router_sharing sharing;
	struct throughput_limits limits;
	uint64_t ttl_change_ms;            /* the time to live of a table changes at most this often */
	size_t held_bytes;                 /* of items that wait for the rest of their answer (budget/budget.h) */
	unsigned tx_behind;                /* answered transactions whose row in the ledger is not marked as done yet */
	void (*tx_idle)(struct router *r); /* called when tx_behind becomes 0; may be NULL */
	struct op_tx **tx_gathered;        /* those of them whose marks wait for the next write (op_tx_done.c) */
	size_t tx_gathered_n;
	struct buf tx_absent;   /* the compiled condition that the ledger lacks a row (op_tx_ledger.c) */
	struct buf tx_sessions; /* the last attempts' ids of the idle sessions (op_tx_one_phase.c) */
	struct ledger_clock ledger_clock;
	struct router_metrics metrics;
	struct audit *audit;             /* NULL: there is no audit log */
	bool audit_all;                  /* it gets every request */
	struct throttle *throttle;       /* NULL: no throttling */
	struct inject *inject;           /* faults on demand; NULL: none was ever added */
	struct seed *seed;               /* NULL: namespaces get no seed */
	struct hot_keys *hot_keys;       /* NULL: not counted */
	struct trace_ring *trace;        /* NULL: nobody traces */
	struct op_stream_tails *tails;   /* cached records of streams; NULL: no cache */
	struct op_stream_queue *readers; /* admission control for streams; NULL: no limit */
	struct budget *budget;           /* the memory of answers; NULL: only held_bytes has a limit */
	struct api_queue *queue;         /* fair queueing; NULL: requests begin as they arrive */
	struct principals *principals;   /* the users, roles and keys of the catalogue */
	struct api *api;                 /* opaque outside api/ */
};

#endif
