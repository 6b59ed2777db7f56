#include "disk/run/run_pool.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"

#define CACHE_SLOTS 128 /* a power of two */

struct pooled {
	UT_hash_handle hh;
	uint64_t number, used; /* used: the pool's time of the last use */
	struct run *run;
};

struct run_pool {
	const char *dir;
	unsigned max;
	bool read_only;
	uint64_t time;
	struct pooled *all;
	/*
	 * A direct-mapped cache in front of `all`, because one read visits a dozen runs.  A slot may be NULL or have
	 * another run.
	 */
	struct pooled *cache[CACHE_SLOTS];
};

struct run_pool *run_pool_new(const char *dir, unsigned max, bool read_only)
{
	struct run_pool *p = mem_new(sizeof *p);

	p->dir = dir;
	p->max = max;
	p->read_only = read_only;
	return p;
}

static struct pooled **cache_slot(struct run_pool *p, uint64_t number)
{
	return &p->cache[number % CACHE_SLOTS];
}

static void close_entry(struct run_pool *p, struct pooled *e)
{
	if (*cache_slot(p, e->number) == e)
		*cache_slot(p, e->number) = NULL;
	HASH_DEL(p->all, e);
	run_close(e->run);
	free(e);
}

void run_pool_free(struct run_pool *p)
{
	if (p == NULL)
		return;
	while (p->all != NULL)
		close_entry(p, p->all);
	free(p);
}

static struct pooled *least_recently_used(const struct run_pool *p)
{
	struct pooled *least = NULL;

	for (struct pooled *e = p->all; e != NULL; e = e->hh.next)
		if (!run_is_busy(e->run) && (least == NULL || e->used < least->used))
			least = e;
	return least;
}

static void make_room(struct run_pool *p)
{
	struct pooled *e;

	while (HASH_COUNT(p->all) >= p->max && (e = least_recently_used(p)) != NULL)
		close_entry(p, e);
}

static struct pooled *open_entry(struct run_pool *p, const struct manifest_run *of)
{
	struct pooled *e;
	struct run *r;
	char *path;

	make_room(p);
	path = mem_fmt("%s/%s", p->dir, of->file);
	r = of->old_format ? run_open_old(path, run_space(of->low), p->read_only)
	                   : run_open(path, of->number, p->read_only);
	free(path);
	if (r == NULL)
		return NULL;
	e = mem_new(sizeof *e);
	e->number = of->number;
	e->run = r;
	HASH_ADD(hh, p->all, number, sizeof e->number, e);
	return e;
}

struct run *run_pool_open(struct run_pool *p, const struct manifest_run *of)
{
	struct pooled *e = *cache_slot(p, of->number);

	if (e == NULL || e->number != of->number) {
		HASH_FIND(hh, p->all, &of->number, sizeof of->number, e);
		if (e == NULL)
			e = open_entry(p, of);
		if (e == NULL)
			return NULL;
		*cache_slot(p, of->number) = e;
	}
	e->used = ++p->time;
	return e->run;
}

void run_pool_prefetch(struct run_pool *p, uint64_t number, uint64_t hash)
{
	const struct pooled *e = *cache_slot(p, number);

	if (e != NULL && e->number == number)
		run_prefetch(e->run, hash);
}

void run_pool_close(struct run_pool *p, uint64_t number)
{
	struct pooled *e;

	HASH_FIND(hh, p->all, &number, sizeof number, e);
	if (e != NULL)
		close_entry(p, e);
}
