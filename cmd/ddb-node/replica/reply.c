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
                         struct bytes why, uint64_t slot)
{
	struct buf b = { 0 };

	attempt_acts(n);
	msg_put_refusal(&b, type, &(struct msg_done){ (uint16_t)r, why, where }, slot);
	n->env.answer(n->env.ctx, conn, rid, type, buf_view(&b));
	buf_fini(&b);
}

static void refuse(struct node *n, struct bytes where, uint64_t conn, uint64_t rid, unsigned type, enum result r,
                   struct bytes why)
{
	metrics_add(&n->metrics.refused, 1);
	send_refusal(n, where, conn, rid, type, r, why, 0);
}

void reply_pass_on(struct node *n, const struct group *g, uint64_t conn, uint64_t rid, unsigned type)
{
	struct buf partition = { 0 };

	group_partition(g, &partition);
	metrics_add(&n->metrics.passed_on, 1);
	elections_want(n, g->id);
	send_refusal(n, buf_view(&partition), conn, rid, type, RESULT_BEHIND, BYTES_NONE, g->chosen);
	buf_fini(&partition);
}

void reply_refuse(struct node *n, const struct group *g, uint64_t conn, uint64_t rid, unsigned type, enum result r,
                  const char *text)
{
	struct buf partition = { 0 };

	if (g != NULL && group_is_started(g) &&
	    (r == RESULT_NOT_LEADER || r == RESULT_NO_GROUP || r == RESULT_NOT_READY))
		group_partition(g, &partition);
	if (g != NULL && r == RESULT_NOT_LEADER)
		elections_want(n, g->id);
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
	if (kind == WAIT_CHECK && STAILQ_EMPTY(&g->checks))
		LIST_INSERT_HEAD(&n->checking, g, checking_next);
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

static void remove_check(struct node *n, struct group *g, struct waiter *w)
{
	remove_first(n, &g->checks, w);
	if (STAILQ_EMPTY(&g->checks))
		LIST_REMOVE(g, checking_next);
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
		remove_check(n, g, w);
	}
}

void reply_leased(struct node *n)
{
	for (struct group *g = LIST_FIRST(&n->checking), *next; g != NULL; g = next) {
		next = LIST_NEXT(g, checking_next);
		reply_release(n, g);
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
		remove_check(n, g, w);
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
		remove_check(n, g, w);
	}
}
