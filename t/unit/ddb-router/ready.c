/* ready: the verdicts of GET /ready, among three nodes in three zones that answer as a test tells them. */
#include "t/unit/ddb-router/api_fixture.h"
#include "check.h"
#include "cmd/ddb-router/ready.h"
#include "home/host_cert.h"
#include "data/catalogue.h"

static struct fixture f;
static struct ready *y;
static struct {
	uint32_t catalogue_leader; /* cluster.leader is the table's; 0: none */
	bool fresh;                /* followers hear their leader */
	bool hung[NODES + 1];
	enum result own; /* what autoadmin says of node 1 */
} nodes;

const struct cluster_host *host_cert_self(const char *home, const struct cluster *c)
{
	(void)home;
	return c->hosts;
}

static void start(void)
{
	struct http_req req;

	setup(&f, 0);
	ask(&f, &req, "PutItem", "{\"TableName\":\"tab\",\"Item\":{\"pk\":{\"S\":\"a\"}}}");
	all_answer();
	done(&req);
	for (size_t i = 0; i < NODES; i++)
		f.r.node[i].zone = i;
	memset(&nodes, 0, sizeof nodes);
	nodes.catalogue_leader = 2;
	y = ready_new(&f.r, "/nowhere");
	ready_started(y);
}

static void stop(void)
{
	teardown(&f);
	ready_free(y);
}

static void node_answers_check(struct sent *s)
{
	struct buf out = { 0 }, partition = { 0 };
	uint32_t at = s->peer->incarnation;
	struct msg_get m;
	bool ok;

	if (s->type == MSG_admin) {
		msg_put_admin_done(&out, &(struct msg_admin_done){ .result = (uint16_t)nodes.own, .text = BYTES_LIT("lags") }, MSG_VERSION);
		sent_end(s, NET_ANSWERED, MSG_admin_done, &out);
		return;
	}
	if (s->type == MSG_disk_ask) {
		msg_put_done(&out, &(struct msg_done){ .result = nodes.hung[at] ? RESULT_UNAVAILABLE : RESULT_OK }, MSG_VERSION);
		sent_end(s, NET_ANSWERED, MSG_done, &out);
		return;
	}
	CHECK(msg_get_get(buf_view(&s->body), &m, MSG_VERSION));
	ok = at == (m.group == CATALOGUE_GROUP ? nodes.catalogue_leader : cluster.leader) || (!m.consistent && nodes.fresh);
	if (!ok && m.group != CATALOGUE_GROUP)
		put_partition(&partition);
	msg_put_got(&out, &(struct msg_got){ .result = ok ? RESULT_OK : RESULT_NOT_LEADER, .partition = buf_view(&partition) },
	            MSG_VERSION);
	buf_fini(&partition);
	sent_end(s, NET_ANSWERED, MSG_got, &out);
}

static void serve_until_answered(const struct http_req *req)
{
	while (req->answers == 0 || cluster.n > 0)
		if (cluster.n == 0)
			uv_run(&f.loop, UV_RUN_ONCE);
		else if (!memds_answers())
			node_answers_check(cluster.sent);
}

/* A machine that stands still may cost a check its rounds, so the verdict is asked for until it comes. */
static bool says(const char *text)
{
	for (uint64_t end = clock_ms() + 60000; clock_ms() < end;) {
		struct http_req req = { 0 };
		bool is;

		ready_answer(y, &req, false);
		serve_until_answered(&req);
		is = strcmp(body_of(&req), text) == 0 && req.status == (text[0] == 'r' ? 200 : 503);
		buf_fini(&req.body);
		if (is)
			return true;
	}
	return false;
}

static void lose_node_1(void)
{
	cluster.node[0]->up = false;
	route_node(&f.r, 1)->down_ms = 1;
}

TEST(a_router_that_cannot_reach_a_living_leader_is_not_ready)
{
	start();
	lose_node_1();
	nodes.fresh = true;
	CHECK(says("not ready: this router cannot reach the node at unix:n1, which leads partitions\n"));
	cluster.leader = 3;
	cluster.ballot++;
	CHECK(says("ready\n"));
	stop();
}

