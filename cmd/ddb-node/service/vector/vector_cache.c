#include "service/vector/vector_cache.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "service/service_impl.h"
#include "store/system_row.h"

#define PAGE_OVERHEAD_BYTES 512u /* its struct, its place in the cache, and what malloc adds */
#define DROPS_A_TICK_MAX 64u

struct vector_page {
	TAILQ_ENTRY(vector_page) lru;
	struct group *group;
	uint64_t used_at;
	uint8_t *records;
	size_t size, rows;      /* of the records */
	struct bytes low, high; /* its range; they point into `keys` */
	uint8_t keys[];
};

struct vector_cache {
	struct vector_shape shape;  /* owned */
	uint64_t slot;              /* the pages are as of this entry */
	struct vector_page **pages; /* by key */
	size_t n;
};

static struct vector_pool *pool_of(const struct node *n)
{
	return &service_of(n)->vector_pool;
}

void vector_cache_init(struct vector_pool *pool)
{
	*pool = (struct vector_pool){ .bytes = 0 };
	TAILQ_INIT(&pool->pages);
}

void vector_cache_fini(struct vector_pool *pool)
{
	buf_fini(&pool->records);
	buf_fini(&pool->high);
}

/* --- finding, adding and dropping pages --------------------------------------------------------------------------- */

static struct bytes records_of(const struct vector_page *p)
{
	return (struct bytes){ p->records, p->size };
}

static uint64_t cost_of(size_t size, struct bytes low, struct bytes high)
{
	return PAGE_OVERHEAD_BYTES + size + low.n + high.n;
}

/* How many pages begin at or before key. */
static size_t count_upto(const struct vector_cache *c, struct bytes key)
{
	size_t i;

	ARRAY_BISECT(i, c->n, bytes_cmp(c->pages[i]->low, key) <= 0);
	return i;
}

/* The page that has key, or NULL.  c may be NULL. */
static struct vector_page *page_of(const struct vector_cache *c, struct bytes key)
{
	size_t i = c != NULL ? count_upto(c, key) : 0;

	return i > 0 && vector_cache_below(key, c->pages[i - 1]->high) ? c->pages[i - 1] : NULL;
}

static void free_page(struct vector_pool *pool, struct vector_page *p)
{
	TAILQ_REMOVE(&pool->pages, p, lru);
	pool->bytes -= cost_of(p->size, p->low, p->high);
	free(p->records);
	free(p);
}

void vector_cache_drop(struct node *n, struct group *g)
{
	struct vector_cache *c = service_group(g)->vectors;

	if (c == NULL)
		return;
	for (size_t i = 0; i < c->n; i++)
		free_page(pool_of(n), c->pages[i]);
	free(c->pages);
	free((void *)c->shape.attribute.p);
	free((void *)c->shape.filterable.p);
	free(c);
	service_group(g)->vectors = NULL;
}

/* The group's cache goes with its last page. */
static void drop_page(struct node *n, struct vector_page *p)
{
	struct vector_cache *c = service_group(p->group)->vectors;
	size_t after = count_upto(c, p->low);

	if (c->n == 1) {
		vector_cache_drop(n, p->group);
		return;
	}
	memmove(c->pages + after - 1, c->pages + after, (c->n - after) * sizeof *c->pages);
	c->n--;
	free_page(pool_of(n), p);
}

/* Drop the least recently used page, if that was not used for idle_us. */
static bool evict(struct node *n, uint64_t idle_us)
{
	struct vector_page *p = TAILQ_FIRST(&pool_of(n)->pages);

	if (p == NULL || p->used_at + idle_us > turn_now(n))
		return false;
	drop_page(n, p);
	return true;
}

static bool make_room(struct node *n, uint64_t bytes, uint64_t idle_us)
{
	while (pool_of(n)->bytes + bytes > service_of(n)->opt.vector_bytes)
		if (!evict(n, idle_us))
			return false;
	return true;
}

