#include "replica/reply.h"

#include <stdlib.h>

#include "base/mem.h"
#include "replica/replica_impl.h"

enum waiter_kind { WAIT_WRITE, WAIT_CHECK }; /* waits for its slot to be chosen; for that and a lease */

struct waiter {
	STAILQ_ENTRY(waiter) next;
	enum waiter_kind kind;
	uint64_t slot;
	uint64_t conn, rid, since;
	unsigned type;     /* of the answer */
	struct bytes body; /* owned */
};

static void send_refusal(struct node *n, struct bytes where, uint64_t conn, uint64_t rid, unsigned type, enum result r,
                         struct bytes why)
{
	struct buf b = { 0 };

	attempt_acts(n);
	switch (type) {
	case MSG_got:
		msg_put_got(&b, &(struct msg_got){ .result = (uint16_t)r, .text = why, .partition = where },
		            MSG_VERSION);
		break;
	case MSG_written:
		msg_put_written(&b, &(struct msg_written){ .result = (uint16_t)r, .text = why, .partition = where },
		                MSG_VERSION);
		break;
	case MSG_page:
		msg_put_page(&b, &(struct msg_page){ .result = (uint16_t)r, .text = why, .partition = where },
		             MSG_VERSION);
		break;
	case MSG_log_part:
		msg_put_log_part(&b, &(struct msg_log_part){ .result = (uint16_t)r, .text = why, .partition = where },
		                 MSG_VERSION);
		break;
	case MSG_barrier_done:
		msg_put_barrier_done(
			&b, &(struct msg_barrier_done){ .result = (uint16_t)r, .text = why, .partition = where },
			MSG_VERSION);
		break;
	case MSG_sums_part:
		msg_put_sums_part(&b, &(struct msg_sums_part){ .result = (uint16_t)r, .text = why, .partition = where },
		                  MSG_VERSION);
		break;
	case MSG_changes_page:
		msg_put_changes_page(
			&b, &(struct msg_changes_page){ .result = (uint16_t)r, .text = why, .partition = where },
			MSG_VERSION);
		break;
	case MSG_tx_prepared:
		msg_put_tx_prepared(&b,
		                    &(struct msg_tx_prepared){ .result = (uint16_t)r, .text = why, .partition = where },
		                    MSG_VERSION);
		break;
	case MSG_tx_finished:
		msg_put_tx_finished(&b,
		                    &(struct msg_tx_finished){ .result = (uint16_t)r, .text = why, .partition = where },
		                    MSG_VERSION);
		break;
	case MSG_tx_got:
		msg_put_tx_got(&b, &(struct msg_tx_got){ .result = (uint16_t)r, .text = why, .partition = where },
		               MSG_VERSION);
		break;
	case MSG_global_told:
		msg_put_global_told(&b,
		                    &(struct msg_global_told){ .result = (uint16_t)r, .text = why, .partition = where },
		                    MSG_VERSION);
		break;
	case MSG_search_found:
		msg_put_search_found(
			&b, &(struct msg_search_found){ .result = (uint16_t)r, .text = why, .partition = where },
			MSG_VERSION);
		break;
	case MSG_group_parted:
		msg_put_group_parted(&b, &(struct msg_group_parted){ .result = (uint16_t)r, .text = why }, MSG_VERSION);
		break;
	default:
		msg_put_done(&b, &(struct msg_done){ .result = (uint16_t)r, .text = why, .partition = where },
		             MSG_VERSION);
	}
	n->env.answer(n->env.ctx, conn, rid, type, buf_view(&b));
	buf_fini(&b);
}

static void refuse(struct node *n, struct bytes where, uint64_t conn, uint64_t rid, unsigned type, enum result r,
                   struct bytes why)
{
	metrics_add(&n->metrics.refused, 1);
	send_refusal(n, where, conn, rid, type, r, why);
}

/*
 * Routers of protocol version 2 try another replica after either result.  If no replica answers, NOT_READY makes them
 * give a stream's reader an empty page.
 */
void reply_pass_on(struct node *n, const struct group *g, uint64_t conn, uint64_t rid, unsigned type)
{
	struct buf partition = { 0 }, why = { 0 };

	group_partition(g, &partition);
	buf_fmt(&why, MSG_PASSED_ON "%llu", (unsigned long long)g->chosen);
	metrics_add(&n->metrics.passed_on, 1);
	send_refusal(n, buf_view(&partition), conn, rid, type,
	             type == MSG_changes_page ? RESULT_NOT_READY : RESULT_NOT_LEADER, buf_view(&why));
	buf_fini(&partition);
	buf_fini(&why);
}

