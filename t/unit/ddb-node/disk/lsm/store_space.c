/* The space of store_runs.  Under overwrites that never pause merging keeps up, because new rows wait for it.  Dropped groups give theirs back. */
#include <sched.h>
#include <sys/stat.h>

#include "cmd/ddb-node/disk/lsm/lsm_impl.h"
#include "cmd/ddb-node/store/compaction_plan.h"
#include "cmd/ddb-node/store/change_log_id.h"
#include "base/prng.h"
#include "store_bench.h"

#define UNIT (64u << 10)
#define KEYS 8000u
#define ROW_BYTES 250u                           /* about */
#define BATCH_ROWS 4u
#define UNDER_WAY 4u                             /* batches: the store's thread always has one to look at */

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
	uint64_t dice = prng_seed(1), slot = 0, all_most = 0, old_most = 0;
	struct bench b;

	keep_to_one_core();
	start_with(&b, &(struct lsm_options){ .flush_bytes = UNIT });
	for (unsigned i = 0; i < KEYS; i += BATCH_ROWS)
		write_rows(&b, ++slot, i);
	for (unsigned i = 0; i < 2 * KEYS; i += BATCH_ROWS) {
		uint64_t young, old;

		write_rows(&b, ++slot, (unsigned)(prng_roll(&dice) % (KEYS - BATCH_ROWS)));
		young = b.s->view->items->tree.l0_bytes;
		old = b.s->view->items->tree.base_bytes;
		all_most = young + old > all_most ? young + old : all_most;
		old_most = old > old_most ? old : old_most;
	}
	printf("# the runs had %llu bytes at most, old ones %llu\n", (unsigned long long)all_most, (unsigned long long)old_most);
	CHECK_INT(b.rows, KEYS);
	CHECK(old_most > KEYS * ROW_BYTES * 9 / 10);
	/* The plan hears of a run only when the run is written.  By then the next one may be under way. */
	CHECK(all_most <= old_most + compaction_plan_limits(&(struct overlap_tree){ .base_bytes = old_most }, 0, UNIT, UINT64_MAX).l0_bytes_max + 3 * UNIT);
	stop(&b);
}

/* value: for each key, the slot that wrote it last; 0: it is deleted. */
static void change_rows(struct bench *b, uint64_t slot, uint64_t *dice, unsigned value[KEYS])
{
	struct store_batch *t = batch(G, slot);
	char key[16], text[ROW_BYTES];

	snprintf(text, sizeof text, "%-200u", (unsigned)slot);
	for (unsigned i = (unsigned)prng_below(dice, 100); i < KEYS; i += 1 + (unsigned)prng_below(dice, 200)) {
		value[i] = prng_below(dice, 8) > 0 ? (unsigned)slot : 0;
		snprintf(key, sizeof key, "%06u", i);
		put_row(t, key, value[i] != 0 ? text : NULL);
	}
	apply(b, t);
	WAIT(b, b->slot == slot);
}

static unsigned wrong_rows(struct bench *b, const unsigned value[KEYS])
{
	unsigned wrong = 0;
	char key[16];

	for (unsigned i = 0; i < KEYS; i++) {
		snprintf(key, sizeof key, "%06u", i);
		wrong += strtoul(get(b, G, key), NULL, 10) != value[i];
	}
	return wrong;
}

/* A minor compaction has cut its output: two runs of L0 have one age. */
static bool has_parts(const struct lsm *s)
{
	const struct overlap_tree *t = &s->view->items->tree;

	for (uint32_t i = 1; i < t->l0_n; i++)
		if (t->node[t->l0[i]].age == t->node[t->l0[i - 1]].age)
			return true;
	return false;
}

TEST(runs_that_are_cut_by_key_keep_the_newest_rows_across_restarts)
{
	static unsigned value[KEYS];
	const struct lsm_options o = { .flush_bytes = UNIT / 2 };
	uint64_t dice = prng_seed(1), slot = 0;
	unsigned with_parts = 0;
	struct bench b;

	start_with(&b, &o);
	while (with_parts < 200 && slot < 2000) {
		change_rows(&b, ++slot, &dice, value);
		with_parts += has_parts(b.s);
		if (slot % 70 == 0) {
			CHECK_INT(wrong_rows(&b, value), 0);
			CHECK(reopen_with(&b, &o));
		}
	}
	CHECK_INT(with_parts, 200);
	CHECK_INT(wrong_rows(&b, value), 0);
	stop(&b);
}

/* --- dropped groups ----------------------------------------------------------------------------------------------- */

