/*
 * rowtree: an ordered map of key -> row.  Its versions share their equal parts.
 * A version is the root of a treap with counted references; NULL is the empty one.  A change copies the path to it,
 * unless nobody else holds that.  Priorities are hashes of keys, so the shape depends on the contents alone.
 */
#ifndef LIB_ROWTREE_H
#define LIB_ROWTREE_H

#include "base/bytes.h"
#include "cmd/ddb-node/store/store.h"

#define ROWTREE_DEPTH_MAX 128

struct rowtree;

struct rowtree_change {
	struct store_worth come, gone;           /* what the new row is worth, and what was there */
};

struct rowtree *rowtree_hold(struct rowtree *t);         /* one more reference; returns t */
void rowtree_release(struct rowtree *t);
/* Takes over the reference to t and returns one to the new version.  row.n = 0 deletes. */
struct rowtree *rowtree_put(struct rowtree *t, struct bytes key, struct bytes row, struct rowtree_change *c);
const struct rowtree *rowtree_find(const struct rowtree *t, struct bytes key);
struct bytes rowtree_row(const struct rowtree *at);

/* As store_ops.seek.  t must be held while walking. */
struct rowtree_walk {
	const struct rowtree *path[ROWTREE_DEPTH_MAX];
	unsigned depth;
	bool reverse;
};
void rowtree_seek(const struct rowtree *t, struct bytes from, bool reverse, struct rowtree_walk *w);
bool rowtree_next(struct rowtree_walk *w, struct bytes *key, struct bytes *row);

/*
 * The keys from low on and below high (n = 0: to the end), as a tree of its own.  inherited: only those system rows that a new group gets by
 * a split, else all.
 */
struct rowtree *rowtree_cut(struct rowtree *of, struct bytes low, struct bytes high, bool inherited);
void rowtree_count(struct rowtree *t, struct store_meta *m);      /* sets the counts of m */
uint64_t rowtree_digest(const struct rowtree *t);        /* of keys and rows in order */

#endif
