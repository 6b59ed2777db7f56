/*
 * Source: common/data/ledger.h.  If the row is missing, or has another id, the transaction is cancelled.  So a
 * transaction is cancelled by deleting its row, and a row that is not committed may be deleted or replaced at any time.
 */
#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "api/api_admin.h"
#include "api/api_answer.h"
#include "base/clock.h"
#include "base/mem.h"
#include "data/attr.h"
#include "op/tx/op_tx.h"
#include "proto/format_level.h"
#include "route/call.h"
#include "route/pause.h"

#define ATTEMPT_MS 2000
#define DECIDE_MS 1000 /* how long locked items wait for a ledger that takes no writes */
#define ATTEMPTS_MAX 16
#define FIND_MS 20      /* interval for asking whether the ledger exists yet */
#define SLACK_S 10      /* added to a row's expiry, for the error in the estimate of the ledger's time */
#define VALUES_MAX 1024 /* bytes of a condition's values */

/* --- finding the ledger ------------------------------------------------------------------------------------------- */

static void compute_row_key(struct op_tx *tx)
{
	struct item_build b;
	size_t part;

	item_build_init(&b);
	item_build_item(&b);
	attr_put_s(&b, LEDGER_PK, buf_view(&tx->ledger.pk));
	item_build_close(&b);
	buf_clear(&tx->ledger.key);
	key_of_exact(&tx->ledger.key, tx->r->hasher, &tx->ledger.route->table.key, item_build_view(&b), &part);
	item_build_fini(&b);
}

static void use_ledger(struct op_tx *tx, struct route_table *t)
{
	void (*next)(struct op_tx *tx) = tx->next;

	route_replace(&tx->ledger.route, t);
	compute_row_key(tx);
	next(tx);
}

static void fetch_ledger(void *arg);

static void on_ledger_created(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct op_tx *tx = q->own;

	if (result == RESULT_OK || result == RESULT_IN_USE)
		pause_for(tx->r->loop, FIND_MS, fetch_ledger, tx);
	else
		api_fail(q, result == RESULT_UNKNOWN ? RESULT_UNAVAILABLE : result, m->text);
}

/*
 * The first transaction of a cluster has the ledger created.  Until memds knows the ledger, autoadmin answers IN_USE.
 */
static void on_ledger_fetched(void *arg, enum result result, struct route_table *t)
{
	struct op_tx *tx = arg;

	if (result == RESULT_OK && route_serves(t))
		use_ledger(tx, t);
	else if (result == RESULT_UNAVAILABLE || clock_ms() >= tx->deadline_ms)
		api_fail(tx->q, RESULT_UNAVAILABLE, BYTES_NONE);
	else if (result == RESULT_NO_TABLE)
		api_admin(tx->q, admin_ledger(), on_ledger_created);
	else
		pause_for(tx->r->loop, FIND_MS, fetch_ledger, tx);
}

static void fetch_ledger(void *arg)
{
	struct op_tx *tx = arg;

	route_fetch(tx->r, BYTES_LIT(LEDGER_TABLE), BYTES_NONE, on_ledger_fetched, tx);
}

void op_tx_ledger_find(struct op_tx *tx, void (*next)(struct op_tx *tx))
{
	struct route_table *t = route_cached(tx->r, BYTES_LIT(LEDGER_TABLE));

	tx->next = next;
	if (t == NULL || !route_serves(t)) {
		fetch_ledger(tx);
		return;
	}
	route_replace(&tx->ledger.route, t);
	compute_row_key(tx);
	route_refresh(tx->r, t, buf_view(&tx->ledger.key));
	next(tx);
}

bool op_tx_ledger_allows_short(const struct op_tx *tx)
{
	uint64_t level;

	return attr_u64(tx->ledger.route->table.definition, LEDGER_LEVEL, UINT32_MAX, &level) &&
	       level >= FORMAT_LEVEL_SHORT_TRANSACTIONS;
}

/* --- the ledger's clock ------------------------------------------------------------------------------------------- */

uint64_t op_tx_ledger_safe_time(const struct router *r)
{
	uint64_t own_us = clock_wall_us(), ledger_us = ledger_clock_now(&r->ledger_clock, clock_us());

	return own_us < ledger_us ? own_us : ledger_us;
}

static uint64_t window_end_s(uint64_t from_us)
{
	return from_us / 1000000 + OP_TX_WINDOW_S;
}

static void keep_row_until(struct op_tx *tx, uint64_t until_s)
{
	if (until_s > tx->ledger.until_s)
		tx->ledger.until_s = until_s;
}

