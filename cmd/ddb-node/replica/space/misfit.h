/*
 * misfit: learns from a snapshot that did not fit on the disk how much room the next attempt needs.
 * Sizes of rows are uncompressed, so only an attempt shows what they take on the disk.
 */
#ifndef NODE_REPLICA_SPACE_MISFIT_H
#define NODE_REPLICA_SPACE_MISFIT_H

#include <stdint.h>

struct misfit {
	uint64_t spare, got;      /* of the last attempt: the room at its beginning, and the rows that came, in bytes */
	uint64_t size, size_then; /* of the leader's rows: now, and when the attempt failed; 0: not known */
	unsigned failures;
	uint64_t until; /* the estimate may be too high, so it lapses then; 0: there is none */
};

void misfit_begin(struct misfit *m, uint64_t spare);
void misfit_fail(struct misfit *m, uint64_t now_us);
void misfit_set_size(struct misfit *m, uint64_t size);
uint64_t misfit_needs(const struct misfit *m, uint64_t now_us); /* the room for another attempt; 0: any */
/* Would the leader's rows fit well in the place of ours, which have the size `own`? */
bool misfit_fits_instead(const struct misfit *m, uint64_t own, uint64_t spare, double margin);

#endif
