/*
 * reserve: a file that keeps some of the disk free for this node.  Others may fill the disk to its last byte: the first
 * write of the node that finds no room deletes the file and is done again.  So the node can still store what it
 * accepted, shorten its log and drop tables.  When there is room again, the file comes back.
 * A process has one.
 * Does not: fail.  Without the file, what is left on the disk has to do.
 */
#ifndef NODE_DISK_RESERVE_H
#define NODE_DISK_RESERVE_H

#include "base/diskfree.h"

struct reserve {
	const char *dir; /* the caller's */
	bool never;      /* this file system cannot */
	bool full;
	struct diskfree room; /* at the last check */
};

void reserve_open(struct reserve *r, const char *dir); /* before anything else needs the disk */
/* True: the disk is full, once what was accepted is stored, too: owed bytes.  Costs some microseconds. */
bool reserve_check(struct reserve *r, uint64_t owed);
/*
 * A write found no room.  True: now there is some, so try again.  For any thread, and for signal handlers: errno stays.
 */
bool reserve_spend(void);

#endif
