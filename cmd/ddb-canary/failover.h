/*
 * failover: decides to which regions a request goes, in which order, and how long each may take.
 * Regions have numbers, and a lower one is preferred.  A request goes to the healthy regions first, and then to the
 * others.  A region is unhealthy from a failure until FAILOVER_CHECKS checks in a row have succeeded.
 *
 *	struct failover_request q = failover_begin(f, now, deadline);
 *
 *	while (failover_next(&q, now, &region, &timeout_ms))
 *		failover_result(f, &q, send(region, timeout_ms));
 *
 * Then q.verdict is the result.  All times are milliseconds of a monotonic clock.
 * Does not: send, read clocks, lock.
 */
#ifndef CANARY_FAILOVER_H
#define CANARY_FAILOVER_H

#include "tally.h"

#define FAILOVER_REGIONS_MAX 8
#define FAILOVER_CHECKS 5

struct failover_region {
	unsigned checks_due; /* 0: it is healthy */
	uint64_t served;     /* requests */
};

struct failover {
	unsigned n; /* 1..FAILOVER_REGIONS_MAX */
	struct failover_region region[FAILOVER_REGIONS_MAX];
	uint64_t failovers; /* requests that a region served after another one had not */
};

struct failover_request {
	unsigned order[FAILOVER_REGIONS_MAX], n, tried;
	uint64_t deadline, attempt_ms;
	/* That of the region which served it.  Otherwise REFUSED if all that were asked refused it, or else FAILED. */
	enum tally_verdict verdict;
};

struct failover_request failover_begin(const struct failover *f, uint64_t now, uint64_t deadline);
/*
 * False: the request is over.  A region gets half of the request's time, so that one which hangs leaves time for the
 * next.  The last region gets all that is left.
 */
bool failover_next(struct failover_request *q, uint64_t now, unsigned *region, uint64_t *timeout_ms);
void failover_result(struct failover *f, struct failover_request *q, enum tally_verdict v);

void failover_checked(struct failover *f, unsigned region, bool good); /* the result of a health check */
bool failover_is_healthy(const struct failover *f, unsigned region);

#endif
