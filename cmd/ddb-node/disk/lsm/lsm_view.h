/*
 * lsm_view: the LSM tree at one moment: its frozen memtables and its runs, all immutable.
 * A reader holds a view, so that nothing in it is deleted meanwhile.  Only the loop counts references; the worker reads
 * views that the loop holds for it.
 */
#ifndef NODE_DISK_LSM_LSM_VIEW_H
#define NODE_DISK_LSM_LSM_VIEW_H

#include "disk/run/manifest.h"
#include "disk/run/run_pool.h"
#include "store/memtable.h"

struct lsm_dead { /* the rows of a run that no group owns any more */
	uint64_t bytes, file_bytes;
	uint64_t drops; /* lsm.drops when the run was measured; 0: it never was */
};

struct lsm_run {
	struct manifest_run info; /* owned */
	struct lsm_dead dead;     /* used only by the loop */
	uint64_t last_view;       /* lsm.views when the current view last had it; 0: it never had */
	/* L0, used only by the loop: the first step that has read the run began at this key of this major compaction */
	uint64_t joined_major;  /* 0: no step has */
	struct bytes joined_at; /* owned */
	unsigned refs;
	bool change_log; /* it has only rows of change logs */
};

struct lsm_memtable { /* once it is in a view it is frozen: no row is added, and it is being flushed */
	struct memtable *rows;
	unsigned refs;
	struct manifest_group *groups; /* when frozen: the groups that have changed since the last flush */
	size_t ngroups;
	uint32_t next_space;
	bool change_log; /* it has only rows of change logs */
};

struct lsm_view {
	unsigned refs;
	struct lsm_memtable **frozen; /* newest first */
	struct lsm_run **l0; /* the runs of items, newest first; then change_log_n runs of change logs, newest first */
	struct lsm_run **l1; /* by low */
	size_t nfrozen, l0_n, change_log_n, l1_n;
};

/* Called with each run whose last reference is dropped, before it is freed. */
typedef void lsm_run_gone(void *arg, const struct manifest_run *run);

struct lsm_run *lsm_run_new(struct manifest_run *run);                 /* takes over what run points to; refs = 0 */
struct blob_uses lsm_runs_blobs(struct lsm_run *const *run, size_t n); /* what they use together; to be finished */
struct lsm_memtable *lsm_memtable_new(void);                           /* without rows; refs = 1 */
void lsm_memtable_drop(struct lsm_memtable *f);

/* A copy of `of` and its arrays, with one reference. */
struct lsm_view *lsm_view_new(const struct lsm_view *of);
void lsm_view_drop(struct lsm_view *v, lsm_run_gone *gone, void *arg);

/* The L0 runs, then the L1 runs. */
static inline struct lsm_run *lsm_view_run(const struct lsm_view *v, size_t i)
{
	return i < v->l0_n ? v->l0[i] : v->l1[i - v->l0_n];
}

/* The index of the only L1 run that may have key; l1_n: there is none. */
size_t lsm_view_l1_of(const struct lsm_view *v, struct bytes key);

/* Searches the frozen memtables.  row->n = 0: a tombstone.  False: they do not have key. */
bool lsm_view_get_frozen(const struct lsm_view *v, uint32_t space, struct bytes key, struct bytes *row);
/* Searches the runs.  1: found, and appended to row (a tombstone appends nothing).  0: not found.  -1: an error. */
int lsm_view_get(const struct lsm_view *v, struct run_pool *p, struct bytes key, struct buf *row);
/* Sets row->was, unless it is known.  A new key costs only probes of Bloom filters.  key: scratch.  -1 on failure. */
int lsm_view_replaced(const struct lsm_view *v, struct run_pool *p, uint32_t space, struct store_row *row,
                      struct buf *key);

#endif
