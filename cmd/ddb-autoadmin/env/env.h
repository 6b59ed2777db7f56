/* env: what a host supplies to the core (core.h): functions for all I/O, and the settings. */
#ifndef AUTOADMIN_ENV_H
#define AUTOADMIN_ENV_H

#include "home/cluster.h"
#include "proto/throughput_limits.h"

#define CORE_STREAM_MS_MAX (24u * 3600000) /* a stream can be read for this long after it has ended */

enum core_peer_kind { CORE_NODE, CORE_MEMDS, CORE_GAC };

enum core_outcome {
	CORE_ANSWERED,
	CORE_UNSENT, /* the request never left: it was certainly not carried out */
	CORE_LOST,   /* the connection broke or the deadline passed: it may have been carried out */
};

/* What the host does for the core.  Strings and bodies are valid only during the call. */
struct core_env {
	void *ctx;
	/*
	 * Connect to one of n addresses, and reconnect until hangup.  Tell every change with core_peer_up and
	 * core_peer_down.  The core numbers its peers from 1 and uses no number twice.  False: the address is
	 * malformed.
	 */
	bool (*dial)(void *ctx, uint32_t peer, enum core_peer_kind kind, char *const *addrs, size_t n);
	void (*hangup)(void *ctx, uint32_t peer); /* calls that are outstanding must still be ended */
	/*
	 * Send a request to a peer that is up.  Requests to one peer arrive in order.  The host ends the call with one
	 * core_answer, at deadline_ms at the latest.  False: nothing was sent, and no core_answer follows.
	 */
	bool (*call)(void *ctx, uint32_t peer, uint64_t call, unsigned type, struct bytes body, uint64_t deadline_ms);
	/* Answer a core_request; dropped if the connection is gone. */
	void (*reply)(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);
	uint64_t (*wall_us)(void *ctx); /* since 1970; may jump.  For timestamps and the retention of streams */
	/* CPU time used so far: the core spaces out work that is expensive.  A constant makes all work free. */
	uint64_t (*cpu_ms)(void *ctx);
	/* memds has a newer list of the nodes with tls: addresses (list of msg_node); keep it for the next start. */
	void (*nodes_discovered)(void *ctx, struct bytes nodes);
};

struct core_options {
	/* The cluster file: id, region, nodes, memds and gac are used.  It must outlive the core, as must home. */
	const struct cluster *cluster;
	const char *home; /* relative unix: addresses are below it */
	/* Names this autoadmin in the lease.  A restarted one with the same number need not wait for its old lease. */
	uint64_t owner;
	uint64_t lease_ms;
	uint64_t await_ms;     /* the answer to a change of a table waits at most this long for the table to be ready */
	uint64_t replace_ms;   /* a node that is down for longer is given up; 0: never */
	uint64_t split_bytes;  /* larger partitions are split; 0: never */
	uint64_t split_hot_ms; /* partitions that are hot for this long are split; 0: never */
	uint64_t minute_ms;    /* of auto scaling; at least a second */
	uint64_t stream_ms;    /* the stream of a deleted table can be read for this long */
	uint32_t page;         /* groups in one status of a node, and partitions of the map on their way to a memds */
	bool one_partition;    /* new tables and indexes have one partition, whatever their throughput */
	bool keeps_level;      /* in a catalogue that this core creates, the format level never rises automatically */
	struct throughput_limits figures;
};

#endif
