/*
 * full: notices that the router is short of connections or of memory for its clients.  It logs that, and reports it to
 * autoadmin as a trouble (calls/trouble.h) and in metrics.
 */
#ifndef ROUTER_FULL_H
#define ROUTER_FULL_H

#include "calls/trouble.h"
#include "listen.h"

#define FULL_CALM_MS 6000 /* a shortage is over when no client has had to give way for so long */

enum full_of { FULL_OF_CONNECTIONS, FULL_OF_ANSWERS, FULL_OF_REQUESTS, FULL_OF_N };

struct full { /* private */
	const struct router *r;
	const struct listen *servers;
	const struct http_budget *budget;
	struct full_shortage {
		uint64_t victims, until_ms;
		bool lasts;
	} of[FULL_OF_N];
	char name[16];
	struct trouble trouble;
};

/* No argument is copied.  number: of this router.  f must live until net_free. */
void full_init(struct full *f, const struct router *r, const struct listen *servers, const struct http_budget *budget,
               const char *home, unsigned number);
void full_tick(struct full *f, uint64_t now_ms); /* every second or two */
void full_metrics(const struct full *f, struct buf *out);

#endif
