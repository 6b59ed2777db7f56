/*
 * spots: which keys and partitions of a table the requests of the last seconds were for.  Routers count them.
 */
#ifndef DDB_SPOTS_H
#define DDB_SPOTS_H

#include "cluster/ask.h"

struct spot {                                            /* a key, or a partition, of all routers */
	struct bytes key;                                /* points into an answer; empty: a partition */
	uint64_t group, reads, writes;                   /* thousandths a second */
};

struct spots {                                           /* zeroed is empty */
	struct spot *key, *group;                        /* hottest first */
	size_t keys, groups;
	uint64_t all;                                    /* requests of all partitions, in thousandths a second */
	struct ask *ask;                                 /* of each router: answered */
	size_t asks;
};

/* Asks all routers.  False: none has answered. */
bool spots_ask(struct spots *s, struct asker *a, const char *home, const struct cluster *c, uint64_t table, unsigned wait_ms);
void spots_fini(struct spots *s);

static inline uint64_t spots_heat(const struct spot *s)
{
	return s->reads + s->writes;
}

#endif
