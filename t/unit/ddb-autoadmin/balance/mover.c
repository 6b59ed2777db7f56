/* mover, moves: when a step is given up.  Nodes a, b and c have two groups, and d is empty and in the zone of a. */
#include "cmd/ddb-autoadmin/balance/mover.h"

#include "cmd/ddb-autoadmin/balance/moves.h"
#include "cmd/ddb-autoadmin/balance/rebalance.h"
#include "cmd/ddb-autoadmin/nodes/nodes.h"
#include "data/catalogue.h"
#include "ddb-autoadmin/fake_host.h"
#include "t/lib/table_build.h"

#define TABLE_GROUP 1000
#define D 4       /* the incarnation of d */
#define E 5       /* of another empty node in that zone, which only one test has */
#define RETIRED 9 /* an incarnation that no node has */
#define MINUTE_MS 60000

static struct fake_host host;
static struct {
	bool has_table, d_refuses, is_hot;
	uint32_t third_member;
	bool d_is_stale; /* its replicas have an old configuration, which names d */
	bool d_is_damaged, c_copies; /* d has rows that it cannot load; c has no complete change log yet */
	bool on_d[2]; /* d has joined the catalogue's group; the table's.  No snapshot ever arrives */
	bool d_copies, d_has_rows; /* but its snapshot advances; or it has arrived after all */
	unsigned leaves, splits;
} world;

static void put_members(struct buf *out)
{
	for (uint32_t i = 1; i <= 3; i++)
		MSG_LIST_PUT(out, member, (&(struct msg_member){ i < 3 ? i : world.third_member, PX_STORAGE }), MSG_VERSION);
}

static void put_group(struct buf *out, uint32_t node, uint64_t group, uint32_t leader)
{
	struct msg_group_state s = { .group = group, .role = PX_STORAGE, .leader = leader, .applied = node == D ? 0 : 5,
		                     .leading = node == leader ? 2 : 0 };
	struct buf members = { 0 };

	put_members(&members);
	if (node == D && world.d_is_stale)
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ D, PX_STORAGE }), MSG_VERSION);
	s.members = buf_view(&members);
	if (node == D && world.d_is_damaged)
		s.role = PX_LOG, s.applied = 5, s.damage = MSG_DAMAGE_REPAIRING;
	if (node == D && world.d_copies)
		s.copied = host.now;
	if (node == D && world.d_has_rows)
		s.applied = 5;
	if (node == 3 && world.c_copies)
		s.history = MSG_HISTORY_COPYING;
	if (node < D || (node == D && world.on_d[group == TABLE_GROUP]))
		MSG_LIST_PUT(out, group_state, &s, MSG_VERSION);
	buf_fini(&members);
}

static void answer_status(const struct fake_call *c)
{
	struct buf groups = { 0 };

	put_group(&groups, c->peer, CATALOGUE_GROUP, 1);
	if (world.has_table)
		put_group(&groups, c->peer, TABLE_GROUP, 2);
	FAKE_ANSWER(&host, c, node_state, .incarnation = c->peer, .groups = buf_view(&groups));
	buf_fini(&groups);
}

/* The table's leader is saturated, and a split would help. */
static void answer_pressure(const struct fake_call *c)
{
	static const uint8_t key[KEY_HASH_N] = { 0x80 };
	const struct msg_group_heat heat = { .group = TABLE_GROUP, .leading = MSG_PRESSURE_FULL, .advice = MSG_HOT_SPLIT,
		                             .share = 50, .key = { key, sizeof key } };
	struct buf groups = { 0 };

	if (c->peer == 2)
		MSG_LIST_PUT(&groups, group_heat, &heat, MSG_VERSION);
	FAKE_ANSWER(&host, c, pressure_told, .groups = buf_view(&groups));
	buf_fini(&groups);
}

