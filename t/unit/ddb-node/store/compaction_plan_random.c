/*
 * compaction_plan: the figures of cmd/ddb-node/disk/lsm/DESIGN, from simulated stores of 10 GB and 1 TB.
 * A load of a terabyte takes a minute.  So only the overwrites run by default; TERABYTE=1 runs all loads at that size.
 */
#include "compaction_sim.h"

#ifdef CHECK_SHORT
#define TERABYTES 0
#else
#define TERABYTES 1
#endif

struct play {
	const char *name;
	struct load load; /* its keys are in hundredths of the store */
	bool empty;       /* at the beginning */
	uint32_t table_keys;
	struct bounds small, large;
};

static void play_at(const struct play *p, uint32_t gb, const struct bounds *most)
{
	uint32_t keys = gb * GB, units = keys / UNIT_ROWS;
	struct load l = p->load;
	char name[64];
	struct sim s;

	l.first = keys / 100 * l.first;
	l.keys = keys / 100 * l.keys;
	sim_init(&s, keys, p->table_keys > 0 ? MAX(p->table_keys, keys / 5000) : keys, 1);
	if (!p->empty)
		sim_fill(&s, 0, keys, OVERLAP_AGE_L1, MAX(UNIT_ROWS, keys / 8192));
	if (!p->empty && l.deletes == 0)
		sim_warm(&s, &l, units / 2);
	sim_play(&s, &l, p->empty ? units : l.deletes > 0 ? units / 5 : MAX(units / 2, 2000));
	snprintf(name, sizeof name, "%u GB, %s", gb, p->name);
	sim_check(&s, name, most);
	sim_fini(&s);
}

static void play(const struct play *p, bool terabyte)
{
	mem_keep(256u << 20);
	play_at(p, 10, &p->small);
	if (TERABYTES && (terabyte || getenv("TERABYTE") != NULL))
		play_at(p, 1024, &p->large);
}

TEST(overwrites)
{
	play(&(struct play){ "overwrites", { .keys = 100 }, .small = { 7, 1.45, 16 }, .large = { 11, 1.45, 32 } },
	     true);
}

TEST(overwrites_that_leave_compaction_time)
{
	play(&(struct play){ "slow overwrites",
	                     { .keys = 100, .spare = 40 },
	                     .small = { 7.5, 1.4, 13 },
	                     .large = { 12, 1.4, 30 } },
	     false);
}

TEST(small_flushes)
{
	play(&(struct play){ "small flushes",
	                     { .keys = 100, .small = 50, .spare = 40 },
	                     .small = { 8, 1.4, 18 },
	                     .large = { 12, 1.4, 32 } },
	     false);
}

TEST(restarts)
{
	play(&(struct play){ "restarts",
	                     { .keys = 100, .restart = 50 },
	                     .small = { 7, 1.45, 16 },
	                     .large = { 11, 1.45, 32 } },
	     false);
}

TEST(growth)
{
	play(&(struct play){ "growth", { .keys = 100 }, true, .small = { 4.6, 1.35, 27 }, .large = { 11, 1.35, 44 } },
	     false);
}

TEST(growth_in_key_order)
{
	play(&(struct play){ "growth in key order",
	                     { .keys = 100, .in_order = true },
	                     true,
	                     .small = { 2.1, 1.2, 3 },
	                     .large = { 2.1, 1.2, 3 } },
	     false);
}

/* L0 is then most of the store, and overwrites must cope with that. */
static void overwrite_after_load(bool in_order, double written)
{
	const struct load all = { .keys = 10 * GB };
	uint32_t units = all.keys / UNIT_ROWS;
	struct sim s;

	sim_init(&s, all.keys, all.keys, 1);
	sim_play(&s, &(struct load){ .keys = all.keys, .in_order = true, .stride = in_order ? 0 : 25313 }, units);
	CHECK_INT(s.live, all.keys);
	sim_check(&s, in_order ? "10 GB, a load in key order" : "10 GB, a load", &(struct bounds){ written, 1.35, 27 });
	sim_play(&s, &all, 2 * units);
	sim_check(&s, "and then overwrites", &(struct bounds){ 7, 1.5, 27 });
	CHECK(s.tree.depth <= 15);
	sim_fini(&s);
}

TEST(new_items_are_merged_only_for_the_depth)
{
	overwrite_after_load(false, 4);
	overwrite_after_load(true, 2.1);
}

TEST(a_hot_range)
{
	play(&(struct play){ "a hot 5 %",
	                     { .first = 50, .keys = 5, .stray = 20 },
	                     .small = { 5, 1.35, 16 },
	                     .large = { 11, 1.2, 32 } },
	     false);
}

TEST(deletes)
{
	play(&(struct play){ "90 % deletes",
	                     { .keys = 100, .deletes = 90 },
	                     .small = { 9, 1.9, 17 },
	                     .large = { 15, 1.8, 32 } },
	     false);
}

TEST(many_small_tables)
{
	play(&(struct play){ "5,000 tables",
	                     { .keys = 100 },
	                     .table_keys = 8,
	                     .small = { 7, 1.45, 16 },
	                     .large = { 11, 1.45, 32 } },
	     false);
}

CHECK_MAIN(X(overwrites)
	X(overwrites_that_leave_compaction_time)
	X(small_flushes)
	X(restarts)
	X(growth)
	X(growth_in_key_order)
	X(new_items_are_merged_only_for_the_depth)
	X(a_hot_range)
	X(deletes)
	X(many_small_tables))
