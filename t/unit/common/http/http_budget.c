/*
 * http_budget: who gives way when two servers run short of memory or of connections.
 * The test turns the loop itself.  A client stalls after an hour, and only `age` lets so much time pass.
 */
#include "http/http_budget.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "check.h"
#include "http/http_conn.h"

#define STALL_MS 3600000
#define MB ((size_t)1 << 20)
#define CLIENTS_MAX 200

static struct {
	uv_loop_t loop;
	struct http_budget budget;
	struct http_server *server[2];
	struct http_req *held;
	int fd[CLIENTS_MAX];
	size_t fds;
} t;

/* The path is the size of the answer.  The request for size 1 is held, and its body unpacked. */
static void handle(struct http_req *req, void *arg)
{
	static const uint8_t zeros[8 * MB];
	struct bytes body = { zeros, strtoul((const char *)http_msg(req)->path.p + 1, NULL, 10) };

	(void)arg;
	if (body.n != 1) {
		http_answer(req, 200, NULL, body);
		return;
	}
	CHECK_INT(httpmsg_unpack(http_msg(req), &body), 0);
	t.held = req;
}

#define UNTIL(cond)                                                           \
	do {                                                                  \
		uint64_t end_ms = clock_ms() + 60000; /* against hanging */   \
		while (!(cond) && clock_ms() < end_ms)                        \
			uv_run(&t.loop, UV_RUN_NOWAIT);                       \
		CHECK(cond);                                                  \
	} while (0)

static void begin(size_t memory, unsigned connections)
{
	const struct http_options o = { .budget = &t.budget, .head_ms = ~0u, .body_ms = ~0u, .idle_ms = ~0u };

	signal(SIGPIPE, SIG_IGN);
	memset(&t, 0, sizeof t);
	uv_loop_init(&t.loop);
	http_budget_init(&t.budget);
	t.budget.answers_max = t.budget.requests_max = memory;
	t.budget.connections_max = connections;
	t.budget.stall_ms = STALL_MS;
	for (int i = 0; i < 2; i++)
		t.server[i] = http_listen(&t.loop, &o, handle, NULL);
}

static void on_drained(void *server)
{
	http_free(server);
}

static void end(void)
{
	if (t.held != NULL)
		http_answer(t.held, 200, NULL, BYTES_NONE);
	while (t.fds > 0)
		close(t.fd[--t.fds]);
	for (int i = 0; i < 2; i++)
		http_drain(t.server[i], on_drained, t.server[i]);
	uv_run(&t.loop, UV_RUN_DEFAULT);
	CHECK_INT(uv_loop_close(&t.loop), 0);
	CHECK(t.budget.unsent == 0 && t.budget.requests == 0 && t.budget.connections == 0);
}

/* So much time passes, and then the timer ticks. */
static void age(uint64_t ms)
{
	struct http_conn *c;

	for (int i = 0; i < 2 * HTTP_CONN_WAITS; i++) {
		TAILQ_FOREACH(c, &t.server[i % 2]->waits[i / 2], link) {
			c->accepted_ms -= ms;
			c->since_ms -= ms;
		}
	}
	t.budget.awake_ms += ms;
	http_budget_tick(&t.budget, t.budget.ticked_ms);
}

/* --- clients */

static int connect_to(int server)
{
	struct sockaddr_in a = { AF_INET, htons((uint16_t)http_port(t.server[server])), { htonl(INADDR_LOOPBACK) }, { 0 } };
	int fd = socket(AF_INET, SOCK_STREAM, 0), bytes = 65536;

	setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes);
	CHECK(t.fds < CLIENTS_MAX && connect(fd, (struct sockaddr *)&a, sizeof a) == 0);
	return t.fd[t.fds++] = fd;
}

static int dial(int server)
{
	uint64_t before = http_counts(t.server[server])->accepted;
	int fd = connect_to(server);

	UNTIL(http_counts(t.server[server])->accepted > before);
	return fd;
}

static uint64_t bytes_in(void)
{
	return http_counts(t.server[0])->bytes_in + http_counts(t.server[1])->bytes_in;
}

/* Returns when the server has read it. */
static void put(int fd, struct bytes v)
{
	while (v.n > 0) {
		uint64_t before = bytes_in();
		ssize_t n = send(fd, v.p, v.n < 32768 ? v.n : 32768, 0);

		if (n <= 0)
			abort();
		UNTIL(bytes_in() == before + (size_t)n);
		v = (struct bytes){ v.p + n, v.n - (size_t)n };
	}
}

/* A POST stands for a write. */
static int ask(int fd, const char *method, size_t answer_bytes)
{
	char *text = mem_fmt("%s /%zu HTTP/1.1\r\nHost: a\r\n\r\n", method, answer_bytes);

	put(fd, bytes_str(text));
	free(text);
	return fd;
}

