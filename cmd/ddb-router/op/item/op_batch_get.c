#include <stdlib.h>

#include "api/api_answer.h"
#include "api/api_key.h"
#include "budget/budget.h"
#include "op/item/op_batch.h"
#include "proto/msg.h"
#include "route/call.h"
#include "throttle/throttle.h"

const uint16_t op_batch_get_members[] = {
	API_REQUEST_ITEMS | API_REQUIRED,
	API_RETURN_CONSUMED_CAPACITY,
	API_NO_MEMBER,
};

/* --- projections -------------------------------------------------------------------------------------------------- */

/*
 * The rule covers the whole request: one table may not use AttributesToGet and another ProjectionExpression
 * (ExtendDB/extenddb#178 tested that against DynamoDB).
 */
static bool check_unmixed(const struct op_batch *b, struct buf *err)
{
	bool old = false, new = false;

	for (size_t i = 0; i < b->ntables; i++) {
		old |= b->table[i].attributes_n > 0;
		new |= b->table[i].projection_given;
	}
	if (old && new)
		buf_str(err, "Can not use both expression and non-expression parameters in the same request: "
		             "Non-expression parameters: {AttributesToGet} "
		             "Expression parameters: {ProjectionExpression}");
	return !(old && new);
}

bool op_batch_get_compile(struct op_batch_table *t, struct buf *err)
{
	const char *limit;

	buf_clear(&t->program);
	if (t->names_given && !t->projection_given) {
		buf_str(err, "ExpressionAttributeNames can only be specified when using expressions");
		return false;
	}
	if (t->attributes_n > 0 && (limit = expr_projection_of(t->attributes, t->attributes_n, &t->program)) != NULL) {
		buf_fmt(err, "Invalid AttributesToGet: %s", limit);
		return false;
	}
	return !t->projection_given ||
	       ((!t->names_given || t->names.sealed || expr_subst_seal(&t->names, err)) &&
	        expr_compile_projection(t->projection, &t->names, &t->program, err) && expr_unused(&t->names, err));
}

/* Equal keys can be found before the table is known, because equal items have equal bytes. */
static bool check_distinct(struct op_batch *b, struct buf *err)
{
	for (struct op_batch_row *row = b->row; row < b->row + b->nrows; row++)
		if (op_batch_is_duplicate(row, op_batch_item)) {
			buf_str(err, OP_BATCH_TWICE);
			return false;
		}
	return true;
}

/* --- the answer --------------------------------------------------------------------------------------------------- */

/* Write one item.  If the answer is full, its key becomes unprocessed. */
static void write_item(struct json_write *w, struct op_batch_row *row)
{
	struct json_write before = *w;
	size_t n = w->b->n;

	djson_write_item(w, row->got);
	if (!w->b->over && w->b->n <= OP_BATCH_ANSWER_BYTES_MAX)
		return;
	*w = before;
	w->b->n = n;
	w->b->over = false;
	row->result = RESULT_OVERLOADED;
}

static void write_responses(struct json_write *w, struct op_batch *b)
{
	json_put_object(w, "Responses");
	for (size_t i = 0; i < b->ntables; i++) {
		json_write_key(w, b->table[i].given);
		json_write_array(w);
		for (size_t k = 0; k < b->nrows; k++) {
			struct op_batch_row *row = &b->row[k];

			if (row->table == &b->table[i] && row->result == RESULT_OK && row->found)
				write_item(w, row);
		}
		json_write_array_end(w);
	}
	json_write_object_end(w);
}

/* Repeat the other members of the table's entry in the request. */
static void write_parameters(struct json_write *w, const struct op_batch_table *t)
{
	if (t->consistent_given)
		json_put_bool(w, "ConsistentRead", t->consistent);
	if (t->projection_given)
		json_put_string(w, "ProjectionExpression", t->projection);
	if (t->names_given) {
		json_put_object(w, "ExpressionAttributeNames");
		for (size_t i = 0; i < t->names.names_n; i++) {
			json_write_key(w, t->names.names[i].alias);
			json_write_string(w, t->names.names[i].to);
		}
		json_write_object_end(w);
	}
	if (t->attributes_n > 0) {
		json_put_array(w, "AttributesToGet");
		for (size_t i = 0; i < t->attributes_n; i++)
			json_write_string(w, t->attributes[i]);
		json_write_array_end(w);
	}
}

static void unprocessed_open(struct json_write *w)
{
	json_write_object(w);
	json_put_array(w, "Keys");
}

