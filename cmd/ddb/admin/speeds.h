/*
 * speeds: how long requests take by operation, and how many fail, from the metrics of routers; and whether they take longer than before.
 * Does not: ask anybody.
 */
#ifndef DDB_SPEEDS_H
#define DDB_SPEEDS_H

#include "base/bytes.h"

#define SPEEDS_OP_BYTES 64
#define SPEEDS_REQUESTS_MIN 500                          /* of an operation.  The slowest one in a hundred of fewer is chance */

struct speeds_look;                                      /* all that was ever answered, as of one moment */

struct speeds_look *speeds_look_new(void);
void speeds_look_free(struct speeds_look *l);            /* NULL is harmless */
void speeds_look_add(struct speeds_look *l, const char *router, struct bytes metrics);

struct speed {
	char op[SPEEDS_OP_BYTES];                        /* "GetItem" */
	double requests, ms;                             /* 99 % of them took no longer */
};

struct speeds {
	struct speed *v;
	size_t n;
	double requests, failed;                         /* of all operations; failed: the server was at fault */
};

/* Between two looks.  A router that is not in both is left out.  Give *out back with speeds_fini. */
void speeds_between(const struct speeds_look *then, const struct speeds_look *now, struct speeds *out);
void speeds_fini(struct speeds *s);

enum speeds_verdict {
	SPEEDS_UNKNOWN,                                  /* no operation had enough requests both times */
	SPEEDS_GOOD,
	SPEEDS_SLOWER,                                   /* one takes more than twice as long */
};

/* why: gets the operation that is slower than before by the largest factor, a line; empty if none could be compared. */
enum speeds_verdict speeds_compare(const struct speeds *before, const struct speeds *now, struct buf *why);

#endif
