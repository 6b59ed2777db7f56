#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "disk/lsm/lsm_impl.h"
#include "disk/lsm/lsm_search.h"
#include "disk/lsm/merge_iter.h"
#include "disk/run/blob.h"
#include "store/change_log_id.h"

/* A cursor whose blob misses fetches the next ones, too: so many times what it has read, and up to a page. */
#define BLOBS_AHEAD_FACTOR 3u
#define BLOBS_AHEAD_BYTES_MAX (1u << 20)

struct store_cursor {
	struct lsm *store;
	struct lsm_view *view;    /* NULL: there is no store */
	struct lsm_layers layers; /* of the view */
	struct lsm_memtable *active;
	struct merge_iter rows;
	struct lsm_passed passed;
	struct buf from, until;
	struct buf large;      /* the current row, if it is from a blob file */
	uint64_t large_bytes;  /* of all such rows so far */
	struct bytes key, row; /* the current one; if `pending`, the read of its blob has missed */
	bool pending;
	uint32_t space;
	struct share *share;
	bool reverse;
	unsigned parts_left;    /* spaces to read after this one: system rows may have their own */
	bool begun;             /* `rows` is initialized */
	bool tolerant, damaged; /* tolerant: damage is no miss (store_ops.look) */
	uint64_t group;
	struct holes *holes;
	const struct hole *ahead; /* the first of them on its way; NULL: none */
};

static struct lsm_layers layers_of(const struct lsm *s, uint64_t group)
{
	return lsm_view_layers(s->view, change_log_id_group(group) > 0);
}

bool lsm_get_memtable(struct lsm *s, uint64_t group, uint32_t space, struct bytes key, struct bytes *row)
{
	return memtable_get((*lsm_active(s, group))->rows, space, key, row) ||
	       lsm_search_frozen(s->view, space, key, row);
}

/* If the bytes of row from `at` on are a reference, its row replaces them. */
static int resolve(const struct lsm *s, struct buf *row, size_t at)
{
	struct blob_ref ref;

	if (row->n == at || !blob_ref_get((struct bytes){ row->p + at, row->n - at }, &ref))
		return 0;
	row->n = at;
	return run_pool_read_blob(s->pools.loop, &ref, row);
}

void lsm_attempt(void *ctx, struct store_attempt *a)
{
	fetch_attempt(((struct lsm *)ctx)->pools.fetcher, a);
}

struct lsm_read_totals lsm_read_totals(const struct lsm *s)
{
	struct cache_totals cache = run_pool_totals(s->pools.loop);
	struct fetch_totals fetched = fetch_totals(s->pools.fetcher);

	return (struct lsm_read_totals){
		.index_bytes = cache.index_bytes,
		.block_bytes = cache.block_bytes,
		.hits = cache.hits,
		.misses = cache.misses,
		.fetches = fetched.reads,
		.fetched_bytes = fetched.bytes,
	};
}

/* Ignores holes.  1 found, 0 absent, RUN_MISSED, or -1 for damage. */
static inline int get_row(struct lsm *s, const struct lsm_group *k, struct bytes key, struct buf *row)
{
	uint32_t space = k != NULL && k->space != 0 ? share_space_of(k->share, k->space, key) : 0;
	size_t before = row->n;
	struct bytes in_memory;
	int r;

	worker_thread_served(s->thread);
	if (space == 0)
		return 0;
	if (lsm_get_memtable(s, k->group, space, key, &in_memory)) {
		buf_bytes(row, in_memory);
		return in_memory.n > 0;
	}
	run_key(&s->key, space, key);
	r = lsm_search_get(layers_of(s, k->group), s->pools.loop, buf_view(&s->key), row);
	if (r > 0)
		r = resolve(s, row, before);
	if (r == -1)
		lsm_damage_met(s, s->pools.loop);
	return r < 0 ? r : row->n > before;
}

int lsm_get(void *ctx, uint64_t group, struct bytes key, struct buf *row)
{
	struct lsm *s = ctx;
	const struct lsm_group *k = lsm_group_find(s, group);
	int r = k != NULL && k->holes != NULL && holes_have(k->holes, key) ? -1 : get_row(s, k, key, row);

	if (r == -1)
		fetch_block(s->pools.fetcher, group);
	return r < 0 ? -1 : r;
}

/* --- cursors ------------------------------------------------------------------------------------------------------ */