/* Does a token depend on the expiry that this step writes?  A pending row that expires only cancels its attempt. */
static bool sets_window(const struct op_tx *tx)
{
	unsigned step = tx->ledger.step;

	return tx->ledger.has_token && (step == OP_TX_DEFER || step == OP_TX_DONE);
}

/* --- one step ----------------------------------------------------------------------------------------------------- */

struct bindings { /* names and values of a condition */
	struct expr_subst s;
	struct buf values;
};

static void bind_name(struct bindings *w, const char *alias, const char *name)
{
	expr_subst_name(&w->s, bytes_str(alias), bytes_str(name));
}

/* Views into `values` stay valid, because the first one reserves room for all. */
static void bind_raw(struct bindings *w, const char *alias, struct bytes raw)
{
	size_t at = w->values.n;

	if (at == 0)
		buf_room(&w->values, VALUES_MAX);
	buf_bytes(&w->values, raw);
	expr_subst_value(&w->s, bytes_str(alias), (struct bytes){ w->values.p + at, raw.n });
}

static void bind_value(struct bindings *w, const char *alias, uint8_t tag, struct bytes v)
{
	struct item_build b;

	item_build_init(&b);
	tag == ITEM_S ? item_build_s(&b, v) : item_build_b(&b, v);
	bind_raw(w, alias, item_build_view(&b));
	item_build_fini(&b);
}

static void bind_number(struct bindings *w, const char *alias, uint64_t v)
{
	struct item_build b;

	item_build_init(&b);
	item_build_u64(&b, v);
	bind_raw(w, alias, item_build_view(&b));
	item_build_fini(&b);
}

/* The expressions are constants, and tests show that they compile. */
static void compile(struct bindings *w, const char *condition, struct buf *c)
{
	struct buf err = { 0 };
	bool ok = expr_subst_seal(&w->s, &err) && expr_compile_condition(bytes_str(condition), &w->s, c, &err) &&
	          expr_unused(&w->s, &err);

	assert(ok);
	buf_fini(&err);
}

static struct bytes id_of(const struct op_tx *tx)
{
	return (struct bytes){ tx->id, sizeof tx->id };
}

/* The names stand in the order of an item, so the builder need not sort them. */
static struct bytes whole_row(const struct op_tx *tx, struct item_build *b)
{
	unsigned step = tx->ledger.step;
	bool committed = step != OP_TX_BEGIN && step != OP_TX_DEFER;

	item_build_reset(b);
	item_build_item(b);
	if (committed)
		attr_put_u64(b, LEDGER_COMMIT, tx->commit);
	item_build_name(b, BYTES_LIT(LEDGER_HASH)), item_build_b(b, (struct bytes){ tx->hash, sizeof tx->hash });
	item_build_name(b, BYTES_LIT(LEDGER_ID)), item_build_b(b, id_of(tx));
	if (step == OP_TX_DEFER)
		item_build_name(b, BYTES_LIT(LEDGER_LOW)), item_build_b(b, buf_view(&tx->low));
	attr_put_s(b, LEDGER_PK, buf_view(&tx->ledger.pk));
	if (committed && tx->ledger.has_token)
		item_build_name(b, BYTES_LIT(LEDGER_READS)), item_build_b(b, buf_view(&tx->ledger.reads));
	attr_put_str(b, LEDGER_STATE,
	             committed             ? LEDGER_COMMITTED
	             : step == OP_TX_DEFER ? LEDGER_DEFERRED
	                                   : LEDGER_PENDING);
	if (step == OP_TX_DEFER)
		attr_put_u64(b, LEDGER_TABLE_ID, tx->table->lookup.route->table.id);
	if (!committed)
		attr_put_u64(b, LEDGER_TIME, clock_wall_us());
	if (!committed || step == OP_TX_DONE)
		attr_put_u64(b, LEDGER_UNTIL, tx->ledger.until_s);
	item_build_close(b);
	return item_build_view(b);
}

#define ROW_IS_FREE                                                                                            \
	"attribute_not_exists(#pk) OR #state = :x OR (#state = :p AND NOT #time BETWEEN :stale AND :soon) OR " \
	"#until < :now"

