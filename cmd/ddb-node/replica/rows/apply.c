#include "replica/rows/apply.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "data/by_id.h"
#include "item/item.h"
#include "replica/replica_impl.h"
#include "store/system_row.h"

#define SLICE_SLOTS 128                 /* most slots that a turn adds to a batch */
#define PREFETCH_ROWS 64                /* old images that are fetched from the disk at once */
#define CACHE_BYTES_MAX (16u << 20)     /* of entries that a group keeps in memory for replicas that lag */
#define CACHE_ALL_BYTES_MAX (64u << 20) /* of all groups: when a node is down, most groups have a replica that lags */

struct row_ref { /* offsets of a row in the batch's memory, which moves while it grows */
	size_t key, key_n, row, row_n;
	uint64_t head, slot; /* head: bytes_head of the key */
	struct store_was was;
};

/*
 * The next batch for the store.  It grows as entries are chosen: building it at once would block the loop for
 * milliseconds.
 */
struct batch {
	struct store_batch *b;
	struct row_ref *refs;
	size_t n, cap;
	uint64_t before;  /* the slot before its first one */
	uint64_t since;   /* when its first slot was chosen */
	uint64_t barrier; /* the slot of the barrier that ends it; 0: none does */
	bool ends;        /* a split, or a stream turned on or off, ends it */
	/* for a split, which is alone in its batch: offset and length of the child's first key */
	size_t low, low_n;
};

/* The delete that left a tombstone has counted already when the tombstone is swept. */
static bool deletes_item(const struct entry_row *row)
{
	return (row->flags & (ENTRY_ROW_DELETE | ENTRY_ROW_SWEPT)) == ENTRY_ROW_DELETE && !system_row_is(row->key) &&
	       key_local(row->key) == 0;
}

static void add_row(struct batch *t, uint64_t slot, const struct entry *e, const struct entry_row *row,
                    struct store_was was)
{
	struct row_ref *p;

	MEM_GROW(t->refs, t->n, t->cap, 64);
	p = &t->refs[t->n++];
	*p = (struct row_ref){
		.key = t->b->memory.n, .key_n = row->key.n, .head = bytes_head(row->key), .slot = slot, .was = was
	};
	buf_bytes(&t->b->memory, row->key);
	p->row = t->b->memory.n;
	if (row->flags & (ENTRY_ROW_PUT | ENTRY_ROW_VERSIONED))
		store_row_put(&t->b->memory, slot, e, row);
	if (deletes_item(row) && e->timestamp > t->b->meta.deleted_clock)
		t->b->meta.deleted_clock = e->timestamp;
	p->row_n = t->b->memory.n - p->row;
}

/* By key, the newest slot first. */
static int by_key_newest_first(const void *pa, const void *pb, void *arg)
{
	const struct row_ref *a = pa, *b = pb;
	const uint8_t *memory = arg;
	int c;

	if (a->head != b->head)
		return a->head < b->head ? -1 : 1;
	c = bytes_cmp((struct bytes){ memory + a->key, a->key_n }, (struct bytes){ memory + b->key, b->key_n });
	return c != 0 ? c : a->slot > b->slot ? -1 : a->slot < b->slot;
}

static void finish_rows(struct batch *t)
{
	const uint8_t *m = t->b->memory.p;
	struct store_row *rows = mem_new(t->n * sizeof *rows);
	size_t n = 0;

	if (t->n > 0)
		qsort_r(t->refs, t->n, sizeof *t->refs, by_key_newest_first, (void *)m);
	for (size_t i = 0; i < t->n; i++) {
		const struct row_ref *p = &t->refs[i];
		struct bytes key = { m + p->key, p->key_n };

		if (n > 0 && p[-1].head == p->head && bytes_eq(rows[n - 1].key, key))
			/* an older version in this batch: the store must hear what preceded that one */
			rows[n - 1].was = p->was;
		else
			rows[n++] = (struct store_row){ key, { m + p->row, p->row_n }, p->was };
	}
	t->b->rows = rows;
	t->b->n = n;
}

/* Change records count, too: their old images may be much larger than the new ones. */
static size_t bytes_of(const struct group *g, const struct batch *t)
{
	return t->b->memory.n + g->change_log.rows.memory.n;
}

/* An entry without rows counts as one. */
static uint64_t rows_of(const struct group *g, const struct batch *t)
{
	return MAX(t->n, g->submitted.slot - t->before);
}

static bool is_full(const struct group *g, const struct batch *t)
{
	return t->barrier != 0 || t->ends || rows_of(g, t) >= STORE_BATCH_ROWS || bytes_of(g, t) >= STORE_BATCH_BYTES;
}

static void add_split(struct node *n, struct group *g, struct batch *t, uint64_t slot, const struct entry *e)
{
	struct buf rows = { 0 };
	struct entry_row row;

	for (struct bytes rest = split_as_write(g, slot, e, &rows).rows; entry_row_next(&rest, &row);)
		add_row(t, slot, e, &row, (struct store_was){ 0 });
	buf_fini(&rows);
	split_apply(n, g, slot, e, t->b);
	t->low = t->b->memory.n;
	t->low_n = e->low.n;
	buf_bytes(&t->b->memory, e->low);
}

