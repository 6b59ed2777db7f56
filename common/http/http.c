#include "http/http.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "http/http_conn.h"
#include "os/unix_socket.h"

#define BACKLOG 1024

/* --- the loop and timeouts ---------------------------------------------------------------------------------------- */

static void service_connections(struct http_server *s)
{
	struct http_conn *c;

	while ((c = STAILQ_FIRST(&s->dirty)) != NULL) {
		STAILQ_REMOVE_HEAD(&s->dirty, dirty_link);
		c->dirty = false;
		http_conn_turn(c);
	}
	if (s->budget->unsent > 0 && !http_budget_below(s->budget, HTTP_BUDGET_ALL))
		http_budget_overdrawn(s->budget);
}

/*
 * Connections are serviced twice in each turn of the loop: after input was read, and before polling, for answers that a
 * timer has produced.
 */
static void on_check(uv_check_t *h)
{
	service_connections(h->data);
}

static void on_prepare(uv_prepare_t *h)
{
	service_connections(h->data);
}

static void on_tick(uv_timer_t *h)
{
	struct http_server *s = h->data;
	uint64_t now = uv_now(s->loop);

	if (s->counts.connections == 0) {
		uv_timer_stop(h);
		return;
	}
	http_budget_tick(s->budget, now);
	for (int w = 0; w < HTTP_CONN_WAITS; w++) {
		struct http_conn *c, *next;

		if (s->limit_ms[w] == 0)
			continue;
		for (c = TAILQ_FIRST(&s->waits[w]); c != NULL && now - c->since_ms >= s->limit_ms[w]; c = next) {
			next = TAILQ_NEXT(c, link);
			http_conn_expire(c, now);
		}
	}
}

static void tick_start(struct http_server *s)
{
	unsigned tick = s->budget->stall_ms / 4 < HTTP_CONN_TICK_MS_MAX ? s->budget->stall_ms / 4 + 1
	                                                                : HTTP_CONN_TICK_MS_MAX;

	if (uv_is_active((uv_handle_t *)&s->timer))
		return;
	for (int w = 0; w < HTTP_CONN_WAITS; w++)
		if (s->limit_ms[w] > 0 && s->limit_ms[w] / 4 < tick)
			tick = s->limit_ms[w] / 4 + 1;
	uv_timer_start(&s->timer, on_tick, tick, tick);
}

/* --- accepting ---------------------------------------------------------------------------------------------------- */

static int handle_init(const struct http_server *s, void *h)
{
	return s->path != NULL ? uv_pipe_init(s->loop, h, 0) : uv_tcp_init(s->loop, h);
}

static void reject_connection(struct http_server *s, struct http_conn *c)
{
	s->counts.full++;
	if (!s->full_logged)
		log_warn("http: %u connections are open, which is the limit, and none is idle: new ones are rejected",
		         s->budget->connections - 1);
	s->full_logged = true;
	http_conn_turn_away(c);
}

/* False if the connection has been reset already. */
static bool note_source(struct http_server *s, struct http_conn *c)
{
	union {
		struct sockaddr any;
		struct sockaddr_in v4;
		struct sockaddr_in6 v6;
	} peer;
	int n = sizeof peer;

	c->source = (struct http_source){ .tls = s->tls != NULL };
	if (s->path != NULL)
		return true;
	if (uv_tcp_getpeername(&c->h.tcp, &peer.any, &n) != 0)
		return false;
	if (peer.any.sa_family == AF_INET6) {
		c->source.ip = peer.v6.sin6_addr;
	} else if (peer.any.sa_family == AF_INET) {
		memset(&c->source.ip.s6_addr[10], 0xff, 2);
		memcpy(&c->source.ip.s6_addr[12], &peer.v4.sin_addr, 4);
	}
	return true;
}

static void serve_connection(struct http_server *s, struct http_conn *c)
{
	s->counts.accepted++;
	if (!note_source(s, c)) {
		http_conn_close(c);
		return;
	}
	if (!http_budget_room_for_connection(s)) {
		reject_connection(s, c);
		return;
	}
	if (s->open < s->connections_max / 2 && s->budget->connections < s->budget->connections_max / 2)
		s->full_logged = false;
	if (s->path == NULL)
		uv_tcp_nodelay(&c->h.tcp, 1);
	tick_start(s);
	http_conn_start(c);
}

