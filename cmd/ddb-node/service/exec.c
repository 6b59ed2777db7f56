/* GetItem and writes.  Conditions see the newest proposed image; reads see what is chosen (DESIGN, D5). */
#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "data/capacity.h"
#include "expr/expr_eval.h"
#include "item/item.h"
#include "service/index/index_stream.h"
#include "service/mutation.h"

/* --- get ---------------------------------------------------------------------------------------------------------- */

static void put_answer(const struct msg_get *m, const struct image *im, struct buf *out)
{
	struct msg_got a = { .result = RESULT_OK, .found = im->found };
	struct buf projected = { 0 };

	if (im->found) {
		a.item_bytes = (uint32_t)item_size(im->item);
		a.item = im->item;
		if (m->projection.n > 0) {
			expr_eval_projection(m->projection, im->item, &projected);
			a.item = buf_view(&projected);
		}
	}
	msg_put_got(out, &a, MSG_VERSION);
	buf_fini(&projected);
}

/* how: the request's enum msg_read.  The image may point into the node's past, which lasts until the next write. */
static bool read_item(struct node *n, struct group *g, struct bytes key, uint8_t how, struct image *im)
{
	bool ok;

	if (how < MSG_READ_PAST)
		return image_get(n, g, key, group_chosen(g), im);
	past_rows_enter(n, g, how - MSG_READ_PAST, key);
	ok = image_get(n, g, key, group_chosen(g), im);
	past_rows_leave(n, g);
	return ok;
}

