#include "service/tx/tx_ops.h"

#include <stdlib.h>

#include "base/mem.h"
#include "data/capacity.h"
#include "data/ledger.h"
#include "item/item.h"
#include "service/index/index_stream.h"

void tx_ops_init(struct tx_ops *p, struct node *n, struct group *g, uint32_t cap, const struct tx_lock *lock)
{
	*p = (struct tx_ops){ .n = n, .g = g, .cap = cap, .lock = lock, .result = RESULT_OK };
	mutation_begin(&p->mutation, n, g);
}

void tx_ops_fini(struct tx_ops *p)
{
	mutation_fini(&p->mutation);
	for (struct tx_op *t = p->op; t < p->op + p->nops; t++) {
		buf_fini(&t->old.row);
		exec_effect_fini(&t->effect);
		buf_fini(&t->lock);
		buf_fini(&t->units);
		buf_fini(&t->moves);
	}
	free(p->op);
}

/* --- one op ------------------------------------------------------------------------------------------------------- */

static bool refuse(struct tx_ops *p, enum result r, struct bytes text)
{
	p->result = r;
	p->text = text;
	return false;
}

static void make_lock(struct tx_ops *p, struct tx_op *t)
{
	struct tx_lock l = *p->lock;

	l.kind = TX_LOCK_CHECK;
	l.exists = t->old.found;
	l.image = t->effect.image;
	/* An update of a missing item may leave it missing.  That is a write only in a global table. */
	if (l.image.n > 0)
		l.kind = TX_LOCK_PUT;
	else if (t->op.kind == MSG_OP_DELETE || t->effect.changes)
		l.kind = TX_LOCK_DELETE;
	tx_lock_put(&t->lock, &l);
}

/*
 * May a prepare lock this item?  CONFLICT with a time asks the coordinator to try again with that timestamp:
 *  - The item was written after the transaction's timestamp.  That write may have been the commit of this very
 *    transaction, if the prepare is a late copy.
 *  - The lock is that of another request with the same token.  The ledger admits one of the two, and the other one
 *    removes its locks in a moment.
 */
static enum result check_lock(const struct tx_ops *p, struct tx_op *t)
{
	const struct tx_lock *held = &t->old.lock;

	if (!t->old.locked && t->old.time > p->lock->timestamp) {
		t->result.time = t->old.time;
		return RESULT_CONFLICT;
	}
	if (t->old.locked && !bytes_eq(held->txid, p->lock->txid)) {
		t->result.time = bytes_eq(held->ledger_key, p->lock->ledger_key) ? p->lock->timestamp + 1 : 0;
		return RESULT_CONFLICT;
	}
	if (t->old.locked && held->timestamp >= p->lock->timestamp) {
		t->effect.image = held->image;
		t->result.time = t->old.time;
		t->kept = true;
	}
	return RESULT_OK;
}

static enum result evaluate(struct tx_ops *p, struct tx_op *t)
{
	enum result r;

	if (!image_get(p->n, p->g, t->op.key, OVERLAY_NEWEST, &t->old)) {
		t->result.text = bytes_str(SERVICE_BAD_ROW);
		return RESULT_INTERNAL;
	}
	if (t->old.slot > p->depends)
		p->depends = t->old.slot;
	r = p->lock != NULL ? check_lock(p, t) : t->old.locked ? RESULT_CONFLICT : RESULT_OK;
	if (r != RESULT_OK || t->kept)
		return r;
	r = exec_effect(&t->op, &t->old, p->mutation.set, &t->effect, &t->result.text);
	if (r == RESULT_OK && exec_grows(&t->effect, &t->old) &&
	    collection_is_full(p->n, p->g, p->mutation.set, t->op.key))
		return RESULT_COLLECTION_FULL;
	return r;
}

/* A commit cannot be refused.  So both the lock and the rows that the commit will write must fit into an entry. */
static bool is_too_large(const struct tx_ops *p, const struct tx_op *t)
{
	return t->op.key.n + t->old.item.n + t->lock.n + 256 > ENTRY_BYTES_MAX ||
	       mutation_bytes_max(p->mutation.set, t->effect.image.n) > ENTRY_BYTES_MAX;
}

