#include "calls/serve.h"

#include <stdlib.h>

#include "base/mem.h"
#include "data/global.h"

/* Beyond these, calls are refused as OVERLOADED. */
#define REQUESTS_MAX 4096
#define BYTES_MAX (16u << 20) /* of their requests, and of the answers that wait for others */

struct serve_part {
	struct ask ask;
	struct serve_call *call;
	struct buf answer; /* a global_told */
};

struct serve_call {
	LIST_ENTRY(serve_call) link;
	struct serve *serve;
	uint64_t conn, rid;
	bool passed_on, cancelled;
	size_t request_bytes, answer_bytes;
	size_t n, missing;
	struct serve_part part[];
};

static void answer(const struct serve *s, uint64_t conn, uint64_t rid, const struct msg_region_answer *m)
{
	const struct env *env = &s->local->calls->env;
	struct buf out = { 0 };

	msg_put_region_answer(&out, m, MSG_VERSION);
	env->answer(env->ctx, conn, rid, buf_view(&out));
	buf_fini(&out);
}

static void refuse_caller(struct serve *s, uint64_t conn, uint64_t rid, enum result result, const char *what)
{
	char *text = mem_fmt("the relay of region %.*s %s", BYTES_ARG(s->peers->region), what);

	metrics_add(&s->refused, 1);
	answer(s, conn, rid, &(struct msg_region_answer){ .result = (uint16_t)result, .text = bytes_str(text) });
	free(text);
}

static struct serve_call *open_call(struct serve *s, uint64_t conn, uint64_t rid, size_t n, size_t bytes)
{
	struct serve_call *c = mem_new(sizeof *c + n * sizeof *c->part);

	*c = (struct serve_call){ .serve = s, .conn = conn, .rid = rid, .request_bytes = bytes, .n = n, .missing = n };
	LIST_INSERT_HEAD(&s->open, c, link);
	s->requests += n;
	s->bytes += bytes;
	metrics_add(&s->served, 1);
	return c;
}

static void close_call(struct serve_call *c)
{
	LIST_REMOVE(c, link);
	c->serve->requests -= c->n;
	c->serve->bytes -= c->request_bytes + c->answer_bytes;
	for (size_t i = 0; i < c->n; i++) {
		ask_cancel(&c->part[i].ask);
		buf_fini(&c->part[i].answer);
	}
	free(c);
}

bool serve_is_idle(const struct serve *s)
{
	return LIST_EMPTY(&s->open);
}

void serve_cancel(struct serve *s)
{
	for (struct serve_call *c = LIST_FIRST(&s->open), *next; c != NULL; c = next) {
		next = LIST_NEXT(c, link);
		c->cancelled = true;
		if (!c->passed_on)
			close_call(c);
	}
}

/* --- in this region ----------------------------------------------------------------------------------------------- */

static void answer_call(struct serve_call *c)
{
	struct buf list = { 0 };

	for (size_t i = 0; i < c->n; i++)
		buf_lenbytes(&list, buf_view(&c->part[i].answer));
	answer(c->serve, c->conn, c->rid, &(struct msg_region_answer){ .answers = buf_view(&list) });
	buf_fini(&list);
	close_call(c);
}

static void on_part(void *arg, const struct msg_global_told *m)
{
	const struct msg_global_told no_room = { .result = RESULT_OVERLOADED, .text = BYTES_LIT("its answer is full") };
	struct serve_part *p = arg;
	struct serve_call *c = p->call;

	if (c->answer_bytes > 0 && c->answer_bytes + m->body.n > PEERS_ANSWER_BYTES_MAX)
		m = &no_room;
	msg_put_global_told(&p->answer, m, MSG_VERSION);
	c->answer_bytes += m->body.n;
	c->serve->bytes += m->body.n;
	if (--c->missing == 0)
		answer_call(c);
}

static bool is_stranger(const struct serve *s, struct bytes region)
{
	const struct env *env = &s->local->calls->env;

	return region.n > 0 && !bytes_eq(region, s->peers->region) && !env->is_peer(env->ctx, region);
}

/*
 * Before a replica is added, its region and all members are asked whether they know each other.  Returns a region that
 * this request names and that is no peer; empty: there is none.
 */
static struct bytes find_stranger(const struct serve *s, const struct msg_region_request *m)
{
	struct msg_global_edit edit;
	struct global g;

