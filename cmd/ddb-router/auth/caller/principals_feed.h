/*
 * principals_feed: keeps the router's principals equal to the catalogue's records.  One read always waits at the active
 * autoadmin, on the router's connection.  So that connection follows a failover before a table operation needs it.
 * The feed also reads HOME/access.key, reports records that this router cannot use, and has cached
 * tables renewed when they have changed.
 */
#ifndef ROUTER_AUTH_CALLER_PRINCIPALS_FEED_H
#define ROUTER_AUTH_CALLER_PRINCIPALS_FEED_H

#include "auth/caller/principals.h"
#include "daemon/daemon.h"
#include "proto/process_state.h"
#include "route/router.h"

struct principals_feed_options {
	struct router *router; /* for its autoadmin, principals and cached tables, and the level in its cluster file */
	struct daemon *daemon;
	uint64_t stale_ms; /* how long the set is used without a word from autoadmin */
	bool reports;      /* it speaks for the routers of its home in `ddb status` */
};

struct principals_feed *principals_feed_open(const struct principals_feed_options *o);
void principals_feed_close(struct principals_feed *f); /* before daemon_close */
void principals_feed_free(struct principals_feed *f);  /* after it.  For both NULL is harmless */

/* Call then once: when the set is loaded or need not be, or after a time limit; perhaps at once. */
void principals_feed_await(struct principals_feed *f, void (*then)(void));
void principals_feed_tick(struct principals_feed *f); /* every few seconds */
void principals_feed_metrics(const struct principals_feed *f, struct buf *out, struct process_state *state);

#endif
