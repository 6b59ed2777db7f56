/*
 * Source: "Distributed Transactions at Scale in Amazon DynamoDB", section 4.  The functions stand in reverse order: the
 * last step is first.
 */
#include <assert.h>
#include <string.h>
#include <sys/random.h>

#include <openssl/evp.h>

#include "api/api_answer.h"
#include "base/clock.h"
#include "base/fault.h"
#include "op/tx/op_tx.h"
#include "route/pause.h"

#define FINISH_PAUSE_MS 20
#define RANDOM_KEY_N 20 /* bytes; in hexadecimal longer than any token */

const uint8_t op_tx_write_members[] = {
	API_TRANSACT_ITEMS | API_REQUIRED,
	API_CLIENT_REQUEST_TOKEN,
	API_RETURN_CONSUMED_CAPACITY,
	API_RETURN_COLLECTION_METRICS,
	API_NO_MEMBER,
};

static void start_tx(struct op_tx *tx);

/* A test can stop the coordinator between two steps, as if it had died; the nodes must then finish the transaction. */
static bool is_stopped_by_fault(struct op_tx *tx, const char *fault)
{
	if (fault_hit(fault) == 0)
		return false;
	api_refuse(tx->q, RESULT_UNKNOWN, NULL);
	return true;
}

/* The error that the client gets for a transaction that is certainly cancelled. */
static enum result client_result(enum result failed)
{
	return failed == RESULT_NO_TABLE || failed == RESULT_OVERLOADED || failed == RESULT_DISK_FULL
	               ? failed
	               : RESULT_UNAVAILABLE;
}

/* --- finish ------------------------------------------------------------------------------------------------------- */

static void encode_finish(const struct op_tx_participant *s, const struct route_part *p, unsigned version,
                          struct buf *out, bool commit)
{
	struct buf keys = { 0 };

	for (const struct op_tx_item *i = s->first; i != NULL; i = i->next)
		buf_lenbytes(&keys, op_tx_key(s->tx, i));
	msg_put_tx_finish(out,
	                  &(struct msg_tx_finish){ .group = p->group,
	                                           .table = s->table->route->table.id,
	                                           .txid = { s->tx->id, sizeof s->tx->id },
	                                           .commit = commit,
	                                           .keys = buf_view(&keys),
	                                           .time = commit ? s->tx->commit : 0 },
	                  version);
	buf_fini(&keys);
}

static void encode_commit(void *arg, const struct route_table *t, const struct route_part *p, unsigned version,
                          struct buf *out)
{
	(void)t;
	encode_finish(arg, p, version, out, true);
}

