/* Closes the holes that no log can fill.  The survivors have settled, and only their stores run meanwhile. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "base/wait.h"
#include "replica/repair/row_patch.h"
#include "rescue/rescue_impl.h"

#define UNFLUSHED_BYTES_MAX (128u << 20)

enum transfer { COPY_ROWS, DELETE_ROWS, DELETE_ITEMS };

static struct holes *copy_of_holes(const struct rescue_group *g)
{
	const struct store store = lsm_store(g->on->store);
	const struct holes *of = store.ops->holes(store.ctx, g->id);
	struct holes *copy = NULL;

	for (size_t i = 0; of != NULL && i < of->n; i++)
		holes_add(&copy, of->v[i]);
	return copy;
}

/* By the counts, because the definition may be in a hole. */
static bool has_local_rows(const struct rescue_group *g)
{
	for (size_t i = 0; i < STORE_LOCALS_MAX; i++)
		if (group_stored(g->g)->local[i].index != 0)
			return true;
	return false;
}

/* An item and its rows in local indexes must be of the same time.  Their keys have only the hash in common. */
static void widen_to_collections(const struct rescue_group *g, struct holes **holes)
{
	struct holes *narrow = has_local_rows(g) ? holes_hold(*holes) : NULL;

	for (size_t i = 0; narrow != NULL && i < narrow->n; i++) {
		struct hole h = narrow->v[i];
		struct buf end = { 0 };

		h.from.n = MIN(h.from.n, KEY_HASH_N);
		if (h.until.n > KEY_HASH_N)
			h.until = key_after(&end, (struct bytes){ h.until.p, KEY_HASH_N }) ? buf_view(&end)
			                                                                   : BYTES_NONE;
		holes_add(holes, h);
		buf_fini(&end);
	}
	holes_drop(narrow);
}

/* Opens `out` for as much of the range as a batch takes. */
static void read_slice(const struct rescue_group *of, struct hole range, enum transfer what, struct row_patch *out)
{
	const struct store store = lsm_store(of->on->store);
	struct store_cursor *rows = store.ops->remains(store.ctx, of->id, range, &(struct store_meta){ 0 });
	struct bytes key, row;
	size_t bytes = 0;

	row_patch_open(out, range);
	while (store.ops->next(rows, &key, &row) && bytes_within(key, range.from, range.until)) {
		if (bytes >= STORE_BATCH_BYTES) {
			buf_set(&out->until, key);
			break;
		}
		bytes += key.n + row.n;
		if (what != DELETE_ITEMS || !key_is_system(key))
			row_patch_put(out, key, what == COPY_ROWS ? row : BYTES_NONE);
	}
	store.ops->close(rows);
}

static void transfer(const struct rescue_group *from, const struct rescue_group *to, struct holes *ranges,
                     enum transfer what)
{
	const struct store store = lsm_store(to->on->store);
	struct row_patch patch = { .rows = NULL };

	for (struct holes *rest = holes_hold(ranges); rest != NULL; holes_remove(&rest, row_patch_range(&patch))) {
		read_slice(from, rest->v[0], what, &patch);
		store.ops->mend(store.ctx, row_patch_batch(&patch, to->id, rest), row_patch_range(&patch));
		while (lsm_unflushed_bytes(to->on->store) > UNFLUSHED_BYTES_MAX) {
			wait_sleep_ms(1);
			lsm_poll(to->on->store);
		}
	}
	row_patch_close(&patch);
}

static void subtract_holes(struct holes **from, const struct holes *these)
{
	for (size_t i = 0; these != NULL && i < these->n; i++)
		holes_remove(from, these->v[i]);
}

static void fill_from_spare(struct rescue_group *g, const struct rescue_group *spare)
{
	struct holes *lacked = copy_of_holes(spare), *given;

	if (spare->slot != g->slot) {
		widen_to_collections(g, &g->lost);
		widen_to_collections(g, &lacked);
	}
	given = holes_hold(g->lost);
	subtract_holes(&given, lacked);
	transfer(g, g, given, DELETE_ROWS);
	subtract_holes(&g->lost, given);
	if (group_high(g->g).n > 0) /* the spare may not have seen a split */
		holes_remove(&given, (struct hole){ .from = group_high(g->g) });
	transfer(spare, g, given, COPY_ROWS);
	if (given != NULL)
		g->time = MIN(g->time, spare->time);
	holes_drop(given);
	holes_drop(lacked);
}

static int most_advanced_first(const void *a, const void *b)
{
	const struct rescue_group *x = a, *y = b;

	return mem_order_u64(&y->slot, &x->slot);
}

bool rescue_holes_close(struct rescue *r)
{
	bool any = false;

	if (r->nspares > 0)
		qsort(r->spare, r->nspares, sizeof *r->spare, most_advanced_first);
	for (struct rescue_group *g = r->group; g < r->group + r->ngroups; g++) {
		g->lost = copy_of_holes(g);
		any |= g->lost != NULL;
		for (size_t i = 0; i < r->nspares && g->lost != NULL; i++)
			if (r->spare[i].id == g->id)
				fill_from_spare(g, &r->spare[i]);
		widen_to_collections(g, &g->lost);
		transfer(g, g, g->lost, DELETE_ITEMS);
		r->has_lost_rows |= g->lost != NULL;
	}
	return any;
}