void vector_cache_tick(struct node *n)
{
	for (unsigned i = 0; i < DROPS_A_TICK_MAX; i++)
		if (!evict(n, pool_of(n)->bytes > service_of(n)->opt.vector_bytes ? 0 : VECTOR_CACHE_IDLE_US))
			break;
}

static struct vector_cache *cache_new(const struct group *g, const struct vector_shape *shape)
{
	struct vector_cache *c = mem_new(sizeof *c);

	c->shape = (struct vector_shape){ bytes_copy(shape->attribute), bytes_copy(shape->filterable),
		                          shape->dimensions };
	c->slot = group_chosen(g);
	return c;
}

static struct bytes copy_to(uint8_t *at, struct bytes key)
{
	return (struct bytes){ key.n > 0 ? memcpy(at, key.p, key.n) : at, key.n };
}

/* Cache a copy of a page that has just been read, if there is room. */
static void keep(struct node *n, struct group *g, const struct vector_shape *shape, struct bytes low,
                 const struct vector_view *v, size_t rows)
{
	struct vector_cache **c = &service_group(g)->vectors;
	uint64_t cost = cost_of(v->records.n, low, v->high);
	struct vector_page *p;
	size_t i;

	if (!make_room(n, cost, VECTOR_CACHE_KEEP_US)) {
		metrics_add(&service_of(n)->metrics.vector_unkept, v->records.n);
		return;
	}
	p = mem_new(sizeof *p + low.n + v->high.n);
	*p = (struct vector_page){ .group = g, .used_at = turn_now(n), .size = v->records.n, .rows = rows };
	p->records = mem_copy(v->records.p, v->records.n);
	p->low = copy_to(p->keys, low);
	p->high = copy_to(p->keys + low.n, v->high);
	TAILQ_INSERT_TAIL(&pool_of(n)->pages, p, lru);
	pool_of(n)->bytes += cost;

	if (*c == NULL)
		*c = cache_new(g, shape);
	i = count_upto(*c, low);
	MEM_PUSH((*c)->pages, (*c)->n, NULL);
	memmove((*c)->pages + i + 1, (*c)->pages + i, ((*c)->n - 1 - i) * sizeof p);
	(*c)->pages[i] = p;
}

/* --- following the log -------------------------------------------------------------------------------------------- */

/* Put a record, or nothing, in the place of that of key, if p has one. */
static void replace(struct vector_pool *pool, struct vector_page *p, struct bytes key, struct bytes record)
{
	size_t at = 0, old = 0, size;

	for (; at < p->size; at += vector_record_at(records_of(p), at)->size) {
		const struct vector_record *r = vector_record_at(records_of(p), at);
		int order = bytes_cmp(vector_record_key(r), key);

		if (order == 0)
			old = r->size;
		if (order >= 0)
			break;
	}
	size = p->size - old + record.n;
	if (size > p->size)
		p->records = mem_resize(p->records, size);
	if (size != p->size)
		memmove(p->records + at + record.n, p->records + at + old, p->size - at - old);
	if (size < p->size)
		p->records = mem_resize(p->records, size + 1); /* never 0 bytes */
	copy_to(p->records + at, record);
	pool->bytes = pool->bytes - p->size + size;
	p->size = size;
	p->rows = p->rows - (old > 0) + (record.n > 0);
}

/* A page that has grown too large is dropped.  The next search reads its range again, as several pages. */
static void refresh(struct node *n, struct group *g, const struct entry_row *row)
{
	struct vector_cache *c = service_group(g)->vectors;
	struct vector_page *p = system_row_is(row->key) ? NULL : page_of(c, row->key);
	struct buf *record = &pool_of(n)->records;

	if (p == NULL || row->lock.n > 0) /* a lock does not change the item */
		return;
	buf_clear(record);
	if (!(row->flags & ENTRY_ROW_DELETE))
		vector_record_put(record, &c->shape, row->key, row->image);
	replace(pool_of(n), p, row->key, buf_view(record));
	if (p->size > 2 * VECTOR_CACHE_PAGE_BYTES || p->rows > 2 * VECTOR_CACHE_PAGE_ROWS)
		drop_page(n, p);
}

