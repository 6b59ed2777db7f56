/* run_pool: the open runs of one thread.  Beyond a limit, the least recently used one is closed. */
#ifndef NODE_DISK_RUN_RUN_POOL_H
#define NODE_DISK_RUN_RUN_POOL_H

#include "disk/run/manifest.h"
#include "disk/run/run.h"

struct run_pool;

struct run_pool *run_pool_new(const char *dir, unsigned max, bool read_only); /* read_only: as in run.h */
void run_pool_free(struct run_pool *p);                                       /* no walk may be open */

/* NULL after logging why; the process must then end */
struct run *run_pool_open(struct run_pool *p, const struct manifest_run *of);
/* run_prefetch, if the run is open and was used lately */
void run_pool_prefetch(struct run_pool *p, uint64_t number, uint64_t hash);
void run_pool_close(struct run_pool *p, uint64_t number); /* the run is about to be deleted; no walk may be open */

#endif
