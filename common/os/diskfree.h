/*
 * diskfree: the free space of a disk, and when the disk counts as full.
 * While a disk is full, clients can only read and delete.  Its remaining space is for that, and for the logs.
 */
#ifndef COMMON_OS_DISKFREE_H
#define COMMON_OS_DISKFREE_H

#include <stdint.h>

#define DISKFREE_NODES 3u                     /* so many may share any disk: the replicas of one home */
#define DISKFREE_FLOOR_BYTES_MAX (256u << 20) /* for so many nodes */
#define DISKFREE_HEADROOM_BYTES (6u << 20)    /* what background work always leaves to writes that cannot wait */

struct diskfree {
	uint64_t free;  /* bytes */
	uint64_t floor; /* with less than this it is full: see diskfree_floor */
	uint64_t size;  /* of the file system */
	uint64_t used;  /* size - free, less the blocks that only root may have */
	unsigned nodes; /* that share it; read it with diskfree_nodes */
};

/* From now on, diskfree_of says in all threads of this process that so many nodes share each disk. */
void diskfree_set_nodes(unsigned nodes);
uint64_t diskfree_floor(const struct diskfree *r); /* 256 MB for each three nodes, and at most an eighth of the disk */
bool diskfree_of(const char *path, struct diskfree *out); /* false: errno says why */
bool diskfree_is_memory(const char *dir);                 /* its files are on no disk */
static inline bool diskfree_is_full(const struct diskfree *r)
{
	return r->free < r->floor;
}

static inline unsigned diskfree_nodes(const struct diskfree *r)
{
	return r->nodes > DISKFREE_NODES ? r->nodes : DISKFREE_NODES;
}

/* The part of these bytes that falls to three of the disk's nodes. */
static inline uint64_t diskfree_share(const struct diskfree *r, uint64_t bytes)
{
	return bytes - bytes / diskfree_nodes(r) * (diskfree_nodes(r) - DISKFREE_NODES);
}

/* Each further node may write a piece of a compaction, 1 MB, before it looks at the free space again. */
static inline uint64_t diskfree_headroom(const struct diskfree *r)
{
	return DISKFREE_HEADROOM_BYTES + ((uint64_t)(diskfree_nodes(r) - DISKFREE_NODES) << 20);
}

/* What deletes and new WAL segments must leave, so that a purge can rewrite one run. */
static inline uint64_t diskfree_least(const struct diskfree *r)
{
	return diskfree_headroom(r) + diskfree_share(r, r->floor) / 6;
}

/* Is it time to warn?  was_low: the last answer.  A warning ends only when a quarter more is free. */
static inline bool diskfree_is_low(const struct diskfree *r, bool was_low)
{
	uint64_t limit = 2 * r->floor + (r->used + r->free) / 10;

	return r->free < limit + (was_low ? limit / 4 : 0);
}

#endif
