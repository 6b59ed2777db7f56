/* net: requests and answers over connections that come and go, addresses, and metrics. */
#include "net/net.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "net_world.h"

/* --- connections */

TEST(a_request_is_answered)
{
	struct world *w = world_new();

	world_connect(w);
	CHECK_INT(net_peer_incarnation(w->peer), 7);
	CHECK(ask(w, 1, 60000));
	WAIT(w, w->ended == 1);
	CHECK(w->calls[1].outcome == NET_ANSWERED && w->calls[1].type == MSG_heartbeat_ack && w->calls[1].lease_us == 1);
	CHECK(w->got_role == NET_ROUTER && w->got_incarnation == 0);
	world_free(w);
}

TEST(requests_of_a_turn_leave_in_one_system_call)
{
	struct world *w = world_new();
	uint64_t writes;

	world_connect(w);
	writes = w->here->totals.writes;
	for (int i = 0; i < 1000; i++)
		CHECK(ask(w, i, 60000));
	WAIT(w, w->ended == 1000);
	CHECK(w->here->totals.writes - writes <= 2);
	for (int i = 0; i < 1000; i++)
		CHECK(w->calls[i].times == 1 && w->calls[i].lease_us == (uint64_t)i);
	world_free(w);
}

/* Returns how many system calls the end of the turn then needs. */
static uint64_t ask_lazily(struct world *w, struct net_peer *p, int i)
{
	uint64_t writes = w->here->totals.writes;

	w->calls[i].w = w;
	msg_put_heartbeat(net_request(p, MSG_heartbeat, clock_ms() + 60000, on_done, &w->calls[i]), &(struct msg_heartbeat){ 0 }, MSG_VERSION);
	net_requested_lazily(p);
	net_flush(w->here);
	return w->here->totals.writes - writes;
}

TEST(lazy_requests_gather_only_when_they_follow_each_other_closely)
{
	struct world *w = world_new();
	uint64_t before = clock_ms();
	int n = 0;

	w->silent = true;
	world_connect(w);
	CHECK_INT(ask_lazily(w, w->peer, n++), 1);
	CHECK(w->peer->gathers_until_ms >= before + NET_GATHER_GAP_MS);
	WAIT(w, clock_ms() >= w->peer->gathers_until_ms);
	CHECK_INT(ask_lazily(w, w->peer, n++), 1);
	for (int i = 1; i <= NET_GATHERED_MAX + 1; i++) {
		w->peer->gathers_until_ms = UINT64_MAX;  /* however long this thread was off the processor */
		CHECK_INT(ask_lazily(w, w->peer, n++), i == NET_GATHERED_MAX);
	}
	WAIT(w, (int)w->asked_n == n);                   /* the last one leaves by the timer */
	world_free(w);
}

TEST(answers_may_come_in_any_order)
{
	struct world *w = world_new();

	w->reversed = true;
	world_connect(w);
	for (int i = 0; i < 10; i++)
		CHECK(ask(w, i, 60000));
	WAIT(w, w->asked_n == 10);
	for (int i = 9; i >= 0; i--) {
		struct buf body = { 0 };

		msg_put_heartbeat(&body, &(struct msg_heartbeat){ .lease_us = (uint64_t)i }, MSG_VERSION);
		answer(w, w->asked[i].conn, w->asked[i].rid, buf_view(&body));
		buf_fini(&body);
	}
	WAIT(w, w->ended == 10);
	for (int i = 0; i < 10; i++)
		CHECK(w->calls[i].times == 1 && w->calls[i].lease_us == (uint64_t)i);
	world_free(w);
}

TEST(a_message_goes_one_way)
{
	struct world *w = world_new();
	struct buf *b;

	world_connect(w);
	b = net_send(w->peer, MSG_heartbeat);
	CHECK(b != NULL);
	msg_put_heartbeat(b, &(struct msg_heartbeat){ 0 }, MSG_VERSION);
	net_sent(w->peer);
	WAIT(w, w->got == 1);
	CHECK_INT(w->asked_n, 0);
	world_free(w);
}

