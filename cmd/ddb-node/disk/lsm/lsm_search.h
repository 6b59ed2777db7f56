/* lsm_search: finds the newest row of one key in a view. */
#ifndef NODE_DISK_LSM_LSM_SEARCH_H
#define NODE_DISK_LSM_LSM_SEARCH_H

#include "disk/lsm/lsm_view.h"

/* Searches the frozen memtables.  row->n = 0: a tombstone.  False: they do not have key. */
bool lsm_search_frozen(const struct lsm_view *v, uint32_t space, struct bytes key, struct bytes *row);
/*
 * Searches the runs.  1: found, and appended to row (a tombstone appends nothing).  0: not found.  -1: an error.  Or
 * RUN_MISSED.
 */
int lsm_search_get(struct lsm_layers in, struct run_pool *p, struct bytes key, struct buf *row);
/*
 * 1: no read needs this row of a run of items, because a newer run has its key, or because it is a tombstone and no
 * older run has.  0: it is needed.  -1: an error.
 */
int lsm_search_is_obsolete(const struct lsm_view *v, struct run_pool *p, const struct lsm_run *run, struct bytes key,
                           bool tombstone, struct buf *scratch);
/* Sets row->was, unless it is known.  A new key costs only probes of Bloom filters.  key: scratch.  -1 on failure. */
int lsm_search_replaced(const struct lsm_view *v, struct run_pool *p, uint32_t space, struct store_row *row,
                        struct buf *key);
/* The same if it need not wait for the disk (fetch_probe); else row->was stays unknown. */
int lsm_search_replaced_at_hand(const struct lsm_view *v, struct run_pool *p, uint32_t space, struct store_row *row,
                                struct buf *key);

#endif
