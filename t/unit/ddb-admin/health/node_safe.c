/* node_safe: which nodes may stop. */
#include "cmd/ddb-admin/health/node_safe.h"

#include "check.h"

#define REPLICA(node, up, committed) "{\"node\":\"" node "\",\"up\":" up ",\"role\":\"follower\",\"committed\":" committed "}"
#define REPORT(replicas) "{\"nodes\":[{\"name\":\"a\"}],\"tables\":[{\"name\":\"a\",\"partitions\":[{\"group\":2,\"replicas\":[" replicas "]}]}]}"

static const char *ask_with(const char *report, struct node_safe_seen seen, const char *node)
{
	static char out[128];
	struct buf why = { 0 };
	struct cluster_state s = { 0 };
	unsigned n;

	CHECK(cluster_state_parse(&s, bytes_str(report)));
	n = node_safe(&s, &seen, (struct node_safe_set){ &node, 1 }, &why);
	cluster_state_fini(&s);
	snprintf(out, sizeof out, "%u %.*s", n, (int)why.n, (const char *)why.p);
	buf_fini(&why);
	return out;
}

static const char *ask(const char *report, const char *node)
{
	return ask_with(report, (struct node_safe_seen){ 0 }, node);
}

TEST(a_node_may_stop_while_the_others_are_a_quorum)
{
	const char *whole = REPORT(REPLICA("a", "true", "20000") "," REPLICA("b", "true", "20000") "," REPLICA("c", "true", "19990"));
	const char *down = REPORT(REPLICA("a", "true", "20000") "," REPLICA("b", "false", "20000") "," REPLICA("c", "true", "20000"));
	const char *behind = REPORT(REPLICA("a", "true", "20000") "," REPLICA("b", "true", "20000") "," REPLICA("c", "true", "5"));

	CHECK_STR(ask(whole, "a"), "0 ");
	CHECK_STR(ask(down, "a"), "1 b is down or behind");
	CHECK_STR(ask(down, "b"), "0 ");
	CHECK_STR(ask(down, "d"), "0 ");
	CHECK_STR(ask(behind, "a"), "1 c is down or behind");
	CHECK_STR(ask(REPORT(REPLICA("a", "true", "1") "," REPLICA("b", "false", "1") "," REPLICA("c", "false", "1")), "a"),
	          "1 several nodes are down or behind, including b and c");
	CHECK_STR(ask(REPORT(REPLICA("a", "true", "1")), "a"), "1 there are too few other replicas");
}

#define JOINER(node) "{\"node\":\"" node "\",\"up\":true,\"committed\":1,\"voting\":false}"

TEST(a_replica_that_is_no_member_yet_does_not_count)
{
	const char *growing = "{\"catalogue\":{\"members\":1,\"replicas\":[" REPLICA("a", "true", "1") "," JOINER("b") "," JOINER("c") "]}}";

	CHECK_STR(ask(growing, "a"), "1 there are too few other replicas");
	CHECK_STR(ask(growing, "b"), "0 ");
}

#define COPIER(node) "{\"node\":\"" node "\",\"up\":true,\"committed\":1,\"lacks\":\"change log\"}"

TEST(the_only_complete_replica_may_not_stop)
{
	const char *one = REPORT(REPLICA("a", "true", "1") "," COPIER("b") "," COPIER("c"));

	CHECK_STR(ask(one, "a"), "1 no other replica is complete yet; c lacks the change log");
	CHECK_STR(ask(one, "b"), "0 ");
	CHECK_STR(ask(REPORT(REPLICA("a", "true", "1") "," REPLICA("b", "true", "1") "," COPIER("c")), "a"), "0 ");
}

#define UP(node) REPLICA(node, "true", "1")
#define LEADER(node) "{\"node\":\"" node "\",\"up\":true,\"role\":\"leader\",\"committed\":1}"
#define CATALOGUE(replicas, rest) "{\"catalogue\":{\"replicas\":[" replicas "]}" rest "}"
#define LED_BY_A CATALOGUE(LEADER("a") "," UP("b") "," UP("c"), "")
#define LINKS(...) (struct node_safe_seen){ .links = (struct node_safe_link[]){ __VA_ARGS__ }, \
	.links_n = sizeof((struct node_safe_link[]){ __VA_ARGS__ }) / sizeof(struct node_safe_link) }

