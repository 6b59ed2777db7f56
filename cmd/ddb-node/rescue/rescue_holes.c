/* Closes the holes that no log can fill.  The survivors have settled, and only their stores run meanwhile. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "base/wait.h"
#include "replica/repair/row_patch.h"
#include "rescue/rescue_impl.h"
#include "store/retained_id.h"

#define UNFLUSHED_BYTES_MAX (128u << 20)

struct transfer {
	const struct rescue_group *to;
	const struct rescue_group *from;    /* gives the rows that `to` lacks.  NULL: `to` deletes its rows, */
	uint64_t items_until, system_until; /* if they were written up to these times */
};

/* The system rows of such a replica are not those of g. */
static bool is_of_other_group(const struct rescue_group *spare, const struct rescue_group *g)
{
	return spare->id != g->id && retained_id_group(spare->id) != g->id;
}

static struct holes *copy_of_holes(const struct rescue_group *g)
{
	const struct store store = lsm_store(g->on->store);

	return holes_hold(store.ops->holes(store.ctx, g->id));
}

/* By the counts, because the definition may be in a hole. */
static bool has_local_rows(const struct rescue_group *g)
{
	const struct store store = lsm_store(g->on->store);
	struct store_meta meta;

	store.ops->meta(store.ctx, g->id, &meta);
	for (size_t i = 0; i < STORE_LOCALS_MAX; i++)
		if (meta.local[i].index != 0)
			return true;
	return false;
}

/* An item and its rows in local indexes must be of the same time.  Their keys have only the hash in common. */
static void widen_to_collections(struct holes **holes)
{
	struct holes *narrow = holes_hold(*holes);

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

static bool has_row(const struct rescue_group *g, struct bytes key)
{
	const struct store store = lsm_store(g->on->store);
	struct buf row = { 0 };
	bool has = store.ops->get(store.ctx, g->id, key, &row) == 1;

	buf_fini(&row);
	return has;
}

static bool is_written_after(struct bytes row, uint64_t time)
{
	struct image im = { 0 };

	return image_of_row(row, &im) && im.time > time;
}

/* Opens `out` for as much of the range as a batch takes. */
static void read_slice(const struct transfer *t, struct hole range, struct row_patch *out)
{
	const struct rescue_group *of = t->from != NULL ? t->from : t->to;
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
		if (t->from != NULL && !(is_of_other_group(t->from, t->to) && key_is_system(key)) &&
		    !has_row(t->to, key))
			row_patch_put(out, key, row);
		if (t->from == NULL && !is_written_after(row, key_is_system(key) ? t->system_until : t->items_until))
			row_patch_put(out, key, BYTES_NONE);
	}
	store.ops->close(rows);
}

static void transfer(struct transfer t, struct holes *ranges)
{
	const struct rescue_group *to = t.to;
	const struct store store = lsm_store(to->on->store);
	struct row_patch patch = { .rows = NULL };

	for (struct holes *rest = holes_hold(ranges); rest != NULL; holes_remove(&rest, row_patch_range(&patch))) {
		read_slice(&t, rest->v[0], &patch);
		store.ops->mend(store.ctx, row_patch_batch(&patch, to->id, rest), row_patch_range(&patch));
		while (lsm_unflushed_bytes(to->on->store) > UNFLUSHED_BYTES_MAX) {
			wait_sleep_ms(1);
			lsm_poll(to->on->store);
		}
	}
	row_patch_close(&patch);
}

static void fill_from_spare(struct rescue_group *g, const struct rescue_group *spare)
{
	const bool is_ancestor = is_of_other_group(spare, g), lags = is_ancestor || spare->slot != g->slot;
	const bool has_locals = has_local_rows(g) || has_local_rows(spare);
	const uint64_t until = lags ? spare->time : UINT64_MAX;
	struct holes *lacked = copy_of_holes(spare), *given;

	if (lags && has_locals) {
		widen_to_collections(&g->lost);
		widen_to_collections(&lacked);
	}
	given = holes_hold(g->lost);
	holes_subtract(&given, lacked);
	transfer((struct transfer){ .to = g,
	                            .items_until = has_locals ? UINT64_MAX : until,
	                            .system_until = is_ancestor ? 0 : until },
	         given);
	holes_subtract(&g->lost, given);
	if (group_high(g->g).n > 0) /* the spare may not have seen a split */
		holes_remove(&given, (struct hole){ .from = group_high(g->g) });
	if (is_ancestor)
		holes_remove(&given, (struct hole){ .until = group_low(g->g) });
	transfer((struct transfer){ .to = g, .from = spare }, given);
	for (size_t i = 0; lags && given != NULL && i < given->n; i++)
		holes_add(&g->outdated, given->v[i]);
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

struct copies {
	struct rescue_group *v;
	size_t n;
};

/* The rows that a snapshot with holes has replaced are one more replica that lags, with the id of their store. */
static void add_retained(struct copies *to, const struct rescue_group *of)
{
	const struct store store = lsm_store(of->on->store);
	struct store_meta meta;

	for (uint32_t i = 0; store.ops->meta(store.ctx, retained_id(of->id, i), &meta) == 1; i++)
		MEM_PUSH(to->v, to->n,
		         (struct rescue_group){ .id = retained_id(of->id, i),
		                                .on = of->on,
		                                .slot = meta.applied,
		                                .time = meta.clock });
}

/* A node that has missed the split which made g still has the keys of g in the replica of an ancestor. */
static void add_ancestors(struct copies *to, const struct rescue_group *g, const struct rescue_group *v, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct group *replica = replica_find(v[i].on->node, v[i].id);

		if (v[i].id != g->id && group_table(replica) == group_table(g->g) &&
		    group_in_range(replica, group_low(g->g)))
			MEM_PUSH(to->v, to->n, v[i]);
	}
}

static void fill_from_copies(const struct rescue *r, struct rescue_group *g)
{
	struct copies copies = { .n = 0 };

	add_retained(&copies, g);
	for (size_t i = 0; i < r->nspares; i++) {
		const struct rescue_group *spare = &r->spare[i];

		if (spare->id != g->id)
			continue;
		MEM_PUSH(copies.v, copies.n, *spare);
		add_retained(&copies, spare);
	}
	add_ancestors(&copies, g, r->group, r->ngroups);
	add_ancestors(&copies, g, r->spare, r->nspares);
	if (copies.n > 0)
		qsort(copies.v, copies.n, sizeof *copies.v, most_advanced_first);
	for (size_t i = 0; i < copies.n && g->lost != NULL; i++)
		fill_from_spare(g, &copies.v[i]);
	free(copies.v);
}

bool rescue_holes_close(struct rescue *r)
{
	bool any = false;

	for (struct rescue_group *g = r->group; g < r->group + r->ngroups; g++) {
		g->lost = copy_of_holes(g);
		any |= g->lost != NULL;
		if (g->lost != NULL)
			fill_from_copies(r, g);
		if (has_local_rows(g))
			widen_to_collections(&g->lost);
		transfer((struct transfer){ .to = g, .items_until = UINT64_MAX }, g->lost);
		r->has_lost_rows |= rescue_group_is_damaged(g);
	}
	return any;
}