TEST(a_deadline_ends_a_request_as_lost_and_its_answer_is_ignored)
{
	struct world *w = world_new();
	uint64_t start, took;

	w->silent = true;
	world_connect(w);
	start = clock_ms();
	CHECK(ask(w, 1, 50));
	CHECK(ask(w, 2, 60000));
	WAIT(w, w->ended == 1);
	took = w->calls[1].ended_ms - start;
	CHECK(w->calls[1].outcome == NET_LOST && took >= 50);
	printf("# a deadline of 50 ms took %d ms\n", (int)took);
	for (int i = 0; i < 2; i++)
		answer(w, w->asked[i].conn, w->asked[i].rid, BYTES_NONE);
	WAIT(w, w->ended == 2);
	CHECK(w->calls[2].outcome == NET_ANSWERED && w->calls[1].times == 1);
	CHECK_INT(w->here->late, 1);
	CHECK_INT(w->here->calls, 0);
	world_free(w);
}

TEST(a_broken_connection_tells_unsent_from_lost)
{
	struct world *w = world_new();

	w->silent = true;
	world_connect(w);
	CHECK(ask(w, 1, 60000));
	WAIT(w, w->asked_n == 1);
	net_free(w->there);
	CHECK(ask(w, 2, 60000));
	/* The loop has not run since: the second frame is still here when the break is seen. */
	net_link_break(w->peer->conn, ECONNRESET, NULL);
	CHECK_INT(w->ended, 0);
	WAIT(w, w->ended == 2);
	CHECK(w->calls[1].outcome == NET_LOST && w->calls[2].outcome == NET_UNSENT);
	CHECK(w->downs == 1 && !net_is_up(w->peer) && net_peer_incarnation(w->peer) == 0);
	CHECK(!ask(w, 3, 1000));
	CHECK(net_send(w->peer, MSG_heartbeat) == NULL);
	w->there = net_new(&w->loop, &w->there_id);
	world_free(w);
}

TEST(who_leaves_tells_what_it_has_not_read)
{
	struct world *w = world_new();

	w->silent = true;
	world_connect(w);
	CHECK(ask(w, 1, 60000) && ask(w, 2, 60000));
	WAIT(w, w->asked_n == 2);
	CHECK(ask(w, 3, 60000) && ask(w, 4, 60000));
	net_link_flush(w->peer->conn);                   /* they are sent, and nobody has read them */
	net_leave(w->there);
	WAIT(w, w->ended == 4);
	CHECK(w->calls[1].outcome == NET_LOST && w->calls[2].outcome == NET_LOST);
	CHECK(w->calls[3].outcome == NET_UNSENT && w->calls[4].outcome == NET_UNSENT);
	CHECK_INT(w->asked_n, 2);
	CHECK_INT(w->here->bad, 0);
	WAIT(w, w->ups == 2);                            /* here it has not ended */
	world_free(w);
}

TEST(a_peer_is_dialled_until_it_is_there_and_again_when_it_returns)
{
	struct world *w = world_new();

	w->peer = net_dial(w->here, w->addr, on_up, w);
	for (int i = 0; i < 10; i++)
		uv_run(&w->loop, UV_RUN_ONCE);
	for (int life = 1; life <= 3; life++) {
		w->server = net_listen(w->there, w->addr, on_request, w);
		WAIT(w, w->ups == life);
		CHECK(ask(w, life, 60000));
		WAIT(w, w->ended == life);
		net_free(w->there);
		w->there = net_new(&w->loop, &w->there_id);
		WAIT(w, w->downs == life);
	}
	world_free(w);
}

TEST(a_service_at_several_addresses_is_found_at_any)
{
	struct world *w = world_new();
	char other[160];

	snprintf(other, sizeof other, "unix:%s/other.sock", w->dir);
	CHECK(net_dial_service(w->here, &(struct net_service){ .addrs = (char *[]){ (char[]){ "nowhere" } }, .addrs_n = 1 }) == NULL);
	w->peer = net_dial_service(w->here, &(struct net_service){ .addrs = (char *[]){ other, w->addr }, .addrs_n = 2, .up = on_up, .arg = w });
	w->server = net_listen(w->there, w->addr, on_request, w);
	WAIT(w, w->ups == 1);
	CHECK(net_listen(w->there, other, on_request, w) != NULL);
	CHECK(ask(w, 1, 60000));
	net_elsewhere(w->peer);
	CHECK_INT(w->downs, 1);
	WAIT(w, w->ended == 1);
	CHECK(w->calls[1].outcome == NET_ANSWERED);
	WAIT(w, w->ups == 2);
	CHECK_STR(w->peer->conn->instance->addr.text, other);
	world_free(w);
}

