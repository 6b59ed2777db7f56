/*
 * Locks the items of a transaction in one group: all of them, or none.  Each operation gets a result of its own.
 * Source: as tx.c.
 */
#include <stdlib.h>

#include "base/mem.h"
#include "data/capacity.h"
#include "data/ledger.h"
#include "item/item.h"
#include "service/index/index_stream.h"
#include "service/tx_impl.h"

#define LOCKS_MAX 65536u /* in the lock table of a group */

static const char malformed[] = "malformed request";

struct part { /* one op */
	struct msg_op op;
	struct image old;
	struct effect effect;
	struct buf lock, units; /* the lock to write; the capacity in indexes */
	struct buf moves; /* list of index_change: what a commit will write into global indexes, if they have caps */
	bool kept;        /* the same lock is there already */
	struct msg_tx_result result;
};

struct preparing {
	struct node *n;
	struct group *g;
	struct msg_tx_prepare m;
	struct part *part;
	uint32_t nparts;
	struct mutation mutation;
	uint64_t depends;         /* the newest slot that a decision depends on */
	size_t bytes, attributes; /* of all items, each old or new, whichever is larger; of the items in the answer */
	enum result result;
	struct bytes text;
	struct bytes elsewhere; /* on NO_GROUP: the key that is outside the group's range */
};

static bool refuse(struct preparing *p, enum result r, struct bytes text)
{
	p->result = r;
	p->text = text;
	return false;
}

static void make_lock(struct preparing *p, struct part *t)
{
	struct tx_lock l = { .txid = p->m.txid,
		             .ledger_group = p->m.ledger_group,
		             .ledger_key = p->m.ledger_key,
		             .timestamp = p->m.timestamp,
		             .kind = TX_LOCK_CHECK,
		             .exists = t->old.found,
		             .image = t->effect.image };

	/* An update of a missing item may leave it missing.  That is a write only in a global table. */
	if (l.image.n > 0)
		l.kind = TX_LOCK_PUT;
	else if (t->op.kind == MSG_OP_DELETE || t->effect.changes)
		l.kind = TX_LOCK_DELETE;
	tx_lock_put(&t->lock, &l);
}

/*
 * An item that was written after the transaction's timestamp refuses the prepare.  The write may have been the commit
 * of this transaction, if the prepare is a late copy.
 */
static bool too_late(const struct preparing *p, const struct image *old)
{
	return old->time > p->m.timestamp;
}

static enum result evaluate(struct preparing *p, struct part *t)
{
	enum result r;
	bool own;

	if (!image_get(p->n, p->g, t->op.key, OVERLAY_NEWEST, &t->old)) {
		t->result.text = bytes_str("a stored row is malformed");
		return RESULT_INTERNAL;
	}
	if (t->old.slot > p->depends)
		p->depends = t->old.slot;
	own = t->old.locked && bytes_eq(t->old.lock.txid, p->m.txid);
	if (t->old.locked && !own)
		return RESULT_CONFLICT;
	if (own && t->old.lock.timestamp >= p->m.timestamp) {
		t->effect.image = t->old.lock.image;
		t->result.time = t->old.time;
		t->kept = true;
		return RESULT_OK;
	}
	if (!own && too_late(p, &t->old)) {
		t->result.time = t->old.time;
		return RESULT_CONFLICT;
	}
	r = exec_effect(&t->op, &t->old, p->mutation.set, &t->effect, &t->result.text);
	if (r == RESULT_OK && exec_grows(&t->effect, &t->old) &&
	    collection_is_full(p->n, p->g, p->mutation.set, t->op.key))
		return RESULT_COLLECTION_FULL;
	return r;
}

/* A commit cannot be refused.  So both the lock and the rows that the commit will write must fit into an entry. */
static bool is_too_large(const struct preparing *p, const struct part *t)
{
	return t->op.key.n + t->old.item.n + t->lock.n + 256 > ENTRY_BYTES_MAX ||
	       mutation_bytes_max(p->mutation.set, t->effect.image.n) > ENTRY_BYTES_MAX;
}

