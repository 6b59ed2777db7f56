/*
 * The blocking half of rpc_admin.h.  It has a file of its own so that a program with an event loop does not link rpc.
 */
#include "calls/rpc_admin.h"
#include "calls/rpc_impl.h"

/* The active autoadmin may refuse for now and give a reason.  A standby's refusal has none, and must not replace it. */
static bool hides_reason(const struct msg_admin_done *m, const struct msg_admin_done *earlier)
{
	return m->result == RESULT_NOT_READY && m->text.n == 0 && earlier->text.n > 0;
}

static bool is_final(const struct rpc_admin *q, const struct msg_admin_done *m)
{
	return m->result != RESULT_NOT_READY && !(m->result == RESULT_UNAVAILABLE && q->retry_unavailable);
}

struct call {
	struct rpc_request request; /* must be the first field */
	const struct rpc_admin *q;
	struct buf *answer; /* only an answer replaces these two */
	struct msg_admin_done *out;
};

static void leave_standby(struct net_peer *from, const struct rpc_request *request, struct bytes answer)
{
	const struct call *call = (const struct call *)request;
	struct msg_admin_done m;

	if (!rpc_admin_decode(call->q->request.verb, answer, &m) || !is_final(call->q, &m))
		net_elsewhere(from);
}

/* Ask as many times as there are autoadmins.  True if the call is over. */
static bool try_each(struct rpc_peer *p, const struct call *call)
{
	for (size_t tried = 0; tried < p->addrs.n; tried++) {
		struct buf got = { 0 };
		struct msg_admin_done m;
		enum net_outcome outcome = rpc_exchange(p, &call->request, &got, leave_standby);

		if (outcome == NET_LOST && call->q->once) {
			*call->out = (struct msg_admin_done){ .result = RESULT_UNKNOWN };
			return true;
		}
		if (outcome != NET_ANSWERED || !rpc_admin_decode(call->q->request.verb, buf_view(&got), &m) ||
		    hides_reason(&m, call->out)) {
			buf_fini(&got);
			continue;
		}
		buf_fini(call->answer);
		*call->answer = got;
		*call->out = m;
		if (is_final(call->q, &m))
			return true;
	}
	return false;
}

enum result rpc_admin_call(struct rpc *l, const struct cluster *c, const struct rpc_admin *q, struct buf *answer,
                           struct msg_admin_done *out)
{
	struct wait w = wait_begin(q->patience_ms, WAIT_CLUSTER);
	struct call call = { .q = q, .answer = answer, .out = out };
	struct buf body = { 0 };

	/* The request is encoded first, because its name or body may point into *answer. */
	admin_put(&body, &q->request);
	call.request = (struct rpc_request){ .type = MSG_admin,
		                             .body = buf_view(&body),
		                             .kind = admin_info(q->request.verb)->reads ? RPC_READ : RPC_PATIENT,
		                             .answer_ms = q->answer_ms,
		                             .only_if_running = q->only_if_running };
	buf_clear(answer);
	*out = (struct msg_admin_done){ .result = RESULT_UNAVAILABLE };
	if (cluster_lists(&c->autoadmin, "autoadmin"))
		while (!try_each(rpc_service(l, c, NET_AUTOADMIN), &call) && rpc_retry(l, &w))
			;
	buf_fini(&body);
	return (enum result)out->result;
}

enum result rpc_admin_tell(struct rpc *l, const struct cluster *c, const struct rpc_admin *q)
{
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r = rpc_admin_call(l, c, q, &answer, &m);

	buf_fini(&answer);
	return r;
}

enum result rpc_admin_ask(struct rpc *l, const struct cluster *c, struct admin_request request, struct buf *answer,
                          struct msg_admin_done *out)
{
	struct rpc_admin q = { .request = request, .patience_ms = RPC_ADMIN_PATIENCE_MS, .retry_unavailable = true };

	return rpc_admin_call(l, c, &q, answer, out);
}

bool rpc_admin_is_reached(struct rpc *l, const struct cluster *c)
{
	return cluster_lists(&c->autoadmin, "autoadmin") &&
	       rpc_await(rpc_service(l, c, NET_AUTOADMIN), &(struct rpc_request){ .type = MSG_admin });
}