#define ROUNDS 60u

/* Of the runs that count; files that are about to be removed do not. */
static uint64_t file_bytes(struct bench *b)
{
	const struct lsm_view *v = b->s->view;
	uint64_t sum = 0;

	for (size_t i = 0; i < lsm_view_count(v); i++) {
		char *path = mem_fmt("%s/%s", b->dir, lsm_view_run(v, i)->info.file);
		struct stat st;

		CHECK_INT(stat(path, &st), 0);
		sum += (uint64_t)st.st_size;
		free(path);
	}
	return sum;
}

static void write_some(struct bench *b, uint64_t group, unsigned round, unsigned rows)
{
	struct store_batch *t = batch(group, round + 1);
	unsigned applied = b->applied;
	char key[16], value[2000] = "";

	memset(value, 'v', sizeof value - 1);
	for (unsigned i = 0; i < rows; i++) {
		snprintf(key, sizeof key, "%03u-%03u", round, i);
		put_row(t, key, value);
	}
	apply(b, t);
	WAIT(b, b->applied > applied);
}

static void tidy(struct bench *b)
{
	lsm_flush(b->s);
	WAIT(b, b->s->view->nfrozen == 0 && !lsm_is_compacting(b->s));
	lsm_reclaim(b->s, false);
	WAIT(b, !lsm_is_compacting(b->s));
}

static unsigned rows_of(struct bench *b, uint64_t group)
{
	struct store_cursor *c = b->store.ops->seek(b->store.ctx, group, BYTES_NONE, BYTES_NONE, false);
	struct bytes key, row;
	unsigned n = 0;

	while (b->store.ops->next(c, &key, &row))
		n++;
	b->store.ops->close(c);
	return n;
}

/* Three groups and two histories share all runs, and G and its history have nine tenths. */
static uint64_t fill(struct bench *b, uint64_t unit)
{
	start_with(b, &(struct lsm_options){ .flush_bytes = unit });
	for (unsigned round = 0; round < ROUNDS; round++) {
		write_some(b, G - 1, round, 1);
		write_some(b, change_log_id(G, 1), round, 10);
		write_some(b, G, round, 20);
		write_some(b, change_log_id(H, 1), round, 1);
		write_some(b, H, round, 1);
	}
	tidy(b);
	return file_bytes(b);
}

static void check_the_rest(struct bench *b, uint64_t before)
{
	printf("# %llu bytes, then %llu\n", (unsigned long long)before, (unsigned long long)file_bytes(b));
	CHECK(file_bytes(b) < before / 3);
	CHECK(reopen(b));
	CHECK_INT(rows_of(b, G - 1), ROUNDS);
	CHECK_INT(rows_of(b, H), ROUNDS);
	CHECK_INT(rows_of(b, change_log_id(H, 1)), ROUNDS);
}

/* With the larger unit all runs are young, with the smaller one most are old.  A start in between forgets nothing. */
TEST(an_idle_store_gives_back_the_space_of_a_dropped_group)
{
	for (unsigned i = 0; i < 4; i++) {
		uint64_t unit = i % 2 == 0 ? 1u << 20 : 200u << 10;
		struct bench b;
		uint64_t before = fill(&b, unit);

		CHECK_INT(b.s->view->items->tree.base_bytes > 0, i % 2);
		b.store.ops->drop(b.store.ctx, change_log_id(G, 1));
		b.store.ops->drop(b.store.ctx, G);
		if (i >= 2)
			CHECK(reopen_with(&b, &(struct lsm_options){ .flush_bytes = unit }));
		tidy(&b);
		check_the_rest(&b, before);
		stop(&b);
	}
}

TEST(a_few_dead_rows_are_not_worth_writing_a_run_anew)
{
	struct bench b;
	uint64_t before = fill(&b, 1u << 20);

	b.store.ops->drop(b.store.ctx, H);
	tidy(&b);
	CHECK_INT(file_bytes(&b), before);
	lsm_reclaim(b.s, true);                      /* but on a full disk they are */
	WAIT(&b, !lsm_is_compacting(b.s));
	CHECK(file_bytes(&b) < before);
	CHECK_INT(rows_of(&b, G), 20 * ROUNDS);
	stop(&b);
}

CHECK_MAIN(X(young_runs_stay_within_their_space) X(an_idle_store_gives_back_the_space_of_a_dropped_group)
X(runs_that_are_cut_by_key_keep_the_newest_rows_across_restarts)
X(a_few_dead_rows_are_not_worth_writing_a_run_anew))
