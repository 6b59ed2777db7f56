/* client_async: failover among URLs, and what is never sent twice.  The servers run on the client's own loop. */
#include "client/client_async.h"

#include <arpa/inet.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "check.h"
#include "client/client_libcurl.h"
#include "http/http.h"

#define PATIENT_MS 60000

static uv_loop_t loop;

/* --- a good server, which answers with the request's body --------------------------------------------------------- */

struct echo {
	struct http_server *server;
	char url[40];
	int status, requests;
	char seen[200]; /* of the last request */
};

static void on_echo(struct http_req *req, void *arg)
{
	const struct httpmsg *m = http_msg(req);
	struct echo *e = arg;
	int n = snprintf(e->seen, sizeof e->seen, "%.*s?%.*s", BYTES_ARG(m->path), BYTES_ARG(m->query));

	for (size_t i = 0; i < m->headers_n; i++)
		n += snprintf(e->seen + n, sizeof e->seen - (size_t)n, " %.*s=%.*s", BYTES_ARG(m->headers[i].name),
		              BYTES_ARG(m->headers[i].value));
	e->requests++;
	http_answer(req, e->status, "text/plain", m->body);
}

static void echo_open(struct echo *e, int status)
{
	*e = (struct echo){ .status = status, .server = http_listen(&loop, &(struct http_options){ 0 }, on_echo, e) };
	snprintf(e->url, sizeof e->url, "http://127.0.0.1:%d", http_port(e->server));
}

static void on_drained(void *server)
{
	http_free(server);
}

/* --- a server that the test plays by hand ------------------------------------------------------------------------- */

struct raw {
	int fd;
	char url[40];
};

/* backlog < 0: connections are refused. */
static struct raw raw_open(const char *scheme, int backlog)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	struct raw r = { .fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0) };
	socklen_t n = sizeof at;

	CHECK(bind(r.fd, (struct sockaddr *)&at, n) == 0 && getsockname(r.fd, (struct sockaddr *)&at, &n) == 0);
	CHECK(backlog < 0 || listen(r.fd, backlog) == 0);
	snprintf(r.url, sizeof r.url, "%s://127.0.0.1:%d", scheme, ntohs(at.sin_port));
	return r;
}

static int raw_accept(const struct raw *r)
{
	int fd;

	while ((fd = accept4(r->fd, NULL, NULL, SOCK_NONBLOCK)) < 0)
		uv_run(&loop, UV_RUN_NOWAIT);
	return fd;
}

/* Reads a request whose body ends in "!". */
static void raw_read(int fd)
{
	for (char c = 0; c != '!';)
		if (read(fd, &c, 1) != 1)
			uv_run(&loop, UV_RUN_NOWAIT);
}

static void raw_write(int fd, const char *text)
{
	CHECK_INT(write(fd, text, strlen(text)), strlen(text));
}

/* --- the client --------------------------------------------------------------------------------------------------- */

static struct {
	struct client_async *c;
	int done, status;
	enum client_http_end end;
	struct buf body;
	char why[CLIENT_ASYNC_WHY_MAX], type[40];
} t;

static size_t headers(void *arg, struct bytes host, struct httpmsg_header out[CLIENT_ASYNC_HEADERS_MAX])
{
	(void)arg;
	CHECK(bytes_starts(host, BYTES_LIT("127.0.0.1:")));
	out[0] = (struct httpmsg_header){ BYTES_LIT("Host"), BYTES_LIT("other") };
	out[1] = (struct httpmsg_header){ BYTES_LIT("X-Empty"), BYTES_NONE };
	return 2;
}

static bool is_unfit(const struct client_async_answer *a)
{
	return a->status == 503;
}

static void on_done(void *arg, const struct client_async_answer *a)
{
	(void)arg;
	t.done++;
	uv_stop(&loop); /* after a timer, UV_RUN_ONCE would still wait for a socket */
	t.end = a->end;
	t.status = a->status;
	buf_clear(&t.body);
	buf_bytes(&t.body, a->body);
	snprintf(t.why, sizeof t.why, "%s", a->why != NULL ? a->why : "");
	snprintf(t.type, sizeof t.type, "%.*s", BYTES_ARG(a->type));
}

static void begin(char *first, char *second)
{
	alarm(300);
	signal(SIGPIPE, SIG_IGN);
	t.c = client_async_new(&loop);
	client_async_aim(t.c, &(struct cluster_addrs){ (char *[]){ first, second }, second != NULL ? 2 : 1 }, NULL);
}

