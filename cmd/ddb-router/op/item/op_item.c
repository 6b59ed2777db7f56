/* PutItem, GetItem, UpdateItem, DeleteItem: one item, one partition. */
#include <string.h>

#include "api/api_answer.h"
#include "api/api_key.h"
#include "api/api_route.h"
#include "api/api_words.h"
#include "api/legacy.h"
#include "base/mem.h"
#include "expr/expr_eval.h"
#include "op/item/op_item.h"
#include "proto/msg.h"
#include "route/call.h"
#include "throttle/throttle.h"

/* clang-format off */
const uint16_t op_item_put_members[] = {
	API_TABLE_NAME | API_REQUIRED, API_ITEM | API_REQUIRED,
	API_CONDITION_EXPRESSION,      API_EXPRESSION_NAMES,
	API_EXPRESSION_VALUES,         API_RETURN_VALUES,
	API_RETURN_VALUES_ON_FAILURE,  API_RETURN_CONSUMED_CAPACITY,
	API_RETURN_COLLECTION_METRICS, API_EXPECTED,
	API_CONDITIONAL_OPERATOR,      API_NO_MEMBER,
};
/* clang-format on */
/* clang-format off */
const uint16_t op_item_delete_members[] = {
	API_TABLE_NAME | API_REQUIRED, API_KEY | API_REQUIRED,
	API_CONDITION_EXPRESSION,      API_EXPRESSION_NAMES,
	API_EXPRESSION_VALUES,         API_RETURN_VALUES,
	API_RETURN_VALUES_ON_FAILURE,  API_RETURN_CONSUMED_CAPACITY,
	API_RETURN_COLLECTION_METRICS, API_EXPECTED,
	API_CONDITIONAL_OPERATOR,      API_NO_MEMBER,
};
/* clang-format on */
const uint16_t op_item_update_members[] = {
	API_TABLE_NAME | API_REQUIRED,
	API_KEY | API_REQUIRED,
	API_UPDATE_EXPRESSION,
	API_CONDITION_EXPRESSION,
	API_EXPRESSION_NAMES,
	API_EXPRESSION_VALUES,
	API_RETURN_VALUES,
	API_RETURN_VALUES_ON_FAILURE,
	API_RETURN_CONSUMED_CAPACITY,
	API_RETURN_COLLECTION_METRICS,
	API_ATTRIBUTE_UPDATES,
	API_EXPECTED,
	API_CONDITIONAL_OPERATOR,
	API_NO_MEMBER,
};
/* clang-format off */
const uint16_t op_item_get_members[] = {
	API_TABLE_NAME | API_REQUIRED, API_KEY | API_REQUIRED,       API_CONSISTENT_READ,   API_PROJECTION_EXPRESSION,
	API_EXPRESSION_NAMES,          API_RETURN_CONSUMED_CAPACITY, API_ATTRIBUTES_TO_GET, API_NO_MEMBER,
};
/* clang-format on */

/* --- writes ------------------------------------------------------------------------------------------------------- */

static uint8_t kind_of(const struct api_req *q)
{
	return q->op->kind == API_OP_PUT ? MSG_OP_PUT : q->op->kind == API_OP_DELETE ? MSG_OP_DELETE : MSG_OP_UPDATE;
}

static uint8_t returns_of(const struct api_req *q)
{
	/* clang-format off */
	static const char *const names[] = {
		[MSG_RETURN_NONE] = "NONE",           [MSG_RETURN_ALL_OLD] = "ALL_OLD",         [MSG_RETURN_UPDATED_OLD] = "UPDATED_OLD",
		[MSG_RETURN_ALL_NEW] = "ALL_NEW",     [MSG_RETURN_UPDATED_NEW] = "UPDATED_NEW",
	};
	/* clang-format on */

	for (uint8_t i = 0; i < ARRAY_LEN(names); i++)
		if (api_is(q, API_RETURN_VALUES, names[i]))
			return i;
	return MSG_RETURN_NONE;
}

