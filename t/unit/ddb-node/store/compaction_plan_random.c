/*
 * plan: thousands of flushes, sweeps and compactions.  How much space do the runs take, how many does a read ask, and how much is written for
 * a put?
 * There are no files: a run is a set of keys, one bit each.  A key stands for half a megabyte of rows, so a run from memory has 64 of them.
 */
#include "cmd/ddb-node/store/compaction_plan.h"

#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "base/prng.h"
#include "base/mem.h"
#include "seed.h"

#define UNIT 64u
#define GB (32 * UNIT)
#define KEYS (10 * GB)
#define WORDS (KEYS / 64)
#define RUNS_MAX 1000
#define FLUSHES 2000

struct run {
	uint64_t has[WORDS], deleted[WORDS];
	uint64_t rows;
	uint64_t bytes;                          /* as the manifest has it: what was replaced counts, too */
	uint64_t leaves;                         /* the value of store.passed from which it may be deleted; 0: no step has read it */
};

struct load {
	unsigned keys;                           /* that clients write to */
	unsigned deletes;                        /* percent */
	unsigned small;                          /* percent of the flushes that come early, because of a checkpoint or a scan */
	unsigned speed;                          /* rows that merges can read while one is put */
};

struct store {
	uint64_t dice;
	uint64_t live[WORDS];                    /* what reads must find */
	struct run *young[RUNS_MAX];             /* newest first */
	size_t nyoung;
	uint64_t passed;                         /* keys that steps have passed, in all major compactions together */
	uint64_t old[WORDS];
	unsigned low[RUNS_MAX + 1];              /* where each old run begins, and where the last one ends */
	size_t nold;
	bool in_major;
	size_t fresh;                            /* young runs since it began */
	/* The merge under way: */
	struct compaction_plan plan;
	struct run *made;
	size_t part, nparts;                     /* the old runs that it replaces */
	size_t came;                             /* young ones since it began */
	uint64_t left;                           /* rows that it has yet to read */
	/* Figures: */
	uint64_t put, written;
	size_t young_most;
	double space_most;                       /* beyond 256 MB, as a multiple of the live rows */
};

static bool has(const uint64_t *bits, unsigned k)
{
	return bits[k / 64] >> k % 64 & 1;
}

static void set(uint64_t *bits, unsigned k, bool on)
{
	bits[k / 64] = (bits[k / 64] & ~(1ull << k % 64)) | (uint64_t)on << k % 64;
}

static uint64_t count(const uint64_t *bits, unsigned from, unsigned until)
{
	uint64_t n = 0;

	while (from < until) {
		bool whole = from % 64 == 0 && until - from >= 64;

		n += whole ? (uint64_t)__builtin_popcountll(bits[from / 64]) : has(bits, from);
		from += whole ? 64 : 1;
	}
	return n;
}

/* At the end of a merge the disk has what it made and what that replaces. */
static void measure(struct store *s, uint64_t made)
{
	uint64_t live = count(s->live, 0, KEYS), all = made + count(s->old, 0, KEYS);
	double space;

	for (size_t i = 0; i < s->nyoung; i++)
		all += s->young[i]->rows;
	space = ((double)all - 8 * UNIT) / (double)(live > 0 ? live : 1);
	s->space_most = space > s->space_most ? space : s->space_most;
	s->young_most = s->nyoung > s->young_most ? s->nyoung : s->young_most;
}

/* --- merging, as store_runs_merge.c and worker_compact.c do it -------------------------------------------------------- */

/* Keys in from <= key < until of n young runs, and of the old ones if they are given. */
static struct run *merge(struct run *const *young, size_t n, const uint64_t *old, unsigned from, unsigned until)
{
	struct run *to = mem_new(sizeof *to);

	for (size_t w = from / 64; w < (until + 63) / 64; w++) {
		uint64_t rows = old != NULL ? old[w] : 0, deleted = 0;

		for (size_t i = n; i-- > 0;) {
			rows = (rows & ~young[i]->deleted[w]) | young[i]->has[w];
			deleted = (deleted & ~young[i]->has[w]) | young[i]->deleted[w];
		}
		to->has[w] = rows;
		to->deleted[w] = deleted;
	}
	for (size_t i = 0; i < n; i++)
		to->bytes += young[i]->bytes;
	to->rows = count(to->has, from, until);
	return to;
}

static struct compaction_plan_tree tree_of(const struct store *s, struct compaction_plan_run *l0)
{
	uint64_t all = count(s->old, 0, KEYS);

	for (size_t i = 0; i < s->nyoung; i++) {
		const struct run *r = s->young[i];
		unsigned at = s->passed % KEYS, until = r->leaves % KEYS;

		l0[i] = (struct compaction_plan_run){ .bytes = r->bytes, .unmerged = 1 };
		if (r->leaves != 0 && all > 0)
			l0[i].unmerged = (double)(until > at ? count(s->old, at, until) : all - count(s->old, until, at)) / (double)all;
	}
	return (struct compaction_plan_tree){ l0, s->nyoung, all, UNIT, s->in_major, s->fresh };
}

