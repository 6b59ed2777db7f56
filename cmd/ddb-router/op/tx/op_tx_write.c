#include "op/tx/op_tx_write.h"

#include "api/api_answer.h"
#include "base/clock.h"
#include "base/fault.h"
#include "base/hash.h"
#include "os/entropy.h"

#define RANDOM_KEY_N 20 /* bytes */

const uint16_t op_tx_write_members[] = {
	API_TRANSACT_ITEMS | API_REQUIRED,
	API_CLIENT_REQUEST_TOKEN,
	API_RETURN_CONSUMED_CAPACITY,
	API_RETURN_COLLECTION_METRICS,
	API_NO_MEMBER,
};

bool op_tx_write_is_stopped(struct op_tx *tx, const char *fault)
{
	if (fault_hit(fault) == 0)
		return false;
	api_refuse(tx->q, RESULT_UNKNOWN, NULL);
	return true;
}

/* --- ops and their results ---------------------------------------------------------------------------------------- */

void op_tx_write_ops(const struct op_tx_participant *s, struct buf *out)
{
	const struct op_tx *tx = s->tx;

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

		MSG_LIST_PUT(out, op, &op, MSG_VERSION);
	}
}

static void record_result(struct op_tx *tx, struct op_tx_item *i, const struct msg_tx_result *m)
{
	i->result = m->result;
	i->locked_us = m->result == RESULT_OK ? m->time : 0;
	i->old_bytes = m->old_bytes;
	i->new_bytes = m->new_bytes;
	buf_clear(&i->text);
	/* UpdateItem's message names the types; the cancellation reasons in the API reference do not. */
	if (i->kind == MSG_OP_UPDATE && m->reason == MSG_REASON_INDEX_KEY_TYPE)
		buf_str(&i->text,
		        "The update expression attempted to update the secondary index key to unsupported type");
	else if (m->result == RESULT_THROTTLED)
		buf_bytes(&i->text, throttle_cap_message(tx->q, i->table->lookup.route,
		                                         throttle_exhausted_index(i->table->lookup.route, m->indexes),
		                                         THROTTLE_WRITE));
	else
		buf_bytes(&i->text, m->text);
	buf_set(&i->indexes, m->indexes);
	if (m->result == RESULT_CONDITION_FAILED && i->return_item && m->attributes.n > 0 &&
	    tx->held_bytes + m->attributes.n <= LEDGER_TX_BYTES_MAX)
		op_tx_keep(tx, i, m->attributes);
	if (m->result == RESULT_CONFLICT && m->time > tx->later)
		tx->later = m->time;
	tx->met_own_token |= m->result == RESULT_CONFLICT && tx->timestamp > 0 && m->time == tx->timestamp + 1;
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

enum result op_tx_write_results(struct op_tx_participant *s, enum result result, struct bytes body)
{
	struct msg_tx_prepared m = { .result = RESULT_OK };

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
		buf_set(&s->first->text, m.text);
	}
	return result;
}

/* --- answers ------------------------------------------------------------------------------------------------------ */

/* The answer does not wait for the last write to the ledger. */
static void answer(struct op_tx *tx, bool repeated, void (*then)(struct op_tx *tx, unsigned fate))
{
	bool behind = then != NULL && tx->r->tx_behind < OP_TX_BEHIND_MAX;
	struct api_req *q = tx->q;
	struct json_write *w = api_begin(q);

	if (tx->statements != NULL) { /* ExecuteTransaction answers writes with an empty list */
		json_put_array(w, "Responses");
		json_write_array_end(w);
	}
	op_tx_consumed(tx, w, repeated ? "ReadCapacityUnits" : "WriteCapacityUnits");
	if (!repeated)
		op_tx_collections(tx, w);
	tx->behind = behind;
	api_end(q);
	if (behind)
		op_tx_ledger_write(tx, OP_TX_DONE, clock_ms() + OP_TX_BEHIND_MS, then);
}

void op_tx_write_committed(struct op_tx *tx, void (*then)(struct op_tx *tx, unsigned fate))
{
	if (op_tx_write_is_stopped(tx, "tx.finished"))
		return;
	for (const struct op_tx_item *i = tx->item; i < tx->item + tx->nitems; i++) {
		struct op_tx_table *t = i->table;

		t->units.table += 2 * capacity_write_halves(i->old_bytes > i->new_bytes ? i->old_bytes : i->new_bytes);
		api_units_written(&t->units, &t->lookup.route->indexes, buf_view(&i->indexes));
	}
	op_tx_settle_units(tx, THROTTLE_WRITE);
	metrics_add(&tx->r->metrics.tx_committed, 1);
	answer(tx, false, then);
}

void op_tx_write_repeated(struct op_tx *tx, void (*then)(struct op_tx *tx, unsigned fate))
{
	for (const struct op_tx_table *t = tx->table; t < tx->table + tx->ntables; t++)
		api_count_cost(tx->q, t->lookup.route, &(struct traffic_cost){ .half_units = t->units.table });
	metrics_add(&tx->r->metrics.tx_repeated, 1);
	answer(tx, true, then);
}

