/*
 * room: the free space of a disk, and when the disk counts as full.
 * While a disk is full, clients cannot write.  The rest of its space is for reads, for the logs, and for deleting tables.
 */
#ifndef COMMON_ROOM_H
#define COMMON_ROOM_H

#include <stdbool.h>
#include <stdint.h>

struct room {
	uint64_t free;                           /* bytes */
	uint64_t floor;                          /* with less than this it is full: 256 MB, or an eighth of a smaller disk */
};

bool room_of(const char *path, struct room *out);        /* false: errno says why */
static inline bool room_is_full(const struct room *r)
{
	return r->free < r->floor;
}

#endif