static bool updates_nothing(const struct api_req *q)
{
	return q->on_outcome == NULL && !q->m[API_UPDATE_EXPRESSION].given &&
	       (q->legacy == NULL || q->legacy->map[LEGACY_UPDATES].n == 0);
}

static void encode_write(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	struct api_req *q = arg;
	struct buf *ops = api_scratch(q);
	uint8_t kind = kind_of(q);
	struct msg_op op = {
		.kind = kind,
		.returns = returns_of(q),
		.return_on_fail = api_is(q, API_RETURN_VALUES_ON_FAILURE, "ALL_OLD"),
		.key = buf_view(&q->key),
		.item = kind == MSG_OP_PUT ? q->m[API_ITEM].s : q->m[API_KEY].s,
		.update = q->prog[API_PROG_UPDATE],
		.condition = q->prog[API_PROG_CONDITION],
		.measure = throttle_needs_measure(q, t),
	};

	if (kind == MSG_OP_DELETE)
		op.item = BYTES_NONE;
	if (kind == MSG_OP_UPDATE && updates_nothing(q) && op.returns >= MSG_RETURN_UPDATED_OLD &&
	    op.returns != MSG_RETURN_ALL_NEW)
		op.returns = MSG_RETURN_NONE;
	buf_clear(ops);
	MSG_LIST_PUT(ops, op, &op, MSG_VERSION);
	msg_put_write(out,
	              &(struct msg_write){ .group = p->group,
	                                   .table = t->table.id,
	                                   .schema = t->table.schema,
	                                   .ops = buf_view(ops),
	                                   .cap = throttle_cap(q->r, t, NULL, t, THROTTLE_WRITE) },
	              MSG_VERSION);
}

static struct api_units costs_of(const struct api_req *q, const struct msg_written *m)
{
	struct api_units u = { .table = capacity_write_halves(m->old_bytes > m->new_bytes ? m->old_bytes
		                                                                          : m->new_bytes) };

	if (q->table->indexes.n > 0)
		api_units_written(&u, &q->table->indexes, m->indexes);
	return u;
}

static void write_costs(struct json_write *w, const struct api_req *q, const struct msg_written *m)
{
	struct api_units u = costs_of(q, m);
	const struct route_table *t = q->table;

	api_consumed(w, q, q->table_name, &t->indexes, &u);
	api_units_fini(&u);
	if (api_wants_collection(q, t)) {
		json_write_name(w, "ItemCollectionMetrics");
		api_collection(w, t, kind_of(q) == MSG_OP_PUT ? q->m[API_ITEM].s : q->m[API_KEY].s, m->group_bytes);
	}
}

/*
 * The least that a write can cost, whatever item it replaces.  An item is measured once, and only if its table is
 * throttled.
 */
static uint64_t least_cost(const struct api_req *q)
{
	return capacity_write_halves(q->item_bytes);
}

static void settle_write(const struct api_req *q, const struct msg_written *m)
{
	struct api_units u = costs_of(q, m);

	throttle_settle(q, q->table, NULL, THROTTLE_WRITE, &u, least_cost(q));
	api_units_fini(&u);
}

/* End an inner request with this item. */
static void end_inner(struct api_req *q, struct bytes item, bool found, uint64_t read_bytes, const struct api_units *u)
{
	buf_clear(&q->failed);
	if (found)
		buf_lenbytes(&q->failed, item);
	api_inner_end(q, &(struct api_outcome){ .result = RESULT_OK,
	                                        .items = buf_view(&q->failed),
	                                        .looked_at = found,
	                                        .read_bytes = read_bytes,
	                                        .last_key = q->m[API_KEY].s,
	                                        .units = u });
}

static void end_inner_write(struct api_req *q, const struct msg_written *m)
{
	struct api_units u = costs_of(q, m);

	end_inner(q, m->attributes, m->attributes.n > 0 && item_count(m->attributes) > 0, 0, &u);
	api_units_fini(&u);
}

