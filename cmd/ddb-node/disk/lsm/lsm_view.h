/*
 * lsm_view: the store at one moment: rows at rest and runs, none of which changes any more.
 * Who reads holds a view, so nothing that is in it goes away meanwhile.  References are counted by the loop alone; the
 * thread reads views that the loop holds for it.
 */
#ifndef NODE_DISK_LSM_LSM_VIEW_H
#define NODE_DISK_LSM_LSM_VIEW_H

#include "disk/run/manifest.h"
#include "disk/run/run_pool.h"
#include "store/memtable.h"

struct lsm_dead { /* rows of a run that no group has any more */
	uint64_t bytes, file_bytes;
	uint64_t drops; /* as of so many of them (store_runs.drops); 0: the run was never measured */
};

struct lsm_run {
	struct manifest_run info; /* owned */
	struct lsm_dead dead;     /* the loop's own */
	unsigned refs;
	bool change_log; /* only histories have rows in it */
};

struct lsm_memtable { /* rows at rest; once a view has them, nothing is added, and they become a run */
	struct memtable *rows;
	unsigned refs;
	struct manifest_group *groups; /* all that have changed since the run before */
	size_t ngroups;
	uint32_t next_space;
	bool change_log; /* they are all of histories */
};

struct lsm_view {
	unsigned refs;
	struct lsm_memtable **frozen; /* newest first */
	struct lsm_run **l0;          /* newest first, but the last npast are past, in this order, too */
	struct lsm_run **l1;          /* by low */
	size_t nfrozen, l0_n, change_log_n, l1_n;
};

/* Called with each file that nobody has any more; it is freed afterwards. */
typedef void lsm_run_gone(void *arg, const struct manifest_run *run);

struct lsm_run *lsm_run_new(struct manifest_run *run); /* takes over what run points to; refs = 0 */
struct lsm_memtable *lsm_memtable_new(void);           /* without rows; refs = 1 */
void lsm_memtable_drop(struct lsm_memtable *f);

/* A view of these; the arrays are copied.  It has one reference. */
struct lsm_view *lsm_view_new(const struct lsm_view *of);
void lsm_view_drop(struct lsm_view *v, lsm_run_gone *gone, void *arg);

/* The index of the old run that has key, if any has; nold: none. */
size_t lsm_view_l1_of(const struct lsm_view *v, struct bytes key);

/* In the rows at rest of v; row->n = 0: deleted.  False: nothing is known of key there. */
bool lsm_view_get_frozen(const struct lsm_view *v, uint32_t space, struct bytes key, struct bytes *row);
/* In the runs of v: 1 and the row appended (nothing: deleted), 0: in none of them, -1. */
int lsm_view_get(const struct lsm_view *v, struct run_pool *p, struct bytes key, struct buf *row);
/*
 * Find out what row->was says, if it is not known.  New keys cost a look into the filters.  key: scratch.  -1 on
 * failure.
 */
int lsm_view_replaced(const struct lsm_view *v, struct run_pool *p, uint32_t space, struct store_row *row,
                      struct buf *key);

#endif