static void add_sources(struct store_cursor *c, uint32_t space)
{
	const struct lsm_view *v = c->view;

	merge_iter_add_memtable(&c->rows, c->active->rows, space);
	for (size_t i = 0; i < v->nfrozen; i++)
		merge_iter_add_memtable(&c->rows, v->frozen[i]->rows, space);
	for (size_t i = 0; i < c->layers.n; i++)
		merge_iter_add_layer(&c->rows, &c->layers.layer[i]);
}

/* The cursor holds an immutable state, so begin can be called at any later time. */
static struct store_cursor *cursor_new(struct lsm *s, struct lsm_view *view, struct lsm_layers layers,
                                       struct lsm_memtable *active, uint32_t space, struct share *share, bool tolerant)
{
	struct store_cursor *c = mem_new(sizeof *c);

	*c = (struct store_cursor){
		.store = s,
		.view = view,
		.layers = layers,
		.active = active,
		.space = space,
		.share = share_hold(share),
		.tolerant = tolerant,
	};
	view->refs++;
	active->refs++;
	return c;
}

static struct store_cursor *cursor_of_group(struct lsm *s, const struct lsm_group *k)
{
	struct store_cursor *c = cursor_new(s, s->view, layers_of(s, k->group), *lsm_active(s, k->group), k->space,
	                                    k->share, false);

	c->group = k->group;
	c->holes = holes_hold(k->holes);
	return c;
}

/* Begins to read at c->from. */
static void begin_merge(struct store_cursor *c, uint32_t space)
{
	merge_iter_init(&c->rows, c->tolerant ? c->store->pools.scrub : c->store->pools.loop, buf_view(&c->from),
	                buf_view(&c->until), c->reverse);
	c->rows.losses = c->store->o.losses;
	add_sources(c, space);
	c->begun = true;
}

/* Begins to read the rows of a space in low <= key < high (n = 0: to the end).  until: as in store_ops.seek. */
static void begin_part(struct store_cursor *c, uint32_t space, struct bytes low, struct bytes high, struct bytes from,
                       struct bytes until)
{
	bool reverse = c->reverse;

	if (reverse ? high.n > 0 && (from.n == 0 || bytes_cmp(from, high) > 0) : bytes_cmp(from, low) < 0)
		from = reverse ? high : low; /* no row has the key of a split point */
	if (until.n > 0 && reverse && bytes_cmp(until, low) > 0)
		low = until;
	if (until.n > 0 && !reverse && (high.n == 0 || bytes_cmp(until, high) < 0))
		high = until;
	/* Forward, a space ends where the next one begins; backward it is the other way round. */
	run_key(&c->from, space + (reverse && from.n == 0), from);
	run_key(&c->until, space + (!reverse && high.n == 0), reverse ? low : high);
	begin_merge(c, space);
}

/* If a group has its system rows in another space, they sort before all its other keys. */
static void begin(struct store_cursor *c, struct bytes from, struct bytes until, bool reverse)
{
	const struct share *s = c->share;
	struct bytes low = s != NULL ? s->low : BYTES_NONE;
	bool apart = s != NULL && s->system_space != s->space,
	     system = from.n > 0 ? bytes_cmp(from, low) < 0 : !reverse;
	bool both = until.n == 0 || (bytes_cmp(until, low) < 0) == reverse;

	c->reverse = reverse;
	c->ahead = holes_ahead(c->holes, from, until, reverse);
	c->parts_left = apart && system == !reverse && both;
	if (apart && system)
		begin_part(c, s->system_space, BYTES_NONE, BYTES_NONE, from, BYTES_NONE);
	else
		begin_part(c, c->space, low, s != NULL ? s->high : BYTES_NONE, from, until);
}

static void begin_next(struct store_cursor *c)
{
	const struct share *s = c->share;

	merge_iter_fini(&c->rows);
	c->parts_left--;
	if (c->reverse)
		begin_part(c, s->system_space, BYTES_NONE, BYTES_NONE, BYTES_NONE, BYTES_NONE);
	else
		begin_part(c, c->space, s->low, s->high, BYTES_NONE, BYTES_NONE);
}

struct store_cursor *lsm_seek(void *ctx, uint64_t group, struct bytes from, struct bytes until, bool reverse)
{
	struct lsm *s = ctx;
	const struct lsm_group *k = lsm_group_find(s, group);
	struct store_cursor *c;

