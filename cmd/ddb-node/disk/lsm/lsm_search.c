#include "disk/lsm/lsm_search.h"

#define AT_ONCE 32 /* layers whose filters are prefetched together */

bool lsm_search_frozen(const struct lsm_view *v, uint32_t space, struct bytes key, struct bytes *row)
{
	for (size_t i = 0; i < v->nfrozen; i++)
		if (memtable_get(v->frozen[i]->rows, space, key, row))
			return true;
	return false;
}

/*
 * Searches the runs that may have key, newest first, until one has it.  Their Bloom filters are seldom in the
 * processor's cache.  Without the prefetch, a search would wait for each of them in turn.
 */
static int search_runs(struct lsm_layers in, struct run_pool *p, struct bytes key, struct buf *row,
                       struct store_worth *worth)
{
	uint64_t hash = run_hash(key);
	int found = 0;

	for (size_t next = 0; next < in.n && found == 0;) {
		const struct lsm_run *run[AT_ONCE];
		size_t n = 0;

		while (next < in.n && n < AT_ONCE)
			if ((run[n] = lsm_layer_find(&in.layer[next++], key)) != NULL)
				run_pool_prefetch(p, run[n++]->info.number, hash);
		for (size_t i = 0; i < n && found == 0; i++) {
			struct run *r = run_pool_open(p, &run[i]->info);

			if (r == NULL)
				return -1;
			found = row != NULL ? run_get(r, key, hash, row) : run_worth(r, key, hash, worth);
		}
	}
	return found;
}

int lsm_search_get(struct lsm_layers in, struct run_pool *p, struct bytes key, struct buf *row)
{
	return search_runs(in, p, key, row, NULL);
}

int lsm_search_replaced(const struct lsm_view *v, struct run_pool *p, uint32_t space, struct store_row *row,
                        struct buf *key)
{
	struct store_worth worth = { 0 };
	struct bytes replaced;

	if (row->was.known)
		return 0;
	if (lsm_search_frozen(v, space, row->key, &replaced)) {
		row->was = store_row_was(row->key, replaced);
		return 0;
	}
	run_key(key, space, row->key);
	if (search_runs(lsm_view_layers(v, false), p, buf_view(key), NULL, &worth) < 0)
		return -1;
	row->was = (struct store_was){ .known = true, .item = worth.rows > 0, .bytes = (uint32_t)worth.bytes };
	return 0;
}
