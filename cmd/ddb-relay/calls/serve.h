/* serve: answers the region_calls of peers, and the region_passes of routers and tools. */
#ifndef RELAY_CALLS_SERVE_H
#define RELAY_CALLS_SERVE_H

#include "calls/local.h"
#include "calls/peers.h"

struct serve { /* zeroed but for `local` and `peers`, it is empty */
	struct local *local;
	struct peers *peers;
	LIST_HEAD(, serve_call) open;
	size_t requests, bytes; /* in the open calls */
	bool closed;            /* set by the owner: refuse new calls */
	struct metrics_count served, refused;
};

void serve_request(struct serve *s, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);
bool serve_is_idle(const struct serve *s);
void serve_cancel(struct serve *s); /* the open calls get no answer; those with a peer end with call_end_all */

#endif
