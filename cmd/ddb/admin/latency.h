/*
 * latency: how long requests take by operation, and how many fail, from the metrics of routers; and whether they take
 * longer than before.
 * Does not: ask anybody.
 */
#ifndef DDB_ADMIN_LATENCY_H
#define DDB_ADMIN_LATENCY_H

#include "base/bytes.h"

#define LATENCY_OP_BYTES 64
#define LATENCY_REQUESTS_MIN 500 /* of an operation.  The slowest one in a hundred of fewer is chance */

struct latency_look; /* all that was ever answered, as of one moment */

struct latency_look *latency_look_new(void);
void latency_look_free(struct latency_look *l); /* NULL is harmless */
void latency_look_add(struct latency_look *l, const char *router, struct bytes metrics);

struct speed {
	char op[LATENCY_OP_BYTES]; /* "GetItem" */
	double requests, ms;       /* 99 % of them took no longer */
};

struct latency {
	struct speed *v;
	size_t n;
	double requests, failed; /* of all operations; failed: the server was at fault */
};

/* Between two looks.  A router that is not in both is left out.  Give *out back with latency_fini. */
void latency_between(const struct latency_look *then, const struct latency_look *now, struct latency *out);
void latency_fini(struct latency *s);

enum latency_verdict {
	LATENCY_UNKNOWN, /* no operation had enough requests both times */
	LATENCY_GOOD,
	LATENCY_SLOWER, /* one takes more than twice as long */
};

/* why: gets the operation that is slower than before by the largest factor, a line; empty if none could be compared. */
enum latency_verdict latency_compare(const struct latency *before, const struct latency *now, struct buf *why);

#endif
