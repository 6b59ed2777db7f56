/*
 * reserve: a file that reserves some of the disk for this node.  If other programs fill the disk to its last byte, the
 * first write of the node that finds no room deletes the file and is retried.  So the node can still store what it has
 * accepted, trim its WAL and drop tables.  When there is room again, the file is allocated again.
 * A process has one reserve.  A node that does not sync has none, because there the file would take memory.
 * Does not: fail.  Without the file, the node has only the disk's free space.
 */
#ifndef NODE_DISK_RESERVE_H
#define NODE_DISK_RESERVE_H

#include "os/diskfree.h"

void reserve_open(const char *dir);
uint64_t reserve_size(const struct diskfree *room); /* of a new file */
void reserve_renew(const struct diskfree *room);    /* allocates the file, if it is missing and its disk has room */
uint64_t reserve_held(void);                        /* the size of the file; 0: there is none */
/*
 * Call it when a write has found no room.  True: the file was deleted, so try again.  Safe in any thread and in signal
 * handlers; errno is preserved.
 */
bool reserve_spend(void);

#endif
