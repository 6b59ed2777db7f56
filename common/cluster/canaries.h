/*
 * canaries: what the canaries of a home have seen since they were started, for programs that run beside them.
 * HOME/run/canary-ZONE is written anew each second:
 *
 *	1798041600 1200 3 0
 *	get: no answer in time
 *
 * seconds since 1970; requests sent, failed, and answered wrongly; and what was wrong last.
 */
#ifndef COMMON_CLUSTER_CANARIES_H
#define COMMON_CLUSTER_CANARIES_H

#include "base/bytes.h"
#include "cluster/availability.h"

#define CANARIES_WHY_BYTES 200

struct canaries_one {
	char zone[AVAILABILITY_NAME_BYTES];
	uint64_t at, sent, failed, wrong;
	char why[CANARIES_WHY_BYTES]; /* a line, cut if need be; empty: all was right */
};

struct canaries { /* all that run */
	struct canaries_one *v;
	size_t n;
};

void canaries_note(const char *home, const struct canaries_one *c); /* says why if it cannot */
void canaries_leave(const char *home, const char *zone);

/*
 * Those that have noted something in the last seconds before `now`, in seconds since 1970.  Give *out back with
 * canaries_fini.
 */
void canaries_read(const char *home, uint64_t now, struct canaries *out);
void canaries_fini(struct canaries *c);
/*
 * What they have seen since `then`, all together; why is that of one which saw something wrong.  A canary that has come
 * since is left out.
 */
struct canaries_one canaries_since(const struct canaries *then, const struct canaries *now);

#endif
