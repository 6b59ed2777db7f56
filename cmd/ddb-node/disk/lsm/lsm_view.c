#include "disk/lsm/lsm_view.h"

#include <stdlib.h>
#include <sys/random.h>

#include "base/mem.h"

struct lsm_run *lsm_run_new(struct manifest_run *run)
{
	struct lsm_run *f = mem_new(sizeof *f);

	f->info = *run;
	*run = (struct manifest_run){ 0 };
	return f;
}

struct blob_uses lsm_runs_blobs(struct lsm_run *const *run, size_t n)
{
	struct blob_uses all = { 0 };

	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < run[i]->info.blobs.n; k++)
			blob_uses_add(&all, run[i]->info.blobs.v[k].file, run[i]->info.blobs.v[k].bytes);
	return all;
}

struct lsm_memtable *lsm_memtable_new(void)
{
	struct lsm_memtable *f = mem_new(sizeof *f);
	uint64_t secret;

	if (getrandom(&secret, sizeof secret, GRND_NONBLOCK) != sizeof secret)
		secret = (uintptr_t)f; /* the kernel has no entropy yet */
	f->rows = memtable_new(secret);
	f->refs = 1;
	return f;
}

void lsm_memtable_drop(struct lsm_memtable *f)
{
	if (f == NULL || --f->refs > 0)
		return;
	memtable_free(f->rows);
	for (size_t i = 0; i < f->ngroups; i++)
		share_drop(f->groups[i].share);
	free(f->groups);
	free(f);
}

static void drop_run(struct lsm_run *f, lsm_run_gone *gone, void *arg)
{
	if (--f->refs > 0)
		return;
	if (gone != NULL)
		gone(arg, &f->info);
	manifest_run_fini(&f->info);
	free((void *)f->joined_at.p);
	free(f);
}

struct lsm_view *lsm_view_new(const struct lsm_view *of)
{
	struct lsm_view *v = mem_new(sizeof *v);

	*v = *of;
	v->refs = 1;
	v->frozen = mem_copy(of->frozen, of->nfrozen * sizeof *v->frozen);
	v->l0 = mem_copy(of->l0, of->l0_n * sizeof *v->l0);
	v->l1 = mem_copy(of->l1, of->l1_n * sizeof *v->l1);
	for (size_t i = 0; i < v->nfrozen; i++)
		v->frozen[i]->refs++;
	for (size_t i = 0; i < v->l0_n; i++)
		v->l0[i]->refs++;
	for (size_t i = 0; i < v->l1_n; i++)
		v->l1[i]->refs++;
	return v;
}

void lsm_view_drop(struct lsm_view *v, lsm_run_gone *gone, void *arg)
{
	if (v == NULL || --v->refs > 0)
		return;
	for (size_t i = 0; i < v->nfrozen; i++)
		lsm_memtable_drop(v->frozen[i]);
	for (size_t i = 0; i < v->l0_n; i++)
		drop_run(v->l0[i], gone, arg);
	for (size_t i = 0; i < v->l1_n; i++)
		drop_run(v->l1[i], gone, arg);
	free(v->frozen);
	free(v->l0);
	free(v->l1);
	free(v);
}

size_t lsm_view_l1_of(const struct lsm_view *v, struct bytes key)
{
	size_t low = 0, high = v->l1_n;

	while (low < high) {
		size_t mid = low + (high - low) / 2;

		if (bytes_cmp(v->l1[mid]->info.low, key) <= 0)
			low = mid + 1;
		else
			high = mid;
	}
	return low > 0 ? low - 1 : v->l1_n;
}

bool lsm_view_get_frozen(const struct lsm_view *v, uint32_t space, struct bytes key, struct bytes *row)
{
	for (size_t i = 0; i < v->nfrozen; i++)
		if (memtable_get(v->frozen[i]->rows, space, key, row))
			return true;
	return false;
}

/* The Bloom filters are seldom in the processor's cache.  A search would wait for each of them in turn. */
static void prefetch_filters(const struct lsm_view *v, struct run_pool *p, size_t l1, uint64_t hash)
{
	for (size_t i = 0; i < v->l0_n - v->change_log_n; i++)
		run_pool_prefetch(p, v->l0[i]->info.number, hash);
	if (l1 < v->l1_n)
		run_pool_prefetch(p, v->l1[l1]->info.number, hash);
}

/* Searches the runs that may have key, newest first, until one has it. */
static int search_runs(const struct lsm_view *v, struct run_pool *p, struct bytes key, struct buf *row,
                       struct store_worth *worth)
{
	size_t l1 = lsm_view_l1_of(v, key);
	uint64_t hash = run_hash(key);
	int found = 0;

	prefetch_filters(v, p, l1, hash);
	for (size_t i = 0; i <= v->l0_n && found == 0; i++) {
		const struct manifest_run *info = i < v->l0_n    ? &v->l0[i]->info
		                                  : l1 < v->l1_n ? &v->l1[l1]->info
		                                                 : NULL;
		struct run *r;

		if (info == NULL || (i < v->l0_n && (bytes_cmp(key, info->low) < 0 || bytes_cmp(key, info->high) > 0)))
			continue;
		r = run_pool_open(p, info);
		found = r == NULL ? -1 : row != NULL ? run_get(r, key, hash, row) : run_worth(r, key, hash, worth);
	}
	return found;
}

int lsm_view_get(const struct lsm_view *v, struct run_pool *p, struct bytes key, struct buf *row)
{
	return search_runs(v, p, key, row, NULL);
}

int lsm_view_replaced(const struct lsm_view *v, struct run_pool *p, uint32_t space, struct store_row *row,
                      struct buf *key)
{
	struct store_worth worth = { 0 };
	struct bytes replaced;

	if (row->was.known)
		return 0;
	if (lsm_view_get_frozen(v, space, row->key, &replaced)) {
		row->was = store_row_was(row->key, replaced);
		return 0;
	}
	run_key(key, space, row->key);
	if (search_runs(v, p, buf_view(key), NULL, &worth) < 0)
		return -1;
	row->was = (struct store_was){ .known = true, .item = worth.rows > 0, .bytes = (uint32_t)worth.bytes };
	return 0;
}
