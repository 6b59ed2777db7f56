#include "http/http_conn.h"

#include <assert.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "base/mem.h"

/* OpenSSL's buffers never shrink, so it gets one record at a time. */
#define TLS_PIECE_BYTES ((size_t)16 << 10)

/* --- requests ----------------------------------------------------------------------------------------------------- */

static struct http_req *req_new(struct http_conn *c)
{
	struct http_server *s = c->server;
	struct http_req *req = TAILQ_FIRST(&s->spare);

	if (req != NULL) {
		TAILQ_REMOVE(&s->spare, req, link);
		s->spare_n--;
	} else {
		req = mem_new(sizeof *req);
		httpmsg_init(&req->msg);
		req->server = s;
	}
	req->conn = c;
	req->source = c->source;
	return req;
}

void http_conn_req_free(struct http_req *req)
{
	struct http_server *s = req->server;

	s->budget->requests -= req->counted;
	if (s->spare_n == HTTP_CONN_SPARE_MAX || s->draining) {
		httpmsg_fini(&req->msg);
		buf_fini(&req->reply);
		free(req);
		return;
	}
	httpmsg_reset(&req->msg);
	if (req->reply.cap > HTTP_CONN_KEEP_BYTES)
		buf_fini(&req->reply);
	else
		buf_clear(&req->reply);
	req->conn = NULL;
	req->handed = req->answered = req->closes = req->head_done = req->continue_due = false;
	req->counted = 0;
	TAILQ_INSERT_HEAD(&s->spare, req, link);
	s->spare_n++;
}

/* Make a part of b, which is left empty. */
static void add_part(struct http_conn *c, struct buf *b)
{
	struct http_conn_part *p = mem_new(sizeof *p);

	buf_fit(b);
	p->bytes = *b;
	*b = (struct buf){ 0 };
	c->parts_bytes += p->bytes.n;
	STAILQ_INSERT_TAIL(&c->parts, p, link);
}

/* The caller gets the buffer of the first part. */
static struct buf take_part(struct http_conn *c)
{
	struct http_conn_part *p = STAILQ_FIRST(&c->parts);
	struct buf b = p->bytes;

	STAILQ_REMOVE_HEAD(&c->parts, link);
	c->parts_bytes -= b.n;
	free(p);
	return b;
}

static void free_part(struct http_conn *c)
{
	struct buf b = take_part(c);

	buf_fini(&b);
}

static void follow_with(struct http_conn *c, struct buf *reply)
{
	if (reply->n <= HTTP_CONN_SLICE_BYTES) {
		buf_bytes(&c->out, buf_view(reply));
		return;
	}
	if (c->out.n > 0)
		add_part(c, &c->out);
	add_part(c, reply);
}

/* The answer to req, the first request, is in out.  Now the answers that waited for it can follow. */
static void advance(struct http_conn *c, struct http_req *req)
{
	for (;;) {
		if (c->out.n > HTTP_CONN_SLICE_BYTES)
			add_part(c, &c->out);
		c->holds_write |= !req->msg.repeatable;
		c->ended |= req->closes;
		c->stop |= req->closes;
		TAILQ_REMOVE(&c->reqs, req, link);
		c->reqs_n--;
		http_conn_req_free(req);
		req = TAILQ_FIRST(&c->reqs);
		if (c->ended || req == NULL || !req->answered)
			return;
		follow_with(c, &req->reply);
	}
}

static size_t memory_of(const struct buf *b)
{
	return b->n > 0 ? b->cap : 0;
}

static void count_unsent(struct http_conn *c)
{
	size_t n = memory_of(&c->out) + c->parts_bytes + memory_of(&c->sending);
	const struct http_req *req;

	if (n == 0)
		c->holds_write = false;
	TAILQ_FOREACH(req, &c->reqs, link)
		n += memory_of(&req->reply);
	c->server->budget->unsent += n - c->unsent;
	c->unsent = n;
}

static void count_body(struct http_req *req)
{
	size_t n = httpmsg_body_memory(&req->msg);

	req->server->budget->requests += n - req->counted;
	req->counted = n;
}