	if (k == NULL || k->space == 0) {
		c = mem_new(sizeof *c);
		c->store = s;
		return c;
	}
	c = cursor_of_group(s, k);
	c->passed.state = s->tombstones.state;
	begin(c, from, until, reverse);
	return c;
}

/* True: the cursor comes back with this tombstone. */
static bool stops_at(struct store_cursor *c, struct bytes key)
{
	enum lsm_tombstone_action action = lsm_tombstones_meet(c->store, &c->passed, key, c->reverse, &c->from);

	if (action == LSM_TOMBSTONE_SEEK) {
		merge_iter_fini(&c->rows);
		begin_merge(c, run_space(buf_view(&c->from)));
	}
	return action == LSM_TOMBSTONE_REPORT;
}

/* Moves c->key and c->row on.  Returns as merge_iter_next. */
static int next_row(struct store_cursor *c)
{
	int r = 0;

	while (!c->damaged) {
		r = merge_iter_next(&c->rows, &c->key, &c->row);
		if (r == 0 && c->parts_left > 0)
			begin_next(c);
		else if (r <= 0 || c->row.n > 0 || stops_at(c, c->key))
			break;
	}
	if (r > 0 && c->row.n > 0)
		lsm_tombstones_row(&c->passed);
	return r;
}

/* If c->row is a reference, its row replaces it.  Returns as merge_iter_next. */
static int read_large(struct store_cursor *c)
{
	struct blob_ref ref;
	int r;

	if (!blob_ref_get(c->row, &ref))
		return 1;
	buf_clear(&c->large);
	r = run_pool_read_blob(c->rows.pool, &ref, &c->large);
	c->pending = r == RUN_MISSED;
	if (c->pending)
		merge_iter_blobs_ahead(&c->rows, MIN(BLOBS_AHEAD_FACTOR * c->large_bytes, BLOBS_AHEAD_BYTES_MAX));
	if (r != 0)
		return r;
	c->large_bytes += ref.n;
	c->row = buf_view(&c->large);
	return 1;
}

bool lsm_step(struct store_cursor *c, struct bytes *key, struct bytes *row)
{
	int r;

	if (c->view == NULL)
		return false;
	worker_thread_served(c->store->thread);
	if (!c->begun)
		begin(c, BYTES_NONE, BYTES_NONE, false);
	r = c->pending ? 1 : next_row(c);
	if (c->ahead != NULL && (r == 0 || (r > 0 && holes_reached(c->ahead, run_short_key(c->key), c->reverse))))
		c->damaged = true;
	else if (r > 0)
		r = read_large(c);
	while (r == -1 && c->store->o.losses != NULL) { /* the row's blob is damaged */
		++*c->store->o.losses;
		r = next_row(c);
		if (r > 0)
			r = read_large(c);
	}
	if (r == -1)
		lsm_damage_met(c->store, c->rows.pool);
	c->damaged |= r == -1;
	if (c->damaged && !c->tolerant)
		fetch_block(c->store->pools.fetcher, c->group);
	if (r <= 0 || c->damaged)
		return false;
	*key = run_short_key(c->key);
	*row = c->row;
	return true;
}

bool lsm_next(struct store_cursor *c, struct bytes *key, struct bytes *row)
{
	while (lsm_step(c, key, row))
		if (row->n > 0)
			return true;
	return false;
}

void lsm_cursor_close(struct store_cursor *c)
{
	if (c == NULL)
		return;
	lsm_tombstones_close(c->store, &c->passed, fetch_has_missed(c->store->pools.fetcher));
	merge_iter_fini(&c->rows);
	if (c->view != NULL)
		lsm_release_view(c->store, c->view);
	lsm_memtable_drop(c->active);
	share_drop(c->share);
	holes_drop(c->holes);
	buf_fini(&c->from);
	buf_fini(&c->until);
	buf_fini(&c->large);
	free(c);
}

/* Rows that are applied later go to a new memtable (lsm_unshare_memtable). */
struct store_cursor *lsm_snapshot(void *ctx, uint64_t group, struct store_meta *meta)
{
	struct lsm *s = ctx;
	const struct lsm_group *k = lsm_group_find(s, group);

	if (k == NULL || k->space == 0)
		return NULL;
	*meta = k->meta;
	return cursor_of_group(s, k);
}

