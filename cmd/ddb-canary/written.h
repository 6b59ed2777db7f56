/*
 * written: what the canary has written under one key, and which numbers a read may therefore show.
 * Numbers only grow, and 0 is none.  A write without an answer may be carried out at any later time, so its number
 * stays right.
 * Does not: send, read clocks, lock.
 */
#ifndef CANARY_WRITTEN_H
#define CANARY_WRITTEN_H

#include <stdint.h>

struct written {
	uint64_t sent, acked;                 /* the last of each */
	uint64_t acked_us;                    /* when, by clock_us */
	uint64_t unknown_first, unknown_last; /* the latest run of writes whose outcome is not known */
};

void written_unknown(struct written *w, uint64_t n);
/* May a read show n?  w is as the read ends; `acked` was acknowledged before it began. */
bool written_allows(const struct written *w, uint64_t acked, uint64_t n);

#endif
