#include "client/client_async.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/clock.h"
#include "base/mem.h"
#include "client/client_headers.h"
#include "client/client_libcurl.h"

#define IDLE_CONNECTIONS_MAX 256L
#define IDLE_S 60L      /* less than HTTP_IDLE_MS_DEFAULT: a request is lost if the server closes first */
#define KEEPALIVE_S 10L /* firewalls forget idle connections */
#define CACERT_S 10L    /* how long the parsed file of authorities is used */
#define TICK_MS 100     /* how exact the timeouts are */
#define READ_BYTES (64L << 10)
#define SMALL_BYTES_MAX ((size_t)512 << 10) /* an answer with one item */

/* The library may have options that the headers lack.  One that lacks them too refuses them. */
#if !CURL_AT_LEAST_VERSION(7, 80, 0)
#define CURLOPT_PREREQFUNCTION (CURLOPTTYPE_FUNCTIONPOINT + 312)
#define CURLOPT_PREREQDATA (CURLOPTTYPE_CBPOINT + 313)
#define CURL_PREREQFUNC_OK 0
#define CURL_PREREQFUNC_ABORT 1
#endif
#if !CURL_AT_LEAST_VERSION(7, 87, 0)
#define CURLOPT_CA_CACHE_TIMEOUT (CURLOPTTYPE_LONG + 321)
#define CURLOPT_QUICK_EXIT (CURLOPTTYPE_LONG + 322)
#endif

/* One attempt of a request, at one URL. */
struct attempt {
	CURL *easy;
	struct curl_slist *headers;
	char *url;
	uint64_t start_ms;
	bool sent;
	struct client_headers head; /* of the answer */
	uint64_t moved_bytes;       /* in both directions, at the last tick */
	struct buf answer;
	const char *stopped; /* why we have stopped the transfer, or NULL */
	char error[CURL_ERROR_SIZE];
};

struct request {
	LIST_ENTRY(request) link;
	struct client_async *c;
	struct client_async_request r; /* owns target */
	uint64_t moved_ms;             /* when it began, or was last seen to make progress */
	size_t url, attempts;          /* url: an index into c->urls, which may have changed since */
	struct attempt at;
	bool sent, certificate; /* in any attempt */
	char why[CLIENT_ASYNC_WHY_MAX];
};

struct watch { /* of one socket */
	uv_poll_t poll;
	LIST_ENTRY(watch) link;
	struct client_async *c;
	curl_socket_t fd;
};

struct client_async {
	struct client_libcurl curl;
	CURLM *multi;
	uv_timer_t timer, tick; /* timer: libcurl's.  tick: runs while there are requests */
	struct cluster_addrs urls;
	size_t current; /* the URL at which new requests begin */
	char *cacert;
	LIST_HEAD(, request) requests;
	LIST_HEAD(, watch) watches;
	struct client_async_load load;
	size_t held_bytes; /* of answers */
};

/* --- an attempt --------------------------------------------------------------------------------------------------- */

/*
 * libcurl calls this when it has a connection, just before it sends.  If a kept connection breaks before the answer
 * begins, libcurl sends the request again on a new one, although the server may have carried it out.
 */
static int on_connected(void *arg, char *ip, char *local_ip, int port, int local_port)
{
	struct request *q = arg;

	(void)ip;
	(void)local_ip;
	(void)port;
	(void)local_port;
	if (q->at.sent && !q->r.repeatable) {
		q->at.stopped = "the connection was closed before the answer";
		return CURL_PREREQFUNC_ABORT;
	}
	q->sent = q->at.sent = true;
	return CURL_PREREQFUNC_OK;
}

/* Have on_connected called.  False before libcurl 7.80. */
static bool watch_sending(struct request *q)
{
	const struct client_libcurl *curl = &q->c->curl;

	return curl->setopt(q->at.easy, CURLOPT_PREREQFUNCTION, on_connected) == CURLE_OK &&
	       curl->setopt(q->at.easy, CURLOPT_PREREQDATA, q) == CURLE_OK;
}

