/* cache: what stays when memory is short. */
#include "cmd/ddb-node/disk/cache/cache.h"

#include "base/mem.h"
#include "check.h"

#define BLOCK 4000u
#define BLOCKS 200u /* the limit has room for about so many */
#define LIMIT (BLOCKS * (BLOCK + 100))

static struct cache_owner file, other;

static void add(struct cache *c, struct cache_owner *owner, uint64_t at, enum cache_class class,
                struct cache_item **shortcut)
{
	struct cache_item *item = cache_item_new(BLOCK);

	store_u64(item->data, at);
	cache_add(c, owner, at, class, item, shortcut);
	cache_item_release(item);
}

/* A full cache takes it the second time. */
static void add_block(struct cache *c, uint64_t at)
{
	struct cache_item *item;

	add(c, &file, at, CACHE_BLOCK, NULL);
	item = cache_find(c, &file, at, false);
	if (item == NULL)
		add(c, &file, at, CACHE_BLOCK, NULL);
	cache_item_release(item);
}

static bool has(struct cache *c, uint64_t at, bool counts)
{
	struct cache_item *item = cache_find(c, &file, at, counts);
	bool found = item != NULL;

	CHECK(!found || load_u64(item->data) == at);
	cache_item_release(item);
	return found;
}

static unsigned count(struct cache *c, unsigned from, unsigned to)
{
	unsigned n = 0;

	while (from < to)
		n += has(c, from++, false);
	return n;
}

static uint64_t bytes(const struct cache *c)
{
	return cache_totals(c).index_bytes + cache_totals(c).block_bytes;
}

static void end(struct cache *c)
{
	cache_leave(c, &file);
	cache_leave(c, &other);
	CHECK_INT(bytes(c), 0);
	cache_free(c);
}

TEST(blocks_that_are_read_once_do_not_push_out_hot_ones)
{
	struct cache *c = cache_new(LIMIT);

	for (unsigned i = 0; i < BLOCKS * 3 / 4; i++) {
		add_block(c, i);
		CHECK(has(c, i, true));
	}
	for (unsigned i = 1000; i < 1000 + 20 * BLOCKS; i++) {
		add_block(c, i);
		CHECK(has(c, i, false));
		CHECK(bytes(c) <= LIMIT);
	}
	CHECK_INT(count(c, 0, BLOCKS * 3 / 4), BLOCKS * 3 / 4);
	add(c, &file, 999, CACHE_BLOCK, NULL);
	CHECK(!has(c, 999, false));
	end(c);
}

TEST(new_hot_blocks_replace_old_ones)
{
	struct cache *c = cache_new(LIMIT);

	for (unsigned i = 0; i < 3 * BLOCKS; i++) {
		add_block(c, i);
		CHECK(has(c, i, true));
	}
	CHECK_INT(count(c, 0, BLOCKS), 0);
	CHECK_INT(count(c, 3 * BLOCKS - BLOCKS / 2, 3 * BLOCKS), BLOCKS / 2);
	end(c);
}

TEST(indexes_outlast_blocks_but_leave_them_some_room)
{
	struct cache_item *page[2 * BLOCKS] = { NULL };
	struct cache *c = cache_new(LIMIT);
	unsigned kept = 0;

	for (unsigned i = 0; i < BLOCKS / 2; i++)
		add(c, &other, i, CACHE_INDEX, &page[i]);
	for (unsigned i = 0; i < 10 * BLOCKS; i++) {
		add_block(c, i);
		has(c, i, true);
	}
	for (unsigned i = 0; i < BLOCKS / 2; i++)
		CHECK(page[i] != NULL && load_u64(page[i]->data) == i);
	for (unsigned i = BLOCKS / 2; i < 2 * BLOCKS; i++)
		add(c, &other, i, CACHE_INDEX, &page[i]);
	for (unsigned i = 0; i < 2 * BLOCKS; i++)
		kept += page[i] != NULL;
	CHECK(kept > BLOCKS * 3 / 4 && kept < BLOCKS);
	CHECK(cache_totals(c).block_bytes > LIMIT / 10 && bytes(c) <= LIMIT);
	end(c);
	CHECK(page[2 * BLOCKS - 1] == NULL);
}

TEST(a_held_item_outlives_its_eviction)
{
	struct cache *c = cache_new(0);
	struct cache_item *item = cache_item_new(BLOCK);

	store_u64(item->data, 7);
	cache_add(c, &file, 7, CACHE_BLOCK, item, NULL);
	CHECK(!has(c, 7, true));
	CHECK_INT(load_u64(item->data), 7);
	cache_item_release(item);
	end(c);
}

TEST(a_file_takes_only_its_own_items_along_and_a_charge_evicts)
{
	struct cache *c = cache_new(LIMIT);

	for (unsigned i = 0; i < 50; i++) {
		add(c, &file, i, CACHE_BLOCK, NULL);
		add(c, &other, i, CACHE_BLOCK, NULL);
	}
	cache_leave(c, &other);
	CHECK_INT(count(c, 0, 50), 50);
	cache_charge(c, LIMIT);
	CHECK_INT(count(c, 0, 50), 0);
	cache_charge(c, -(int64_t)LIMIT);
	end(c);
}

TEST(a_cache_keeps_its_blocks_as_it_grows_and_sheds_them_as_it_shrinks)
{
	struct cache *c = cache_new(LIMIT);

	for (unsigned at = 0; at < 4 * BLOCKS; at++) {
		if (at == BLOCKS / 2)
			cache_resize(c, 8 * LIMIT);
		add_block(c, at);
	}
	CHECK_INT(count(c, 0, 4 * BLOCKS), 4 * BLOCKS);
	cache_resize(c, LIMIT);
	CHECK(bytes(c) <= LIMIT && bytes(c) > LIMIT / 2);
	end(c);
}

CHECK_MAIN(X(a_cache_keeps_its_blocks_as_it_grows_and_sheds_them_as_it_shrinks)
X(blocks_that_are_read_once_do_not_push_out_hot_ones) X(new_hot_blocks_replace_old_ones)
                   X(indexes_outlast_blocks_but_leave_them_some_room) X(a_held_item_outlives_its_eviction)
                           X(a_file_takes_only_its_own_items_along_and_a_charge_evicts))
