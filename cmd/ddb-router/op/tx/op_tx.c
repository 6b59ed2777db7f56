#include "api/api_answer.h"
#include "api/api_key.h"
#include "budget/budget.h"
#include "op/tx/op_tx.h"
#include "route/call.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "inject/inject.h"
#include "route/hot_keys.h"

#define LOCATE_MAX 3 /* times that memds is asked for the partitions */
#define RESTARTS_MAX 2

struct bytes op_tx_row(const struct op_tx *tx, const struct op_tx_item *i)
{
	return (struct bytes){ tx->items.p + i->item_at, i->item_n };
}

struct bytes op_tx_key(const struct op_tx *tx, const struct op_tx_item *i)
{
	return (struct bytes){ tx->keys.p + i->key_at, i->key_n };
}

/* --- lifetime ----------------------------------------------------------------------------------------------------- */

static void free_item(struct op_tx_item *i)
{
	expr_subst_fini(&i->subst);
	buf_fini(&i->values);
	buf_fini(&i->program);
	buf_fini(&i->condition_program);
	buf_fini(&i->text);
	buf_fini(&i->indexes);
	free((void *)i->got.p);
}

static void free_tables(struct op_tx *tx)
{
	for (size_t i = 0; i < tx->ntables; i++) {
		op_lookup_fini(&tx->table[i].lookup);
		api_units_fini(&tx->table[i].units);
	}
	free(tx->table);
	free(tx->participant);
	tx->table = NULL;
	tx->participant = NULL;
	tx->ntables = tx->nparticipants = 0;
}

/* Keep only what is needed to write the ledger row. */
static void free_all_but_ledger(struct op_tx *tx)
{
	for (size_t i = 0; i < tx->nitems; i++)
		free_item(&tx->item[i]);
	free(tx->item);
	tx->item = NULL;
	tx->nitems = 0;
	free_tables(tx);
	tx->r->held_bytes -= tx->held_bytes;
	tx->held_bytes = 0;
	if (tx->statements != NULL)
		tx->statements->free(tx->statements_arg);
	tx->statements = NULL;
	buf_fini(&tx->items);
	buf_fini(&tx->keys);
	buf_fini(&tx->why);
}

static void free_tx(struct op_tx *tx)
{
	free_all_but_ledger(tx);
	route_release(tx->ledger.route);
	buf_fini(&tx->ledger.pk);
	buf_fini(&tx->ledger.key);
	buf_fini(&tx->ledger.reads);
	buf_fini(&tx->low);
	buf_fini(&tx->other.low);
	free(tx);
}

void op_tx_free(struct op_tx *tx)
{
	struct router *r = tx->r;

	r->tx_behind--;
	free_tx(tx);
	if (r->tx_behind == 0 && r->tx_idle != NULL)
		r->tx_idle(r);
}

static void request_ended(void *own)
{
	struct op_tx *tx = own;

	tx->q = NULL;
	if (!tx->behind) {
		free_tx(tx);
		return;
	}
	tx->r->tx_behind++;
	free_all_but_ledger(tx);
}

struct op_tx *op_tx_new(struct api_req *q)
{
	struct op_tx *tx = mem_new(sizeof *tx);

	tx->q = q;
	tx->r = q->r;
	q->own = tx;
	q->own_free = request_ended;
	return tx;
}

struct op_tx_item *op_tx_add(struct op_tx *tx, uint8_t kind)
{
	MEM_GROW(tx->item, tx->nitems, tx->items_cap, 4);
	tx->item[tx->nitems] = (struct op_tx_item){ .kind = kind };
	return &tx->item[tx->nitems++];
}

enum djson_result op_tx_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e)
{
	(void)m;
	if (q->own_free != NULL) /* TransactItems occurs twice; the JSON reader will report that */
		q->own_free(q->own);
	return op_tx_read_items(op_tx_new(q), r, e);
}

/* --- concurrent calls --------------------------------------------------------------------------------------------- */

/* The loop that starts the calls counts as pending, too, because answers may come while it runs. */
static void begin_phase(struct op_tx *tx, void (*next)(struct op_tx *tx))
{
	tx->pending = 1;
	tx->next = next;
}