TEST(a_peer_that_follows_takes_new_addresses)
{
	struct world *w = world_new();
	char other[160];

	snprintf(other, sizeof other, "unix:%s/other.sock", w->dir);
	CHECK(net_listen(w->there, w->addr, on_request, w) != NULL && net_listen(w->there, other, on_request, w) != NULL);
	w->peer = net_dial_service(w->here, &(struct net_service){ .role = NET_NODE, .addrs = (char *[]){ w->addr }, .addrs_n = 1, .follows = true });
	WAIT(w, net_is_up(w->peer));
	net_readdress(w->here, NET_MEMDS, (char *[]){ other }, 1);
	net_readdress(w->here, NET_NODE, NULL, 0);
	net_readdress(w->here, NET_NODE, (char *[]){ other, w->addr }, 2);
	CHECK(net_is_up(w->peer));
	net_readdress(w->here, NET_NODE, (char *[]){ other }, 1);
	CHECK(!net_is_up(w->peer));
	WAIT(w, net_is_up(w->peer));
	CHECK_STR(w->peer->conn->instance->addr.text, other);
	world_free(w);
}

TEST(hanging_up_ends_what_is_outstanding)
{
	struct world *w = world_new();

	w->silent = true;
	world_connect(w);
	CHECK(ask(w, 1, 60000));
	WAIT(w, w->asked_n == 1);
	CHECK(ask(w, 2, 60000));
	net_hangup(w->peer);
	CHECK_INT(w->ended, 0);
	WAIT(w, w->ended == 2);
	CHECK(w->calls[1].outcome == NET_LOST && w->calls[2].outcome == NET_UNSENT);
	CHECK_INT(w->downs, 0);
	/* An answer to somebody who has gone is no answer. */
	WAIT(w, w->there->conns.n == 0);
	CHECK(net_answer(w->there, w->asked[0].conn, w->asked[0].rid, MSG_heartbeat_ack) == NULL);
	world_free(w);
}

static void ask_large(struct world *w, int i, size_t bytes)
{
	struct buf *b = net_request(w->peer, MSG_heartbeat, clock_ms() + PATIENCE_MS, on_done, &w->calls[i]);

	w->calls[i].w = w;
	memset(buf_room(b, bytes), 3, bytes);
	b->n += bytes;
	net_requested(w->peer);
}

TEST(frames_of_megabytes_pass_and_larger_ones_are_refused)
{
	struct world *w = world_new();

	w->answer_bytes = NET_BODY_BYTES_MAX;
	world_connect(w);
	ask_large(w, 1, NET_BODY_BYTES_MAX);
	WAIT(w, w->ended == 1);
	CHECK(w->calls[1].outcome == NET_ANSWERED && w->calls[1].bytes == NET_BODY_BYTES_MAX);
	ask_large(w, 2, NET_BODY_BYTES_MAX + 1);
	CHECK_INT(w->ended, 1);
	WAIT(w, w->ended == 2);
	CHECK(w->calls[2].outcome == NET_UNSENT && w->here->oversized == 1);
	w->answer_bytes = 0;
	CHECK(ask(w, 3, 60000));
	WAIT(w, w->ended == 3);
	CHECK(w->calls[3].outcome == NET_ANSWERED);
	CHECK(w->peer->conn->stream.in_cap < 1 << 20 && w->peer->conn->stream.out.cap <= 1 << 20);
	world_free(w);
}

TEST(a_long_queue_loses_no_frame_while_it_is_sent)
{
	struct world *w = world_new();
	const struct net_stream *s;

	world_connect(w);
	s = &w->peer->conn->stream;
	for (int i = 1; i <= 4; i++)
		ask_large(w, i, NET_BODY_BYTES_MAX);
	WAIT(w, s->out_at > 30u << 20);
	CHECK(s->out_at + net_stream_waiting(s) > NET_STREAM_QUEUE_BYTES_MAX);
	for (int i = 5; i <= 6; i++)
		ask_large(w, i, NET_BODY_BYTES_MAX);
	WAIT(w, w->ended == 6);
	for (int i = 1; i <= 6; i++)
		CHECK(w->calls[i].outcome == NET_ANSWERED);
	CHECK_INT(w->here->oversized, 0);
	world_free(w);
}