static void encode_abort(void *arg, const struct route_table *t, const struct route_part *p, unsigned version,
                         struct buf *out)
{
	(void)t;
	encode_finish(arg, p, version, out, false);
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

/* --- after the answer --------------------------------------------------------------------------------------------- */

static void on_marked_done(struct op_tx *tx, unsigned fate)
{
	(void)fate; /* if it was not written, the row stays */
	op_tx_free(tx);
}

/* --- answers ------------------------------------------------------------------------------------------------------ */

/* repeated: an earlier request has executed the transaction, and this one is charged as a read. */
static void answer(struct op_tx *tx, bool repeated)
{
	struct api_req *q = tx->q;
	struct json_write *w = api_begin(q);

	if (tx->statements != NULL) { /* ExecuteTransaction answers writes with an empty list */
		json_write_name(w, "Responses");
		json_write_array(w);
		json_write_array_end(w);
	}
	op_tx_consumed(tx, w, repeated ? "ReadCapacityUnits" : "WriteCapacityUnits");
	if (!repeated)
		op_tx_collections(tx, w);
	api_end(q);
}

/* All groups have finished.  The answer does not wait until the ledger's row is marked as done. */
static void answer_done(struct op_tx *tx, bool repeated)
{
	bool behind = tx->r->tx_behind < OP_TX_BEHIND_MAX;

	tx->behind = behind;
	answer(tx, repeated);
	if (behind)
		op_tx_ledger_write(tx, OP_TX_DONE, clock_ms() + OP_TX_BEHIND_MS, on_marked_done);
}

static void answer_committed(struct op_tx *tx)
{
	if (is_stopped_by_fault(tx, "tx.finished"))
		return;
	for (const struct op_tx_item *i = tx->item; i < tx->item + tx->nitems; i++) {
		struct op_tx_table *t = i->table;

		t->units.table += 2 * capacity_write_halves(i->old_bytes > i->new_bytes ? i->old_bytes : i->new_bytes);
		api_units_written(&t->units, &t->route->indexes, buf_view(&i->indexes));
	}
	op_tx_settle_units(tx, THROTTLE_WRITE);
	metrics_add(&tx->r->metrics.tx_committed, 1);
	answer_done(tx, false);
}

static void answer_repeated(struct op_tx *tx)
{
	metrics_add(&tx->r->metrics.tx_repeated, 1);
	if (tx->ledger.finished)
		answer(tx, true);
	else
		answer_done(tx, true);
}

/*
 * The transaction is certainly cancelled, so the client never hears that the outcome is unknown, whatever the nodes
 * answered.
 */
static void answer_cancelled(struct op_tx *tx)
{
	metrics_add(&tx->r->metrics.tx_cancelled, 1);
	if (op_tx_has_reason(tx))
		op_tx_cancelled(tx);
	else if (tx->failed == RESULT_STALE_SCHEMA && op_tx_restart(tx, start_tx))
		return;
	else
		api_refuse(tx->q, client_result(tx->failed), NULL);
}

/* --- cancel ------------------------------------------------------------------------------------------------------- */

static void release_locks(struct op_tx *tx, unsigned fate)
{
	(void)fate; /* only this router could write C, so the transaction is cancelled in any case */
	op_tx_send(tx, MSG_tx_finish, clock_ms() + OP_TX_FINISH_MS, encode_abort, on_finished, answer_cancelled);
}

/* The client gets the error `failed`, unless items have cancellation reasons. */
static void cancel(struct op_tx *tx, enum result failed)
{
	tx->failed = failed;
	op_tx_ledger_write(tx, OP_TX_CANCEL, clock_ms() + OP_TX_FINISH_MS, release_locks);
}

/* --- commit ------------------------------------------------------------------------------------------------------- */

static void on_decided(struct op_tx *tx, unsigned fate)
{
	if (fate == OP_TX_DOUBT) {
		metrics_add(&tx->r->metrics.unknown, 1);
		api_refuse(tx->q, RESULT_UNKNOWN, NULL); /* the ledger knows, and nodes will ask it */
		return;
	}
	if (fate != OP_TX_WRITTEN) {
		op_tx_due(tx);
		cancel(tx, client_result(tx->ledger.failed));
		return;
	}
	if (!is_stopped_by_fault(tx, "tx.committed"))
		finish(tx, answer_committed);
}

/* --- prepare ------------------------------------------------------------------------------------------------------ */

static void encode_prepare(void *arg, const struct route_table *t, const struct route_part *p, unsigned version,
                           struct buf *out)
{
	const struct op_tx_participant *s = arg;
	const struct op_tx *tx = s->tx;
	struct buf ops = { 0 };