/* A condition check consumes no capacity in indexes. */
static void count_units(struct tx_ops *p, struct tx_op *t)
{
	if (p->mutation.set->n == 0 || t->op.kind == MSG_OP_CHECK)
		return;
	mutation_units(p->mutation.set, t->old.found ? t->old.item : BYTES_NONE, t->effect.image, &t->units);
	t->result.indexes = buf_view(&t->units);
}

/* Do the partitions of global indexes have capacity for this op? */
static enum result check_index_caps(struct tx_ops *p, struct tx_op *t)
{
	struct mutation c;
	uint32_t index;

	if (p->cap == 0 || p->mutation.set->n == p->mutation.set->locals || t->op.kind == MSG_OP_CHECK)
		return RESULT_OK;
	mutation_begin(&c, p->n, p->g);
	mutation_item(&c, &(struct mutation_item){ .key = t->op.key,
	                                           .old = t->old.found ? t->old.item : BYTES_NONE,
	                                           .new = t->effect.image });
	t->moves = c.part.moves;
	c.part.moves = (struct buf){ 0 };
	mutation_fini(&c);
	index = index_stream_throttled(p->n, p->g, buf_view(&t->moves));
	if (index == 0)
		return RESULT_OK;
	MSG_LIST_PUT(&t->units, index_units, (&(struct msg_index_units){ .index = index }), MSG_VERSION);
	t->result.indexes = buf_view(&t->units);
	return RESULT_THROTTLED;
}

/* A short request may concern large items, and each is written twice: with the lock, and without. */
static enum result measure(struct tx_ops *p, struct tx_op *t, enum result r)
{
	struct msg_tx_result *a = &t->result;

	a->old_bytes = t->old.found ? (uint32_t)item_size(t->old.item) : 0;
	a->new_bytes = r == RESULT_OK && t->effect.image.n > 0 ? (uint32_t)item_size(t->effect.image) : 0;
	p->bytes += a->old_bytes > a->new_bytes ? a->old_bytes : a->new_bytes;
	if (r != RESULT_OK || p->bytes <= LEDGER_TX_WRITTEN_MAX)
		return r;
	a->text = bytes_str(LEDGER_TX_WRITES_TOO_MUCH);
	return RESULT_INVALID;
}

static void evaluate_one(struct tx_ops *p, struct tx_op *t)
{
	struct msg_tx_result *a = &t->result;
	enum result r = measure(p, t, evaluate(p, t));

	if (r == RESULT_OK && !t->kept && p->lock != NULL) {
		make_lock(p, t);
		if (is_too_large(p, t)) {
			r = RESULT_INVALID;
			a->text = bytes_str(ITEM_TOO_LARGE);
		}
	}
	if (r == RESULT_OK && !t->kept)
		r = check_index_caps(p, t);
	if (r == RESULT_OK)
		count_units(p, t);
	a->result = (uint16_t)r;
	a->reason = t->effect.reason;
	if (r == RESULT_CONDITION_FAILED && t->op.return_on_fail && t->old.found &&
	    p->attributes + t->old.item.n <= LEDGER_TX_BYTES_MAX) {
		a->attributes = t->old.item;
		p->attributes += t->old.item.n;
	}
	service_count(p->n, &service_of(p->n)->metrics.tx_conflicts, r == RESULT_CONFLICT);
	if (r != RESULT_OK && p->result == RESULT_OK)
		refuse(p, r, a->text);
}

/* --- all ops ------------------------------------------------------------------------------------------------------ */

static bool is_repeated(const struct tx_ops *p, struct bytes key)
{
	for (uint32_t i = 0; i < p->nops; i++)
		if (bytes_eq(p->op[i].op.key, key))
			return true;
	return false;
}

