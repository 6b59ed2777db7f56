/* lsm_tombstones: how many tombstones a cursor passes, and that it skips nothing else. */
#include "cmd/ddb-node/disk/lsm/lsm_impl.h"

#include "base/fault.h"
#include "base/prng.h"
#include "store_bench.h"

#define NONE UINT32_MAX
#define FEW 100 /* tombstones that the head of a queue may cost */

static struct bench b;

static const char *key_of(unsigned i)
{
	static char text[16];

	snprintf(text, sizeof text, "k%07u", i);
	return text;
}

static unsigned number_of(struct bytes key)
{
	unsigned n = 0;

	for (size_t i = 1; i < key.n; i++)
		n = 10 * n + (key.p[i] - '0');
	return n;
}

/* The keys from `from` on and below `to`, but for each that `but` divides.  value NULL: they are deleted. */
static void write_but(unsigned from, unsigned to, unsigned but, const char *value)
{
	while (from < to) {
		struct store_batch *t = batch(G, b.slot + 1);
		unsigned before = b.applied;

		for (; from < to && t->n < STORE_BATCH_ROWS; from++)
			if (but == 0 || from % but != 0)
				put_row(t, key_of(from), value);
		apply(&b, t);
		WAIT(&b, b.applied > before);
	}
}

static void write_rows(unsigned from, unsigned to, const char *value)
{
	write_but(from, to, 0, value);
}

static void flush(void)
{
	lsm_flush(b.s);
	WAIT(&b, b.s->view->nfrozen == 0);
}

static uint64_t passed(void)
{
	return lsm_tombstones_totals(b.s).passed;
}

static struct store_cursor *seek(bool reverse)
{
	return b.store.ops->seek(b.store.ctx, G, BYTES_NONE, BYTES_NONE, reverse);
}

static unsigned first_of(struct store_cursor *c)
{
	struct bytes key, row;
	unsigned first = b.store.ops->next(c, &key, &row) ? number_of(key) : NONE;

	b.store.ops->close(c);
	return first;
}

static unsigned count_of(struct store_cursor *c)
{
	struct bytes key, row;
	unsigned n = 0;

	while (b.store.ops->next(c, &key, &row))
		n++;
	b.store.ops->close(c);
	return n;
}

/* Returns the number of tombstones that it has cost. */
static uint64_t check_head(bool reverse, unsigned head)
{
	uint64_t before = passed();

	CHECK_INT(first_of(seek(reverse)), head);
	return passed() - before;
}

TEST(the_head_of_a_queue_costs_its_tombstones_once)
{
	for (int in_runs = 0; in_runs < 2; in_runs++) {
		start(&b);
		write_rows(0, 20001, "v");
		if (in_runs)
			flush();
		write_but(1, 20000, 10000, NULL);
		write_rows(0, 1, NULL);
		write_rows(20000, 20001, NULL);
		if (in_runs)
			flush();
		for (int reverse = 0; reverse < 2; reverse++) {
			CHECK(check_head(reverse, 10000) <= 10000);
			CHECK(check_head(reverse, 10000) < FEW);
		}
		stop(&b);
	}
}

/* Many memtables are filled and flushed meanwhile, and runs are compacted. */
TEST(a_queue_in_use_costs_few_tombstones_and_no_flush)
{
	for (int reverse = 0; reverse < 2; reverse++) {
		uint64_t most = 0;

		start_with(&b, &(struct lsm_options){ .flush_bytes = 64u << 10 });
		for (unsigned i = 0; i < 10000; i += 20) {
			unsigned tail = reverse ? 20000 - i - 20 : i, head = reverse ? tail + 500 : tail - 500;
			uint64_t cost;

			write_rows(tail, tail + 20, "v");
			if (i < 500)
				continue;
			write_rows(head, head + 20, NULL);
			cost = check_head(reverse, reverse ? head - 1 : head + 20);
			most = cost > most ? cost : most;
		}
		CHECK(most < FEW);
		CHECK_INT(lsm_tombstones_totals(b.s).flushes, 0);
		stop(&b);
	}
}

TEST(a_cursor_comes_back_after_a_few_tombstones)
{
	for (int snapshot = 0; snapshot < 2; snapshot++) {
		struct store_cursor *c;
		struct store_meta m;
		struct bytes key, row;
		unsigned steps = 0;

		start(&b);
		write_rows(0, 1001, "v");
		write_rows(0, 1000, NULL);
		c = snapshot ? b.store.ops->snapshot(b.store.ctx, G, &m) : seek(false);
		while (b.store.ops->step(c, &key, &row) && row.n == 0) {
			CHECK_INT(passed(), ++steps * STORE_STEP_TOMBSTONES);
			CHECK_INT(number_of(key), passed() - 1);
		}
		CHECK_INT(number_of(key), 1000);
		CHECK_INT(steps, 1000 / STORE_STEP_TOMBSTONES);
		b.store.ops->close(c);
		stop(&b);
	}
}

TEST(an_older_state_neither_uses_nor_adds_ranges)
{
	struct store_cursor *full, *snapshot, *empty;
	struct store_meta m;

	start(&b);
	write_rows(0, 1000, "v");
	write_rows(0, 100, NULL);
	full = seek(false);
	snapshot = b.store.ops->snapshot(b.store.ctx, G, &m);
	write_rows(100, 1000, NULL);
	check_head(false, NONE);
	CHECK_INT(count_of(full), 900);
	CHECK_INT(count_of(b.store.ops->look(snapshot, BYTES_NONE)), 900);
	CHECK_INT(count_of(snapshot), 900);
	empty = seek(false);
	write_rows(500, 501, "v");
	CHECK_INT(count_of(empty), 0);
	check_head(false, 500);
	check_head(true, 500);
	stop(&b);
}

