/*
 * merge_iter: a k-way merge of memtables and runs: the newest row of each key, in key order.
 *
 * 	merge_iter_init(&m, pool, from, until, reverse);
 * 	merge_iter_add_...(&m, ...);                         -- the newest source first
 * 	while (merge_iter_next(&m, &key, &row) > 0) ...      -- row.n = 0: a tombstone
 * 	merge_iter_fini(&m);
 *
 * Every -1 has been logged, blames a run (run_pool_blame), and ends the merge.  Only merge_iter_next reads runs.
 */
#ifndef NODE_DISK_LSM_MERGE_ITER_H
#define NODE_DISK_LSM_MERGE_ITER_H

#include "disk/lsm/lsm_view.h"

struct merge_iter_source;

struct merge_iter {
	struct run_pool *pool;
	struct bytes from, until; /* the caller's */
	bool reverse;
	uint64_t *losses; /* set by the caller, as in lsm_options; older rows may then show in place of lost ones */
	bool single;      /* all keys of the range are in `collection` */
	struct run_collection collection;
	bool narrow;     /* as for run_seek_range */
	uint32_t one_in; /* set by the caller, as for run_sample */
	struct merge_iter_source *source;
	size_t n, cap;
	size_t *heap, nheap;   /* the sources that have a row; the first has the next one */
	size_t *due, ndue;     /* the sources that must advance first */
	bool given;            /* the first row of the heap was given out */
	uint64_t hidden_bytes; /* keys and rows that newer ones have hidden; compaction weighs its output by it */
};

/*
 * Keys from `from` on and before `until` (n = 0: to the end); reverse: from the last one <= from down to `until`, which
 * is included.
 */
void merge_iter_init(struct merge_iter *m, struct run_pool *pool, struct bytes from, struct bytes until, bool reverse);
void merge_iter_fini(struct merge_iter *m);

/* Adds the rows that a memtable has in one space.  from and until must lie in that space. */
void merge_iter_add_memtable(struct merge_iter *m, const struct memtable *rows, uint32_t space);
/* Adds disjoint runs in key order as one source.  The array must stay. */
void merge_iter_add_runs(struct merge_iter *m, struct lsm_run *const *run, size_t n);
/* Adds those of its runs that the range reaches. */
void merge_iter_add_layer(struct merge_iter *m, const struct lsm_layer *l);

/* 1, valid until the next call; 0 at the end.  RUN_MISSED: all sources have asked for what they need; try again. */
int merge_iter_next(struct merge_iter *m, struct bytes *key, struct bytes *row);
/* Call it after a read of the last row's blob has missed.  Fetches so many bytes of those that are likely to follow. */
void merge_iter_blobs_ahead(struct merge_iter *m, uint64_t bytes);

#endif
