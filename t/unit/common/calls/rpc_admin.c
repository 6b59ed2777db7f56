/* rpc_admin: requests find the active one of two fake autoadmins, which serve on the caller's loop. */
#include "calls/rpc_admin.h"

#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "check.h"
#include "calls/rpc_fanout.h"
#include "calls/rpc_impl.h"

#define PATIENCE_MS 60000

struct fake {
	struct net *net;
	char *addr;
	bool active, silent, drops; /* drops: it closes the connection instead of answering */
	int active_after;     /* it becomes active after so many requests; 0: never */
	int unavailable_left; /* so many requests get RESULT_UNAVAILABLE */
	const char *refusal;  /* it answers RESULT_NOT_READY with this reason, as only an active one does */
	int requests;
};

static struct world {
	char home[32];
	struct cluster cluster;
	struct rpc *rpc;
	struct fake fake[2];
	struct buf answer;
	struct msg_admin_done m;
	int calls; /* of on_done, which also sets these: */
	enum result result;
	bool answered;
} w;

static void serve(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	struct fake *f = arg;
	struct msg_admin_done done = { .result = f->active ? RESULT_OK : RESULT_NOT_READY };
	struct msg_admin m;

	assert(type == MSG_admin && msg_get_admin(body, &m, MSG_VERSION));
	done.body = m.body;
	if (bytes_is(m.verb, "status")) {
		done.result = RESULT_OK;
		done.body = bytes_str(f->active ? "{\"active\":true}" : "{\"x\":{\"active\":true},\"active\":false}");
	}
	if (f->unavailable_left-- > 0)
		done.result = RESULT_UNAVAILABLE;
	if (f->refusal != NULL)
		done = (struct msg_admin_done){ .result = RESULT_NOT_READY, .text = bytes_str(f->refusal) };
	f->active |= ++f->requests == f->active_after;
	if (f->drops)
		net_conn_drop(c, NULL);
	if (f->silent || f->drops)
		return;
	msg_put_admin_done(net_answer(f->net, net_conn_id(c), rid, MSG_admin_done), &done, MSG_VERSION);
	net_answered(f->net, net_conn_id(c));
}

static void begin(size_t autoadmins)
{
	w = (struct world){ .home = "/tmp/ddb-admin-XXXXXX" };
	assert(mkdtemp(w.home) != NULL);
	w.rpc = rpc_open(w.home, &w.cluster);
	for (size_t i = 0; i < autoadmins; i++) {
		struct fake *f = &w.fake[i];

		f->net = net_new(&w.rpc->loop, &(struct net_identity){ .role = NET_AUTOADMIN, .name = "autoadmin" });
		f->addr = mem_fmt("unix:%s/%zu", w.home, i);
		assert(net_listen(f->net, f->addr, serve, f) != NULL);
		cluster_add_addr(&w.cluster.autoadmin, f->addr);
	}
	for (size_t i = 0; i < autoadmins; i++)
		while (!rpc_reaches(w.rpc, w.fake[i].addr))
			rpc_rest(w.rpc, 1);
}

static void end(void)
{
	for (size_t i = 0; i < w.cluster.autoadmin.n; i++) {
		net_free(w.fake[i].net);
		unlink(w.fake[i].addr + strlen("unix:"));
		free(w.fake[i].addr);
	}
	rpc_close(w.rpc);
	cluster_fini(&w.cluster);
	buf_fini(&w.answer);
	CHECK_INT(rmdir(w.home), 0);
}

static enum result call(struct rpc_admin q)
{
	return rpc_admin_call(w.rpc, &w.cluster, &q, &w.answer, &w.m);
}

static enum result ask(enum admin_verb verb)
{
	return rpc_admin_ask(w.rpc, &w.cluster, (struct admin_request){ verb, .body = BYTES_LIT("body") }, &w.answer, &w.m);
}

TEST(a_call_that_needs_no_answer_does_not_wait_for_autoadmins_to_start)
{
	const struct rpc_admin q = { .request = { ADMIN_list }, .only_if_running = true };
	uint64_t began;

	begin(2);
	w.fake[1].active = true;
	net_free(w.fake[0].net);
	w.fake[0].net = NULL;
	CHECK_INT(call(q), RESULT_OK);
	net_free(w.fake[1].net);
	w.fake[1].net = NULL;
	began = clock_ms();
	CHECK_INT(call(q), RESULT_UNAVAILABLE);
	CHECK(clock_ms() - began < 2000); /* else it has waited a second for each */
	end();
}

TEST(a_cluster_file_without_autoadmin_is_unavailable)
{
	begin(0);
	CHECK_INT(ask(ADMIN_list), RESULT_UNAVAILABLE);
	CHECK(w.m.result == RESULT_UNAVAILABLE && w.m.text.n == 0 && !rpc_admin_is_reached(w.rpc, &w.cluster));
	end();
}

TEST(a_standby_is_passed_over_and_not_asked_again)
{
	begin(2);
	w.fake[1].active = true;
	CHECK(ask(ADMIN_status) == RESULT_OK && bytes_is(w.m.body, "{\"active\":true}"));
	CHECK(ask(ADMIN_list) == RESULT_OK && bytes_is(w.m.body, "body"));
	CHECK(w.fake[0].requests == 1 && w.fake[1].requests == 2);
	end();
}

TEST(patience_outlasts_a_failover)
{
	begin(2);
	w.fake[1].active_after = 3;
	CHECK_INT(call((struct rpc_admin){ .request.verb = ADMIN_list }), RESULT_NOT_READY);
	CHECK(w.fake[0].requests == 1 && w.fake[1].requests == 1);
	CHECK_INT(ask(ADMIN_list), RESULT_OK);
	CHECK_INT(w.fake[1].requests, 4);
	end();
}

