/* map: the relay's cache of its region's routing map, which it gets from memds. */
#ifndef RELAY_CALLS_MAP_H
#define RELAY_CALLS_MAP_H

#include <uthash.h>

#include "calls/call.h"
#include "proto/paxos.h"

struct map_part {
	struct bytes low, high; /* owned; high.n = 0: to the end */
	uint64_t group;
	uint64_t born;   /* as global_ask.born */
	uint32_t leader; /* the member to ask first */
	size_t nmembers;
	uint32_t member[PX_MEMBERS_MAX]; /* the storage replicas; at least one */
};

struct map_table {
	UT_hash_handle hh;
	struct map *map;
	struct bytes name, definition; /* owned; the definition is empty if there is no such table */
	uint64_t id, version;
	uint64_t joined;       /* of this region's replica; 0: the table is not global */
	struct map_part *part; /* ascending; may have gaps */
	size_t nparts;
	uint64_t asking;    /* the number of the lookup under way; 0: none is */
	uint64_t confirmed; /* the number of the last one that memds has answered */
	uint64_t used_at;
};

struct map { /* zeroed but for `calls`, it is empty */
	struct call_table *calls;
	struct map_table *tables;
	struct bytes nodes; /* owned: a list of node */
	uint64_t nodes_version;
	uint64_t lookups; /* how many have begun */
	uint64_t evict_at;
};

void map_fini(struct map *m); /* after all calls have ended */

/* The entry of this name, which is made if need be.  It is valid until the next map_evict. */
struct map_table *map_table(struct map *m, struct bytes name);
struct map_part *map_part(const struct map_table *t, struct bytes key); /* NULL: not in the cache */
struct bytes map_addr(const struct map *m, uint32_t incarnation);       /* empty: no such node */

/* Ask memds for the table and its partitions from this key on, unless a lookup is under way. */
void map_refresh(struct map_table *t, struct bytes key);
void map_learn(struct map_part *p, struct bytes partition); /* the leader, from a node's answer */
void map_pass_over(struct map_part *p, uint32_t member);    /* that member was of no use: ask the next one */
void map_evict(struct map *m);                              /* forget the tables that are not in use */

#endif
