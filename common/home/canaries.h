/*
 * canaries: the totals of a home's canaries since they started, for other programs on the same host.
 * Each canary rewrites HOME/run/canary-ZONE every second:
 *
 * 	1798041600 1200 3 0
 * 	get: no response in time
 *
 * The first line has seconds since 1970, and the requests sent, failed, and answered wrongly.  The second has the last
 * error.
 */
#ifndef COMMON_HOME_CANARIES_H
#define COMMON_HOME_CANARIES_H

#include "base/bytes.h"
#include "home/availability.h"

#define CANARIES_TABLE "ddb-canary" /* the default */

#define CANARIES_WHY_BYTES 200
#define CANARIES_ALSO_SILENT 0 /* as `now`: also the canaries that hang, or were killed */

struct canaries_one {
	char zone[AVAILABILITY_NAME_BYTES];
	uint64_t at, sent, failed, wrong;
	char why[CANARIES_WHY_BYTES]; /* the last error, one line, cut to fit; empty: none */
};

struct canaries { /* all running canaries */
	struct canaries_one *v;
	size_t n;
};

void canaries_note(const char *home, const struct canaries_one *c); /* write a canary's file; logs a failure */
void canaries_leave(const char *home, const char *zone);
char *canaries_addr(const char *home, const char *zone); /* where a canary answers MSG_metrics; to be freed */

/*
 * Read the canaries that have written their file in the last seconds before `now` (seconds since 1970).  Free *out with
 * canaries_fini.
 */
void canaries_read(const char *home, uint64_t now, struct canaries *out);
void canaries_fini(struct canaries *c);
/*
 * The sum of what the canaries have counted since `then`; why comes from one that saw an error.  A canary that is not
 * in `then` is left out.
 */
struct canaries_one canaries_since(const struct canaries *then, const struct canaries *now);

#endif
