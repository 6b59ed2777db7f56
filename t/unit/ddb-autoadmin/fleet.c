/* What autoadmin copies and splits at a time is limited by node, so more nodes are faster.  Prints simulated times. */
#include "ddb-autoadmin/fake_fleet.h"

#include "cmd/ddb-autoadmin/balance/log_replicas.h"
#include "cmd/ddb-autoadmin/catalogue/split_rows.h"
#include "data/attr.h"
#include "data/ledger.h"

#define VICTIM 5
#define REPLICAS 30 /* of each node */
#define LARGE (200 * MB)

enum loss { AFTER_LOG_REPLICAS, AT_ONCE, DRAINED };

static uint64_t replace_ms(enum loss how, uint32_t nodes, unsigned replicas, uint64_t bytes)
{
	static const char *const words[] = { "lost, with log replicas", "lost, without log replicas", "drained" };
	uint64_t ms;

	fleet_start(nodes);
	fleet_fill(replicas, bytes);
	if (how != DRAINED)
		fleet_kill(VICTIM);
	if (how == AFTER_LOG_REPLICAS) {
		fleet_run(4000);
		CHECK(fleet.h.a->log_replicas->count >= replicas - 1);
	}
	ms = fleet_time_to_replace(how == DRAINED ? "node-drain" : "node-remove-lost", VICTIM);
	printf("# %u nodes, one with %u replicas of %u MB is %s: %.1f s; %u copies at a time, %u at one node\n", nodes, replicas,
	       (unsigned)(bytes / MB), words[how], (double)ms / 1000, fleet.copies_most, fleet.node_copies_most);
	fake_stop(&fleet.h);
	return ms;
}

/* Of 6, 12 and 24 nodes, 1, 3 and 7 can take the replicas. */
static void check_gets_faster(enum loss how, unsigned node_copies_max)
{
	uint64_t before = UINT64_MAX / 4;

	for (uint32_t nodes = 6; nodes <= 24; nodes *= 2) {
		uint64_t ms = replace_ms(how, nodes, REPLICAS, LARGE);

		CHECK(4 * ms < 3 * before);
		CHECK(fleet.node_copies_most <= node_copies_max);
		before = ms;
	}
}

TEST(log_replicas_get_their_rows_sooner_among_more_nodes_and_two_at_a_node)
{
	check_gets_faster(AFTER_LOG_REPLICAS, 3); /* the catalogue is small, and goes beside */
}

TEST(the_replicas_of_a_removed_node_are_spread_over_its_zone)
{
	check_gets_faster(AT_ONCE, REPLICAS);
}

TEST(a_drain_is_faster_among_more_nodes)
{
	check_gets_faster(DRAINED, FLEET_SNAPSHOTS_MAX);
}

/* As in t/bench/hosts. */
TEST(empty_log_replicas_do_not_wait_for_each_other)
{
	CHECK(replace_ms(AFTER_LOG_REPLICAS, 10, 225, 0) < 10000);
}

/* A third of the nodes have one replica of everything. */
static unsigned growing_at_a_time(uint32_t nodes)
{
	fleet_start(nodes);
	fleet_fill(6, 100 * MB);
	for (struct fleet_group *g = fleet.group + CATALOGUE_GROUP + 1; g < fleet.group + fleet.groups; g++) {
		for (uint32_t i = 0; i < g->nmembers; i++)
			g->leader = g->member[i].replica % 3 == 0 ? g->member[i].replica : g->leader;
		g->member[0] = (struct entry_member){ g->leader, PX_STORAGE };
		g->replica[0] = (struct fleet_replica){ .node = g->leader, .has_rows = true };
		g->nmembers = g->nreplicas = 1;
		g->slot++;
	}
	fleet_run(60000);
	CHECK(fleet_is_whole_without(0) && fleet.node_copies_most <= 4);
	fake_stop(&fleet.h);
	return fleet.copies_most;
}

TEST(each_node_grows_two_large_groups_at_a_time)
{
	CHECK_INT(growing_at_a_time(3), 2 * 2);
	CHECK(growing_at_a_time(24) >= 6 * 2 * 2);
}

/* --- splits ------------------------------------------------------------------------------------------------------- */

static size_t splits_under_way(void)
{
	unsigned of_node[FAKE_NODES_MAX + 1] = { 0 };

	fleet.holds_splits = true;
	fleet_set_sizes(fleet.h.a->options.split_bytes + 1);
	fleet_run(3000);
	for (const struct autoadmin_split *s = fleet.h.a->split_rows->pending; s != NULL; s = s->next)
		for (uint32_t i = 0; i < 3; i++)
			CHECK(++of_node[fleet.group[s->group].member[i].replica] <= 4);
	return split_rows_count(fleet.h.a->split_rows->pending);
}

