/*
 * memds: the message handler of ddb-memds, the in-memory store of the routing map (map.h).
 *   routers, tools   lookup
 *   autoadmin        map_table, map_nodes, map_complete; each is answered by map_ack
 *   nodes            map_push, with the leaders and members of their groups
 *   another memds    map_read (bootstrap.h), map_compare (anti_entropy.h)
 * A connection that sends a message of another role is dropped.
 * Does not: listen, store anything on disk.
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

void memds_init(struct memds *m, struct net *n); /* also registers the metrics of m with n */
void memds_fini(struct memds *m);
/* A handler for net_listen; arg is the struct memds. */
void memds_handle(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body);

#endif