static struct http_conn *connection_new(struct http_server *s)
{
	struct http_conn *c = http_conn_new(s);
	int rc = handle_init(s, &c->h);

	assert(rc == 0);
	return c;
}

static void on_connection(uv_stream_t *listener, int status)
{
	struct http_server *s = listener->data;
	struct http_conn *c;

	/* Out of descriptors: libuv has accepted and closed the connection with the one it keeps in reserve. */
	if (status < 0) {
		s->counts.full++;
		if (!s->full_logged)
			log_warn("http: accept: %s", uv_strerror(status));
		s->full_logged = true;
		return;
	}
	c = connection_new(s);
	if (uv_accept(listener, &c->h.stream) == 0)
		serve_connection(s, c);
	else
		http_conn_close(c);
}

void http_adopt(struct http_server *s, int fd)
{
	struct http_conn *c = connection_new(s);

	assert(s->pass != NULL && !s->draining);
	if (uv_tcp_open(&c->h.tcp, fd) == 0) {
		serve_connection(s, c);
	} else {
		close(fd);
		http_conn_close(c);
	}
}

void http_shed(struct http_server *s, unsigned n)
{
	struct http_conn *c;

	assert(s->pass != NULL);
	s->shed = n;
	if (n == HTTP_SHED_ALL)
		TAILQ_FOREACH(c, &s->waits[HTTP_CONN_IDLE], link)
			http_conn_touch(c);
}

/* --- listening ---------------------------------------------------------------------------------------------------- */

/*
 * Some clients try only the first address of localhost, which may be [::1].  So the server listens there, too, if the
 * machine has it.
 */
static void bind_twin(struct http_server *s)
{
	struct sockaddr_in6 addr;
	int rc;

	uv_ip6_addr("::1", s->port, &addr);
	rc = uv_tcp_bind(&s->twin, (const struct sockaddr *)&addr, UV_TCP_IPV6ONLY);
	if (rc == 0)
		rc = uv_listen((uv_stream_t *)&s->twin, BACKLOG, on_connection);
	if (rc == UV_EADDRINUSE)
		log_warn("http: another program serves at [::1]:%d, so clients of localhost may reach it instead",
		         s->port);
}

static int bind_tcp(struct http_server *s, const struct http_options *o, const char *name)
{
	bool local = o->host != NULL && strcmp(o->host, "localhost") == 0;
	const char *host = o->host == NULL || local ? "127.0.0.1" : o->host;
	struct sockaddr_storage addr;
	int n = sizeof addr, rc;

	if (uv_ip4_addr(host, o->port, (struct sockaddr_in *)&addr) != 0 &&
	    uv_ip6_addr(host, o->port, (struct sockaddr_in6 *)&addr) != 0) {
		log_err("%s: not a numeric address", name);
		return -1;
	}
	rc = uv_tcp_bind(&s->listener.tcp, (const struct sockaddr *)&addr, 0);
	if (rc == 0)
		rc = uv_listen(&s->listener.stream, BACKLOG, on_connection);
	if (rc == 0)
		rc = uv_tcp_getsockname(&s->listener.tcp, (struct sockaddr *)&addr, &n);
	if (rc != 0) {
		log_err("%s: %s", name, uv_strerror(rc));
		return -1;
	}
	s->port = ntohs(addr.ss_family == AF_INET6 ? ((struct sockaddr_in6 *)&addr)->sin6_port
	                                           : ((struct sockaddr_in *)&addr)->sin_port);
	if (local)
		bind_twin(s);
	return 0;
}

static int bind_path(struct http_server *s)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), rc;

	s->owns_path = fd >= 0 && unix_socket_bind(fd, s->path) == 0;
	rc = s->owns_path ? uv_pipe_open(&s->listener.pipe, fd) : uv_translate_sys_error(errno);
	if (rc != 0 && fd >= 0)
		close(fd);
	if (rc == 0)
		rc = uv_listen(&s->listener.stream, BACKLOG, on_connection);
	if (rc != 0) {
		log_err("%s: %s", s->path, uv_strerror(rc));
		return -1;
	}
	return 0;
}

static void on_handle_closed(uv_handle_t *h)
{
	struct http_server *s = h->data;

	s->handles--;
	http_closed(s);
}

