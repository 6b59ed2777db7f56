/*
 * gac: the message handler of ddb-gac (global admission control).
 * Routers send shares_ask; tools and autoadmin send limits_ask.  A connection that sends a message of another role is
 * dropped.
 * Does not: listen, or compute the shares (shares.h does).
 */
#ifndef GAC_GAC_H
#define GAC_GAC_H

#include "base/metrics.h"
#include "net/net.h"
#include "shares.h"

struct gac {
	struct net *net;
	struct shares *shares;
	uv_timer_t expiry;
	struct metrics_count asked, refused; /* usage reports from routers; requests that the routers have throttled */
};

/* also registers the metrics of g with n */
void gac_init(struct gac *g, uv_loop_t *loop, struct net *n);
void gac_stop(struct gac *g); /* call it before the loop ends */
void gac_fini(struct gac *g);
/* A handler for net_listen; arg is the struct gac. */
void gac_handle(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body);

#endif