static void upload(int fd, size_t bytes)
{
	static const uint8_t zeros[4 * MB];

	put(fd, (struct bytes){ zeros, bytes });
}

static int begin_upload(int fd, size_t bytes)
{
	put(fd, BYTES_LIT("POST /0 HTTP/1.1\r\nHost: a\r\nContent-Length: 4000000\r\n\r\n"));
	upload(fd, bytes);
	return fd;
}

/* Read n bytes; fewer if the connection ends.  Returns their number. */
static size_t take(int fd, char *to, size_t n)
{
	static char ignored[65536];
	uint64_t end_ms = clock_ms() + 60000;
	size_t got = 0;

	while (got < n && clock_ms() < end_ms) {
		ssize_t more = recv(fd, to != NULL ? to + got : ignored, n - got < sizeof ignored ? n - got : sizeof ignored, MSG_DONTWAIT);

		if (more == 0 || (more < 0 && errno != EAGAIN))
			return got;
		got += more > 0 ? (size_t)more : 0;
		if (more < 0)
			uv_run(&t.loop, UV_RUN_NOWAIT);
	}
	CHECK_INT(got, n);
	return got;
}

/* The status of the next answer; 0 if the connection ends before all of it has come. */
static int answer(int fd)
{
	char head[1024] = "";
	size_t n;

	for (n = 0; strstr(head, "\r\n\r\n") == NULL; n++)
		if (n == sizeof head - 1 || take(fd, head + n, 1) != 1)
			return 0;
	n = strtoul(strstr(head, "Content-Length: ") + 16, NULL, 10);
	return take(fd, NULL, n) == n ? atoi(head + 9) : 0;
}

static int used(int server)
{
	int fd = ask(dial(server), "GET", 0);

	CHECK_INT(answer(fd), 200);
	return fd;
}

/* It has asked, and the kernel has taken all that it will. */
static int reader(int server, const char *method, size_t answer_bytes)
{
	int fd = ask(dial(server), method, answer_bytes);

	for (int i = 0; i < 50; i++)
		uv_run(&t.loop, UV_RUN_NOWAIT);
	return fd;
}

/* --- answers */

TEST(stalled_readers_of_both_servers_go_longest_first_and_only_as_many_as_must)
{
	int fd[5];

	begin(28 * MB, 100);
	for (int i = 0; i < 5; i++) {
		fd[i] = reader(i % 2, "GET", 4 * MB);
		age(STALL_MS / 10);
	}
	CHECK(t.budget.unsent > 20 * MB && t.budget.unsent < 21 * MB && t.budget.dropped == 0);
	age(STALL_MS);
	CHECK_INT(t.budget.dropped, 2);
	for (int i = 0; i < 5; i++)
		CHECK_INT(answer(fd[i]), i < 2 ? 0 : 200);
	end();
}

TEST(a_reader_that_moves_stays)
{
	int moves, stalls;

	begin(20 * MB, 100);
	moves = reader(0, "GET", 8 * MB);
	age(STALL_MS / 10);
	stalls = reader(0, "GET", 8 * MB);
	for (int i = 0; i < 4; i++) {
		CHECK_INT(take(moves, NULL, MB), MB);
		age(STALL_MS / 2);
	}
	CHECK_INT(t.budget.dropped, 1);
	CHECK_INT(answer(stalls), 0);
	CHECK_INT(take(moves, NULL, 4 * MB), 4 * MB);
	end();
}

/* The clock of stalls advances at ticks, but a reader that begins to wait between two of them gets the whole time. */
TEST(a_reader_is_not_dropped_before_its_time)
{
	uint64_t asked_ms;

	begin(12 * MB, 100);
	t.budget.stall_ms = HTTP_BUDGET_STALL_MS;
	dial(0);
	UNTIL(t.budget.ticked_ms != 0);
	UNTIL(uv_now(&t.loop) >= t.budget.ticked_ms + HTTP_CONN_TICK_MS_MAX / 2);
	asked_ms = uv_now(&t.loop);
	reader(0, "GET", 8 * MB);
	UNTIL(t.budget.dropped == 1);
	CHECK(uv_now(&t.loop) - asked_ms >= HTTP_BUDGET_STALL_MS);
	end();
}

TEST(a_reader_that_has_read_since_the_last_poll_stays)
{
	static uint8_t part[MB];
	ssize_t n, got = 0;
	int fd;

	begin(12 * MB, 100);
	fd = reader(0, "GET", 8 * MB);
	while (poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, 200) > 0 && (n = recv(fd, part, sizeof part, 0)) > 0)
		got += n;
	CHECK(got > (ssize_t)HTTP_CONN_SLICE_BYTES && !http_budget_below(&t.budget, HTTP_BUDGET_STALLED));
	age(STALL_MS);
	CHECK_INT(t.budget.dropped, 0);
	end();
}

