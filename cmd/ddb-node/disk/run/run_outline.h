/*
 * run_outline: the wide ranges of keys in which a run has no rows.  A damaged block has taken nothing there.
 * Source: cmd/ddb-node/disk/sst/DESIGN, Damage.  Format: ddb-store(5).
 */
#ifndef NODE_DISK_RUN_RUN_OUTLINE_H
#define NODE_DISK_RUN_RUN_OUTLINE_H

#include "store/holes.h"

#define RUN_OUTLINE_KEY_BYTES 12 /* the space, and half of the hash */

struct run_outline {                         /* begins all zero */
	struct buf ranges;                   /* as stored; the owner frees it */
	uint8_t last[RUN_OUTLINE_KEY_BYTES]; /* how the last key begins, padded with zeros */
	size_t last_n;                       /* without these */
	bool last_is_system;
};

void run_outline_add(struct run_outline *o, struct bytes key, bool is_system); /* keys ascend */
void run_outline_narrow(struct bytes ranges, struct holes **lost);             /* takes the ranges out of `lost` */

#endif