static void begin_condition(const struct op_tx *tx, struct bindings *w, struct buf *c)
{
	uint64_t now_us = clock_wall_us();

	bind_name(w, "#pk", LEDGER_PK);
	bind_name(w, "#state", LEDGER_STATE);
	bind_name(w, "#time", LEDGER_TIME);
	bind_name(w, "#until", LEDGER_UNTIL);
	bind_value(w, ":x", ITEM_S, BYTES_LIT(LEDGER_CANCELLED));
	bind_value(w, ":p", ITEM_S, BYTES_LIT(LEDGER_PENDING));
	bind_number(w, ":stale", now_us - OP_TX_STALE_US);
	bind_number(w, ":soon", now_us + OP_TX_STALE_US); /* a later time means that clocks were set back */
	bind_number(w, ":now", op_tx_ledger_safe_time(tx->r) / 1000000);
	if (tx->ledger.replaces) {
		bind_name(w, "#id", LEDGER_ID);
		bind_value(w, ":other", ITEM_B, (struct bytes){ tx->other.id, sizeof tx->other.id });
		bind_value(w, ":c", ITEM_S, BYTES_LIT(LEDGER_COMMITTED));
	}
	compile(w, tx->ledger.replaces ? ROW_IS_FREE " OR (#id = :other AND #state <> :c)" : ROW_IS_FREE, c);
}

/* A repeated request is charged for reading the larger image of each item, before or after the transaction. */
void op_tx_ledger_note_reads(struct op_tx *tx)
{
	buf_clear(&tx->ledger.reads);
	for (const struct op_tx_table *t = tx->table; t < tx->table + tx->ntables; t++) {
		uint64_t halves = 0;

		for (const struct op_tx_item *i = tx->item; i < tx->item + tx->nitems; i++)
			if (i->table == t)
				halves += 2 * capacity_read_halves(i->old_bytes > i->new_bytes ? i->old_bytes
				                                                               : i->new_bytes,
				                                   true);
		buf_u32(&tx->ledger.reads, (uint32_t)halves);
	}
}

bool op_tx_ledger_reads(struct op_tx *tx)
{
	const struct buf *reads = &tx->ledger.reads;

	if (reads->n != 4 * tx->ntables)
		return false;
	for (size_t i = 0; i < tx->ntables; i++)
		tx->table[i].units.table = load_u32(reads->p + 4 * i);
	return true;
}

static struct bytes absence_condition(struct router *r)
{
	struct bindings w = { .s = { 0 } };

	if (r->tx_absent.n == 0) {
		bind_name(&w, "#state", LEDGER_STATE);
		compile(&w, "attribute_not_exists(#state)", &r->tx_absent);
		expr_subst_fini(&w.s);
	}
	return buf_view(&r->tx_absent);
}

/* The condition of the step on its row; c may hold it. */
static struct bytes step_condition(const struct op_tx *tx, struct bindings *w, struct buf *c)
{
	unsigned step = tx->ledger.step;

	if (step == OP_TX_DECIDE || step == OP_TX_CHECK)
		return absence_condition(tx->r);
	if (step == OP_TX_BEGIN || step == OP_TX_DEFER) {
		begin_condition(tx, w, c);
	} else if (step == OP_TX_DONE) {
		bind_value(w, ":id", ITEM_B, id_of(tx));
		compile(w, LEDGER_ID " = :id", c);
	} else {
		bool commits = step == OP_TX_COMMIT;

		bind_name(w, "#state", LEDGER_STATE);
		bind_value(w, ":id", ITEM_B, id_of(tx));
		bind_value(w, ":s", ITEM_S, bytes_str(commits ? LEDGER_PENDING : LEDGER_COMMITTED));
		compile(w, commits ? LEDGER_ID " = :id AND #state = :s" : LEDGER_ID " = :id AND #state <> :s", c);
	}
	return buf_view(c);
}

/*
 * The check of a fence comes first, so a refusal shows the fence whatever the row says.  Without that check, a late
 * copy of a begin would turn its own X into P again.
 */
static void put_step(const struct op_tx *tx, struct item_build *row, struct buf *ops)
{
	struct bindings w = { .s = { 0 } };
	struct buf c = { 0 }, fence = { 0 };
	struct msg_op op = { .kind = MSG_OP_CHECK, .return_on_fail = 1, .condition = absence_condition(tx->r) };
	unsigned step = tx->ledger.step;

	if (step == OP_TX_DECIDE || step == OP_TX_BEGIN) {
		ledger_fence_key(&fence, buf_view(&tx->ledger.key), id_of(tx));
		op.key = buf_view(&fence);
		MSG_LIST_PUT(ops, op, &op, MSG_VERSION);
	}
	op.key = buf_view(&tx->ledger.key);
	op.condition = step_condition(tx, &w, &c);
	if (step == OP_TX_CANCEL || (step == OP_TX_DONE && !tx->ledger.has_token)) {
		op.kind = MSG_OP_DELETE;
	} else if (step != OP_TX_CHECK) {
		op.kind = MSG_OP_PUT;
		op.item = whole_row(tx, row);
	}
	MSG_LIST_PUT(ops, op, &op, MSG_VERSION);
	expr_subst_fini(&w.s);
	buf_fini(&w.values);
	buf_fini(&c);
	buf_fini(&fence);
}

