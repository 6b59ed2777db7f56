#include "disk/lsm/lsm_view.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/mem.h"
#include "data/key.h"

/* The manifest names only the space of a store of an earlier version.  No hash of a key is above this one. */
static void cover_space(struct manifest_run *run)
{
	uint8_t top[KEY_HASH_N + 1];
	struct buf high = { 0 };

	memset(top, 0xff, sizeof top);
	run_key(&high, run_space(run->low), (struct bytes){ top, sizeof top });
	free((void *)run->high.p);
	run->high = bytes_copy(buf_view(&high));
	buf_fini(&high);
}

struct lsm_run *lsm_run_new(struct manifest_run *run)
{
	struct lsm_run *f = mem_new(sizeof *f);

	f->info = *run;
	*run = (struct manifest_run){ 0 };
	if (f->info.old_format)
		cover_space(&f->info);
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

/* Each L0 run is a layer, and L1 is the last one. */
static void make_layers(struct lsm_view *v)
{
	v->layer = mem_new((v->l0_n + 1) * sizeof *v->layer);
	v->head = mem_new((v->l0_n + v->l1_n) * sizeof *v->head);
	for (size_t i = 0; i < v->l0_n + v->l1_n; i++)
		v->head[i] = bytes_head(lsm_view_run(v, i)->info.high);
	for (size_t i = 0; i < v->l0_n; i++)
		v->layer[(i + v->change_log_n) % v->l0_n] = (struct lsm_layer){ v->l0 + i, v->head + i, 1 };
	v->layer[v->l0_n] = (struct lsm_layer){ v->l1, v->head + v->l0_n, v->l1_n };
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
	make_layers(v);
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
	free(v->layer);
	free(v->head);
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

struct lsm_layers lsm_view_layers(const struct lsm_view *v, bool change_log)
{
	size_t skipped = change_log ? 0 : v->change_log_n;

	return (struct lsm_layers){ v->layer + skipped, v->l0_n + 1 - skipped };
}

/* The index of the first run whose highest key is not below key. */
static size_t first_reaching(const struct lsm_layer *l, struct bytes key)
{
	uint64_t head = bytes_head(key);
	size_t low = 0, high = l->n;

	while (low < high) {
		size_t mid = low + (high - low) / 2;

		if (l->head[mid] != head ? l->head[mid] < head : bytes_cmp(l->run[mid]->info.high, key) < 0)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

static bool begins_by(const struct lsm_layer *l, size_t i, struct bytes key)
{
	return i < l->n && bytes_cmp(l->run[i]->info.low, key) <= 0;
}

struct lsm_run *lsm_layer_find(const struct lsm_layer *l, struct bytes key)
{
	size_t i = first_reaching(l, key);

	return begins_by(l, i, key) ? l->run[i] : NULL;
}

struct lsm_layer lsm_layer_slice(const struct lsm_layer *l, struct bytes low, struct bytes high)
{
	size_t first = first_reaching(l, low), end = high.n > 0 ? first_reaching(l, high) : l->n;

	end += begins_by(l, end, high);
	return (struct lsm_layer){ l->run + first, l->head + first, end > first ? end - first : 0 };
}