static void begin_step(struct store *s)
{
	uint64_t sizes[RUNS_MAX];
	unsigned from = s->low[s->part], until;

	if (!s->in_major)
		s->fresh = 0;
	s->in_major = true;
	for (size_t i = s->part; i < s->nold; i++)
		sizes[i - s->part] = count(s->old, s->low[i], s->low[i + 1]);
	s->nparts = compaction_plan_step_runs(sizes, s->nold - s->part, UNIT);
	until = s->low[s->part + s->nparts];
	s->made = merge(s->young, s->nyoung, s->old, from, until);
	s->left = count(s->old, from, until);
	for (size_t i = 0; i < s->nyoung; i++) {
		s->left += count(s->young[i]->has, from, until);
		if (s->young[i]->leaves == 0)
			s->young[i]->leaves = s->passed + KEYS;
	}
}

static void begin_minor(struct store *s)
{
	s->made = merge(s->young, s->plan.n, NULL, 0, KEYS);
	s->made->leaves = s->young[0]->leaves;
	s->left = 0;
	for (size_t i = 0; i < s->plan.n; i++)
		s->left += s->young[i]->rows;
}

static void begin_merge(struct store *s)
{
	struct compaction_plan_run l0[RUNS_MAX];
	struct compaction_plan_tree tree = tree_of(s, l0);

	s->plan = compaction_plan_next(&tree);
	if (s->plan.kind == COMPACTION_PLAN_NONE)
		return;
	if (s->plan.kind == COMPACTION_PLAN_MAJOR)
		begin_step(s);
	else
		begin_minor(s);
	s->came = 0;
	s->written += s->made->rows;
}

static void remove_young(struct store *s, size_t at, size_t n)
{
	for (size_t i = at; i < at + n; i++)
		free(s->young[i]);
	s->nyoung -= n;
	memmove(s->young + at, s->young + at + n, (s->nyoung - at) * sizeof *s->young);
}

/* What was made lies in runs that end when they have a unit. */
static void end_step(struct store *s)
{
	size_t after = s->part + s->nparts, rest = s->nold - after, n = 0;
	unsigned low[RUNS_MAX], from = s->low[s->part], until = s->low[after], rows = 0;

	low[n++] = from;
	for (unsigned k = from; k < until; k++) {
		set(s->old, k, has(s->made->has, k));
		if (has(s->old, k) && rows++ == UNIT) {
			low[n++] = k;
			rows = 1;
		}
	}
	memmove(s->low + s->part + n, s->low + after, (rest + 1) * sizeof *low);
	memcpy(s->low + s->part, low, n * sizeof *low);
	s->part += n;
	s->nold = s->part + rest;
	s->passed += until - from;
	while (s->nyoung > 0 && s->young[s->nyoung - 1]->leaves != 0 && s->young[s->nyoung - 1]->leaves <= s->passed)
		remove_young(s, s->nyoung - 1, 1);
	if (rest == 0 || s->nyoung == 0) {
		s->passed += KEYS - until;
		s->part = 0;
		s->in_major = false;
	}
	free(s->made);
}

static void end_merge(struct store *s)
{
	measure(s, s->made->rows);
	if (s->plan.kind == COMPACTION_PLAN_MAJOR) {
		end_step(s);
	} else {
		remove_young(s, s->came, s->plan.n - 1);
		free(s->young[s->came]);
		s->young[s->came] = s->made;
		s->fresh -= s->in_major ? s->plan.n - 1 : 0;
	}
	s->made = NULL;
}

/* --- playing ------------------------------------------------------------------------------------------------------ */

static void start(struct store *s, unsigned gb, uint64_t seed)
{
	*s = (struct store){ .dice = prng_seed(seed), .nold = gb > 0 ? gb * GB / UNIT : 1 };
	for (unsigned k = 0; k < gb * GB; k++) {
		set(s->live, k, true);
		set(s->old, k, true);
	}
	for (unsigned i = 0; i < s->nold; i++)
		s->low[i] = i * UNIT;
	s->low[s->nold] = KEYS;
}

/* What rests in memory becomes a run: when it is large enough, or the log is.  Returns how many rows were put. */
static unsigned flush(struct store *s, const struct load *l)
{
	unsigned rows = prng_below(&s->dice, 100) < l->small ? 1 + (unsigned)prng_below(&s->dice, UNIT) : UNIT, replaced = 0, n = 0;
	struct run *r = mem_new(sizeof *r);

	for (; r->rows < rows && n < UNIT * 3 / 2; n++) {
		unsigned k = (unsigned)prng_below(&s->dice, l->keys);
		bool delete = prng_below(&s->dice, 100) < l->deletes;

		replaced += has(s->live, k) && !has(r->has, k);
		r->rows += (uint64_t)!delete - has(r->has, k);
		set(s->live, k, !delete);
		set(r->has, k, !delete);
		set(r->deleted, k, delete);
	}
	r->bytes = r->rows > replaced ? r->rows : replaced;
	s->put += n;
	s->written += r->rows;
	memmove(s->young + 1, s->young, s->nyoung++ * sizeof *s->young);
	s->young[0] = r;
	s->came++;
	s->fresh++;
	measure(s, 0);
	return n;
}