void exec_get(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct image im = { 0 };
	struct buf out = { 0 };
	struct msg_get m;
	struct group *g;
	uint8_t how;

	if (!msg_get_get(body, &m, MSG_VERSION) ||
	    (m.projection.n > 0 && !expr_check(m.projection, EXPR_KIND_PROJECTION))) {
		reply_refuse(n, NULL, conn, rid, MSG_got, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	g = service_route(n, conn, rid, MSG_got, m.group, m.table, m.schema);
	if (g == NULL)
		return;
	if (!group_in_range(g, m.key)) {
		reply_refuse_key(n, g, m.key, conn, rid, MSG_got);
		return;
	}
	how = m.consistent;
	if (!service_may_read(n, g, conn, rid, MSG_got, &m.consistent))
		return;
	if (!caps_allow(n, g, CAPS_READ, m.cap)) {
		reply_refuse(n, g, conn, rid, MSG_got, RESULT_THROTTLED, NULL);
		return;
	}
	service_admit(n, g, m.consistent ? HEAT_LEADING : HEAT_READING);
	heat_touch(n, m.key);
	service_count(n, &service_of(n)->metrics.gets, 1);
	if (read_item(n, g, m.key, how, &im) && !attempt_missed(n)) {
		caps_charge(n, g, CAPS_READ, m.cap,
		            capacity_read_halves(im.found ? item_size(im.item) : 0, m.consistent), m.key);
		put_answer(&m, &im, &out);
		if (m.consistent)
			reply_when_leased(n, g, 0, conn, rid, MSG_got, buf_view(&out));
		else
			turn_answer(n, conn, rid, MSG_got, buf_view(&out), 0);
	} else if (!attempt_missed(n)) {
		reply_refuse(n, g, conn, rid, MSG_got, RESULT_INTERNAL, SERVICE_BAD_ROW);
	}
	buf_fini(&out);
	buf_fini(&im.row);
}

/* --- write -------------------------------------------------------------------------------------------------------- */

struct writing {
	struct node *n;
	struct group *g;
	struct mutation mutation;
	struct bytes *key;      /* the key of each op */
	struct bytes elsewhere; /* on NO_GROUP: the key that is outside the group's range */
	uint32_t nops, nops_max, cap;
	uint64_t depends; /* the newest slot that a decision depends on */
	enum result result;
	struct msg_written answer;
	struct buf attributes, units, why;
};

static bool refuse(struct writing *w, uint32_t i, enum result r, struct bytes text)
{
	w->result = r;
	w->answer.failed = i;
	w->answer.text = text;
	return false;
}

static void set_return_values(struct writing *w, const struct msg_op *op, const struct image *old, struct bytes new)
{
	struct bytes before = old->found ? old->item : BYTES_NONE;

	switch (op->returns) {
	case MSG_RETURN_ALL_OLD:
		if (old->found)
			buf_set(&w->attributes, before);
		break;
	case MSG_RETURN_ALL_NEW:
		buf_set(&w->attributes, new);
		break;
	case MSG_RETURN_UPDATED_OLD:
	case MSG_RETURN_UPDATED_NEW:
		buf_clear(&w->attributes);
		expr_updated(op->update, op->returns == MSG_RETURN_UPDATED_OLD ? before : new, &w->attributes);
		break;
	}
}

static enum result apply_update(const struct msg_op *op, const struct image *old, struct effect *e, struct bytes *text)
{
	const char *message = SERVICE_BAD_REQUEST;
	enum expr_result r = expr_apply_update(op->update, old->found ? old->item : BYTES_NONE, op->item, &e->made,
	                                       &message);

	*text = bytes_str(message);
	if (r == EXPR_WRONG_TYPE)
		e->reason = MSG_REASON_OPERAND_TYPE;
	if (r != EXPR_TRUE)
		return r == EXPR_MALFORMED ? RESULT_INTERNAL : RESULT_INVALID;
	e->image = buf_view(&e->made);
	*text = bytes_str("Item size to update has exceeded the maximum allowed size");
	if (item_size(e->image) > ITEM_BYTES_MAX)
		return RESULT_INVALID;
	e->changes = old->found ? !bytes_eq(e->image, old->item) : e->image.n > 0;
	*text = BYTES_NONE;
	return RESULT_OK;
}

static enum result compute_effect(const struct msg_op *op, const struct image *old, struct effect *e,
                                  struct bytes *text)
{
	*text = BYTES_NONE;
	if (op->condition.n > 0 && expr_eval_condition(op->condition, old->found ? old->item : BYTES_NONE) != EXPR_TRUE)
		return RESULT_CONDITION_FAILED;
	switch (op->kind) {
	case MSG_OP_PUT:
		e->image = op->item;
		e->changes = true;
		break;
	case MSG_OP_DELETE:
		e->changes = old->found;
		break;
	case MSG_OP_UPDATE:
		return apply_update(op, old, e, text);
	}
	return RESULT_OK;
}

enum result exec_effect(const struct msg_op *op, const struct image *old, const struct index_set *set, struct effect *e,
                        struct bytes *text)
{
	enum result r = compute_effect(op, old, e, text);
	enum key_result fit;

	/* Also a write that changes nothing must win against an older one of another region. */
	if (set->region != 0 && r == RESULT_OK && op->kind != MSG_OP_CHECK)
		e->changes = true;
	if (r != RESULT_OK || set->n == 0 || e->image.n == 0)
		return r;
	fit = (op->kind == MSG_OP_UPDATE ? index_judge_updated : index_judge)(set, e->image, &e->why);
	if (fit == KEY_OK)
		return RESULT_OK;
	*text = buf_view(&e->why);
	if (fit == KEY_WRONG_TYPE)
		e->reason = MSG_REASON_INDEX_KEY_TYPE;
	return RESULT_INVALID;
}

bool exec_grows(const struct effect *e, const struct image *old)
{
	return e->changes && e->image.n > 0 && (!old->found || item_size(e->image) > item_size(old->item));
}

void exec_effect_fini(struct effect *e)
{
	buf_fini(&e->made);
	buf_fini(&e->why);
}

bool exec_check_op(const struct msg_op *op, const struct index_set *set)
{
	if (op->key.n == 0 || op->key.n > ENTRY_KEY_BYTES_MAX || op->returns > MSG_RETURN_UPDATED_NEW)
		return false;
	if (set->n > 0 && (key_partition_n(op->key) == 0 || key_local(op->key) > 0))
		return false; /* the keys of index rows are made from such a key */
	if (op->condition.n > 0 && !expr_check(op->condition, EXPR_KIND_CONDITION))
		return false;
	switch (op->kind) {
	case MSG_OP_PUT:
		return item_check(op->item);
	case MSG_OP_UPDATE:
		return item_check(op->item) && expr_check(op->update, EXPR_KIND_UPDATE);
	case MSG_OP_DELETE:
	case MSG_OP_CHECK:
		return true;
	}
	return false;
}

/* A plain put need not read the old image, unless the table has indexes or a transaction may have locked the key. */
static bool is_blind_put(const struct writing *w, const struct msg_op *op)
{
	return op->kind == MSG_OP_PUT && op->condition.n == 0 && op->returns == MSG_RETURN_NONE && !op->measure &&
	       w->mutation.set->n == 0 && !lock_table_has(group_locks(w->g), op->key) &&
	       repair_state(w->g) == MSG_DAMAGE_NONE; /* a hole may hide a lock */
}

/* Put into the answer what the op has consumed. */
static void measure(struct writing *w, const struct msg_op *op, const struct image *old, const struct effect *e,
                    bool ok)
{
	uint32_t old_bytes = old->found ? (uint32_t)item_size(old->item) : 0;
	uint32_t new_bytes = ok && e->image.n > 0 ? (uint32_t)item_size(e->image) : 0;

	if (w->nops == 1) {
		w->answer.old_bytes = old_bytes;
		w->answer.new_bytes = new_bytes;
	} else {
		w->answer.other_halves += (uint32_t)capacity_write_halves(MAX(old_bytes, new_bytes));
	}
	if (ok && e->changes && op->measure)
		mutation_units(w->mutation.set, old->found ? old->item : BYTES_NONE, e->image, &w->units);
}

/* Copies text, which may lie in memory that is freed with the op. */
static bool refuse_op(struct writing *w, uint32_t i, enum result r, struct bytes text)
{
	buf_bytes(&w->why, text);
	return refuse(w, i, r, buf_view(&w->why));
}

/* restores: the item may be older than the indexes, so it need not fit their keys. */
static bool one_op(struct writing *w, uint32_t i, const struct msg_op *op, bool restores)
{
	struct effect e = { 0 };
	struct image old = { 0 };
	struct bytes text = BYTES_NONE;
	enum result r = RESULT_CONFLICT;
	bool ok;

	if (!is_blind_put(w, op) && !image_get(w->n, w->g, op->key, OVERLAY_NEWEST, &old)) {
		buf_fini(&old.row);
		/* After a miss the other ops are read, too, so that their fetches overlap. */
		return attempt_missed(w->n) || refuse(w, i, RESULT_INTERNAL, bytes_str(SERVICE_BAD_ROW));
	}
	if (old.slot > w->depends)
		w->depends = old.slot;
	service_count(w->n, &service_of(w->n)->metrics.tx_conflicts, old.locked);
	if (!old.locked)
		r = restores ? compute_effect(op, &old, &e, &text) : exec_effect(op, &old, w->mutation.set, &e, &text);
	if (r == RESULT_OK && exec_grows(&e, &old) && collection_is_full(w->n, w->g, w->mutation.set, op->key))
		r = RESULT_COLLECTION_FULL;
	w->answer.reason = e.reason;
	ok = r == RESULT_OK || refuse_op(w, i, r, text);
	if (r == RESULT_CONDITION_FAILED && op->return_on_fail && old.found)
		buf_set(&w->attributes, old.item);
	measure(w, op, &old, &e, ok);
	if (ok)
		set_return_values(w, op, &old, e.image);
	if (ok && e.changes)
		mutation_item(&w->mutation, &(struct mutation_item){ .key = op->key,
		                                                     .old = old.found ? old.item : BYTES_NONE,
		                                                     .new = e.image });
	exec_effect_fini(&e);
	buf_fini(&old.row);
	return ok;
}

/* Decide every op.  False: one is refused, so none is carried out. */
static bool decide(struct writing *w, struct bytes ops)
{
	struct bytes part;

	while (msg_list_next(&ops, &part)) {
		struct msg_op op;
		uint32_t i = w->nops;
		bool decoded = msg_get_op(part, &op, MSG_VERSION), restores = decoded && op.kind == MSG_OP_RESTORE;

		if (restores)
			op.kind = MSG_OP_PUT;
		if (i == w->nops_max || !decoded || !exec_check_op(&op, w->mutation.set))
			return refuse(w, i, RESULT_INTERNAL, bytes_str(SERVICE_BAD_REQUEST));
		w->elsewhere = op.key;
		if (!group_in_range(w->g, op.key))
			return refuse(w, i, RESULT_NO_GROUP, BYTES_NONE);
		if (i == 0 && !caps_allow(w->n, w->g, CAPS_WRITE, w->cap))
			return refuse(w, i, RESULT_THROTTLED, BYTES_NONE);
		if (i == 0)
			service_admit(w->n, w->g, HEAT_LEADING);
		heat_touch(w->n, op.key);
		for (uint32_t j = 0; j < i; j++)
			if (bytes_eq(w->key[j], op.key))
				return refuse(
					w, i, RESULT_INVALID,
					bytes_str(
						"Transaction request cannot include multiple operations on one item"));
		w->key[w->nops++] = op.key;
		if (!one_op(w, i, &op, restores))
			return false;
	}
	if (ops.n > 0 || w->nops == 0)
		return refuse(w, w->nops, RESULT_INTERNAL, bytes_str(SERVICE_BAD_REQUEST));
	return true;
}

/* Rows of local indexes count, too.  The size of the partition bounds that of each of its item collections. */
uint64_t exec_group_bytes(const struct group *g, const struct index_set *set)
{
	uint64_t bytes = group_stored(g)->bytes;

	if (set->locals == 0)
		return 0;
	for (size_t i = 0; i < STORE_LOCALS_MAX; i++)
		bytes += group_stored(g)->local[i].bytes;
	return bytes;
}

/* slot: the newest that the answer depends on.  written: this write has proposed it. */
static void answer_write(struct writing *w, uint64_t conn, uint64_t rid, bool written, uint64_t slot)
{
	struct buf out = { 0 };

	if (w->result == RESULT_NO_GROUP) {
		reply_refuse_key(w->n, w->g, w->elsewhere, conn, rid, MSG_written);
		return;
	}
	w->answer.result = (uint16_t)w->result;
	w->answer.indexed = w->result == RESULT_OK && index_stream_wait_is_needless(w->n, w->g);
	w->answer.attributes = buf_view(&w->attributes);
	w->answer.indexes = buf_view(&w->units);
	w->answer.group_bytes = exec_group_bytes(w->g, w->mutation.set);
	msg_put_written(&out, &w->answer, MSG_VERSION);
	(written ? reply_when_chosen : reply_when_leased)(w->n, w->g, slot, conn, rid, MSG_written, buf_view(&out));
	buf_fini(&out);
}

/* Do the partitions of global indexes have capacity for this write?  If not, the answer names the index. */
static bool indexes_allow(struct writing *w)
{
	uint32_t index = w->cap > 0 ? index_stream_throttled(w->n, w->g, buf_view(&w->mutation.part.moves)) : 0;

	if (index == 0)
		return true;
	buf_clear(&w->attributes);
	buf_clear(&w->units);
	MSG_LIST_PUT(&w->units, index_units, (&(struct msg_index_units){ .index = index }), MSG_VERSION);
	return refuse(w, 0, RESULT_THROTTLED, BYTES_NONE);
}

static void run_write(struct writing *w, uint64_t conn, uint64_t rid, struct bytes ops)
{
	bool decided = decide(w, ops);
	enum result r;

	if (attempt_missed(w->n))
		return;
	/*
	 * A refusal, or a write without effect, may depend on an entry that is not chosen yet.  The answer waits for
	 * it.
	 */
	if (!decided || !mutation_any(&w->mutation) || !indexes_allow(w)) {
		answer_write(w, conn, rid, false, w->depends);
		return;
	}
	if (mutation_too_large(&w->mutation)) {
		refuse(w, 0, RESULT_INVALID, bytes_str(ITEM_TOO_LARGE));
		answer_write(w, conn, rid, false, w->depends);
		return;
	}
	r = mutation_propose(&w->mutation, 0, &w->answer.slot);
	w->answer.timestamp = w->mutation.timestamp;
	if (r == RESULT_OK && w->cap > 0)
		index_stream_pay(w->n, w->g, w->cap, buf_view(&w->mutation.part.moves), buf_view(&w->units));
	if (r == RESULT_OK)
		answer_write(w, conn, rid, true, w->answer.slot);
	else
		reply_refuse(w->n, w->g, conn, rid, MSG_written, r, NULL);
}

static uint64_t cost_of(const struct writing *w)
{
	const struct msg_written *a = &w->answer;

	return capacity_write_halves(MAX(a->old_bytes, a->new_bytes)) + a->other_halves +
	       caps_local_halves(w->mutation.set, buf_view(&w->units));
}

void exec_write(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_write m;
	struct bytes rest, part;
	struct writing w = { .n = n, .result = RESULT_OK };

	if (!msg_get_write(body, &m, MSG_VERSION)) {
		reply_refuse(n, NULL, conn, rid, MSG_written, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	w.g = service_route(n, conn, rid, MSG_written, m.group, m.table, m.schema);
	if (w.g == NULL)
		return;
	if (!service_may_write(n, w.g, conn, rid, MSG_written, m.for_deletes ? BYTES_NONE : m.ops))
		return;
	service_count(n, &service_of(n)->metrics.writes, 1);
	for (rest = m.ops; w.nops_max < ENTRY_OPS_MAX && msg_list_next(&rest, &part);)
		w.nops_max++;
	w.key = mem_new(w.nops_max * sizeof *w.key);
	mutation_begin(&w.mutation, n, w.g);
	w.mutation.expected_bytes = m.ops.n;
	w.cap = m.cap;
	run_write(&w, conn, rid, m.ops);
	if (w.nops > 0 && w.result != RESULT_THROTTLED && !attempt_missed(n))
		caps_charge(n, w.g, CAPS_WRITE, m.cap, cost_of(&w), w.key[0]);
	mutation_fini(&w.mutation);
	free(w.key);
	buf_fini(&w.attributes);
	buf_fini(&w.units);
	buf_fini(&w.why);
}