static void close_listeners(struct http_server *s)
{
	if (!uv_is_closing(&s->listener.handle))
		uv_close(&s->listener.handle, on_handle_closed);
	if (!uv_is_closing((uv_handle_t *)&s->twin))
		uv_close((uv_handle_t *)&s->twin, on_handle_closed);
}

size_t http_give_listeners(struct http_server *s, bool (*pass)(void *arg, int fd), void *arg,
                           int fds[HTTP_LISTENERS_MAX])
{
	const uv_handle_t *all[] = { &s->listener.handle, (uv_handle_t *)&s->twin };
	size_t n = 0;
	uv_os_fd_t fd;

	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		if (uv_is_active(all[i]) && uv_fileno(all[i], &fd) == 0 &&
		    (fds[n] = fcntl(fd, F_DUPFD_CLOEXEC, 0)) >= 0)
			n++;
	close_listeners(s);
	s->pass = pass;
	s->pass_arg = arg;
	return n;
}

void http_take_listener(struct http_server *s, int fd)
{
	uv_tcp_t *h = uv_is_active(&s->listener.handle) ? &s->twin : &s->listener.tcp;
	int rc;

	if (uv_is_closing((uv_handle_t *)h)) {
		uv_tcp_init(s->loop, h);
		h->data = s;
		s->handles++;
	}
	rc = uv_tcp_open(h, fd);
	if (rc != 0)
		close(fd);
	if (rc != 0 || (rc = uv_listen((uv_stream_t *)h, BACKLOG, on_connection)) != 0)
		log_err("http: cannot take a listening socket over: %s", uv_strerror(rc));
}

static void remove_path(struct http_server *s)
{
	if (s->owns_path)
		unlink(s->path);
	s->owns_path = false;
}

static void handles_close(struct http_server *s)
{
	uv_handle_t *all[] = { &s->listener.handle, (uv_handle_t *)&s->twin, (uv_handle_t *)&s->timer,
		               (uv_handle_t *)&s->prepare, (uv_handle_t *)&s->check };

	remove_path(s);
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		if (!uv_is_closing(all[i]))
			uv_close(all[i], on_handle_closed);
}

static struct http_server *server_new(uv_loop_t *loop, const struct http_options *o)
{
	struct http_server *s = mem_new(sizeof *s);

	s->loop = loop;
	s->path = mem_str_or_null(o->path);
	s->connections_max = o->connections_max > 0 ? o->connections_max : HTTP_CONNECTIONS_DEFAULT;
	s->budget = o->budget != NULL ? o->budget : &s->own_budget;
	if (o->budget == NULL)
		http_budget_init(s->budget);
	LIST_INSERT_HEAD(&s->budget->servers, s, link);
	s->guard = o->guard;
	s->headers = o->headers;
	s->pass = o->pass;
	s->pass_arg = o->pass_arg;
	s->limit_ms[HTTP_CONN_HEAD] = o->head_ms > 0 ? o->head_ms : 10000;
	s->limit_ms[HTTP_CONN_BODY] = o->body_ms > 0 ? o->body_ms : 30000;
	s->limit_ms[HTTP_CONN_WRITE] = s->limit_ms[HTTP_CONN_BODY];
	s->limit_ms[HTTP_CONN_IDLE] = o->idle_ms > 0 ? o->idle_ms : HTTP_IDLE_MS_DEFAULT;
	s->limit_ms[HTTP_CONN_LINGER] = HTTP_CONN_LINGER_MS;
	for (int w = 0; w < HTTP_CONN_WAITS; w++)
		TAILQ_INIT(&s->waits[w]);
	TAILQ_INIT(&s->unused);
	STAILQ_INIT(&s->dirty);
	TAILQ_INIT(&s->spare);
	s->rx = mem_new(HTTP_CONN_READ_BYTES);
	s->plain = mem_new(HTTP_CONN_READ_BYTES);
	http_answer_init(s);
	uv_timer_init(loop, &s->timer);
	uv_prepare_init(loop, &s->prepare);
	uv_check_init(loop, &s->check);
	handle_init(s, &s->listener);
	uv_tcp_init(loop, &s->twin);
	s->handles = 5;
	s->twin.data = s->timer.data = s->prepare.data = s->check.data = s->listener.handle.data = s;
	return s;
}

