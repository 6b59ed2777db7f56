/* stalls: work on a table that waits for lost rows or for missing replicas.  The table has one partition, group 2. */
#include "cmd/ddb-autoadmin/balance/stalls.h"

#include "cmd/ddb-autoadmin/catalogue/split_rows.h"
#include "ddb-autoadmin/fake_fleet.h"

#define STUCK "cannot advance"
#define OF_TABLE " " STUCK ": partition 2 of table table0 is waiting for "
#define LOST_ROWS "items that are damaged on every replica; give them up with `ddb rescue`"

static struct fleet_group *start(uint32_t nodes)
{
	fleet_start(nodes);
	fleet_add_table(0, 1);
	fleet_run(2000);
	return &fleet.group[2];
}

static bool status_has(const char *text)
{
	CHECK_INT(fleet_ask("status", "", "{}"), RESULT_OK);
	return memmem(fleet.h.body.p, fleet.h.body.n, text, strlen(text)) != NULL;
}

static enum result delete_table(void)
{
	struct buf b = { 0 };

	msg_put_admin(&b, &(struct msg_admin){ .verb = BYTES_LIT("delete"), .name = BYTES_LIT("table0") }, MSG_VERSION);
	core_request(fleet.h.a, &(struct core_client){ .conn = 1 }, 1, MSG_admin, buf_view(&b), fleet.h.now);
	fleet_run(100);
	buf_fini(&b);
	return fleet.h.result;
}

static void add_index(struct fleet_group *g)
{
	char *change = mem_fmt("{'Version':%llu,'GlobalSecondaryIndexes':[{'IndexName':'by-id'," KEY("id") "," UNITS(1, 1) ","
	                       "'Projection':{'ProjectionType':'ALL'}}]}",
	                       (unsigned long long)state_table(fleet.h.a, BYTES_LIT("table0"))->t.version);

	CHECK_INT(fleet_ask("update", "table0", change), RESULT_OK);
	g->indexes = UINT64_MAX;
	fleet_run(3000);
	free(change);
}

TEST(a_backfill_over_lost_rows_is_reported_and_its_table_can_be_deleted)
{
	struct fleet_group *g = start(3);

	add_index(g);
	fleet_run(2 * STALLS_MS);
	CHECK(!status_has(STUCK));
	CHECK_INT(delete_table(), RESULT_IN_USE);
	g->damage = MSG_DAMAGE_LOST;
	fleet_run(3000);
	CHECK(status_has("the backfill of an index" OF_TABLE LOST_ROWS ", or delete the index or the table"));
	CHECK_INT(delete_table(), RESULT_OK);
	CHECK(!status_has(STUCK));
	fake_stop(&fleet.h);
}

TEST(a_backfill_into_a_partition_without_a_leader_is_reported_after_a_minute)
{
	add_index(start(3));
	fleet.group[3].leader = 0;
	fleet_run(STALLS_MS - 5000);
	CHECK(!status_has(STUCK));
	CHECK_INT(delete_table(), RESULT_IN_USE);
	fleet_run(10000);
	CHECK(status_has(STUCK ": partition 3 of index by-id of table table0 is waiting for a leader"));
	CHECK_INT(delete_table(), RESULT_OK);
	fake_stop(&fleet.h);
}

TEST(a_backup_is_reported_until_its_partition_has_a_leader_again)
{
	struct fleet_group *g = start(3);

	g->leader = 0;
	fleet_run(2 * STALLS_MS);
	CHECK(!status_has(STUCK));
	CHECK_INT(fleet_ask("job-begin", "table0", "{'Job':'backup/1','Holds':true}"), RESULT_OK);
	CHECK(status_has("a backup or an export" OF_TABLE "a leader"));
	g->leader = 1;
	fleet_run(3000);
	CHECK(!status_has(STUCK));
	fake_stop(&fleet.h);
}

