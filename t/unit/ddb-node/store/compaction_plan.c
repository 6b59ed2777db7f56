/* compaction_plan: what it promises, on simulated stores of up to 10 GB.  compaction_plan_random has larger ones. */
#include "compaction_sim.h"
#include "seed.h"

static void begin(struct sim *s, uint32_t keys)
{
	sim_init(s, keys, keys, 1);
	sim_fill(s, 0, keys, OVERLAP_AGE_L1, UNIT_ROWS);
}

/* The bytes of the runs of that age within first <= key < until. */
static uint64_t bytes_of_age(const struct sim *s, uint64_t age, uint32_t first, uint32_t until)
{
	uint64_t sum = 0;

	for (uint32_t i = 0; i < s->tree.n; i++) {
		const struct run *r = (const struct run *)s->tree.node[i].run;

		sum += r->o.age == age && r->row[0].key >= first && r->row[r->n - 1].key < until ? r->o.bytes : 0;
	}
	return sum;
}

TEST(overwrites_of_10_gb_cost_less_than_8_bytes_for_a_byte)
{
	struct load l = { .keys = 10 * GB };
	struct sim s;

	begin(&s, l.keys);
	sim_warm(&s, &l, 160);
	sim_play(&s, &l, 600);
	CHECK(s.f.job_bytes_max <= 14 * UNIT);
	sim_check(&s, "10 GB, overwrites", &(struct bounds){ 7, 1.45, 16 });
	l.restart = 15;
	sim_play(&s, &l, 400);
	sim_check(&s, "10 GB, a restart every 15 flushes", &(struct bounds){ 7.5, 1.45, 16 });
	sim_fini(&s);
}

static unsigned flushes_until_merged(uint32_t keys)
{
	unsigned n = 0;
	struct sim s;

	sim_init(&s, keys, keys, 1);
	for (; s.tree.l0_n == n; n++)
		sim_play(&s, &(struct load){ .keys = keys, .in_order = true, .stride = 25313, .spare = 100 }, 1);
	CHECK_INT(s.tree.l0_n, 0);
	sim_fini(&s);
	return n;
}

TEST(a_small_store_waits_for_six_replaced_units_or_nine_new_ones)
{
	CHECK_INT(flushes_until_merged(UNIT_ROWS), 1 + 6);
	CHECK_INT(flushes_until_merged(10 * GB), 9);
}

/* A snapshot's runs keep their age until they are rewritten.  The hot tables lie on both sides of the cold one. */
TEST(a_cold_table_between_hot_ones_is_never_rewritten)
{
	const struct load left = { .keys = GB / 2 }, right = { .first = 5 * GB, .keys = GB / 2 };
	struct sim s;

	sim_init(&s, 6 * GB, GB, 1);
	sim_fill(&s, GB, 5 * GB, OVERLAP_AGE_SNAPSHOT, UNIT_ROWS);
	for (unsigned i = 0; i < 300; i++)
		sim_play(&s, i % 2 == 0 ? &left : &right, 1);
	sim_play(&s, &(struct load){ .first = GB / 2, .keys = GB, .skip = { GB, 4 * GB } }, 300);
	CHECK_INT(bytes_of_age(&s, OVERLAP_AGE_SNAPSHOT, GB, 5 * GB), 4 * GB * ROW_BYTES);
	sim_check(&s, "4 GB cold, between hot tables", &(struct bounds){ 4, 1.4, 19 });
	sim_fini(&s);
}

TEST(deletes_give_their_space_back)
{
	struct sim s;

	begin(&s, 4 * GB);
	sim_play(&s, &(struct load){ .keys = 4 * GB, .in_order = true, .deletes = 100 }, 8);
	sim_settle(&s);
	CHECK_INT(s.live, 0);
	CHECK(s.disk_bytes <= 7 * UNIT);
	sim_fini(&s);
}

TEST(the_runs_of_many_small_tables_are_merged)
{
	struct sim s;

	sim_init(&s, 1000, 1, 1);
	for (uint32_t key = 0; key < 1000; key++) {
		sim_fill(&s, key, key + 1, OVERLAP_AGE_SNAPSHOT, 1);
		sim_settle(&s);
	}
	CHECK(s.f.runs_max < 100);
	CHECK(s.f.written < 3 * 1000 * ROW_BYTES);
	sim_fini(&s);
}

/* Earlier versions left L0 runs of many units over all keys, and one run for a whole snapshot. */
TEST(huge_runs_are_worked_off)
{
	const struct load l = { .keys = 6 * GB };
	struct sim s;

	sim_init(&s, l.keys, GB, 1);
	sim_fill(&s, 0, 4 * GB, OVERLAP_AGE_L1, UNIT_ROWS);
	sim_fill(&s, 4 * GB, 6 * GB, ++s.age, 2 * GB);
	for (unsigned units = 32; units > 0; units /= 2)
		sim_flush(&s, &l, units * UNIT_ROWS);
	for (unsigned i = 0; i < 20; i++)
		sim_flush(&s, &l, UNIT_ROWS);
	sim_warm(&s, &l, 150);
	for (uint32_t i = 0; i < s.tree.n; i++)
		CHECK(s.tree.node[i].bytes <= 4 * UNIT);
	sim_play(&s, &l, 150);
	sim_check(&s, "6 GB, after huge runs", &(struct bounds){ 7, 1.45, 16 });
	sim_fini(&s);
}

