/*
 * headroom: how much free space a node needs on a file system.  The nodes of one home tell each other by an advisory
 * lock on the home's directory, which needs no disk space and ends when its process does.
 * Source: cmd/ddb-node/disk/DESIGN, Nodes that share a disk.
 * Does not: wait, or fail.  Where the directory cannot be locked, a node judges the disk alone.
 */
#ifndef NODE_DISK_HEADROOM_H
#define NODE_DISK_HEADROOM_H

#include <stdint.h>
#include <sys/types.h>

struct headroom {
	int fd;     /* of the home */
	off_t base; /* the first offset that stands for this file system */
	off_t kb;   /* what is locked now */
};

void headroom_open(struct headroom *h, const char *home, dev_t device); /* it is 0 at first */
void headroom_close(struct headroom *h);
void headroom_set(struct headroom *h, uint64_t bytes); /* it is rounded down to whole KB */
bool headroom_of_others_exceeds(const struct headroom *h, uint64_t free_bytes);

#endif
