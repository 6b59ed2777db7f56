/*
 * Two-phase commit.  Source: "Distributed Transactions at Scale in Amazon DynamoDB", section 4.  The functions stand in
 * reverse order: the last step is first.
 */
#include <string.h>

#include "api/api_answer.h"
#include "base/clock.h"
#include "op/tx/op_tx_write.h"
#include "os/entropy.h"
#include "route/pause.h"

#define FINISH_PAUSE_MS 20

/* --- answers ------------------------------------------------------------------------------------------------------ */

static void on_marked_done(struct op_tx *tx, unsigned fate)
{
	(void)fate; /* if it was not written, the row stays */
	op_tx_free(tx);
}

static void answer_committed(struct op_tx *tx)
{
	op_tx_write_committed(tx, on_marked_done);
}

static void answer_repeated(struct op_tx *tx)
{
	op_tx_write_repeated(tx, tx->other.finished ? NULL : on_marked_done);
}

/* --- finish ------------------------------------------------------------------------------------------------------- */

static void encode_finish(const struct op_tx_participant *s, const struct route_part *p, struct buf *out, bool commit)
{
	struct buf keys = { 0 };

	for (const struct op_tx_item *i = s->first; i != NULL; i = i->next)
		buf_lenbytes(&keys, op_tx_key(s->tx, i));
	msg_put_tx_finish(out,
	                  &(struct msg_tx_finish){ .group = p->group,
	                                           .table = s->table->lookup.route->table.id,
	                                           .txid = { s->tx->id, sizeof s->tx->id },
	                                           .commit = commit,
	                                           .keys = buf_view(&keys),
	                                           .time = commit ? s->tx->commit : 0 },
	                  MSG_VERSION);
	buf_fini(&keys);
}

static void encode_commit(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	(void)t;
	encode_finish(arg, p, out, true);
}

static void encode_abort(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	(void)t;
	encode_finish(arg, p, out, false);
}

static void on_finished(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct msg_tx_finished m;

	(void)t;
	if (result == RESULT_OK && !msg_get_tx_finished(body, &m, MSG_VERSION))
		result = RESULT_INTERNAL;
	if (result == RESULT_NO_TABLE || result == RESULT_STALE_SCHEMA)
		result = RESULT_OK; /* the items were deleted with their table */
	op_tx_participant_done(arg, result);
}

static bool all_finished(const struct op_tx *tx)
{
	for (size_t i = 0; i < tx->nparticipants; i++)
		if (tx->participant[i].due)
			return false;
	return true;
}

static void send_finish(void *arg);

static void on_finish_round(struct op_tx *tx)
{
	if (all_finished(tx))
		tx->then(tx);
	else if (clock_ms() + FINISH_PAUSE_MS < tx->deadline_ms)
		pause_for(tx->r->loop, FINISH_PAUSE_MS, send_finish, tx);
	else
		/* nodes will ask the ledger, and the client can retry with its token */
		api_refuse(tx->q, RESULT_UNKNOWN, NULL);
}

static void send_finish(void *arg)
{
	struct op_tx *tx = arg;

	op_tx_send(tx, MSG_tx_finish, tx->deadline_ms, encode_commit, on_finished, on_finish_round);
}

/*
 * A strongly consistent read after the answer must see the commit.  So the answer waits for this step until the
 * deadline.
 */
static void finish(struct op_tx *tx, void (*then)(struct op_tx *tx))
{
	uint64_t by = clock_ms() + OP_TX_FINISH_MS;

	tx->deadline_ms = by > tx->q->deadline_ms ? by : tx->q->deadline_ms;
	tx->then = then;
	op_tx_due(tx);
	send_finish(tx);
}

static void finish_repeated(struct op_tx *tx)
{
	if (tx->other.finished)
		answer_repeated(tx);
	else
		finish(tx, answer_repeated);
}

void op_tx_two_phases_repeat(struct op_tx *tx)
{
	memcpy(tx->id, tx->other.id, sizeof tx->id);
	tx->commit = tx->other.commit;
	if (!op_tx_ledger_reads(tx) && api_wants_capacity(tx->q))
		op_tx_measure(tx, finish_repeated);
	else
		finish_repeated(tx);
}

/* --- cancel ------------------------------------------------------------------------------------------------------- */

static void release_locks(struct op_tx *tx, void (*next)(struct op_tx *tx))
{
	op_tx_send(tx, MSG_tx_finish, clock_ms() + OP_TX_FINISH_MS, encode_abort, on_finished, next);
}

