#include "api/api_answer.h"
#include "api/api_key.h"
#include "op/item/op_batch.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "inject/inject.h"
#include "op/item/op_batch_read.h"
#include "proto/msg.h"
#include "throttle/throttle.h"

/* --- lifetime ----------------------------------------------------------------------------------------------------- */

static void batch_free(void *own)
{
	struct op_batch *b = own;

	for (size_t i = 0; i < b->ntables; i++) {
		struct op_batch_table *t = &b->table[i];

		op_lookup_fini(&t->lookup);
		api_units_fini(&t->units);
		expr_subst_fini(&t->names);
		free(t->attributes);
		buf_fini(&t->program);
	}
	for (size_t i = 0; i < b->nrows; i++)
		free((void *)b->row[i].got.p);
	b->q->r->held_bytes -= b->held_bytes;
	free(b->table);
	buf_fini(&b->items);
	buf_fini(&b->keys);
	buf_fini(&b->why);
	free(b);
}

enum djson_result op_batch_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e)
{
	struct op_batch *b;

	(void)m;
	if (q->own_free != NULL) /* RequestItems occurs twice; the JSON reader will report that */
		q->own_free(q->own);
	b = mem_new(sizeof *b);
	b->table = mem_new(OP_BATCH_TABLES_MAX * sizeof *b->table);
	b->q = q;
	q->own = b;
	q->own_free = batch_free;
	return op_batch_read_tables(b, r, e);
}

struct bytes op_batch_item(const struct op_batch_row *row)
{
	return (struct bytes){ row->batch->items.p + row->item_at, row->item_n };
}

struct bytes op_batch_key(const struct op_batch_row *row)
{
	return (struct bytes){ row->batch->keys.p + row->key_at, row->key_n };
}

/* --- throughput --------------------------------------------------------------------------------------------------- */

/*
 * Set the result of the rows that faults on demand keep back.  DynamoDB never returns all rows as unprocessed: it
 * throttles the request instead.  So the last row is not offered to such a rule unless another one is processed.
 */
static void inject_faults(struct op_batch *b)
{
	const struct inject_rule *throttles = inject_hits(b->q, INJECT_THROTTLE);
	size_t left = b->nrows;

	for (struct op_batch_row *row = b->row; throttles != NULL && row < b->row + b->nrows; row++)
		if (inject_rule_names(throttles, row->table->name)) {
			row->result = RESULT_THROTTLED;
			left--;
		}
	for (struct op_batch_row *row = b->row; left > 1 && row < b->row + b->nrows; row++)
		if (row->result == RESULT_OK && inject_hits_table(b->q, INJECT_UNPROCESSED, row->table->name) != NULL) {
			row->result = RESULT_THROTTLED;
			left--;
		}
	for (struct op_batch_table *t = b->table; left > 0 && t < b->table + b->ntables; t++)
		if (!t->consistent)
			t->stale = inject_stale(b->q, t->name);
}

/* Rows beyond their table's throughput are returned as unprocessed. */
static void admit_row(struct op_batch_row *row, enum throttle_kind kind)
{
	const struct route_table *t = row->table->lookup.route;
	struct api_req *q = row->batch->q;
	struct bytes item = row->put ? op_batch_item(row) : BYTES_NONE;
	uint64_t halves = kind == THROTTLE_READ ? capacity_read_halves(0, row->table->consistent)
	                                        : capacity_write_halves(item.n > 0 ? item_size(item) : 0);
	const struct index *by;

	if (row->result == RESULT_THROTTLED)
		op_batch_row_done(row, RESULT_THROTTLED, throttle_injected_message(q, t, NULL, kind));
	if (row->result != RESULT_OK || !throttle_applies(q->r, t))
		return;
	if (throttle_try_pay(q->r, t, NULL, kind, item, halves, &by))
		row->table->paid += halves;
	else
		op_batch_row_done(row, RESULT_THROTTLED, throttle_message(q, t, by, kind));
}

static enum throttle_kind throttle_kind_of(const struct op_batch *b)
{
	return b->q->op->kind == API_OP_WRITES ? THROTTLE_WRITE : THROTTLE_READ;
}

static void settle_units(const struct op_batch *b)
{
	for (const struct op_batch_table *t = b->table; t < b->table + b->ntables; t++)
		throttle_settle(b->q, t->lookup.route, NULL, throttle_kind_of(b), &t->units, t->paid);
}

/* --- concurrent calls --------------------------------------------------------------------------------------------- */

/* The loop that starts the calls counts as pending, too, because answers may come while it runs. */
static void begin_phase(struct op_batch *b, void (*next)(struct op_batch *b))
{
	b->pending = 1;
	b->next = next;
}

static void count_down(struct op_batch *b)
{
	if (--b->pending == 0)
		b->next(b);
}

static bool is_permanent(enum result result)
{
	return result != RESULT_OK && result_info(result)->retry == RESULT_NOBODY;
}

struct bytes op_batch_text(const struct op_batch_row *row, enum result result, struct bytes text, struct bytes units)
{
	const struct route_table *t = row->table->lookup.route;
	struct api_req *q = row->batch->q;

	if (result != RESULT_THROTTLED)
		return text;
	return throttle_cap_message(q, t, throttle_exhausted_index(t, units), throttle_kind_of(row->batch));
}

void op_batch_row_done(struct op_batch_row *row, enum result result, struct bytes text)
{
	struct op_batch *b = row->batch;

	row->result = result;
	if (result != RESULT_OK && (b->failed == RESULT_OK || (is_permanent(result) && !is_permanent(b->failed)))) {
		b->failed = result;
		buf_set(&b->why, text);
	}
	count_down(b);
}

