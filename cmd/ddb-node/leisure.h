/*
 * leisure: decides whether the event loop has time to wait for a sync of the WAL, by the requests that would wait, too.
 * Source: cmd/ddb-node/log/DESIGN, The write-ahead log.
 * Does not: read a clock, judge the disk (disk/wal/wal_pace.h).
 */
#ifndef NODE_LEISURE_H
#define NODE_LEISURE_H

#include "disk/wal/wal_disk.h"

#define LEISURE_FEW_REQUESTS 4u   /* in a turn */
#define LEISURE_READS_US 1000000u /* after a read, more reads are expected for this long */

struct leisure {           /* zeroed at first */
	unsigned requests; /* in this turn */
	bool has_read;     /* one of them was a read */
	uint64_t reads_until;
};

void leisure_request(struct leisure *l, unsigned type); /* a router has sent this message */
enum wal_disk_offer leisure_turn_ends(struct leisure *l, size_t queued, uint64_t now_us); /* queued: node_queued */

#endif
