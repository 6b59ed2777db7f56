/*
 * Commits a transaction whose items are all in one group, in one entry and without locks, and tells later what has
 * become of it.  Source: cmd/ddb-node/service/tx/DESIGN, Transactions.
 */
#include "service/index/index_stream.h"
#include "service/index/indexes.h"
#include "service/tx/tx_ops.h"

static bool has_level(struct node *n)
{
	return replica_level(n) >= FORMAT_LEVEL_SHORT_TRANSACTIONS;
}

/* --- commit ------------------------------------------------------------------------------------------------------- */

/* The items and the record of the attempt go into the same entry. */
static void add_rows(struct tx_ops *p, const struct msg_tx_commit *m)
{
	struct buf results = { 0 };

	for (const struct tx_op *t = p->op; t < p->op + p->nops; t++)
		if (t->effect.changes)
			mutation_item(&p->mutation,
			              &(struct mutation_item){ .key = t->op.key,
			                                       .old = t->old.found ? t->old.item : BYTES_NONE,
			                                       .new = t->effect.image });
	tx_ops_results(p, &results);
	tx_session_put(&p->mutation, m->session,
	               &(struct msg_tx_attempt){ m->attempt, MSG_TX_COMMITTED, buf_view(&results) });
	buf_fini(&results);
}

static void commit_and_answer(struct tx_ops *p, const struct msg_tx_commit *m, uint64_t conn, uint64_t rid)
{
	enum result r;

	if (p->result != RESULT_OK) {
		tx_ops_charge(p);
		tx_ops_answer(p, false, conn, rid);
		return;
	}
	add_rows(p, m);
	r = mutation_too_large(&p->mutation) ? RESULT_NOT_SUPPORTED : mutation_propose(&p->mutation, 0, &p->depends);
	if (r != RESULT_OK) {
		reply_refuse(p->n, p->g, conn, rid, MSG_tx_prepared, r, NULL);
		return;
	}
	metrics_add(&service_of(p->n)->metrics.tx_committed, 1);
	metrics_add(&service_of(p->n)->metrics.tx_one_phase, 1);
	tx_ops_charge(p);
	p->indexed = index_stream_wait_is_needless(p->n, p->g);
	tx_ops_answer(p, true, conn, rid);
	tx_session_sweep(p->n, p->g);
}

/*
 * OK: the attempt is new.  The other results need not wait until the record is chosen: even if that is lost, this
 * message was not carried out.  An earlier copy of it may have been, unless the record says that it was cancelled.
 */
static enum result check_attempt(struct node *n, struct group *g, const struct msg_tx_commit *m)
{
	struct tx_session s;
	enum result r = tx_session_get(n, g, m->session, &s) ? RESULT_OK : RESULT_INTERNAL;

	if (r == RESULT_OK && s.last.attempt >= m->attempt)
		r = s.last.attempt == m->attempt && s.last.state == MSG_TX_CANCELLED ? RESULT_FENCED : RESULT_UNKNOWN;
	tx_session_fini(&s);
	return r;
}

