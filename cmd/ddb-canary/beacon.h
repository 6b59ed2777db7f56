/*
 * beacon: the health check of a region, for a canary that fails over.  It writes this machine's time into an item.  The
 * age of that item in another region is an upper bound of the replication lag.  The check also has the region get a
 * replica of the table, if it has none.
 * Does not: decide when to check, or what follows from the result (failover.h).
 */
#ifndef CANARY_BEACON_H
#define CANARY_BEACON_H

#include "probe.h"
#include "regions.h"

/* p: that of the region.  True: the region has acknowledged the write. */
bool beacon_write(struct regions_clients *c, struct probe *p, unsigned region, uint64_t timeout_ms);
/* *written: the clock_wall_us in the newest beacon of `from` that `region` has; 0: none.  False: it did not answer. */
bool beacon_read(struct regions_clients *c, const struct probe *from, unsigned region, uint64_t timeout_ms,
                 uint64_t *written);

#endif
