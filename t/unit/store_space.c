/* store_runs under overwrites that never pause: merging keeps up, because new rows wait for it. */
#include <sched.h>

#include "cmd/ddb-node/disk/store_runs_impl.h"
#include "cmd/ddb-node/store/plan.h"
#include "dice.h"
#include "store_bench.h"

#define UNIT (64u << 10)
#define KEYS 8000u
#define ROW_BYTES 250u                           /* about */
#define BATCH_ROWS 4u
#define UNDER_WAY 4u                             /* batches: the store's thread always has one to look at */

static uint64_t bytes_of(struct runs_file *const *run, size_t n)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < n; i++)
		sum += run[i]->is.bytes;
	return sum;
}

/* Rows with neighbouring keys, from `first` on. */
static void write_rows(struct bench *b, uint64_t slot, unsigned first)
{
	struct store_batch *t = batch(G, slot);
	char key[16], value[ROW_BYTES - 30] = "";

	memset(value, 'v', sizeof value - 1);
	for (unsigned i = first; i < first + BATCH_ROWS; i++) {
		snprintf(key, sizeof key, "%06u", i);
		put_row(t, key, value);
	}
	apply(b, t);
	WAIT(b, b->slot + UNDER_WAY > slot);
}

/*
 * The store's thread merges whenever it finds no batch, so a writer that lags makes the test too easy.  On one core the writer goes first,
 * because that thread has the lower priority.
 */
static void keep_to_one_core(void)
{
	cpu_set_t one;

	CPU_ZERO(&one);
	CPU_SET(sched_getcpu(), &one);
	CHECK_INT(sched_setaffinity(0, sizeof one, &one), 0);
}

TEST(young_runs_stay_within_their_space)
{
	uint64_t dice = dice_seed(1), slot = 0, young_most = 0, old_most = 0;
	struct bench b;

	keep_to_one_core();
	start_with(&b, &(struct store_runs_options){ .flush_bytes = UNIT });
	for (unsigned i = 0; i < KEYS; i += BATCH_ROWS)
		write_rows(&b, ++slot, i);
	for (unsigned i = 0; i < 2 * KEYS; i += BATCH_ROWS) {
		uint64_t young, old;

		write_rows(&b, ++slot, (unsigned)(dice_roll(&dice) % (KEYS - BATCH_ROWS)));
		young = bytes_of(b.s->view->young, b.s->view->nyoung);
		old = bytes_of(b.s->view->old, b.s->view->nold);
		young_most = young > young_most ? young : young_most;
		old_most = old > old_most ? old : old_most;
	}
	printf("# young runs had %llu bytes at most, old ones %llu\n", (unsigned long long)young_most, (unsigned long long)old_most);
	CHECK_INT(b.rows, KEYS);
	CHECK(old_most > KEYS * ROW_BYTES * 9 / 10);
	/* The plan hears of a run only when the run is written.  By then the next one may be under way. */
	CHECK(young_most <= plan_young_bytes_max(old_most, UNIT) + 3 * UNIT);
	stop(&b);
}

CHECK_MAIN(X(young_runs_stay_within_their_space))
