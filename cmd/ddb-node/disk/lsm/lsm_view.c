#include "disk/lsm/lsm_view.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>

#include "base/mem.h"
#include "data/key.h"

/* No hash of a key is above this one. */
void lsm_view_top_key(struct buf *out, uint32_t space)
{
	uint8_t top[KEY_HASH_N + 1];

	memset(top, 0xff, sizeof top);
	run_key(out, space, (struct bytes){ top, sizeof top });
}

/* The manifest names only the space of a store of an earlier version. */
static void cover_space(struct manifest_run *run)
{
	struct buf high = { 0 };

	lsm_view_top_key(&high, run_space(run->low));
	free((void *)run->high.p);
	run->high = bytes_copy(buf_view(&high));
	buf_fini(&high);
}

struct lsm_run *lsm_run_new(const char *dir, struct manifest_run *run)
{
	struct lsm_run *f = mem_new(sizeof *f);
	char *path = mem_fmt("%s/%s", dir, run->file);
	struct stat st;

	f->info = *run;
	*run = (struct manifest_run){ 0 };
	if (f->info.old_format)
		cover_space(&f->info);
	f->shape = (struct overlap_run){
		.low = f->info.low,
		.high = f->info.high,
		.age = f->info.level == MANIFEST_L1 ? OVERLAP_AGE_L1 : f->info.age,
		.bytes = f->info.bytes,
		.file_bytes = stat(path, &st) == 0 ? (uint64_t)st.st_size : f->info.bytes,
	};
	free(path);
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
	holes_drop(f->holes);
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
	free(f);
}

/* --- the runs of a view ------------------------------------------------------------------------------------------- */

static void make_layers(struct lsm_runs *r)
{
	const struct overlap_tree *t = &r->tree;
	size_t *next = mem_new(t->depth * sizeof *next), at = 0;

	r->layer = mem_new(t->depth * sizeof *r->layer);
	r->run = mem_new(t->n * sizeof *r->run);
	r->head = mem_new(t->n * sizeof *r->head);
	for (uint32_t i = 0; i < t->n; i++)
		next[t->node[i].height]++;
	for (uint32_t i = 0, height = t->depth; height-- > 0; at += r->layer[i++].n) {
		r->layer[i] = (struct lsm_layer){ r->run + at, r->head + at, next[height] };
		next[height] = at;
	}
	for (uint32_t i = 0; i < t->n; i++) {
		at = next[t->node[i].height]++;
		r->run[at] = lsm_run_of(t->node[i].run);
		r->run[at]->refs++;
		r->head[at] = (struct lsm_heads){ t->node[i].low_head, t->node[i].high_head };
	}
	free(next);
}

/* The shapes of those runs that are of change logs, or of the others. */
static struct overlap_run **shapes_of(struct lsm_run *const *run, size_t n, bool change_log, size_t *found)
{
	struct overlap_run **shape = mem_new(n * sizeof *shape);

	for (size_t i = 0; i < n; i++)
		if (run[i]->change_log == change_log)
			shape[(*found)++] = &run[i]->shape;
	return shape;
}

/* of: may be NULL */
static struct lsm_runs *runs_after(struct lsm_runs *of, const struct lsm_change *c, bool change_log)
{
	size_t gone_n = 0, added_n = 0;
	struct overlap_run **gone = shapes_of(c->gone, c->gone_n, change_log, &gone_n),
			   **added = shapes_of(c->added, c->added_n, change_log, &added_n);
	struct lsm_runs *r = of;

	if (of == NULL || gone_n + added_n > 0) {
		r = mem_new(sizeof *r);
		overlap_tree_init(&r->tree, of != NULL ? &of->tree : &(struct overlap_tree){ 0 },
		                  &(struct overlap_change){ gone, added, gone_n, added_n });
		make_layers(r);
	}
	r->refs++;
	free(gone);
	free(added);
	return r;
}

static void drop_runs(struct lsm_runs *r, lsm_run_gone *gone, void *arg)
{
	if (--r->refs > 0)
		return;
	for (uint32_t i = 0; i < r->tree.n; i++)
		drop_run(r->run[i], gone, arg);
	overlap_tree_fini(&r->tree);
	free(r->layer);
	free(r->run);
	free(r->head);
	free(r);
}

/* --- views -------------------------------------------------------------------------------------------------------- */

static void set_runs(struct lsm_view *v, const struct lsm_view *of, struct lsm_change c)
{
	size_t n = 0;

	if (c.mix) {
		c.added = of->change_logs->run;
		c.added_n = of->change_logs->tree.n;
		for (size_t i = 0; i < c.added_n; i++)
			c.added[i]->change_log = false;
	}
	v->items = runs_after(of->items, &c, false);
	v->change_logs = runs_after(c.mix ? NULL : of->change_logs, &c, true);
	v->layer = mem_new((v->change_logs->tree.depth + v->items->tree.depth) * sizeof *v->layer);
	for (uint32_t i = 0; i < v->change_logs->tree.depth; i++)
		v->layer[n++] = v->change_logs->layer[i];
	for (uint32_t i = 0; i < v->items->tree.depth; i++)
		v->layer[n++] = v->items->layer[i];
}

struct lsm_view *lsm_view_new(const struct lsm_view *of, const struct lsm_change *c)
{
	const struct lsm_view empty = { 0 };
	struct lsm_view *v = mem_new(sizeof *v);

	of = of != NULL ? of : &empty;
	v->refs = 1;
	v->frozen = mem_new((of->nfrozen + 1) * sizeof *v->frozen);
	if (c->frozen != NULL)
		v->frozen[v->nfrozen++] = c->frozen;
	for (size_t i = 0; i + c->flushed < of->nfrozen; i++)
		v->frozen[v->nfrozen++] = of->frozen[i];
	for (size_t i = 0; i < v->nfrozen; i++)
		v->frozen[i]->refs++;
	set_runs(v, of, *c);
	return v;
}

void lsm_view_drop(struct lsm_view *v, lsm_run_gone *gone, void *arg)
{
	if (v == NULL || --v->refs > 0)
		return;
	for (size_t i = 0; i < v->nfrozen; i++)
		lsm_memtable_drop(v->frozen[i]);
	drop_runs(v->items, gone, arg);
	drop_runs(v->change_logs, gone, arg);
	free(v->frozen);
	free(v->layer);
	free(v);
}

/* --- layers ------------------------------------------------------------------------------------------------------- */

struct lsm_layers lsm_view_layers(const struct lsm_view *v, bool change_log)
{
	size_t skipped = change_log ? 0 : v->change_logs->tree.depth;

	return (struct lsm_layers){ v->layer + skipped, v->change_logs->tree.depth + v->items->tree.depth - skipped };
}

/* The index of the first run whose highest key is not below key. */
static size_t first_reaching(const struct lsm_layer *l, struct bytes key)
{
	uint64_t head = bytes_head(key);
	size_t i;

	ARRAY_BISECT(i, l->n,
	             l->head[i].high != head ? l->head[i].high < head : bytes_cmp(l->run[i]->info.high, key) < 0);
	return i;
}

static bool begins_by(const struct lsm_layer *l, size_t i, struct bytes key)
{
	uint64_t head = bytes_head(key);

	if (i == l->n)
		return false;
	return l->head[i].low != head ? l->head[i].low < head : bytes_cmp(l->run[i]->info.low, key) <= 0;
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
