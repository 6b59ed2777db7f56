/* status_verdict: the first line of `ddb status`. */
#include "check.h"
#include "cmd/ddb-admin/status/status.h"

#define NODE(up) "{\"active\":true,\"nodes\":[{\"name\":\"a\",\"up\":" up "}]}"

static char home[] = "/h", node[] = "node-a", router[] = "router", damaged[] = "data is damaged";

/* A cluster of two processes, of which the first `down` do not answer.  json: from autoadmin, or "". */
static void expect(size_t down, size_t troubles, const char *json, const char *line)
{
	struct cluster_node a = { .name = node + strlen("node-") };
	struct status_process processes[] = { { .name = node, .node = &a, .up = down < 1 },
		                              { .name = router, .up = down < 2 } };
	struct status s = { .home = home, .processes = processes, .processes_n = 2, .up = 2 - down };
	struct buf out = { 0 };

	s.local.scrub_trouble = troubles > 0 ? damaged : NULL;
	if (!cluster_state_parse(&s.state, bytes_str(json)))
		buf_str(&s.why, "no answer");
	checks_run(&s);
	status_verdict(&s, &out);
	buf_u8(&out, 0);
	CHECK_STR((const char *)out.p, line);
	CHECK(status_verdict_is_healthy(&s) == (line[0] == 'h'));
	cluster_state_fini(&s.state);
	checks_fini(&s);
	buf_fini(&s.why);
	buf_fini(&out);
}

TEST(a_cluster_without_problems_is_healthy)
{
	expect(0, 0, NODE("true"), "healthy: all 2 processes answer, no problems");
}

TEST(each_kind_of_problem_is_named)
{
	expect(1, 0, NODE("false"), "problem: node-a is down; the reason is in /h/log, or on the terminal of `ddb up`");
	expect(0, 1, NODE("true"), "problem: data is damaged");
	expect(0, 0, NODE("false"), "problem: autoadmin does not hear from node a; see `ddb events`");
	expect(0, 0, "", "problem: no answer; see the log of ddb-autoadmin");
}

TEST(of_several_problems_a_process_comes_first)
{
	expect(2, 1, NODE("false"),
	       "problem: node-a is down; the reason is in /h/log, or on the terminal of `ddb up` "
	       "(and 2 more, listed at the end)");
}

CHECK_MAIN(X(a_cluster_without_problems_is_healthy) X(each_kind_of_problem_is_named)
                   X(of_several_problems_a_process_comes_first))