/* Where on_connected is not called, only this shows that a request has left. */
static void note_if_sent(struct request *q)
{
	long bytes = 0;

	q->c->curl.getinfo(q->at.easy, CURLINFO_REQUEST_SIZE, &bytes);
	if (bytes > 0)
		q->sent = q->at.sent = true;
}

static size_t on_body(char *p, size_t one, size_t n, void *arg)
{
	struct request *q = arg;
	struct attempt *at = &q->at;

	n *= one;
	if (n > q->r.answer_bytes_max - at->answer.n)
		at->stopped = "the answer is too large";
	else if (at->answer.n + n > SMALL_BYTES_MAX && q->c->held_bytes + n > CLIENT_ASYNC_HELD_BYTES_MAX)
		at->stopped = "too many large answers are arriving at once";
	if (at->stopped != NULL)
		return 0;
	buf_put(&at->answer, p, n);
	q->c->held_bytes += n;
	if (q->r.held_bytes != NULL)
		*q->r.held_bytes += n;
	return n;
}

static struct bytes host_of(const char *url)
{
	const char *host = strstr(url, "://") + 3;

	return (struct bytes){ (const uint8_t *)host, strcspn(host, "/") };
}

static struct curl_slist *list_headers(struct request *q)
{
	/* To libcurl, "Name:" means that it must not add that header itself, and "Name;" is an empty value. */
	static const char *const unwanted[] = { "Accept:", "Content-Type:", "Expect:" };
	struct httpmsg_header h[CLIENT_ASYNC_HEADERS_MAX];
	size_t n = q->r.headers(q->r.arg, host_of(q->at.url), h);
	struct curl_slist *list = NULL;
	struct buf line = { 0 };

	for (size_t i = 0; i < n; i++) {
		buf_set(&line, h[i].name);
		buf_str(&line, h[i].value.n > 0 ? ": " : ";");
		buf_bytes(&line, h[i].value);
		buf_u8(&line, '\0');
		list = q->c->curl.append(list, (const char *)line.p);
	}
	for (size_t i = 0; i < ARRAY_LEN(unwanted); i++)
		list = q->c->curl.append(list, unwanted[i]);
	buf_fini(&line);
	return list;
}

static void set_connection(const struct client_async *c, CURL *easy, const char *url)
{
	const struct client_libcurl *curl = &c->curl;

	client_libcurl_prepare(curl, easy, url, c->cacert);
	curl->setopt(easy, CURLOPT_PROXY, "");
	curl->setopt(easy, CURLOPT_BUFFERSIZE, READ_BYTES);
	curl->setopt(easy, CURLOPT_MAXAGE_CONN, IDLE_S);
	curl->setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
	curl->setopt(easy, CURLOPT_TCP_KEEPIDLE, KEEPALIVE_S);
	curl->setopt(easy, CURLOPT_TCP_KEEPINTVL, KEEPALIVE_S);
	/* or a timeout would block the loop until the name server answers */
	curl->setopt(easy, CURLOPT_QUICK_EXIT, 1L);
	curl->setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, CACERT_S);
	/* With a directory of authorities besides the file, libcurl would parse the file for every connection. */
	if (c->cacert != NULL || curl->version_info(CURLVERSION_NOW)->cainfo != NULL)
		curl->setopt(easy, CURLOPT_CAPATH, NULL);
}

static void begin_attempt(struct request *q, size_t url)
{
	struct client_async *c = q->c;
	const struct client_libcurl *curl = &c->curl;
	CURL *easy = curl->init();
	CURLMcode added;

	assert(easy != NULL);
	q->url = url;
	q->attempts++;
	q->at = (struct attempt){ .easy = easy, .url = mem_str(c->urls.v[url]), .start_ms = clock_ms() };
	q->at.headers = list_headers(q);
	set_connection(c, easy, q->at.url);
	curl->setopt(easy, CURLOPT_REQUEST_TARGET, q->r.target);
	curl->setopt(easy, CURLOPT_HTTPHEADER, q->at.headers);
	curl->setopt(easy, CURLOPT_POSTFIELDS, q->r.body.n > 0 ? (const char *)q->r.body.p : "");
	curl->setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)q->r.body.n);
	curl->setopt(easy, CURLOPT_PRIVATE, q);
	curl->setopt(easy, CURLOPT_ERRORBUFFER, q->at.error);
	if (!watch_sending(q) && !q->r.repeatable) {
		/* libcurl never repeats a request that had a new connection. */
		curl->setopt(easy, CURLOPT_FRESH_CONNECT, 1L);
		curl->setopt(easy, CURLOPT_FORBID_REUSE, 1L);
	}
	curl->setopt(easy, CURLOPT_HEADERFUNCTION, client_headers_add);
	curl->setopt(easy, CURLOPT_HEADERDATA, &q->at.head);
	curl->setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
	curl->setopt(easy, CURLOPT_WRITEDATA, q);
	added = curl->multi_add(c->multi, easy);
	assert(added == CURLM_OK);
}