static bool only_deletes(const struct op_tx *tx)
{
	for (size_t i = 0; i < tx->nitems; i++)
		if (tx->item[i].kind != MSG_OP_DELETE && tx->item[i].kind != MSG_OP_CHECK)
			return false;
	return true;
}

void op_tx_ledger_encode(struct op_tx *const *tx, size_t n, const struct route_table *t, const struct route_part *p,
                         struct buf *out)
{
	struct buf ops = { 0 };
	struct item_build row;

	item_build_init(&row);
	for (size_t i = 0; i < n; i++)
		put_step(tx[i], &row, &ops);
	msg_put_write(out,
	              &(struct msg_write){ .group = p->group,
	                                   .table = t->table.id,
	                                   .schema = t->table.schema,
	                                   .ops = buf_view(&ops),
	                                   .for_deletes = only_deletes(tx[0]) },
	              MSG_VERSION);
	item_build_fini(&row);
	buf_fini(&ops);
}

static void encode_step(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	struct op_tx *tx = arg;

	op_tx_ledger_encode(&tx, 1, t, p, out);
}

/* --- the outcome -------------------------------------------------------------------------------------------------- */

/* The row is that of another attempt of the same request. */
static enum op_tx_fate note_other(struct op_tx *tx, struct bytes row)
{
	bool committed = attr_equals(row, LEDGER_STATE, ITEM_S, BYTES_LIT(LEDGER_COMMITTED));
	uint64_t began_us = attr_number(row, LEDGER_TIME), now_us = clock_wall_us();
	struct bytes id = attr_body(row, LEDGER_ID, ITEM_B);

	if (!committed && !attr_equals(row, LEDGER_STATE, ITEM_S, BYTES_LIT(LEDGER_DEFERRED)))
		return OP_TX_RUNNING;
	if (id.n != sizeof tx->other.id)
		return OP_TX_MISMATCH;
	memcpy(tx->other.id, id.p, id.n);
	tx->other.commit = attr_number(row, LEDGER_COMMIT);
	tx->other.finished = committed && attr_number(row, LEDGER_UNTIL) > 0;
	tx->other.stale = began_us < now_us - OP_TX_STALE_US || began_us > now_us + OP_TX_STALE_US;
	tx->other.table = attr_number(row, LEDGER_TABLE_ID);
	buf_clear(&tx->other.low);
	buf_bytes(&tx->other.low, attr_body(row, LEDGER_LOW, ITEM_B));
	buf_clear(&tx->ledger.reads);
	buf_bytes(&tx->ledger.reads, attr_body(row, LEDGER_READS, ITEM_B));
	tx->ledger.replaces = false;
	/* A refusal has no timestamp, so this may be all that a new router knows of the nodes' clocks. */
	keep_row_until(tx, window_end_s(tx->other.commit) + SLACK_S);
	return committed ? OP_TX_REPEATED : OP_TX_DEFERRED;
}

/* The step's condition has failed, perhaps because an earlier attempt succeeded.  The row shows which. */
static enum op_tx_fate fate_of_refusal(struct op_tx *tx, const struct msg_written *m)
{
	struct bytes row = m->attributes;
	bool ours = attr_equals(row, LEDGER_ID, ITEM_B, id_of(tx));

	switch (tx->ledger.step) {
	case OP_TX_DECIDE:
		if (ours)
			return OP_TX_WRITTEN;
		/* Another attempt's row may go, and an earlier copy of this write arrive then.  Only a fence stays. */
		return tx->ledger.doubt && m->failed > 0 ? OP_TX_DOUBT : OP_TX_LOST;
	case OP_TX_CHECK:
		return OP_TX_LOST;
	case OP_TX_COMMIT:
		return ours && attr_equals(row, LEDGER_STATE, ITEM_S, BYTES_LIT(LEDGER_COMMITTED)) ? OP_TX_WRITTEN
		                                                                                   : OP_TX_LOST;
	case OP_TX_CANCEL:
	case OP_TX_DONE:
		return OP_TX_WRITTEN; /* the row is gone */
	}
	if (tx->ledger.step == OP_TX_BEGIN && m->failed == 0)
		return OP_TX_LOST;
	if (ours)
		return OP_TX_WRITTEN;
	return attr_equals(row, LEDGER_HASH, ITEM_B, (struct bytes){ tx->hash, sizeof tx->hash }) ? note_other(tx, row)
	                                                                                          : OP_TX_MISMATCH;
}

static void send_step(struct op_tx *tx);

