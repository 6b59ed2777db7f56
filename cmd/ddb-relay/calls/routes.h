/* routes: the relay's cache of its region's routing map, which it gets from memds. */
#ifndef RELAY_CALLS_ROUTES_H
#define RELAY_CALLS_ROUTES_H

#include <uthash.h>

#include "calls/call.h"
#include "proto/route_list.h"

struct routes_table {
	UT_hash_handle hh;
	struct routes *routes;
	struct bytes name, definition; /* owned; the definition is empty if there is no such table */
	uint64_t id, version;
	uint64_t joined;         /* of this region's replica; 0: the table is not global */
	struct route_list parts; /* may have gaps; `leader` is the member to ask first */
	uint64_t asking;         /* the number of the lookup under way; 0: none is */
	uint64_t confirmed;      /* the number of the last one that memds has answered */
	uint64_t used_at;
};

struct routes { /* zeroed but for `calls`, it is empty */
	struct call_table *calls;
	struct routes_table *tables;
	struct bytes nodes; /* owned: a list of node */
	uint64_t nodes_version;
	uint64_t lookups; /* how many have begun */
	uint64_t evict_at;
};

void routes_fini(struct routes *m); /* after all calls have ended */

/* The entry of this name, which is made if need be.  It is valid until the next routes_evict. */
struct routes_table *routes_table(struct routes *m, struct bytes name);
struct route_part *routes_part(const struct routes_table *t, struct bytes key); /* NULL: not in the cache */

/* Ask memds for the table and its partitions from this key on, unless a lookup is under way. */
void routes_refresh(struct routes_table *t, struct bytes key);
void routes_learn(struct route_part *p, struct bytes partition); /* the leader, from a node's answer */
void routes_pass_over(struct route_part *p, uint32_t member);    /* that member was of no use: ask the next one */
void routes_evict(struct routes *m);                             /* forget the tables that are not in use */

#endif