TEST(time_in_which_the_server_stood_still_does_not_count)
{
	int fd;

	begin(12 * MB, 100);
	fd = reader(0, "GET", 8 * MB);
	http_budget_tick(&t.budget, t.budget.ticked_ms + 2 * STALL_MS);
	CHECK_INT(answer(fd), 200);
	end();
}

TEST(the_answer_to_a_write_outlasts_those_to_reads)
{
	int write, both, read;

	begin(32 * MB, 100);
	write = reader(0, "POST", 2 * MB);
	both = ask(ask(dial(1), "POST", 0), "GET", 4 * MB); /* the first answer has left the process */
	age(STALL_MS / 2);
	read = reader(1, "GET", 8 * MB);
	t.budget.assembling = &(size_t){ 14 * MB };
	age(STALL_MS);
	CHECK(t.budget.dropped == 2 && !http_budget_below(&t.budget, HTTP_BUDGET_STALLED));
	CHECK(answer(both) == 200 && answer(both) == 0 && answer(read) == 0);
	CHECK_INT(answer(write), 200);
	t.budget.assembling = NULL;
	end();
}

TEST(stalled_writers_cannot_keep_the_whole_budget)
{
	int fd[5];

	begin(28 * MB, 100);
	for (int i = 0; i < 5; i++) {
		fd[i] = reader(0, "POST", 4 * MB);
		age(1000);
	}
	age(STALL_MS);
	for (int i = 0; i < 5; i++)
		CHECK_INT(answer(fd[i]), i < 2 ? 0 : 200);
	end();
}

TEST(beyond_the_budget_readers_go_at_once)
{
	int write, last = -1;

	begin(16 * MB, 100);
	write = reader(0, "POST", 2 * MB);
	for (int i = 0; i < 50; i++) {
		age(1000);
		last = reader(i % 2, "GET", 2 * MB);
		CHECK(t.budget.unsent < 16 * MB);
	}
	CHECK(t.budget.dropped >= 43 && answer(write) == 200 && answer(last) == 200);
	end();
}

TEST(pipelined_answers_count_and_are_freed_one_by_one)
{
	int fd;

	begin(64 * MB, 100);
	fd = dial(0);
	put(fd, BYTES_LIT("GET /1 HTTP/1.1\r\nHost: a\r\n\r\nGET /70000 HTTP/1.1\r\nHost: a\r\n\r\n"
	                  "GET /5 HTTP/1.1\r\nHost: a\r\n\r\nGET /3000000 HTTP/1.1\r\nHost: a\r\n\r\n"
	                  "GET /2000000 HTTP/1.1\r\nHost: a\r\n\r\n"));
	CHECK(t.budget.unsent > 3070000 && t.budget.unsent < 3100000);
	http_answer(t.held, 204, NULL, BYTES_NONE);
	t.held = NULL;
	for (int i = 0; i < 4; i++)
		CHECK_INT(answer(fd), i == 0 ? 204 : 200);
	UNTIL(http_counts(t.server[0])->requests == 5);
	CHECK(t.budget.unsent < 2100000 && answer(fd) == 200);
	end();
}

TEST(a_busy_server_takes_one_request_of_a_connection_at_a_time)
{
	int fd;

	begin(64 * MB, 100);
	t.server[0]->held += HTTP_PIPELINE_ALL_MAX;
	fd = dial(0);
	put(fd, BYTES_LIT("GET /1 HTTP/1.1\r\nHost: a\r\n\r\nGET /0 HTTP/1.1\r\nHost: a\r\n\r\n"));
	used(0);
	CHECK_INT(http_counts(t.server[0])->requests, 2);
	http_answer(t.held, 204, NULL, BYTES_NONE);
	t.held = NULL;
	CHECK(answer(fd) == 204 && answer(fd) == 200);
	t.server[0]->held -= HTTP_PIPELINE_ALL_MAX;
	end();
}

/* --- requests */

TEST(a_stalled_upload_gives_way_and_one_that_moves_does_not)
{
	int stalls, moves, late, next;

	begin(9 * MB, 100);
	moves = begin_upload(dial(0), 2200000);
	stalls = begin_upload(dial(1), 3000000);
	late = begin_upload(dial(0), 3000000);
	CHECK_INT(answer(late), 503);
	age(STALL_MS / 2);
	upload(moves, 100000);
	age(STALL_MS / 2);
	upload(stalls, 1); /* a trickle does not help */
	next = begin_upload(dial(0), 4000000);
	upload(moves, 1700000);
	CHECK(answer(next) == 200 && answer(moves) == 200 && answer(stalls) == 503 && t.budget.refused == 2);
	end();
}

