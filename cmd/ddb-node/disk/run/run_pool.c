#include "disk/run/run_pool.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"
#include "disk/sst/sst.h"

#define RECENT_SLOTS 1024 /* a power of two */

struct pooled { /* a run, or a blob file */
	uint64_t number;
	struct run *run;
	struct fetch_file *blob;
	bool sql;
	TAILQ_ENTRY(pooled) link; /* in run_pool.sql */
	UT_hash_handle hh;
};

struct run_pool {
	struct run_pool_options o;
	struct sst_context context;
	struct pooled *all;
	TAILQ_HEAD(, pooled) sql; /* the least recently used first */
	unsigned nsql;
	uint64_t suspect;
	/*
	 * A direct-mapped cache in front of `all`, because one read visits a dozen runs.  A slot may be NULL or have
	 * another run.
	 */
	struct pooled *recent[RECENT_SLOTS];
};

struct run_pool *run_pool_new(const struct run_pool_options *o)
{
	struct run_pool *p = mem_new(sizeof *p);

	p->o = *o;
	p->context = (struct sst_context){ .fetcher = o->fetcher, .cache = cache_new(o->cache_bytes) };
	TAILQ_INIT(&p->sql);
	return p;
}

struct fetcher *run_pool_fetcher(const struct run_pool *p)
{
	return p->o.fetcher;
}

void run_pool_resize(struct run_pool *p, uint64_t cache_bytes)
{
	cache_resize(p->context.cache, cache_bytes);
}

struct cache_totals run_pool_totals(const struct run_pool *p)
{
	return cache_totals(p->context.cache);
}

void run_pool_blame(struct run_pool *p, uint64_t number)
{
	p->suspect = number;
}

uint64_t run_pool_take_suspect(struct run_pool *p)
{
	uint64_t number = p->suspect;

	p->suspect = 0;
	return number;
}

static struct pooled **recent_slot(struct run_pool *p, uint64_t number)
{
	return &p->recent[number % RECENT_SLOTS];
}

static struct pooled *find(struct run_pool *p, uint64_t number)
{
	struct pooled *e = *recent_slot(p, number);

	if (e != NULL && e->number == number)
		return e;
	HASH_FIND(hh, p->all, &number, sizeof number, e);
	*recent_slot(p, number) = e;
	return e;
}

static struct pooled *add(struct run_pool *p, const struct pooled *of)
{
	struct pooled *e = mem_copy(of, sizeof *e);

	HASH_ADD(hh, p->all, number, sizeof e->number, e);
	if (e->sql) {
		TAILQ_INSERT_TAIL(&p->sql, e, link);
		p->nsql++;
		fetch_lend_files(p->o.fetcher, 1);
	}
	return e;
}

static void close_entry(struct run_pool *p, struct pooled *e)
{
	if (*recent_slot(p, e->number) == e)
		*recent_slot(p, e->number) = NULL;
	HASH_DEL(p->all, e);
	if (e->sql) {
		TAILQ_REMOVE(&p->sql, e, link);
		p->nsql--;
		fetch_lend_files(p->o.fetcher, -1);
	}
	run_close(e->run);
	fetch_close(e->blob);
	free(e);
}

void run_pool_free(struct run_pool *p)
{
	if (p == NULL)
		return;
	while (p->all != NULL)
		close_entry(p, p->all);
	sst_context_fini(&p->context);
	cache_free(p->context.cache);
	free(p);
}

void run_pool_close(struct run_pool *p, uint64_t number)
{
	struct pooled *e = find(p, number);

	if (e != NULL)
		close_entry(p, e);
}

/* --- runs --------------------------------------------------------------------------------------------------------- */

static void make_room_for_sql(struct run_pool *p)
{
	for (struct pooled *e = TAILQ_FIRST(&p->sql), *next; e != NULL && p->nsql >= p->o.sql_max; e = next) {
		next = TAILQ_NEXT(e, link);
		if (!run_is_busy(e->run))
			close_entry(p, e);
	}
}

static struct pooled *open_entry(struct run_pool *p, const struct manifest_run *of)
{
	char *path = mem_fmt("%s/%s", p->o.dir, of->file);
	struct run *r;

	if (!of->sst)
		make_room_for_sql(p);
	r = of->sst          ? run_open_sst(path, of->number, &p->context)
	    : of->old_format ? run_open_old(path, run_space(of->low))
	                     : run_open_sql(path, of->number, p->o.read_only);
	free(path);
	return r != NULL ? add(p, &(struct pooled){ .number = of->number, .run = r, .sql = !of->sst }) : NULL;
}

struct run *run_pool_open(struct run_pool *p, const struct manifest_run *of)
{
	struct pooled *e = find(p, of->number);

	if (e == NULL) {
		e = open_entry(p, of);
	} else if (e->sql) {
		TAILQ_REMOVE(&p->sql, e, link);
		TAILQ_INSERT_TAIL(&p->sql, e, link);
	}
	return e != NULL ? e->run : NULL;
}

void run_pool_prefetch(struct run_pool *p, uint64_t number, uint64_t hash)
{
	const struct pooled *e = *recent_slot(p, number);

	if (e != NULL && e->number == number)
		run_prefetch(e->run, hash);
}

/* --- blob files --------------------------------------------------------------------------------------------------- */

static struct fetch_file *blob_of(struct run_pool *p, uint64_t number)
{
	struct pooled *e = find(p, number);
	char *path;

	if (e != NULL)
		return e->blob;
	path = blob_path(p->o.dir, number);
	e = add(p, &(struct pooled){ .number = number, .blob = fetch_open(p->o.fetcher, path) });
	free(path);
	return e->blob;
}

int run_pool_read_blob(struct run_pool *p, const struct blob_ref *ref, struct buf *out)
{
	int r = blob_fetch(blob_of(p, ref->file), ref, out);

	if (r == -1)
		run_pool_blame(p, ref->file);
	return r;
}

int run_pool_salvage_blob(struct run_pool *p, const struct blob_ref *ref, struct buf *out)
{
	return blob_salvage(blob_of(p, ref->file), ref, out);
}

void run_pool_blob_ahead(struct run_pool *p, const struct blob_ref *ref)
{
	fetch_ahead(blob_of(p, ref->file), (struct fetch_range){ ref->at, ref->n });
}