struct store_cursor *lsm_look(struct store_cursor *snapshot, struct bytes from)
{
	struct store_cursor *c = cursor_new(snapshot->store, snapshot->view, snapshot->layers, snapshot->active,
	                                    snapshot->space, snapshot->share, true);

	c->holes = holes_hold(snapshot->holes);
	begin(c, from, BYTES_NONE, false);
	return c;
}

struct store_cursor *lsm_remains(void *ctx, uint64_t group, struct hole range, struct store_meta *meta)
{
	struct store_cursor *c = lsm_snapshot(ctx, group, meta);

	if (c == NULL)
		return NULL;
	begin(c, range.from, range.until, false);
	c->ahead = NULL;
	return c;
}

bool lsm_damaged(const struct store_cursor *c)
{
	return c->damaged;
}

/* --- locks -------------------------------------------------------------------------------------------------------- */

struct candidates { /* keys that are locked somewhere, perhaps in an old version of the row */
	uint32_t space;
	struct bytes *key; /* owned */
	size_t n, cap;
	bool damaged;
};

static void add_candidate(void *arg, struct bytes key)
{
	struct candidates *c = arg;

	if (run_space(key) != c->space)
		return;
	MEM_GROW(c->key, c->n, c->cap, 16);
	c->key[c->n++] = bytes_copy(run_short_key(key));
}

static void add_of_run(struct lsm *s, const struct lsm_run *f, struct candidates *c)
{
	struct run *r;

	if (f->info.locked == 0)
		return;
	r = run_pool_open(s->pools.loop, &f->info);
	if (r == NULL || run_locked(r, add_candidate, c) == -1) {
		run_pool_blame(s->pools.loop, f->info.number);
		lsm_damage_met(s, s->pools.loop);
		c->damaged = true;
	}
}

static void add_of_layers(struct lsm *s, struct lsm_layers in, struct candidates *c)
{
	struct buf low = { 0 }, high = { 0 };

	run_key(&low, c->space, BYTES_NONE);
	run_key(&high, c->space + 1, BYTES_NONE);
	for (size_t i = 0; i < in.n; i++) {
		struct lsm_layer part = lsm_layer_slice(&in.layer[i], buf_view(&low), buf_view(&high));

		for (size_t k = 0; k < part.n; k++)
			add_of_run(s, part.run[k], c);
	}
	buf_fini(&low);
	buf_fini(&high);
}

static void add_of_memtable(const struct memtable *rows, struct candidates *c)
{
	struct memtable_walk w = memtable_seek(rows, c->space, BYTES_NONE, false);
	struct buf with_space = { 0 };
	struct bytes key, row;

	while (memtable_next(&w, &key, &row))
		if (store_row_worth(key, row).locked) {
			run_key(&with_space, c->space, key);
			add_candidate(c, buf_view(&with_space));
		}
	buf_fini(&with_space);
}

bool lsm_locks(void *ctx, uint64_t group, void (*each)(void *arg, struct bytes key, struct bytes row), void *arg)
{
	struct lsm *s = ctx;
	const struct lsm_group *k = lsm_group_find(s, group);
	struct candidates c = { 0 };
	struct buf row = { 0 };

	if (k == NULL || k->space == 0)
		return true;
	c.space = k->space;
	add_of_memtable((*lsm_active(s, group))->rows, &c);
	for (size_t i = 0; i < s->view->nfrozen; i++)
		add_of_memtable(s->view->frozen[i]->rows, &c);
	add_of_layers(s, layers_of(s, group), &c);
	if (c.n > 0)
		qsort(c.key, c.n, sizeof *c.key, bytes_order);
	for (size_t i = 0; i < c.n; i++) {
		int found;

		buf_clear(&row);
		/* get_row does not find the keys of other groups that share the space. */
		found = i == 0 || !bytes_eq(c.key[i], c.key[i - 1]) ? get_row(s, k, c.key[i], &row) : 0;
		c.damaged |= found == -1;
		if (found > 0 && store_row_worth(c.key[i], buf_view(&row)).locked)
			each(arg, c.key[i], buf_view(&row));
	}
	for (size_t i = 0; i < c.n; i++)
		free((void *)c.key[i].p);
	free(c.key);
	buf_fini(&row);
	if (c.damaged)
		fetch_block(s->pools.fetcher, group);
	return !c.damaged;
}
