/* growth, redundancy: the catalogue has node a as its only member, and the other nodes are empty. */
#include "cmd/ddb-autoadmin/balance/growth.h"

#include "cmd/ddb-autoadmin/balance/drain_check.h"
#include "cmd/ddb-autoadmin/nodes/nodes.h"
#include "data/catalogue.h"
#include "ddb-autoadmin/fake_host.h"
#include "proto/entry.h"

static struct fake_host host;
static struct {
	uint32_t members;                 /* nodes 1 to this one */
	bool joined[FAKE_NODES_MAX + 1];  /* by node */
	bool starved[FAKE_NODES_MAX + 1]; /* its snapshot does not arrive */
	uint64_t config_slot, applied;
	unsigned configs;
	struct entry asked; /* the last configuration */
} world;

static void answer_status(const struct fake_call *c)
{
	struct msg_group_state s = { .group = CATALOGUE_GROUP, .role = PX_STORAGE, .leader = 1,
		                     .config_slot = world.config_slot,
		                     .applied = world.starved[c->peer] ? 0 : world.applied, .leading = c->peer == 1 ? 2 : 0 };
	struct buf groups = { 0 }, members = { 0 };

	for (uint32_t i = 1; i <= world.members; i++)
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ i, PX_STORAGE }), MSG_VERSION);
	s.members = buf_view(&members);
	if (c->peer <= world.members || world.joined[c->peer])
		MSG_LIST_PUT(&groups, group_state, &s, MSG_VERSION);
	FAKE_ANSWER(&host, c, node_state, .incarnation = c->peer, .groups = buf_view(&groups));
	buf_fini(&groups);
	buf_fini(&members);
}

