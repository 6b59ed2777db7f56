/*
 * Reads items of several partitions as of one moment.  All items are read in two rounds.  If the rounds agree and no
 * item was locked, nothing changed between the end of the first round and the beginning of the second.  For one
 * partition, one round is enough.
 */
#include <string.h>

#include "api/api_answer.h"
#include "base/clock.h"
#include "base/wait.h"
#include "budget/budget.h"
#include "op/tx/op_tx.h"
#include "route/pause.h"

#define PAUSE_MS_MIN 2 /* after a conflict; twice as long each time */
#define PAUSE_MS_MAX 256

const uint16_t op_tx_get_members[] = {
	API_TRANSACT_ITEMS | API_REQUIRED,
	API_RETURN_CONSUMED_CAPACITY,
	API_NO_MEMBER,
};

static void put_tx_get(const struct op_tx_participant *s, const struct route_table *t, const struct route_part *p,
                       uint32_t cap, struct buf *out)
{
	struct buf gets = { 0 };

	for (const struct op_tx_item *i = s->first; i != NULL; i = i->next) {
		const struct msg_tx_key get = {
			.key = op_tx_key(s->tx, i),
			.projection = i->kind == OP_TX_GET ? buf_view(&i->program) : BYTES_NONE,
		};

		MSG_LIST_PUT(&gets, tx_key, &get, MSG_VERSION);
	}
	msg_put_tx_get(out,
	               &(struct msg_tx_get){ .group = p->group,
	                                     .table = s->table->lookup.route->table.id,
	                                     .schema = t->table.schema,
	                                     .gets = buf_view(&gets),
	                                     .cap = cap },
	               MSG_VERSION);
	buf_fini(&gets);
}

static enum result record_item(struct op_tx *tx, struct op_tx_item *i, const struct msg_tx_item *m)
{
	i->steady = tx->rounds > 1 && !m->locked && !i->locked && i->found == (m->found != 0) && i->slot == m->slot;
	i->locked = m->locked;
	i->found = m->found;
	i->slot = m->slot;
	i->old_bytes = m->item_bytes;
	if (i->kind == OP_TX_GET)
		budget_measure(i->table->lookup.route, m->item.n);
	if (!i->found || i->steady || i->kind != OP_TX_GET)
		return RESULT_OK;
	return op_tx_keep(tx, i, m->item) ? RESULT_OK : RESULT_OVERLOADED;
}

/* The first round is charged: the API counts each item once. */
static void encode_first(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	const struct op_tx_participant *s = arg;

	put_tx_get(s, t, p, throttle_cap(s->tx->r, t, NULL, t, THROTTLE_READ), out);
}

static void encode_uncharged(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	put_tx_get(arg, t, p, 0, out);
}

static void on_got(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct msg_tx_got m = { .result = RESULT_OK };
	struct op_tx_participant *s = arg;
	struct msg_tx_item one;
	struct bytes part;

	(void)t;
	if (body.n > 0 && !msg_get_tx_got(body, &m, MSG_VERSION))
		result = RESULT_INTERNAL;
	for (struct op_tx_item *i = s->first; i != NULL && result == RESULT_OK; i = i->next) {
		if (!msg_list_next(&m.results, &part) || !msg_get_tx_item(part, &one, MSG_VERSION))
			result = RESULT_INTERNAL;
		else
			result = record_item(s->tx, i, &one);
	}
	op_tx_participant_done(s, result);
}

static void add_read_units(struct op_tx *tx)
{
	for (size_t i = 0; i < tx->nitems; i++)
		tx->item[i].table->units.table += 2 * capacity_read_halves(tx->item[i].old_bytes, true);
}

/* --- the answer --------------------------------------------------------------------------------------------------- */

static void refuse_too_large(struct op_tx *tx)
{
	api_refuse(tx->q, RESULT_INVALID, LEDGER_TX_TOO_LARGE);
}

static void answer_items(struct op_tx *tx)
{
	struct api_req *q = tx->q;
	struct json_write *w;
	size_t bytes = 0;

	for (size_t i = 0; i < tx->nitems; i++)
		bytes += tx->item[i].old_bytes;
	if (bytes > LEDGER_TX_BYTES_MAX) {
		refuse_too_large(tx);
		return;
	}
	add_read_units(tx);
	op_tx_settle_units(tx, THROTTLE_READ);
	w = api_begin(q);
	json_put_array(w, "Responses");
	for (size_t i = 0; i < tx->nitems; i++) {
		if (tx->statements != NULL && tx->item[i].found)
			tx->statements->show(tx, &tx->item[i]);
		json_write_object(w);
		if (tx->item[i].found) {
			json_write_name(w, "Item");
			djson_write_item(w, tx->item[i].got);
		}
		json_write_object_end(w);
	}
	json_write_array_end(w);
	op_tx_consumed(tx, w, "ReadCapacityUnits");
	if (w->b->over || w->b->n >= HTTP_ANSWER_BYTES_MAX) /* one byte of an item can take six in JSON */
		api_refuse(q, RESULT_INVALID,
		           "The items have more than %zu MB as JSON.  Read fewer items at once, or fewer of their "
		           "attributes",
		           HTTP_ANSWER_BYTES_MAX >> 20);
	else
		api_end(q);
}