	for (const struct op_tx_item *i = s->first; i != NULL; i = i->next) {
		bool row = i->kind == MSG_OP_PUT || i->kind == MSG_OP_UPDATE;
		const struct msg_op op = {
			.kind = i->kind,
			.return_on_fail = i->return_item,
			.key = op_tx_key(tx, i),
			.item = row ? op_tx_row(tx, i) : BYTES_NONE,
			.update = i->kind == MSG_OP_UPDATE ? buf_view(&i->program) : BYTES_NONE,
			.condition = buf_view(&i->condition_program),
		};

		MSG_LIST_PUT(&ops, op, &op, MSG_VERSION);
	}
	msg_put_tx_prepare(out,
	                   &(struct msg_tx_prepare){ .group = p->group,
	                                             .table = s->table->route->table.id,
	                                             .schema = t->table.schema,
	                                             .txid = { tx->id, sizeof tx->id },
	                                             .timestamp = tx->timestamp,
	                                             .ledger_group = tx->ledger.group,
	                                             .ledger_key = buf_view(&tx->ledger.key),
	                                             .ops = buf_view(&ops),
	                                             .cap = throttle_cap(tx->r, t, NULL, t, THROTTLE_WRITE) },
	                   version);
	buf_fini(&ops);
}

static void record_result(struct op_tx *tx, struct op_tx_item *i, const struct msg_tx_result *m)
{
	i->result = m->result;
	i->locked_us = m->result == RESULT_OK ? m->time : 0;
	i->old_bytes = m->old_bytes;
	i->new_bytes = m->new_bytes;
	buf_clear(&i->text);
	/* UpdateItem's message names the types; the cancellation reasons in the API reference do not. */
	if (i->kind == MSG_OP_UPDATE && bytes_starts(m->text, BYTES_LIT(INDEX_WRONG_TYPE)))
		buf_str(&i->text,
		        "The update expression attempted to update the secondary index key to unsupported type");
	else if (m->result == RESULT_THROTTLED)
		buf_bytes(&i->text,
		          throttle_cap_message(tx->q, i->table->route,
		                               throttle_exhausted_index(i->table->route, m->indexes), THROTTLE_WRITE));
	else
		buf_bytes(&i->text, m->text);
	buf_clear(&i->indexes);
	buf_bytes(&i->indexes, m->indexes);
	if (m->result == RESULT_CONDITION_FAILED && i->return_item && m->attributes.n > 0 &&
	    tx->held_bytes + m->attributes.n <= LEDGER_TX_BYTES_MAX)
		op_tx_keep(tx, i, m->attributes);
	if (m->result == RESULT_CONFLICT && m->time > tx->later)
		tx->later = m->time;
}

/* False if the answer does not have a result for each item. */
static bool record_results(struct op_tx_participant *s, struct bytes results)
{
	struct msg_tx_result m;
	struct bytes part;

	for (struct op_tx_item *i = s->first; i != NULL; i = i->next) {
		if (!msg_list_next(&results, &part) || !msg_get_tx_result(part, &m, MSG_VERSION))
			return false;
		record_result(s->tx, i, &m);
	}
	return results.n == 0;
}

static void on_prepared(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct msg_tx_prepared m = { .result = RESULT_OK };
	struct op_tx_participant *s = arg;

	(void)t;
	s->group_bytes = 0;
	for (struct op_tx_item *i = s->first; i != NULL; i = i->next)
		i->result = RESULT_OK;
	if (body.n > 0 && !msg_get_tx_prepared(body, &m, MSG_VERSION)) {
		result = RESULT_INTERNAL;
	} else if (m.results.n > 0) {
		s->group_bytes = m.group_bytes;
		if (!record_results(s, m.results))
			result = RESULT_INTERNAL;
	} else if (result == RESULT_OK) {
		result = RESULT_INTERNAL;
	} else if (result == RESULT_INVALID || result == RESULT_THROTTLED || result == RESULT_CONFLICT) {
		/* the participant failed as a whole, for example because its entry is too large */
		s->first->result = result;
		buf_clear(&s->first->text);
		buf_bytes(&s->first->text, m.text);
	}
	op_tx_participant_done(s, result);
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
 * up to that time, which restores rely on (cmd/ddb-router/DESIGN, Transactions).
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

static void prepare(struct op_tx *tx);

static void on_prepare_round(struct op_tx *tx)
{
	bool ok = true;

	if (is_stopped_by_fault(tx, "tx.prepared"))
		return;
	for (size_t i = 0; i < tx->nparticipants; i++)
		ok &= tx->participant[i].result == RESULT_OK;
	if (ok && is_too_large(tx)) {
		op_tx_due(tx);
		cancel(tx, RESULT_OK);
	} else if (ok) {
		tx->commit = commit_time(tx);
		op_tx_ledger_write(tx, OP_TX_COMMIT, clock_ms() + OP_TX_STEP_MS, on_decided);
	} else if (may_retry_prepare(tx)) {
		prepare(tx);
	} else {
		for (size_t i = 0; i < tx->nparticipants; i++) /* those that refused have locked nothing */
			tx->participant[i].due = tx->participant[i].result == RESULT_OK ||
			                         result_info(tx->participant[i].result)->applied == RESULT_MAYBE;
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
	op_tx_send(tx, MSG_tx_prepare, by < tx->q->deadline_ms ? by : tx->q->deadline_ms, encode_prepare, on_prepared,
	           on_prepare_round);
}

/* --- begin -------------------------------------------------------------------------------------------------------- */

static void finish_repeated(struct op_tx *tx)
{
	if (tx->ledger.finished)
		answer_repeated(tx);
	else
		finish(tx, answer_repeated);
}

static void refuse_token(struct op_tx *tx, const char *type, const char *text)
{
	api_begin_error(tx->q, type, bytes_str(text));
	api_end_error(tx->q);
}

static void on_begun(struct op_tx *tx, unsigned fate)
{
	switch (fate) {
	case OP_TX_WRITTEN:
		if (is_stopped_by_fault(tx, "tx.begun"))
			return;
		tx->rounds = 0;
		op_tx_due(tx);
		prepare(tx);
		return;
	case OP_TX_REPEATED:
		if (api_wants_capacity(tx->q) && !op_tx_ledger_reads(tx))
			op_tx_measure(tx, finish_repeated);
		else
			finish_repeated(tx);
		return;
	case OP_TX_RUNNING:
		refuse_token(tx, "TransactionInProgressException",
		             "The transaction with the given request token is already in progress.");
		return;
	case OP_TX_MISMATCH:
		refuse_token(tx, "IdempotentParameterMismatchException",
		             "DynamoDB rejected the request because you retried a request with a different payload but "
		             "with an idempotent token that was already used.");
		return;
	default: /* nothing is locked, and nobody will commit it */
		api_refuse(tx->q, client_result(tx->ledger.failed), NULL);
	}
}

static void hash_bytes(EVP_MD_CTX *ctx, struct bytes v)
{
	uint8_t n[8];

	store_u64(n, v.n);
	assert(EVP_DigestUpdate(ctx, n, sizeof n) == 1 && EVP_DigestUpdate(ctx, v.p, v.n) == 1);
}

/* Hash what the request does, independent of how its JSON is written. */
static void hash_request(struct op_tx *tx)
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();

	assert(ctx != NULL && EVP_DigestInit_ex(ctx, EVP_sha256(), NULL) == 1);
	for (const struct op_tx_item *i = tx->item; i < tx->item + tx->nitems; i++) {
		uint8_t what[2] = { i->kind, i->return_item };

		hash_bytes(ctx, (struct bytes){ what, sizeof what });
		hash_bytes(ctx, i->table->name);
		hash_bytes(ctx, op_tx_row(tx, i));
		hash_bytes(ctx, buf_view(&i->program));
		hash_bytes(ctx, buf_view(&i->condition_program));
	}
	assert(EVP_DigestFinal_ex(ctx, tx->hash, NULL) == 1);
	EVP_MD_CTX_free(ctx);
}

static void random_bytes(uint8_t *p, size_t n)
{
	assert(getrandom(p, n, 0) == (ssize_t)n);
}

static void write_begin(struct op_tx *tx)
{
	op_tx_ledger_write(tx, OP_TX_BEGIN, tx->q->deadline_ms, on_begun);
}

static void start_tx(struct op_tx *tx)
{
	const struct api_value *token = &tx->q->m[API_CLIENT_REQUEST_TOKEN];
	uint8_t random[RANDOM_KEY_N];

	if (!op_tx_admit(tx, THROTTLE_WRITE))
		return;
	random_bytes(tx->id, sizeof tx->id);
	tx->timestamp = tx->commit = 0;
	buf_clear(&tx->ledger.pk);
	if (token->given) {
		buf_bytes(&tx->ledger.pk, token->s);
		hash_request(tx);
	} else {
		random_bytes(random, sizeof random);
		buf_hex(&tx->ledger.pk, (struct bytes){ random, sizeof random });
	}
	op_tx_ledger_find(tx, write_begin);
}

void op_tx_write(struct api_req *q)
{
	op_tx_route(q->own, start_tx);
}
