/*
 * lsm_pools: divides the memory and the descriptors of a store among those who read its runs: the loop, the scrub on
 * the loop, and the worker.  Each has a cache of its own, so no read takes a lock.
 */
#ifndef NODE_DISK_LSM_LSM_POOLS_H
#define NODE_DISK_LSM_LSM_POOLS_H

#include "disk/lsm/lsm.h"
#include "disk/run/run_pool.h"

struct lsm_pools {
	struct fetcher *fetcher; /* the loop's */
	struct run_pool *loop;
	struct run_pool *scrub; /* for store_ops.look: it shares no cached block */
	struct fetcher *worker_fetcher;
	struct run_pool *worker;
};

void lsm_pools_init(struct lsm_pools *p, const struct lsm_options *o); /* o->dir must stay */
void lsm_pools_fini(struct lsm_pools *p);                              /* after the worker has ended */
void lsm_pools_close(struct lsm_pools *p, uint64_t number);            /* run_pool_close, in those of the loop */
/* Resizes the caches of the loop.  Returns the share of the worker, which must resize its own. */
uint64_t lsm_pools_resize(struct lsm_pools *p, uint64_t memory_bytes);

#endif
