/*
 * memds: answers messages from the routing map (map.h).
 * Routers and tools ask (lookup).  Autoadmin sends tables and nodes (map_table, map_nodes, map_complete, each answered
 * by map_ack).  Nodes send who leads (map_push).  Another memds copies the map when it starts
 * (map_read; fill.h), and compares it with its own later (map_compare; agree.h).  A connection that sends a message of
 * another role is dropped.
 * Does not: listen, keep anything on disk.
 */
#ifndef MEMDS_MEMDS_H
#define MEMDS_MEMDS_H

#include "base/metrics.h"
#include "map.h"
#include "net/net.h"

struct memds {
	struct net *net;
	struct map *map;
	uint64_t turned_away;                          /* the last epoch that was logged as refused */
	struct metrics_count found, absent, not_ready; /* lookups, by answer */
	struct metrics_count said, fenced, pushed, learned;
};

void memds_init(struct memds *m, struct net *n); /* also makes n answer requests for metrics with those of m */
void memds_fini(struct memds *m);
/* A handler for net_listen; arg is the struct memds. */
void memds_handle(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body);

#endif