/* What merges read while so many rows are put: what the pace asks for, but a tenth of their speed at least.  Only a stall exceeds their speed. */
static uint64_t work(const struct store *s, const struct load *l, unsigned rows)
{
	struct compaction_plan_run l0[RUNS_MAX];
	struct compaction_plan_tree tree = tree_of(s, l0);
	struct compaction_plan_pace pace = compaction_plan_pace(&tree);
	uint64_t asked = (uint64_t)((pace.stall || pace.ratio < l->speed ? pace.ratio : l->speed) * rows), least = (uint64_t)l->speed * rows / 10;

	return asked > least ? asked : least;
}

static void play(struct store *s, const struct load *l, unsigned flushes)
{
	while (flushes-- > 0 && s->nyoung < RUNS_MAX - 1) {
		uint64_t can = work(s, l, flush(s, l));

		for (;;) {
			if (s->made == NULL)
				begin_merge(s);
			if (s->made == NULL || s->left > can)
				break;
			can -= s->left;
			end_merge(s);
		}
		s->left -= s->made != NULL ? can : 0;
	}
}

/* --- what is promised --------------------------------------------------------------------------------------------- */

struct bound {
	double space;                            /* times the live rows, and 256 MB */
	size_t young;                            /* runs that a read may have to ask */
	double written;                          /* rows for each that is put */
};

/* Merging must not change what a read finds. */
static bool has_all(const struct store *s)
{
	struct run *all = merge(s->young, s->nyoung, s->old, 0, KEYS);
	bool same = memcmp(all->has, s->live, sizeof s->live) == 0;

	free(all);
	return same;
}

static void stop(struct store *s)
{
	remove_young(s, 0, s->nyoung);
	free(s->made);
}

static void check(unsigned gb, const struct load *l, const struct bound *most)
{
	uint64_t seed = seed_get();
	struct store s;
	double written;

	start(&s, gb, seed);
	play(&s, l, FLUSHES);
	written = (double)s.written / (double)s.put;
	printf("# %u GB: the runs take %.2f times the space and 256 MB; %zu young runs; %.2f rows written for each that is put\n", gb, s.space_most,
	       s.young_most, written);
	CHECK(s.space_most <= most->space);
	CHECK(s.young_most <= most->young);
	CHECK(written <= most->written);
	CHECK(has_all(&s));
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
	stop(&s);
}

TEST(random_overwrites)
{
	check(1, &(struct load){ .keys = GB, .speed = 16 }, &(struct bound){ 1.3, 22, 3.7 });
	check(10, &(struct load){ .keys = 10 * GB, .speed = 16 }, &(struct bound){ 1.55, 40, 4.7 });
}

TEST(random_overwrites_while_merges_are_slow)
{
	check(1, &(struct load){ .keys = GB, .speed = 4 }, &(struct bound){ 1.35, 22, 3.7 });
	check(10, &(struct load){ .keys = 10 * GB, .speed = 4 }, &(struct bound){ 1.55, 40, 4.7 });
}

TEST(overwrites_in_small_runs)
{
	check(1, &(struct load){ .keys = GB, .small = 50, .speed = 16 }, &(struct bound){ 1.35, 35, 3.7 });
	check(10, &(struct load){ .keys = 10 * GB, .small = 50, .speed = 16 }, &(struct bound){ 1.55, 45, 4.8 });
}

TEST(a_few_keys_are_written_again_and_again)
{
	check(10, &(struct load){ .keys = UNIT / 2, .speed = 16 }, &(struct bound){ 1.1, 50, 1.55 });
}

TEST(a_store_grows)
{
	check(0, &(struct load){ .keys = 10 * GB, .speed = 16 }, &(struct bound){ 1.55, 50, 4.8 });
}

TEST(a_store_shrinks)
{
	check(10, &(struct load){ .keys = 10 * GB, .deletes = 90, .speed = 16 }, &(struct bound){ 1.7, 50, 2 });
}

TEST(loads_that_change)
{
	uint64_t seed = seed_get();
	struct store s;

	start(&s, (unsigned)(seed % 11), seed);
	for (int i = 0; i < 40 && check_failures == 0; i++) {
		struct load l = { .keys = 1 + (unsigned)prng_below(&s.dice, KEYS), .deletes = (unsigned)prng_below(&s.dice, 100),
			.small = (unsigned)prng_below(&s.dice, 100), .speed = 4 + (unsigned)prng_below(&s.dice, 30) };

		play(&s, &l, 1 + (unsigned)prng_below(&s.dice, 200));
		CHECK(has_all(&s));
		CHECK(s.nold <= 2 * KEYS / UNIT);
		CHECK(s.young_most <= 60);
	}
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
	stop(&s);
}

CHECK_MAIN(X(random_overwrites) X(random_overwrites_while_merges_are_slow) X(overwrites_in_small_runs) X(a_few_keys_are_written_again_and_again)
	X(a_store_grows) X(a_store_shrinks) X(loads_that_change))
