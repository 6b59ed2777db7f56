/*
 * A transaction whose items are all in one partition.  Source: cmd/ddb-router/op/DESIGN, Transactions.  The functions
 * of an attempt stand in reverse order: the last step is first.
 */
#include <string.h>

#include "api/api_answer.h"
#include "base/clock.h"
#include "op/tx/op_tx_write.h"
#include "os/entropy.h"
#include "route/call.h"

/* --- sessions ----------------------------------------------------------------------------------------------------- */

/* The id of an attempt is its session, and then its number there. */
static uint64_t session_of(const uint8_t *id)
{
	return load_u64(id);
}

static uint64_t number_of_id(const uint8_t *id)
{
	return load_u64(id + 8);
}

/* The session that was used last comes first, so a router uses no more of them than it has attempts at once. */
static void take_session(struct op_tx *tx)
{
	struct buf *idle = &tx->r->tx_sessions;

	if (idle->n > 0) {
		idle->n -= sizeof tx->id;
		memcpy(tx->id, idle->p + idle->n, sizeof tx->id);
	} else {
		memset(tx->id, 0, sizeof tx->id);
		entropy_fill(tx->id, 8);
	}
	store_u64(tx->id + 8, number_of_id(tx->id) + 1);
}

/*
 * The session's next attempt overwrites the record of this one, which then counts as cancelled.  So call this only if
 * that is true, or nobody will ask.  A session that is not released is never used again.
 */
static void release_session(struct op_tx *tx)
{
	buf_put(&tx->r->tx_sessions, tx->id, sizeof tx->id);
}

/* --- inquiries ---------------------------------------------------------------------------------------------------- */

/* About the attempt tx->other. */
static void encode_inquiry(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	const struct op_tx *tx = arg;

	msg_put_tx_inquire(out,
	                   &(struct msg_tx_inquire){ .group = p->group,
	                                             .table = t->table.id,
	                                             .low = buf_view(&tx->other.low),
	                                             .session = session_of(tx->other.id),
	                                             .attempt = number_of_id(tx->other.id),
	                                             .cancel = tx->other.stale },
	                   MSG_VERSION);
}

static void inquire(struct op_tx *tx,
                    void (*done)(void *arg, enum result result, struct route_table *t, struct bytes body))
{
	call_start(tx->r, tx->table->lookup.route,
	           &(struct call_request){ .kind = CALL_READ_LEADER,
	                                   .type = MSG_tx_inquire,
	                                   .key = buf_view(&tx->other.low),
	                                   .deadline_ms = tx->deadline_ms,
	                                   .encode = encode_inquiry,
	                                   .done = done,
	                                   .arg = tx });
}

/* The partition may have been split since, but the results are those of all items, in the order of the request. */
static bool take_sizes(struct op_tx *tx, struct bytes body)
{
	struct msg_tx_prepared m;
	struct msg_tx_result one;
	struct bytes part;

	if (!msg_get_tx_prepared(body, &m, MSG_VERSION))
		return false;
	for (struct op_tx_item *i = tx->item; i < tx->item + tx->nitems; i++) {
		if (!msg_list_next(&m.results, &part) || !msg_get_tx_result(part, &one, MSG_VERSION))
			return false;
		i->old_bytes = one.old_bytes;
		i->new_bytes = one.new_bytes;
	}
	op_tx_ledger_note_reads(tx);
	return op_tx_ledger_reads(tx);
}

/* tx->other has changed nothing that is left, and never will. */
static void replace_other(struct op_tx *tx)
{
	tx->ledger.replaces = true;
	if (clock_ms() < tx->q->deadline_ms)
		op_tx_write_attempt(tx);
	else
		api_refuse(tx->q, RESULT_UNAVAILABLE, NULL);
}

static void on_told_of_other(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct op_tx *tx = arg;

	(void)t;
	if (result == RESULT_OK && take_sizes(tx, body))
		op_tx_write_repeated(tx, NULL);
	else if (result == RESULT_FENCED)
		replace_other(tx);
	else if (result == RESULT_IN_USE)
		op_tx_write_in_progress(tx);
	else if (result == RESULT_STALE_SCHEMA)
		op_tx_write_restart(tx);
	else if (result == RESULT_NO_TABLE)
		api_refuse(tx->q, result, NULL);
	else
		op_tx_write_unknown(tx);
}

void op_tx_one_phase_repeat(struct op_tx *tx)
{
	tx->deadline_ms = tx->q->deadline_ms;
	if (tx->other.table == tx->table->lookup.route->table.id)
		inquire(tx, on_told_of_other);
	else if (tx->other.table < tx->table->lookup.route->table.id) /* its table was deleted */
		replace_other(tx);
	else /* ours was, and the cache does not know yet */
		op_tx_write_in_progress(tx);
}

/* --- the end of an attempt ---------------------------------------------------------------------------------------- */

static void on_settled(struct op_tx *tx, unsigned fate)
{
	if (fate == OP_TX_WRITTEN)
		release_session(tx);
	op_tx_free(tx);
}