/* --- addresses */

TEST(a_socket_file_is_private_and_goes_away)
{
	struct world *w = world_new();
	struct stat st;

	world_connect(w);
	CHECK(stat(w->addr + 5, &st) == 0 && (st.st_mode & 0777) == 0600);
	net_unlisten(w->server);
	CHECK(stat(w->addr + 5, &st) != 0 && errno == ENOENT);
	CHECK(ask(w, 1, 60000));
	WAIT(w, w->ended == 1);
	CHECK_INT(w->calls[1].outcome, NET_ANSWERED);
	world_free(w);
}

TEST(a_stale_socket_is_replaced_and_nothing_else_is)
{
	struct world *w = world_new();
	struct sockaddr_un sun = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);
	char file[160];

	strcpy(sun.sun_path, w->addr + 5);
	assert(bind(fd, (struct sockaddr *)&sun, sizeof sun) == 0);
	close(fd);
	w->server = net_listen(w->there, w->addr, on_request, w);
	CHECK(w->server != NULL);
	CHECK(net_listen(w->here, w->addr, on_request, w) == NULL);
	snprintf(file, sizeof file, "unix:%s/file", w->dir);
	fd = open(file + 5, O_CREAT | O_WRONLY, 0600);
	close(fd);
	CHECK(net_listen(w->here, file, on_request, w) == NULL);
	CHECK_INT(access(file + 5, F_OK), 0);
	world_free(w);
}

TEST(a_path_longer_than_sun_path_works)
{
	struct world *w = world_new();
	char addr[512], dir[256];
	int n = snprintf(dir, sizeof dir, "%s/", w->dir);

	memset(dir + n, 'd', 150);
	dir[n + 150] = '\0';
	assert(mkdir(dir, 0700) == 0);
	snprintf(addr, sizeof addr, "unix:%s/node-a.sock", dir);
	w->server = net_listen(w->there, addr, on_request, w);
	CHECK(w->server != NULL);
	w->peer = net_dial(w->here, addr, on_up, w);
	WAIT(w, w->ups == 1);
	net_unlisten(w->server);
	CHECK(access(addr + 5, F_OK) != 0);
	n = snprintf(addr, sizeof addr, "unix:%s/", dir);
	memset(addr + n, 'n', 100);
	addr[n + 100] = '\0';
	CHECK(net_listen(w->there, addr, on_request, w) == NULL);
	world_free(w);
}

TEST(tcp_works_on_loopback_alone)
{
	struct world *w = world_new();
	struct sockaddr_in in;
	socklen_t n = sizeof in;

	w->server = net_listen(w->there, "tcp:localhost:0", on_request, w);
	CHECK(w->server != NULL && getsockname(net_port_fd(w->server->port), (struct sockaddr *)&in, &n) == 0);
	snprintf(w->addr, sizeof w->addr, "tcp:127.0.0.1:%d", ntohs(in.sin_port));
	w->peer = net_dial(w->here, w->addr, on_up, w);
	WAIT(w, w->ups == 1);
	CHECK(ask(w, 1, 60000));
	WAIT(w, w->ended == 1);
	CHECK_INT(w->calls[1].outcome, NET_ANSWERED);
	CHECK(net_dial(w->here, "tcp:0.0.0.0:1", NULL, NULL) == NULL);
	CHECK(net_listen(w->here, "tcp:0.0.0.0:0", on_request, w) == NULL);
	world_free(w);
}

TEST(bad_addresses_are_refused)
{
	static const char *const bad[] = { "", "unix:", "unix:/tmp/", "/tmp/x", "tcp:", "tcp:localhost",
		                           "tcp:localhost:", "tcp:localhost:70000", "tcp:localhost:8x", "tcp::80",
		                           "tls:localhost:80" };
	struct world *w = world_new();

	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
		CHECK(net_dial(w->here, bad[i], NULL, NULL) == NULL);
	world_free(w);
}

/* --- metrics */