void tx_commit(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_tx_commit m;
	struct tx_ops p;
	struct group *g;
	enum result r;

	if (!msg_get_tx_commit(body, &m, MSG_VERSION) || m.attempt == 0) {
		reply_refuse(n, NULL, conn, rid, MSG_tx_prepared, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	g = service_route(n, conn, rid, MSG_tx_prepared, m.group, m.table, m.schema);
	if (g == NULL || !service_may_write(n, g, conn, rid, MSG_tx_prepared, m.ops))
		return;
	r = has_level(n) ? check_attempt(n, g, &m) : RESULT_NOT_SUPPORTED;
	if (r != RESULT_OK && !attempt_missed(n)) {
		reply_refuse(n, g, conn, rid, MSG_tx_prepared, r, r == RESULT_INTERNAL ? SERVICE_BAD_ROW : NULL);
		return;
	}
	tx_ops_init(&p, n, g, m.cap, NULL);
	if (tx_ops_evaluate(&p, m.ops, conn, rid))
		commit_and_answer(&p, &m, conn, rid);
	tx_ops_fini(&p);
}

/* --- inquiry ------------------------------------------------------------------------------------------------------ */

static void tell(struct node *n, struct group *g, uint64_t slot, struct msg_tx_prepared a, uint64_t conn, uint64_t rid)
{
	struct buf out = { 0 };

	a.group_bytes = exec_group_bytes(g, indexes_of(n, g));
	msg_put_tx_prepared(&out, &a, MSG_VERSION);
	reply_when_leased(n, g, slot, conn, rid, MSG_tx_prepared, buf_view(&out));
	buf_fini(&out);
}

/* Like a finish, this is not refused for a full disk or a lagging index, because a client waits for the outcome. */
static void cancel_and_tell(struct node *n, struct group *g, const struct msg_tx_inquire *m, uint64_t conn,
                            uint64_t rid)
{
	enum result r = has_level(n) ? replica_room(n) : RESULT_NOT_READY;
	struct mutation c;
	uint64_t slot = 0;

	mutation_begin(&c, n, g);
	tx_session_put(&c, m->session, &(struct msg_tx_attempt){ .attempt = m->attempt, .state = MSG_TX_CANCELLED });
	if (r == RESULT_OK)
		r = mutation_propose(&c, 0, &slot);
	mutation_fini(&c);
	metrics_add(&service_of(n)->metrics.tx_cancelled, r == RESULT_OK);
	if (r == RESULT_OK)
		tell(n, g, slot, (struct msg_tx_prepared){ .result = RESULT_FENCED }, conn, rid);
	else
		reply_refuse(n, g, conn, rid, MSG_tx_prepared, r, NULL);
}

static void answer_inquiry(struct node *n, struct group *g, const struct msg_tx_inquire *m, uint64_t conn, uint64_t rid)
{
	struct tx_session s;
	bool good = tx_session_get(n, g, m->session, &s);

	if (attempt_missed(n)) {
		tx_session_fini(&s);
		return;
	}
	if (!good)
		reply_refuse(n, g, conn, rid, MSG_tx_prepared, RESULT_INTERNAL, SERVICE_BAD_ROW);
	else if (s.last.attempt == m->attempt && s.last.state == MSG_TX_COMMITTED)
		tell(n, g, s.row.slot, (struct msg_tx_prepared){ .result = RESULT_OK, .results = s.last.results }, conn,
		     rid);
	else if (s.last.attempt >= m->attempt)
		tell(n, g, s.row.slot, (struct msg_tx_prepared){ .result = RESULT_FENCED }, conn, rid);
	else if (m->cancel)
		cancel_and_tell(n, g, m, conn, rid);
	else
		tell(n, g, 0, (struct msg_tx_prepared){ .result = RESULT_IN_USE }, conn, rid);
	tx_session_fini(&s);
}

/* System rows stay with the parent of a split, and so does its first key. */
void tx_inquire(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_tx_inquire m;
	struct group *g;

	if (!msg_get_tx_inquire(body, &m, MSG_VERSION) || m.attempt == 0) {
		reply_refuse(n, NULL, conn, rid, MSG_tx_prepared, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	g = replica_find(n, m.group);
	g = service_route(n, conn, rid, MSG_tx_prepared, m.group, m.table, g != NULL ? group_schema(g) : 0);
	if (g == NULL)
		return;
	if (!group_leads(g))
		reply_refuse(n, g, conn, rid, MSG_tx_prepared, RESULT_NOT_LEADER, NULL);
	else if (!bytes_eq(group_low(g), m.low))
		reply_refuse_key(n, g, m.low, conn, rid, MSG_tx_prepared);
	else
		answer_inquiry(n, g, &m, conn, rid);
}
