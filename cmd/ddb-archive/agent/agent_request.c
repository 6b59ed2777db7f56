/* agent_request: the life of a request, from its dispatch to its answer. */
#include <stdlib.h>

#include "agent/agent_impl.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "timeline/timeline.h"

#define REQUESTS_MAX 4096  /* more are refused */
#define QUEUED_MS_MAX 8000 /* a request that has waited longer is refused: its client is about to give up */

/* --- answers ------------------------------------------------------------------------------------------------------ */

void agent_answer(struct agent_request *q, enum result r, struct bytes text)
{
	q->result = r;
	buf_set(&q->text, text);
	buf_clear(&q->body);
}

void agent_refuse(struct agent_request *q, enum result r, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	agent_answer(q, r, bytes_str(text));
	free(text);
}

void agent_answer_built(struct agent_request *q)
{
	agent_answer(q, RESULT_OK, BYTES_NONE);
	buf_bytes(&q->body, item_build_view(&q->build));
}

/* A retry helps only if the repository did not answer.  For any other failure, send an error that SDKs do not retry. */
void agent_fail_for(struct agent_request *q, int code, const char *why)
{
	bool away = code == DDB_EXIT_UNAVAILABLE;

	agent_refuse(q, away ? RESULT_UNAVAILABLE : RESULT_NO_BACKUPS,
	             "The archive cannot be used: %s. %s; run ddb-archive probe for details", why,
	             away ? "Its server does not answer"
	             : code == DDB_EXIT_REFUSED
	                     ? "Give ddb-archive permission to write there, and all keys of the archive "
	                       "(ddb-archive key --add)"
	                     : "Give ddb-archive permission and space to write there, or name another archive in "
	                       "the cluster file");
}

void agent_fail(struct agent_request *q, int code)
{
	agent_fail_for(q, code, archive_why(q->a, code));
}

void agent_finish(struct agent_request *q)
{
	const struct msg_admin_done m = { (uint16_t)q->result, buf_view(&q->text), q->more, buf_view(&q->body) };
	struct agent *g = q->g;
	struct buf *b = net_answer(g->d.net, q->conn, q->rid, MSG_admin_done);

	if (b != NULL) {
		msg_put_admin_done(b, &m, MSG_VERSION);
		net_answered(g->d.net, q->conn);
	}
	if (q->queue != JOB_QUEUES)
		g->creating[q->queue]--;
	g->requests--;
	item_build_fini(&q->build);
	buf_fini(&q->text);
	buf_fini(&q->body);
	free((void *)q->raw.p);
	free(q);
}

/* --- waiting ------------------------------------------------------------------------------------------------------ */

static void run_work(struct pool_task *t, struct archive *a)
{
	struct agent_request *q = (struct agent_request *)t;
	int code;

	q->a = a;
	if (clock_ms() > q->came_ms + QUEUED_MS_MAX)
		agent_fail_for(q, DDB_EXIT_UNAVAILABLE, "earlier requests are still waiting for it");
	else if (q->pool == AGENT_REQUESTS && (code = timeline_refresh(a)) != 0)
		agent_fail(q, code);
	else
		q->work(q);
	q->a = NULL;
}

static void on_worked(struct pool_task *t)
{
	struct agent_request *q = (struct agent_request *)t;

	if (q->result == RESULT_OK && q->then != NULL)
		q->then(q);
	agent_finish(q);
}

void agent_defer(struct agent_request *q, enum agent_pool pool, void (*work)(struct agent_request *q),
                 void (*then)(struct agent_request *q))
{
	q->task = (struct pool_task){ .work = run_work, .done = on_worked };
	q->pool = pool;
	q->work = work;
	q->then = then;
	pool_submit(q->g->pool[pool], &q->task);
}

/* --- dispatch ----------------------------------------------------------------------------------------------------- */

static void turn_away(struct agent_request *q, enum result r, const char *text)
{
	agent_answer(q, r, bytes_str(text));
	agent_finish(q);
}

static void dispatch(struct agent_request *q)
{
	static void (*const handlers[ADMIN_VERBS])(struct agent_request *q) = {
#define VERB(...)
#define AGENT(id, word, name, body, answer, flags, handler) [ADMIN_##id] = handler,
#include "proto/admin.def"
	};

	if (q->g->stopped_ms != 0)
		turn_away(q, RESULT_NOT_READY, "");
	else if (q->g->requests > REQUESTS_MAX)
		turn_away(q, RESULT_UNAVAILABLE, "Too many requests are waiting for the archive. Please retry");
	else if (handlers[q->verb] != NULL)
		handlers[q->verb](q);
	else
		turn_away(q, RESULT_UNKNOWN_VERB, "unknown verb");
}

void agent_handle(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	struct bytes raw = bytes_copy(body);
	struct agent_request *q;
	struct msg_admin m;

	if (type != MSG_admin || !msg_get_admin(raw, &m, MSG_VERSION)) {
		net_conn_drop(c, "not a request for the archive's agent");
		free((void *)raw.p);
		return;
	}
	if (!item_check(m.body))
		m.body = ITEM_EMPTY;
	q = mem_new(sizeof *q);
	*q = (struct agent_request){ .g = arg,
		                     .conn = net_conn_id(c),
		                     .rid = rid,
		                     .came_ms = clock_ms(),
		                     .m = m,
		                     .verb = admin_find(m.verb),
		                     .raw = raw,
		                     .queue = JOB_QUEUES };
	item_build_init(&q->build);
	q->g->requests++;
	dispatch(q);
}