static void count_down(struct op_tx *tx)
{
	if (--tx->pending == 0)
		tx->next(tx);
}

void op_tx_participant_done(struct op_tx_participant *s, enum result result)
{
	s->result = result;
	s->due = result != RESULT_OK;
	count_down(s->tx);
}

void op_tx_due(struct op_tx *tx)
{
	for (size_t i = 0; i < tx->nparticipants; i++)
		tx->participant[i].due = true;
}

bool op_tx_is_whole(void *participant, const struct route_part *p)
{
	const struct op_tx_participant *s = participant;

	for (const struct op_tx_item *i = s->first; i != NULL; i = i->next)
		if (!bytes_within(op_tx_key(s->tx, i), p->low, p->high))
			return false;
	return true;
}

static void send_to_participant(struct op_tx_participant *s);

/*
 * The partition was split.  Items that are no longer in the first item's partition become a new participant, which may
 * be split again.
 */
static void split_participant(struct op_tx_participant *s, struct route_table *t)
{
	struct op_tx *tx = s->tx;
	const struct route_part *p = route_part(t, op_tx_key(tx, s->first));
	struct op_tx_participant *other = &tx->participant[tx->nparticipants];
	struct op_tx_item *i = s->first->next, *next;

	assert(tx->nparticipants < tx->nitems); /* each participant has at least one item */
	if (t != s->table->lookup.route)
		route_replace(&s->table->lookup.route, t);
	*other = (struct op_tx_participant){ .tx = tx, .table = s->table, .last = &other->first, .due = true };
	s->last = &s->first->next;
	s->first->next = NULL;
	for (; i != NULL; i = next) {
		struct op_tx_participant *to = p != NULL && bytes_within(op_tx_key(tx, i), p->low, p->high) ? s : other;

		next = i->next;
		i->next = NULL;
		*to->last = i;
		to->last = &i->next;
	}
	if (other->first != NULL) {
		tx->nparticipants++;
		send_to_participant(other);
	}
	send_to_participant(s);
}

static void on_answer(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct op_tx_participant *s = arg;

	if (result == RESULT_NO_GROUP && s->first->next != NULL) {
		split_participant(s, t);
		count_down(s->tx);
	} else {
		s->tx->sending.done(s, result, t, body);
	}
}

static void send_to_participant(struct op_tx_participant *s)
{
	struct op_tx *tx = s->tx;

	tx->pending++;
	/* All these messages are idempotent. */
	call_start(tx->r, s->table->lookup.route,
	           &(struct call_request){ .kind = CALL_READ_LEADER,
	                                   .type = tx->sending.type,
	                                   .key = op_tx_key(tx, s->first),
	                                   .deadline_ms = tx->sending.deadline_ms,
	                                   .encode = tx->sending.encode,
	                                   .whole = op_tx_is_whole,
	                                   .done = on_answer,
	                                   .arg = s });
}

void op_tx_send(struct op_tx *tx, unsigned type, uint64_t deadline_ms,
                void (*encode)(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out),
                void (*done)(void *arg, enum result result, struct route_table *t, struct bytes body),
                void (*next)(struct op_tx *tx))
{
	size_t n = tx->nparticipants; /* split_participant sends to new participants itself */

	begin_phase(tx, next);
	tx->sending = (struct op_tx_sending){ type, deadline_ms, encode, done };
	for (size_t i = 0; i < n; i++)
		if (tx->participant[i].due)
			send_to_participant(&tx->participant[i]);
	count_down(tx);
}

bool op_tx_keep(struct op_tx *tx, struct op_tx_item *i, struct bytes item)
{
	struct router *r = tx->r;

	tx->held_bytes -= i->got.n;
	r->held_bytes -= i->got.n;
	free((void *)i->got.p);
	i->got = BYTES_NONE;
	if (!budget_may_hold(r, tx->held_bytes, item.n))
		return false;
	i->got = bytes_copy(item);
	tx->held_bytes += item.n;
	r->held_bytes += item.n;
	return true;
}

static bool is_reason(enum result result)
{
	return result == RESULT_CONDITION_FAILED || result == RESULT_CONFLICT || result == RESULT_INVALID ||
	       result == RESULT_THROTTLED || result == RESULT_COLLECTION_FULL;
}