TEST(the_nodes_of_a_host_are_judged_together)
{
	const char *report = CATALOGUE(LEADER("a") "," UP("b") "," UP("c"), "");
	struct node_safe_seen seen = LINKS({ "a", "b", "c.2" });
	struct cluster_state s = { 0 };
	struct buf why = { 0 };

	CHECK_STR(ask_with(report, seen, "c"), "0 ");
	CHECK_STR(ask_with(report, seen, "c.2"), "0 ");
	CHECK(cluster_state_parse(&s, bytes_str(report)));
	CHECK(node_safe(&s, &seen, (struct node_safe_set){ (const char *[]){ "c", "c.2" }, 2 }, &why) == 1);
	CHECK(bytes_is(buf_view(&why), "a reaches b only through c.2"));
	cluster_state_fini(&s);
	buf_fini(&why);
}

TEST(a_member_that_hangs_or_whose_disk_hangs_does_not_count)
{
	const char *disk = CATALOGUE(LEADER("a") "," UP("b") "," UP("c"), ",\"troubles\":[{\"kind\":\"disk\",\"source\":\"c\"}]");
	struct node_safe_seen mute = { .mute = (const char *[]){ "b" }, .mute_n = 1 };

	CHECK_STR(ask_with(LED_BY_A, mute, "a"), "1 b is down or behind");
	CHECK_STR(ask_with(LED_BY_A, mute, "b"), "0 ");
	CHECK_STR(ask(disk, "a"), "1 the disk of c hangs");
	CHECK_STR(ask(disk, "c"), "0 ");
}

TEST(the_members_that_stay_must_reach_each_other_without_the_node)
{
	CHECK_STR(ask_with(LED_BY_A, LINKS({ "b", "c", "a" }), "a"), "1 b reaches c only through a");
	CHECK_STR(ask_with(LED_BY_A, LINKS({ "c", "b", NULL }), "a"), "1 c does not reach b");
	CHECK_STR(ask_with(LED_BY_A, LINKS({ "b", "c", "d" }, { "c", "b", "a" }), "a"), "1 c reaches b only through a");
	CHECK_STR(ask_with(LED_BY_A, LINKS({ "b", "c", "d" }, { "c", "b", "d" }), "a"), "0 ");
	CHECK_STR(ask_with(LED_BY_A, LINKS({ "b", "c", "a" }), "b"), "0 ");
	CHECK_STR(ask_with(LED_BY_A, LINKS({ "b", "c", NULL }), "c"), "0 ");
	CHECK_STR(ask_with(LED_BY_A, LINKS({ "b", "d", "a" }), "a"), "0 ");
}

TEST(a_member_that_is_cut_off_from_its_leader_does_not_count)
{
	CHECK_STR(ask_with(LED_BY_A, LINKS({ "a", "c", NULL }), "a"), "1 a does not reach c");
	CHECK_STR(ask_with(LED_BY_A, LINKS({ "a", "c", NULL }), "b"), "1 a does not reach c");
	CHECK_STR(ask_with(LED_BY_A, LINKS({ "a", "c", "b" }), "a"), "0 ");
}

TEST(a_node_without_replicas_may_be_needed_as_a_carrier)
{
	const char *thin = CATALOGUE(LEADER("a") "," UP("b") "," REPLICA("c", "false", "1"), "");

	CHECK_STR(ask_with(thin, LINKS({ "a", "b", "d" }), "d"), "1 a reaches b only through d");
	CHECK_STR(ask_with(thin, LINKS({ "a", "b", NULL }), "d"), "0 ");
	CHECK_STR(ask_with(LED_BY_A, LINKS({ "a", "b", "d" }), "d"), "0 ");
}

#define WITH(node, fields) "{\"node\":\"" node "\",\"up\":true,\"committed\":700," fields "}"
#define PLAIN(node) WITH(node, "\"applied\":700")