static void end_attempt(struct request *q)
{
	struct client_async *c = q->c;

	c->curl.multi_remove(c->multi, q->at.easy);
	c->curl.cleanup(q->at.easy);
	c->curl.free_all(q->at.headers);
	c->held_bytes -= q->at.answer.n;
	if (q->r.held_bytes != NULL)
		*q->r.held_bytes -= q->at.answer.n;
	buf_fini(&q->at.answer);
	client_headers_fini(&q->at.head);
	free(q->at.url);
}

/* Empty if the answer has no such header, or one that could not be sent on. */
static struct bytes header_of(const struct request *q, const char *name)
{
	const char *value = client_headers_get(&q->at.head, name);

	if (value == NULL)
		return BYTES_NONE;
	for (const char *p = value; *p != '\0'; p++)
		if (*p < ' ' || *p > '~')
			return BYTES_NONE;
	return bytes_str(value);
}

static struct client_async_answer answer_of(const struct request *q)
{
	long status = 0;

	q->c->curl.getinfo(q->at.easy, CURLINFO_RESPONSE_CODE, &status);
	return (struct client_async_answer){
		.end = CLIENT_HTTP_ANSWERED,
		.url = q->at.url,
		.status = (int)status,
		.body = buf_view(&q->at.answer),
		.type = header_of(q, "content-type"),
		.coding = header_of(q, "content-encoding"),
		.crc = header_of(q, "x-amz-crc32"),
		.id = header_of(q, "x-amzn-requestid"),
	};
}

/* --- a request ---------------------------------------------------------------------------------------------------- */

static struct client_async_answer add_failure(struct request *q, const char *why)
{
	size_t n = strlen(q->why);

	snprintf(q->why + n, sizeof q->why - n, "%s%s: %s", n > 0 ? "; " : "", q->at.url, why);
	return (struct client_async_answer){
		.end = q->sent ? CLIENT_HTTP_LOST : CLIENT_HTTP_UNSENT,
		.url = q->at.url,
		.why = q->why,
		.certificate = q->certificate,
	};
}

static const char *reason_of(const struct request *q, CURLcode code)
{
	long error = 0;

	if (q->at.stopped != NULL)
		return q->at.stopped;
	if (q->at.head.bytes > CLIENT_HEADERS_BYTES_MAX)
		return "the headers of the answer are too large";
	q->c->curl.getinfo(q->at.easy, CURLINFO_OS_ERRNO, &error);
	if (code == CURLE_COULDNT_CONNECT && error != 0)
		return strerror((int)error);
	return q->at.error[0] != '\0' ? q->at.error : q->c->curl.strerror(code);
}

static void finish(struct request *q, const struct client_async_answer *a)
{
	LIST_REMOVE(q, link);
	if (--q->c->load.requests == 0)
		uv_timer_stop(&q->c->tick);
	q->c->load.bytes -= q->r.body.n;
	q->r.done(q->r.arg, a);
	end_attempt(q);
	free((char *)q->r.target);
	free(q);
}