/* sim_finish checks the room. */
TEST(little_room_makes_compactions_small)
{
	const struct load l = { .keys = 4 * GB };
	struct sim s;

	begin(&s, l.keys);
	s.room_bytes = 4 * UNIT;
	sim_play(&s, &l, 200);
	sim_check(&s, "4 GB, with room for 128 MB", &(struct bounds){ 16, 1.55, 17 });
	sim_fini(&s);
}

TEST(a_range_loses_its_tombstones_at_little_cost)
{
	const struct load queue = { .first = 7 * GB, .keys = 200, .in_order = true, .deletes = 100 };
	uint8_t from[8], until[8];
	uint64_t age;
	struct sim s;

	begin(&s, 10 * GB);
	sim_play(&s, &(struct load){ .keys = 10 * GB }, 100);
	sim_flush(&s, &queue, queue.keys);
	sim_play(&s, &(struct load){ .keys = 10 * GB }, 5);
	sim_settle(&s);
	s.f.written = 0;
	for (age = s.age;; sim_finish(&s)) {
		struct compaction_limits l = sim_limits(&s);

		s.plan = compaction_plan_range(&s.tree, &l, sim_key(&s, queue.first, from),
		                               sim_key(&s, queue.first + queue.keys, until), age);
		if (s.plan.n == 0)
			break;
	}
	for (uint32_t i = 0; i < s.tree.n; i++)
		CHECK_INT(((const struct run *)s.tree.node[i].run)->tombstones, 0);
	printf("# %llu MB were written\n", (unsigned long long)(s.f.written >> 20));
	CHECK(s.f.written <= 30 * UNIT);
	sim_fini(&s);
}

TEST(the_newest_small_runs_of_change_logs_become_one)
{
	const struct load l = { .keys = 10 * GB };
	struct compaction_limits limits;
	struct sim s;

	sim_init(&s, l.keys, l.keys, 1);
	limits = sim_limits(&s);
	sim_flush(&s, &l, 5 * UNIT_ROWS);
	for (unsigned i = 0; i <= COMPACTION_PLAN_CHANGE_LOGS_MAX; i++) {
		CHECK_INT(compaction_plan_change_logs(&s.tree, &limits).n, 0);
		CHECK(compaction_plan_change_logs_pace(&s.tree, &limits).ratio == 0);
		sim_flush(&s, &l, UNIT_ROWS / 2);
	}
	CHECK(compaction_plan_change_logs_pace(&s.tree, &limits).ratio > 0);
	s.plan = compaction_plan_change_logs(&s.tree, &limits);
	CHECK_INT(s.plan.age, s.age);
	sim_finish(&s);
	CHECK_INT(s.tree.n, 2);
	sim_fini(&s);
}

/* sim_settle fails if plans make no progress. */
TEST(loads_that_change_lose_no_row)
{
	uint64_t seed = seed_get();
	struct sim s;

	sim_init(&s, 4 * GB, 1u << seed / 2 % 15, seed);
	sim_fill(&s, 0, (uint32_t)prng_below(&s.dice, s.keys), seed / 32 % 2, UNIT_ROWS);
	for (unsigned i = 0; i < CHECK_ROUNDS(40) && check_failures == 0; i++) {
		struct load l = sim_any_load(&s);

		sim_play(&s, &l, 1 + (unsigned)prng_below(&s.dice, 30));
		if (prng_below(&s.dice, 4) == 0) {
			sim_settle(&s);
			CHECK(s.tree.depth <= sim_limits(&s).depth);
			CHECK(s.tree.l0_bytes - sim_limits(&s).growth_bytes <= sim_limits(&s).l0_bytes);
		}
		CHECK(sim_is_right(&s));
	}
	sim_fini(&s);
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
}

CHECK_MAIN(X(overwrites_of_10_gb_cost_less_than_8_bytes_for_a_byte)
	X(a_small_store_waits_for_six_replaced_units_or_nine_new_ones)
	X(a_cold_table_between_hot_ones_is_never_rewritten)
	X(deletes_give_their_space_back)
	X(the_runs_of_many_small_tables_are_merged)
	X(huge_runs_are_worked_off)
	X(little_room_makes_compactions_small)
	X(a_range_loses_its_tombstones_at_little_cost)
	X(the_newest_small_runs_of_change_logs_become_one)
	X(loads_that_change_lose_no_row))
