/* lsm_read: gets and cursors that miss, in a store whose runs are not in the page cache. */
#include "base/fault.h"
#include "base/file.h"
#include "base/prng.h"
#include "cmd/ddb-node/disk/lsm/lsm.h"
#include "seed.h"
#include "store_bench.h"

#define KEYS 6000u
#define ROUNDS 4u /* each writes every ROUNDS-th key, so that the runs overlap */
#define UNIT (256u << 10)
#define COLD "store.fetch:EIO:1000000000" /* armed, and never due */

static uint64_t dice;
static unsigned attempts;

static const char *key_of(unsigned i)
{
	static char text[16];

	snprintf(text, sizeof text, "k%06u", i);
	return text;
}

static const char *text_of(unsigned i, size_t n)
{
	static char text[4096];
	uint64_t own = prng_seed(i);
	size_t at = (size_t)snprintf(text, sizeof text, "%u.", i);

	for (; at < n; at++)
		text[at] = (char)('a' + prng_roll(&own) % 26);
	text[at] = '\0';
	return text;
}

static void settle(struct bench *b)
{
	lsm_flush(b->s);
	WAIT(b, lsm_unflushed_bytes(b->s) == 0 && !lsm_is_compacting(b->s));
}

static void restart(struct bench *b, uint64_t memory_bytes, unsigned open_max)
{
	CHECK(reopen_with(b, &(struct lsm_options){ .flush_bytes = UNIT,
	                                            .large_bytes = 2000,
	                                            .memory_bytes = memory_bytes,
	                                            .open_max = open_max }));
	lsm_sst_allow(b->s);
	lsm_blob_allow(b->s);
}

static void fill(struct bench *b, unsigned keys, size_t row_bytes)
{
	for (unsigned round = 0; round < ROUNDS; round++)
		for (unsigned i = round; i < keys;) {
			struct store_batch *t = batch(G, meta_of(b, G).applied + 1);
			unsigned before = b->applied;

			for (; i < keys && t->n < 100; i += ROUNDS)
				put_row(t, key_of(i), text_of(i, row_bytes));
			apply(b, t);
			WAIT(b, b->applied > before);
		}
	settle(b);
}

static void begin(struct bench *b, unsigned keys, size_t row_bytes, uint64_t memory_bytes, unsigned open_max)
{
	CHECK_INT(fault_arm(COLD), 0);
	start(b);
	restart(b, 0, 0);
	fill(b, keys, row_bytes);
	restart(b, memory_bytes, open_max);
}

static void note_ready(void *arg)
{
	*(bool *)arg = true;
}

static void await(struct bench *b, struct store_attempt *a)
{
	bool over = false;

	b->store.ops->await(a->wait, note_ready, &over);
	WAIT(b, over);
	a->missed = false;
}

static void get_one(struct bench *b, unsigned i, bool there)
{
	struct store_attempt a = { 0 };
	struct buf row = { 0 };
	int found;

	for (;; await(b, &a)) {
		attempts++;
		b->store.ops->attempt(b->store.ctx, &a);
		found = b->store.ops->get(b->store.ctx, G, bytes_str(key_of(i)), &row);
		b->store.ops->attempt(b->store.ctx, NULL);
		CHECK(a.missed == (found < 0) && (found > 0 || row.n == 0));
		if (!a.missed)
			break;
	}
	CHECK_INT(found, there);
	CHECK(!there || strtoul(value_of(buf_view(&row)), NULL, 10) == i);
	b->store.ops->release(a.wait);
	buf_fini(&row);
}

/* Reads rows from *i on until a miss, or until `end`. */
static void read_rows(struct bench *b, struct store_attempt *a, struct store_cursor *c, int *i, int end)
{
	struct bytes key, row;

	attempts++;
	b->store.ops->attempt(b->store.ctx, a);
	for (; *i != end && b->store.ops->next(c, &key, &row); *i += *i < end ? 1 : -1)
		CHECK(bytes_is(key, key_of((unsigned)*i)) && strtol(value_of(row), NULL, 10) == *i);
	b->store.ops->attempt(b->store.ctx, NULL);
	CHECK(a->missed == (*i != end));
}

/* Begins anew after each miss, as a request does. */
static void read_page(struct bench *b, int from, int end)
{
	struct store_attempt a = { 0 };

	for (;; await(b, &a)) {
		struct store_cursor *c = b->store.ops->seek(b->store.ctx, G, bytes_str(key_of((unsigned)from)),
		                                            BYTES_NONE, end < from);
		int i = from;

		read_rows(b, &a, c, &i, end);
		b->store.ops->close(c);
		if (!a.missed)
			break;
	}
	b->store.ops->release(a.wait);
}

/* Goes on after each miss, as a snapshot does. */
static void read_on(struct bench *b, struct store_cursor *c, int keys, bool background)
{
	struct store_wait *before = NULL;

	for (int i = 0; i < keys && check_failures == 0;) {
		struct store_attempt a = { .background = background };

		read_rows(b, &a, c, &i, keys);
		b->store.ops->release(before);
		before = a.wait;
		if (a.missed)
			await(b, &a);
	}
	b->store.ops->release(before);
	b->store.ops->close(c);
}

static struct store_cursor *snapshot(struct bench *b)
{
	return b->store.ops->snapshot(b->store.ctx, G, &(struct store_meta){ 0 });
}

