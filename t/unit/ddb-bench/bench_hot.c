/* Tests of bench_hot, and of the plan that draws its keys. */
#include "cmd/ddb-bench/bench_hot.h"

#include "base/mem.h"
#include "check.h"
#include "cmd/ddb-bench/bench_plan.h"

#define ITEMS 4000

TEST(a_range_is_read_with_or_without_a_share)
{
	static const char *const bad[] = { "",      "5",      "5-",      "-5",       "5-5",     "9-5",   "0-101",
		                           "0-5:",  "0-5:0",  "0-5:101", "0-5:10:1", "0-5-9",   "0.5-2", "5:10",
		                           "0-5 ",  "0-25%",  "0-4294967301" };
	struct bench_hot h;

	CHECK(bench_hot_parse(&h, "0-100") && h.from == 0 && h.to == 100 && h.share == 100);
	CHECK(bench_hot_parse(&h, "24-25:1") && h.from == 24 && h.to == 25 && h.share == 1);
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		CHECK(!bench_hot_parse(&h, bad[i]) && h.from == 24);
}

TEST(each_key_is_in_one_of_the_ranges_that_cover_the_key_space)
{
	unsigned seen[ITEMS] = { 0 };

	for (unsigned from = 0; from < 100; from += 25) {
		struct bench_hot h = { .from = from, .to = from + 25 };

		bench_hot_find(&h, ITEMS);
		CHECK(h.n > ITEMS / 5 && h.n < ITEMS / 3);
		for (size_t i = 0; i < h.n; i++)
			seen[h.keys[i]]++;
		bench_hot_fini(&h);
	}
	for (size_t i = 0; i < ITEMS; i++)
		CHECK_INT(seen[i], 1);
}

TEST(the_hot_keys_get_their_share)
{
	uint64_t keys[] = { 7, 9 };
	unsigned drawn[ITEMS] = { 0 };
	struct bench_plan p;
	struct bench_work w;

	bench_plan_init(&p, BENCH_PLAN_A, BENCH_PLAN_UNIFORM, ITEMS, 1);
	p.hot = (struct bench_hot){ .share = 80, .keys = keys, .n = ARRAY_LEN(keys) };
	for (int i = 0; i < 10000 && bench_plan_next(&p, &w); i++)
		drawn[w.key]++;
	for (size_t i = 0; i < ITEMS; i++)
		CHECK(i == 7 || i == 9 ? drawn[i] > 3800 && drawn[i] < 4200 : drawn[i] < 10);
}

CHECK_MAIN(X(a_range_is_read_with_or_without_a_share) X(each_key_is_in_one_of_the_ranges_that_cover_the_key_space)
           X(the_hot_keys_get_their_share))
