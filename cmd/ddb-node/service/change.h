/*
 * change: builds entries with rows: rows of items, the rows that follow from them in indexes, and system rows.
 * No other module makes such entries.  Source: DESIGN, Indexes.
 *
 *   change_begin(&c, n, g);
 *   change_item(&c, &(struct change_item){ .key = key, .old = old, .new = new });
 *   if (change_any(&c) && !change_over(&c))
 *           result = change_propose(&c, 0, &slot);
 *   change_fini(&c);
 *
 * All arguments are copied.  change_begin takes the indexes from the newest proposed state of the group, so nothing
 * else may be proposed for the group until change_propose.
 * Does not: read rows, evaluate conditions, know whether there is room (replica_room).
 */
#ifndef NODE_SERVICE_CHANGE_H
#define NODE_SERVICE_CHANGE_H

#include "data/index.h"
#include "service/service_impl.h"

struct change_part {      /* one entry */
	struct buf rows;  /* ENTRY_WRITE_ROOM, then rows */
	struct buf moves; /* list of index_change */
	uint32_t nrows;
};

struct change {
	struct node *n;
	struct group *g;
	const struct index_set *set;
	bool over;
	bool apart;               /* set by the caller: items that do not fit into one entry may go into several */
	uint64_t commit;          /* set by the caller: the entries' commit timestamp, no later than `after`; 0: none */
	struct change_part part;  /* under construction */
	struct change_part *full; /* complete entries, to be proposed before part */
	size_t nfull;
	uint64_t timestamp;        /* of the last entry, once proposed */
	struct buf key[2], row[2]; /* of an index, before and after the change: scratch memory */
};

struct change_item {
	struct bytes key;
	struct bytes old;  /* the old image; n = 0: no item.  Only indexes need it */
	struct bytes new;  /* n = 0: the item is deleted */
	struct bytes lock; /* the row's new lock (lock.h).  Indexes then do not change: new is old, or ITEM_EMPTY */
	bool expired;      /* the item is deleted because its time to live is over */
};

void change_begin(struct change *c, struct node *n, struct group *g);
void change_fini(struct change *c);

/* Add an item's row, its rows in local indexes, and its changes for the outbox of global indexes. */
void change_item(struct change *c, const struct change_item *i);
/* Add a system row, or a row of an index, as it is.  image.n = 0: the row is deleted. */
void change_row(struct change *c, struct bytes key, struct bytes image);
/*
 * Add an outbox change for the global index x alone, as if item had just been written.  False: the item has no row in
 * x.
 */
bool change_move(struct change *c, const struct index *x, struct bytes key, struct bytes item);

bool change_any(const struct change *c);     /* has anything been added? */
size_t change_bytes(const struct change *c); /* size of the entry under construction */
bool change_over(const struct change *c);    /* an entry is too large to be proposed */

/*
 * Propose the entries, each with an outbox row if global indexes change.  Their timestamps are later than `after`;
 * *slot is that of the last one.  If the result is not OK, some of several entries may be proposed all the same.  The
 * change cannot be used again.
 */
enum result change_propose(struct change *c, uint64_t after, uint64_t *slot);

/* Append to list, a list of index_units, the capacity that a change of an item consumes in each index of set. */
void change_units(const struct index_set *set, struct bytes old, struct bytes new, struct buf *list);
/* An upper bound for the size of the entry that writes an image of this size. */
size_t change_worst(const struct index_set *set, size_t image_bytes);

#endif