static void unprocessed_row(struct json_write *w, const struct op_batch_row *row)
{
	djson_write_item(w, op_batch_item(row));
}

static void unprocessed_close(struct json_write *w, const struct op_batch_table *t)
{
	json_write_array_end(w);
	write_parameters(w, t);
	json_write_object_end(w);
}

static void answer(struct op_batch *b)
{
	struct json_write *w;

	if (!op_batch_succeeded(b))
		return;
	w = api_begin(b->q);
	write_responses(w, b);
	op_batch_put_unprocessed(b, w, "UnprocessedKeys", unprocessed_open, unprocessed_row, unprocessed_close);
	op_batch_consumed(b, w);
	api_end(b->q);
}

/* --- the rows ----------------------------------------------------------------------------------------------------- */

static void encode_row_get(void *arg, const struct route_table *t, const struct route_part *part, struct buf *out)
{
	const struct op_batch_row *row = arg;
	uint8_t mode = call_read_mode(row->batch->q->r, row->table->consistent, row->table->stale);

	/* Send the id of the table for which the key was computed, not that of a newer table with the same name. */
	msg_put_get(out,
	            &(struct msg_get){ .group = part->group,
	                               .table = row->table->lookup.route->table.id,
	                               .schema = t->table.schema,
	                               .consistent = mode,
	                               .key = op_batch_key(row),
	                               .projection = buf_view(&row->table->program),
	                               .cap = throttle_cap(row->batch->q->r, t, NULL, t, THROTTLE_READ) },
	            MSG_VERSION);
}

/* Keep the item until all rows are done, if there is room in the answer and in memory. */
static bool keep_item(struct op_batch_row *row, struct bytes item)
{
	struct op_batch *b = row->batch;
	struct router *r = b->q->r;
	size_t n = item_size(item);

	if (b->got_bytes + n > OP_BATCH_ANSWER_BYTES_MAX || !budget_may_hold(r, b->held_bytes, item.n))
		return false;
	b->got_bytes += n;
	b->held_bytes += item.n;
	r->held_bytes += item.n;
	row->got = bytes_copy(item);
	row->found = true;
	return true;
}

static void on_row_read(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct op_batch_row *row = arg;
	struct msg_got m = { .result = RESULT_OK };
	bool readable = msg_get_got(body, &m, MSG_VERSION);

	(void)t;
	if (result == RESULT_OK && !readable)
		result = RESULT_INTERNAL;
	if (result == RESULT_OK)
		budget_measure(row->table->lookup.route, m.item.n);
	if (result == RESULT_OK && m.found && !keep_item(row, m.item))
		result = RESULT_OVERLOADED;
	if (result == RESULT_OK)
		row->table->units.table += capacity_read_halves(m.item_bytes, row->table->consistent);
	op_batch_row_done(row, result, op_batch_text(row, result, readable ? m.text : BYTES_NONE, BYTES_NONE));
}

static void send_gets(struct op_batch *b)
{
	struct call_request call = { .type = MSG_get, .encode = encode_row_get, .done = on_row_read };

	for (struct op_batch_row *row = b->row; row < b->row + b->nrows; row++) {
		call.kind = call_is_consistent(b->q->r, row->table->consistent) ? CALL_READ_LEADER : CALL_READ_ANY;
		if (row->result == RESULT_OK)
			op_batch_call_row(row, call);
	}
}

static void read_all(struct api_req *q)
{
	op_batch_call(q->own, send_gets, answer);
}

static void on_routed(struct op_batch *b)
{
	size_t expected = 0;

	for (const struct op_batch_table *t = b->table; t < b->table + b->ntables; t++) {
		if (!api_key_scalars(t->lookup.route, buf_view(&t->program), EXPR_KIND_PROJECTION, &b->why)) {
			api_fail(b->q, RESULT_INVALID, buf_view(&b->why));
			return;
		}
		expected += t->rows * budget_item_bytes(t->lookup.route);
	}
	budget_enter(b->q, expected, read_all);
}

void op_batch_get(struct api_req *q)
{
	struct op_batch *b = q->own;
	bool ok = check_unmixed(b, &b->why);

	for (size_t i = 0; ok && i < b->ntables; i++)
		ok = op_batch_get_compile(&b->table[i], &b->why);
	if (ok && check_distinct(b, &b->why))
		op_batch_route(b, on_routed);
	else
		api_fail(q, RESULT_INVALID, buf_view(&b->why));
}
