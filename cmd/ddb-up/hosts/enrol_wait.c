#include <inttypes.h>

#include "admin/cluster_state.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "cli/meter_line.h"
#include "home/host_cert.h"
#include "hosts/enrol.h"
#include "join/join_list.h"
#include "json/json_fields.h"
#include "json/json_member.h"

#define REACHED_MS 15000 /* for autoadmin to connect to the next node of this host */
#define DOWN_MS 3000     /* a host that joins at the same time is up by then */

struct redundancy {
	uint64_t replicas; /* the fewest that any partition has on nodes that are up */
	uint64_t partitions, lacking;
};

static struct redundancy read_redundancy(const struct cluster_state *s)
{
	struct redundancy x = { 0 };
	const struct json_field m[] = { { "replicas", .number = &x.replicas },
		                        { "partitions", .number = &x.partitions },
		                        { "short", .number = &x.lacking } };

	json_fields_parse(json_member_find(buf_view(&s->json), BYTES_LIT("redundancy")), m, ARRAY_LEN(m));
	return x;
}

static const char *find_down(const struct cluster_state *s)
{
	for (size_t i = 0; i < s->nodes_n; i++)
		if (!s->nodes[i].up)
			return s->nodes[i].name;
	return NULL;
}

static bool is_up(const struct cluster_state_node *n)
{
	return n->up;
}

/* Counts the nodes of a host that fail the test, and finds the first.  A removed node does not count. */
static size_t count_failing(const struct cluster_state *s, const struct cluster *c, const struct cluster_host *host,
                            bool (*test)(const struct cluster_state_node *n), const struct cluster_node **first)
{
	size_t count = 0;

	for (const struct cluster_node *n = c->nodes; n < c->nodes + c->nodes_n; n++) {
		const struct cluster_state_node *state = cluster_state_node(s, n->name);

		if (state != NULL && !test(state) && cluster_host_of(c, n) == host && count++ == 0)
			*first = n;
	}
	return count;
}

static void say_down(const struct cluster_state *s, const struct cluster *c, const char *name)
{
	const struct cluster_node *n = cluster_node(c, name);
	const struct cluster_host *host = n != NULL ? cluster_host_of(c, n) : NULL;

	if (host != NULL && count_failing(s, c, host, is_up, &n) == cluster_count_nodes(c, host))
		log_warn("host %s is down, so not all data has three replicas; if it will not come back, run `ddb node "
		         "remove --lost %s`",
		         host->name, host->name);
	else
		log_warn("node %s is down, so not all data has three replicas; `ddb status` says what to do", name);
}

/* True if the wait is over: the data has three replicas, or a node has been down since *all_up_ms. */
static bool report_replicas(const struct cluster_state *s, const struct cluster *c, uint64_t *all_up_ms,
                            struct meter_line *line)
{
	struct redundancy x = read_redundancy(s);
	const char *down = find_down(s);

	if (x.replicas == ENROL_ZONES && x.lacking == 0) {
		log_info("all data has three replicas");
		return true;
	}
	if (down == NULL) {
		*all_up_ms = clock_ms();
	} else if (clock_ms() >= *all_up_ms + DOWN_MS) {
		say_down(s, c, down);
		return true;
	}
	meter_line_show(line, x.partitions - x.lacking, x.partitions, "copying (^C ends only this wait): ");
	return false;
}

static int await_replicas(struct rpc *l, const struct cluster *c, uint64_t limit_ms)
{
	struct wait w = wait_begin(limit_ms, WAIT_PACE(100, 1000));
	struct meter_line line = meter_line_begin("partitions", 0);
	uint64_t all_up_ms = clock_ms();
	struct cluster_state s = { 0 };
	int code;

	while ((code = cluster_state_fetch(&s, l, c)) == 0 && !report_replicas(&s, c, &all_up_ms, &line))
		if (!wait_more(&w)) {
			log_err("this host has joined, but replicas are still being copied; `ddb status` shows when "
			        "that ends");
			code = DDB_EXIT_INCOMPLETE;
			break;
		}
	cluster_state_fini(&s);
	return code;
}

/* So far this host has made all connections.  A firewall or a wrong address shows only in the other direction. */
static void say_unreached(const char *home, const struct cluster_node *n, bool whole_host)
{
	if (whole_host)
		log_err("this host has joined and runs, but the cluster cannot reach it at %s; open its %d "
		        "ports to the other hosts, or run `ddb node remove --lost %s` and join with "
		        "another --addr and a new token",
		        n->addr, JOIN_LIST_PORTS, n->name);
	else
		log_err("this host is running, but its node %s has not come up; see %s/log/node-%s.log", n->name, home,
		        n->name);
}

static int await_reached(struct rpc *l, const struct cluster *c, const struct cluster_host *self, uint64_t limit_ms)
{
	struct wait w = wait_begin(limit_ms, WAIT_CLUSTER);
	struct cluster_state s = { 0 };
	const struct cluster_node *down = NULL;
	size_t count, least = SIZE_MAX;
	int code;

	while ((code = cluster_state_fetch(&s, l, c)) == 0 &&
	       (count = count_failing(&s, c, self, cluster_state_node_is_ready, &down)) > 0)
		if (count < least) {
			least = count;
			w = wait_begin(limit_ms, WAIT_CLUSTER);
		} else if (!wait_more(&w)) {
			say_unreached(rpc_home(l), down, count == cluster_count_nodes(c, self));
			code = DDB_EXIT_UNAVAILABLE;
			break;
		}
	cluster_state_fini(&s);
	return code;
}

int enrol_wait(const char *home, uint64_t limit_ms)
{
	struct cluster c = { 0 };
	const struct cluster_host *self = cluster_load(home, &c) == 0 ? host_cert_self(home, &c) : NULL;
	struct rpc *l = self != NULL && c.nodes_n > 1 ? rpc_open(home, &c) : NULL;
	int code = l != NULL ? await_reached(l, &c, self, limit_ms != 0 ? limit_ms : REACHED_MS) : 0;

	if (code == 0 && l != NULL && cluster_replicas(&c) == ENROL_ZONES)
		code = await_replicas(l, &c, limit_ms != 0 ? limit_ms : WAIT_FOREVER);
	rpc_close(l);
	cluster_fini(&c);
	return code;
}