	if (m->type != MSG_global_edit || !msg_get_global_edit(m->body, &edit, MSG_VERSION))
		return BYTES_NONE;
	if (edit.action == MSG_GLOBAL_DESCRIBE && is_stranger(s, edit.region))
		return edit.region;
	if (edit.action == MSG_GLOBAL_CHECK && item_check(edit.body) && global_init(&g, edit.body))
		for (size_t i = 0; i < g.n; i++)
			if (g.member[i].state != GLOBAL_GONE && is_stranger(s, g.member[i].region))
				return g.member[i].region;
	return BYTES_NONE;
}

static void serve_part(struct serve_part *p, const struct msg_region_request *m)
{
	const struct serve *s = p->call->serve;
	struct bytes stranger = find_stranger(s, m);
	char *text;

	if (stranger.n == 0) {
		local_ask(s->local, &p->ask, m);
		return;
	}
	text = mem_fmt("region %.*s has no peer %.*s; add it there with `ddb region add`", BYTES_ARG(s->peers->region),
	               BYTES_ARG(stranger));
	on_part(p, &(struct msg_global_told){ .result = RESULT_ACCESS_DENIED, .text = bytes_str(text) });
	free(text);
}

static void serve_here(struct serve_call *c, struct bytes requests)
{
	struct msg_region_request m;
	struct bytes raw;

	c->missing++; /* c must not close before the loop has ended */
	for (struct serve_part *p = c->part; msg_list_next(&requests, &raw); p++) {
		*p = (struct serve_part){ .ask = { .done = on_part, .arg = p }, .call = c };
		msg_get_region_request(raw, &m, MSG_VERSION);
		serve_part(p, &m);
	}
	if (--c->missing == 0)
		answer_call(c);
}

/* --- in a peer ---------------------------------------------------------------------------------------------------- */

static void on_passed(void *arg, const struct call_end *e)
{
	struct msg_region_answer m = peers_answer(e);
	struct serve_call *c = arg;

	if (!c->cancelled)
		answer(c->serve, c->conn, c->rid, &m);
	close_call(c);
}

/* --- both --------------------------------------------------------------------------------------------------------- */

struct contents {
	size_t n;
	bool background;
};

/* Members change only by this region's own decision, or by a merge. */
static bool is_allowed(const struct msg_region_request *m)
{
	struct msg_global_edit edit;

	if (!table_name_ok(m->name) || m->key.n > KEY_BYTES_MAX)
		return false;
	return m->type != MSG_global_edit ||
	       (msg_get_global_edit(m->body, &edit, MSG_VERSION) && edit.region.n <= GLOBAL_REGION_MAX &&
	        (edit.action == MSG_GLOBAL_DESCRIBE || edit.action == MSG_GLOBAL_CHECK ||
	         edit.action == MSG_GLOBAL_MERGE));
}

static bool check_requests(struct bytes requests, struct contents *out)
{
	struct msg_region_request m;
	struct bytes raw;

	for (*out = (struct contents){ 0 }; msg_list_next(&requests, &raw); out->n++) {
		if (!msg_get_region_request(raw, &m, MSG_VERSION) || !is_allowed(&m))
			return false;
		out->background |= m.background != 0;
	}
	return requests.n == 0 && out->n > 0 && out->n <= MSG_REGION_REQUESTS_MAX;
}

static bool decode(unsigned type, struct bytes body, struct msg_region_pass *out)
{
	struct msg_region_call call;

	if (type == MSG_region_pass)
		return msg_get_region_pass(body, out, MSG_VERSION);
	if (type != MSG_region_call || !msg_get_region_call(body, &call, MSG_VERSION))
		return false;
	*out = (struct msg_region_pass){ call.to, call.requests };
	return true;
}

void serve_request(struct serve *s, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	struct msg_region_pass m;
	struct contents has;

	if (!decode(type, body, &m) || m.to.n == 0 || m.to.n > GLOBAL_REGION_MAX || !check_requests(m.requests, &has)) {
		refuse_caller(s, conn, rid, RESULT_INVALID, "has got a malformed call");
	} else if (s->closed) {
		refuse_caller(s, conn, rid, RESULT_UNAVAILABLE, "is stopping");
	} else if (s->requests >= REQUESTS_MAX || s->bytes >= BYTES_MAX) {
		refuse_caller(s, conn, rid, RESULT_OVERLOADED, "has too many calls to answer");
	} else if (bytes_eq(m.to, s->peers->region)) {
		serve_here(open_call(s, conn, rid, has.n, body.n), m.requests);
	} else if (type == MSG_region_pass) {
		struct serve_call *c = open_call(s, conn, rid, has.n, body.n);

		c->passed_on = true;
		peers_call(s->peers, m.to, m.requests, has.background, on_passed, c);
	} else {
		refuse_caller(s, conn, rid, RESULT_INVALID,
		              "has got a call for another region; correct the URL of that peer");
	}
}
