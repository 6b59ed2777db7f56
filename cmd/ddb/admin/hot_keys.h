/*
 * hot_keys: which keys and partitions of a table the requests of the last seconds were for.  Routers count them.
 */
#ifndef DDB_ADMIN_HOT_KEYS_H
#define DDB_ADMIN_HOT_KEYS_H

#include "cluster/rpc_fanout.h"

struct spot {                          /* a key, or a partition, of all routers */
	struct bytes key;              /* points into an answer; empty: a partition */
	uint64_t group, reads, writes; /* thousandths a second */
};

struct hot_keys {                 /* zeroed is empty */
	struct spot *key, *group; /* hottest first */
	size_t keys, groups;
	uint64_t all;           /* requests of all partitions, in thousandths a second */
	struct rpc_fanout *ask; /* of each router: answered */
	size_t asks;
};

/* Asks all routers.  False: none has answered. */
bool hot_keys_ask(struct hot_keys *s, struct rpc_fanout_pool *a, const char *home, const struct cluster *c,
                  uint64_t table, unsigned wait_ms);
void hot_keys_fini(struct hot_keys *s);

static inline uint64_t hot_keys_heat(const struct spot *s)
{
	return s->reads + s->writes;
}

#endif
