/* The space of deleted and overwritten rows.  The stores are too small for any compaction to be due. */
#include "cmd/ddb-node/disk/lsm/lsm_impl.h"

#include "base/file.h"
#include "base/prng.h"
#include "store_bench.h"

#define KEYS 3000u

static const struct lsm_options options = { .flush_bytes = 8u << 20, .large_bytes = 500 };

static void restart(struct bench *b, bool blobs)
{
	CHECK(reopen_with(b, &options));
	lsm_sst_allow(b->s);
	if (blobs)
		lsm_blob_allow(b->s);
}

/* Gives every step-th key a value that begins with `version`; 0: deletes it. */
static void change(struct bench *b, unsigned step, char version)
{
	struct store_batch *t = batch(G, meta_of(b, G).applied + 1);
	unsigned applied = b->applied;
	uint64_t dice = prng_seed(1);
	char key[16], value[1000] = { version };

	for (unsigned i = 0; i < KEYS; i += step) {
		for (size_t k = 1; k < sizeof value - 1; k++)
			value[k] = (char)('!' + prng_below(&dice, 90));
		snprintf(key, sizeof key, "%06u", i);
		put_row(t, key, version != 0 ? value : NULL);
	}
	apply(b, t);
	WAIT(b, b->applied > applied);
}

static unsigned rows_with(struct bench *b, char version)
{
	unsigned n = 0;
	char key[16];

	for (unsigned i = 0; i < KEYS; i++) {
		snprintf(key, sizeof key, "%06u", i);
		n += get(b, G, key)[0] == version;
	}
	return n;
}

/* Returns the size of the store after so many seconds. */
static uint64_t rest(struct bench *b, unsigned seconds, bool disk_full)
{
	uint64_t sum = 0;

	while (seconds-- > 0) {
		lsm_reclaim(b->s, disk_full);
		WAIT(b, b->s->view->nfrozen == 0 && !lsm_is_compacting(b->s));
	}
	for (size_t i = 0; i < lsm_view_count(b->s->view); i++)
		sum += lsm_view_run(b->s->view, i)->shape.file_bytes;
	return sum + lsm_blob_totals(b->s).bytes;
}

static uint64_t fill(struct bench *b, bool blobs)
{
	file_stop_syncing();
	start_with(b, &options);
	restart(b, blobs);
	change(b, 1, 'A');
	lsm_flush(b->s);
	return rest(b, 60, false);
}

TEST(a_quiet_store_gives_back_the_space_of_deleted_rows_and_then_rests)
{
	for (unsigned i = 0; i < 4; i++) {
		struct bench b;
		uint64_t before = fill(&b, i % 2);

		change(&b, 2, 0);
		if (i >= 2)
			restart(&b, i % 2);
		CHECK(rest(&b, RECLAIM_PLAN_QUIET_TICKS - 1, false) >= before);
		CHECK(rest(&b, 3, false) < before * 51 / 100);
		CHECK_INT(lsm_view_count(b.s->view), 1); /* the tombstones are gone, too */
		for (unsigned k = 0; k < 100; k++)
			lsm_reclaim(b.s, false);
		CHECK(!lsm_is_compacting(b.s));
		restart(&b, i % 2);
		CHECK_INT(rows_with(&b, 'A'), KEYS / 2);
		stop(&b);
	}
}

TEST(so_it_does_for_overwritten_rows)
{
	for (unsigned blobs = 0; blobs < 2; blobs++) {
		struct bench b;
		uint64_t before = fill(&b, blobs);

		change(&b, 3, 'B');
		lsm_flush(b.s);
		CHECK(rest(&b, 60, false) < before * 102 / 100);
		CHECK_INT(rows_with(&b, 'B'), KEYS / 3);
		CHECK_INT(rows_with(&b, 'A'), KEYS - KEYS / 3);
		stop(&b);
	}
}

TEST(a_few_deleted_rows_are_purged_only_on_a_full_disk)
{
	for (unsigned blobs = 0; blobs < 2; blobs++) {
		struct bench b;
		uint64_t before = fill(&b, blobs);

		change(&b, 30, 0);
		CHECK(rest(&b, 60, false) >= before);
		CHECK(rest(&b, 2, true) < before * 98 / 100);
		CHECK_INT(rows_with(&b, 'A'), KEYS - KEYS / 30);
		stop(&b);
	}
}

/* The disk is full at one tick only, at which the flush of the first deletes has just begun. */
TEST(the_purges_of_a_full_disk_go_on_when_it_has_room_again)
{
	for (unsigned blobs = 0; blobs < 2; blobs++) {
		struct bench b;
		uint64_t before = fill(&b, blobs), after;

		change(&b, 30, 0);
		lsm_reclaim(b.s, true);
		lsm_reclaim(b.s, false);
		CHECK(rest(&b, 2, false) < before * 98 / 100);
		change(&b, 15, 0); /* the user has not finished */
		CHECK((after = rest(&b, 2, false)) < before * 95 / 100);
		rest(&b, RECLAIM_PLAN_DELETE_TICKS, false);
		change(&b, 31, 0); /* the sweep has ended, and these are too few for a quiet store */
		CHECK(rest(&b, 60, false) >= after);
		stop(&b);
	}
}

/* The run in the middle is purged, and the oldest one is not. */
TEST(a_tombstone_stays_while_it_hides_a_row)
{
	struct bench b;

	fill(&b, false);
	change(&b, 31, 'B');
	change(&b, 100, 0);
	lsm_flush(b.s);
	change(&b, 31, 'C');
	restart(&b, false);
	rest(&b, 60, false);
	CHECK_INT(lsm_view_count(b.s->view), 3);
	CHECK(lsm_view_run(b.s->view, 1)->shape.file_bytes < 5000);
	CHECK_INT(rows_with(&b, 'A') + rows_with(&b, 'C'), KEYS - KEYS / 100 + 1);
	stop(&b);
}

CHECK_MAIN(X(a_quiet_store_gives_back_the_space_of_deleted_rows_and_then_rests) X(so_it_does_for_overwritten_rows)
X(a_few_deleted_rows_are_purged_only_on_a_full_disk) X(a_tombstone_stays_while_it_hides_a_row)
X(the_purges_of_a_full_disk_go_on_when_it_has_room_again))
