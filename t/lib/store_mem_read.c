#include "store_mem_impl.h"

#include <stdlib.h>

#include "base/mem.h"
#include "cmd/ddb-node/store/retained_id.h"

struct store_cursor {
	struct store_mem *m;
	struct group *g;                         /* of a snapshot */
	struct rowtree *root;
	struct rowtree_walk walk;
	struct bytes until;                      /* owned */
	bool reverse;
	uint64_t group;
	struct holes *holes;
	const struct hole *ahead;
	bool looks, damaged;
	struct rowtree *deleted;                 /* the group's, when it was opened */
	struct rowtree_walk deleted_walk;
	struct bytes tombstone;                  /* the next key of that walk; n = 0: there is none */
};

static struct state visible(struct group *g)
{
	if (g == NULL || !g->there)
		return (struct state){ 0 };
	if (g->behind)
		return g->before;
	return *store_mem_last(g);
}

static struct rowtree *remains_of(struct group *g)
{
	return visible(g).holes != NULL ? visible(g).remains : visible(g).root;
}

static const struct holes *holes(void *ctx, uint64_t group)
{
	return visible(store_mem_find(ctx, group)).holes;
}

static int scan_all(void *ctx, void (*each)(void *arg, uint64_t group, const struct store_meta *meta), void *arg)
{
	size_t n;
	struct group **all = store_mem_sorted(ctx, &n);

	for (size_t i = 0; i < n; i++)
		if ((all[i]->there || all[i]->damaged) && retained_id_group(all[i]->group) == 0)
			each(arg, all[i]->group, all[i]->there ? &all[i]->reported : &(struct store_meta){ .damaged = true });
	free(all);
	return 0;
}

static int meta(void *ctx, uint64_t group, struct store_meta *out)
{
	struct group *g = store_mem_find(ctx, group);

	*out = g != NULL && g->there ? g->reported : (struct store_meta){ 0 };
	return g != NULL && g->there;
}

static int get(void *ctx, uint64_t group, struct bytes key, struct buf *row)
{
	const struct rowtree *at = rowtree_find(visible(store_mem_find(ctx, group)).root, key);

	if (holes_have(holes(ctx, group), key)) {
		store_mem_miss_block(ctx, group);
		return -1;
	}
	if (store_mem_miss_get(ctx, group, key))
		return -1;
	if (at == NULL)
		return 0;
	buf_bytes(row, rowtree_row(at));
	return 1;
}

static struct store_cursor *cursor_new(struct store_mem *m, struct rowtree *root, struct bytes from, bool reverse)
{
	struct store_cursor *c = mem_new(sizeof *c);

	c->m = m;
	c->root = rowtree_hold(root);
	rowtree_seek(c->root, from, reverse, &c->walk);
	m->cursors++;
	return c;
}

static void next_tombstone(struct store_cursor *c)
{
	struct bytes row;

	if (!rowtree_next(&c->deleted_walk, &c->tombstone, &row))
		c->tombstone = BYTES_NONE;
}

static struct store_cursor *with_tombstones(struct store_cursor *c, struct rowtree *deleted, struct bytes from)
{
	c->deleted = rowtree_hold(deleted);
	rowtree_seek(deleted, from, c->walk.reverse, &c->deleted_walk);
	next_tombstone(c);
	return c;
}

static void set_holes(struct store_cursor *c, struct holes *h, struct bytes from)
{
	c->holes = holes_hold(h);
	c->ahead = holes_ahead(h, from, c->until, c->reverse);
}

static struct store_cursor *seek(void *ctx, uint64_t group, struct bytes from, struct bytes until, bool reverse)
{
	struct group *g = store_mem_find(ctx, group);
	struct store_cursor *c = with_tombstones(cursor_new(ctx, visible(g).root, from, reverse), g != NULL ? g->deleted : NULL, from);

	c->until = bytes_copy(until);
	c->reverse = reverse;
	set_holes(c, visible(g).holes, from);
	c->group = group;
	return c;
}

static bool misses(struct store_cursor *c)
{
	if (c->ahead != NULL) {
		struct rowtree_walk ahead = c->walk;
		struct bytes key, row;

		c->damaged = !rowtree_next(&ahead, &key, &row) || holes_reached(c->ahead, key, c->reverse);
	}
	if (c->damaged && !c->looks)
		store_mem_miss_block(c->m, c->group);
	return c->damaged || store_mem_miss_next(c->m, c->group, &c->walk);
}