TEST(a_cold_get_is_one_small_read_and_a_hot_one_none)
{
	enum { GETS = 60 };
	struct lsm_read_totals before, after;
	struct bench b;

	begin(&b, KEYS, 1000, 600u << 10, 0);
	CHECK(files(&b, ".run") > 8);
	for (unsigned i = 0; i < KEYS; i += 7)
		get_one(&b, i, true);
	before = lsm_read_totals(b.s);
	for (unsigned i = 0; i < GETS; i++)
		get_one(&b, 1 + i * 53, true);
	after = lsm_read_totals(b.s);
	CHECK(after.fetches - before.fetches <= GETS + 3 && after.fetches - before.fetches > GETS * 3 / 4);
	CHECK(after.fetched_bytes - before.fetched_bytes < (GETS + 3) * 5000);
	CHECK(after.index_bytes + after.block_bytes <= 600u << 10);
	for (unsigned i = 0; i < 2 * GETS; i++) /* the cache is full, and takes a block at its second miss */
		get_one(&b, 1 + i / 2 * 53, true);
	after = lsm_read_totals(b.s);
	for (unsigned i = 0; i < GETS; i++)
		get_one(&b, 1 + i * 53, true);
	get_one(&b, KEYS + 1, false);
	CHECK_INT(lsm_read_totals(b.s).fetches, after.fetches);
	stop(&b);
}

TEST(scans_read_ahead_and_leave_the_hot_blocks_in_the_cache)
{
	struct store_cursor *held;
	struct bench b;
	uint64_t fetches;

	begin(&b, KEYS, 1000, 600u << 10, 0);
	for (unsigned i = 0; i < 2 * 40; i++)
		get_one(&b, i % 40 * 131, true);
	attempts = 0;
	read_page(&b, 2000, 3000);
	CHECK(attempts < 40); /* it has 250 blocks */
	read_page(&b, 5000, 4000);
	read_on(&b, snapshot(&b), KEYS, false);
	held = snapshot(&b);
	read_on(&b, b.store.ops->look(held, BYTES_NONE), KEYS, true);
	read_on(&b, held, KEYS, true);
	fetches = lsm_read_totals(b.s).fetches;
	for (unsigned i = 0; i < 40; i++)
		get_one(&b, i * 131, true);
	CHECK_INT(lsm_read_totals(b.s).fetches, fetches);
	stop(&b);
}

TEST(reads_get_through_without_memory_and_with_few_descriptors)
{
	static const size_t row_bytes[] = { 30, 3000 };

	for (size_t k = 0; k < ARRAY_LEN(row_bytes); k++) {
		unsigned keys = k == 0 ? 2 * KEYS : KEYS / 8;
		struct bench b;

		begin(&b, keys, row_bytes[k], 1, 3);
		CHECK((files(&b, ".blob") > 0) == (k == 1));
		for (unsigned i = 0; i < CHECK_ROUNDS(20); i++) {
			int from = 100 + (int)(prng_roll(&dice) % (keys - 200));

			get_one(&b, (unsigned)from, true);
			read_page(&b, from, from + (i % 2 ? 60 : -60));
		}
		read_on(&b, snapshot(&b), (int)keys, true);
		stop(&b);
	}
}

TEST(a_run_may_be_compacted_away_while_it_is_fetched)
{
	struct store_attempt a = { 0 };
	struct buf row = { 0 };
	struct bench b;
	char first[512];

	begin(&b, KEYS / 4, 1000, 0, 0);
	file_name(&b, ".run", first, sizeof first);
	b.store.ops->attempt(b.store.ctx, &a);
	for (unsigned i = 0; i < KEYS / 4; i += 10)
		CHECK_INT(b.store.ops->get(b.store.ctx, G, bytes_str(key_of(i)), &row), -1);
	b.store.ops->attempt(b.store.ctx, NULL);
	for (int i = 0; i < 20 && access(first, F_OK) == 0; i++)
		fill(&b, KEYS / 4, 1000);
	CHECK(access(first, F_OK) != 0);
	CHECK_INT(meta_of(&b, G).rows, KEYS / 4);
	await(&b, &a);
	get_one(&b, 10, true);
	b.store.ops->release(a.wait);
	stop(&b);
}

static void count_lock(void *arg, struct bytes key, struct bytes row)
{
	(void)key, (void)row;
	++*(unsigned *)arg;
}

TEST(locks_miss_too_and_an_urgent_batch_does_not)
{
	struct store_attempt a = { 0 };
	struct store_batch *t;
	unsigned locks;
	struct bench b;

	begin(&b, 400, 100, 0, 0);
	put_locked_one(&b, G, 1000, "locked");
	WAIT(&b, b.applied == 1);
	restart(&b, 0, 0);
	t = batch(G, 1001);
	t->urgent = true;
	put_row(t, key_of(7), NULL);
	b.store.ops->attempt(b.store.ctx, &a);
	apply(&b, t);
	b.store.ops->attempt(b.store.ctx, NULL);
	CHECK(!a.missed);
	WAIT(&b, b.applied == 1);
	CHECK_INT(meta_of(&b, G).rows, 399);
	for (attempts = 1;; attempts++, await(&b, &a)) {
		locks = 0;
		b.store.ops->attempt(b.store.ctx, &a);
		b.store.ops->locks(b.store.ctx, G, count_lock, &locks);
		b.store.ops->attempt(b.store.ctx, NULL);
		if (!a.missed)
			break;
	}
	CHECK(attempts > 1 && locks == 1);
	b.store.ops->release(a.wait);
	stop(&b);
}

int main(int argc, char **argv)
{
	uint64_t seed = seed_get();

	dice = seed;
	file_stop_syncing();
	X(a_cold_get_is_one_small_read_and_a_hot_one_none)
	X(scans_read_ahead_and_leave_the_hot_blocks_in_the_cache)
	X(reads_get_through_without_memory_and_with_few_descriptors)
	X(a_run_may_be_compacted_away_while_it_is_fetched)
	X(locks_miss_too_and_an_urgent_batch_does_not)
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
	return check_failures > 0;
}