/* The client never hears that the outcome of a cancelled transaction is unknown, whatever the nodes answered. */
static void refuse_cancelled(struct op_tx *tx, enum result failed)
{
	bool tells = failed == RESULT_NO_TABLE || failed == RESULT_OVERLOADED || failed == RESULT_DISK_FULL ||
	             failed == RESULT_DAMAGED;

	api_refuse(tx->q, tells ? failed : RESULT_UNAVAILABLE, NULL);
}

void op_tx_write_cancelled(struct op_tx *tx)
{
	metrics_add(&tx->r->metrics.tx_cancelled, 1);
	if (tx->met_own_token && tx->ledger.has_token)
		op_tx_write_in_progress(tx);
	else if (op_tx_has_reason(tx))
		op_tx_cancelled(tx);
	else if (tx->failed == RESULT_STALE_SCHEMA)
		op_tx_write_restart(tx);
	else
		refuse_cancelled(tx, tx->failed);
}

void op_tx_write_unknown(struct op_tx *tx)
{
	metrics_add(&tx->r->metrics.unknown, 1);
	api_refuse(tx->q, RESULT_UNKNOWN, NULL);
}

static void refuse_token(struct op_tx *tx, const char *type, const char *text)
{
	api_begin_error(tx->q, type, bytes_str(text));
	api_end_error(tx->q);
}

void op_tx_write_in_progress(struct op_tx *tx)
{
	refuse_token(tx, "TransactionInProgressException",
	             "The transaction with the given request token is already in progress.");
}

/* --- attempts ----------------------------------------------------------------------------------------------------- */

void op_tx_write_not_begun(struct op_tx *tx, unsigned fate)
{
	switch (fate) {
	case OP_TX_REPEATED:
		op_tx_two_phases_repeat(tx);
		break;
	case OP_TX_DEFERRED:
		op_tx_one_phase_repeat(tx);
		break;
	case OP_TX_RUNNING:
		op_tx_write_in_progress(tx);
		break;
	case OP_TX_MISMATCH:
		refuse_token(tx, "IdempotentParameterMismatchException",
		             "DynamoDB rejected the request because you retried a request with a different payload but "
		             "with an idempotent token that was already used.");
		break;
	default: /* nobody will commit it */
		refuse_cancelled(tx, tx->ledger.failed);
	}
}

void op_tx_write_attempt(struct op_tx *tx)
{
	if (!op_tx_one_phase_begin(tx))
		op_tx_two_phases_begin(tx);
}

static void hash_bytes(struct hash_sha256 *sha, struct bytes v)
{
	uint8_t n[8];

	store_u64(n, v.n);
	hash_sha256_add(sha, (struct bytes){ n, sizeof n });
	hash_sha256_add(sha, v);
}

/* Hash what the request does, independent of how its JSON is written. */
static void hash_request(struct op_tx *tx)
{
	struct hash_sha256 sha;

	hash_sha256_init(&sha);
	for (const struct op_tx_item *i = tx->item; i < tx->item + tx->nitems; i++) {
		uint8_t what[2] = { i->kind, i->return_item };

		hash_bytes(&sha, (struct bytes){ what, sizeof what });
		hash_bytes(&sha, i->table->name);
		hash_bytes(&sha, op_tx_row(tx, i));
		hash_bytes(&sha, buf_view(&i->program));
		hash_bytes(&sha, buf_view(&i->condition_program));
	}
	hash_sha256_end(&sha, tx->hash);
}

static void start_tx(struct op_tx *tx)
{
	const struct api_value *token = &tx->q->m[API_CLIENT_REQUEST_TOKEN];
	uint8_t random[RANDOM_KEY_N];

	static_assert(2 * RANDOM_KEY_N > OP_TX_TOKEN_MAX, "no token may equal a random key, which is hexadecimal");
	if (!op_tx_admit(tx, THROTTLE_WRITE))
		return;
	buf_clear(&tx->ledger.pk);
	tx->ledger.has_token = token->given;
	if (token->given) {
		buf_bytes(&tx->ledger.pk, tx->q->ns);
		buf_bytes(&tx->ledger.pk, token->s);
		hash_request(tx);
	} else {
		entropy_fill(random, sizeof random);
		buf_hex(&tx->ledger.pk, (struct bytes){ random, sizeof random });
	}
	op_tx_ledger_find(tx, op_tx_write_attempt);
}

void op_tx_write_restart(struct op_tx *tx)
{
	if (!op_tx_restart(tx, start_tx))
		api_refuse(tx->q, RESULT_UNAVAILABLE, NULL);
}

void op_tx_write(struct api_req *q)
{
	op_tx_route(q->own, start_tx);
}