TEST(a_table_whose_leader_is_dead_for_all_leaves_the_router_ready)
{
	start();
	lose_node_1();
	outcomes_failed(&f.r.outcomes, cluster.table_id, true, clock_ms() - 5000, clock_ms() + 100000);
	CHECK(says("ready\n"));
	stop();
}

TEST(a_router_whose_requests_fail_is_not_ready)
{
	start();
	for (uint64_t table = 1; table <= 2; table++)
		outcomes_failed(&f.r.outcomes, table, true, clock_ms() - 5000, clock_ms() + 100000);
	CHECK(says("not ready: the requests for most tables fail\n"));
	stop();
}

TEST(a_router_needs_some_leader_if_not_the_catalogues)
{
	start();
	nodes.catalogue_leader = 0;
	CHECK(says("ready\n"));
	stop();
	start();
	nodes.catalogue_leader = cluster.leader = 0;
	CHECK(says("not ready: nodes answer, but no leader does\n"));
	stop();
}

TEST(nodes_whose_disks_hang_are_no_quorum)
{
	start();
	nodes.hung[1] = nodes.hung[3] = true;
	CHECK(says("not ready: nodes whose disks do not hang answer in 1 of 3 zones, which is too few for a quorum\n"));
	nodes.hung[1] = false;
	CHECK(says("ready\n"));
	stop();
}

TEST(a_request_does_not_get_a_refusal_that_is_older_than_itself)
{
	struct http_req early = { 0 }, late = { 0 };

	start();
	cluster.node[0]->up = cluster.node[2]->up = false;
	ready_answer(y, &early, false);
	serve_until_answered(&early);
	CHECK_INT(early.status, 503);
	cluster.node[0]->up = cluster.node[2]->up = true;
	ready_answer(y, &late, false);
	serve_until_answered(&late);
	CHECK_INT(late.status, 200);
	buf_fini(&early.body), buf_fini(&late.body);
	stop();
}

static void start_on_host_of_node_1(enum result own)
{
	static struct cluster_host host = { .name = (char *)"a" };
	static struct cluster_node node = { .name = (char *)"a", .addr = (char *)"unix:n1" };

	start();
	cluster.file = (struct cluster){ .hosts = &host, .hosts_n = 1, .nodes = &node, .nodes_n = 1 };
	nodes.own = own;
}

TEST(a_host_is_ready_when_autoadmin_says_that_its_node_is)
{
	start_on_host_of_node_1(RESULT_CONFLICT);
	CHECK(says("not ready: node a of this host lags\n"));
	nodes.own = RESULT_OK;
	CHECK(says("ready\n"));
	nodes.own = RESULT_CONFLICT;
	ready_tick(y);
	CHECK(says("not ready: node a of this host lags\n"));
	cluster.file.nodes_n = 0; /* the node was removed */
	CHECK(says("ready\n"));
	stop();
}

TEST(with_an_earlier_autoadmin_it_is_enough_that_the_node_answers)
{
	start_on_host_of_node_1(RESULT_UNKNOWN_VERB);
	cluster.leader = 2;
	cluster.node[0]->up = false;
	CHECK(says("not ready: node a of this host does not answer\n"));
	cluster.node[0]->up = true;
	CHECK(says("ready\n"));
	stop();
}

CHECK_MAIN(X(a_host_is_ready_when_autoadmin_says_that_its_node_is) X(with_an_earlier_autoadmin_it_is_enough_that_the_node_answers)
	X(a_router_that_cannot_reach_a_living_leader_is_not_ready) X(a_table_whose_leader_is_dead_for_all_leaves_the_router_ready)
	X(a_router_whose_requests_fail_is_not_ready) X(a_router_needs_some_leader_if_not_the_catalogues)
	X(nodes_whose_disks_hang_are_no_quorum) X(a_request_does_not_get_a_refusal_that_is_older_than_itself))
