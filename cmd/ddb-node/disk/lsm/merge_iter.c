#include "disk/lsm/merge_iter.h"

#include <stdlib.h>

#include "base/mem.h"
#include "disk/run/blob.h"
#include "store/block.h"
#include "store/system_row.h"

struct merge_iter_source {
	struct bytes key, row;
	uint64_t head; /* bytes_head of key: keys begin with a hash, so it decides most comparisons */
	/* A source is either a memtable, */
	struct memtable_walk memtable;
	uint32_t space;
	struct buf with_space;
	/* or a sequence of disjoint runs. */
	struct lsm_run *const *run;
	size_t nruns, at; /* of those that it has not begun */
	struct run_walk *walk;
	uint64_t number;          /* of the run that it reads */
	struct buf last, resumed; /* with `losses`: the last key that was read; where the walk began after damage */
};

static bool is_system(struct bytes key)
{
	return key.n > RUN_SPACE_BYTES && system_row_is(run_short_key(key));
}

void merge_iter_init(struct merge_iter *m, struct run_pool *pool, struct bytes from, struct bytes until, bool reverse)
{
	*m = (struct merge_iter){ .pool = pool, .from = from, .until = until, .reverse = reverse };
	m->single = run_collection_of(from, until, &m->collection);
	m->narrow = m->single || is_system(from);
}

void merge_iter_fini(struct merge_iter *m)
{
	for (size_t i = 0; i < m->n; i++) {
		run_end(m->source[i].walk);
		buf_fini(&m->source[i].with_space);
		buf_fini(&m->source[i].last);
		buf_fini(&m->source[i].resumed);
	}
	free(m->source);
	free(m->heap);
	free(m->due);
	*m = (struct merge_iter){ 0 };
}

/* --- sources ------------------------------------------------------------------------------------------------------ */

static struct merge_iter_source *add_source(struct merge_iter *m)
{
	if (m->n == m->cap) {
		m->cap = m->cap > 0 ? 2 * m->cap : 16;
		m->source = mem_resize(m->source, m->cap * sizeof *m->source);
		m->heap = mem_resize(m->heap, m->cap * sizeof *m->heap);
		m->due = mem_resize(m->due, m->cap * sizeof *m->due);
	}
	m->source[m->n] = (struct merge_iter_source){ 0 };
	m->due[m->ndue++] = m->n;
	return &m->source[m->n++];
}

void merge_iter_add_memtable(struct merge_iter *m, const struct memtable *rows, uint32_t space)
{
	struct merge_iter_source *s = add_source(m);
	struct bytes from = run_short_key(m->from); /* empty for a bare space, which is before all its keys */

	s->space = space;
	s->memtable = memtable_seek(rows, space, from, m->reverse);
}

void merge_iter_add_runs(struct merge_iter *m, struct lsm_run *const *run, size_t n)
{
	struct merge_iter_source *s;

	if (n == 0)
		return;
	s = add_source(m);
	s->run = run;
	s->at = m->reverse ? n - 1 : 0;
	s->nruns = n;
}

void merge_iter_add_layer(struct merge_iter *m, const struct lsm_layer *l)
{
	struct lsm_layer part = m->reverse ? lsm_layer_slice(l, m->until, m->from)
	                                   : lsm_layer_slice(l, m->from, m->until);

	merge_iter_add_runs(m, part.run, part.n);
}

static bool is_in_range(const struct merge_iter *m, struct bytes key)
{
	int c = m->until.n > 0 ? bytes_cmp(key, m->until) : -1;

	return m->reverse ? m->until.n == 0 || c >= 0 : c < 0;
}

/* Begins the next run that may have rows of the range.  0: there is none. */
static int begin_run(struct merge_iter *m, struct merge_iter_source *s)
{
	while (s->nruns > 0 && (m->reverse || is_in_range(m, s->run[s->at]->info.low))) {
		struct run *r = run_pool_open(m->pool, &s->run[s->at]->info);
		int may = r == NULL ? -1 : m->single ? run_may_have(r, &m->collection) : 1;

		s->number = s->run[s->at]->info.number;
		if (may < 0 && m->losses == NULL)
			return may;
		s->nruns--;
		s->at += m->reverse ? (size_t)-1 : 1;
		if (may < 0)
			return may;
		if (may > 0) {
			s->walk = run_seek_range(r, m->from, m->until, m->reverse, m->narrow);
			if (s->walk != NULL && m->one_in > 1)
				run_sample(s->walk, m->one_in);
			return s->walk != NULL ? 1 : -1;
		}
	}
	return 0;
}

static int next_of_runs(struct merge_iter *m, struct merge_iter_source *s)
{
	int r;

	while (s->walk == NULL || (r = run_next(s->walk, &s->key, &s->row)) == 0) {
		run_end(s->walk);
		s->walk = NULL;
		r = begin_run(m, s);
		if (r <= 0)
			break;
	}
	if (r == -1)
		run_pool_blame(m->pool, s->number);
	return r;
}

