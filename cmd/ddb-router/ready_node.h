/*
 * ready_node: is the node of this router's host fit for the next host to be stopped?  Only a host that was made by
 * `ddb init` or `ddb join` has a node in this sense.  autoadmin judges (cmd/ddb-autoadmin/balance/readiness.h).
 * A node that was fit is excused for as long as it was fit, at most READY_NODE_EXCUSED_MS.  So a quick restart goes
 * unnoticed, and a node that keeps failing does not.
 * If autoadmin cannot judge, it is enough that the router reaches the node: at once if the node was fit before or
 * autoadmin is too old, and otherwise after READY_NODE_PATIENCE_MS.
 */
#ifndef ROUTER_READY_NODE_H
#define ROUTER_READY_NODE_H

#include "route/router.h"

#define READY_NODE_EXCUSED_MS 10000
#define READY_NODE_PATIENCE_MS 30000

struct ready_node {
	struct router *r;
	const char *home;
	void (*changed)(void *arg); /* called from the loop after a verdict of autoadmin */
	void *arg;
	/* private; zero at first */
	char *name; /* of this host; NULL: it is not listed */
	bool asking, fit;
	char *why;                   /* it is not fit; NULL: nothing is known yet */
	uint64_t fit_ms, excused_ms; /* since when it is fit; until when it is excused */
	uint64_t unheard_ms;         /* since when autoadmin does not answer; 0: it does */
};

void ready_node_ask(struct ready_node *n);                  /* call it every few seconds, and when in a hurry */
const char *ready_node_why_not(const struct ready_node *n); /* NULL: it is fit or excused, or there is no node */
void ready_node_fini(struct ready_node *n);                 /* after net_free */

#endif