/* A condition check consumes no capacity in indexes. */
static void count_units(struct preparing *p, struct part *t)
{
	if (p->mutation.set->n == 0 || t->op.kind == MSG_OP_CHECK)
		return;
	mutation_units(p->mutation.set, t->old.found ? t->old.item : BYTES_NONE, t->effect.image, &t->units);
	t->result.indexes = buf_view(&t->units);
}

/* Do the partitions of global indexes have capacity for this op? */
static enum result check_index_caps(struct preparing *p, struct part *t)
{
	struct mutation c;
	uint32_t index;

	if (p->m.cap == 0 || p->mutation.set->n == p->mutation.set->locals || t->op.kind == MSG_OP_CHECK)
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
static enum result measure(struct preparing *p, struct part *t, enum result r)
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

static void prepare_one(struct preparing *p, struct part *t)
{
	struct msg_tx_result *a = &t->result;
	enum result r = measure(p, t, evaluate(p, t));

	if (r == RESULT_OK && !t->kept) {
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
	if (r == RESULT_CONDITION_FAILED && t->op.return_on_fail && t->old.found &&
	    p->attributes + t->old.item.n <= LEDGER_TX_BYTES_MAX) {
		a->attributes = t->old.item;
		p->attributes += t->old.item.n;
	}
	metrics_add(&service_of(p->n)->metrics.tx_conflicts, r == RESULT_CONFLICT);
	if (r != RESULT_OK && p->result == RESULT_OK)
		refuse(p, r, a->text);
}

/* False: the request is malformed, and no op gets a result. */
static bool read_parts(struct preparing *p)
{
	struct bytes ops = p->m.ops, raw;

	while (msg_list_next(&ops, &raw)) {
		struct part *t = &p->part[p->nparts];

		if (p->nparts == ENTRY_OPS_MAX || !msg_get_op(raw, &t->op, MSG_VERSION) ||
		    !exec_check_op(&t->op, p->mutation.set))
			return refuse(p, RESULT_INTERNAL, bytes_str(malformed));
		p->elsewhere = t->op.key;
		if (!group_in_range(p->g, t->op.key))
			return refuse(p, RESULT_NO_GROUP, BYTES_NONE);
		for (uint32_t i = 0; i < p->nparts; i++)
			if (bytes_eq(p->part[i].op.key, t->op.key))
				return refuse(
					p, RESULT_INVALID,
					bytes_str(
						"Transaction request cannot include multiple operations on one item"));
		p->nparts++;
	}
	if (ops.n > 0 || p->nparts == 0)
		return refuse(p, RESULT_INTERNAL, bytes_str(malformed));
	return true;
}

static void put_prepared(struct preparing *p, bool evaluated, struct buf *out)
{
	struct buf results = { 0 };

	for (uint32_t i = 0; evaluated && i < p->nparts; i++)
		MSG_LIST_PUT(&results, tx_result, &p->part[i].result, MSG_VERSION);
	msg_put_tx_prepared(out,
	                    &(struct msg_tx_prepared){ .result = (uint16_t)p->result,
	                                               .text = p->text,
	                                               .results = buf_view(&results),
	                                               .group_bytes = exec_group_bytes(p->g, p->mutation.set) },
	                    MSG_VERSION);
	buf_fini(&results);
}

/* Transactions cost twice as much as other requests.  A repeated one costs nothing. */
static void charge(const struct preparing *p)
{
	for (uint32_t i = 0; i < p->nparts; i++) {
		const struct msg_tx_result *a = &p->part[i].result;

		if (!p->part[i].kept)
			caps_charge(p->n, p->g, CAPS_WRITE, p->m.cap,
			            2 * capacity_write_halves(a->old_bytes > a->new_bytes ? a->old_bytes
			                                                                  : a->new_bytes) +
			                    caps_local_halves(p->mutation.set, a->indexes),
			            p->part[i].op.key);
		if (p->result == RESULT_OK)
			index_stream_pay(p->n, p->g, p->m.cap, buf_view(&p->part[i].moves), a->indexes);
	}
}

/* Proposing may free the old images.  No result points into them, because no op was refused. */
static enum result propose_locks(struct preparing *p)
{
	enum result v = mutation_propose(&p->mutation, p->m.timestamp, &p->depends);

	for (uint32_t i = 0; i < p->nparts; i++)
		p->part[i].result.time = p->mutation.timestamp;
	return v;
}

static void run_prepare(struct preparing *p, uint64_t conn, uint64_t rid)
{
	enum result v = RESULT_OK;
	struct buf out = { 0 };
	bool good = read_parts(p), any;

	if (p->result == RESULT_NO_GROUP) {
		reply_refuse_key(p->n, p->g, p->elsewhere, conn, rid, MSG_tx_prepared);
		return;
	}
	if (good && !caps_allow(p->n, p->g, CAPS_WRITE, p->m.cap)) {
		reply_refuse(p->n, p->g, conn, rid, MSG_tx_prepared, RESULT_THROTTLED, NULL);
		return;
	}
	service_admit(p->n, p->g, HEAT_LEADING);
	/* Each op gets a result, up to the one with which the items are too large together. */
	for (uint32_t i = 0; good && i < p->nparts && p->bytes <= LEDGER_TX_WRITTEN_MAX; i++) {
		heat_touch(p->n, p->part[i].op.key);
		prepare_one(p, &p->part[i]);
	}
	for (uint32_t i = 0; p->result == RESULT_OK && i < p->nparts; i++) {
		const struct part *t = &p->part[i];

		if (t->lock.n > 0)
			mutation_item(&p->mutation,
			              &(struct mutation_item){ .key = t->op.key,
			                                       .new = t->old.found ? t->old.item : ITEM_EMPTY,
			                                       .lock = buf_view(&t->lock),
			                                       .version = &t->old.item_version });
	}
	if (good && p->m.cap > 0)
		charge(p);
	any = mutation_any(&p->mutation);
	if (any)
		v = propose_locks(p);
	put_prepared(p, good, &out);
	metrics_add(&service_of(p->n)->metrics.tx_prepared, any && v == RESULT_OK);
	if (v == RESULT_OK)
		(any ? reply_when_chosen : reply_when_leased)(p->n, p->g, p->depends, conn, rid, MSG_tx_prepared,
		                                              buf_view(&out));
	else
		reply_refuse(p->n, p->g, conn, rid, MSG_tx_prepared, v, NULL);
	buf_fini(&out);
}

void tx_prepare(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct preparing p = { .n = n, .result = RESULT_OK };

	if (!SERVICE_GET(tx_prepare, body, &p.m) || p.m.txid.n != TX_LOCK_TXID_N || p.m.ledger_key.n == 0 ||
	    p.m.ledger_key.n > TX_LOCK_LEDGER_KEY_MAX || p.m.timestamp > SERVICE_TIME_US_MAX) {
		reply_refuse(n, NULL, conn, rid, MSG_tx_prepared, RESULT_INTERNAL, malformed);
		return;
	}
	p.g = service_route(n, conn, rid, MSG_tx_prepared, p.m.group, p.m.table, p.m.schema);
	if (p.g == NULL || !service_may_write(n, p.g, conn, rid, MSG_tx_prepared))
		return;
	if (lock_table_count(group_locks(p.g)) > LOCKS_MAX) {
		reply_refuse(n, p.g, conn, rid, MSG_tx_prepared, RESULT_OVERLOADED, NULL);
		return;
	}
	p.part = mem_new((ENTRY_OPS_MAX + 1) * sizeof *p.part);
	mutation_begin(&p.mutation, n, p.g);
	p.mutation.apart = true;
	run_prepare(&p, conn, rid);
	mutation_fini(&p.mutation);
	for (uint32_t i = 0; i < p.nparts; i++) {
		buf_fini(&p.part[i].old.row);
		exec_effect_fini(&p.part[i].effect);
		buf_fini(&p.part[i].lock);
		buf_fini(&p.part[i].units);
		buf_fini(&p.part[i].moves);
	}
	free(p.part);
}