bool op_tx_has_reason(const struct op_tx *tx)
{
	for (size_t i = 0; i < tx->nitems; i++)
		if (is_reason(tx->item[i].result))
			return true;
	return false;
}

enum result op_tx_failure(const struct op_tx *tx)
{
	for (size_t i = 0; i < tx->nparticipants; i++)
		if (tx->participant[i].result != RESULT_OK && !is_reason(tx->participant[i].result))
			return tx->participant[i].result;
	return RESULT_OK;
}

/* --- throughput --------------------------------------------------------------------------------------------------- */

static struct bytes put_item_of(const struct op_tx *tx, const struct op_tx_item *i)
{
	return i->kind == MSG_OP_PUT ? op_tx_row(tx, i) : BYTES_NONE;
}

/* Transactions cost twice as much as other requests. */
static uint64_t least_cost(const struct op_tx *tx, const struct op_tx_item *i, enum throttle_kind kind)
{
	struct bytes item = put_item_of(tx, i);

	return 2 * (kind == THROTTLE_READ ? capacity_read_halves(0, true)
	                                  : capacity_write_halves(item.n > 0 ? item_size(item) : 0));
}

static bool has_capacity(struct op_tx *tx, struct op_tx_item *i, enum throttle_kind kind)
{
	const struct route_table *t = i->table->lookup.route;
	const struct index *by;

	if (!throttle_applies(tx->r, t) ||
	    throttle_has_capacity(tx->r, t, NULL, kind, put_item_of(tx, i), least_cost(tx, i, kind), &by))
		return true;
	i->result = RESULT_THROTTLED;
	buf_clear(&i->text);
	buf_bytes(&i->text, throttle_message(tx->q, t, by, kind));
	return false;
}

static void pay(struct op_tx *tx, struct op_tx_item *i, enum throttle_kind kind)
{
	uint64_t halves = least_cost(tx, i, kind);

	if (!throttle_applies(tx->r, i->table->lookup.route))
		return;
	throttle_pay(tx->r, i->table->lookup.route, NULL, kind, halves);
	i->table->paid += halves;
}

static void count_hot_key(const struct op_tx *tx, const struct op_tx_item *i, bool write)
{
	const struct route_table *t = i->table->lookup.route;
	const struct route_part *p = route_part(t, op_tx_key(tx, i));

	if (p != NULL)
		hot_keys_add(tx->r->hot_keys, t->table.id, p->group, op_tx_key(tx, i), write, clock_ms());
}

/* A fault on demand becomes the reason of the first item of its table. */
static bool passes_faults(struct op_tx *tx, enum throttle_kind kind)
{
	const struct inject_rule *rule = inject_hits(tx->q, INJECT_THROTTLE);
	struct op_tx_item *i = tx->item;

	if (rule == NULL)
		rule = inject_hits(tx->q, INJECT_CONFLICT);
	if (rule == NULL)
		return true;
	while (!inject_rule_names(rule, i->table_name))
		i++;
	i->result = rule->kind == INJECT_THROTTLE ? RESULT_THROTTLED : RESULT_CONFLICT;
	buf_clear(&i->text);
	if (i->result == RESULT_THROTTLED)
		buf_bytes(&i->text, throttle_injected_message(tx->q, i->table->lookup.route, NULL, kind));
	return false;
}

bool op_tx_admit(struct op_tx *tx, enum throttle_kind kind)
{
	bool ok = tx->q->inject == NULL || inject_is_repeated(tx->q) || passes_faults(tx, kind);

	for (size_t n = 0; n < tx->nitems; n++)
		ok &= has_capacity(tx, &tx->item[n], kind);
	for (size_t n = 0; ok && n < tx->nitems; n++) {
		pay(tx, &tx->item[n], kind);
		count_hot_key(tx, &tx->item[n], kind == THROTTLE_WRITE);
	}
	if (!ok)
		op_tx_cancelled(tx);
	return ok;
}

void op_tx_settle_units(const struct op_tx *tx, enum throttle_kind kind)
{
	for (const struct op_tx_table *t = tx->table; t < tx->table + tx->ntables; t++)
		throttle_settle(tx->q, t->lookup.route, NULL, kind, &t->units, t->paid);
}