/* Leaders refuse to split.  They agree to all other commands, and carry out none. */
static void answer(const struct fake_call *c)
{
	struct msg_group_create create;
	struct msg_group_leave leave;
	struct item_build lease;

	item_build_init(&lease);
	item_build_item(&lease);
	item_build_name(&lease, BYTES_LIT("epoch")), item_build_u64(&lease, 1);
	item_build_close(&lease);
	if (c->type == MSG_group_create && c->peer == D && !world.d_refuses &&
	    msg_get_group_create(c->body, &create, MSG_VERSION))
		world.on_d[create.group == TABLE_GROUP] = true;
	if (c->type == MSG_group_leave && c->peer == D && msg_get_group_leave(c->body, &leave, MSG_VERSION)) {
		world.on_d[leave.group == TABLE_GROUP] = false;
		world.leaves++;
	}
	world.splits += c->type == MSG_group_split;
	if (c->type == MSG_write)
		FAKE_ANSWER(&host, c, written, .attributes = item_build_view(&lease));
	else if (c->type == MSG_scan)
		FAKE_ANSWER(&host, c, page, .result = RESULT_OK);
	else if (c->type == MSG_node_status)
		answer_status(c);
	else if (c->type == MSG_pressure_ask && world.is_hot)
		answer_pressure(c);
	else if (c->type == MSG_group_split)
		FAKE_ANSWER(&host, c, done, .result = RESULT_LIMIT);
	else
		FAKE_ANSWER(&host, c, done, .result = RESULT_OK);
	item_build_fini(&lease);
}

static void run_for(uint64_t ms)
{
	for (uint64_t until = host.now + ms; host.now < until || host.ncalls > 0; core_flush(host.a, host.now))
		if (host.ncalls > 0)
			answer(host.calls);
		else
			core_tick(host.a, host.now = core_tick_at(host.a));
}

static void start_with(const char *zones, bool d_refuses)
{
	const struct table t = { .id = 5, .version = 1, .schema = 1, .name = BYTES_LIT("tab"), .arn = BYTES_LIT("arn"),
		                 .key = { .part = { { BYTES_LIT("pk"), ITEM_S } }, .n = 1, .hash_n = 1 },
		                 .status = TABLE_ACTIVE, .billing = TABLE_PAY_PER_REQUEST };
	struct buf members = { 0 }, partitions = { 0 };

	memset(&world, 0, sizeof world);
	world.third_member = 3;
	world.d_refuses = d_refuses;
	fake_start(&host, zones);
	run_for(200);
	put_members(&members);
	MSG_LIST_PUT(&partitions, partition, (&(struct msg_partition){ .group = TABLE_GROUP, .members = buf_view(&members) }),
	             MSG_VERSION);
	table_build(&host.a->build, &t);
	state_add_table(host.a, item_build_view(&host.a->build), buf_view(&partitions));
	world.has_table = true;
	run_for(4000);
	CHECK_INT(host.a->rebalance->begun.v, 1);
	buf_fini(&members);
	buf_fini(&partitions);
}

static void start(bool d_refuses)
{
	start_with("ABCA", d_refuses);
}

static void check_first_move_goes_on(void)
{
	run_for(5000);
	CHECK(moves_is_of_replica(moves_of(host.a, CATALOGUE_GROUP)));
	CHECK_INT(host.a->rebalance->begun.v, 1);
	CHECK_INT(world.leaves, 0);
}

TEST(a_move_outlasts_a_time_without_passes)
{
	start(false);
	host.a->rebalance->next_at = host.now + MINUTE_MS;
	run_for(MINUTE_MS);
	check_first_move_goes_on();
	fake_stop(&host);
}

TEST(a_long_snapshot_outlasts_the_healing_of_its_group)
{
	start(false);
	run_for(MINUTE_MS);
	world.third_member = RETIRED;
	run_for(MINUTE_MS / 2);
	world.third_member = 3;
	check_first_move_goes_on();
	fake_stop(&host);
}

TEST(a_snapshot_that_never_arrives_is_given_up)
{
	start(false);
	run_for(3 * MINUTE_MS);
	check_first_move_goes_on();
	run_for(2 * MINUTE_MS);
	CHECK_INT(world.leaves, 1);
	fake_stop(&host);
}

TEST(a_slow_snapshot_goes_on_for_as_long_as_it_advances)
{
	start(false);
	world.d_copies = true;
	run_for(90 * MINUTE_MS);
	check_first_move_goes_on();
	world.d_copies = false;
	run_for(8 * MINUTE_MS);
	CHECK_INT(world.leaves, 1);
	fake_stop(&host);
}

TEST(a_move_that_does_not_end_after_its_snapshot_is_given_up)
{
	start(false);
	world.d_has_rows = true;
	run_for(MINUTE_MS);
	check_first_move_goes_on();
	run_for(2 * MINUTE_MS);
	CHECK_INT(moves_of(host.a, CATALOGUE_GROUP)->stalled_to, D);
	fake_stop(&host);
}

