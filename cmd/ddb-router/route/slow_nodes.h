/*
 * slow_nodes: keeps eventually consistent reads away from replicas that answer late.  latency.h decides.  A node that
 * gets no reads is probed with gets of the router's own, so that no client pays for finding out that it has recovered.
 */
#ifndef ROUTER_ROUTE_SLOW_NODES_H
#define ROUTER_ROUTE_SLOW_NODES_H

#include "route/route.h"

/* It is the turn of this replica of p: should it get the read?  margin_us: as for latency_takes_turn */
bool slow_nodes_takes_turn(struct router *r, const struct route_table *t, const struct route_part *p, uint32_t replica,
                           uint64_t margin_us, uint64_t now_ms);
/* `wanted` if it takes its turn, else the next member of p that does. */
uint32_t slow_nodes_choose(struct router *r, const struct route_table *t, const struct route_part *p, uint32_t wanted,
                           uint64_t margin_us);
/* Probe those members of p that need it.  For reads whose own duration says nothing about a node. */
void slow_nodes_probe(struct router *r, const struct route_table *t, const struct route_part *p, uint64_t now_ms);

/* A read was sent to the replica, and has ended. */
void slow_nodes_sent(struct router *r, uint32_t replica, uint64_t now_ms);
void slow_nodes_ended(struct router *r, uint32_t replica, uint64_t sent_ms);

#endif