static void post(struct bytes body, bool repeatable, uint64_t timeout_ms)
{
	t.done = 0;
	client_async_post(t.c, &(struct client_async_request){ .target = "/a/../b?c=%2F", .body = body, .timeout_ms = timeout_ms,
	                                                       .answer_bytes_max = 4 << 20, .repeatable = repeatable,
	                                                       .headers = headers, .is_unfit = is_unfit, .done = on_done });
	CHECK_INT(t.done, 0);
}

static enum client_http_end await(void)
{
	while (t.done == 0)
		uv_run(&loop, UV_RUN_ONCE);
	return t.end;
}

static enum client_http_end call(bool repeatable)
{
	post(BYTES_LIT("hi!"), repeatable, PATIENT_MS);
	return await();
}

static void end(struct echo *e)
{
	client_async_free(t.c);
	http_drain(e->server, on_drained, e->server);
	while (uv_run(&loop, UV_RUN_DEFAULT) != 0)
		;
	CHECK_INT(uv_loop_close(&loop), 0);
	buf_fini(&t.body);
}

static void open_loop_and(struct echo *e)
{
	uv_loop_init(&loop);
	echo_open(e, 200);
}

/* --- tests -------------------------------------------------------------------------------------------------------- */

static bool writes_share_connections(void)
{
	struct client_libcurl lib;

	return client_libcurl_load(&lib) && lib.version_info(CURLVERSION_NOW)->version_num >= CURL_VERSION_BITS(7, 80, 0);
}

TEST(sends_only_what_it_is_given_over_one_connection_and_no_proxy)
{
	struct raw proxy = raw_open("http", -1);
	struct echo e;

	setenv("http_proxy", proxy.url, 1);
	unsetenv("no_proxy");
	unsetenv("NO_PROXY");
	open_loop_and(&e);
	begin(e.url, NULL);
	for (int i = 0; i < 3; i++)
		CHECK_INT(call(false), CLIENT_HTTP_ANSWERED);
	CHECK_STR(e.seen, "/a/../b?c=%2F Host=other X-Empty= Content-Length=3");
	CHECK(t.status == 200 && bytes_is(buf_view(&t.body), "hi!"));
	CHECK_STR(t.type, "text/plain");
	CHECK_INT(http_counts(e.server)->accepted, writes_share_connections() ? 1 : 3);
	end(&e);
	close(proxy.fd);
}

TEST(carries_large_bodies_up_to_the_bound)
{
	struct bytes large = { mem_new((4 << 20) + 1), 4 << 20 };
	struct echo e;

	open_loop_and(&e);
	begin(e.url, NULL);
	post(large, false, PATIENT_MS);
	CHECK_INT(client_async_load(t.c).bytes, large.n);
	CHECK(await() == CLIENT_HTTP_ANSWERED && bytes_eq(buf_view(&t.body), large));
	large.n++;
	post(large, false, PATIENT_MS);
	CHECK(await() == CLIENT_HTTP_LOST && strstr(t.why, "too large") != NULL);
	CHECK(client_async_load(t.c).requests == 0 && client_async_load(t.c).bytes == 0);
	end(&e);
	free((void *)large.p);
}

TEST(fails_over_and_stays_there)
{
	struct raw dead = raw_open("http", -1);
	struct echo e;

	open_loop_and(&e);
	begin(dead.url, e.url);
	CHECK_INT(call(false), CLIENT_HTTP_ANSWERED);
	listen(dead.fd, 1);
	client_async_aim(t.c, &(struct cluster_addrs){ (char *[]){ dead.url, e.url }, 2 }, NULL);
	CHECK_INT(call(false), CLIENT_HTTP_ANSWERED);
	CHECK(e.requests == 2 && accept(dead.fd, NULL, NULL) < 0);
	end(&e);
	close(dead.fd);
}

TEST(names_every_url_if_none_works)
{
	struct raw a = raw_open("http", -1), b = raw_open("http", -1);
	char *wanted = mem_fmt("%s: Connection refused; %s: Connection refused", a.url, b.url);
	struct echo e;

	open_loop_and(&e);
	begin(a.url, b.url);
	CHECK_INT(call(false), CLIENT_HTTP_UNSENT);
	CHECK_STR(t.why, wanted);
	end(&e);
	free(wanted);
	close(a.fd);
	close(b.fd);
}

