#include "http/http_budget.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/param.h>

#include "base/mem.h"
#include "http/http_conn.h"
#include "os/descriptors.h"

#define CROWD_MAX 512 /* see crowded_out */
#define LOOKS_MAX 32  /* connections of a list that are examined for one newcomer */

void http_budget_init(struct http_budget *b)
{
	*b = (struct http_budget){ .answers_max = HTTP_BUDGET_ANSWERS_DEFAULT,
		                   .requests_max = HTTP_BUDGET_REQUESTS_DEFAULT,
		                   .connections_max = descriptors_available().clients,
		                   .stall_ms = HTTP_BUDGET_STALL_MS };
}

/* --- memory ------------------------------------------------------------------------------------------------------- */

static uint64_t awake_ms_at(const struct http_budget *b, uint64_t now_ms)
{
	return b->awake_ms + MIN(now_ms - b->ticked_ms, HTTP_CONN_TICK_MS_MAX);
}

uint64_t http_budget_now(const struct http_server *s)
{
	return awake_ms_at(s->budget, uv_now(s->loop));
}

/* Timers run before the loop polls, so after a long turn only the kernel knows that a client has read meanwhile. */
static bool has_just_read(const struct http_conn *c)
{
	struct pollfd p = { .events = POLLOUT };

	return c->wait == HTTP_CONN_WRITE && uv_fileno(&c->h.handle, &p.fd) == 0 && poll(&p, 1, 0) > 0 &&
	       p.revents == POLLOUT;
}

static bool has_stalled(const struct http_conn *c)
{
	return http_budget_now(c->server) - c->moved_ms >= c->server->budget->stall_ms && !has_just_read(c);
}

/* Would its client lose the answer to a request that it cannot simply repeat? */
static bool carries_write(const struct http_conn *c)
{
	const struct http_req *req;

	TAILQ_FOREACH(req, &c->reqs, link)
		if (!req->msg.repeatable)
			return true;
	return c->holds_write;
}

static struct http_conn *slower(struct http_conn *a, struct http_conn *b)
{
	return a != NULL && a->moved_ms <= b->moved_ms ? a : b;
}

struct readers {                        /* the connections that wait for their clients to read */
	struct http_conn *read, *write; /* the one that has not moved for longest, without a write and with one */
	size_t write_bytes;
};

static void survey_readers(struct http_server *s, struct readers *r)
{
	struct http_conn *c;

	TAILQ_FOREACH(c, &s->waits[HTTP_CONN_WRITE], link) {
		if (carries_write(c)) {
			r->write = slower(r->write, c);
			r->write_bytes += c->unsent;
		} else {
			r->read = slower(r->read, c);
		}
	}
}

/* NULL: none has to go. */
static struct http_conn *reader_to_drop(struct http_budget *b, bool overdrawn)
{
	struct readers r = { 0 };
	struct http_server *s;

	LIST_FOREACH(s, &b->servers, link)
		survey_readers(s, &r);
	if (r.read != NULL && (overdrawn || has_stalled(r.read)))
		return r.read;
	if (r.write != NULL &&
	    (overdrawn || (has_stalled(r.write) && r.write_bytes > http_budget_at(b, HTTP_BUDGET_STALLED_WRITES))))
		return r.write;
	return NULL;
}

static void drop_readers(struct http_budget *b, enum http_budget_mark down_to, bool overdrawn)
{
	struct http_conn *c;

	while (!http_budget_below(b, down_to) && (c = reader_to_drop(b, overdrawn)) != NULL) {
		b->dropped++;
		http_conn_close(c);
	}
}

void http_budget_overdrawn(struct http_budget *b)
{
	drop_readers(b, HTTP_BUDGET_WRITES, true);
}

void http_budget_tick(struct http_budget *b, uint64_t now_ms)
{
	b->awake_ms = awake_ms_at(b, now_ms);
	b->ticked_ms = now_ms;
	drop_readers(b, HTTP_BUDGET_STALLED, false);
}

/* Only one without earlier requests: their answers would have to leave before its refusal. */
static struct http_conn *slowest_sender(struct http_server *s, struct http_conn *so_far, const struct http_conn *but)
{
	struct http_conn *c;

	TAILQ_FOREACH(c, &s->waits[HTTP_CONN_BODY], link)
		if (c != but && c->reading != NULL && c->reqs_n == 0 && has_stalled(c))
			so_far = slower(so_far, c);
	return so_far;
}

bool http_budget_room_for_body(struct http_conn *c)
{
	struct http_budget *b = c->server->budget;

	while (b->requests > b->requests_max) {
		struct http_conn *stalled = NULL;
		struct http_server *s;

		LIST_FOREACH(s, &b->servers, link)
			stalled = slowest_sender(s, stalled, c);
		if (stalled == NULL)
			return false;
		http_conn_refuse_body(stalled);
	}
	return true;
}

