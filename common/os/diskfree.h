/*
 * diskfree: the free space of a disk, and when the disk counts as full.
 * While a disk is full, clients can only read and delete.  Its remaining space is for that, and for the logs.
 */
#ifndef COMMON_OS_DISKFREE_H
#define COMMON_OS_DISKFREE_H

#include <stdbool.h>
#include <stdint.h>

#define DISKFREE_FLOOR_BYTES_MAX (256u << 20)
#define DISKFREE_HEADROOM_BYTES (6u << 20) /* what background work always leaves to writes that cannot wait */

struct diskfree {
	uint64_t free;  /* bytes */
	uint64_t floor; /* with less than this it is full: 256 MB, or an eighth of a smaller disk */
	uint64_t size;  /* of the file system */
	uint64_t used;  /* size - free, less the blocks that only root may have */
};

bool diskfree_of(const char *path, struct diskfree *out); /* false: errno says why */
bool diskfree_is_memory(const char *dir);                 /* its files are on no disk */
static inline bool diskfree_is_full(const struct diskfree *r)
{
	return r->free < r->floor;
}

/* What deletes and new WAL segments must leave, so that a purge can rewrite one run. */
static inline uint64_t diskfree_least(const struct diskfree *r)
{
	return DISKFREE_HEADROOM_BYTES + r->floor / 6;
}

/* Is it time to warn?  was_low: the last answer.  A warning ends only when a quarter more is free. */
static inline bool diskfree_is_low(const struct diskfree *r, bool was_low)
{
	uint64_t limit = 2 * r->floor + (r->used + r->free) / 10;

	return r->free < limit + (was_low ? limit / 4 : 0);
}

#endif
