/*
 * backfill: copies the existing items of a table into a new global index.
 * Source: cmd/ddb-node/service/index/DESIGN, Indexes.
 *
 * The leader of each group of the table reads its items, a slice at a time.  It puts each slice into the outbox as if
 * the items had just been written, so slices and writes reach the index in one order (index_stream.h).  The same entry
 * stores the progress.  The next slice waits until the index has this one.
 * Backfill progress is a system row, 00 'f' index: the last key read (varint length + bytes), then u8 1 at the end,
 * else 0.  The row is deleted when the index is ACTIVE.
 * Does not: decide when an index becomes ACTIVE.  autoadmin does, once every group reports the end.
 */
#ifndef NODE_SERVICE_INDEX_BACKFILL_H
#define NODE_SERVICE_INDEX_BACKFILL_H

#include <stdint.h>

struct node;
struct group;
struct buf;

#define BACKFILL_IDS_MAX 65535u /* the highest id of an index whose progress row is ever deleted */

/* Held in memory for one leadership and one version of the indexes. */
struct backfill {
	uint64_t ballot, version;
	uint64_t at;   /* when the last slice was read */
	uint64_t time; /* timestamp of its entry: the index must have it before the next slice */
	bool over;     /* all new indexes have all items */
};

void backfill_tick(struct node *n, bool yields); /* reads a slice of one group, if one is due and need not yield */
void backfill_resume(struct node *n, struct group *g); /* the disk has answered a slice */
bool backfill_rests(struct node *n, struct group *g);  /* of a leader: there is nothing to read */
/* Append the ids, u32 each, of the global indexes that certainly have every item of the group. */
void backfill_done(struct node *n, struct group *g, struct buf *ids);

#endif
