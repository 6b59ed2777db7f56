/* readiness: is node c ready?  The catalogue is the only group, and node a leads it. */
#include "cmd/ddb-autoadmin/balance/readiness.h"

#include "cmd/ddb-autoadmin/balance/standings.h"
#include "cmd/ddb-autoadmin/catalogue/state.h"
#include "cmd/ddb-autoadmin/nodes/nodes.h"
#include "cmd/ddb-autoadmin/nodes/replicas.h"
#include "data/catalogue.h"
#include "ddb-autoadmin/fake_host.h"

#define C 3
#define D 4
#define RETIRED 9
#define SLOT 1000000

static struct fake_host host;

/* third: the third member in the configuration of that slot */
static void report(uint32_t node, uint64_t slot, struct msg_member third, uint64_t config_slot, bool leads)
{
	struct msg_group_state s = { .group = CATALOGUE_GROUP, .role = PX_STORAGE, .leader = 1, .leading = leads ? 2 : 0,
		                     .committed = slot, .applied = slot, .config_slot = config_slot };
	struct buf members = { 0 }, groups = { 0 };

	for (uint32_t i = 1; i <= 2; i++)
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ i, PX_STORAGE }), MSG_VERSION);
	MSG_LIST_PUT(&members, member, &third, MSG_VERSION);
	s.members = buf_view(&members);
	MSG_LIST_PUT(&groups, group_state, &s, MSG_VERSION);
	replicas_reported(nodes_find(host.a, node), buf_view(&groups));
	buf_fini(&members);
	buf_fini(&groups);
}

static void start(struct msg_member third, bool has_leader)
{
	fake_start(&host, "ABCC");
	fake_activate(&host, 1);
	host.a->state->catalogue.group = CATALOGUE_GROUP;
	for (uint32_t i = 1; i <= D; i++)
		nodes_find(host.a, i)->known = true;
	report(1, SLOT, third, 5, has_leader);
	report(2, SLOT, third, 5, false);
}

static const char *verdict(const char *name, uint8_t was_ready)
{
	readiness_request(host.a, 1, 1, &(struct msg_admin){ .name = bytes_str(name) }, &(struct msg_node_ready){ was_ready });
	CHECK(host.result == RESULT_OK || host.result == RESULT_CONFLICT);
	return host.result == RESULT_OK ? "ready" : host.why;
}

static const struct msg_member c = { C, PX_STORAGE };

static bool is_complete(void)
{
	standings_complete_request(host.a, 1, 1, &(struct msg_admin){ 0 });
	return host.result == RESULT_OK;
}

TEST(an_old_store_may_go_only_if_a_serving_majority_has_the_rows)
{
	const struct msg_member retired = { RETIRED, PX_STORAGE };

	start(retired, false);
	CHECK(!is_complete());
	report(1, SLOT, retired, 5, true);
	CHECK(is_complete());
	report(2, 0, retired, 5, false);
	CHECK(!is_complete());
	report(2, SLOT, retired, 5, false);
	nodes_find(host.a, 2)->silent = true;
	CHECK(!is_complete());
	fake_stop(&host);
}

TEST(a_node_is_ready_when_it_has_caught_up_and_stays_so_while_it_lags)
{
	start(c, true);
	CHECK_STR(verdict("c", 0), "has not caught up in 1 partition");
	report(C, SLOT / 2, c, 5, false);
	CHECK_STR(verdict("c", 0), "has not caught up in 1 partition");
	CHECK_STR(verdict("c", 1), "ready");
	report(C, SLOT - 100, c, 5, false);
	CHECK_STR(verdict("c", 0), "ready");
	CHECK_STR(verdict("d", 0), "ready");
	CHECK_STR(verdict("e", 0), "has not joined the cluster yet");
	fake_stop(&host);
}

TEST(a_node_that_is_away_or_whose_disk_hangs_is_not_ready_unless_it_is_drained)
{
	start(c, true);
	report(C, SLOT, c, 5, false);
	nodes_find(host.a, C)->sick = true;
	CHECK_STR(verdict("c", 1), "has a disk that hangs");
	nodes_find(host.a, C)->silent = nodes_find(host.a, D)->silent = true;
	CHECK_STR(verdict("d", 1), "does not answer");
	nodes_find(host.a, C)->wanted = nodes_find(host.a, D)->wanted = NODE_DRAINING;
	CHECK_STR(verdict("c", 1), "does not answer");
	CHECK_STR(verdict("d", 0), "ready");
	fake_stop(&host);
}

TEST(a_node_with_a_new_disk_is_not_ready_while_groups_name_the_old_one)
{
	start((struct msg_member){ RETIRED, PX_STORAGE }, true);
	CHECK_STR(verdict("c", 0), "has not caught up in 1 partition");
	fake_stop(&host);
}

TEST(a_node_is_not_ready_while_a_log_replica_stands_in_for_it)
{
	start((struct msg_member){ D, PX_LOG }, true);
	report(C, SLOT / 2, c, 0, false);
	CHECK_STR(verdict("c", 0), "has not caught up in 1 partition");
	fake_stop(&host);
}

TEST(a_group_without_a_leader_keeps_no_node_from_being_ready)
{
	start(c, false);
	CHECK_STR(verdict("c", 0), "ready");
	fake_stop(&host);
}

CHECK_MAIN(X(an_old_store_may_go_only_if_a_serving_majority_has_the_rows)
           X(a_node_is_ready_when_it_has_caught_up_and_stays_so_while_it_lags)
	X(a_node_that_is_away_or_whose_disk_hangs_is_not_ready_unless_it_is_drained)
	X(a_node_with_a_new_disk_is_not_ready_while_groups_name_the_old_one) X(a_node_is_not_ready_while_a_log_replica_stands_in_for_it)
	X(a_group_without_a_leader_keeps_no_node_from_being_ready))
