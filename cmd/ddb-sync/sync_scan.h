/* sync_scan: one turn of the phases copy and verify. */
#ifndef SYNC_SYNC_SCAN_H
#define SYNC_SYNC_SCAN_H

#include "sync.h"

uint64_t sync_scan_due(struct sync *s); /* as clock_ms; SHARDS_NEVER: not as things are */
/* Read a page of some segments, and write or compare their items. */
int sync_scan_turn(struct sync *s);

#endif