/* No configuration is ever chosen. */
static void answer(const struct fake_call *c)
{
	struct msg_group_create create;
	struct msg_group_config config;
	struct item_build lease;

	item_build_init(&lease);
	item_build_item(&lease);
	item_build_name(&lease, BYTES_LIT("epoch")), item_build_u64(&lease, 1);
	item_build_close(&lease);
	if (c->type == MSG_group_create && msg_get_group_create(c->body, &create, MSG_VERSION))
		world.joined[c->peer] |= create.group == CATALOGUE_GROUP;
	if (c->type == MSG_group_leave)
		world.joined[c->peer] = false;
	if (c->type == MSG_group_config) {
		CHECK(msg_get_group_config(c->body, &config, MSG_VERSION) && entry_get(config.config, &world.asked));
		world.configs++;
	}
	if (c->type == MSG_write)
		FAKE_ANSWER(&host, c, written, .attributes = item_build_view(&lease));
	else if (c->type == MSG_scan)
		FAKE_ANSWER(&host, c, page, .result = RESULT_OK);
	else if (c->type == MSG_node_status)
		answer_status(c);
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

static void start(const char *zones, uint32_t members)
{
	memset(&world, 0, sizeof world);
	world.members = members;
	world.config_slot = 1;
	world.applied = 5;
	fake_start(&host, zones);
}

static void request(const char *verb)
{
	struct buf b = { 0 };

	msg_put_admin(&b, &(struct msg_admin){ .verb = bytes_str(verb) }, MSG_VERSION);
	core_request(host.a, &(struct core_client){ .conn = 1 }, 1, MSG_admin, buf_view(&b), host.now);
	buf_fini(&b);
}

static bool status_has(const char *text)
{
	request("status");
	return memmem(host.body.p, host.body.n, text, strlen(text)) != NULL;
}

/* The first request raises the format level. */
static const struct autoadmin_table *create_ledger(void)
{
	for (int i = 0; i < 2; i++) {
		request("ledger");
		run_for(1500);
	}
	return host.a->state->tables;
}

TEST(two_zones_leave_everything_on_the_first)
{
	const struct autoadmin_table *t;

	start("ABB", 1);
	run_for(5000);
	CHECK(!world.joined[2] && !world.joined[3] && world.configs == 0);
	CHECK(status_has("the nodes are in two zones") && !status_has("\"troubles\""));
	t = create_ledger();
	for (size_t i = 0; i < t->nparts; i++)
		CHECK(t->part[i].nmembers == 1 && t->part[i].member[0] == 1);
	fake_stop(&host);
}

TEST(both_new_members_come_at_once_when_both_have_their_rows)
{
	start("ABCB", 1);
	world.starved[3] = true;
	run_for(5000);
	CHECK(world.joined[2] && world.joined[3] && !world.joined[4]);
	CHECK_INT(world.configs, 0);
	CHECK(status_has("1 of 1 partitions have fewer than three replicas; the others are being copied"));
	world.starved[3] = false;
	run_for(500);
	CHECK_INT(world.configs, 1);
	CHECK_INT(world.asked.nmembers, 3);
	world.members = 3;
	run_for(2000);
	CHECK_INT(world.configs, 1);
	CHECK(status_has("\"replicas\":3,\"partitions\":1,\"short\":0}") && !status_has("\"troubles\""));
	fake_stop(&host);
}

static void reconnect(uint32_t node, unsigned version)
{
	core_peer_down(host.a, node, host.now);
	core_peer_up(host.a, node, node, version, host.now);
}

TEST(a_group_does_not_grow_onto_a_node_of_level_6)
{
	start("ABC", 1);
	reconnect(3, 6);
	run_for(5000);
	CHECK(!world.joined[2] && !world.joined[3] && world.configs == 0);
	reconnect(3, 7);
	run_for(5000);
	CHECK(world.joined[2] && world.joined[3] && world.configs > 0);
	fake_stop(&host);
}

TEST(the_next_autoadmin_keeps_the_joiners_that_it_finds)
{
	start("ABCB", 1);
	world.joined[4] = true;
	run_for(3000);
	CHECK(!world.joined[2] && world.configs > 0);
	CHECK(world.asked.member[1].replica == 4 || world.asked.member[2].replica == 4);
	fake_stop(&host);
}

TEST(a_group_stays_at_one_member_while_a_joiner_is_down)
{
	start("ABC", 1);
	world.starved[3] = true;
	run_for(3000);
	core_peer_down(host.a, 3, host.now);
	run_for(5000);
	CHECK(!world.joined[2] && world.configs == 0);
	CHECK(status_has("when each of three zones has a node that is up"));
	world.starved[3] = false;
	core_peer_up(host.a, 3, 3, MSG_VERSION, host.now);
	run_for(3000);
	CHECK_INT(world.asked.nmembers, 3);
	fake_stop(&host);
}

TEST(a_group_of_two_gets_its_third_member_in_the_third_zone)
{
	start("ABAC", 2);
	run_for(3000);
	CHECK_INT(world.asked.nmembers, 3);
	CHECK_INT(world.asked.member[2].replica, 4);
	fake_stop(&host);
}

TEST(a_node_that_is_down_is_a_member_of_a_new_table_but_not_its_leader)
{
	const struct autoadmin_table *t;

	start("ABCD", 3);
	core_peer_down(host.a, 3, host.now);
	core_peer_down(host.a, 4, host.now);
	run_for(6000);
	t = create_ledger();
	for (size_t i = 0; i < t->nparts; i++) {
		const uint32_t *m = t->part[i].member;

		CHECK(t->part[i].nmembers == 3 && m[0] <= 2 && (m[1] <= 2) != (m[2] <= 2));
	}
	fake_stop(&host);
}

TEST(no_table_is_created_without_a_quorum_of_zones)
{
	start("ABC", 3);
	core_peer_down(host.a, 2, host.now);
	core_peer_down(host.a, 3, host.now);
	run_for(6000);
	CHECK(create_ledger() == NULL);
	CHECK_STR(host.why, "too few zones have a node that is up");
	fake_stop(&host);
}

TEST(a_drain_says_what_it_waits_for)
{
	struct autoadmin_node *c;

	start("ABCC", 3);
	run_for(1000);
	c = nodes_find(host.a, 3);
	c->wanted = NODE_DRAINING;
	CHECK(drain_check_obstacle(host.a, c) == NULL && !status_has("stalled_drains"));
	core_peer_down(host.a, 2, host.now);
	CHECK(status_has("a replica on a node that is down or was removed"));
	core_peer_down(host.a, 4, host.now);
	CHECK(status_has("no node that is up can take its replicas"));
	core_peer_down(host.a, 3, host.now);
	CHECK(status_has("it is down, so it cannot give up its replicas"));
	fake_stop(&host);
}

/* The group has its first members.  Two have reported many entries, and node c none. */
static void start_with_a_late_report(void)
{
	start("ABC", 3);
	world.config_slot = 0;
	world.starved[3] = true;
	run_for(5000);
	world.applied = 100;
	run_for(1500);
}

TEST(a_late_report_of_a_new_group_is_no_trouble)
{
	start_with_a_late_report();
	CHECK(status_has("\"short\":0}") && !status_has("\"troubles\""));
	world.starved[3] = false;
	run_for(5000);
	CHECK(status_has("\"short\":0}") && !status_has("\"troubles\""));
	fake_stop(&host);
}

TEST(a_first_member_that_stays_empty_is_a_trouble)
{
	start_with_a_late_report();
	run_for(5000);
	CHECK(status_has("1 of 1 partitions have fewer than three replicas"));
	fake_stop(&host);
}

TEST(a_later_member_without_rows_is_a_trouble_at_once)
{
	start("ABC", 3);
	world.starved[3] = true;
	run_for(1000);
	CHECK(status_has("1 of 1 partitions have fewer than three replicas"));
	fake_stop(&host);
}

TEST(only_a_status_from_well_after_a_split_shows_that_a_replica_is_missing)
{
	struct autoadmin_partition *p;

	start_with_a_late_report();
	p = &host.a->state->catalogue;
	p->parent = 7;
	p->split_at = host.now;
	fake_pass(&host, 3100);
	CHECK(status_has("\"short\":0}"));
	run_for(1500);
	CHECK(status_has("1 of 1 partitions have fewer than three replicas"));
	fake_stop(&host);
}

CHECK_MAIN(X(two_zones_leave_everything_on_the_first)
           X(both_new_members_come_at_once_when_both_have_their_rows)
           X(a_group_does_not_grow_onto_a_node_of_level_6)
           X(the_next_autoadmin_keeps_the_joiners_that_it_finds)
           X(a_group_stays_at_one_member_while_a_joiner_is_down)
           X(a_group_of_two_gets_its_third_member_in_the_third_zone)
           X(a_node_that_is_down_is_a_member_of_a_new_table_but_not_its_leader)
           X(no_table_is_created_without_a_quorum_of_zones)
           X(a_drain_says_what_it_waits_for)
           X(a_late_report_of_a_new_group_is_no_trouble)
           X(a_first_member_that_stays_empty_is_a_trouble)
           X(a_later_member_without_rows_is_a_trouble_at_once)
           X(only_a_status_from_well_after_a_split_shows_that_a_replica_is_missing))