TEST(a_standby_does_not_hide_why_the_active_one_refuses)
{
	begin(2);
	w.fake[0].refusal = "node b is not up";
	CHECK_INT(call((struct rpc_admin){ .request.verb = ADMIN_node_drain }), RESULT_NOT_READY);
	CHECK(w.fake[1].requests == 1 && bytes_is(w.m.text, "node b is not up"));
	end();
}

TEST(unavailable_is_repeated_only_on_request)
{
	begin(1);
	w.fake[0].active = true;
	w.fake[0].unavailable_left = 2;
	CHECK_INT(call((struct rpc_admin){ .request.verb = ADMIN_list, .patience_ms = PATIENCE_MS }), RESULT_UNAVAILABLE);
	CHECK_INT(ask(ADMIN_list), RESULT_OK);
	CHECK_INT(w.fake[0].requests, 3);
	end();
}

TEST(an_autoadmin_that_hangs_is_given_up)
{
	begin(1);
	w.fake[0].silent = true;
	CHECK_INT(call((struct rpc_admin){ .request.verb = ADMIN_list, .answer_ms = 30 }), RESULT_UNAVAILABLE);
	end();
}

TEST(a_fanout_finds_the_active_one_among_its_answers)
{
	static const char *const reports[] = { "{\"active\":false}", "{\"active\":true}", "{\"active\":false}" };
	struct rpc_fanout *asks = mem_new(4 * sizeof *asks); /* the first has no answer */
	struct msg_admin_done m;

	for (size_t i = 1; i < 4; i++) {
		asks[i] = (struct rpc_fanout){ .answered = true, .answer_type = MSG_admin_done };
		msg_put_admin_done(&asks[i].answer, &(struct msg_admin_done){ .body = bytes_str(reports[i - 1]) }, MSG_VERSION);
	}
	CHECK_INT(rpc_fanout_active(asks, 2, ADMIN_status, &m), RESULT_UNAVAILABLE);
	CHECK(rpc_fanout_active(asks, 4, ADMIN_status, &m) == RESULT_OK && bytes_is(m.body, reports[1]));
	rpc_fanout_free(asks, 4);
}

static void on_done(void *arg, enum result result, const struct msg_admin_done *m)
{
	(void)arg;
	w.calls++;
	w.result = result;
	w.answered = m != NULL && bytes_is(m->body, "body");
}

static void send_and_wait(enum admin_verb verb, uint64_t answer_ms, uint64_t retry_ms)
{
	char *addrs[] = { w.fake[0].addr, w.fake[1].addr };
	struct net_peer *peer = net_dial_service(w.rpc->net, &(struct net_service){ .addrs = addrs, .addrs_n = 2 });
	struct rpc_admin_async q = { .peer = peer, .request.verb = verb, .request.body = BYTES_LIT("body"), .loop = &w.rpc->loop };

	while (!net_is_up(peer))
		rpc_rest(w.rpc, 1);
	q.deadline_ms = clock_ms() + answer_ms;
	q.retry_until_ms = retry_ms > 0 ? clock_ms() + retry_ms : 0;
	rpc_admin_send(&q, on_done, NULL);
	while (w.calls == 0)
		rpc_rest(w.rpc, 1);
}

TEST(async_goes_on_to_the_active_one)
{
	begin(2);
	w.fake[1].active = true;
	send_and_wait(ADMIN_list, PATIENCE_MS, PATIENCE_MS);
	end();
	CHECK(w.calls == 1 && w.result == RESULT_OK && w.answered && w.fake[0].requests == 1);
}

TEST(async_without_retries_stops_at_a_standby)
{
	begin(2);
	w.fake[1].active = true;
	send_and_wait(ADMIN_list, PATIENCE_MS, 0);
	end();
	CHECK(w.calls == 1 && w.result == RESULT_NOT_READY && !w.answered && w.fake[1].requests == 0);
}

TEST(async_repeats_a_read_whose_answer_is_lost)
{
	begin(2);
	w.fake[0].drops = w.fake[1].active = true;
	send_and_wait(ADMIN_describe, PATIENCE_MS, PATIENCE_MS);
	end();
	CHECK(w.calls == 1 && w.result == RESULT_OK && w.answered && w.fake[0].requests == 1);
}

TEST(async_never_repeats_a_change_whose_answer_is_lost)
{
	begin(2);
	w.fake[0].silent = true;
	send_and_wait(ADMIN_create, 1000, PATIENCE_MS);
	end();
	CHECK(w.calls == 1 && w.result == RESULT_UNKNOWN && w.fake[0].requests <= 1 && w.fake[1].requests == 0);
}

CHECK_MAIN(X(a_cluster_file_without_autoadmin_is_unavailable) X(a_standby_is_passed_over_and_not_asked_again)
	X(a_call_that_needs_no_answer_does_not_wait_for_autoadmins_to_start)
	X(patience_outlasts_a_failover) X(unavailable_is_repeated_only_on_request) X(an_autoadmin_that_hangs_is_given_up)
	X(a_standby_does_not_hide_why_the_active_one_refuses) X(a_fanout_finds_the_active_one_among_its_answers)
	X(async_goes_on_to_the_active_one) X(async_without_retries_stops_at_a_standby)
	X(async_repeats_a_read_whose_answer_is_lost) X(async_never_repeats_a_change_whose_answer_is_lost))
