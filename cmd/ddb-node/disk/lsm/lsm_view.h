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
#include "store/overlap_tree.h"

struct lsm_dead { /* the rows of a run that no group owns any more */
	uint64_t bytes;
	uint64_t drops; /* lsm.drops when the run was measured; 0: it never was */
};

struct lsm_obsolete { /* the rows of a run that no read needs (lsm_search_is_obsolete), by a sample */
	uint64_t file_bytes, blob_bytes; /* what they take of its file, and of blob files */
	uint64_t search;                 /* lsm.search when the sample was taken; 0: none was */
};

struct lsm_run {
	struct overlap_run shape; /* what compaction knows of it */
	unsigned refs;
	bool change_log;              /* it has only rows of change logs */
	struct lsm_dead dead;         /* used only by the loop */
	struct lsm_obsolete obsolete; /* likewise */
	struct manifest_run info;     /* owned */
};

struct lsm_memtable { /* once it is in a view it is frozen: no row is added, and it is being flushed */
	struct memtable *rows;
	unsigned refs;
	struct manifest_group *groups; /* when frozen: the groups that have changed since the last flush */
	size_t ngroups;
	struct holes *holes; /* when frozen, if they have changed: those of all groups, with their spaces, */
	size_t holes_before; /* and how many the manifest has */
	uint32_t next_space;
	bool change_log; /* it has only rows of change logs */
};

struct lsm_heads { /* bytes_head of a run's lowest and highest key, which decides most comparisons */
	uint64_t low, high;
};

struct lsm_layer { /* disjoint runs in key order */
	struct lsm_run *const *run;
	const struct lsm_heads *head; /* of each run */
	size_t n;
};

struct lsm_layers {
	const struct lsm_layer *layer;
	size_t n;
};

struct lsm_runs { /* views share them until one changes */
	unsigned refs;
	struct overlap_tree tree;
	struct lsm_layer *layer; /* one for each height of the tree, the highest first */
	struct lsm_run **run;    /* of all layers */
	struct lsm_heads *head;
};

struct lsm_view {
	unsigned refs;
	struct lsm_memtable **frozen; /* newest first */
	size_t nfrozen;
	struct lsm_runs *items, *change_logs;
	struct lsm_layer *layer; /* those of change logs, then those of items */
};

struct lsm_change {                  /* from one view to the next */
	struct lsm_memtable *frozen; /* a new one */
	bool flushed;                /* the oldest frozen memtable goes */
	struct lsm_run *const *gone, *const *added;
	size_t gone_n, added_n;
	bool mix; /* all runs of change logs become runs of items; no other run changes */
};

/* Called with each run whose last reference is dropped, before it is freed. */
typedef void lsm_run_gone(void *arg, const struct manifest_run *run);

void lsm_view_top_key(struct buf *out, uint32_t space); /* a key of the space that is above all its rows */
/* Takes over what run points to; refs = 0.  Its file is in dir. */
struct lsm_run *lsm_run_new(const char *dir, struct manifest_run *run);
struct blob_uses lsm_runs_blobs(struct lsm_run *const *run, size_t n); /* what they use together; to be finished */
struct lsm_memtable *lsm_memtable_new(void);                           /* without rows; refs = 1 */
void lsm_memtable_drop(struct lsm_memtable *f);

/* The view that follows `of` (NULL: an empty one), with one reference. */
struct lsm_view *lsm_view_new(const struct lsm_view *of, const struct lsm_change *c);
void lsm_view_drop(struct lsm_view *v, lsm_run_gone *gone, void *arg);

static inline struct lsm_run *lsm_run_of(struct overlap_run *shape)
{
	return (struct lsm_run *)shape;
}

static inline size_t lsm_view_count(const struct lsm_view *v)
{
	return v->items->tree.n + v->change_logs->tree.n;
}

/* The runs of items, the highest layer first; then those of change logs. */
static inline struct lsm_run *lsm_view_run(const struct lsm_view *v, size_t i)
{
	return i < v->items->tree.n ? v->items->run[i] : v->change_logs->run[i - v->items->tree.n];
}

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