static void on_attempt_ended(struct request *q, CURLcode code)
{
	struct client_async *c = q->c;
	size_t next = (q->url + 1) % c->urls.n;
	struct client_async_answer a;

	note_if_sent(q);
	q->certificate |= client_libcurl_blames_certificate(code);
	a = code == CURLE_OK ? answer_of(q) : add_failure(q, reason_of(q, code));
	if (code == CURLE_OK && !q->r.is_unfit(&a)) {
		if (q->attempts > 1 && q->url < c->urls.n)
			c->current = q->url;
		finish(q, &a);
		return;
	}
	/* All requests at a dead URL fail, some of them late.  Only the first moves the others on. */
	if (c->current == q->url)
		c->current = next;
	if (q->attempts < c->urls.n && (!q->sent || q->r.repeatable) && clock_ms() < q->moved_ms + q->r.timeout_ms) {
		if (code == CURLE_OK)
			add_failure(q, "it answers, but is out of order");
		end_attempt(q);
		begin_attempt(q, next);
		return;
	}
	finish(q, &a);
}

/* libcurl's own timeout is for a whole transfer, and would never let a large answer pass a slow link. */
static const char *check_progress(struct request *q, uint64_t now_ms)
{
	struct attempt *at = &q->at;
	curl_off_t sent = 0;
	uint64_t moved;

	note_if_sent(q);
	q->c->curl.getinfo(at->easy, CURLINFO_SIZE_UPLOAD_T, &sent);
	moved = (uint64_t)sent + at->head.bytes + at->answer.n;
	if (moved != at->moved_bytes) {
		at->moved_bytes = moved;
		q->moved_ms = now_ms;
	}
	if (now_ms >= q->moved_ms + q->r.timeout_ms || (!at->sent && now_ms >= at->start_ms + CLIENT_ASYNC_CONNECT_MS))
		return at->sent ? "no response in time" : "no connection in time";
	return NULL;
}

static void on_tick(uv_timer_t *tick)
{
	struct client_async *c = tick->data;
	uint64_t now_ms = clock_ms();

	for (struct request *q = LIST_FIRST(&c->requests), *next; q != NULL; q = next) {
		next = LIST_NEXT(q, link);
		q->at.stopped = check_progress(q, now_ms);
		if (q->at.stopped != NULL)
			on_attempt_ended(q, CURLE_OPERATION_TIMEDOUT);
	}
}

void client_async_post(struct client_async *c, const struct client_async_request *r)
{
	struct request *q = mem_new(sizeof *q);

	assert(c->urls.n > 0 && r->answer_bytes_max <= BUF_BYTES_MAX);
	q->c = c;
	q->r = *r;
	q->r.target = mem_str(r->target);
	q->moved_ms = clock_ms();
	LIST_INSERT_HEAD(&c->requests, q, link);
	if (c->load.requests++ == 0)
		uv_timer_start(&c->tick, on_tick, TICK_MS, TICK_MS);
	c->load.bytes += r->body.n;
	begin_attempt(q, c->current);
}

struct client_async_load client_async_load(const struct client_async *c)
{
	return c->load;
}

/* --- libcurl on libuv --------------------------------------------------------------------------------------------- */

static void act(struct client_async *c, curl_socket_t fd, int events)
{
	const CURLMsg *m;
	int left;

	c->curl.multi_act(c->multi, fd, events, &left);
	while ((m = c->curl.multi_info(c->multi, &left)) != NULL) {
		void *q = NULL;

		c->curl.getinfo(m->easy_handle, CURLINFO_PRIVATE, &q);
		on_attempt_ended(q, m->data.result);
	}
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
	const struct watch *w = poll->data;

	/* libuv reports a socket's error without events.  libcurl finds out what it is when it reads or writes. */
	if (status < 0)
		events = UV_READABLE | UV_WRITABLE;
	act(w->c, w->fd, (events & UV_READABLE ? CURL_CSELECT_IN : 0) | (events & UV_WRITABLE ? CURL_CSELECT_OUT : 0));
}

static void on_timer(uv_timer_t *timer)
{
	act(timer->data, CURL_SOCKET_TIMEOUT, 0);
}

static void on_closed(uv_handle_t *handle)
{
	free(handle->data);
}

static void unwatch(struct watch *w)
{
	LIST_REMOVE(w, link);
	uv_close((uv_handle_t *)&w->poll, on_closed);
}

