#include "disk/lsm/lsm_search.h"

#define AT_ONCE 32 /* layers whose filters are prefetched together */

bool lsm_search_frozen(const struct lsm_view *v, uint32_t space, struct bytes key, struct bytes *row)
{
	for (size_t i = 0; i < v->nfrozen; i++)
		if (memtable_get(v->frozen[i]->rows, space, key, row))
			return true;
	return false;
}

struct search {
	struct bytes key;
	uint64_t hash;
	struct buf *row; /* NULL: it is for `worth` */
	struct store_worth worth;
	bool missed; /* a filter was not at hand */
};

/*
 * 0: go on with older runs.  The search also goes on after a filter has missed, because such a run seldom has the key.
 * So all that it needs is fetched at once.
 */
static int search_run(struct search *s, struct run *r)
{
	int may = r != NULL ? run_may_have_key(r, s->hash) : -1;

	s->missed |= may == RUN_MISSED;
	if (may <= 0)
		return may == RUN_MISSED ? 0 : may;
	return s->row != NULL ? run_get(r, s->key, s->hash, s->row) : run_worth(r, s->key, s->hash, &s->worth);
}

/*
 * Searches the runs that may have the key, newest first, until one has it.  Their Bloom filters are seldom in the
 * processor's cache.  Without the prefetch, a search would wait for each of them in turn.
 */
static int search_runs(struct lsm_layers in, struct run_pool *p, struct search *s)
{
	int found = 0;

	s->hash = run_hash(s->key);
	for (size_t next = 0; next < in.n && found == 0;) {
		const struct lsm_run *run[AT_ONCE];
		size_t n = 0;

		while (next < in.n && n < AT_ONCE)
			n += (run[n] = lsm_layer_find(&in.layer[next++], s->key)) != NULL;
		for (size_t i = 0; i < n; i++)
			run_pool_prefetch(p, run[i]->info.number, s->hash);
		for (size_t i = 0; i < n && found == 0; i++)
			if ((found = search_run(s, run_pool_open(p, &run[i]->info))) == -1)
				run_pool_blame(p, run[i]->info.number);
	}
	return s->missed && found >= 0 ? RUN_MISSED : found;
}

int lsm_search_get(struct lsm_layers in, struct run_pool *p, struct bytes key, struct buf *row)
{
	size_t before = row->n;
	int found = search_runs(in, p, &(struct search){ .key = key, .row = row });

	if (found < 0)
		row->n = before;
	return found;
}

/* The tables of sizes would be faster, but they compare only hashes. */
int lsm_search_is_obsolete(const struct lsm_view *v, struct run_pool *p, const struct lsm_run *run, struct bytes key,
                           bool tombstone, struct buf *scratch)
{
	struct lsm_layers all = lsm_view_layers(v, false);
	size_t own = all.n - 1;
	int found;

	while (lsm_layer_find(&all.layer[own], run->info.low) != run)
		own--;
	buf_clear(scratch);
	found = lsm_search_get((struct lsm_layers){ all.layer, own }, p, key, scratch);
	if (found != 0 || !tombstone)
		return found;
	found = lsm_search_get((struct lsm_layers){ all.layer + own + 1, all.n - own - 1 }, p, key, scratch);
	return found < 0 ? found : !found;
}

int lsm_search_replaced(const struct lsm_view *v, struct run_pool *p, uint32_t space, struct store_row *row,
                        struct buf *key)
{
	struct search s = { .row = NULL };
	struct bytes replaced;
	int found;

	if (row->was.known)
		return 0;
	if (lsm_search_frozen(v, space, row->key, &replaced)) {
		row->was = store_row_was(row->key, replaced);
		return 0;
	}
	run_key(key, space, row->key);
	s.key = buf_view(key);
	found = search_runs(lsm_view_layers(v, false), p, &s);
	if (found >= 0)
		row->was =
			(struct store_was){ .known = true, .item = s.worth.rows > 0, .bytes = (uint32_t)s.worth.bytes };
	return found >= 0 || found == RUN_MISSED ? 0 : -1;
}

int lsm_search_replaced_at_hand(const struct lsm_view *v, struct run_pool *p, uint32_t space, struct store_row *row,
                                struct buf *key)
{
	int r;

	fetch_probe(run_pool_fetcher(p), true);
	r = lsm_search_replaced(v, p, space, row, key);
	fetch_probe(run_pool_fetcher(p), false);
	return r;
}
