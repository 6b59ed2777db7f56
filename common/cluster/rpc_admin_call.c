/*
 * The blocking half of rpc_admin.h.  It has a file of its own so that a program with an event loop does not link rpc.
 */
#include "cluster/rpc_admin.h"
#include "cluster/rpc_impl.h"

/* The active autoadmin may refuse for now and give a reason.  A standby's refusal has none, and must not replace it. */
static bool hides_reason(const struct msg_admin_done *m, const struct msg_admin_done *earlier)
{
	return m->result == RESULT_NOT_READY && m->text.n == 0 && earlier->text.n > 0;
}

/* Try each autoadmin once, starting with the last active one.  Only an answer replaces *answer and *out. */
static bool try_each(struct rpc *l, const struct cluster_addrs *all, const struct rpc_admin *q, struct bytes request,
                     struct buf *answer, struct msg_admin_done *out)
{
	for (size_t tried = 0; tried < all->n; tried++, l->autoadmin++) {
		struct buf got = { 0 };
		struct msg_admin_done m;

		if (!rpc_ask(l, all->v[l->autoadmin % all->n], MSG_admin, request, &got) ||
		    !rpc_admin_decode(q->verb, buf_view(&got), &m) || hides_reason(&m, out)) {
			buf_fini(&got);
			continue;
		}
		buf_fini(answer);
		*answer = got;
		*out = m;
		if (m.result != RESULT_NOT_READY && !(m.result == RESULT_UNAVAILABLE && q->retry_unavailable))
			return true;
	}
	return false;
}

enum result rpc_admin_call(struct rpc *l, const struct cluster *c, const struct rpc_admin *q, struct buf *answer,
                           struct msg_admin_done *out)
{
	struct wait w = wait_begin(q->patience_ms, WAIT_CLUSTER);
	struct buf request = { 0 };

	/* The request is encoded first, because its name or body may point into *answer. */
	msg_put_admin(&request, &(struct msg_admin){ .verb = bytes_str(q->verb), .name = q->name, .body = q->body },
	              MSG_VERSION_MIN);
	buf_clear(answer);
	*out = (struct msg_admin_done){ .result = RESULT_UNAVAILABLE };
	l->answer_ms = q->answer_ms > 0 ? q->answer_ms : RPC_MS;
	if (cluster_lists(&c->autoadmin, "autoadmin"))
		while (!try_each(l, &c->autoadmin, q, buf_view(&request), answer, out) && rpc_retry(l, &w))
			;
	l->answer_ms = RPC_MS;
	buf_fini(&request);
	return (enum result)out->result;
}

enum result rpc_admin_ask(struct rpc *l, const struct cluster *c, const char *verb, struct bytes name,
                          struct bytes body, struct buf *answer, struct msg_admin_done *out)
{
	struct rpc_admin q = { .verb = verb,
		               .name = name,
		               .body = body,
		               .patience_ms = RPC_ADMIN_PATIENCE_MS,
		               .retry_unavailable = true };

	return rpc_admin_call(l, c, &q, answer, out);
}

bool rpc_admin_is_reached(struct rpc *l, const struct cluster *c)
{
	return rpc_reaches_any(l, &c->autoadmin, "autoadmin");
}
