/* status_hosts: which lines of a dead host still count.  The cluster file has the hosts h1 and h10. */
#include <stdlib.h>

#include "base/mem.h"
#include "check.h"
#include "cmd/ddb-admin/status/status.h"

#define REPORT(nodes, rest) "{\"active\":true,\"nodes\":[{\"name\":\"b\",\"up\":true}" nodes "]" rest "}"
#define A_DOWN ",{\"name\":\"a\",\"up\":false}"
#define A_LOST ",\"lost_nodes\":[{\"addr\":\"tls:h1:1\"}]"

static void add(struct status *s, const char *name, const char *kind, const char *addr, bool up)
{
	MEM_PUSH(s->processes, s->processes_n, (struct status_process){ .name = mem_str(name), .kind = kind, .host = mem_str(addr), .up = up });
}

/* missed: the processes that still count as down. */
static void expect(const char *json, bool dead, const char *missed)
{
	struct status s = { 0 };
	struct buf names = { 0 };

	cluster_add_node(&s.cluster, 1, "a", "a", "tls:h1:1", 1);
	cluster_add_node(&s.cluster, 2, "b", "b", "tls:h10:1", 2);
	add(&s, "node-a", "node", "tls:h1:1", false);
	s.processes[0].node = &s.cluster.nodes[0];
	add(&s, "memds-1", "memds", "tls:h1:2", false);
	add(&s, "memds-2", "memds", "tls:h10:2", true);
	add(&s, "memds-3", "memds", "tls:h10:3", false);
	add(&s, "gac", "gac", "tls:h1:5", false);
	CHECK(cluster_state_parse(&s.state, bytes_str(json)));
	CHECK(status_hosts_is_dead(&s, "tls:h1:2") == dead);
	CHECK(!status_hosts_is_dead(&s, "tls:h10:2") && !status_hosts_is_dead(&s, "unix:/memds"));
	status_hosts_forget_removed(&s);
	CHECK_INT(s.processes_n + s.gone_n, 5);
	for (size_t i = 0; i < s.processes_n; i++) {
		if (!s.processes[i].up)
			buf_fmt(&names, "%s ", s.processes[i].name);
		free(s.processes[i].name);
		free(s.processes[i].host);
	}
	buf_u8(&names, 0);
	CHECK_STR((const char *)names.p, missed);
	for (size_t i = 0; i < s.gone_n; i++)
		free(s.gone[i]);
	free(s.gone);
	free(s.processes);
	buf_fini(&names);
	cluster_state_fini(&s.state);
	cluster_fini(&s.cluster);
}

TEST(a_host_counts_while_it_has_a_node)
{
	expect(REPORT(A_DOWN, ""), true, "node-a memds-1 memds-3 gac ");
	expect(REPORT(A_DOWN, A_LOST), true, "node-a memds-1 memds-3 gac ");
}

TEST(a_host_whose_node_was_drained_and_removed_keeps_its_other_roles)
{
	expect(REPORT("", ""), true, "memds-1 memds-3 gac ");
}

TEST(of_a_lost_host_only_the_last_process_of_a_kind_is_missed)
{
	expect(REPORT("", A_LOST), true, "memds-3 gac ");
}

TEST(a_standby_decides_nothing)
{
	expect("{\"active\":false" A_LOST "}", false, "node-a memds-1 memds-3 gac ");
}

CHECK_MAIN(X(a_host_counts_while_it_has_a_node) X(a_host_whose_node_was_drained_and_removed_keeps_its_other_roles)
           X(of_a_lost_host_only_the_last_process_of_a_kind_is_missed) X(a_standby_decides_nothing))