TEST(a_member_whose_disk_is_full_does_not_count)
{
	const char *paused = REPORT(PLAIN("a") "," PLAIN("b") "," WITH("c", "\"accepts\":1"));
	const char *unaware = REPORT(PLAIN("a") "," PLAIN("b") "," PLAIN("c"));
	struct node_safe_seen one = { .full = (const char *[]){ "c" }, .full_n = 1 };
	struct node_safe_seen all = { .full = (const char *[]){ "a", "b", "c" }, .full_n = 3 };

	CHECK_STR(ask(paused, "b"), "1 the disk of c is full");
	CHECK_STR(ask(paused, "c"), "0 ");
	CHECK_STR(ask_with(unaware, one, "b"), "1 the disk of c is full");
	CHECK_STR(ask_with(unaware, all, "b"), "0 ");
}

TEST(a_member_that_needs_a_snapshot_does_not_count)
{
	const char *trimmed = REPORT(WITH("a", "\"log_begins\":695") "," WITH("b", "\"log_begins\":695") "," REPLICA("c", "true", "690"));

	CHECK_STR(ask(trimmed, "b"), "1 c is down or behind");
	CHECK_STR(ask(trimmed, "c"), "0 ");
}

#define NEW_MEMBER(node) WITH(node, "\"lacks\":\"change log\"")

TEST(a_former_member_may_not_stop_while_no_member_is_complete)
{
	const char *report = REPORT(NEW_MEMBER("a") "," NEW_MEMBER("b") "," NEW_MEMBER("c") "," WITH("d", "\"voting\":false"));

	CHECK_STR(ask(report, "d"), "1 no other replica is complete yet; c lacks the change log");
}

#define LOST(node) WITH(node, "\"applied\":700,\"lacks\":\"rows\",\"lack_bits\":32")
#define LOST_AND_COPYING(node) WITH(node, "\"applied\":700,\"lacks\":\"rows\",\"lack_bits\":40")

TEST(lost_rows_do_not_hide_that_only_one_replica_has_the_change_log)
{
	const char *report = REPORT(LOST("a") "," LOST_AND_COPYING("b") "," LOST_AND_COPYING("c"));

	CHECK_STR(ask(report, "a"), "1 no other replica is complete yet; c lacks the change log");
	CHECK_STR(ask(report, "b"), "0 ");
	CHECK_STR(ask(REPORT(LOST("a") "," LOST("b") "," LOST("c")), "a"), "0 ");
}

#define NAMED(node, applied, lacks) WITH(node, "\"applied\":" applied ",\"lacks\":\"" lacks "\"")

TEST(an_earlier_autoadmin_only_names_what_a_replica_lacks)
{
	CHECK_STR(ask(REPORT(PLAIN("a") "," NAMED("b", "0", "rows") "," NAMED("c", "650", "rows")), "a"),
	          "1 no other replica is complete yet; c lacks the rows");
	CHECK_STR(ask(REPORT(PLAIN("a") "," NAMED("b", "700", "unarchived log") "," NAMED("c", "700", "change log")), "a"),
	          "1 no other replica is complete yet; b lacks the unarchived log");
	CHECK_STR(ask(REPORT(PLAIN("a") "," PLAIN("b") "," NAMED("c", "700", "change log")), "a"), "0 ");
}

CHECK_MAIN(X(lost_rows_do_not_hide_that_only_one_replica_has_the_change_log)
           X(an_earlier_autoadmin_only_names_what_a_replica_lacks)
           X(a_member_whose_disk_is_full_does_not_count) X(a_member_that_needs_a_snapshot_does_not_count)
           X(a_former_member_may_not_stop_while_no_member_is_complete)
           X(a_member_that_hangs_or_whose_disk_hangs_does_not_count) X(the_members_that_stay_must_reach_each_other_without_the_node)
           X(a_member_that_is_cut_off_from_its_leader_does_not_count) X(a_node_without_replicas_may_be_needed_as_a_carrier)
           X(the_only_complete_replica_may_not_stop) X(the_nodes_of_a_host_are_judged_together)
           X(a_node_may_stop_while_the_others_are_a_quorum) X(a_replica_that_is_no_member_yet_does_not_count))
