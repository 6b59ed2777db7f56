/*
 * runs_view: the store at one moment: rows at rest and runs, none of which changes any more.
 * Who reads holds a view, so nothing that is in it goes away meanwhile.  References are counted by the loop alone; the
 * thread reads views that the loop holds for it.
 */
#ifndef NODE_DISK_LSM_RUNS_VIEW_H
#define NODE_DISK_LSM_RUNS_VIEW_H

#include "disk/run/manifest.h"
#include "disk/run/run_pool.h"
#include "store/memtable.h"

struct runs_dead { /* rows of a run that no group has any more */
	uint64_t bytes, file_bytes;
	uint64_t drops; /* as of so many of them (store_runs.drops); 0: the run was never measured */
};

struct runs_file {
	struct manifest_run is; /* owned */
	struct runs_dead dead;  /* the loop's own */
	unsigned refs;
	bool past; /* only histories have rows in it */
};

struct runs_frozen { /* rows at rest; once a view has them, nothing is added, and they become a run */
	struct memtable *rows;
	unsigned refs;
	struct manifest_group *groups; /* all that have changed since the run before */
	size_t ngroups;
	uint32_t next_space;
	bool past; /* they are all of histories */
};

struct runs_view {
	unsigned refs;
	struct runs_frozen **frozen; /* newest first */
	struct runs_file **young;    /* newest first, but the last npast are past, in this order, too */
	struct runs_file **old;      /* by low */
	size_t nfrozen, nyoung, npast, nold;
};

/* Called with each file that nobody has any more; it is freed afterwards. */
typedef void runs_gone(void *arg, const struct manifest_run *run);

struct runs_file *runs_file_new(struct manifest_run *run); /* takes over what run points to; refs = 0 */
struct runs_frozen *runs_frozen_new(void);                 /* without rows; refs = 1 */
void runs_frozen_drop(struct runs_frozen *f);

/* A view of these; the arrays are copied.  It has one reference. */
struct runs_view *runs_view_new(const struct runs_view *of);
void runs_view_drop(struct runs_view *v, runs_gone *gone, void *arg);

/* The index of the old run that has key, if any has; nold: none. */
size_t runs_view_old_of(const struct runs_view *v, struct bytes key);

/* In the rows at rest of v; row->n = 0: deleted.  False: nothing is known of key there. */
bool runs_view_get_resting(const struct runs_view *v, uint32_t space, struct bytes key, struct bytes *row);
/* In the runs of v: 1 and the row appended (nothing: deleted), 0: in none of them, -1. */
int runs_view_get(const struct runs_view *v, struct run_pool *p, struct bytes key, struct buf *row);
/*
 * Find out what row->was says, if it is not known.  New keys cost a look into the filters.  key: scratch.  -1 on
 * failure.
 */
int runs_view_was(const struct runs_view *v, struct run_pool *p, uint32_t space, struct store_row *row,
                  struct buf *key);

#endif