/* --- expressions -------------------------------------------------------------------------------------------------- */

/* Compile again, now with the checks that need the key schema. */
static bool compile_keyed(struct op_tx_item *i, struct buf *err)
{
	const struct route_table *t = i->table->lookup.route;

	if (!i->update.given)
		return api_key_scalars(t, buf_view(&i->program), EXPR_KIND_PROJECTION, err);
	buf_clear(&i->program);
	return expr_compile_update(i->update.s, &i->subst, &t->table.key, &i->program, err) &&
	       api_key_scalars(t, buf_view(&i->program), EXPR_KIND_UPDATE, err);
}

/* --- keys --------------------------------------------------------------------------------------------------------- */

/*
 * An empty or overlong key is refused like other malformed input.  A key that does not fit the schema cancels the
 * transaction.
 */
static bool make_key(struct op_tx *tx, struct op_tx_item *i)
{
	const struct key_schema *s = &i->table->lookup.route->table.key;
	bool put = i->kind == MSG_OP_PUT;
	enum key_result result;
	size_t part;

	i->result = RESULT_OK;
	buf_clear(&i->text);
	i->key_at = tx->keys.n;
	result = (put ? key_of_item : key_of_exact)(&tx->keys, tx->r->hasher, s, op_tx_row(tx, i), &part);
	i->key_n = tx->keys.n - i->key_at;
	if (result == KEY_OK)
		return true;
	api_key_message(&i->text, s, result, part, op_tx_row(tx, i), !put);
	i->result = RESULT_INVALID;
	return result == KEY_MISSING || result == KEY_WRONG_TYPE || result == KEY_EXTRA;
}

/* The same rule holds for the keys of indexes. */
static bool fits_indexes(struct op_tx *tx, struct op_tx_item *i)
{
	const struct index_set *s = &i->table->lookup.route->indexes;
	enum key_result result;

	if (i->kind != MSG_OP_PUT || i->result != RESULT_OK || s->n == 0)
		return true;
	result = index_judge(s, op_tx_row(tx, i), &i->text);
	i->result = result == KEY_OK ? RESULT_OK : RESULT_INVALID;
	return result == KEY_OK || result == KEY_WRONG_TYPE || result == KEY_BAD_VECTOR;
}

static bool is_duplicate(const struct op_tx *tx, const struct op_tx_item *i)
{
	for (const struct op_tx_item *other = tx->item; other < i; other++)
		if (i->result == RESULT_OK && other->result == RESULT_OK && other->table == i->table &&
		    bytes_eq(op_tx_key(tx, other), op_tx_key(tx, i)))
			return true;
	return false;
}

/* If several keys do not fit, DynamoDB reports only the first. */
static void keep_first_reason(struct op_tx *tx)
{
	bool told = false;

	for (struct op_tx_item *i = tx->item; i < tx->item + tx->nitems; i++) {
		if (told)
			i->result = RESULT_OK;
		told |= i->result != RESULT_OK;
	}
}

/* False after refusing. */
static bool compute_keys(struct op_tx *tx)
{
	buf_clear(&tx->keys);
	for (size_t n = 0; n < tx->nitems; n++) {
		struct op_tx_item *i = &tx->item[n];

		if (!(tx->statements != NULL ? tx->statements->found(tx, i, &tx->why) : compile_keyed(i, &tx->why))) {
			api_fail(tx->q, RESULT_INVALID, buf_view(&tx->why));
			return false;
		}
		if (!make_key(tx, i) || !fits_indexes(tx, i)) {
			api_fail(tx->q, RESULT_INVALID, buf_view(&i->text));
			return false;
		}
		if (is_duplicate(tx, i)) {
			api_refuse(tx->q, RESULT_INVALID,
			           "Transaction request cannot include multiple operations on one item");
			return false;
		}
	}
	if (!op_tx_has_reason(tx))
		return true;
	keep_first_reason(tx);
	op_tx_cancelled(tx);
	return false;
}

/* --- participants ------------------------------------------------------------------------------------------------- */

static struct op_tx_participant *participant_of(struct op_tx *tx, const struct op_tx_item *i)
{
	uint64_t group = route_part(i->table->lookup.route, op_tx_key(tx, i))->group;
	struct op_tx_participant *s;

