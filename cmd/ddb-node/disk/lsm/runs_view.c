#include "disk/lsm/runs_view.h"

#include <stdlib.h>
#include <sys/random.h>

#include "base/mem.h"

struct runs_file *runs_file_new(struct manifest_run *run)
{
	struct runs_file *f = mem_new(sizeof *f);

	f->is = *run;
	*run = (struct manifest_run){ 0 };
	return f;
}

struct runs_frozen *runs_frozen_new(void)
{
	struct runs_frozen *f = mem_new(sizeof *f);
	uint64_t secret;

	if (getrandom(&secret, sizeof secret, GRND_NONBLOCK) != sizeof secret)
		secret = (uintptr_t)f; /* the system has just started */
	f->rows = memtable_new(secret);
	f->refs = 1;
	return f;
}

void runs_frozen_drop(struct runs_frozen *f)
{
	if (f == NULL || --f->refs > 0)
		return;
	memtable_free(f->rows);
	for (size_t i = 0; i < f->ngroups; i++)
		share_drop(f->groups[i].share);
	free(f->groups);
	free(f);
}

static void drop_file(struct runs_file *f, runs_gone *gone, void *arg)
{
	if (--f->refs > 0)
		return;
	if (gone != NULL)
		gone(arg, &f->is);
	manifest_run_fini(&f->is);
	free(f);
}

struct runs_view *runs_view_new(const struct runs_view *of)
{
	struct runs_view *v = mem_new(sizeof *v);

	*v = *of;
	v->refs = 1;
	v->frozen = mem_copy(of->frozen, of->nfrozen * sizeof *v->frozen);
	v->young = mem_copy(of->young, of->nyoung * sizeof *v->young);
	v->old = mem_copy(of->old, of->nold * sizeof *v->old);
	for (size_t i = 0; i < v->nfrozen; i++)
		v->frozen[i]->refs++;
	for (size_t i = 0; i < v->nyoung; i++)
		v->young[i]->refs++;
	for (size_t i = 0; i < v->nold; i++)
		v->old[i]->refs++;
	return v;
}

void runs_view_drop(struct runs_view *v, runs_gone *gone, void *arg)
{
	if (v == NULL || --v->refs > 0)
		return;
	for (size_t i = 0; i < v->nfrozen; i++)
		runs_frozen_drop(v->frozen[i]);
	for (size_t i = 0; i < v->nyoung; i++)
		drop_file(v->young[i], gone, arg);
	for (size_t i = 0; i < v->nold; i++)
		drop_file(v->old[i], gone, arg);
	free(v->frozen);
	free(v->young);
	free(v->old);
	free(v);
}

size_t runs_view_old_of(const struct runs_view *v, struct bytes key)
{
	size_t low = 0, high = v->nold;

	while (low < high) {
		size_t mid = low + (high - low) / 2;

		if (bytes_cmp(v->old[mid]->is.low, key) <= 0)
			low = mid + 1;
		else
			high = mid;
	}
	return low > 0 ? low - 1 : v->nold;
}

bool runs_view_get_resting(const struct runs_view *v, uint32_t space, struct bytes key, struct bytes *row)
{
	for (size_t i = 0; i < v->nfrozen; i++)
		if (memtable_get(v->frozen[i]->rows, space, key, row))
			return true;
	return false;
}

/* Asks the runs that may have key, the newest first, until one does. */
static int ask(const struct runs_view *v, struct run_pool *p, struct bytes key, struct buf *row,
               struct store_worth *worth)
{
	size_t old = runs_view_old_of(v, key);
	uint64_t hash = run_hash(key);
	int found = 0;

	for (size_t i = 0; i <= v->nyoung && found == 0; i++) {
		const struct manifest_run *is = i < v->nyoung   ? &v->young[i]->is
		                                : old < v->nold ? &v->old[old]->is
		                                                : NULL;
		struct run *r;

		if (is == NULL || (i < v->nyoung && (bytes_cmp(key, is->low) < 0 || bytes_cmp(key, is->high) > 0)))
			continue;
		r = run_pool_open(p, is);
		found = r == NULL ? -1 : row != NULL ? run_get(r, key, hash, row) : run_worth(r, key, hash, worth);
	}
	return found;
}

int runs_view_get(const struct runs_view *v, struct run_pool *p, struct bytes key, struct buf *row)
{
	return ask(v, p, key, row, NULL);
}

int runs_view_was(const struct runs_view *v, struct run_pool *p, uint32_t space, struct store_row *row, struct buf *key)
{
	struct store_worth worth = { 0 };
	struct bytes old;

	if (row->was.known)
		return 0;
	if (runs_view_get_resting(v, space, row->key, &old)) {
		row->was = store_row_was(row->key, old);
		return 0;
	}
	run_key(key, space, row->key);
	if (ask(v, p, buf_view(key), NULL, &worth) < 0)
		return -1;
	row->was = (struct store_was){ .known = true, .item = worth.rows > 0, .bytes = (uint32_t)worth.bytes };
	return 0;
}
