/*
 * Walks through the rows of an SST.  A walk reads ahead: three times as much as it has read so far, so that a long one
 * needs few reads, and a short one wastes little.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "base/prng.h"
#include "disk/sst/sst_impl.h"
#include "store/block.h"

#define AHEAD_FACTOR 3u
/* stored bytes of the first read */
#define AHEAD_BYTES_NARROW (6u << 10)
#define AHEAD_BYTES_WIDE (32u << 10)
#define AHEAD_BYTES_BACKGROUND (128u << 10)
#define AHEAD_BYTES_MAX (256u << 10)

struct sst_walk {
	struct sst *sst;
	bool reverse, narrow;
	uint32_t one_in;        /* above 1: the walk is a sample */
	struct buf from, until; /* from is cleared when the walk has passed it */

	bool begun, ended; /* begun: the next two are set.  ended: it has read its last block */
	uint32_t page_number, last_page;
	struct cache_item *page_item; /* NULL: the page is not read yet, and the next two are not set */
	struct sst_index page;
	uint32_t next, last; /* blocks of the page */

	struct buf stored;         /* what was read ahead; it begins at `stored_at` in the file */
	uint64_t stored_at, taken; /* taken: stored bytes of all blocks so far */
	struct fetch_range valid;  /* in `stored` */

	struct cache_item *block;
	struct block_walk rows; /* of the current block */
};

struct sst_walk *sst_walk_new(struct sst *t, struct bytes from, struct bytes until, bool reverse, bool narrow)
{
	struct sst_walk *w = mem_new(sizeof *w);

	w->sst = t;
	w->reverse = reverse;
	w->narrow = narrow;
	w->stored.max = SST_PART_BYTES_MAX;
	buf_bytes(&w->from, from);
	buf_bytes(&w->until, until);
	return w;
}

void sst_walk_free(struct sst_walk *w)
{
	if (w == NULL)
		return;
	cache_item_release(w->page_item);
	cache_item_release(w->block);
	buf_fini(&w->from);
	buf_fini(&w->until);
	buf_fini(&w->stored);
	free(w->rows.back);
	free(w);
}

/* --- which blocks ------------------------------------------------------------------------------------------------- */

/* Sets the first and the last of x's parts that the walk visits.  False: there is none. */
static bool bounds_in(const struct sst_walk *w, const struct sst_index *x, uint32_t *first, uint32_t *last)
{
	*first = w->from.n > 0 ? sst_index_find(x, buf_view(&w->from)) : w->reverse ? x->n - 1 : 0;
	*last = w->until.n > 0 ? sst_index_find(x, buf_view(&w->until)) : w->reverse ? 0 : x->n - 1;
	return w->reverse ? *first >= *last : *first <= *last;
}

/* Returns 0 with the page of the next block, or with w->ended. */
static int reach_page(struct sst_walk *w)
{
	struct cache_item *item;
	int rc = sst_load(w->sst);

	if (rc != 0)
		return rc;
	if (!w->begun)
		w->ended = !bounds_in(w, &w->sst->index.list, &w->page_number, &w->last_page);
	w->begun = true;
	if (w->ended || w->page_item != NULL)
		return 0;
	rc = sst_index_page(w->sst, w->page_number, &item, &w->page);
	if (rc != 0)
		return rc;
	w->page_item = item;
	w->ended = !bounds_in(w, &w->page, &w->next, &w->last);
	return 0;
}

static void pass_block(struct sst_walk *w)
{
	uint32_t step = w->reverse ? UINT32_MAX : 1;

	if (w->next != w->last) {
		w->next += step;
		return;
	}
	w->ended = w->page_number == w->last_page;
	w->page_number += step;
	cache_item_release(w->page_item);
	w->page_item = NULL;
}

void sst_walk_sample(struct sst_walk *w, uint32_t one_in)
{
	w->one_in = one_in;
}

/* Blocks at equal distances might all miss a pattern in the rows. */
static bool is_left_out(const struct sst_walk *w)
{
	uint64_t dice;

	if (w->one_in <= 1)
		return false;
	dice = prng_seed(w->sst->run << 32 ^ (uint64_t)w->page_number << 16 ^ w->next);
	return prng_below(&dice, w->one_in) > 0;
}

/* --- reading ahead ------------------------------------------------------------------------------------------------ */