TEST(leaves_a_url_whose_handshake_never_ends)
{
	struct raw silent = raw_open("https", 1);
	struct echo e;

	open_loop_and(&e);
	begin(silent.url, e.url);
	CHECK(call(false) == CLIENT_HTTP_ANSWERED && e.requests == 1);
	end(&e);
	close(silent.fd);
}

/* libcurl by itself would send it again, because the connection was a kept one. */
TEST(does_not_repeat_a_request_that_has_left)
{
	struct raw r = raw_open("http", 4);
	struct echo e;
	char c;
	int fd;

	open_loop_and(&e);
	begin(r.url, e.url);
	post(BYTES_LIT("first!"), true, PATIENT_MS);
	raw_read(fd = raw_accept(&r));
	raw_write(fd, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
	CHECK_INT(await(), CLIENT_HTTP_ANSWERED);
	post(BYTES_LIT("second!"), false, 2000);
	if (!writes_share_connections()) {
		int kept = fd;

		fd = raw_accept(&r);
		close(kept);
	}
	raw_read(fd);
	close(fd);
	CHECK(await() == CLIENT_HTTP_LOST && e.requests == 0);
	fd = accept4(r.fd, NULL, NULL, SOCK_NONBLOCK);
	CHECK(fd < 0 || read(fd, &c, 1) <= 0);
	CHECK(call(false) == CLIENT_HTTP_ANSWERED && e.requests == 1);
	end(&e);
	close(fd);
	close(r.fd);
}

TEST(repeats_a_repeatable_request_at_the_next_url)
{
	struct raw r = raw_open("http", 4);
	struct echo e;
	int fd;

	open_loop_and(&e);
	begin(r.url, e.url);
	post(BYTES_LIT("hi!"), true, PATIENT_MS);
	raw_read(fd = raw_accept(&r));
	close(fd);
	CHECK(await() == CLIENT_HTTP_ANSWERED && e.requests == 1);
	end(&e);
	close(r.fd);
}

TEST(moves_on_after_an_unfit_answer)
{
	struct echo e, unfit;

	open_loop_and(&e);
	echo_open(&unfit, 503);
	begin(unfit.url, e.url);
	CHECK(call(false) == CLIENT_HTTP_ANSWERED && t.status == 503 && e.requests == 0);
	CHECK(call(false) == CLIENT_HTTP_ANSWERED && t.status == 200);
	e.status = 503;
	unfit.status = 200;
	CHECK(call(true) == CLIENT_HTTP_ANSWERED && t.status == 200 && e.requests == 2);
	http_drain(unfit.server, on_drained, unfit.server);
	end(&e);
}

TEST(the_timeout_counts_from_the_last_progress)
{
	struct raw r = raw_open("http", 4);
	uint64_t last_ms = 0;
	struct echo e;
	int fd;

	open_loop_and(&e);
	begin(r.url, NULL);
	post(BYTES_LIT("hi!"), false, 500);
	raw_read(fd = raw_accept(&r));
	raw_write(fd, "HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\n");
	for (int i = 0; i < 10; i++) {
		last_ms = clock_ms();
		raw_write(fd, "x");
		while (clock_ms() < last_ms + 100)
			uv_run(&loop, UV_RUN_ONCE);
	}
	CHECK(await() == CLIENT_HTTP_LOST && strstr(t.why, "no response in time") != NULL);
	CHECK(clock_ms() >= last_ms + 500);
	end(&e);
	close(fd);
	close(r.fd);
}

TEST(free_ends_the_requests_in_progress)
{
	struct raw r = raw_open("http", 4);
	struct echo e;
	int fd;

	open_loop_and(&e);
	begin(r.url, NULL);
	post(BYTES_LIT("hi!"), false, PATIENT_MS);
	raw_read(fd = raw_accept(&r));
	end(&e);
	CHECK(t.done == 1 && t.end == CLIENT_HTTP_LOST);
	close(fd);
	close(r.fd);
}

CHECK_MAIN(X(sends_only_what_it_is_given_over_one_connection_and_no_proxy) X(carries_large_bodies_up_to_the_bound)
           X(fails_over_and_stays_there) X(names_every_url_if_none_works) X(leaves_a_url_whose_handshake_never_ends)
           X(does_not_repeat_a_request_that_has_left) X(repeats_a_repeatable_request_at_the_next_url)
           X(moves_on_after_an_unfit_answer) X(the_timeout_counts_from_the_last_progress) X(free_ends_the_requests_in_progress))