/* Rows that may be missing are. */
static bool next(struct store_cursor *c, struct bytes *key, struct bytes *row)
{
	return !misses(c) && rowtree_next(&c->walk, key, row) &&
	       (c->until.n == 0 || (c->reverse ? bytes_cmp(*key, c->until) >= 0 : bytes_cmp(*key, c->until) < 0));
}

/* It comes back with every tombstone, so that few keys are enough to meet some. */
static bool step(struct store_cursor *c, struct bytes *key, struct bytes *row)
{
	struct rowtree_walk ahead;
	int order;

	if (c->tombstone.n == 0)
		return next(c, key, row);
	if (misses(c))
		return false;
	ahead = c->walk;
	order = !rowtree_next(&ahead, key, row) ? -1 : c->reverse ? bytes_cmp(*key, c->tombstone) : bytes_cmp(c->tombstone, *key);
	*key = c->tombstone;
	*row = BYTES_NONE;
	if (order <= 0)
		next_tombstone(c);
	if (order >= 0)
		return next(c, key, row);
	return c->until.n == 0 || (bytes_cmp(*key, c->until) >= 0) == c->reverse;
}

static void close_cursor(struct store_cursor *c)
{
	if (c == NULL)
		return;
	c->m->cursors--;
	if (c->g != NULL) {
		c->g->snapshots--;
		c->m->snapshots--;
	}
	rowtree_release(c->root);
	rowtree_release(c->deleted);
	holes_drop(c->holes);
	free((void *)c->until.p);
	free(c);
}

static bool locks(void *ctx, uint64_t group, void (*each)(void *arg, struct bytes key, struct bytes row), void *arg)
{
	struct rowtree *root = remains_of(store_mem_find(ctx, group));
	struct rowtree_walk walk;
	struct bytes key, row;

	rowtree_seek(root, BYTES_NONE, false, &walk);
	while (rowtree_next(&walk, &key, &row))
		if (store_row_worth(key, row).locked && !store_mem_miss_get(ctx, group, key))
			each(arg, key, row);
	return true;
}

static struct store_cursor *snapshot(void *ctx, uint64_t group, struct store_meta *out)
{
	struct store_mem *m = ctx;
	struct group *g = store_mem_find(m, group);
	struct store_cursor *c;

	if (g == NULL || !g->there)
		return NULL;
	*out = g->behind ? g->before.meta : store_mem_last(g)->meta;      /* of the rows, which may be ahead of what was reported */
	c = with_tombstones(cursor_new(m, visible(g).root, BYTES_NONE, false), g->deleted, BYTES_NONE);
	c->g = g;
	set_holes(c, visible(g).holes, BYTES_NONE);
	c->group = group;
	g->snapshots++;
	m->snapshots++;
	return c;
}

static struct store_cursor *look(struct store_cursor *snapshot, struct bytes from)
{
	struct store_cursor *c = with_tombstones(cursor_new(snapshot->m, snapshot->root, from, false), snapshot->deleted, from);

	c->group = snapshot->group;
	c->looks = true;
	set_holes(c, snapshot->holes, from);
	return c;
}

static bool damaged(const struct store_cursor *c)
{
	return c->damaged;
}

static struct store_cursor *remains(void *ctx, uint64_t group, struct hole range, struct store_meta *out)
{
	struct group *g = store_mem_find(ctx, group);
	struct store_cursor *c;

	if (g == NULL || !g->there)
		return NULL;
	*out = visible(g).meta;
	c = with_tombstones(cursor_new(ctx, remains_of(g), range.from, false), g->deleted, range.from);
	c->group = group;
	c->g = g;
	g->snapshots++;
	c->m->snapshots++;
	return c;
}

const struct store_ops store_mem_readers = {
	.scan_all = scan_all,
	.meta = meta,
	.attempt = store_mem_miss_attempt,
	.await = store_mem_miss_await,
	.release = store_mem_miss_release,
	.get = get,
	.seek = seek,
	.next = next,
	.step = step,
	.close = close_cursor,
	.locks = locks,
	.snapshot = snapshot,
	.look = look,
	.damaged = damaged,
	.holes = holes,
	.remains = remains,
};