TEST(a_node_that_was_down_is_not_avoided_when_it_is_back)
{
	start(false);
	run_for(5000);
	check_first_move_goes_on();
	core_peer_down(host.a, D, host.now);
	run_for(MINUTE_MS);
	CHECK(!moves_is_active(moves_of(host.a, CATALOGUE_GROUP)));
	CHECK_INT(moves_of(host.a, CATALOGUE_GROUP)->stalled_to, 0);
	CHECK_INT(moves_of(host.a, CATALOGUE_GROUP)->memory.nleft, 0);
	fake_stop(&host);
}

TEST(a_node_that_does_not_join_is_asked_once_for_each_group)
{
	start(true);
	run_for(4 * MINUTE_MS);
	CHECK_INT(host.a->rebalance->begun.v, 2);
	CHECK_INT(host.a->rebalance->under_way, 0);
	world.d_refuses = false;
	run_for(2 * MINUTE_MS);
	CHECK(world.on_d[0]);
	fake_stop(&host);
}

TEST(a_waiting_move_to_a_node_that_has_gone_down_does_not_begin)
{
	struct moving *m;

	start(false);
	core_peer_down(host.a, D, host.now);
	m = moves_want(host.a, TABLE_GROUP,
	               &(struct move){ .action = PLANNER_MOVE, .reason = PLANNER_COUNT, .from = 1, .to = D });
	run_for(2000);
	CHECK(!moves_is_active(m));
	CHECK_INT(host.a->rebalance->begun.v, 1);
	fake_stop(&host);
}

TEST(a_split_that_was_refused_is_tried_once_a_minute)
{
	start(false);
	world.is_hot = true;
	run_for(MINUTE_MS);
	CHECK_INT(world.splits, 1);
	run_for(MINUTE_MS);
	CHECK_INT(world.splits, 2);
	fake_stop(&host);
}

TEST(a_drain_tries_another_node_after_one_that_does_not_join)
{
	start_with("ABCAA", true);
	host.a->rebalance->off = true;
	run_for(MINUTE_MS * 6);
	nodes_find(host.a, 1)->wanted = NODE_DRAINING;
	nodes_find(host.a, E)->sick = true;
	host.a->rebalance->next_at = 0;
	rebalance_tick(host.a);
	CHECK_INT(moves_of(host.a, TABLE_GROUP)->move.to, D);
	run_for(12000);
	CHECK_INT(moves_of(host.a, CATALOGUE_GROUP)->move.to, E);
	CHECK_INT(moves_of(host.a, TABLE_GROUP)->move.to, E);
	fake_stop(&host);
}

/* It would never ask for a snapshot. */
TEST(an_empty_replica_that_takes_itself_for_a_member_has_to_leave)
{
	start(false);
	CHECK_INT(world.leaves, 0);
	world.d_is_stale = true;
	run_for(5000);
	CHECK(world.leaves > 0);
	fake_stop(&host);
}

TEST(a_damaged_replica_stays_until_all_members_have_the_change_log)
{
	start(false);
	world.d_is_damaged = world.c_copies = true;
	run_for(5000);
	CHECK_INT(world.leaves, 0);
	world.c_copies = false;
	run_for(5000);
	CHECK(world.leaves > 0);
	fake_stop(&host);
}

TEST(a_partition_that_nobody_has_reported_yet_counts_for_its_first_members)
{
	start_with("ABCA", false);
	world.has_table = false;
	run_for(3000);
	CHECK(!replicas_exist(host.a, TABLE_GROUP));
	CHECK_INT(mover_count_replicas(host.a, nodes_find(host.a, 2)), 2);
	fake_stop(&host);
}

CHECK_MAIN(X(a_slow_snapshot_goes_on_for_as_long_as_it_advances)
           X(a_move_that_does_not_end_after_its_snapshot_is_given_up)
           X(a_partition_that_nobody_has_reported_yet_counts_for_its_first_members)
           X(an_empty_replica_that_takes_itself_for_a_member_has_to_leave)
           X(a_damaged_replica_stays_until_all_members_have_the_change_log)
           X(a_move_outlasts_a_time_without_passes) X(a_long_snapshot_outlasts_the_healing_of_its_group)
           X(a_snapshot_that_never_arrives_is_given_up) X(a_node_that_does_not_join_is_asked_once_for_each_group)
           X(a_waiting_move_to_a_node_that_has_gone_down_does_not_begin) X(a_split_that_was_refused_is_tried_once_a_minute)
           X(a_drain_tries_another_node_after_one_that_does_not_join)
           X(a_node_that_was_down_is_not_avoided_when_it_is_back))