/* --- connections -------------------------------------------------------------------------------------------------- */

/* The kernel is asked, because a request may have arrived since the loop polled. */
static bool is_silent(const struct http_conn *c)
{
	uv_os_fd_t fd;
	int unread = 0;

	if (c->reqs_n > 0 || c->out.n > 0 || c->writing)
		return false;
	return uv_fileno(&c->h.handle, &fd) != 0 || ioctl(fd, FIONREAD, &unread) != 0 || unread == 0;
}

static struct http_conn *oldest_unused(struct http_server *s, uint64_t least_ms)
{
	struct http_conn *c = TAILQ_FIRST(&s->unused);

	for (int i = 0; i < LOOKS_MAX && c != NULL && uv_now(s->loop) - c->accepted_ms >= least_ms; i++) {
		if (is_silent(c))
			return c;
		c = TAILQ_NEXT(c, unused_link);
	}
	return NULL;
}

/* A client that has just been answered is likely to send its next request at this moment. */
static struct http_conn *longest_waiting(struct http_server *s, enum http_conn_wait wait)
{
	struct http_conn *c = TAILQ_FIRST(&s->waits[wait]);

	for (int i = 0; i < LOOKS_MAX && c != NULL && uv_now(s->loop) - c->since_ms >= s->budget->stall_ms / 2; i++) {
		if (is_silent(c))
			return c;
		c = TAILQ_NEXT(c, link);
	}
	return NULL;
}

static struct http_conn *long_unused(struct http_server *s)
{
	return oldest_unused(s, 4 * (uint64_t)s->budget->stall_ms);
}

static struct http_conn *lingering(struct http_server *s)
{
	return longest_waiting(s, HTTP_CONN_LINGER);
}

/*
 * In a flood of silent connections all are young.  The flood should displace itself, and not the connections that were
 * opened just before it.  So the victim is not the oldest, but the one behind a fixed number of newer ones.  Each
 * newcomer has the time of that many accepts to send its request.
 */
static struct http_conn *crowded_out(struct http_server *s)
{
	unsigned crowd = s->open / 8 < CROWD_MAX ? s->open / 8 + 1 : CROWD_MAX;
	struct http_conn *c = TAILQ_LAST(&s->unused, http_conn_list);

	for (unsigned i = 0; c != NULL && i < crowd + LOOKS_MAX; i++) {
		if (i >= crowd && is_silent(c))
			return c;
		c = TAILQ_PREV(c, http_conn_list, unused_link);
	}
	return NULL;
}

static struct http_conn *unused(struct http_server *s)
{
	return oldest_unused(s, s->budget->stall_ms / 2);
}

static struct http_conn *half_a_head(struct http_server *s)
{
	return longest_waiting(s, HTTP_CONN_HEAD);
}

static struct http_conn *idle(struct http_server *s)
{
	return longest_waiting(s, HTTP_CONN_IDLE);
}

static struct http_conn *stalled_sender(struct http_server *s)
{
	return slowest_sender(s, NULL, NULL);
}

static struct http_conn *stalled_reader(struct http_server *s)
{
	struct readers r = { 0 };

	survey_readers(s, &r);
	return r.read != NULL && has_stalled(r.read) ? r.read : NULL;
}

static struct http_conn *stalled_writer(struct http_server *s)
{
	struct readers r = { 0 };

	survey_readers(s, &r);
	return r.write != NULL && has_stalled(r.write) ? r.write : NULL;
}

/* only: NULL, or the server that it must be of.  Among equals, that of the busiest server. */
static struct http_conn *least_deserving(struct http_budget *b, const struct http_server *only)
{
	static struct http_conn *(*const kinds[])(struct http_server *s) = {
		long_unused, lingering,      crowded_out,    unused,         half_a_head,
		idle,        stalled_sender, stalled_reader, stalled_writer,
	};
	struct http_conn *found = NULL, *c;
	struct http_server *s;

	for (size_t i = 0; i < ARRAY_LEN(kinds) && found == NULL; i++) {
		LIST_FOREACH(s, &b->servers, link) {
			bool wanted = only != NULL ? s == only : found == NULL || s->open > found->server->open;

			if (wanted && (c = kinds[i](s)) != NULL)
				found = c;
		}
	}
	return found;
}

bool http_budget_room_for_connection(struct http_server *s)
{
	struct http_budget *b = s->budget;
	struct http_conn *c;

	if (s->open <= s->connections_max && b->connections <= b->connections_max)
		return true;
	c = least_deserving(b, s->open > s->connections_max ? s : NULL);
	if (c == NULL)
		return false;
	b->displaced++;
	if (c->unused || c->reading != NULL)
		http_conn_turn_away(c);
	else
		http_conn_close(c);
	return true;
}