void reply_refuse(struct node *n, const struct group *g, uint64_t conn, uint64_t rid, unsigned type, enum result r,
                  const char *text)
{
	struct buf partition = { 0 };

	if (g != NULL && g->ready && (r == RESULT_NOT_LEADER || r == RESULT_NO_GROUP || r == RESULT_NOT_READY))
		group_partition(g, &partition);
	refuse(n, buf_view(&partition), conn, rid, type, r, text != NULL ? bytes_str(text) : BYTES_NONE);
	buf_fini(&partition);
}

void reply_refuse_key(struct node *n, struct group *g, struct bytes key, uint64_t conn, uint64_t rid, unsigned type)
{
	struct buf partition = { 0 };

	split_partition(n, g, key, &partition);
	refuse(n, buf_view(&partition), conn, rid, type, split_has_left(g, key) ? RESULT_NOT_LEADER : RESULT_NO_GROUP,
	       BYTES_NONE);
	buf_fini(&partition);
}

static void add_waiter(struct node *n, struct group *g, enum waiter_kind kind, uint64_t slot, uint64_t conn,
                       uint64_t rid, unsigned type, struct bytes body)
{
	struct waiter *w;

	if (n->nwaiters >= NODE_WAITERS_MAX) {
		reply_refuse(n, g, conn, rid, type, kind == WAIT_WRITE ? RESULT_UNKNOWN : RESULT_OVERLOADED, NULL);
		return;
	}
	w = mem_new(sizeof *w);
	*w = (struct waiter){ .kind = kind,
		              .slot = slot,
		              .conn = conn,
		              .rid = rid,
		              .since = n->now,
		              .type = type,
		              .body = bytes_copy(body) };
	n->nwaiters++;
	awake_add(n, g);
	if (kind == WAIT_WRITE)
		STAILQ_INSERT_TAIL(&g->writes, w, next);
	else
		STAILQ_INSERT_TAIL(&g->checks, w, next);
}

void reply_when_chosen(struct node *n, struct group *g, uint64_t slot, uint64_t conn, uint64_t rid, unsigned type,
                       struct bytes body)
{
	attempt_acts(n);
	add_waiter(n, g, WAIT_WRITE, slot, conn, rid, type, body);
}

void reply_when_leased(struct node *n, struct group *g, uint64_t slot, uint64_t conn, uint64_t rid, unsigned type,
                       struct bytes body)
{
	attempt_acts(n);
	if (slot <= g->chosen && px_may_serve(&g->px, n->now))
		n->env.answer(n->env.ctx, conn, rid, type, body);
	else
		add_waiter(n, g, WAIT_CHECK, slot, conn, rid, type, body);
}

static void remove_first(struct node *n, struct waiters *q, struct waiter *w)
{
	STAILQ_REMOVE_HEAD(q, next);
	n->nwaiters--;
	free((void *)w->body.p);
	free(w);
}

void reply_release(struct node *n, struct group *g)
{
	struct waiter *w;

	while ((w = STAILQ_FIRST(&g->writes)) != NULL && w->slot <= g->chosen) {
		n->env.answer(n->env.ctx, w->conn, w->rid, w->type, w->body);
		remove_first(n, &g->writes, w);
	}
	/* A read is valid only if the lease still holds afterwards (DESIGN, D4). */
	while ((w = STAILQ_FIRST(&g->checks)) != NULL && w->slot <= g->chosen && px_may_serve(&g->px, n->now)) {
		n->env.answer(n->env.ctx, w->conn, w->rid, w->type, w->body);
		remove_first(n, &g->checks, w);
	}
}

void reply_fail_all(struct node *n, struct group *g)
{
	struct waiter *w;

	reply_release(n, g);
	while ((w = STAILQ_FIRST(&g->writes)) != NULL) {
		reply_refuse(n, g, w->conn, w->rid, w->type, RESULT_UNKNOWN, NULL);
		remove_first(n, &g->writes, w);
	}
	while ((w = STAILQ_FIRST(&g->checks)) != NULL) {
		reply_refuse(n, g, w->conn, w->rid, w->type, RESULT_NOT_LEADER, NULL);
		remove_first(n, &g->checks, w);
	}
}

void reply_expire(struct node *n, struct group *g)
{
	struct waiter *w;

	while ((w = STAILQ_FIRST(&g->writes)) != NULL && n->now - w->since > n->opt.waiter_us) {
		reply_refuse(n, g, w->conn, w->rid, w->type, RESULT_UNKNOWN, NULL);
		remove_first(n, &g->writes, w);
	}
	while ((w = STAILQ_FIRST(&g->checks)) != NULL && n->now - w->since > n->opt.waiter_us) {
		reply_refuse(n, g, w->conn, w->rid, w->type, RESULT_NOT_READY, NULL);
		remove_first(n, &g->checks, w);
	}
}