/* False: the request is refused as a whole.  With NO_GROUP, *elsewhere is the key that is outside the group's range. */
static bool read_ops(struct tx_ops *p, struct bytes ops, struct bytes *elsewhere)
{
	struct bytes raw, rest = ops;
	size_t count = 0;

	while (msg_list_next(&rest, &raw))
		count++;
	if (rest.n > 0 || count == 0 || count > ENTRY_OPS_MAX)
		return refuse(p, RESULT_INTERNAL, bytes_str(SERVICE_BAD_REQUEST));
	p->op = mem_new(count * sizeof *p->op);
	while (msg_list_next(&ops, &raw)) {
		struct msg_op *op = &p->op[p->nops].op;

		if (!msg_get_op(raw, op, MSG_VERSION) || !exec_check_op(op, p->mutation.set))
			return refuse(p, RESULT_INTERNAL, bytes_str(SERVICE_BAD_REQUEST));
		*elsewhere = op->key;
		if (!group_in_range(p->g, op->key))
			return refuse(p, RESULT_NO_GROUP, BYTES_NONE);
		if (is_repeated(p, op->key))
			return refuse(p, RESULT_INVALID,
			              bytes_str("Transaction request cannot include multiple operations on one item"));
		p->nops++;
	}
	return true;
}

bool tx_ops_evaluate(struct tx_ops *p, struct bytes ops, uint64_t conn, uint64_t rid)
{
	struct bytes elsewhere = BYTES_NONE;

	p->evaluated = read_ops(p, ops, &elsewhere);
	if (attempt_missed(p->n)) { /* the row of a commit's session has missed */
		for (uint32_t i = 0; i < p->nops; i++)
			image_prefetch(p->n, p->g, p->op[i].op.key, OVERLAY_NEWEST);
		return false;
	}
	if (p->result == RESULT_NO_GROUP) {
		reply_refuse_key(p->n, p->g, elsewhere, conn, rid, MSG_tx_prepared);
		return false;
	}
	if (p->evaluated && !caps_allow(p->n, p->g, CAPS_WRITE, p->cap)) {
		reply_refuse(p->n, p->g, conn, rid, MSG_tx_prepared, RESULT_THROTTLED, NULL);
		return false;
	}
	service_admit(p->n, p->g, HEAT_LEADING);
	/* Each op gets a result, up to the one with which the items are too large together. */
	for (uint32_t i = 0; p->evaluated && i < p->nops && p->bytes <= LEDGER_TX_WRITTEN_MAX; i++) {
		heat_touch(p->n, p->op[i].op.key);
		evaluate_one(p, &p->op[i]);
	}
	return !attempt_missed(p->n);
}

/* Transactions cost twice as much as other requests.  A repeated one costs nothing. */
void tx_ops_charge(const struct tx_ops *p)
{
	for (uint32_t i = 0; p->evaluated && p->cap > 0 && i < p->nops; i++) {
		const struct msg_tx_result *a = &p->op[i].result;

		if (!p->op[i].kept)
			caps_charge(p->n, p->g, CAPS_WRITE, p->cap,
			            2 * capacity_write_halves(a->old_bytes > a->new_bytes ? a->old_bytes
			                                                                  : a->new_bytes) +
			                    caps_local_halves(p->mutation.set, a->indexes),
			            p->op[i].op.key);
		if (p->result == RESULT_OK)
			index_stream_pay(p->n, p->g, p->cap, buf_view(&p->op[i].moves), a->indexes);
	}
}

void tx_ops_results(const struct tx_ops *p, struct buf *out)
{
	for (uint32_t i = 0; p->evaluated && i < p->nops; i++)
		MSG_LIST_PUT(out, tx_result, &p->op[i].result, MSG_VERSION);
}

/* Proposing may free the old images.  No result points into them then, because no op was refused. */
void tx_ops_answer(const struct tx_ops *p, bool proposed, uint64_t conn, uint64_t rid)
{
	struct buf results = { 0 }, out = { 0 };

	tx_ops_results(p, &results);
	msg_put_tx_prepared(&out,
	                    &(struct msg_tx_prepared){ .result = (uint16_t)p->result,
	                                               .text = p->text,
	                                               .indexed = p->indexed,
	                                               .results = buf_view(&results),
	                                               .group_bytes = exec_group_bytes(p->g, p->mutation.set) },
	                    MSG_VERSION);
	(proposed ? reply_when_chosen : reply_when_leased)(p->n, p->g, p->depends, conn, rid, MSG_tx_prepared,
	                                                   buf_view(&out));
	buf_fini(&results);
	buf_fini(&out);
}