/* After a failed seek or read, go on behind the damaged blocks.  If a run cannot be opened, take the next one. */
static int next_past_damage(struct merge_iter *m, struct merge_iter_source *s)
{
	int r;

	if (s->last.n == 0)
		buf_bytes(&s->last, m->from);
	while ((r = next_of_runs(m, s)) == -1) {
		struct run *run = run_pool_open(m->pool, &s->run[s->at - 1]->info);

		++*m->losses;
		run_end(s->walk);
		buf_set(&s->resumed, buf_view(&s->last));
		s->walk = run != NULL ? run_seek_past_damage(run, &s->resumed) : NULL;
		if (s->walk != NULL)
			buf_set(&s->last, buf_view(&s->resumed));
	}
	buf_clear(&s->last);
	if (r > 0)
		buf_bytes(&s->last, s->key);
	return r;
}

static int next_of_memtable(struct merge_iter_source *s)
{
	struct bytes key;

	if (!memtable_next(&s->memtable, &key, &s->row))
		return 0;
	run_key(&s->with_space, s->space, key);
	s->key = buf_view(&s->with_space);
	return 1;
}

/* 1: the source has a row; 0: it is exhausted. */
static int advance(struct merge_iter *m, struct merge_iter_source *s)
{
	int r = s->space != 0 ? next_of_memtable(s) : m->losses != NULL ? next_past_damage(m, s) : next_of_runs(m, s);

	if (r <= 0)
		return r;
	s->head = bytes_head(s->key);
	return is_in_range(m, s->key);
}

/* --- the heap ----------------------------------------------------------------------------------------------------- */

static int compare(const struct merge_iter_source *a, const struct merge_iter_source *b)
{
	if (a->head != b->head)
		return a->head < b->head ? -1 : 1;
	return bytes_cmp(a->key, b->key);
}

/* Of equal keys, that of the newer source goes first. */
static bool goes_before(const struct merge_iter *m, size_t a, size_t b)
{
	int c = compare(&m->source[a], &m->source[b]);

	return c == 0 ? a < b : m->reverse ? c > 0 : c < 0;
}

static void push(struct merge_iter *m, size_t source)
{
	size_t at = m->nheap++;

	for (; at > 0 && goes_before(m, source, m->heap[(at - 1) / 2]); at = (at - 1) / 2)
		m->heap[at] = m->heap[(at - 1) / 2];
	m->heap[at] = source;
}

static size_t pop(struct merge_iter *m)
{
	size_t first = m->heap[0], last = m->heap[--m->nheap], at = 0;

	for (size_t child; (child = 2 * at + 1) < m->nheap; at = child) {
		child += child + 1 < m->nheap && goes_before(m, m->heap[child + 1], m->heap[child]);
		if (!goes_before(m, m->heap[child], last))
			break;
		m->heap[at] = m->heap[child];
	}
	m->heap[at] = last;
	return first;
}

/* --- merging ------------------------------------------------------------------------------------------------------ */

/* The source of the last row is due, and so are those whose rows it hides. */
static void leave_key(struct merge_iter *m)
{
	const struct merge_iter_source *last = &m->source[m->heap[0]];

	m->due[m->ndue++] = pop(m);
	while (m->nheap > 0 && compare(&m->source[m->heap[0]], last) == 0) {
		const struct merge_iter_source *hidden = &m->source[m->heap[0]];

		m->hidden_bytes += hidden->key.n + blob_row_bytes(hidden->row);
		m->due[m->ndue++] = pop(m);
	}
	m->given = false;
}

/* The sources that miss stay due. */
static int advance_due(struct merge_iter *m)
{
	size_t missed = 0;

	for (size_t i = 0; i < m->ndue; i++) {
		int r = advance(m, &m->source[m->due[i]]);

		if (r == RUN_MISSED)
			m->due[missed++] = m->due[i];
		else if (r < 0)
			return -1;
		else if (r > 0)
			push(m, m->due[i]);
	}
	m->ndue = missed;
	return missed > 0 ? RUN_MISSED : 0;
}

int merge_iter_next(struct merge_iter *m, struct bytes *key, struct bytes *row)
{
	int r;

	if (m->given)
		leave_key(m);
	r = advance_due(m);
	/* Otherwise each of the other sources would soon miss in its turn. */
	for (size_t i = 0; r == RUN_MISSED && !m->single && i < m->nheap; i++)
		if (m->source[m->heap[i]].walk != NULL)
			run_ahead(m->source[m->heap[i]].walk);
	if (r != 0 || m->nheap == 0)
		return r;
	m->given = true;
	*key = m->source[m->heap[0]].key;
	*row = m->source[m->heap[0]].row;
	return 1;
}

void merge_iter_blobs_ahead(struct merge_iter *m, uint64_t bytes)
{
	struct bytes rest = run_rest(m->source[m->heap[0]].walk), key, row;
	struct blob_ref ref;

	for (uint64_t sum = 0; sum < bytes && block_next(&rest, &key, &row) && is_in_range(m, key);)
		if (blob_ref_get(row, &ref)) {
			run_pool_blob_ahead(m->pool, &ref);
			sum += ref.n;
		}
}
