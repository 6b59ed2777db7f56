/* report: its pages, and the partitions without a leader. */
#include "ddb-autoadmin/fake_fleet.h"

#include "admin/cluster_state.h"
#include "json/json_member.h"
#include "proto/admin.h"

#define TABLES 10
#define PARTS 4

static struct cluster_state told;

static void ask(struct admin_request r)
{
	struct buf b = { 0 };

	admin_put(&b, &r);
	core_request(fleet.h.a, &(struct core_client){ .conn = 1 }, 1, MSG_admin, buf_view(&b), fleet.h.now);
	CHECK_INT(fleet.h.result, RESULT_OK);
	CHECK(cluster_state_parse(&told, buf_view(&fleet.h.body)));
	buf_fini(&b);
}

static void begin(uint32_t nodes, unsigned parts)
{
	fleet_start(nodes);
	for (unsigned i = 0; i < TABLES; i++)
		fleet_add_table(i, parts);
	fleet_run(2000);
}

static void end(void)
{
	cluster_state_fini(&told);
	fake_stop(&fleet.h);
}

TEST(a_report_has_all_tables_or_none)
{
	begin(3, PARTS);
	ask(admin_status());
	CHECK(!fleet.h.more && told.partitions_n == 1 + TABLES * PARTS);
	ask(admin_limited(admin_status(), TABLES * PARTS));
	CHECK(!fleet.h.more && told.tables_n == TABLES);
	ask(admin_limited(admin_status(), 3 * PARTS));
	CHECK(fleet.h.more && told.tables_n == 0 && told.nodes_n == 3);
	ask(admin_limited(admin_status(), TABLES * PARTS - 1));
	CHECK(fleet.h.more && told.tables_n == 0);
	ask(admin_limited(admin_status_tables(&(struct msg_tables_after){ 0 }), 1));
	CHECK(fleet.h.more && told.tables_n == 1);
	end();
}

TEST(the_pages_have_each_table_once_although_earlier_ones_are_deleted)
{
	struct msg_tables_after after = { 0 };
	struct buf names = { 0 };

	begin(3, PARTS);
	for (bool more = true; more && names.n < 100;) {
		ask(admin_limited(admin_status_tables(&after), 3 * PARTS));
		more = fleet.h.more;
		CHECK(bytes_u64(json_member_find(buf_view(&told.json), BYTES_LIT("last")), UINT64_MAX, &after.id));
		for (size_t i = 0; i < told.tables_n; i++)
			buf_str(&names, told.tables[i] + strlen("table"));
		buf_str(&names, "/");
		state_remove_table(fleet.h.a, state_table(fleet.h.a, bytes_str(told.tables[told.tables_n - 1])));
	}
	CHECK(bytes_is(buf_view(&names), "012/345/678/9/"));
	buf_fini(&names);
	end();
}

TEST(partitions_without_a_leader_are_a_trouble_from_the_first_report_on)
{
	begin(3, PARTS);
	fleet.group[2].leader = fleet.group[3].leader = 0;
	fleet_run(1100);
	ask(admin_report());
	CHECK_INT(told.leaderless, 2);
	CHECK(told.troubles_n == 1 && strstr(told.troubles[0].text, "2 partitions have no leader") != NULL);
	fleet.group[2].leader = fleet.group[3].leader = 1;
	fleet_run(CORE_TICK_MS);
	ask(admin_report());
	CHECK_INT(told.leaderless + told.troubles_n, 0);
	end();
}

TEST(a_node_that_has_restarted_leads_nothing_until_it_has_reported)
{
	uint64_t led;

	begin(3, PARTS);
	ask(admin_report());
	led = told.nodes[1].leaders;
	core_peer_down(fleet.h.a, 2, fleet.h.now);
	core_peer_up(fleet.h.a, 2, 2, MSG_VERSION, fleet.h.now);
	ask(admin_report());
	CHECK(led > 0 && told.leaderless == led);
	end();
}

TEST(groups_without_a_leader_are_asked_about_in_turns)
{
	size_t before;

	begin(4, 64);
	for (uint64_t id = 2; id < fleet.groups; id++)
		fleet.group[id].leader = 0;
	before = fleet.h.sent;
	fleet_run(3000);
	CHECK(fleet.h.sent - before < 2 * fleet.groups);
	fleet_run(12000);
	for (const struct autoadmin_table *t = fleet.h.a->state->tables; t != NULL; t = t->hh.next)
		for (size_t i = 0; i < t->nparts; i++)
			CHECK(t->part[i].move_at > 0);
	end();
}

static void stand_still_while_asking(void)
{
	fake_pass(&fleet.h, 1100);
	core_tick(fleet.h.a, fleet.h.now);
	fake_pass(&fleet.h, 2000);
	while (fake_call_of(&fleet.h, MSG_node_status) != NULL)
		fake_end_call(&fleet.h, fake_call_of(&fleet.h, MSG_node_status), CORE_LOST, 0, BYTES_NONE);
	fleet_run(0);
	ask(admin_report());
}

TEST(an_autoadmin_that_stood_still_asks_again_before_it_calls_a_node_down)
{
	begin(3, PARTS);
	stand_still_while_asking();
	CHECK(told.nodes[0].up && told.leaderless == 0);
	stand_still_while_asking();
	CHECK(!told.nodes[0].up && told.leaderless == TABLES * PARTS);
	end();
}

CHECK_MAIN(X(an_autoadmin_that_stood_still_asks_again_before_it_calls_a_node_down)
	   X(a_report_has_all_tables_or_none)
	   X(the_pages_have_each_table_once_although_earlier_ones_are_deleted)
	   X(partitions_without_a_leader_are_a_trouble_from_the_first_report_on)
	   X(a_node_that_has_restarted_leads_nothing_until_it_has_reported)
	   X(groups_without_a_leader_are_asked_about_in_turns))
