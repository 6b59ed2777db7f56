/* backoff: how long to pause before a retry.  It is pure, so code that decides may include it, unlike wait.h. */
#ifndef COMMON_BASE_BACKOFF_H
#define COMMON_BASE_BACKOFF_H

#include <stdint.h>

/* Exponential backoff in any unit: first after 0 earlier retries, doubled with each retry, and at most max. */
static inline uint64_t wait_backoff(uint64_t first, uint64_t max, uint64_t retries)
{
	return retries < 64 && first <= max >> retries ? first << retries : max;
}

#endif
