/* survivor: a read that fails is never taken for a missing row. */
#include "cmd/ddb-node/rescue/survivor.h"

#include "base/log.h"
#include "t/unit/ddb-node/node_world.h"

static int get_misses(void *ctx, uint64_t group, struct bytes key, struct buf *row)
{
	(void)ctx, (void)group, (void)key, (void)row;
	return -1;
}

static int get_malformed(void *ctx, uint64_t group, struct bytes key, struct buf *row)
{
	(void)ctx, (void)group, (void)key;
	buf_u8(row, 0xff);
	return 1;
}

static bool step_malformed(struct store_cursor *c, struct bytes *key, struct bytes *row)
{
	(void)c;
	*key = BYTES_LIT("k");
	*row = BYTES_LIT("\xff");
	return true;
}

static bool scan(const struct survivor *s, struct group *g, unsigned *rows)
{
	struct row_iter m;

	survivor_scan_open(s, g, BYTES_NONE, BYTES_NONE, &m);
	for (*rows = 0; row_iter_next(&m);)
		++*rows;
	return survivor_scan_close(s, g, &m);
}

TEST(a_miss_and_a_malformed_row_are_failures)
{
	struct survivor s = { .name = "a", .id.dir = (char *)"node-a" };
	const struct store_ops *sound;
	struct image im = { 0 };
	struct store_ops ops;
	struct group *g;
	unsigned rows;

	start(1);
	put("k", "a", "b");
	run(20 * STEP_US);
	s.node = up(1)->n;
	g = replica_find(s.node, BASE);
	CHECK(survivor_get(&s, g, HALF, &im) && !im.found);
	CHECK(scan(&s, g, &rows) && rows == 1);

	sound = s.node->store.ops;
	ops = *sound;
	s.node->store.ops = &ops;
	log_mute(true);
	ops.get = get_misses;
	CHECK(!survivor_get(&s, g, HALF, &im));
	ops.get = get_malformed;
	CHECK(!survivor_get(&s, g, HALF, &im));
	ops.step = step_malformed;
	CHECK(!scan(&s, g, &rows));
	log_mute(false);
	s.node->store.ops = sound;
	buf_fini(&im.row);
	stop();
}

CHECK_MAIN(X(a_miss_and_a_malformed_row_are_failures))
