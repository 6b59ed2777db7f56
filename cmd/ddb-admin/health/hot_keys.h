/* hot_keys: the recent request rates of a table's hot keys and partitions, summed over all routers. */
#ifndef ADMIN_HEALTH_HOT_KEYS_H
#define ADMIN_HEALTH_HOT_KEYS_H

#include "calls/rpc_fanout.h"

#define HOT_KEYS_ALL 0 /* in place of a table's id: asks which tables have requests */

struct hot_keys_entry {                /* a key or a partition */
	struct bytes key;              /* points into an answer; empty: a partition */
	uint64_t group, reads, writes; /* reads, writes: in thousandths of a request a second */
};

struct hot_keys {                           /* zeroed is empty */
	struct hot_keys_entry *key, *group; /* hottest first */
	struct msg_hot_table *table;        /* only for HOT_KEYS_ALL, in no order */
	size_t keys, groups, tables;
	uint64_t all;           /* requests of all partitions, in thousandths a second */
	struct rpc_fanout *ask; /* one for each router; `answered` is false if its counts are missing */
	size_t asks;
};

/* Asks all routers.  False: none has answered. */
bool hot_keys_ask(struct hot_keys *s, struct rpc_fanout_pool *a, const char *home, const struct cluster *c,
                  uint64_t table, unsigned wait_ms);
void hot_keys_fini(struct hot_keys *s);
const char *hot_keys_advice(const struct hot_keys *s, const struct hot_keys_entry *key); /* NULL: it is not hot */

static inline uint64_t hot_keys_requests(const struct hot_keys_entry *s)
{
	return s->reads + s->writes;
}

#endif
