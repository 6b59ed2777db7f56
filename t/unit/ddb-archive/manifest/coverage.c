/* coverage: the periods agree with the ranges, and both survive the stored form. */
#include <stdlib.h>

#include "base/mem.h"
#include "base/prng.h"
#include "check.h"
#include "cmd/ddb-archive/manifest/coverage.h"
#include "golden.h"

static bool is_offered(const struct coverage *c, unsigned kinds, uint64_t time)
{
	struct coverage_period *v;
	size_t n = coverage_periods(c, kinds, &v);
	bool is = false;

	for (size_t i = 0; i < n; i++)
		is |= v[i].from <= time && time <= v[i].to;
	free(v);
	return is;
}

/* Ranges end at even times, so an odd time is never a period by itself. */
TEST(a_time_is_offered_if_and_only_if_no_range_excludes_it)
{
	for (uint64_t seed = 1; seed <= CHECK_ROUNDS(2000); seed++) {
		uint64_t dice = prng_seed(seed);
		struct coverage c = { .table = 1, .floor = 10, .time = 60 };

		for (uint64_t n = prng_below(&dice, 5); n > 0; n--) {
			struct coverage_range r = { (enum coverage_kind)(1u << prng_below(&dice, 4)), .from = 2 * prng_below(&dice, 35) };

			r.to = prng_below(&dice, 8) == 0 ? COVERAGE_OPEN : r.from + 2 + 2 * prng_below(&dice, 10);
			coverage_exclude(&c, &r);
		}
		coverage_raise_floor(&c, 2 * prng_below(&dice, 20));
		for (uint64_t time = 1; time < 70; time += 2)
			CHECK_INT(is_offered(&c, COVERAGE_LOST, time), time >= c.floor && time <= c.time && coverage_range_at(&c, COVERAGE_LOST, time) == NULL);
		coverage_fini(&c);
	}
}

static struct coverage random_table(uint64_t *dice)
{
	struct coverage c = { .table = 1, .floor = 2 + 2 * prng_below(dice, 20) };

	c.time = c.floor + 2 + 2 * prng_below(dice, 15);
	for (uint64_t n = prng_below(dice, 3); n > 0; n--) {
		uint64_t from = c.floor + 2 * prng_below(dice, (c.time - c.floor) / 2);

		coverage_exclude(&c, &(struct coverage_range){ COVERAGE_GAP, from, .to = from + 2 + 2 * prng_below(dice, (c.time - from) / 2) });
	}
	return c;
}

TEST(two_rows_together_offer_the_times_of_either_and_no_others)
{
	for (uint64_t seed = 1; seed <= CHECK_ROUNDS(5000); seed++) {
		uint64_t dice = prng_seed(seed), offered = 0;
		struct coverage x = random_table(&dice), y = random_table(&dice);

		for (uint64_t time = 1; time < 80; time += 2)
			offered |= (uint64_t)(is_offered(&x, COVERAGE_LOST, time) || is_offered(&y, COVERAGE_LOST, time)) << time / 2;
		coverage_unite(&x, &y);
		for (uint64_t time = 1; time < 80; time += 2)
			CHECK_INT(is_offered(&x, COVERAGE_LOST, time), offered >> time / 2 & 1);
		coverage_fini(&x);
		coverage_fini(&y);
	}
}

TEST(a_gap_ends_the_last_period_until_it_is_closed)
{
	struct coverage c = { .table = 1, .floor = 10, .time = 60 };

	coverage_exclude(&c, &(struct coverage_range){ COVERAGE_GAP, 20, .to = COVERAGE_OPEN });
	CHECK(is_offered(&c, COVERAGE_LOST, 20) && !is_offered(&c, COVERAGE_LOST, 60));
	coverage_close(&c, COVERAGE_DAMAGE, 30);
	CHECK(!is_offered(&c, COVERAGE_LOST, 60));
	coverage_close(&c, COVERAGE_GAP, 30);
	CHECK(!is_offered(&c, COVERAGE_LOST, 29) && is_offered(&c, COVERAGE_LOST, 30) && is_offered(&c, COVERAGE_LOST, 60));
	coverage_fini(&c);
}

TEST(the_format_stays)
{
	struct coverage c = { 1, 2, 3, 4, 5, .followed = true }, read;
	struct buf head = { 0 }, again = { 0 }, text = { 0 };

	coverage_exclude(&c, &(struct coverage_range){ COVERAGE_DAMAGE, 6, COVERAGE_OPEN, true, 7, "why" });
	MEM_PUSH(c.intent, c.intents, (struct coverage_intent){ 8, 9, 10, 11 });
	coverage_encode(&c, &head);
	golden_line(&text, "coverage", buf_view(&head));
	CHECK(golden_same("t/golden/archive-coverage-v11.txt", &text));
	CHECK(coverage_decode(buf_view(&head), &read) && read.range[0].to == COVERAGE_OPEN && read.intent[0].nonce == 11);
	coverage_encode(&read, &again);
	CHECK(bytes_eq(buf_view(&head), buf_view(&again)));
	coverage_fini(&c);
	coverage_fini(&read);
	buf_fini(&head);
	buf_fini(&again);
	buf_fini(&text);
}

CHECK_MAIN(X(a_time_is_offered_if_and_only_if_no_range_excludes_it) X(two_rows_together_offer_the_times_of_either_and_no_others)
           X(a_gap_ends_the_last_period_until_it_is_closed) X(the_format_stays))
