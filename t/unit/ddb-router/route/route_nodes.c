/* route: the nodes that a router learns from memds.  This file stands in for net. */
#include <stdlib.h>

#include "check.h"
#include "base/mem.h"
#include "cmd/ddb-router/route/route.h"
#include "proto/msg.h"

struct net_peer {
	uint32_t incarnation;
};

static struct net_peer peers[CLUSTER_NODES_MAX + 1]; /* by incarnation, which is also the address */
static struct {
	struct buf body;
	void (*done)(void *arg, enum net_outcome outcome, unsigned type, struct bytes body);
	void *arg;
	int elsewheres, doubts;
} lookup;

struct buf *net_request(struct net_peer *p, unsigned type, uint64_t deadline_ms,
                        void (*done)(void *arg, enum net_outcome outcome, unsigned type, struct bytes body), void *arg)
{
	(void)p, (void)type, (void)deadline_ms;
	lookup.done = done;
	lookup.arg = arg;
	return &lookup.body;
}

struct net_peer *net_dial(struct net *n, const char *addr, void (*up)(void *arg, bool up), void *arg)
{
	uint32_t incarnation = (uint32_t)strtoul(addr, NULL, 10);

	(void)n, (void)up, (void)arg;
	peers[incarnation].incarnation = incarnation;
	return &peers[incarnation];
}

void net_requested(struct net_peer *p)
{
	(void)p;
}

void net_requested_lazily(struct net_peer *p)
{
	(void)p;
}

void net_expect(struct net_peer *p, enum net_role role)
{
	(void)p, (void)role;
}

void net_watch(struct net_peer *p)
{
	(void)p;
}

void net_hangup(struct net_peer *p)
{
	p->incarnation = 0;
}

void net_elsewhere(struct net_peer *p)
{
	(void)p;
	lookup.elsewheres++;
}

void net_doubt(struct net_peer *p)
{
	(void)p;
	lookup.doubts++;
}

bool net_is_up(const struct net_peer *p)
{
	return p->incarnation != 0;
}

uint32_t net_peer_incarnation(const struct net_peer *p)
{
	return p->incarnation;
}

/* The router looks a table up, and memds answers with the nodes 1..n. */
static void learn_nodes(struct router *r, uint32_t n)
{
	struct buf nodes = { 0 }, answer = { 0 };
	struct msg_route route = { .result = RESULT_NO_TABLE, .map_version = 1, .nodes_version = r->nodes_version + 1 };
	char addr[16];

	for (uint32_t i = 1; i <= n; i++) {
		snprintf(addr, sizeof addr, "%u", i);
		MSG_LIST_PUT(&nodes, node, (&(struct msg_node){ .incarnation = i, .addr = bytes_str(addr) }), MSG_VERSION);
	}
	route.nodes = buf_view(&nodes);
	msg_put_route(&answer, &route, MSG_VERSION);
	route_fetch(r, BYTES_LIT("tab"), BYTES_NONE, NULL, NULL);
	lookup.done(lookup.arg, NET_ANSWERED, MSG_route, buf_view(&answer));
	buf_fini(&lookup.body);
	buf_fini(&nodes);
	buf_fini(&answer);
}

static unsigned count_reachable(const struct router *r)
{
	unsigned n = 0;

	for (uint32_t i = 1; i <= CLUSTER_NODES_MAX; i++)
		n += route_peer(r, i) == &peers[i];
	return n;
}

TEST(every_node_of_the_largest_cluster_is_reached_until_it_is_removed)
{
	struct router *r = mem_new(sizeof *r);

	route_init(r);
	learn_nodes(r, CLUSTER_NODES_MAX);
	CHECK_INT(count_reachable(r), CLUSTER_NODES_MAX);
	learn_nodes(r, CLUSTER_NODES_MAX - 1);
	CHECK_INT(count_reachable(r), CLUSTER_NODES_MAX - 1);
	CHECK(route_peer(r, CLUSTER_NODES_MAX) == NULL);
	route_fini(r);
	free(r);
}

static bool believes(struct router *r, enum result result, uint64_t map_version)
{
	struct buf answer = { 0 };
	struct msg_route m;
	bool yes;

	msg_put_route(&answer, &(struct msg_route){ .result = (uint16_t)result, .map_version = map_version }, MSG_VERSION);
	yes = route_read_answer(r, MSG_route, buf_view(&answer), &m);
	buf_fini(&answer);
	return yes;
}

TEST(a_memds_that_is_not_ready_or_cut_off_is_left)
{
	struct router *r = mem_new(sizeof *r);

	CHECK(believes(r, RESULT_NO_TABLE, 1) && lookup.elsewheres == 0 && lookup.doubts == 0);
	CHECK(!believes(r, RESULT_NOT_READY, 1) && lookup.elsewheres == 1);
	CHECK(believes(r, RESULT_OK, 0) && lookup.doubts == 1 && r->doubt_ms > 0);
	r->doubt_ms += 3600000;
	CHECK(!believes(r, RESULT_NO_TABLE, 0));
	r->doubt_ms = 1; /* no other has been reached for long */
	CHECK(believes(r, RESULT_NO_TABLE, 0));
	CHECK(believes(r, RESULT_OK, 1) && r->doubt_ms == 0 && lookup.elsewheres == 1);
	free(r);
}

static void note_result(void *arg, enum result result, struct route_table *t)
{
	(void)t;
	*(enum result *)arg = result;
}

/* The deadline has passed, so a lookup that would be repeated is UNAVAILABLE. */
static enum result fetch_from_version(struct router *r, uint64_t version)
{
	enum result result = RESULT_INTERNAL;
	struct buf answer = { 0 };

	msg_put_route(&answer, &(struct msg_route){ .map_version = 1, .table_version = version }, MSG_VERSION);
	route_fetch_by(r, BYTES_LIT("tab"), BYTES_LIT("k"), 0, note_result, &result);
	lookup.done(lookup.arg, NET_ANSWERED, MSG_route, buf_view(&answer));
	buf_fini(&lookup.body);
	buf_fini(&answer);
	return result;
}

TEST(an_older_map_is_no_answer_while_the_cache_lacks_the_partition)
{
	struct route_table t = { .refs = 2, .version = 8, .table.name = BYTES_LIT("tab") };
	struct router *r = mem_new(sizeof *r);

	route_init(r);
	HASH_ADD_KEYPTR(hh, r->tables, t.table.name.p, t.table.name.n, &t);
	CHECK_INT(fetch_from_version(r, 8), RESULT_OK);
	CHECK_INT(fetch_from_version(r, 2), RESULT_UNAVAILABLE);
	route_list_put(&t.parts, &(struct msg_partition){ .group = 2 });
	CHECK_INT(fetch_from_version(r, 2), RESULT_OK);
	route_fini(r);
	route_list_fini(&t.parts);
	free(r);
}

CHECK_MAIN(X(every_node_of_the_largest_cluster_is_reached_until_it_is_removed) X(a_memds_that_is_not_ready_or_cut_off_is_left)
           X(an_older_map_is_no_answer_while_the_cache_lacks_the_partition))
