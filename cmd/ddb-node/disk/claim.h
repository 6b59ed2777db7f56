/*
 * claim: how the nodes of one home tell each other how much free space each of them needs on a file system.
 * A claim is an advisory lock on the home's directory.  So it needs no disk space, and it ends when its process does.
 * Source: cmd/ddb-node/disk/DESIGN, Nodes that share a disk.
 * Does not: wait, or fail.  Where the directory cannot be locked, a node sees no claims and judges the disk alone.
 */
#ifndef NODE_DISK_CLAIM_H
#define NODE_DISK_CLAIM_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct claim {
	int fd;     /* of the home */
	off_t base; /* the first offset that stands for this file system */
	off_t kb;   /* what is claimed now */
};

void claim_open(struct claim *c, const char *home, dev_t device); /* claims nothing yet */
void claim_close(struct claim *c);
void claim_set(struct claim *c, uint64_t bytes); /* replaces the last claim; it is rounded down to whole KB */
bool claim_of_others_exceeds(const struct claim *c, uint64_t free_bytes);

#endif
