/*
 * node: the core of ddb-node: this node's replicas (replica/) and the requests that they serve (service/).
 * Source: cmd/ddb-node/DESIGN.
 * Does not: know sockets, threads, files or clocks.  It runs over struct node_env, struct wal_io and struct store,
 * which the program (host.c) or the simulator (t/sim) supplies.  Everything runs on one event loop; each call passes
 * the time.
 *
 * A turn is one iteration of that loop: any number of node_message, node_request, node_written, store events and
 * node_tick; then node_flush.
 */
#ifndef NODE_NODE_H
#define NODE_NODE_H

#include "replica/replica.h"
#include "service/service.h"

struct node_options {
	struct replica_options replica;
	struct service_options service;
};
void node_options_default(struct node_options *o);

/*
 * Recover from the log and the stores.  A node whose log is empty has no groups.
 *   lost  set if the log has lost records of unknown groups: the node must not go on under this incarnation
 * Returns NULL after saying why.  The store's events must be wired to node_store_events before anything is submitted.
 */
struct node *node_new(const struct node_env *env, const struct node_options *options, const struct wal_io *io,
                      const struct wal_options *wal, const struct store *store, uint64_t now, bool *lost);
void node_free(struct node *n);
struct store_events node_store_events(struct node *n);

void node_message(struct node *n, unsigned type, struct bytes body, uint64_t now); /* from another node */
void node_request(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body, uint64_t now);
void node_written(struct node *n, uint64_t now); /* after wal_written: more of the log is durable */
void node_tick(struct node *n, uint64_t now);    /* does nothing before node_tick_at */
uint64_t node_tick_at(const struct node *n);     /* any event may make it earlier */
void node_flush(struct node *n, uint64_t now);   /* end of a turn */

/*
 * Fair queueing (cmd/ddb-node/DESIGN).  Requests are queued when those of a turn have taken long by the stopwatch, and
 * node_flush serves some of them.  While any are queued, the host begins the next turn without waiting for an event.
 */
size_t node_queued(const struct node *n);
/* As node_request, for one that yields to the requests of clients.  It is queued even by an idle node. */
void node_background_request(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body,
                             uint64_t now);
void node_flush_early(struct node *n, uint64_t now); /* as node_flush, but it serves nothing, and the turn goes on */

/*
 * Pressure and heat (service/heat.h).  The core reads the stopwatch at the end of each request and of each message for
 * a replica; a simulated one returns a time that is later by the cost.  The host passes its totals with each tick.
 * Without these calls a node reports no pressure and no heat.
 */
void node_set_stopwatch(struct node *n, uint64_t (*now)(void *ctx), void *ctx);
void node_measure(struct node *n, const struct pressure_totals *totals, uint64_t now);

/*
 * On SIGTERM: transfer leaderships, release leases, write the clean mark.  node_free may follow once node_stopped is
 * true.
 */
void node_stop(struct node *n, uint64_t now);
bool node_stopped(const struct node *n);

/* Make a group without being asked by autoadmin: the catalogue, at the first start of a cluster. */
int node_bootstrap(struct node *n, const struct msg_group_create *m, uint64_t now);
void node_record_start(struct node *n, uint64_t now); /* append a record to the log, also if the node has no group */

#endif