static bool has_tried_enough(const struct op_tx *tx)
{
	if (tx->ledger.step == OP_TX_DECIDE && !tx->ledger.doubt)
		return true; /* the caller can still free the items, and wait without locks */
	return tx->ledger.attempts == ATTEMPTS_MAX || clock_ms() >= tx->deadline_ms;
}

/* The row may expire too early by the ledger's clock.  A deferred attempt must not commit before that is corrected. */
static void renew_row(struct op_tx *tx)
{
	if (tx->ledger.step == OP_TX_DEFER) {
		memcpy(tx->other.id, tx->id, sizeof tx->id);
		tx->ledger.replaces = true;
	}
	tx->ledger.doubt = true;
	if (has_tried_enough(tx))
		tx->ledger.then(tx, OP_TX_DOUBT);
	else
		send_step(tx);
}

static void take_success(struct op_tx *tx, const struct msg_written *m)
{
	uint64_t from_us = ledger_clock_note(&tx->r->ledger_clock, m->timestamp, tx->ledger.asked_us, clock_wall_us());

	if (sets_window(tx) && tx->ledger.until_s <= window_end_s(from_us))
		renew_row(tx);
	else
		tx->ledger.then(tx, OP_TX_WRITTEN);
}

static void take_refusal(struct op_tx *tx, const struct msg_written *m)
{
	enum op_tx_fate fate = fate_of_refusal(tx, m);

	if (fate == OP_TX_WRITTEN && tx->ledger.step == OP_TX_DEFER) /* the answer with its timestamp was lost */
		renew_row(tx);
	else
		tx->ledger.then(tx, fate);
}

void op_tx_ledger_answered(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct op_tx *tx = arg;
	struct msg_written m = { .result = RESULT_OK };
	const struct route_part *p;

	if (body.n > 0 && !msg_get_written(body, &m, MSG_VERSION))
		result = RESULT_INTERNAL;
	if (t != tx->ledger.route && t != NULL && t->table.id == tx->ledger.route->table.id)
		route_replace(&tx->ledger.route, t);
	p = route_part(tx->ledger.route, buf_view(&tx->ledger.key));
	tx->ledger.group = p != NULL ? p->group : tx->ledger.group;
	tx->ledger.doubt |= result_info(result)->applied == RESULT_MAYBE && result != RESULT_OK;
	if (result == RESULT_OK && tx->ledger.step == OP_TX_CHECK) { /* its answer has no timestamp */
		tx->ledger.then(tx, OP_TX_WRITTEN);
	} else if (result == RESULT_OK) {
		take_success(tx, &m);
	} else if (result == RESULT_CONDITION_FAILED) {
		take_refusal(tx, &m);
	} else if ((result == RESULT_UNKNOWN || result == RESULT_UNAVAILABLE) && !has_tried_enough(tx)) {
		send_step(tx);
	} else {
		tx->ledger.failed = result;
		tx->ledger.then(tx, tx->ledger.doubt ? OP_TX_DOUBT : OP_TX_FAILED);
	}
}

/* call.c never repeats a write that was sent.  These writes may be repeated, so each attempt is short. */
uint64_t op_tx_ledger_attempt(struct op_tx *tx)
{
	uint64_t by = clock_ms() + (tx->ledger.step == OP_TX_DECIDE && !tx->ledger.doubt ? DECIDE_MS : ATTEMPT_MS);
	uint64_t from_us = ledger_clock_expiry_base(&tx->r->ledger_clock, clock_us(), clock_wall_us());

	keep_row_until(tx, window_end_s(from_us) + SLACK_S);
	tx->ledger.attempts++;
	tx->ledger.asked_us = clock_us();
	return MIN(by, tx->deadline_ms);
}

static void send_step(struct op_tx *tx)
{
	call_start(tx->r, tx->ledger.route,
	           &(struct call_request){ .kind = CALL_WRITE,
	                                   .type = MSG_write,
	                                   .key = buf_view(&tx->ledger.key),
	                                   .encode = encode_step,
	                                   .deadline_ms = op_tx_ledger_attempt(tx),
	                                   .done = op_tx_ledger_answered,
	                                   .arg = tx });
}

void op_tx_ledger_write(struct op_tx *tx, enum op_tx_step step, uint64_t deadline_ms,
                        void (*then)(struct op_tx *tx, unsigned fate))
{
	tx->ledger.step = step;
	tx->ledger.attempts = 0;
	tx->ledger.doubt = false;
	tx->ledger.failed = RESULT_OK;
	tx->ledger.then = then;
	tx->deadline_ms = deadline_ms;
	if (step == OP_TX_DONE)
		op_tx_done_add(tx);
	else
		send_step(tx);
}
