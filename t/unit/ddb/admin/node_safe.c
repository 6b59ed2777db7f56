/* node_safe: which nodes may stop. */
#include "cmd/ddb/admin/node_safe.h"

#include "check.h"

#define REPLICA(node, up, committed) "{\"node\":\"" node "\",\"up\":" up ",\"role\":\"follower\",\"committed\":" committed "}"
#define REPORT(replicas) "{\"nodes\":[{\"name\":\"a\"}],\"tables\":[{\"name\":\"a\",\"partitions\":[{\"group\":2,\"replicas\":[" replicas "]}]}]}"

static const char *ask(const char *report, const char *node)
{
	static char out[128];
	struct buf why = { 0 };
	struct cluster_state s = { 0 };
	unsigned n;

	CHECK(cluster_state_parse(&s, bytes_str(report)));
	n = node_safe(&s, node, &why);
	cluster_state_fini(&s);
	snprintf(out, sizeof out, "%u %.*s", n, (int)why.n, (const char *)why.p);
	buf_fini(&why);
	return out;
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
	CHECK_STR(ask(REPORT(REPLICA("a", "true", "1") "," REPLICA("b", "false", "1") "," REPLICA("c", "false", "1")), "a"), "1 several nodes are down or behind");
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

CHECK_MAIN(X(the_only_complete_replica_may_not_stop)
           X(a_node_may_stop_while_the_others_are_a_quorum) X(a_replica_that_is_no_member_yet_does_not_count))