TEST(a_restore_without_a_leader_is_reported)
{
	start(3)->leader = 0;
	state_table(fleet.h.a, BYTES_LIT("table0"))->t.restoring = true;
	fleet_run(STALLS_MS + 5000);
	CHECK(status_has("a restore or an import" OF_TABLE "a leader"));
	CHECK_INT(delete_table(), RESULT_OK);
	fake_stop(&fleet.h);
}

TEST(a_split_waits_for_a_member_that_is_down)
{
	struct fleet_group *g = start(6);

	fleet.holds_splits = true;
	CHECK_INT(fleet_ask("split", "table0", "{'Token':1}"), RESULT_OK);
	fleet_kill(g->member[0].replica);
	fleet_run(STALLS_MS + 10000);
	CHECK(status_has("a split" OF_TABLE "a replica whose node is down"));
	fake_stop(&fleet.h);
}

TEST(a_partition_with_lost_rows_is_split_only_on_request_and_that_is_reported)
{
	start(3)->damage = MSG_DAMAGE_LOST;
	fleet.holds_splits = true;
	fleet_set_sizes(fleet.h.a->options.split_bytes + 1);
	fleet_run(5000);
	CHECK(fleet.h.a->split_rows->pending == NULL && !status_has(STUCK));
	CHECK_INT(fleet_ask("split", "table0", "{'Token':1}"), RESULT_OK);
	CHECK(status_has("a split" OF_TABLE LOST_ROWS));
	fake_stop(&fleet.h);
}

/* An index can be deleted only when all groups have it, also those that a pending split may have made. */
TEST(a_split_that_has_met_lost_rows_does_not_keep_an_index_from_being_deleted)
{
	struct fleet_group *g = start(3);

	g->damage = MSG_DAMAGE_LOST;
	fleet.holds_splits = true;
	CHECK_INT(fleet_ask("split", "table0", "{'Token':1}"), RESULT_OK);
	add_index(g);
	CHECK(status_has("or delete the index or the table"));
	fake_stop(&fleet.h);
}

static void remove_node(uint32_t node)
{
	fleet.down[node] = true;
	core_peer_down(fleet.h.a, node, fleet.h.now);
	CHECK_INT(fleet_ask("node-remove-lost", fleet.h.nodes[node - 1].name, "{}"), RESULT_OK);
}

TEST(a_new_table_whose_nodes_are_gone_is_reported_and_can_be_deleted)
{
	const struct autoadmin_partition *p;

	fleet_start(9);
	fleet.rejects_creations = true;
	fleet_add_table(0, 1);
	fleet_run(2 * STALLS_MS);
	CHECK(!status_has(STUCK));
	CHECK_INT(delete_table(), RESULT_IN_USE);
	p = state_table(fleet.h.a, BYTES_LIT("table0"))->part;
	for (uint32_t i = 0; i < p->nmembers; i++)
		remove_node(p->member[i]);
	fleet_run(STALLS_MS + 5000);
	CHECK(status_has("the creation of a table" OF_TABLE "a leader"));
	CHECK_INT(delete_table(), RESULT_OK);
	fleet_run(2000);
	CHECK(!status_has(STUCK) && !status_has("table0") && fleet.h.a->state->creating == 0);
	fake_stop(&fleet.h);
}

CHECK_MAIN(X(a_new_table_whose_nodes_are_gone_is_reported_and_can_be_deleted)
           X(a_split_that_has_met_lost_rows_does_not_keep_an_index_from_being_deleted)
           X(a_backfill_over_lost_rows_is_reported_and_its_table_can_be_deleted)
           X(a_backfill_into_a_partition_without_a_leader_is_reported_after_a_minute)
           X(a_backup_is_reported_until_its_partition_has_a_leader_again) X(a_restore_without_a_leader_is_reported)
           X(a_split_waits_for_a_member_that_is_down)
           X(a_partition_with_lost_rows_is_split_only_on_request_and_that_is_reported))
