/*
 * ttl_ranges: divides a group's keys into ranges, and knows for each a time before which none of its items expires.
 * Source: cmd/ddb-node/service/DESIGN, Time to live.  Does not: read rows or a clock.
 */
#ifndef NODE_SERVICE_TTL_RANGES_H
#define NODE_SERVICE_TTL_RANGES_H

#include "base/bytes.h"

#define TTL_NEVER UINT64_MAX
#define TTL_RANGES_MAX 16384

struct ttl_range {
	struct bytes low;    /* owned; it ends where the next one begins */
	uint64_t earliest_s; /* since 1970 */
	uint64_t weight;     /* of its rows when they were read */
};

struct ttl_ranges {
	struct ttl_range *v; /* by key; the first one begins at the empty key */
	size_t n, room;
};

struct ttl_span {               /* valid until the ranges change */
	struct bytes low, high; /* high.n = 0: to the end */
};

void ttl_ranges_init(struct ttl_ranges *r); /* one range, which is due at any time */
void ttl_ranges_fini(struct ttl_ranges *r); /* accepts a zeroed one, and leaves it so */

void ttl_ranges_lower(struct ttl_ranges *r, struct bytes key,
                      uint64_t end_s);                      /* an item that expires then is written */
uint64_t ttl_ranges_earliest_s(const struct ttl_ranges *r); /* of all ranges */
/* The first keys from `from` on in which an item may have expired: those of some ranges in a row.  False: none. */
bool ttl_ranges_due(const struct ttl_ranges *r, struct bytes from, uint64_t now_s, struct ttl_span *out);
/*
 * All rows from read->low on and below high (n = 0: to the end) were read.  This replaces what was known of these keys.
 * They join the range before them if the two weigh at most weight_max, or if there are too many ranges.  The keys must
 * not point into r.
 */
void ttl_ranges_note(struct ttl_ranges *r, const struct ttl_range *read, struct bytes high, uint64_t weight_max);

#endif