static void answer_one_phase(struct op_tx *tx)
{
	if (op_tx_write_is_stopped(tx, "tx.committed"))
		return;
	if (tx->ledger.has_token)
		op_tx_ledger_note_reads(tx);
	else
		release_session(tx);
	op_tx_write_committed(tx, tx->ledger.has_token ? on_settled : NULL);
}

static void on_ledger_row_deleted(struct op_tx *tx, unsigned fate)
{
	(void)fate; /* a row that stays defers to a group, which knows of no commit */
	op_tx_write_cancelled(tx);
}

static void answer_cancelled(struct op_tx *tx)
{
	release_session(tx);
	tx->failed = op_tx_failure(tx);
	if (tx->ledger.has_token)
		op_tx_ledger_write(tx, OP_TX_CANCEL, clock_ms() + OP_TX_FINISH_MS, on_ledger_row_deleted);
	else
		op_tx_write_cancelled(tx);
}

static void retry_in_two_phases(struct op_tx *tx)
{
	release_session(tx);
	memcpy(tx->other.id, tx->id, sizeof tx->id);
	tx->needs_two_phases = true;
	replace_other(tx);
}

/* --- commit ------------------------------------------------------------------------------------------------------- */

static void on_told_of_own(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct op_tx *tx = arg;

	(void)t;
	if (result == RESULT_OK && op_tx_write_results(tx->participant, result, body) == RESULT_OK)
		answer_one_phase(tx);
	else if (result == RESULT_FENCED)
		retry_in_two_phases(tx);
	else
		op_tx_write_unknown(tx);
}

/* The group tells whether it has committed the attempt, or sees to it that it never does. */
static void inquire_about_own(struct op_tx *tx)
{
	uint64_t by = clock_ms() + OP_TX_FINISH_MS;

	tx->deadline_ms = by > tx->q->deadline_ms ? by : tx->q->deadline_ms;
	memcpy(tx->other.id, tx->id, sizeof tx->id);
	buf_set(&tx->other.low, buf_view(&tx->low));
	tx->other.stale = true;
	inquire(tx, on_told_of_own);
}

static void on_one_phase_answer(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct op_tx_participant *s = arg;

	(void)t;
	s->result = op_tx_write_results(s, result, body);
	if (s->result == RESULT_OK)
		answer_one_phase(s->tx);
	else if (result_info(s->result)->applied == RESULT_MAYBE)
		inquire_about_own(s->tx);
	else if (s->result == RESULT_NO_GROUP || s->result == RESULT_NOT_SUPPORTED) /* split; too large for an entry */
		retry_in_two_phases(s->tx);
	else
		answer_cancelled(s->tx);
}

static void encode_one_phase(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	const struct op_tx_participant *s = arg;
	const struct op_tx *tx = s->tx;
	struct buf ops = { 0 };

	op_tx_write_ops(s, &ops);
	msg_put_tx_commit(out,
	                  &(struct msg_tx_commit){ .group = p->group,
	                                           .table = t->table.id,
	                                           .schema = t->table.schema,
	                                           .session = session_of(tx->id),
	                                           .attempt = number_of_id(tx->id),
	                                           .ops = buf_view(&ops),
	                                           .cap = throttle_cap(tx->r, t, NULL, t, THROTTLE_WRITE) },
	                  MSG_VERSION);
	buf_fini(&ops);
}

/*
 * The message is routed by the group's first key, so it never follows the items to a child: the ledger names the group.
 */
static void commit(struct op_tx *tx)
{
	call_start(tx->r, tx->table->lookup.route,
	           &(struct call_request){ .kind = CALL_WRITE,
	                                   .type = MSG_tx_commit,
	                                   .key = buf_view(&tx->low),
	                                   .deadline_ms = tx->q->deadline_ms,
	                                   .encode = encode_one_phase,
	                                   .whole = op_tx_is_whole,
	                                   .done = on_one_phase_answer,
	                                   .arg = tx->participant });
}

/* --- begin -------------------------------------------------------------------------------------------------------- */

static void on_deferred(struct op_tx *tx, unsigned fate)
{
	if (fate != OP_TX_WRITTEN) {
		release_session(tx);
		op_tx_write_not_begun(tx, fate);
	} else if (!op_tx_write_is_stopped(tx, "tx.begun")) {
		commit(tx);
	}
}

bool op_tx_one_phase_begin(struct op_tx *tx)
{
	const struct route_part *p = route_part(tx->table->lookup.route, op_tx_key(tx, tx->item));

	if (tx->nparticipants > 1 || tx->needs_two_phases || p == NULL || !op_tx_ledger_allows_short(tx))
		return false;
	take_session(tx);
	buf_set(&tx->low, p->low);
	if (tx->ledger.has_token)
		op_tx_ledger_write(tx, OP_TX_DEFER, tx->q->deadline_ms, on_deferred);
	else
		commit(tx);
	return true;
}