static int set_watch(CURL *easy, curl_socket_t fd, int what, void *arg, void *watch)
{
	struct client_async *c = arg;
	struct watch *w = watch;

	(void)easy;
	if (what == CURL_POLL_REMOVE) {
		if (w != NULL)
			unwatch(w);
		return 0;
	}
	if (w == NULL) {
		w = mem_new(sizeof *w);
		if (uv_poll_init_socket(c->timer.loop, &w->poll, fd) != 0) {
			free(w);
			return 0; /* the request will time out; -1 would end all requests, now and later */
		}
		w->poll.data = w;
		w->c = c;
		w->fd = fd;
		LIST_INSERT_HEAD(&c->watches, w, link);
		c->curl.multi_assign(c->multi, fd, w);
	}
	uv_poll_start(&w->poll, (what & CURL_POLL_IN ? UV_READABLE : 0) | (what & CURL_POLL_OUT ? UV_WRITABLE : 0),
	              on_poll);
	return 0;
}

static int set_timer(CURLM *multi, long ms, void *arg)
{
	struct client_async *c = arg;

	(void)multi;
	if (ms < 0) {
		uv_timer_stop(&c->timer);
		return 0;
	}
	/* libcurl does not ask again for a timer that has fired early, and the loop's time is old and rounded down. */
	uv_update_time(c->timer.loop);
	uv_timer_start(&c->timer, on_timer, ms > 0 ? (uint64_t)ms + 2 : 0, 0);
	return 0;
}

/* --- lifetime ----------------------------------------------------------------------------------------------------- */

struct client_async *client_async_new(uv_loop_t *loop)
{
	struct client_async *c = mem_new(sizeof *c);

	if (!client_libcurl_load(&c->curl)) {
		free(c);
		return NULL;
	}
	c->multi = c->curl.multi_init();
	assert(c->multi != NULL);
	uv_timer_init(loop, &c->timer);
	uv_timer_init(loop, &c->tick);
	c->timer.data = c->tick.data = c;
	c->curl.multi_setopt(c->multi, CURLMOPT_MAXCONNECTS, IDLE_CONNECTIONS_MAX);
	c->curl.multi_setopt(c->multi, CURLMOPT_SOCKETFUNCTION, set_watch);
	c->curl.multi_setopt(c->multi, CURLMOPT_SOCKETDATA, c);
	c->curl.multi_setopt(c->multi, CURLMOPT_TIMERFUNCTION, set_timer);
	c->curl.multi_setopt(c->multi, CURLMOPT_TIMERDATA, c);
	return c;
}

static void forget_aim(struct client_async *c)
{
	MEM_FREE_ALL(c->urls.v, c->urls.n);
	free(c->cacert);
}

void client_async_aim(struct client_async *c, const struct cluster_addrs *urls, const char *cacert)
{
	struct cluster_addrs copy = { 0 };
	size_t current = 0;

	assert(urls->n > 0);
	for (size_t i = 0; i < urls->n; i++) {
		MEM_PUSH(copy.v, copy.n, mem_str(urls->v[i]));
		if (c->urls.n > 0 && strcmp(urls->v[i], c->urls.v[c->current]) == 0)
			current = i;
	}
	forget_aim(c);
	c->urls = copy;
	c->current = current;
	c->cacert = mem_str_or_null(cacert);
}

static void on_tick_closed(uv_handle_t *tick)
{
	struct client_async *c = tick->data;

	uv_close((uv_handle_t *)&c->timer, on_closed);
}

void client_async_free(struct client_async *c)
{
	if (c == NULL)
		return;
	while (!LIST_EMPTY(&c->requests)) {
		struct request *q = LIST_FIRST(&c->requests);
		struct client_async_answer a;

		note_if_sent(q);
		a = add_failure(q, "the request was given up");
		finish(q, &a);
	}
	c->curl.multi_cleanup(c->multi);
	while (!LIST_EMPTY(&c->watches))
		unwatch(LIST_FIRST(&c->watches));
	forget_aim(c);
	uv_timer_stop(&c->timer);
	uv_close((uv_handle_t *)&c->tick, on_tick_closed);
}