struct http_server *http_listen(uv_loop_t *loop, const struct http_options *o,
                                void (*handler)(struct http_req *req, void *arg), void *arg)
{
	struct http_server *s = server_new(loop, o);
	char *name = mem_fmt(o->host != NULL && strchr(o->host, ':') != NULL ? "http: [%s]:%d" : "http: %s:%d",
	                     o->host != NULL ? o->host : "127.0.0.1", o->port);
	bool ok = true;

	s->handler = handler;
	s->arg = arg;
	if (o->tls_pem.n > 0) {
		s->tls = tls_ctx_of(o->tls_pem);
		ok = s->tls != NULL;
	} else if (o->tls_cert != NULL || o->tls_key != NULL) {
		if (o->tls_cert == NULL || o->tls_key == NULL)
			log_err("http: TLS needs both a certificate and a key");
		else
			s->tls = tls_ctx_new(o->tls_cert, o->tls_key, o->tls_password);
		ok = s->tls != NULL;
	}
	if (ok && s->pass == NULL)
		ok = (s->path != NULL ? bind_path(s) : bind_tcp(s, o, name)) == 0;
	free(name);
	if (!ok) {
		http_free(s);
		return NULL;
	}
	uv_prepare_start(&s->prepare, on_prepare);
	uv_check_start(&s->check, on_check);
	uv_unref((uv_handle_t *)&s->prepare);
	uv_unref((uv_handle_t *)&s->check);
	return s;
}

int http_port(const struct http_server *s)
{
	return s->port;
}

const struct http_counts *http_counts(const struct http_server *s)
{
	return &s->counts;
}

bool http_crowded(const struct http_server *s)
{
	const struct http_budget *b = s->budget;

	return s->open >= s->connections_max - s->connections_max / 10 ||
	       b->connections >= b->connections_max - b->connections_max / 10;
}

struct tls_ctx *http_tls(const struct http_server *s)
{
	return s->tls;
}

struct httpmsg *http_msg(struct http_req *req)
{
	return &req->msg;
}

void http_last(struct http_req *req)
{
	req->msg.keep_alive = false;
	req->conn->stop = true;
}

const struct http_source *http_source(const struct http_req *req)
{
	return &req->source;
}

bool http_gone(const struct http_req *req)
{
	return req->conn == NULL;
}

bool http_hung_up(const struct http_req *req)
{
	return req->conn == NULL || req->conn->eof;
}

/* --- ending ------------------------------------------------------------------------------------------------------- */

void http_closed(struct http_server *s)
{
	if (!s->draining || s->counts.connections > 0 || s->held > 0)
		return;
	handles_close(s);
	if (s->handles == 0 && s->done != NULL) {
		void (*done)(void *arg) = s->done;

		s->done = NULL;
		done(s->done_arg);
	}
}

void http_drain(struct http_server *s, void (*done)(void *arg), void *arg)
{
	assert(!s->draining);
	s->draining = true;
	s->done = done;
	s->done_arg = arg;
	remove_path(s);
	close_listeners(s);
	for (int w = 0; w < HTTP_CONN_WAITS; w++) {
		struct http_conn *c;

		/* Each connection stops reading, and closes when it is next serviced or when its answers are sent. */
		TAILQ_FOREACH(c, &s->waits[w], link) {
			c->stop = true;
			http_conn_touch(c);
		}
	}
	service_connections(s);
	http_closed(s);
}

static void free_drained(void *arg)
{
	struct http_server *s = arg;
	struct http_req *req;

	while ((req = TAILQ_FIRST(&s->spare)) != NULL) {
		TAILQ_REMOVE(&s->spare, req, link);
		httpmsg_fini(&req->msg);
		buf_fini(&req->reply);
		free(req);
	}
	LIST_REMOVE(s, link);
	http_answer_fini(s);
	tls_ctx_free(s->tls);
	free(s->rx);
	free(s->plain);
	free(s->path);
	free(s);
}

/* libuv uses the handles inside the server until they are closed, which takes a turn of the loop. */
void http_free(struct http_server *s)
{
	if (s == NULL)
		return;
	if (!s->draining) {
		http_drain(s, free_drained, s);
	} else if (s->handles > 0) {
		s->done = free_drained;
		s->done_arg = s;
	} else {
		free_drained(s);
	}
}