static void on_row_deleted(struct op_tx *tx, unsigned fate)
{
	(void)fate; /* only this router could write C, so the transaction is cancelled in any case */
	release_locks(tx, op_tx_write_cancelled);
}

static void begin_pending(struct op_tx *tx);

/*
 * The token has a row, or the ledger is slow or away.  So what the prepares have found does not count, and the next
 * attempt asks the ledger before it locks anything.
 */
static void retry_pending(struct op_tx *tx)
{
	for (struct op_tx_item *i = tx->item; i < tx->item + tx->nitems; i++) {
		i->result = RESULT_OK;
		i->old_bytes = i->new_bytes = 0;
		op_tx_keep(tx, i, BYTES_NONE);
	}
	if (clock_ms() < tx->q->deadline_ms)
		begin_pending(tx);
	else
		api_refuse(tx->q, RESULT_UNAVAILABLE, NULL);
}

static void on_token_checked(struct op_tx *tx, unsigned fate)
{
	if (fate == OP_TX_WRITTEN)
		op_tx_write_cancelled(tx);
	else
		retry_pending(tx);
}

/* A condition may have failed only because an earlier request with this token has changed the item. */
static void check_token(struct op_tx *tx)
{
	op_tx_ledger_write(tx, OP_TX_CHECK, clock_ms() + OP_TX_FINISH_MS, on_token_checked);
}

static void cancel(struct op_tx *tx, enum result failed)
{
	tx->failed = failed;
	if (tx->is_pending)
		op_tx_ledger_write(tx, OP_TX_CANCEL, clock_ms() + OP_TX_FINISH_MS, on_row_deleted);
	else
		release_locks(tx, tx->ledger.has_token ? check_token : op_tx_write_cancelled);
}

/* --- commit ------------------------------------------------------------------------------------------------------- */

static void on_decided(struct op_tx *tx, unsigned fate)
{
	if (fate == OP_TX_DOUBT) {
		op_tx_write_unknown(tx); /* the ledger knows, and nodes will ask it */
	} else if (fate != OP_TX_WRITTEN) {
		op_tx_due(tx);
		if (tx->is_pending)
			cancel(tx, tx->ledger.failed);
		else
			release_locks(tx, retry_pending);
	} else if (!op_tx_write_is_stopped(tx, "tx.committed")) {
		finish(tx, answer_committed);
	}
}

/* Nodes of earlier versions keep a fence for a day only, so a router that has hung must not rely on it. */
static void decide(struct op_tx *tx)
{
	op_tx_ledger_note_reads(tx);
	if (tx->is_pending || clock_ms() < tx->q->deadline_ms)
		op_tx_ledger_write(tx, tx->is_pending ? OP_TX_COMMIT : OP_TX_DECIDE, clock_ms() + OP_TX_STEP_MS,
		                   on_decided);
	else
		on_decided(tx, OP_TX_FAILED);
}

/* --- prepare ------------------------------------------------------------------------------------------------------ */

static void encode_prepare(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	const struct op_tx_participant *s = arg;
	const struct op_tx *tx = s->tx;
	struct buf ops = { 0 };

	op_tx_write_ops(s, &ops);
	msg_put_tx_prepare(out,
	                   &(struct msg_tx_prepare){ .group = p->group,
	                                             .table = s->table->lookup.route->table.id,
	                                             .schema = t->table.schema,
	                                             .txid = { tx->id, sizeof tx->id },
	                                             .timestamp = tx->timestamp,
	                                             .ledger_group = tx->ledger.group,
	                                             .ledger_key = buf_view(&tx->ledger.key),
	                                             .ops = buf_view(&ops),
	                                             .cap = throttle_cap(tx->r, t, NULL, t, THROTTLE_WRITE) },
	                   MSG_VERSION);
	buf_fini(&ops);
}

static void on_prepared(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	(void)t;
	op_tx_participant_done(arg, op_tx_write_results(arg, result, body));
}

/*
 * Another round of prepares can succeed if the only failures were items with a later time than the transaction, or
 * changes of leaders.
 */
static bool may_retry_prepare(const struct op_tx *tx)
{
	bool conflict = false;

	for (size_t i = 0; i < tx->nparticipants; i++) {
		enum result result = tx->participant[i].result;

		conflict |= result == RESULT_CONFLICT;
		if (result != RESULT_OK && result != RESULT_CONFLICT && result != RESULT_UNKNOWN)
			return false;
	}
	if (tx->rounds == OP_TX_ROUNDS_MAX || clock_ms() >= tx->q->deadline_ms)
		return false;
	return !conflict || tx->later > tx->timestamp;
}

