#include "api/api_admin.h"

#include <stdlib.h>
#include <string.h>

#include "api/api_answer.h"
#include "api/api_namespace.h"
#include "base/clock.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "auth/gate.h"

#define KEY_SHOWN_MAX 128
#define CATALOGUE_MS 1000 /* after this long the routing map stands in, if the request allows that */
#define ARCHIVE_MS 2000   /* time that ddb-archive may need to restart */
#define ARCHIVE_DOWN                                                                                    \
	"Backups, restores, exports and imports are unavailable, because ddb-archive does not answer. " \
	"Its log, log/archive.log in the home, says why"
#define ARCHIVE_NONE                                                                                   \
	"This cluster has no archive. Point-in-time recovery, backups, exports and imports need one: " \
	"run `ddb config set archive s3://BUCKET` on one host; see ddb-archive(8)"

struct admin {
	struct api_req *q;
	void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m);
	enum result unreachable; /* the result if the peer never gets the request */
	const char *text;        /* its message; empty: the one from result.def */
	enum admin_verb verb;
	struct bytes mapped; /* owned: the table that the routing map describes if autoadmin does not; or empty */
	void (*from_map)(struct api_req *q, enum result result, const struct msg_admin_done *m);
};

static void finish(struct admin *x, enum result result, const struct msg_admin_done *m)
{
	struct msg_admin_done none = { .result = (uint16_t)result };

	if (m == NULL && (result == RESULT_UNAVAILABLE || result == RESULT_NOT_READY)) {
		result = x->unreachable;
		none = (struct msg_admin_done){ .result = (uint16_t)result, .text = bytes_str(x->text) };
	}
	if (result == RESULT_OK && x->verb == ADMIN_describe && gate_use_described(x->q, m->body) != RESULT_OK) {
		none.result = result = RESULT_ACCESS_DENIED;
		m = NULL;
	}
	x->done(x->q, result, m != NULL ? m : &none);
	free(x);
}

static void on_answer(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct buf text = { 0 }, body = { 0 };
	struct msg_admin_done plain;
	struct admin *x = arg;

	if (m != NULL && x->q->ns.n > 0) {
		api_namespace_put_text(&text, x->q->ns, m->text);
		api_namespace_put_answer(&body, x->q->ns, x->verb, m->body);
		plain = (struct msg_admin_done){ m->result, buf_view(&text), m->more, buf_view(&body) };
		m = &plain;
	}
	finish(x, result, m);
	buf_fini(&text);
	buf_fini(&body);
}

static void on_mapped(void *arg, enum result result, struct route_table *t)
{
	struct msg_admin_done m = { .result = RESULT_OK };
	struct admin *x = arg;

	x->done = x->from_map;
	if (t != NULL)
		m.body = t->table.definition;
	on_answer(x, result, t != NULL ? &m : NULL);
}

static void on_answer_or_silence(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct admin *x = arg;
	struct bytes name = x->mapped;

	if (result == RESULT_OK || result == RESULT_NO_TABLE || result == RESULT_ACCESS_DENIED)
		on_answer(x, result, m);
	else
		api_namespace_fetch(x->q, name, BYTES_NONE, on_mapped, x);
	free((void *)name.p);
}

static void send_request(struct rpc_admin_async *call, struct admin x)
{
	struct buf by = { 0 }, name = { 0 }, body = { 0 };

	if (x.q->ns.n > 0) {
		buf_bytes(&name, x.q->ns);
		buf_bytes(&name, call->request.name);
		api_namespace_put_request(&body, x.q->ns, call->request.body);
		call->request.name = buf_view(&name);
		call->request.body = buf_view(&body);
	}
	api_admin_by(x.q, &by);
	call->request.by = buf_view(&by);
	call->request.table = call->peer == x.q->r->autoadmin ? gate_judged_id(x.q) : 0;
	call->loop = x.q->r->loop;
	call->deadline_ms = x.q->deadline_ms;
	if (x.mapped.n > 0 && clock_ms() + CATALOGUE_MS < call->deadline_ms)
		call->deadline_ms = clock_ms() + CATALOGUE_MS;
	if (call->retry_until_ms > call->deadline_ms)
		call->retry_until_ms = call->deadline_ms;
	rpc_admin_send(call, x.mapped.n > 0 ? on_answer_or_silence : on_answer, mem_copy(&x, sizeof x));
	buf_fini(&by);
	buf_fini(&name);
	buf_fini(&body);
}

/* With --any-key the key is any text, or none. */
void api_admin_by(const struct api_req *q, struct buf *out)
{
	const struct caller *c = q->caller;
	const uint8_t *colon = c->iam.arn.n > 0 ? memrchr(c->iam.arn.p, ':', c->iam.arn.n) : NULL;
	struct bytes key = { c->key_id.p, c->key_id.n < KEY_SHOWN_MAX ? c->key_id.n : KEY_SHOWN_MAX };

	for (size_t i = 0; i < key.n; i++)
		buf_u8(out, key.p[i] > ' ' && key.p[i] <= '~' ? key.p[i] : '?');
	if (key.n == 0)
		buf_str(out, "no key");
	if (colon != NULL)
		buf_fmt(out, " (%.*s)", (int)(c->iam.arn.p + c->iam.arn.n - colon - 1), (const char *)colon + 1);
}

void api_admin(struct api_req *q, struct admin_request request,
               void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m))
{
	struct rpc_admin_async call = { .peer = q->r->autoadmin, .request = request, .retry_until_ms = q->deadline_ms };

	send_request(&call, (struct admin){ q, done, RESULT_UNAVAILABLE, "", request.verb, BYTES_NONE, NULL });
}

void api_admin_describe(struct api_req *q, struct bytes name,
                        void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m),
                        void (*from_map)(struct api_req *q, enum result result, const struct msg_admin_done *m))
{
	struct rpc_admin_async call = { .peer = q->r->autoadmin,
		                        .request = admin_describe(name),
		                        .retry_until_ms = q->deadline_ms };
	bool eventual = name.n > 0 && bytes_is(httpmsg_header(http_msg(q->http), "x-ddb-describe", NULL), "eventual");

	send_request(&call, (struct admin){ q, done, RESULT_UNAVAILABLE, "", ADMIN_describe,
	                                    eventual ? bytes_copy(name) : BYTES_NONE, from_map });
}

void api_archive(struct api_req *q, struct admin_request request,
                 void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m))
{
	struct rpc_admin_async call = { .peer = q->r->archive, .request = request };

	if (q->r->no_archive) { /* one attempt: somebody may have started an agent by hand */
		send_request(&call, (struct admin){ q, done, RESULT_NO_BACKUPS, ARCHIVE_NONE, request.verb, BYTES_NONE,
		                                    NULL });
		return;
	}
	call.retry_until_ms = clock_ms() + ARCHIVE_MS;
	send_request(&call,
	             (struct admin){ q, done, RESULT_UNAVAILABLE, ARCHIVE_DOWN, request.verb, BYTES_NONE, NULL });
}

bool api_archive_ok(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	bool given = result == RESULT_OK && item_check(m->body);

	if (!given)
		api_fail(q, result == RESULT_OK ? RESULT_INTERNAL : result, m->text);
	return given;
}