	for (s = tx->participant; s < tx->participant + tx->nparticipants; s++)
		if (s->group == group)
			return s;
	tx->nparticipants++;
	*s = (struct op_tx_participant){ .tx = tx, .table = i->table, .group = group, .last = &s->first, .due = true };
	return s;
}

static void group_by_partition(struct op_tx *tx)
{
	tx->participant = mem_new(tx->nitems * sizeof *tx->participant);
	for (size_t n = 0; n < tx->nitems; n++) {
		struct op_tx_item *i = &tx->item[n];
		struct op_tx_participant *s = participant_of(tx, i);

		i->next = NULL;
		*s->last = i;
		s->last = &i->next;
	}
	tx->then(tx);
}

static void on_partition_fetched(void *arg, enum result result, struct route_table *found)
{
	struct op_tx_table *t = arg;

	if (result == RESULT_OK && found->table.id == t->lookup.route->table.id && found != t->lookup.route)
		route_replace(&t->lookup.route, found);
	count_down(t->tx);
}

/* The partition of every item must be known, because all items of a partition go in one message. */
static void locate_partitions(struct op_tx *tx)
{
	bool missing = false;

	begin_phase(tx, locate_partitions);
	for (size_t n = 0; n < tx->nitems; n++) {
		struct op_tx_item *i = &tx->item[n];

		if (route_part(i->table->lookup.route, op_tx_key(tx, i)) != NULL)
			continue;
		missing = true;
		if (tx->rounds == LOCATE_MAX)
			continue;
		tx->pending++;
		route_fetch_by(tx->r, i->table->lookup.route->table.name, op_tx_key(tx, i), tx->deadline_ms,
		               on_partition_fetched, i->table);
	}
	if (!missing)
		tx->next = group_by_partition;
	else if (tx->rounds++ == LOCATE_MAX) {
		api_refuse(tx->q, RESULT_UNAVAILABLE, NULL);
		return;
	}
	count_down(tx);
}

/* --- tables ------------------------------------------------------------------------------------------------------- */

static void on_tables_found(struct op_tx *tx)
{
	for (size_t i = 0; i < tx->ntables; i++)
		if (tx->table[i].lookup.result != RESULT_OK) {
			api_refuse(tx->q, tx->table[i].lookup.result, NULL);
			return;
		}
	if (!compute_keys(tx))
		return;
	for (size_t n = 0; n < tx->nitems; n++)
		op_lookup_refresh(&tx->item[n].table->lookup, op_tx_key(tx, &tx->item[n]));
	tx->rounds = 0;
	locate_partitions(tx);
}

static void on_table_found(struct api_req *q)
{
	count_down(q->own);
}

static void name_tables(struct op_tx *tx)
{
	tx->table = mem_new(tx->nitems * sizeof *tx->table);
	for (size_t n = 0; n < tx->nitems; n++) {
		struct op_tx_item *i = &tx->item[n];
		struct op_tx_table *t = tx->table;

		while (t < tx->table + tx->ntables && !bytes_eq(t->name, i->table_name))
			t++;
		if (t == tx->table + tx->ntables) {
			*t = (struct op_tx_table){ .tx = tx, .name = i->table_name };
			tx->ntables++;
		}
		i->table = t;
	}
}

static void find_tables(struct op_tx *tx)
{
	free_tables(tx);
	name_tables(tx);
	begin_phase(tx, on_tables_found);
	for (size_t i = 0; i < tx->ntables; i++) {
		tx->pending++;
		op_lookup_start(&tx->table[i].lookup, tx->q, tx->table[i].name, on_table_found);
	}
	count_down(tx);
}

void op_tx_route(struct op_tx *tx, void (*next)(struct op_tx *tx))
{
	tx->then = next;
	tx->deadline_ms = tx->q->deadline_ms;
	find_tables(tx);
}

bool op_tx_restart(struct op_tx *tx, void (*next)(struct op_tx *tx))
{
	if (tx->restarts == RESTARTS_MAX || clock_ms() >= tx->deadline_ms)
		return false;
	tx->restarts++;
	tx->then = next;
	find_tables(tx);
	return true;
}