void http_conn_answered(struct http_req *req)
{
	struct http_conn *c = req->conn;

	if (TAILQ_FIRST(&c->reqs) == req)
		advance(c, req);
	else if (req->reply.n > HTTP_CONN_SLICE_BYTES)
		buf_fit(&req->reply);
	count_unsent(c);
	http_conn_touch(c);
}

void http_conn_touch(struct http_conn *c)
{
	if (c->dirty || c->closing)
		return;
	c->dirty = true;
	STAILQ_INSERT_TAIL(&c->server->dirty, c, dirty_link);
}

/* --- waiting ------------------------------------------------------------------------------------------------------ */

static size_t progress(const struct http_conn *c)
{
	if (c->wait == HTTP_CONN_WRITE)
		return c->sliced;
	if (c->wait == HTTP_CONN_LINGER)
		return c->dropped;
	return c->wait == HTTP_CONN_BODY && c->reading != NULL ? httpmsg_body_got(&c->reading->msg) : 0;
}

static enum http_conn_wait wait_for(const struct http_conn *c)
{
	if (c->lingering)
		return HTTP_CONN_LINGER;
	if (c->writing)
		return HTTP_CONN_WRITE;
	if (c->paused || c->stop)
		return HTTP_CONN_HANDLER;
	if (c->reading != NULL && httpmsg_started(&c->reading->msg))
		return c->reading->head_done ? HTTP_CONN_BODY : HTTP_CONN_HEAD;
	if (c->reqs_n > 0)
		return HTTP_CONN_HANDLER;
	/* Connection pools open connections before they need them. */
	return c->tls != NULL && !tls_is_open(c->tls) ? HTTP_CONN_HEAD : HTTP_CONN_IDLE;
}

