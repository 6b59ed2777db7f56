/*
 * local: carries a region_request to where it belongs in this region: to autoadmin, or to the leader of the key.
 * Requests to nodes are all idempotent, so they are repeated for about a second, also if their outcome is unknown.
 */
#ifndef RELAY_CALLS_LOCAL_H
#define RELAY_CALLS_LOCAL_H

#include <sys/queue.h>

#include "calls/ask.h"
#include "calls/routes.h"

struct local {
	struct call_table *calls;
	struct routes routes;
	TAILQ_HEAD(, local_request) waiting; /* for their next attempt */
	uint64_t due;                        /* of the next local_flush; UINT64_MAX: nothing waits */
};

void local_init(struct local *l, struct call_table *calls);
void local_fini(struct local *l); /* after all asks were cancelled, and all calls have ended */

void local_ask(struct local *l, struct ask *a, const struct msg_region_request *m); /* copies m */
void local_flush(struct local *l);

#endif
