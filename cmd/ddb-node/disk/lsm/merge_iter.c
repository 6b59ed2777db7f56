#include "disk/lsm/merge_iter.h"

#include <stdlib.h>

#include "base/mem.h"
#include "disk/run/blob.h"

struct merge_iter_source {
	struct bytes key, row;
	uint64_t head; /* bytes_head of key: keys begin with a hash, so it decides most comparisons */
	bool valid;
	/* A source is either a memtable, */
	struct memtable_walk memtable;
	uint32_t space;
	struct buf with_space;
	/* or a sequence of disjoint runs. */
	struct lsm_run *const *run;
	size_t nruns, at;
	struct run_walk *walk;
};

void merge_iter_init(struct merge_iter *m, struct run_pool *pool, struct bytes from, struct bytes until, bool reverse)
{
	*m = (struct merge_iter){ .pool = pool, .from = from, .until = until, .reverse = reverse };
	m->single = run_collection_of(from, until, &m->collection);
}

void merge_iter_fini(struct merge_iter *m)
{
	for (size_t i = 0; i < m->n; i++) {
		run_end(m->source[i].walk);
		buf_fini(&m->source[i].with_space);
	}
	free(m->source);
	*m = (struct merge_iter){ 0 };
}

static struct merge_iter_source *add_source(struct merge_iter *m)
{
	if (m->n == m->cap) {
		m->cap = m->cap > 0 ? 2 * m->cap : 8;
		m->source = mem_resize(m->source, m->cap * sizeof *m->source);
	}
	m->source[m->n] = (struct merge_iter_source){ 0 };
	m->last = ++m->n;
	return &m->source[m->n - 1];
}

static bool is_in_range(const struct merge_iter *m, struct bytes key)
{
	int c = m->until.n > 0 ? bytes_cmp(key, m->until) : -1;

	return m->reverse ? m->until.n == 0 || c >= 0 : c < 0;
}

/* The next run of a source, if the range reaches it. */
static int next_run(struct merge_iter *m, struct merge_iter_source *s)
{
	const struct lsm_run *f;
	struct run *r;

	run_end(s->walk);
	s->walk = NULL;
	do {
		if (s->nruns == 0)
			return 0;
		f = s->run[s->at];
		if (!m->reverse && !is_in_range(m, f->info.low)) {
			s->nruns = 0;
			return 0;
		}
		s->nruns--;
		s->at += m->reverse ? (size_t)-1 : 1;
		r = run_pool_open(m->pool, &f->info);
		if (r == NULL)
			return -1;
	} while (m->single && !run_may_have(r, &m->collection));
	s->walk = run_seek(r, m->from, m->reverse);
	return s->walk != NULL ? 1 : -1;
}

static int advance(struct merge_iter *m, struct merge_iter_source *s)
{
	int r = 0;

	s->valid = false;
	if (s->space != 0) {
		struct bytes key;

		if (!memtable_next(&s->memtable, &key, &s->row))
			return 0;
		run_key(&s->with_space, s->space, key);
		s->key = buf_view(&s->with_space);
		s->head = bytes_head(s->key);
		s->valid = is_in_range(m, s->key);
		return 0;
	}
	while (s->walk != NULL && (r = run_next(s->walk, &s->key, &s->row)) == 0)
		if (next_run(m, s) < 0)
			return -1;
	s->valid = r > 0 && is_in_range(m, s->key);
	s->head = s->valid ? bytes_head(s->key) : 0;
	return r < 0 ? -1 : 0;
}

void merge_iter_add_memtable(struct merge_iter *m, const struct memtable *rows, uint32_t space)
{
	struct merge_iter_source *s = add_source(m);
	struct bytes from = m->from;

	/* `from` may be the bare space, which is before all its keys. */
	if (from.n > 0)
		from = (struct bytes){ from.p + RUN_SPACE_BYTES, from.n - RUN_SPACE_BYTES };
	s->space = space;
	s->memtable = memtable_seek(rows, space, from, m->reverse);
	advance(m, s);
}

int merge_iter_add_runs(struct merge_iter *m, struct lsm_run *const *run, size_t n)
{
	struct merge_iter_source *s;

	if (n == 0)
		return 0;
	s = add_source(m);
	s->run = run;
	s->at = m->reverse ? n - 1 : 0;
	s->nruns = n;
	return next_run(m, s) < 0 ? -1 : advance(m, s);
}

int merge_iter_add_layer(struct merge_iter *m, const struct lsm_layer *l)
{
	struct lsm_layer part = m->reverse ? lsm_layer_slice(l, m->until, m->from)
	                                   : lsm_layer_slice(l, m->from, m->until);

	return merge_iter_add_runs(m, part.run, part.n);
}

static int compare(const struct merge_iter_source *a, const struct merge_iter_source *b)
{
	if (a->head != b->head)
		return a->head < b->head ? -1 : 1;
	return bytes_cmp(a->key, b->key);
}

/* The source with the next key, the newest if several have it; m->n: all are exhausted. */
static size_t next_source(const struct merge_iter *m)
{
	size_t at = m->n;

	for (size_t i = 0; i < m->n; i++) {
		int c;

		if (!m->source[i].valid)
			continue;
		c = at < m->n ? compare(&m->source[i], &m->source[at]) : 0;
		if (at == m->n || (m->reverse ? c > 0 : c < 0))
			at = i;
	}
	return at;
}

int merge_iter_next(struct merge_iter *m, struct bytes *key, struct bytes *row)
{
	size_t at;

	if (m->last < m->n) {
		struct merge_iter_source *last = &m->source[m->last];

		for (size_t i = 0; i < m->n; i++) {
			struct merge_iter_source *s = &m->source[i];

			if (i == m->last || !s->valid || compare(s, last) != 0)
				continue;
			m->hidden_bytes += s->key.n + blob_row_bytes(s->row);
			if (advance(m, s) != 0)
				return -1;
		}
		if (advance(m, last) != 0)
			return -1;
	}
	m->last = at = next_source(m);
	if (at == m->n)
		return 0;
	*key = m->source[at].key;
	*row = m->source[at].row;
	return 1;
}