static void print_metrics(void *arg, struct buf *out, struct process_state *state)
{
	(void)arg;
	buf_str(out, "mine 1\n");
	state->m.index_gaps = 7;
}

static struct buf metrics_seen;

static void on_metrics(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct msg_process_state state;
	struct msg_metrics_text m;

	*(bool *)arg = true;
	CHECK(outcome == NET_ANSWERED && type == MSG_metrics_text && msg_get_metrics_text(body, &m, MSG_VERSION));
	CHECK(process_state_get(type, body, &state) && state.index_gaps == 7 && state.resident_bytes > 0);
	buf_bytes(&metrics_seen, m.text);
	buf_u8(&metrics_seen, 0);
}

TEST(any_process_answers_with_its_metrics)
{
	struct world *w = world_new();
	bool done = false;

	net_on_metrics(w->there, print_metrics, NULL);
	world_connect(w);
	CHECK(net_request(w->peer, MSG_metrics, clock_ms() + 60000, on_metrics, &done) != NULL);
	net_requested(w->peer);
	WAIT(w, done);
	CHECK(strstr((char *)metrics_seen.p, "mine 1\n") != NULL);
	CHECK(strstr((char *)metrics_seen.p, "ddb_net_frames_total{way=\"in\"} 2\n") != NULL);
	CHECK(strstr((char *)metrics_seen.p, "process_") != NULL);
	buf_fini(&metrics_seen);
	world_free(w);
}

/* Files of sockets and loopback addresses are of the others alone. */
OVER_TLS(a_request_is_answered)
OVER_TLS(requests_of_a_turn_leave_in_one_system_call)
OVER_TLS(answers_may_come_in_any_order)
OVER_TLS(a_message_goes_one_way)
OVER_TLS(a_deadline_ends_a_request_as_lost_and_its_answer_is_ignored)
OVER_TLS(a_broken_connection_tells_unsent_from_lost)
OVER_TLS(who_leaves_tells_what_it_has_not_read)
OVER_TLS(a_peer_is_dialled_until_it_is_there_and_again_when_it_returns)
OVER_TLS(hanging_up_ends_what_is_outstanding)
OVER_TLS(frames_of_megabytes_pass_and_larger_ones_are_refused)
OVER_TLS(any_process_answers_with_its_metrics)

CHECK_MAIN(
	X(lazy_requests_gather_only_when_they_follow_each_other_closely)
	X(a_request_is_answered) X(requests_of_a_turn_leave_in_one_system_call) X(answers_may_come_in_any_order)
	X(a_message_goes_one_way) X(a_deadline_ends_a_request_as_lost_and_its_answer_is_ignored)
	X(a_broken_connection_tells_unsent_from_lost) X(who_leaves_tells_what_it_has_not_read)
	X(a_peer_is_dialled_until_it_is_there_and_again_when_it_returns) X(hanging_up_ends_what_is_outstanding)
	X(a_service_at_several_addresses_is_found_at_any)
	X(frames_of_megabytes_pass_and_larger_ones_are_refused) X(a_long_queue_loses_no_frame_while_it_is_sent)
	X(a_socket_file_is_private_and_goes_away)
	X(a_stale_socket_is_replaced_and_nothing_else_is) X(a_path_longer_than_sun_path_works)
	X(tcp_works_on_loopback_alone) X(bad_addresses_are_refused) X(any_process_answers_with_its_metrics)
	X(a_request_is_answered_over_tls) X(requests_of_a_turn_leave_in_one_system_call_over_tls)
	X(answers_may_come_in_any_order_over_tls) X(a_message_goes_one_way_over_tls)
	X(a_deadline_ends_a_request_as_lost_and_its_answer_is_ignored_over_tls)
	X(a_broken_connection_tells_unsent_from_lost_over_tls)
	X(who_leaves_tells_what_it_has_not_read_over_tls)
	X(a_peer_is_dialled_until_it_is_there_and_again_when_it_returns_over_tls)
	X(hanging_up_ends_what_is_outstanding_over_tls) X(frames_of_megabytes_pass_and_larger_ones_are_refused_over_tls)
	X(any_process_answers_with_its_metrics_over_tls)
	X(a_peer_that_follows_takes_new_addresses))