/* False: an old image has missed, and nothing is added. */
static bool add_rows(struct node *n, struct group *g, struct batch *t, uint64_t slot, const struct entry *e)
{
	struct change_log_entry h = change_log_record_entry(g, slot, e);
	uint64_t deleted_clock = t->b->meta.deleted_clock;
	size_t rows = t->n, bytes = t->b->memory.n;
	struct bytes rest = e->rows;
	struct entry_row row;

	while (entry_row_next(&rest, &row)) {
		struct store_was was = change_log_record_row(n, g, &h, &row);

		add_row(t, slot, e, &row, was);
	}
	if (attempt_missed(n)) {
		change_log_record_undo(g, &h);
		t->n = rows;
		t->b->memory.n = bytes;
		t->b->meta.deleted_clock = deleted_clock;
		return false;
	}
	t->ends = h.switches;
	return true;
}

/*
 * The entry after `submitted` has missed.  The next ones probably will, too, so their fetches overlap with its own.
 * Returns the last slot that it has covered.  As a rule old images are as large as new ones, which bounds their memory.
 */
static uint64_t prefetch(struct node *n, struct group *g, uint64_t last)
{
	uint64_t slot = g->submitted.slot + 1;
	struct buf scratch = { 0 };
	size_t rows = 0, bytes = 0;
	struct bytes raw;
	struct entry e;

	while (slot < last && rows < PREFETCH_ROWS && bytes < STORE_BATCH_BYTES &&
	       wire_entry(n, g, slot + 1, &scratch, &raw) && entry_get(raw, &e)) {
		rows += change_log_record_prefetch(n, g, ++slot, &e);
		bytes += raw.n;
	}
	buf_fini(&scratch);
	return slot;
}

static void add_entries(struct node *n, struct group *g, struct batch *t, uint64_t last)
{
	struct buf scratch = { 0 };

	for (uint64_t slot = g->submitted.slot + 1; slot <= last && !is_full(g, t); slot++) {
		struct entry_hash hash = g->submitted.hash;
		struct bytes raw;
		struct entry e;
		bool ok = wire_entry(n, g, slot, &scratch, &raw);

		assert(ok);
		entry_hash_next(&hash, slot, raw); /* first, because reading in order hides the misses of the cache */
		ok = entry_get(raw, &e);
		assert(ok);
		t->ends = e.type == ENTRY_SPLIT;
		if (e.type == ENTRY_SPLIT && slot > t->before + 1)
			break; /* it gets a batch of its own */
		if (e.type == ENTRY_SPLIT)
			add_split(n, g, t, slot, &e);
		if (e.type == ENTRY_WRITE && !add_rows(n, g, t, slot, &e))
			break;
		if (e.type == ENTRY_CONFIG)
			wire_config_of_entry(raw, slot, &g->submitted.config);
		if (e.type == ENTRY_BARRIER)
			t->barrier = slot;
		g->submitted.hash = hash;
		g->submitted.slot = slot;
		g->submitted.clock = e.timestamp;
		g->submitted.origin = e.origin;
	}
	buf_fini(&scratch);
}

static void finish_meta(struct group *g, struct store_meta *m)
{
	struct buf config = { 0 };

	m->applied = g->submitted.slot;
	m->clock = g->submitted.clock;
	m->hash = g->submitted.hash;
	m->config_slot = g->submitted.config.slot;
	wire_config_to_entry(&config, &g->submitted.config, 0);
	entry_stamp(&config, g->submitted.origin, 0); /* needed if the log is trimmed up to this slot */
	assert(config.n <= sizeof m->config);
	memcpy(m->config, config.p, config.n);
	m->config_bytes = (uint32_t)config.n;
	buf_fini(&config);
}

/*
 * An entry can be chosen before its record is on our own disk.  The store must not get it before: a power cut could
 * keep the rows and lose the record.
 */
static uint64_t durable_upto(const struct node *n, const struct group *g, uint64_t last)
{
	uint64_t durable = wal_durable(n->wal);

	for (uint64_t slot = g->submitted.slot + 1; slot <= last; slot++)
		if (glog_at(&g->log, slot)->position >= durable || !split_may_apply(n, g, slot))
			return slot - 1;
	return last;
}

static struct batch *new_batch(const struct group *g)
{
	struct batch *t = mem_new(sizeof *t);

	t->b = mem_new(sizeof *t->b);
	t->b->group = g->id;
	t->b->meta.deleted_clock = g->deleted_clock;
	buf_room(&t->b->memory, g->batch_bytes); /* avoid repeated reallocation */
	t->before = g->submitted.slot;
	t->since = g->apply_since;
	return t;
}