static void wait_update(struct http_conn *c)
{
	enum http_conn_wait now = wait_for(c);

	if (now == c->wait && !c->again)
		return;
	TAILQ_REMOVE(&c->server->waits[c->wait], c, link);
	c->wait = now;
	c->again = false;
	c->since_ms = uv_now(c->server->loop);
	c->moved_ms = http_budget_now(c->server);
	c->mark = progress(c);
	TAILQ_INSERT_TAIL(&c->server->waits[now], c, link);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

/*
 * Refuse the request that is being read.  The refusal follows the earlier answers, and is the last one of the
 * connection.
 */
static void refuse(struct http_conn *c, int status, const char *why)
{
	struct http_req *req = c->reading;
	char text[HTTP_CONN_REFUSAL_BYTES];

	c->reading = NULL;
	c->stop = true;
	c->server->counts.refused++;
	req->msg.keep_alive = false;
	req->msg.minor = 1;
	req->msg.method = BYTES_NONE;
	req->msg.repeatable = true;
	req->handed = true;
	c->server->held++;
	http_answer_id(c->server, req->id);
	TAILQ_INSERT_TAIL(&c->reqs, req, link);
	c->reqs_n++;
	http_answer(req, status, HTTP_CONN_REFUSAL_TYPE, http_answer_refusal(text, status, why));
}

void http_conn_refuse_body(struct http_conn *c)
{
	c->server->budget->refused++;
	refuse(c, 503, "Too many large requests");
}

static void hand_over(struct http_conn *c)
{
	struct http_req *req = c->reading;

	c->reading = NULL;
	c->again = true;
	if (c->server->shed > 0 && c->tls != NULL && req->msg.keep_alive) {
		c->server->shed--;
		req->msg.keep_alive = false;
	}
	c->stop |= !req->msg.keep_alive;
	c->server->counts.requests++;
	req->handed = true;
	c->server->held++;
	http_answer_id(c->server, req->id);
	TAILQ_INSERT_TAIL(&c->reqs, req, link);
	c->reqs_n++;
	c->server->handler(req, c->server->arg);
}

/* The handler may unpack the body, and keep a thousand times its size. */
static void hand_over_packed(struct http_conn *c)
{
	struct http_req *req = c->reading;

	if (!http_budget_room_for_body(c)) {
		http_conn_refuse_body(c);
		return;
	}
	hand_over(c);
	if (TAILQ_LAST(&c->reqs, http_conn_reqs) == req)
		count_body(req);
}

static void mark_used(struct http_conn *c)
{
	if (c->unused)
		TAILQ_REMOVE(&c->server->unused, c, unused_link);
	c->unused = false;
}

/* More of a body has come, but not all.  False: there is no memory for it. */
static bool body_grew(struct http_conn *c, size_t by)
{
	size_t got = httpmsg_body_got(&c->reading->msg);

	if (got % HTTP_CONN_SLICE_BYTES < by)
		c->moved_ms = http_budget_now(c->server);
	count_body(c->reading);
	return got <= HTTP_BUDGET_SMALL_BYTES || http_budget_room_for_body(c);
}

/* "100 Continue" may not overtake the answers of earlier requests. */
static void send_continue(struct http_conn *c)
{
	if (c->reading == NULL || !c->reading->continue_due || c->reqs_n > 0)
		return;
	c->reading->continue_due = false;
	buf_str(&c->out, "HTTP/1.1 100 Continue\r\n\r\n");
	http_conn_touch(c);
}

/* While memory is short, a client must read its answers before it gets more. */
static bool may_parse(const struct http_conn *c)
{
	if (c->stop || c->closing)
		return false;
	if (c->reqs_n > 0 && (c->reqs_n >= HTTP_PIPELINE_MAX || c->server->held >= HTTP_PIPELINE_ALL_MAX))
		return false;
	return c->unsent == 0 ||
	       (c->unsent < HTTP_OUT_BYTES_MAX && http_budget_below(c->server->budget, HTTP_BUDGET_STALLED));
}

/* Parse and hand over what is there.  Returns how much was used: all of it, unless may_parse became false. */
static size_t parse(struct http_conn *c, struct bytes in)
{
	size_t n = in.n, used;

	while (may_parse(c) && (in.n > 0 || (c->reading != NULL && c->reading->head_done))) {
		enum httpmsg_step step;
		struct http_req *req;

		if (c->reading == NULL)
			c->reading = req_new(c);
		req = c->reading;
		step = httpmsg_feed(&req->msg, in, &used);
		in.p += used;
		in.n -= used;
		if (step == HTTPMSG_HEAD) {
			mark_used(c);
			req->head_done = true;
			req->continue_due = req->msg.expect_continue && in.n == 0;
			send_continue(c);
		} else if (step == HTTPMSG_DONE) {
			count_body(req);
			if (httpmsg_is_packed(&req->msg))
				hand_over_packed(c);
			else
				hand_over(c);
		} else if (step == HTTPMSG_BAD) {
			refuse(c, req->msg.status, req->msg.why);
		} else if (!body_grew(c, used)) {
			http_conn_refuse_body(c);
		} else {
			break;
		}
	}
	return n - in.n;
}

static void input(struct http_conn *c, struct bytes in)
{
	size_t used;

	if (c->stop)
		return; /* whatever follows a last request is dropped */
	if (c->rest.n > 0) {
		buf_bytes(&c->rest, in);
		return; /* http_conn_turn parses it later */
	}
	used = parse(c, in);
	if (used < in.n && !c->stop)
		buf_put(&c->rest, in.p + used, in.n - used);
}

static void decrypt(struct http_conn *c, struct bytes in)
{
	int got = 0;

	for (size_t at = 0; at < in.n && got == 0; at += TLS_PIECE_BYTES) {
		tls_feed(c->tls, (struct bytes){ in.p + at, MIN(in.n - at, TLS_PIECE_BYTES) });
		while ((got = tls_read(c->tls, c->server->plain, HTTP_CONN_READ_BYTES)) > 0)
			input(c, (struct bytes){ c->server->plain, (size_t)got });
	}
	if (got == TLS_CLOSED) {
		c->eof = true; /* a half close: the client still wants the answers */
		uv_read_stop(&c->h.stream);
	} else if (got < 0) {
		c->stop = c->ended = true;
	}
}

static void on_alloc(uv_handle_t *h, size_t hint, uv_buf_t *buf)
{
	struct http_conn *c = h->data;

	(void)hint;
	*buf = uv_buf_init((char *)c->server->rx, HTTP_CONN_READ_BYTES);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
	struct http_conn *c = stream->data;
	struct bytes in = { (const uint8_t *)buf->base, n > 0 ? (size_t)n : 0 };

	if (n == UV_EOF && !c->lingering) {
		c->eof = true; /* a half close, as by "nc -N": the client still wants the answers */
		http_conn_touch(c);
		return;
	}
	if (n < 0) {
		http_conn_close(c);
		return;
	}
	c->server->counts.bytes_in += in.n;
	if (c->lingering)
		c->dropped += in.n;
	if (in.n == 0 || c->lingering)
		return;
	if (c->tls == NULL)
		input(c, in);
	else
		decrypt(c, in);
	http_conn_touch(c);
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

static void on_written(uv_write_t *w, int status)
{
	struct http_conn *c = w->data;

	c->writing = false;
	if (c->sent == c->sending.n) {
		c->again |= c->encrypted == 0; /* the client has read whole answers, so the time limit starts again */
		buf_recycle(&c->sending, HTTP_CONN_KEEP_BYTES);
		c->sent = 0;
	}
	if (c->closing)
		return;
	if (status < 0)
		http_conn_close(c);
	else
		http_conn_touch(c);
}

/*
 * Write the next slice of `sending`.  libuv waits until the kernel takes it; meanwhile new answers go into the other
 * buffer.
 */
static void write_slice(struct http_conn *c)
{
	uv_buf_t v = uv_buf_init((char *)c->sending.p + c->sent,
	                         (unsigned)MIN(c->sending.n - c->sent, HTTP_CONN_SLICE_BYTES));

	c->sent += v.len;
	c->sliced += v.len;
	uv_update_time(c->server->loop); /* the client is not to blame for the earlier part of a long turn */
	c->moved_ms = http_budget_now(c->server);
	c->writing = true;
	if (uv_write(&c->write, &c->h.stream, &v, 1, on_written) != 0)
		http_conn_close(c);
}

/*
 * The kernel would take megabytes, which no budget counts.  It would also ask for more only after a third of them has
 * left, so a client that reads would seem to stall.
 */
static void limit_kernel(struct http_conn *c)
{
	int bytes = HTTP_CONN_KERNEL_BYTES;
	uv_os_fd_t fd;

	if (c->server->path == NULL && uv_fileno(&c->h.handle, &fd) == 0)
		setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof bytes);
}

/* b goes on in later turns, behind the n bytes that have left.  It is left empty. */
static void start_sending(struct http_conn *c, struct buf *b, size_t n)
{
	if (c->sliced == 0)
		limit_kernel(c);
	buf_fini(&c->sending);
	c->sending = *b;
	*b = (struct buf){ .max = b->max };
	c->sent = n;
	write_slice(c);
}

static bool encrypt_slice(struct http_conn *c, struct bytes plain)
{
	for (size_t at = 0; at < plain.n; at += TLS_PIECE_BYTES) {
		if (tls_write(c->tls, (struct bytes){ plain.p + at, MIN(plain.n - at, TLS_PIECE_BYTES) }) != 0) {
			http_conn_close(c);
			return false;
		}
		tls_out(c->tls);
	}
	return true;
}

/* A large answer is spread over several turns of the loop, so that it does not delay other connections. */
static void write_part(struct http_conn *c)
{
	const struct buf *first = &STAILQ_FIRST(&c->parts)->bytes;
	struct buf whole, *b = &whole;

	if (c->tls == NULL) {
		whole = take_part(c);
	} else {
		/* With the records' overhead it must fit into one slice. */
		size_t n = MIN(first->n - c->encrypted, HTTP_CONN_SLICE_BYTES - 1024);

		if (!encrypt_slice(c, (struct bytes){ first->p + c->encrypted, n }))
			return;
		c->encrypted = (c->encrypted + n) % first->n;
		if (c->encrypted == 0)
			free_part(c);
		b = tls_out(c->tls);
	}
	c->server->counts.bytes_out += b->n;
	start_sending(c, b, 0);
}

static void write_out(struct http_conn *c)
{
	struct buf *b = &c->out;
	uv_buf_t v;
	int n;

	if (c->writing)
		return;
	if (c->sent < c->sending.n) {
		write_slice(c);
		return;
	}
	if (!STAILQ_EMPTY(&c->parts)) {
		write_part(c);
		return;
	}
	if (c->tls != NULL) {
		if (!encrypt_slice(c, buf_view(&c->out)))
			return;
		buf_recycle(&c->out, HTTP_CONN_KEEP_BYTES);
		b = tls_out(c->tls);
	}
	if (b->n == 0)
		return;
	c->server->counts.bytes_out += b->n;
	v = uv_buf_init((char *)b->p, (unsigned)b->n);
	n = uv_try_write(&c->h.stream, &v, 1);
	if (n == (int)b->n)
		buf_recycle(b, HTTP_CONN_KEEP_BYTES);
	else if (n >= 0 || n == UV_EAGAIN)
		start_sending(c, b, n > 0 ? (size_t)n : 0);
	else
		http_conn_close(c);
}

/* Send TLS's close_notify; without it clients would consider the answer truncated. */
static void send_close_notify(struct http_conn *c)
{
	struct buf *b;
	uv_buf_t v;

	if (c->tls == NULL)
		return;
	tls_close(c->tls);
	b = tls_out(c->tls);
	v = uv_buf_init((char *)b->p, (unsigned)b->n);
	if (b->n > 0)
		uv_try_write(&c->h.stream, &v, 1);
}

/*
 * The last answer is sent.  If the server closed the connection now, with unread bytes, the connection would be reset,
 * and the client might lose the answer.  So the server ends only its own direction, and drops what the client sends
 * until the client closes.
 */
static void linger(struct http_conn *c)
{
	uv_os_fd_t fd;

	send_close_notify(c);
	c->lingering = true;
	if (uv_fileno(&c->h.handle, &fd) == 0)
		shutdown(fd, SHUT_WR);
}

static void pause_or_resume(struct http_conn *c)
{
	bool pause = !may_parse(c) && !c->stop;

	if (pause == c->paused || c->eof)
		return;
	c->paused = pause;
	if (pause)
		uv_read_stop(&c->h.stream);
	else if (uv_read_start(&c->h.stream, on_alloc, on_read) != 0)
		http_conn_close(c);
}

static bool quiet(const struct http_conn *c)
{
	return c->out.n == 0 && !c->writing && (c->tls == NULL || tls_out(c->tls)->n == 0);
}

/* Between two requests a plain connection has no state outside the kernel, so another process can take it over. */
static bool pass_on(struct http_conn *c)
{
	struct http_server *s = c->server;
	uv_os_fd_t fd;

	if (c->tls != NULL || c->eof || wait_for(c) != HTTP_CONN_IDLE || c->rest.n > 0 || !quiet(c) ||
	    uv_fileno(&c->h.handle, &fd) != 0 || !s->pass(s->pass_arg, fd))
		return false;
	s->shed--;
	http_conn_close(c);
	return true;
}

void http_conn_turn(struct http_conn *c)
{
	for (;;) {
		size_t used;

		send_continue(c);
		write_out(c);
		if (c->closing)
			return;
		count_unsent(c);
		if (c->rest.n == 0 || !may_parse(c))
			break;
		used = parse(c, buf_view(&c->rest));
		if (c->closing)
			return;
		buf_drop(&c->rest, c->stop ? c->rest.n : used);
		if (c->rest.n == 0)
			buf_recycle(&c->rest, HTTP_CONN_KEEP_BYTES);
	}
	if (c->ended && quiet(c) && !c->lingering && !c->eof)
		linger(c);
	if ((c->server->draining || c->eof) && c->reqs_n == 0 && quiet(c) && !c->lingering) {
		send_close_notify(c);
		http_conn_close(c);
		return;
	}
	if (c->server->shed > 0 && pass_on(c))
		return;
	pause_or_resume(c);
	if (!c->closing)
		wait_update(c);
}

/* --- life --------------------------------------------------------------------------------------------------------- */

struct http_conn *http_conn_new(struct http_server *s)
{
	struct http_conn *c = mem_new(sizeof *c);

	c->server = s;
	STAILQ_INIT(&c->parts);
	TAILQ_INIT(&c->reqs);
	c->wait = HTTP_CONN_HEAD;
	c->accepted_ms = c->since_ms = uv_now(s->loop);
	TAILQ_INSERT_TAIL(&s->waits[c->wait], c, link);
	s->counts.connections++;
	s->open++;
	s->budget->connections++;
	c->h.handle.data = c;
	c->write.data = c;
	return c;
}

void http_conn_start(struct http_conn *c)
{
	if (c->server->tls != NULL)
		c->tls = tls_new(c->server->tls);
	c->unused = true;
	TAILQ_INSERT_TAIL(&c->server->unused, c, unused_link);
	wait_update(c);
	if (uv_read_start(&c->h.stream, on_alloc, on_read) != 0)
		http_conn_close(c);
}

static void on_closed(uv_handle_t *h)
{
	struct http_conn *c = h->data;
	struct http_server *s = c->server;

	while (!STAILQ_EMPTY(&c->parts))
		free_part(c);
	tls_free(c->tls);
	buf_fini(&c->rest);
	buf_fini(&c->out);
	buf_fini(&c->sending);
	free(c);
	s->counts.connections--;
	http_closed(s);
}

void http_conn_close(struct http_conn *c)
{
	struct http_server *s = c->server;
	struct http_req *req;

	if (c->closing)
		return;
	c->closing = true;
	s->open--;
	s->budget->connections--;
	s->budget->unsent -= c->unsent;
	mark_used(c);
	TAILQ_REMOVE(&s->waits[c->wait], c, link);
	if (c->dirty)
		STAILQ_REMOVE(&s->dirty, c, http_conn, dirty_link);
	if (c->reading != NULL)
		http_conn_req_free(c->reading);
	c->reading = NULL;
	while ((req = TAILQ_FIRST(&c->reqs)) != NULL) {
		TAILQ_REMOVE(&c->reqs, req, link);
		if (req->answered)
			http_conn_req_free(req);
		else
			req->conn = NULL; /* http_answer frees it */
	}
	c->reqs_n = 0;
	uv_close(&c->h.handle, on_closed);
}

/* A client whose request crosses the closing learns from this that nothing was done. */
void http_conn_turn_away(struct http_conn *c)
{
	char refusal[HTTP_CONN_REFUSAL_BYTES];
	struct bytes body = http_answer_refusal(refusal, 503, "Too many connections");

	if (!c->lingering && (c->server->tls == NULL || (c->tls != NULL && tls_is_open(c->tls)))) {
		buf_fmt(&c->out,
		        "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\n"
		        "Content-Type: " HTTP_CONN_REFUSAL_TYPE "\r\nContent-Length: %zu\r\n\r\n%s",
		        body.n, refusal);
		write_out(c);
	}
	http_conn_close(c);
}

void http_conn_expire(struct http_conn *c, uint64_t now_ms)
{
	struct http_server *s = c->server;
	size_t now = progress(c), least = (size_t)HTTP_RATE_BYTES_MIN * s->limit_ms[c->wait] / 1000;

	/* A client that is slow, but not below the minimum rate, gets another period. */
	if (((c->wait == HTTP_CONN_BODY || c->wait == HTTP_CONN_WRITE) && now - c->mark >= least) ||
	    (c->wait == HTTP_CONN_LINGER && now - c->mark >= least && now < HTTP_CONN_LINGER_BYTES_MAX &&
	     !s->draining)) {
		TAILQ_REMOVE(&s->waits[c->wait], c, link);
		c->since_ms = now_ms;
		c->mark = now;
		TAILQ_INSERT_TAIL(&s->waits[c->wait], c, link);
		return;
	}
	s->counts.timeouts += c->wait != HTTP_CONN_IDLE && c->wait != HTTP_CONN_LINGER;
	if ((c->wait == HTTP_CONN_HEAD || c->wait == HTTP_CONN_BODY) && c->reading != NULL) {
		refuse(c, 408, "the request did not come in time");
		http_conn_turn(c);
	} else {
		http_conn_close(c);
	}
}