TEST(cursors_find_every_row_among_ranges)
{
	enum { KEYS = 1500 };
	uint64_t dice = prng_seed(3);
	bool there[KEYS] = { false };

	start_with(&b, &(struct lsm_options){ .flush_bytes = 64u << 10 });
	for (unsigned round = 0; round < CHECK_ROUNDS(1500); round++) {
		bool puts = prng_roll(&dice) % 3 > 0, reverse = prng_roll(&dice) % 2 == 0;
		unsigned from = prng_roll(&dice) % KEYS, to = from + 1 + prng_roll(&dice) % (puts ? 3 : 400), until;
		struct bytes key, row, end;
		struct store_cursor *c;

		to = to < KEYS ? to : KEYS;
		write_rows(from, to, puts ? "v" : NULL);
		memset(there + from, puts, to - from);
		from = prng_roll(&dice) % KEYS;
		until = reverse ? prng_roll(&dice) % (from + 1) : from + prng_roll(&dice) % (KEYS - from + 1);
		end = bytes_copy(bytes_str(key_of(until)));
		c = b.store.ops->seek(b.store.ctx, G, bytes_str(key_of(from)), end, reverse);
		for (unsigned i = from; reverse ? i + 1 > until : i < until; i += reverse ? -1u : 1)
			if (there[i])
				CHECK(b.store.ops->next(c, &key, &row) && number_of(key) == i);
		CHECK(!b.store.ops->next(c, &key, &row));
		b.store.ops->close(c);
		free((void *)end.p);
	}
	CHECK(lsm_tombstones_totals(b.s).seeks > CHECK_ROUNDS(500));
	stop(&b);
}

/* No range helps where every tenth row is left. */
TEST(scattered_tombstones_of_the_memtable_are_flushed)
{
	start_with(&b, &(struct lsm_options){ .flush_bytes = 4u << 20 });
	write_rows(0, 5000, "v");
	write_but(0, 5000, 10, NULL);
	for (unsigned reads = 0; reads < 4; reads++) {
		CHECK_INT(lsm_tombstones_totals(b.s).flushes, 0);
		CHECK_INT(count_of(seek(false)), 500);
	}
	CHECK_INT(lsm_tombstones_totals(b.s).flushes, 1);
	WAIT(&b, b.checkpointed > 0);
	for (unsigned reads = 0; reads < 20; reads++)
		CHECK_INT(count_of(seek(false)), 500);
	CHECK_INT(lsm_tombstones_totals(b.s).flushes, 1);
	stop(&b);
}

TEST(scattered_tombstones_of_runs_are_compacted)
{
	uint64_t before;

	start(&b);
	write_rows(0, 5000, "v");
	flush();
	write_but(0, 5000, 10, NULL);
	flush();
	CHECK(!lsm_is_compacting(b.s));
	for (unsigned i = 0; i < 3000; i++) {
		before = passed();
		CHECK_INT(count_of(seek(false)), 500);
		if (passed() == before)
			break;
		usleep(10000);
		lsm_reclaim(b.s, false);
		lsm_poll(b.s);
	}
	CHECK_INT(passed(), before);
	stop(&b);
}

static void note_ready(void *arg)
{
	*(bool *)arg = true;
}

/* As a Query does: it is repeated after a miss, and pauses after 250 steps.  *from: the key that it has reached.  True: that has a row. */
static bool read_page(unsigned *from, unsigned *misses)
{
	struct store_attempt a = { 0 };

	for (;;) {
		struct store_cursor *c;
		struct bytes key, row = BYTES_NONE;
		unsigned reached = *from;
		bool ready = false;

		b.store.ops->attempt(b.store.ctx, &a);
		c = b.store.ops->seek(b.store.ctx, G, bytes_str(key_of(*from)), BYTES_NONE, false);
		for (unsigned steps = 0; steps < 250 && row.n == 0 && b.store.ops->step(c, &key, &row); steps++)
			reached = number_of(key);
		b.store.ops->close(c);
		b.store.ops->attempt(b.store.ctx, NULL);
		if (!a.missed) {
			b.store.ops->release(a.wait);
			*from = reached;
			return row.n > 0;
		}
		++*misses;
		b.store.ops->await(a.wait, note_ready, &ready);
		WAIT(&b, ready);
		a.missed = false;
	}
}

/* The first page asks for a compaction, so only its length is certain. */
TEST(a_page_that_misses_among_tombstones_still_pauses)
{
	unsigned from = 0, misses = 0;

	CHECK_INT(fault_arm("store.fetch:EIO:1000000000"), 0); /* armed, and never due: nothing is in the page cache */
	start(&b);
	lsm_sst_allow(b.s);
	write_rows(0, 20001, "v");
	flush();
	write_rows(0, 20000, NULL);
	flush();
	CHECK(reopen(&b));
	CHECK(!read_page(&from, &misses));
	CHECK_INT(from, 250 * STORE_STEP_TOMBSTONES - 1);
	CHECK(misses > 2);
	for (unsigned pages = 0; pages < 10 && !read_page(&from, &misses); pages++)
		continue;
	CHECK_INT(from, 20000);
	CHECK(check_head(false, 20000) < FEW);
	stop(&b);
}

CHECK_MAIN(X(the_head_of_a_queue_costs_its_tombstones_once) X(a_queue_in_use_costs_few_tombstones_and_no_flush)
	X(a_cursor_comes_back_after_a_few_tombstones) X(an_older_state_neither_uses_nor_adds_ranges) X(cursors_find_every_row_among_ranges)
	X(scattered_tombstones_of_the_memtable_are_flushed) X(scattered_tombstones_of_runs_are_compacted)
	X(a_page_that_misses_among_tombstones_still_pauses))
