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

struct lsm_layer { /* disjoint runs in key order */
	struct lsm_run *const *run;
	const uint64_t *head; /* bytes_head of each run's highest key, which decides most comparisons */
	size_t n;
};

struct lsm_layers {
	const struct lsm_layer *layer;
	size_t n;
};

struct lsm_view {
	unsigned refs;
	struct lsm_memtable **frozen; /* newest first */
	struct lsm_run **l0; /* the runs of items, newest first; then change_log_n runs of change logs, newest first */
	struct lsm_run **l1; /* by low */
	size_t nfrozen, l0_n, change_log_n, l1_n;
	struct lsm_layer *layer; /* set by lsm_view_new: those of change logs, then those of items */
	uint64_t *head;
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

/*
 * The layers that a read must search, newest first: of two runs that have the same key, the newer one is in the earlier
 * layer.  change_log: the read is of a change log, whose rows may be in any run.  Valid as long as the view.
 */
struct lsm_layers lsm_view_layers(const struct lsm_view *v, bool change_log);
/* The only run of the layer that may have key; NULL: none. */
struct lsm_run *lsm_layer_find(const struct lsm_layer *l, struct bytes key);
/* The runs of the layer that may have keys in low <= key <= high; high.n = 0: to the end. */
struct lsm_layer lsm_layer_slice(const struct lsm_layer *l, struct bytes low, struct bytes high);

#endif