TEST(each_node_takes_part_in_four_splits)
{
	for (uint32_t nodes = 3; nodes <= 48; nodes *= 4) {
		size_t splits;

		fleet_start(nodes);
		fleet_fill(12, 0);
		splits = splits_under_way();
		printf("# %u nodes: %zu splits at a time\n", nodes, splits);
		CHECK(splits >= nodes);
		fleet.holds_splits = false;
		fleet_run(15000);
		CHECK_INT(fleet.groups, 2 + 2 * 12 * nodes / 3);
		fake_stop(&fleet.h);
	}
}

/* One write of the catalogue must be able to end them, when the table is deleted. */
TEST(a_table_has_four_splits_however_many_nodes_it_has)
{
	fleet_start(24);
	fleet_add_table(0, 16);
	CHECK_INT(splits_under_way(), 4);
	CHECK_INT(fleet_ask("split", "table0", "{'Token':1}"), RESULT_NOT_READY);
	fleet_add_table(1, 8);
	CHECK(splits_under_way() > 4);
	fake_stop(&fleet.h);
}

TEST(a_partition_with_a_log_replica_takes_no_turn)
{
	fleet_start(6);
	fleet_fill(6, 0);
	fleet_kill(VICTIM);
	fleet_run(4000);
	CHECK(splits_under_way() > 0);
	for (const struct autoadmin_split *s = fleet.h.a->split_rows->pending; s != NULL; s = s->next)
		for (uint32_t i = 0; i < 3; i++)
			CHECK_INT(fleet.group[s->group].member[i].role, PX_STORAGE);
	fake_stop(&fleet.h);
}

TEST(the_ledger_splits_and_keeps_its_settings)
{
	const struct autoadmin_table *t;
	uint64_t level;

	fleet_start(3);
	for (int i = 0; i < 2; i++) { /* the first request raises the format level */
		fleet_ask("ledger", "", "{}");
		fleet_run(1500);
	}
	t = state_table(fleet.h.a, BYTES_LIT(LEDGER_TABLE));
	CHECK_INT(t->nparts, 4);
	fleet_set_sizes(3 * fleet.h.a->options.split_bytes);
	fleet_run(20000);
	CHECK_INT(t->nparts, 16);
	CHECK(bytes_is(t->t.ttl, LEDGER_UNTIL) && attr_u64(t->t.definition, LEDGER_LEVEL, UINT32_MAX, &level));
	fake_stop(&fleet.h);
}

/* Three hosts of four nodes.  fleet_set_members checks every configuration. */
TEST(the_replicas_of_a_dead_host_do_not_go_to_the_two_others)
{
	fleet_start(12);
	fleet_fill(6, MB);
	for (uint32_t node = 2; node <= 12; node += 3)
		fleet_kill(node);
	fleet.h.a->rebalance->off = false;
	fleet_run(30000);
	CHECK_INT(fleet.h.a->log_replicas->count, 0);
	fleet_ask("node-remove-lost", fleet.h.nodes[VICTIM - 1].name, "{}");
	fleet_run(30000);
	for (uint64_t id = 1; id < fleet.groups; id++)
		CHECK_INT(fleet.group[id].nreplicas, 2);
	fake_stop(&fleet.h);
}

TEST(every_node_leads_a_part_of_the_ledger)
{
	unsigned leaders = 0;

	fleet_start(12);
	for (int i = 0; i < 2; i++) { /* the first request raises the format level */
		fleet_ask("ledger", "", "{}");
		fleet_run(1500);
	}
	for (uint64_t id = CATALOGUE_GROUP + 1; id < fleet.groups; id++)
		leaders |= 1u << (fleet.group[id].leader - 1);
	CHECK_INT(leaders, 0xfff);
	fake_stop(&fleet.h);
}

CHECK_MAIN(X(the_replicas_of_a_dead_host_do_not_go_to_the_two_others)
X(every_node_leads_a_part_of_the_ledger)
X(log_replicas_get_their_rows_sooner_among_more_nodes_and_two_at_a_node)
	   X(the_replicas_of_a_removed_node_are_spread_over_its_zone) X(a_drain_is_faster_among_more_nodes)
	   X(empty_log_replicas_do_not_wait_for_each_other) X(each_node_grows_two_large_groups_at_a_time)
	   X(each_node_takes_part_in_four_splits) X(a_table_has_four_splits_however_many_nodes_it_has)
	   X(a_partition_with_a_log_replica_takes_no_turn) X(the_ledger_splits_and_keeps_its_settings))