TEST(an_unpacked_body_counts)
{
	static const uint8_t zeros[4 * MB];
	uint8_t packed[32768];
	uLongf n = sizeof packed;
	char *head;
	int fd[2];

	begin(MB, 100);
	CHECK(compress(packed, &n, zeros, sizeof zeros) == Z_OK);
	head = mem_fmt("POST /1 HTTP/1.1\r\nHost: a\r\nContent-Encoding: deflate\r\nContent-Length: %lu\r\n\r\n", n);
	for (int i = 0; i < 2; i++) {
		put(fd[i] = dial(0), bytes_str(head));
		put(fd[i], (struct bytes){ packed, n });
	}
	CHECK(t.budget.requests >= 4 * MB && answer(fd[1]) == 503);
	free(head);
	end();
}

/* --- connections */

TEST(the_least_deserving_connection_gives_way)
{
	int writes, reads, sends, idle, half, silent, busy;

	begin(64 * MB, 7);
	busy = ask(dial(0), "GET", 1);
	writes = reader(0, "POST", 2 * MB);
	reads = reader(1, "GET", 2 * MB);
	sends = begin_upload(dial(0), 10);
	idle = used(1);
	half = used(0);
	put(half, BYTES_LIT("GET / HT"));
	silent = dial(1);
	CHECK_INT(answer(dial(0)), 503); /* all are too young */
	age(STALL_MS);
	const int order[] = { silent, half, idle, sends, reads, writes }, last_word[] = { 503, 503, 0, 503, 0, 0 };
	for (size_t i = 0; i < ARRAY_LEN(order); i++) {
		used(i % 2);
		CHECK_INT(t.budget.displaced, i + 1);
		CHECK_INT(answer(order[i]), last_word[i]);
	}
	CHECK_INT(answer(dial(1)), 503);
	http_answer(t.held, 200, NULL, BYTES_NONE);
	t.held = NULL;
	CHECK_INT(answer(busy), 200);
	end();
}

TEST(a_flood_displaces_itself)
{
	int pooled, early, newcomer;

	begin(64 * MB, 40);
	pooled = used(0);
	age(STALL_MS);
	early = dial(0);
	for (int i = 0; i < 150; i++)
		dial(i % 2);
	newcomer = dial(1);
	dial(1);
	CHECK(t.budget.connections == 40 && http_crowded(t.server[0]));
	CHECK_INT(answer(ask(newcomer, "GET", 0)), 200);
	CHECK_INT(answer(ask(early, "GET", 0)), 200);
	CHECK_INT(answer(ask(pooled, "GET", 0)), 200);
	end();
}

TEST(a_connection_whose_request_has_just_arrived_stays)
{
	static const char request[] = "GET /0 HTTP/1.1\r\nHost: a\r\n\r\n";
	int older, newer;

	begin(64 * MB, 2);
	older = used(0);
	newer = used(0);
	age(STALL_MS);
	CHECK(send(older, request, sizeof request - 1, 0) > 0);
	t.budget.connections_max--; /* as if one more had been accepted before the loop reads */
	CHECK(http_budget_room_for_connection(t.server[0]));
	CHECK(answer(newer) == 0 && answer(older) == 200);
	end();
}

TEST(a_full_server_displaces_only_its_own_connections)
{
	int other, own;

	begin(64 * MB, 100);
	t.server[0]->connections_max = 1;
	other = dial(1);
	own = used(0);
	age(STALL_MS);
	used(0);
	CHECK(answer(own) == 0 && answer(ask(other, "GET", 0)) == 200);
	end();
}

CHECK_MAIN(X(stalled_readers_of_both_servers_go_longest_first_and_only_as_many_as_must) X(a_reader_that_moves_stays)
           X(a_reader_is_not_dropped_before_its_time) X(a_reader_that_has_read_since_the_last_poll_stays)
           X(time_in_which_the_server_stood_still_does_not_count) X(the_answer_to_a_write_outlasts_those_to_reads)
           X(stalled_writers_cannot_keep_the_whole_budget) X(beyond_the_budget_readers_go_at_once)
           X(pipelined_answers_count_and_are_freed_one_by_one) X(a_stalled_upload_gives_way_and_one_that_moves_does_not)
           X(a_busy_server_takes_one_request_of_a_connection_at_a_time)
           X(an_unpacked_body_counts) X(the_least_deserving_connection_gives_way) X(a_flood_displaces_itself)
           X(a_connection_whose_request_has_just_arrived_stays) X(a_full_server_displaces_only_its_own_connections))