static void on_written(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct msg_written m = { .text = BYTES_NONE };
	struct api_req *q = arg;
	struct json_write *w;

	(void)t;
	if (body.n > 0 && !msg_get_written(body, &m, MSG_VERSION))
		result = RESULT_INTERNAL;
	if (result == RESULT_STALE_SCHEMA) {
		api_reroute(q);
		return;
	}
	if (result == RESULT_CONDITION_FAILED)
		api_count_cost(q, q->table,
		               &(struct traffic_cost){ .write = true,
		                                       .half_units = capacity_write_halves(m.old_bytes) });
	if (result == RESULT_CONDITION_FAILED && m.attributes.n > 0) {
		api_fail_item(q, result, m.attributes);
		return;
	}
	/* The node's message is that of expressions; AttributeUpdates has another one. */
	if (q->m[API_ATTRIBUTE_UPDATES].given && m.reason == MSG_REASON_OPERAND_TYPE)
		m.text = BYTES_LIT("Type mismatch for attribute to update");
	if (result == RESULT_THROTTLED) {
		throttle_refuse_cap(q, throttle_exhausted_index(q->table, m.indexes), THROTTLE_WRITE, least_cost(q));
		return;
	}
	if (result != RESULT_OK) {
		api_fail(q, result, m.text);
		return;
	}
	settle_write(q, &m);
	if (q->on_outcome != NULL) {
		end_inner_write(q, &m);
		return;
	}
	w = api_begin(q);
	if (m.attributes.n > 0 && item_count(m.attributes) > 0) {
		json_write_name(w, "Attributes");
		djson_write_item(w, m.attributes);
	}
	write_costs(w, q, &m);
	api_end(q);
}

/*
 * An update without any change creates an item that has only the key, if there is no item.  The program for this sets
 * the partition key to its own value.  It is compiled without the schema, which forbids changes of the key.
 */
static bool compile_empty_update(struct api_req *q)
{
	struct expr_subst s = { 0 };
	struct buf *prog = &q->progs[API_PROG_UPDATE], err = { 0 };
	struct bytes name = q->table->table.key.part[0].name;
	struct value v;
	bool ok;

	item_get(q->m[API_KEY].s, name, &v);
	expr_subst_name(&s, BYTES_LIT("#k"), name);
	expr_subst_value(&s, BYTES_LIT(":k"), v.raw);
	buf_clear(prog);
	ok = expr_subst_seal(&s, &err) &&
	     expr_compile_update(BYTES_LIT("SET #k = if_not_exists(#k, :k)"), &s, NULL, prog, &err);
	q->prog[API_PROG_UPDATE] = buf_view(prog);
	expr_subst_fini(&s);
	if (!ok)
		api_fail(q, RESULT_INTERNAL, buf_view(&err));
	buf_fini(&err);
	return ok;
}

/*
 * Check a put against the keys of the table's indexes; false after refusing.  The leader checks updates, because only
 * it knows their result.
 */
static bool item_fits_indexes(struct api_req *q)
{
	buf_clear(&q->failed);
	if (index_check(&q->table->indexes, q->m[API_ITEM].s, &q->failed))
		return true;
	api_fail(q, RESULT_INVALID, buf_view(&q->failed));
	return false;
}

static void write_routed(struct api_req *q)
{
	bool put = kind_of(q) == MSG_OP_PUT;

	if (!api_key(q, put ? q->m[API_ITEM].s : q->m[API_KEY].s, !put))
		return;
	if (put && q->table->indexes.n > 0 && !item_fits_indexes(q))
		return;
	if (kind_of(q) == MSG_OP_UPDATE && updates_nothing(q) && !compile_empty_update(q))
		return;
	if (put && throttle_applies(q->r, q->table))
		q->item_bytes = item_size(q->m[API_ITEM].s);
	if (!throttle_admit(q, NULL, THROTTLE_WRITE, put ? q->m[API_ITEM].s : BYTES_NONE, least_cost(q)))
		return;
	api_refresh_route(q, buf_view(&q->key));
	call_start(q->r, q->table,
	           &(struct call_request){ .kind = CALL_WRITE,
	                                   .type = MSG_write,
	                                   .key = buf_view(&q->key),
	                                   .deadline_ms = q->deadline_ms,
	                                   .client = q->http,
	                                   .encode = encode_write,
	                                   .done = on_written,
	                                   .arg = q });
}

