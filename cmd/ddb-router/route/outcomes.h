/*
 * outcomes: for which tables this router's calls to nodes have lately failed, for GET /ready.
 * A table fails if all its reads, or all its writes, have failed for OUTCOMES_FAILING_MS.  So a failover does not
 * count, nor does a broken partition beside others that are in use.  Tables whose ids collide displace each other.
 * Does not: do I/O, read a clock.
 */
#ifndef ROUTER_ROUTE_OUTCOMES_H
#define ROUTER_ROUTE_OUTCOMES_H

#include <stdint.h>

#define OUTCOMES_TABLES 64
#define OUTCOMES_FAILING_MS 3000
#define OUTCOMES_KEPT_MS 10000 /* after a table's last call */

struct outcomes { /* zeroed at first */
	struct outcomes_table {
		uint64_t id;
		struct outcomes_kind {
			uint64_t served_ms;
			uint64_t failing_ms,
				failed_ms; /* all calls have failed from then until then; 0: the last has not */
		} kind[2];                 /* reads, writes */
	} table[OUTCOMES_TABLES];
};

struct outcomes_count {
	unsigned used, failing; /* tables; the failing ones are among those used */
};

void outcomes_served(struct outcomes *o, uint64_t table, bool write, uint64_t now_ms);
void outcomes_failed(struct outcomes *o, uint64_t table, bool write, uint64_t began_ms, uint64_t now_ms);
struct outcomes_count outcomes_count(const struct outcomes *o, uint64_t now_ms);

/* Do most tables fail?  One alone does not count: it may be broken for all routers. */
static inline bool outcomes_are_bad(struct outcomes_count c)
{
	return c.failing > 1 && 2 * c.failing > c.used;
}

#endif
