/* conns: calls to fake processes over real sockets: new connections, standbys, other incarnations, dead and hung nodes. */
#include "cmd/ddb-relay/conns.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "check.h"

#define PATIENT_MS 60000

struct fake {
	struct net *net;
	enum result result; /* of its answers */
	bool silent;
	uint64_t conn; /* of the last request; 0: none */
};

static struct {
	struct daemon d;
	struct conns *conns;
	struct fake standby, active, node;
	uint64_t now_ms; /* stands still while the test waits, so that a slow machine ends no wait for a connection */
	int ended;
	enum result result, answered;
} t;

static void on_request(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	struct fake *f = arg;

	CHECK(type == MSG_admin && bytes_is(body, "request"));
	f->conn = net_conn_id(c);
	if (f->silent)
		return;
	msg_put_admin_done(net_answer(f->net, f->conn, rid, MSG_admin_done), &(struct msg_admin_done){ .result = f->result },
	                   MSG_VERSION);
	net_answered(f->net, f->conn);
}

static void fake_open(struct fake *f, enum net_role role, uint32_t incarnation, const char *addr, enum result result)
{
	char *absolute = daemon_addr(&t.d, addr);

	*f = (struct fake){ .result = result };
	f->net = net_new(&t.d.loop, &(struct net_identity){ .role = role, .incarnation = incarnation, .name = "fake" });
	CHECK(net_listen(f->net, absolute, on_request, f) != NULL);
	free(absolute);
}

static void on_outcome(void *arg, const struct outcome *o)
{
	struct msg_admin_done m = { .result = RESULT_INTERNAL };

	(void)arg;
	t.ended++;
	t.result = o->result;
	if (o->result == RESULT_OK)
		msg_get_admin_done(o->body, &m, MSG_VERSION);
	t.answered = m.result;
}

static void begin(void)
{
	char home[] = "/tmp/ddb-conns-XXXXXX";

	alarm(300);
	t.d = (struct daemon){ .home = mem_str(mkdtemp(home)) };
	uv_loop_init(&t.d.loop);
	t.d.net = net_new(&t.d.loop, &(struct net_identity){ .role = NET_TOOL, .name = "relay" });
	cluster_add_addr(&t.d.cluster.autoadmin, "unix:standby");
	cluster_add_addr(&t.d.cluster.autoadmin, "unix:active");
	cluster_add_addr(&t.d.cluster.memds, "unix:memds");
	cluster_add_addr(&t.d.memds, "unix:memds");
	fake_open(&t.standby, NET_AUTOADMIN, 0, "unix:standby", RESULT_NOT_READY);
	fake_open(&t.active, NET_AUTOADMIN, 0, "unix:active", RESULT_OK);
	fake_open(&t.node, NET_NODE, 5, "unix:node", RESULT_OK);
	t.conns = conns_new(&t.d, (struct outcome_sink){ on_outcome, NULL });
}

static void end(void)
{
	net_free(t.d.net);
	net_free(t.standby.net);
	net_free(t.active.net);
	net_free(t.node.net);
	uv_run(&t.d.loop, UV_RUN_DEFAULT);
	conns_free(t.conns);
	CHECK_INT(uv_loop_close(&t.d.loop), 0);
	CHECK_INT(rmdir(t.d.home), 0);
	cluster_clear_addrs(&t.d.memds);
	cluster_fini(&t.d.cluster);
	free(t.d.home);
}

static void start(enum env_target target, const char *where, uint32_t incarnation, uint64_t timeout_ms)
{
	t.ended = 0;
	t.now_ms = clock_ms();
	conns_call(t.conns, &(struct env_call){ 1, target, bytes_str(where), incarnation, MSG_admin, BYTES_LIT("request"), timeout_ms },
	           t.now_ms);
}

static enum result call(enum env_target target, const char *where, uint32_t incarnation, uint64_t timeout_ms)
{
	start(target, where, incarnation, timeout_ms);
	while (t.ended == 0) {
		uv_run(&t.d.loop, UV_RUN_NOWAIT);
		conns_tick(t.conns, t.now_ms);
		usleep(500);
	}
	CHECK_INT(t.ended, 1);
	return t.result;
}

TEST(the_first_call_waits_for_its_connection)
{
	begin();
	CHECK(call(ENV_NODE, "unix:node", 5, PATIENT_MS) == RESULT_OK && t.answered == RESULT_OK);
	end();
}

TEST(another_incarnation_gets_no_call)
{
	begin();
	CHECK(call(ENV_NODE, "unix:node", 4, PATIENT_MS) == RESULT_UNAVAILABLE && t.node.conn == 0);
	end();
}

TEST(only_the_first_calls_wait_for_a_dead_node)
{
	begin();
	start(ENV_NODE, "unix:dead", 6, PATIENT_MS);
	conns_tick(t.conns, t.now_ms + CONNS_WAIT_MS - 1);
	CHECK(t.ended == 0 && conns_due(t.conns, t.now_ms) < t.now_ms + CONNS_WAIT_MS);
	conns_tick(t.conns, t.now_ms + CONNS_WAIT_MS);
	CHECK(t.ended == 1 && t.result == RESULT_UNAVAILABLE);
	conns_call(t.conns, &(struct env_call){ 2, ENV_NODE, BYTES_LIT("unix:dead"), 6, MSG_admin, BYTES_NONE, PATIENT_MS },
	           t.now_ms + CONNS_WAIT_MS);
	CHECK_INT(t.ended, 2);
	end();
}

TEST(after_a_standby_the_next_call_goes_to_the_active_autoadmin)
{
	begin();
	CHECK(call(ENV_AUTOADMIN, "", 0, PATIENT_MS) == RESULT_OK && t.answered == RESULT_NOT_READY);
	CHECK(call(ENV_AUTOADMIN, "", 0, PATIENT_MS) == RESULT_OK && t.answered == RESULT_OK);
	end();
}

TEST(a_node_that_is_late_with_one_answer_keeps_its_connection)
{
	uint64_t first;

	begin();
	call(ENV_NODE, "unix:node", 5, PATIENT_MS);
	first = t.node.conn;
	t.node.silent = true;
	CHECK_INT(call(ENV_NODE, "unix:node", 5, 50), RESULT_UNAVAILABLE);
	t.node.silent = false;
	CHECK(call(ENV_NODE, "unix:node", 5, PATIENT_MS) == RESULT_OK && t.node.conn == first);
	end();
}

TEST(an_unused_node_is_dropped)
{
	begin();
	call(ENV_NODE, "unix:node", 5, PATIENT_MS);
	conns_tick(t.conns, t.now_ms + CONNS_UNUSED_MS / 2);
	CHECK_INT(conns_nodes(t.conns), 1);
	conns_tick(t.conns, t.now_ms + CONNS_UNUSED_MS);
	CHECK_INT(conns_nodes(t.conns), 0);
	CHECK_INT(call(ENV_NODE, "unix:node", 5, PATIENT_MS), RESULT_OK);
	end();
}

CHECK_MAIN(X(the_first_call_waits_for_its_connection) X(another_incarnation_gets_no_call) X(only_the_first_calls_wait_for_a_dead_node)
           X(after_a_standby_the_next_call_goes_to_the_active_autoadmin) X(a_node_that_is_late_with_one_answer_keeps_its_connection) X(an_unused_node_is_dropped))