static size_t ahead_bytes(const struct sst_walk *w)
{
	bool background = fetch_is_background(w->sst->context->fetcher);
	size_t least = w->narrow ? AHEAD_BYTES_NARROW : background ? AHEAD_BYTES_BACKGROUND : AHEAD_BYTES_WIDE;

	return w->one_in > 1 ? 0 : (size_t)MIN(MAX(AHEAD_FACTOR * w->taken, least), AHEAD_BYTES_MAX);
}

/* The block `first` of the page, and as many of the walk's following ones as fit into what it reads ahead. */
static struct fetch_range ahead_from(const struct sst_walk *w, uint32_t first)
{
	struct fetch_range all = sst_index_range(&w->page, first, first);
	size_t most = ahead_bytes(w);

	for (uint32_t i = first; i != w->last;) {
		struct fetch_range more = w->reverse ? sst_index_range(&w->page, --i, first)
		                                     : sst_index_range(&w->page, first, ++i);

		if (more.n > most || !fetch_covers(more, all))
			break;
		all = more;
	}
	return all;
}

/* Reads ahead from the first block that is neither at hand nor being fetched, unless that is far off. */
void sst_walk_ahead(struct sst_walk *w)
{
	struct fetch_range next;
	uint64_t held;
	uint32_t i = w->next;

	if (w->reverse || w->ended || w->page_item == NULL)
		return;
	next = sst_index_range(&w->page, i, i);
	held = fetch_held_until(w->sst->file, fetch_covers(w->valid, next) ? fetch_end(w->valid) : next.at);
	if (held - next.at > ahead_bytes(w))
		return;
	while (i <= w->last && fetch_end(sst_index_range(&w->page, i, i)) <= held)
		i++;
	if (i <= w->last && ahead_from(w, i).n <= AHEAD_BYTES_MAX)
		fetch_ahead(w->sst->file, ahead_from(w, i));
}

static int read_with_readahead(struct sst_walk *w, struct fetch_range block)
{
	struct fetch_range want = ahead_from(w, w->next), got;
	int rc;

	w->valid = (struct fetch_range){ 0 };
	if (block.n == 0 || buf_room(&w->stored, want.n) == NULL)
		return sst_damaged(w->sst, "the index");
	rc = sst_result(w->sst, fetch_read(w->sst->file, block, want, w->stored.p, &got), "a block");
	if (rc != 0)
		return rc;
	w->stored_at = want.at;
	w->valid = got;
	if (w->taken > 0 && fetch_waits(w->sst->context->fetcher))
		sst_walk_ahead(w);
	return 0;
}

/* --- rows --------------------------------------------------------------------------------------------------------- */

/* The caller holds *out.  Of a client's scan only the first block is cached, which a short scan may read again. */
static int hold_block(struct sst_walk *w, struct fetch_range r, struct cache_item **out)
{
	struct sst *t = w->sst;
	bool background = fetch_is_background(t->context->fetcher), keep = w->narrow || (!background && w->taken == 0);
	enum sst_part_kind kind;
	int rc;

	*out = w->narrow || !background ? cache_find(t->context->cache, &t->owner, r.at, keep) : NULL;
	if (*out != NULL)
		return 0;
	rc = r.n > 0 && fetch_covers(w->valid, r) ? 0 : read_with_readahead(w, r);
	if (rc != 0)
		return rc;
	*out = sst_unpack(t, (struct bytes){ w->stored.p + (r.at - w->stored_at), r.n }, r.at, &kind);
	if (*out == NULL || kind > SST_PART_LAST_BLOCK) {
		cache_item_release(*out);
		return sst_damaged(t, "a block");
	}
	if (keep)
		cache_add(t->context->cache, &t->owner, r.at, CACHE_BLOCK, *out, NULL);
	return 0;
}

static int next_block(struct sst_walk *w)
{
	struct fetch_range r = sst_index_range(&w->page, w->next, w->next);
	struct cache_item *block;
	int rc = hold_block(w, r, &block);

	if (rc != 0)
		return rc;
	cache_item_release(w->block);
	w->block = block;
	block_walk_begin(&w->rows, cache_item_bytes(block), buf_view(&w->from), w->reverse);
	w->taken += r.n;
	pass_block(w);
	return 0;
}

int sst_walk_next(struct sst_walk *w, struct bytes *key, struct bytes *row)
{
	while (!block_walk_next(&w->rows, &w->from, key, row)) {
		int rc = reach_page(w);

		if (rc != 0 || w->ended)
			return rc;
		if (is_left_out(w))
			pass_block(w);
		else
			rc = next_block(w);
		if (rc != 0)
			return rc;
	}
	return 1;
}

struct bytes sst_walk_rest(const struct sst_walk *w)
{
	return w->rows.rest;
}