/*
 * Each node checks the limit for its own items.  An item counts with its old or its new size, whichever is larger, as
 * for its capacity.
 */
static bool is_too_large(struct op_tx *tx)
{
	size_t bytes = 0;

	for (struct op_tx_item *i = tx->item; i < tx->item + tx->nitems; i++) {
		bytes += i->old_bytes > i->new_bytes ? i->old_bytes : i->new_bytes;
		if (bytes <= LEDGER_TX_WRITTEN_MAX)
			continue;
		i->result = RESULT_INVALID;
		buf_clear(&i->text);
		buf_str(&i->text, LEDGER_TX_WRITES_TOO_MUCH);
		return true;
	}
	return false;
}

/*
 * The commit timestamp is later than every lock, by the groups' own clocks.  So no group has reported its log complete
 * up to that time, which restores rely on (cmd/ddb-router/op/DESIGN, Transactions).
 */
static uint64_t commit_time(const struct op_tx *tx)
{
	uint64_t latest = 0;

	for (const struct op_tx_item *i = tx->item; i < tx->item + tx->nitems; i++) {
		if (i->locked_us == 0)
			return 0;
		if (i->locked_us > latest)
			latest = i->locked_us;
	}
	return latest + 1;
}

/* Those that have refused have locked nothing. */
static void mark_lockers_due(struct op_tx *tx)
{
	for (struct op_tx_participant *s = tx->participant; s < tx->participant + tx->nparticipants; s++)
		s->due = s->result == RESULT_OK || result_info(s->result)->applied == RESULT_MAYBE;
}

static void prepare(struct op_tx *tx);

static void on_prepare_round(struct op_tx *tx)
{
	bool ok = true;

	if (op_tx_write_is_stopped(tx, "tx.prepared"))
		return;
	for (size_t i = 0; i < tx->nparticipants; i++)
		ok &= tx->participant[i].result == RESULT_OK;
	if (ok && is_too_large(tx)) {
		op_tx_due(tx);
		cancel(tx, RESULT_OK);
	} else if (ok) {
		tx->commit = commit_time(tx);
		decide(tx);
	} else if (may_retry_prepare(tx)) {
		prepare(tx);
	} else {
		mark_lockers_due(tx);
		cancel(tx, op_tx_failure(tx));
	}
}

/*
 * The timestamp is taken as late as possible, because an item that was written after it refuses the prepare.  But it
 * advances the groups' clocks, which never go back.  So it must not depend on the router's clock alone.
 */
static void prepare(struct op_tx *tx)
{
	uint64_t by = clock_ms() + OP_TX_STEP_MS, now_us = op_tx_ledger_safe_time(tx->r);

	if (tx->later > tx->timestamp)
		tx->timestamp = tx->later;
	if (now_us > tx->timestamp)
		tx->timestamp = now_us;
	tx->rounds++;
	tx->later = 0;
	tx->met_own_token = false;
	op_tx_send(tx, MSG_tx_prepare, by < tx->q->deadline_ms ? by : tx->q->deadline_ms, encode_prepare, on_prepared,
	           on_prepare_round);
}

/* --- begin -------------------------------------------------------------------------------------------------------- */

static void on_begun(struct op_tx *tx, unsigned fate)
{
	if (fate != OP_TX_WRITTEN)
		op_tx_write_not_begun(tx, fate);
	else if (!op_tx_write_is_stopped(tx, "tx.begun"))
		prepare(tx);
}

static void reset_attempt(struct op_tx *tx, bool pending)
{
	entropy_fill(tx->id, sizeof tx->id);
	tx->timestamp = tx->later = tx->commit = 0;
	tx->rounds = 0;
	tx->is_pending = pending;
	op_tx_due(tx);
}

static void begin_pending(struct op_tx *tx)
{
	reset_attempt(tx, true);
	op_tx_ledger_write(tx, OP_TX_BEGIN, tx->q->deadline_ms, on_begun);
}

/* A prepare needs the ledger's group and a timestamp.  A router that knows both needs no row before the decision. */
void op_tx_two_phases_begin(struct op_tx *tx)
{
	const struct route_part *p = route_part(tx->ledger.route, buf_view(&tx->ledger.key));

	if (p == NULL || tx->ledger.replaces || op_tx_ledger_safe_time(tx->r) == 0 || !op_tx_ledger_allows_short(tx)) {
		begin_pending(tx);
		return;
	}
	reset_attempt(tx, false);
	tx->ledger.group = p->group;
	on_begun(tx, OP_TX_WRITTEN);
}