static void grow_batch(struct node *n, struct group *g)
{
	bool resumes = attempt_is_ready(&g->old_images);
	uint64_t last = g->chosen;

	if (g->batch != NULL && is_full(g, g->batch))
		return;
	if (last > g->submitted.slot + SLICE_SLOTS)
		last = g->submitted.slot + SLICE_SLOTS;
	if (resumes && last > g->old_images_upto)
		last = g->old_images_upto; /* or a busy group would never release what it has fetched */
	last = durable_upto(n, g, last);
	if (last == g->submitted.slot || !attempt_begin(n, &g->old_images, ATTEMPT_CLIENT))
		return;
	change_log_load(n, g); /* before any entry: a missing change log begins at the time of the store */
	if (g->batch == NULL)
		g->batch = new_batch(g);
	if (n->past != NULL && g->repair != NULL)
		past_rows_forget(n, g, 0);
	if (n->past == NULL || past_rows_complete(n, g, last))
		add_entries(n, g, g->batch, last);
	if (g->old_images.store.damaged != 0)
		repair_changes_stalled(n, g);
	if (attempt_missed(n)) /* a later entry must not make this one wait for a repair */
		g->old_images_upto = g->repair == NULL ? prefetch(n, g, last) : last;
	if (attempt_end_slice(n, &g->old_images, g) && resumes && g->submitted.slot < g->chosen)
		turn_changed(n, g);
	assert(!g->batch->b->memory.over);
	g->apply_since = g->submitted.slot < g->chosen ? n->now : 0;
}

bool apply_rests(const struct group *g)
{
	return g->submitted.slot == g->chosen && !g->applying && g->install.transfer == 0 && g->batch == NULL;
}

/*
 * Is the batch large or old enough?  A row costs less in a large batch, and requests rarely wait for the store.  The
 * delay has jitter, so that the groups do not all submit at once.
 */
static bool is_due(const struct node *n, const struct group *g)
{
	const struct batch *t = g->batch;
	uint64_t half = n->opt.apply_delay_us / 2;

	return t->barrier != 0 || t->ends || split_is_near(g) || rows_of(g, t) >= n->opt.apply_rows ||
	       bytes_of(g, t) >= n->opt.apply_bytes || g->hurried > t->before ||
	       n->now >= t->since + half + by_id_hash(g->id + t->before + ((uint64_t)n->self << 40)) % (half + 1);
}

static void finish_split(struct batch *t)
{
	struct store_meta *m = &t->b->child_meta;
	const struct store_meta *of = &t->b->meta;

	if (t->low_n == 0)
		return;
	t->b->split = (struct bytes){ t->b->memory.p + t->low, t->low_n };
	m->applied = of->applied;
	m->clock = of->clock;
	m->deleted_clock = of->deleted_clock;
	m->hash = of->hash;
}

void apply_run(struct node *n, struct group *g)
{
	struct batch *t;

	if (group_is_log_only(g) && g->state.phase != PHASE_INSTALLING)
		log_replica_run(n, g);
	if (!group_applies(g))
		return;
	if (g->repair == NULL || !repair_holds_entries(n, g))
		grow_batch(n, g);
	t = g->batch;
	/* A stalled store would pile up memtables.  The overlays have a limit. */
	if (t == NULL || t->before == g->submitted.slot || g->applying || !is_due(n, g) || n->hung_disk.stalled)
		return;
	g->batch = NULL;
	g->deleted_clock = t->b->meta.deleted_clock;
	g->batch_bytes = t->b->memory.n;
	buf_fit(&t->b->memory);
	finish_rows(t);
	finish_meta(g, &t->b->meta);
	finish_split(t);
	for (size_t i = 0; i < t->b->n; i++)
		resident_put(&g->resident, t->b->rows[i].key, t->b->rows[i].row);
	t->b->urgent = split_is_near(g);
	g->applying_split = t->low_n > 0;
	g->applying_child = t->b->child;
	g->applying = true;
	g->applying_barrier = t->barrier;
	g->applying_since = t->since;
	change_log_submit(n, g); /* the store must have the changes before their entries */
	n->store.ops->apply(n->store.ctx, t->b);
	free(t->refs);
	free(t);
}

void apply_forget(struct group *g)
{
	attempt_fini(&g->old_images);
	if (g->batch == NULL)
		return;
	buf_fini(&g->batch->b->memory);
	free(g->batch->b);
	free(g->batch->refs);
	free(g->batch);
	g->batch = NULL;
	change_log_forget(g);
}

void apply_done(struct node *n, struct group *g, const struct store_meta *meta)
{
	uint64_t lagging = group_lagging(g), forget = meta->applied;

	g->meta = *meta;
	g->applying = false;
	metrics_observe(&n->metrics.apply_lag_us, n->now - g->applying_since);
	overlay_applied(g->overlay, meta->applied);
	/* Replicas that lag a little get entries from memory, others from the log. */
	if (lagging <= forget && g->log.cached < CACHE_BYTES_MAX && n->cached < CACHE_ALL_BYTES_MAX)
		forget = lagging - 1;
	glog_forget(&g->log, forget);
	if (g->applying_split)
		split_applied(n, g, g->applying_child);
	g->applying_split = false;
	if (g->applying_barrier != 0 && g->applying_barrier == meta->applied)
		barrier_take(n, g, g->applying_barrier);
	turn_changed(n, g);
}
