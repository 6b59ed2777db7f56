/*
 * gac: answers messages from the shares of routers (shares.h).
 * Routers ask (shares_ask), tools and autoadmin read (limits_ask).  A connection that sends a message of another role
 * is dropped.
 * Does not: listen, decide who gets what.
 */
#ifndef GAC_GAC_H
#define GAC_GAC_H

#include "base/metrics.h"
#include "net/net.h"
#include "shares.h"

struct gac {
	struct net *net;
	struct shares *shares;
	uv_timer_t sweep;
	struct metrics_count asked, refused; /* by routers; requests that they have refused */
};

/* also makes n answer requests for metrics with those of g */
void gac_init(struct gac *g, uv_loop_t *loop, struct net *n);
void gac_stop(struct gac *g); /* before the loop ends */
void gac_fini(struct gac *g);
/* A handler for net_listen; arg is the struct gac. */
void gac_handle(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body);

#endif
