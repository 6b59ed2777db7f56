/* push_ahead: where the refused times begin if a new process finds only a child partition ahead of the clocks. */
#include "t/unit/ddb-archive/archive_bench.h"
#include "cmd/ddb-archive/push/push.h"
#include "data/lineage.h"

#define PARENT 7u
#define CHILD 8u
#define GRANDCHILD 9u
#define FLOOR 500u
#define PARENT_WRITTEN 8000u
#define WALL 20000u
#define AHEAD 3600000000u

static uint64_t refused_from(uint64_t group, uint64_t split_time)
{
	struct lineage splits[] = { { CHILD, PARENT, split_time, 9, 0 }, { GRANDCHILD, CHILD, AHEAD, 10, 0 } };
	struct chain c;
	struct push p = { .location = { .table.id = TABLE, .parts = 1 }, .chain = &c, .floor = FLOOR, .restorable_time = AHEAD };
	struct item_build definition;
	struct buf entries = { 0 };
	struct coverage row = { .table = TABLE };
	uint64_t from;

	bench_open();
	bench_group = PARENT;
	put_snapshot(1, FLOOR, NULL, 0);
	c = chain_of_bench();
	add_entries(&entries, 1, PARENT_WRITTEN / 1000);
	CHECK_INT(chain_append(&bench, &c, buf_view(&entries)), 0);
	item_build_init(&definition);
	item_build_item(&definition);
	lineage_put_all(&definition, splits, 2);
	item_build_close(&definition);
	c.time = AHEAD;
	p.location.table.definition = item_build_view(&definition);

	push_ahead_told(&p.ahead, group, AHEAD, WALL, false);
	push_ahead_record(&bench, &p);
	push_ahead_enter(&p, &row);
	assert(row.ranges == 1);
	CHECK_INT(row.range->to, AHEAD);
	from = row.range->from;
	coverage_fini(&row);
	item_build_fini(&definition);
	buf_fini(&entries);
	bench_close();
	return from;
}

TEST(a_split_while_clocks_were_ahead_costs_no_earlier_times)
{
	CHECK_INT(refused_from(PARENT, AHEAD), PARENT_WRITTEN);
	CHECK_INT(refused_from(CHILD, AHEAD), PARENT_WRITTEN);
	CHECK_INT(refused_from(GRANDCHILD, AHEAD), PARENT_WRITTEN);
}

/* That parent may never have been ahead, so its entries may be from after the clocks were set back. */
TEST(the_parent_of_an_earlier_split_proves_nothing)
{
	CHECK_INT(refused_from(CHILD, FLOOR), FLOOR);
	CHECK_INT(refused_from(GRANDCHILD, FLOOR), FLOOR);
}

CHECK_MAIN(X(a_split_while_clocks_were_ahead_costs_no_earlier_times) X(the_parent_of_an_earlier_split_proves_nothing))
