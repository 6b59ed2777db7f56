/* repairs: resolves the findings of damage that the nodes have repaired.  The next pass may be a week away. */
#ifndef SCRUB_REPAIRS_H
#define SCRUB_REPAIRS_H

#include "units.h"

/*
 * Waits up to wait_ms for the files on this host, and then verifies the damaged partitions again.
 * Adds their findings to *found.  Returns 0, or the exit code of the first error.
 */
int repairs_confirm(struct scrub *s, const struct units *units, uint64_t wait_ms, size_t *found);

#endif
