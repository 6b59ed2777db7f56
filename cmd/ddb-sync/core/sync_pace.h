/*
 * sync_pace: decides how many items or shards a turn takes, and whether the stream or the scan has the next turn.
 * No change is applied during the turn of a scan, so a long turn is lag.  A short one wastes round trips.
 * Does not: read a clock.
 */
#ifndef SYNC_CORE_SYNC_PACE_H
#define SYNC_CORE_SYNC_PACE_H

#include <stddef.h>
#include <stdint.h>

#define SYNC_TURN_MS 400
#define SYNC_TURN_BYTES ((size_t)4 << 20)
#define SYNC_TURN_ITEMS_FIRST 8
#define SYNC_TURN_ITEMS_MAX 20000

struct sync_pace {
	size_t items;        /* of the next turn */
	uint64_t fastest_ms; /* the shortest turn so far, which is about the latency of the servers; 0: none yet */
	int64_t credit_ms;   /* how long the scan may keep the stream waiting */
	size_t readers;      /* shards that the next turn reads at once; 0 at first */
};

struct sync_turn {
	size_t items, bytes;
	uint64_t ms;
	uint64_t units_ms; /* how long the limit needs for the read units of the turn */
};

#define SYNC_PACE_INIT ((struct sync_pace){ .items = SYNC_TURN_ITEMS_FIRST })

void sync_pace_scanned(struct sync_pace *p, const struct sync_turn *turn);
void sync_pace_followed(struct sync_pace *p, uint64_t ms);
/* Each reader holds a page.  So there are many readers while the pages of a turn are small, and few while not. */
void sync_pace_read(struct sync_pace *p, size_t bytes, size_t least, size_t most);
/* If both are due, the stream gets three quarters of the time: a stream that is neglected loses changes. */
bool sync_pace_prefers_scan(const struct sync_pace *p);

#endif
