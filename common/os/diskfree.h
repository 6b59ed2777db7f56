/*
 * diskfree: the free space of a disk, and when the disk counts as full.
 * While a disk is full, clients cannot write.  Its remaining space is reserved for reads, for the logs, and for
 * deleting tables.
 */
#ifndef COMMON_OS_DISKFREE_H
#define COMMON_OS_DISKFREE_H

#include <stdbool.h>
#include <stdint.h>

#define DISKFREE_HEADROOM_BYTES (6u << 20) /* what background work always leaves to writes that cannot wait */

struct diskfree {
	uint64_t free;  /* bytes */
	uint64_t floor; /* with less than this it is full: 256 MB, or an eighth of a smaller disk */
	uint64_t size;  /* of the file system */
};

bool diskfree_of(const char *path, struct diskfree *out); /* false: errno says why */
bool diskfree_is_memory(const char *dir);                 /* its files are on no disk */
static inline bool diskfree_is_full(const struct diskfree *r)
{
	return r->free < r->floor;
}

#endif
