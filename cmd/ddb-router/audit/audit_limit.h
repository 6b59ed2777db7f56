/*
 * audit_limit: limits the rate of refusals in the audit log.
 * It is a token bucket, of which repeats may use only the upper half.  So a client that is refused the same thing all
 * the time does not hide a refusal that is new.
 * Does not: read a clock.
 */
#ifndef ROUTER_AUDIT_AUDIT_LIMIT_H
#define ROUTER_AUDIT_AUDIT_LIMIT_H

#include <stdint.h>

#define AUDIT_LIMIT_BURST 200
#define AUDIT_LIMIT_LINE_MS 100 /* ten lines a second */
#define AUDIT_LIMIT_RECENT 256

/* A zeroed struct is a full bucket. */
struct audit_limit {
	uint64_t full_at_ms;
	uint64_t recent[AUDIT_LIMIT_RECENT];
};

/* hash: equal for refusals that repeat one another.  now_ms: monotonic. */
bool audit_limit_admits(struct audit_limit *l, uint64_t hash, uint64_t now_ms);

#endif
