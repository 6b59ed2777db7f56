/*
 * item_version: orders the writes to an item of a global table.  The highest version wins in every region.
 * Source: cmd/ddb-relay/DESIGN, Versions.
 *
 * The version of a client's write is the time of its entry, and its region.  A replicated write keeps its version.
 * The tombstone of an expired item has the version of that item, and wins against it.  So regions that expire the same
 * item write the same tombstone, and any newer write survives.
 */
#ifndef COMMON_DATA_ITEM_VERSION_H
#define COMMON_DATA_ITEM_VERSION_H

#include <stdint.h>

struct item_version {
	uint64_t time;   /* microseconds since 1970 */
	uint32_t region; /* global_region_id */
	bool deleted;    /* of a tombstone */
};

/* The time in the version of an item that was written while its table was not global.  Its region is 0. */
#define ITEM_VERSION_OLDEST 1u

static inline int item_version_cmp(struct item_version a, struct item_version b)
{
	if (a.time != b.time)
		return a.time < b.time ? -1 : 1;
	if (a.region != b.region)
		return a.region < b.region ? -1 : 1;
	return (int)a.deleted - (int)b.deleted;
}

#endif