/* False: the log lacks the entry, or that may have changed rows that it does not list. */
static bool follow_entry(struct node *n, struct group *g, uint64_t slot)
{
	struct buf scratch = { 0 };
	struct entry_row row;
	struct bytes raw;
	struct entry e;
	bool ok = group_entry(n, g, slot, &scratch, &raw) && entry_get(raw, &e);

	if (ok && e.type == ENTRY_WRITE)
		while (entry_row_next(&e.rows, &row))
			refresh(n, g, &row);
	else
		ok = ok && (e.type == ENTRY_NOOP || e.type == ENTRY_CONFIG || e.type == ENTRY_BARRIER);
	buf_fini(&scratch);
	return ok;
}

void vector_cache_follow(struct node *n, struct group *g)
{
	struct vector_cache *c;

	while ((c = service_group(g)->vectors) != NULL && c->slot != group_chosen(g)) {
		if (!follow_entry(n, g, ++c->slot))
			vector_cache_drop(n, g);
		make_room(n, 0, 0);
	}
}

/* --- for searches ------------------------------------------------------------------------------------------------- */

/*
 * Rows without a record count as well, so that the work is bounded.  Returns the number of records; -1: a bad row, or a
 * miss.
 */
static long read_page(struct node *n, struct group *g, const struct vector_shape *shape, struct bytes from,
                      struct bytes to, struct vector_view *out)
{
	struct vector_pool *pool = pool_of(n);
	size_t seen = 0, bytes = 0;
	struct row_iter it;
	long rows = 0;

	buf_clear(&pool->records);
	buf_clear(&pool->high);
	row_iter_open(&it, n, g, from, to, false, group_chosen(g));
	while (row_iter_next_or_tombstone(&it) && vector_cache_below(it.key, to)) {
		if (seen++ == VECTOR_CACHE_PAGE_ROWS || bytes >= 2 * VECTOR_CACHE_PAGE_BYTES ||
		    pool->records.n >= VECTOR_CACHE_PAGE_BYTES) {
			to = it.key;
			break;
		}
		bytes += it.item.n;
		if (it.image.found && !system_row_is(it.key))
			rows += vector_record_put(&pool->records, shape, it.key, it.item);
	}
	buf_bytes(&pool->high, to);
	row_iter_close(&it);
	*out = (struct vector_view){ buf_view(&pool->records), buf_view(&pool->high), false };
	return it.bad || attempt_missed(n) ? -1 : rows;
}

static bool same_shape(const struct vector_shape *a, const struct vector_shape *b)
{
	return a->dimensions == b->dimensions && bytes_eq(a->attribute, b->attribute) &&
	       bytes_eq(a->filterable, b->filterable);
}

/* Where the gap in the cache ends that has `from`; at `to` at the latest. */
static struct bytes gap_end(const struct vector_cache *c, struct bytes from, struct bytes to)
{
	size_t next = c != NULL ? count_upto(c, from) : 0;

	return c != NULL && next < c->n && vector_cache_below(c->pages[next]->low, to) ? c->pages[next]->low : to;
}

bool vector_cache_get(struct node *n, struct group *g, const struct vector_shape *shape, struct bytes from,
                      struct bytes to, struct vector_view *out)
{
	struct service_group *s = service_group(g);
	struct vector_page *p;
	long rows;

	if (s->vectors != NULL && !same_shape(&s->vectors->shape, shape))
		vector_cache_drop(n, g);
	vector_cache_follow(n, g);
	p = page_of(s->vectors, from);
	if (p != NULL) {
		p->used_at = turn_now(n);
		TAILQ_REMOVE(&pool_of(n)->pages, p, lru);
		TAILQ_INSERT_TAIL(&pool_of(n)->pages, p, lru);
		*out = (struct vector_view){ records_of(p), p->high, true };
		return true;
	}
	rows = read_page(n, g, shape, from, gap_end(s->vectors, from, to), out);
	if (rows >= 0)
		keep(n, g, shape, from, out, (size_t)rows);
	return rows >= 0;
}