bool op_batch_unprocessed(const struct op_batch_row *row)
{
	return row->result != RESULT_OK && !is_permanent(row->result);
}

bool op_batch_succeeded(struct op_batch *b)
{
	bool some = false;

	settle_units(b);
	for (size_t i = 0; i < b->nrows; i++)
		some |= b->row[i].result == RESULT_OK;
	if (some && !is_permanent(b->failed))
		return true;
	api_fail(b->q, b->failed, buf_view(&b->why));
	return false;
}

void op_batch_call(struct op_batch *b, void (*send)(struct op_batch *b), void (*next)(struct op_batch *b))
{
	if (b->q->inject != NULL)
		inject_faults(b);
	begin_phase(b, next);
	for (size_t i = 0; i < b->nrows; i++) {
		b->pending++;
		admit_row(&b->row[i], throttle_kind_of(b));
	}
	send(b);
	count_down(b);
}

void op_batch_call_row(struct op_batch_row *row, struct call_request call)
{
	struct api_req *q = row->batch->q;

	call.key = op_batch_key(row);
	call.deadline_ms = q->deadline_ms;
	call.client = q->http;
	call.arg = row;
	call_start(q->r, row->table->lookup.route, &call);
}

/* --- tables and keys ---------------------------------------------------------------------------------------------- */

bool op_batch_is_duplicate(struct op_batch_row *row, struct bytes (*what)(const struct op_batch_row *row))
{
	row->hash = bytes_fnv(BYTES_FNV, what(row));
	for (const struct op_batch_row *other = row->batch->row; other < row; other++)
		if (other->hash == row->hash && other->table == row->table && bytes_eq(what(other), what(row)))
			return true;
	return false;
}

/* Check a put against the keys of the table's indexes.  False after refusing. */
static bool fits_indexes(struct op_batch *b, const struct op_batch_row *row)
{
	const struct index_set *s = &row->table->lookup.route->indexes;

	if (!row->put || s->n == 0 || index_check(s, op_batch_item(row), &b->why))
		return true;
	api_fail(b->q, RESULT_INVALID, buf_view(&b->why));
	return false;
}

/* The keys of all rows; false after refusing. */
static bool compute_keys(struct op_batch *b)
{
	struct api_req *q = b->q;

	for (size_t i = 0; i < b->nrows; i++) {
		struct op_batch_row *row = &b->row[i];
		const struct key_schema *s = &row->table->lookup.route->table.key;
		enum key_result result;
		size_t part;

		row->key_at = b->keys.n;
		result = (row->put ? key_of_item : key_of_exact)(&b->keys, q->r->hasher, s, op_batch_item(row), &part);
		if (result != KEY_OK) {
			/* In a batch an Item gets the messages for a Key.  PutItem has different ones. */
			bool unlike = result == KEY_MISSING || result == KEY_WRONG_TYPE;

			api_key_message(&b->why, s, result, part, op_batch_item(row), !row->put || unlike);
			api_fail(q, RESULT_INVALID, buf_view(&b->why));
			return false;
		}
		row->key_n = b->keys.n - row->key_at;
		if (!fits_indexes(b, row))
			return false;
		if (q->op->kind == API_OP_WRITES && op_batch_is_duplicate(row, op_batch_key)) {
			api_refuse(q, RESULT_INVALID, OP_BATCH_TWICE);
			return false;
		}
	}
	return true;
}

static void on_tables_found(struct op_batch *b)
{
	void (*next)(struct op_batch *b) = b->then;

	for (size_t i = 0; i < b->ntables; i++)
		if (b->table[i].lookup.result != RESULT_OK) {
			api_refuse(b->q, b->table[i].lookup.result, NULL);
			return;
		}
	if (!compute_keys(b))
		return;
	for (size_t i = 0; i < b->nrows; i++)
		op_lookup_refresh(&b->row[i].table->lookup, op_batch_key(&b->row[i]));
	next(b);
}

static void on_table_found(struct api_req *q)
{
	count_down(q->own);
}

void op_batch_route(struct op_batch *b, void (*next)(struct op_batch *b))
{
	b->then = next;
	begin_phase(b, on_tables_found);
	for (size_t i = 0; i < b->ntables; i++) {
		b->pending++;
		op_lookup_start(&b->table[i].lookup, b->q, b->table[i].name, on_table_found);
	}
	count_down(b);
}

/* --- answers ------------------------------------------------------------------------------------------------------ */

void op_batch_put_unprocessed(const struct op_batch *b, struct json_write *w, const char *name,
                              void (*open)(struct json_write *w),
                              void (*row)(struct json_write *w, const struct op_batch_row *row),
                              void (*close)(struct json_write *w, const struct op_batch_table *t))
{
	json_put_object(w, name);
	for (const struct op_batch_table *t = b->table; t < b->table + b->ntables; t++) {
		bool any = false;

		for (const struct op_batch_row *r = b->row; r < b->row + b->nrows; r++) {
			if (r->table != t || !op_batch_unprocessed(r))
				continue;
			if (!any) {
				json_write_key(w, t->given);
				open(w);
			}
			any = true;
			row(w, r);
		}
		if (any)
			close(w, t);
	}
	json_write_object_end(w);
}

void op_batch_consumed(const struct op_batch *b, struct json_write *w)
{
	if (!api_wants_capacity(b->q))
		return;
	json_put_array(w, "ConsumedCapacity");
	for (size_t i = 0; i < b->ntables; i++)
		api_consumed_value(w, b->q, b->table[i].name, &b->table[i].lookup.route->indexes, &b->table[i].units,
		                   NULL);
	json_write_array_end(w);
}
