/* A client's side of HTTP.  Checks that each request gets one answer, in time. */
#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "aws/sigv4.h"
#include "base/clock.h"
#include "base/mem.h"
#include "cmd/ddb-router/route/router.h"
#include "cmd/ddb-bench/bench_http.h"
#include "routers.h"

#define LOOK_US (500 * MS)
#define ANSWER_US (ROUTER_DEADLINE_MS * MS + 2 * SEC) /* of a router that runs, whatever it reaches */
#define READ_BYTES 16384

static struct sigv4 *signer;

static void sign(struct sdk *s, const char *operation, struct bytes body, int64_t now_s)
{
	static const struct cred_key key = { .id = BYTES_LIT(KEY_ID), .secret = BYTES_LIT(SECRET) };
	char hash[SIGV4_HASH_BYTES], date[SIGV4_DATE_BYTES], target[64];
	struct httpmsg_header h[] = { { BYTES_LIT("host"), BYTES_LIT("localhost") },
		                      { BYTES_LIT("x-amz-date"), BYTES_NONE },
		                      { BYTES_LIT("x-amz-target"), BYTES_NONE } };
	struct sigv4_req r = { BYTES_LIT("POST"), BYTES_LIT("/"), BYTES_LIT(""), h, ARRAY_LEN(h), BYTES_NONE };

	snprintf(target, sizeof target, "DynamoDB_20120810.%s", operation);
	sigv4_date(now_s, date);
	sigv4_hash(body, hash);
	h[1].value = bytes_str(date);
	h[2].value = bytes_str(target);
	r.body_hash = bytes_str(hash);
	buf_clear(&s->out);
	buf_fmt(&s->out, "POST / HTTP/1.1\r\nHost: localhost\r\nX-Amz-Date: %s\r\nX-Amz-Target: %s\r\nAuthorization: ", date,
	        target);
	sigv4_sign(signer, &r, &key, (struct sigv4_scope){ BYTES_LIT(REGION), BYTES_LIT("dynamodb") }, now_s, &s->out);
	buf_fmt(&s->out, "\r\nContent-Length: %zu\r\n\r\n", body.n);
	buf_bytes(&s->out, body);
}

/* OpenSSL takes milliseconds to start, which is done once for all seeds. */
void sdk_init(void)
{
	struct sdk s = { 0 };

	signer = sigv4_new();
	sign(&s, "ListTables", BYTES_LIT("{}"), 0);
	buf_fini(&s.out);
}

void sdk_hang_up(struct sdk *s)
{
	if (s->fd != 0)
		close(s->fd);
	s->fd = 0;
}

/* False if the router refuses. */
static bool open_connection(struct sdk *s)
{
	const struct sockaddr_in to = { AF_INET, htons(HTTP_PORT), { htonl(INADDR_LOOPBACK + s->router->index) }, { 0 } };
	ssize_t n = s->fd != 0 ? recv(s->fd, (char[1]){ 0 }, 1, 0) : 0;

	if (n > 0)
		world_fail("answer: %s sends an answer for which no request waits", s->router->process[ROUTER]->name);
	if (n < 0 && errno == EAGAIN && s->router->boots == s->boots)
		return true;
	sdk_hang_up(s);
	s->fd = socket(AF_INET, SOCK_STREAM, 0);
	(void)connect(s->fd, (const struct sockaddr *)&to, sizeof to);
	while (sockets_ready(s->fd) == 0)
		process_wait(NEVER);
	s->boots = s->router->boots;
	return !(sockets_ready(s->fd) & SOCKET_FAILED);
}

/* False if the connection has ended. */
static bool exchange(struct sdk *s)
{
	ssize_t n = s->out.n > 0 ? send(s->fd, s->out.p, s->out.n, 0) : 0;

	if (n > 0)
		buf_drop(&s->out, (size_t)n);
	while ((n = recv(s->fd, buf_room(&s->in, READ_BYTES), READ_BYTES, 0)) > 0)
		s->in.n += (size_t)n;
	return n < 0 && errno == EAGAIN;
}

static void check_wait(const struct sdk *s, const char *operation, enum need need, uint64_t from)
{
	const struct process *router = s->router->process[ROUTER];
	uint64_t since = router->stalled_at > from ? router->stalled_at : from;

	if (world.now > liveness_due(s->router, need, from))
		world_fail("late: %s reaches a quorum, and has not answered %s of %s for %.3f s", router->name, operation,
		           world.running->name, (double)(world.now - from) / SEC);
	if (process_runs(router) && world.now > since + ANSWER_US)
		world_fail("answer: %s does not answer %s of %s", router->name, operation, world.running->name);
}

static enum sdk_end await_answer(struct sdk *s, const char *operation, enum need need, uint64_t patience_us)
{
	struct bench_http http = { 0 };
	uint64_t from = world.now;

	for (;;) {
		bool is_open = exchange(s) && s->router->boots == s->boots;
		enum bench_http_step step = bench_http_read(&http, &s->in);

		if (step == BENCH_HTTP_BAD)
			world_fail("answer: %s gets something that is not one answer", world.running->name);
		check_wait(s, operation, need, from);
		if (step == BENCH_HTTP_DONE) {
			s->status = http.status;
			s->body = http.body;
			if (!http.keep_alive)
				sdk_hang_up(s);
			return SDK_ANSWERED;
		}
		if (!is_open)
			return SDK_LOST;
		if (world.now - from >= patience_us)
			return SDK_ABANDONED;
		process_wait(world.now + LOOK_US);
	}
}

void sdk_call(struct sdk *s, const char *operation, struct bytes body, enum need need, uint64_t patience_us)
{
	const char *router = s->router->process[ROUTER]->name;

	world.count.requests++;
	world_say("%s asks %s: %s %.*s", world.running->name, router, operation, BYTES_ARG(body));
	sign(s, operation, body, (int64_t)(clock_wall_us() / SEC));
	buf_clear(&s->in);
	s->status = 0;
	s->body = BYTES_LIT("no answer");
	s->end = open_connection(s) ? await_answer(s, operation, need, patience_us) : SDK_UNSENT;
	if (s->end != SDK_ANSWERED)
		sdk_hang_up(s);
	world_say("%s hears %s: %d %.*s", world.running->name, router, s->status, BYTES_ARG(s->body));
	world.count.unknown += s->status == 500;
	world.count.unavailable += s->status == 503;
}

bool sdk_says(const struct sdk *s, const char *text)
{
	return memmem(s->body.p, s->body.n, text, strlen(text)) != NULL;
}
