#include "disk/lsm/lsm_pools.h"

#include <sys/param.h>

#define WORKER_DIVISOR 4 /* its share of the memory: it needs only filters and sizes, 10 bytes a row */
#define SCRUB_DIVISOR 64
#define SCRUB_SQL_MAX 16

void lsm_pools_init(struct lsm_pools *p, const struct lsm_options *o)
{
	unsigned sql_max = MIN(MAX(o->open_max / 2, 1), RUN_POOL_SQL_MAX);

	p->fetcher = fetch_new(o->open_max, o->notify, o->arg);
	p->worker_fetcher = fetch_new(o->open_max, NULL, NULL);
	p->loop = run_pool_new(&(struct run_pool_options){ o->dir, p->fetcher, 0, sql_max, o->look });
	p->scrub = run_pool_new(&(struct run_pool_options){ o->dir, p->fetcher, 0, SCRUB_SQL_MAX, true });
	p->worker = run_pool_new(&(struct run_pool_options){ o->dir, p->worker_fetcher, 0, sql_max, false });
	run_pool_resize(p->worker, lsm_pools_resize(p, o->memory_bytes));
}

uint64_t lsm_pools_resize(struct lsm_pools *p, uint64_t memory_bytes)
{
	uint64_t worker = memory_bytes / WORKER_DIVISOR, scrub = memory_bytes / SCRUB_DIVISOR;

	run_pool_resize(p->loop, memory_bytes - worker - scrub);
	run_pool_resize(p->scrub, scrub);
	return worker;
}

void lsm_pools_fini(struct lsm_pools *p)
{
	run_pool_free(p->loop);
	run_pool_free(p->scrub);
	run_pool_free(p->worker);
	fetch_free(p->fetcher);
	fetch_free(p->worker_fetcher);
}

void lsm_pools_close(struct lsm_pools *p, uint64_t number)
{
	run_pool_close(p->loop, number);
	run_pool_close(p->scrub, number);
}