static void start_write(struct api_req *q)
{
	const char *wrong = kind_of(q) == MSG_OP_PUT ? item_refusal(q->m[API_ITEM].s) : NULL;
	uint8_t returns = returns_of(q);

	if (kind_of(q) != MSG_OP_UPDATE && returns != MSG_RETURN_NONE && returns != MSG_RETURN_ALL_OLD)
		api_words_refuse(q, BYTES_LIT(API_OLD_OR_NONE));
	else if (wrong != NULL)
		api_words_refuse(q, bytes_str(wrong));
	else
		api_table(q, write_routed);
}

void op_item_put(struct api_req *q)
{
	start_write(q);
}

void op_item_delete(struct api_req *q)
{
	start_write(q);
}

void op_item_update(struct api_req *q)
{
	start_write(q);
}

/* --- get ---------------------------------------------------------------------------------------------------------- */

static void encode_get(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	struct api_req *q = arg;
	bool consistent = api_true(q, API_CONSISTENT_READ, false);

	msg_put_get(out,
	            &(struct msg_get){ .group = p->group,
	                               .table = t->table.id,
	                               .schema = t->table.schema,
	                               .consistent = call_read_mode(q->r, consistent, q->stale),
	                               .key = buf_view(&q->key),
	                               .projection = q->prog[API_PROG_PROJECTION],
	                               .cap = throttle_cap(q->r, t, NULL, t, THROTTLE_READ) },
	            MSG_VERSION);
}

static void on_got(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct msg_got m = { .text = BYTES_NONE };
	struct api_req *q = arg;
	struct api_units units;
	struct json_write *w;

	(void)t;
	if (body.n > 0 && !msg_get_got(body, &m, MSG_VERSION))
		result = RESULT_INTERNAL;
	if (result == RESULT_STALE_SCHEMA) {
		api_reroute(q);
		return;
	}
	if (result == RESULT_THROTTLED) {
		throttle_refuse_cap(q, NULL, THROTTLE_READ,
		                    capacity_read_halves(0, api_true(q, API_CONSISTENT_READ, false)));
		return;
	}
	if (result != RESULT_OK) {
		api_fail(q, result, m.text);
		return;
	}
	units = (struct api_units){ .table = capacity_read_halves(m.item_bytes,
		                                                  api_true(q, API_CONSISTENT_READ, false)) };
	throttle_settle(q, q->table, NULL, THROTTLE_READ, &units,
	                capacity_read_halves(0, api_true(q, API_CONSISTENT_READ, false)));
	if (q->on_outcome != NULL) {
		end_inner(q, m.item, m.found, m.item_bytes, &units);
		return;
	}
	w = api_begin(q);
	if (m.found) {
		json_write_name(w, "Item");
		djson_write_item(w, m.item);
	}
	api_consumed(w, q, q->table_name, &q->table->indexes, &units);
	api_end(q);
}

static void get_routed(struct api_req *q)
{
	if (!api_key(q, q->m[API_KEY].s, true) ||
	    !throttle_admit(q, NULL, THROTTLE_READ, BYTES_NONE,
	                    capacity_read_halves(0, api_true(q, API_CONSISTENT_READ, false))))
		return;
	api_refresh_route(q, buf_view(&q->key));
	call_start(q->r, q->table,
	           &(struct call_request){ .kind = call_is_consistent(q->r, api_true(q, API_CONSISTENT_READ, false))
	                                                   ? CALL_READ_LEADER
	                                                   : CALL_READ_ANY,
	                                   .type = MSG_get,
	                                   .key = buf_view(&q->key),
	                                   .deadline_ms = q->deadline_ms,
	                                   .client = q->http,
	                                   .encode = encode_get,
	                                   .done = on_got,
	                                   .arg = q });
}

void op_item_get(struct api_req *q)
{
	api_table(q, get_routed);
}