/* --- rounds ------------------------------------------------------------------------------------------------------- */

static void round_done(struct op_tx *tx);
static void start_reading(struct op_tx *tx);

static void read_all(void *arg)
{
	struct op_tx *tx = arg;

	tx->rounds++;
	op_tx_due(tx);
	op_tx_send(tx, MSG_tx_get, tx->q->deadline_ms, tx->rounds == 1 ? encode_first : encode_uncharged, on_got,
	           round_done);
}

/* Two rounds agree more often if the second follows the first at once.  So after a pause there are two new rounds. */
static void next_round(struct op_tx *tx, bool several, bool locked)
{
	bool pause = tx->second || locked;

	if (tx->rounds < OP_TX_ROUNDS_MAX) {
		tx->second = !pause;
		if (pause)
			pause_for(tx->r->loop, wait_backoff(PAUSE_MS_MIN, PAUSE_MS_MAX, tx->rounds), read_all, tx);
		else
			read_all(tx);
		return;
	}
	for (size_t i = 0; i < tx->nitems; i++)
		if (tx->item[i].locked || (several && !tx->item[i].steady))
			tx->item[i].result = RESULT_CONFLICT;
	op_tx_cancelled(tx);
}

static enum result first_failure(const struct op_tx *tx)
{
	for (size_t i = 0; i < tx->nparticipants; i++)
		if (tx->participant[i].result != RESULT_OK)
			return tx->participant[i].result;
	return RESULT_OK;
}

static void round_done(struct op_tx *tx)
{
	enum result result = first_failure(tx);
	bool several = tx->nparticipants > 1, locked = false, steady = true;

	if (result == RESULT_STALE_SCHEMA && op_tx_restart(tx, start_reading))
		return;
	if (result == RESULT_INVALID) {
		refuse_too_large(tx);
		return;
	}
	if (result == RESULT_THROTTLED) {
		for (size_t i = 0; i < tx->nparticipants; i++)
			tx->participant[i].first->result = tx->participant[i].result == RESULT_THROTTLED
			                                           ? RESULT_THROTTLED
			                                           : RESULT_OK;
		op_tx_cancelled(tx);
		return;
	}
	if (result != RESULT_OK) {
		api_refuse(tx->q, result == RESULT_STALE_SCHEMA ? RESULT_UNAVAILABLE : result, NULL);
		return;
	}
	for (size_t i = 0; i < tx->nitems; i++) {
		locked |= tx->item[i].locked;
		steady &= tx->item[i].steady;
	}
	if (!locked && (steady || !several))
		answer_items(tx);
	else
		next_round(tx, several, locked);
}

static void start_reading(struct op_tx *tx)
{
	if (!op_tx_admit(tx, THROTTLE_READ))
		return;
	tx->rounds = 0;
	tx->second = false;
	read_all(tx);
}

static void on_admitted(struct api_req *q)
{
	start_reading(q->own);
}

static void on_routed(struct op_tx *tx)
{
	size_t expected = 0;

	for (const struct op_tx_table *t = tx->table; t < tx->table + tx->ntables; t++) {
		size_t each = budget_item_bytes(t->lookup.route);

		for (size_t i = 0; i < tx->nitems; i++)
			expected += tx->item[i].table == t ? each : 0;
	}
	budget_enter(tx->q, expected < LEDGER_TX_BYTES_MAX ? expected : LEDGER_TX_BYTES_MAX, on_admitted);
}

void op_tx_get(struct api_req *q)
{
	op_tx_route(q->own, on_routed);
}

/* --- sizes alone -------------------------------------------------------------------------------------------------- */

static void on_measured(struct op_tx *tx)
{
	add_read_units(tx);
	tx->then(tx);
}

/* An item that cannot be read counts with size 0. */
void op_tx_measure(struct op_tx *tx, void (*next)(struct op_tx *tx))
{
	tx->then = next;
	tx->rounds = 1;
	op_tx_due(tx);
	op_tx_send(tx, MSG_tx_get, clock_ms() + OP_TX_FINISH_MS, encode_uncharged, on_got, on_measured);
}
