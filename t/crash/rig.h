/*
 * rig: runs a node in a directory, without network or real time, in the place of the program's main.c and host.c.
 * Every replication group has this one replica.  Time is counted, not read.
 */
#ifndef CRASH_RIG_H
#define CRASH_RIG_H

#include "cmd/ddb-node/disk/lsm/lsm.h"
#include "cmd/ddb-node/disk/wal/wal_disk.h"
#include "cmd/ddb-node/node.h"

#define RIG_PEER 2u /* a node that is no member, and gets the marks */

struct rig {
	struct node *node;
	struct wal_disk *disk;
	struct lsm *store;
	int wake[2];
	uint64_t now, random;
	uint64_t key;                            /* of the host, when it is opened */
	void (*answered)(void *arg, uint64_t rid, unsigned type, struct bytes body);
	void *arg;
	void (*told)(void *arg, struct bytes marks); /* may be NULL */
	void (*turned)(void *arg);                   /* after each turn; may be NULL */
	void *told_arg, *turned_arg;
	bool lost;                               /* what node_new said */
};

/* False if the node cannot be opened. */
bool rig_open(struct rig *h, const char *dir);
void rig_close(struct rig *h);
/* One turn of the loop.  While the log is busy, or with wait because something else is on its way, threads get a moment. */
void rig_turn(struct rig *h, bool wait);
uint64_t rig_random(struct rig *h);

#endif
