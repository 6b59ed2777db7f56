/*
 * peer_check: tests the way to another region with a call through this host's relay.  The call shows that the URL, the
 * certificate and the key are right, and that the peer knows this region.
 * Does not: log, retry.
 */
#ifndef ADMIN_HEALTH_PEER_CHECK_H
#define ADMIN_HEALTH_PEER_CHECK_H

#include "calls/rpc.h"

struct peer_check { /* zeroed: not asked */
	bool asked;
	char *why;     /* what failed, and what to do; NULL: the peer has answered */
	bool stranger; /* the peer has accepted the key, but does not list this region as its peer */
};

void peer_check_start(struct rpc *l, const char *region, struct peer_check *out); /* *out is set after rpc_wait */
void peer_check_run(struct rpc *l, const char *region, struct peer_check *out);   /* waits, and replaces *out */
void peer_check_fini(struct peer_check *c);

#endif
