/*
 * row_iter: iterates over a group's rows in key order as of one slot: the overlay on top of the store.
 * Source: DESIGN, D5.
 *
 *   row_iter_open(&m, n, g, from, until, false, g->chosen);
 *   while (row_iter_next(&m))
 *           use(m.key, m.item);
 *   row_iter_close(&m);
 *
 * Neither overlay nor store may change while it is open.  A miss ends the iteration: the rows so far are right, but
 * only attempt_missed tells whether they were all.
 * Does not: stop at the end of the group's range, tell items from other rows.
 */
#ifndef NODE_REPLICA_ROWS_ROW_ITER_H
#define NODE_REPLICA_ROWS_ROW_ITER_H

#include "replica/rows/image.h"
#include "replica/rows/overlay.h"
#include "store/store.h"

struct node;
struct group;

struct row_iter {
	struct node *n;
	const struct store_ops *ops;
	struct store_cursor *stored; /* NULL: no store */
	struct overlay_cursor recent;
	bool reverse, have_recent, have_stored, use_recent, use_stored;
	struct bytes recent_key, stored_key, row;
	struct overlay_version version;
	unsigned deletes; /* of the overlay, that it has passed */
	bool bad;         /* it stopped at a malformed row */
	bool deleted; /* key has no row, not even a global table's tombstone: it only says how far the iterator is */
	struct bytes key, item; /* valid until the next call; item.n = 0: a tombstone */
	struct image image;     /* all about that row; it has nothing to free */
};

/*
 * From the first key >= from; reverse: from the last <= from (from.n = 0: from the very end).  Rows beyond `until` may
 * be missing, as those of store_ops.seek.  upto: as image_get's.
 */
void row_iter_open(struct row_iter *m, struct node *n, struct group *g, struct bytes from, struct bytes until,
                   bool reverse, uint64_t upto);
/* The first hole that ends after key, or NULL; an iterator would miss there.  It is valid until the store changes. */
const struct hole *row_iter_next_hole(const struct node *n, const struct group *g, struct bytes key);
bool row_iter_next(struct row_iter *m); /* skips the rows without an item */
/*
 * The same, but it stops at the tombstones of global tables, too.  It also stops at one of STORE_STEP_TOMBSTONES keys
 * that were deleted, and sets `deleted`.  A caller that must bound its work needs that: there may be millions.
 */
bool row_iter_next_or_tombstone(struct row_iter *m);
void row_iter_close(struct row_iter *m);

#endif
