/*
 * core: the control plane without I/O.  It elects the active autoadmin, keeps the catalogue, and decides where replicas
 * live.  Source: DESIGN in this folder.
 * Does not: know sockets, threads, files or clocks, or draw random numbers.  It runs over struct core_env, which the
 * program (host.c) and the simulator (t/sim) supply.  Any number of instances can live in one process.
 *
 * Order of a turn: any number of core_request, core_answer, core_peer_up, core_peer_down and core_tick; then
 * core_flush.  No function of the env may call into the core.
 *
 * Each call says what time it is, in milliseconds of a monotonic clock.  Every interval and deadline is measured on
 * that clock, so a host that wants the core to act ten times as fast gives it a clock that runs ten times as fast.
 */
#ifndef AUTOADMIN_CORE_H
#define AUTOADMIN_CORE_H

#include "env/env.h"

#define CORE_TICK_MS 50

struct autoadmin;

void core_options_default(struct core_options *o); /* all but cluster, home and owner */

/* Copies env and options, and dials the nodes, memds and gac. */
struct autoadmin *core_new(const struct core_env *env, const struct core_options *options, uint64_t now);
/* Between any two calls.  Only the members that are live settings may differ from those of core_new. */
void core_set_options(struct autoadmin *a, const struct core_options *options);
/* Before a stop: write the events that wait for their batch.  True: call it again later. */
bool core_drain(struct autoadmin *a, uint64_t now);
/* Refuse the changes that have not begun, so that their clients can ask another autoadmin.  core_free follows. */
void core_stop(struct autoadmin *a, uint64_t now);
/* Between any two calls.  Sends nothing and hangs nothing up; the host forgets the peers and outstanding calls. */
void core_free(struct autoadmin *a);

struct core_client {
	uint64_t conn;   /* for reply */
	bool is_node;    /* only nodes may send MSG_join */
	uint32_t number; /* of the node, as its certificate says; 0: it has shown none */
};

/* MSG_admin or MSG_join.  Returns NULL, or why the connection is to be dropped. */
const char *core_request(struct autoadmin *a, const struct core_client *from, uint64_t rid, unsigned type,
                         struct bytes body, uint64_t now);
/*
 * End a call.  type and body are those of the answer, else 0 and empty.  When a connection breaks, core_peer_down comes
 * first.  A call that has already ended is ignored.
 */
void core_answer(struct autoadmin *a, uint64_t call, enum core_outcome outcome, unsigned type, struct bytes body,
                 uint64_t now);
/* incarnation: of a node, else 0.  version: of the protocol that the connection speaks. */
void core_peer_up(struct autoadmin *a, uint32_t peer, uint32_t incarnation, unsigned version, uint64_t now);
void core_peer_down(struct autoadmin *a, uint32_t peer, uint64_t now);
/* The cluster file has changed: take its nodes, memds and gac.  c is not kept. */
void core_follow(struct autoadmin *a, const struct cluster *c, uint64_t now);

void core_tick(struct autoadmin *a, uint64_t now);  /* does nothing before core_tick_at */
uint64_t core_tick_at(const struct autoadmin *a);   /* at most CORE_TICK_MS away; any event may make it earlier */
void core_flush(struct autoadmin *a, uint64_t now); /* end of a turn: act on what the turn's events have changed */

/* The epoch of the lease, if this autoadmin holds it at `now` and has read the catalogue; else 0. */
uint64_t core_epoch(const struct autoadmin *a, uint64_t now);
void core_metrics(struct autoadmin *a, struct buf *out, uint64_t now);

#endif
