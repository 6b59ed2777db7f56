/* BatchExecuteStatement: statements about different items, all at once.  Each has its own answer or error. */
#include "api/api_answer.h"
#include "op/partiql/op_partiql.h"

#include "op/item/op_batch.h"

#define NO_ROOM "The item does not fit into the answer of this batch; send the statement again"

const uint16_t op_partiql_batch_members[] = { API_STATEMENTS | API_REQUIRED, API_RETURN_CONSUMED_CAPACITY,
	                                      API_NO_MEMBER };

/* BatchStatementErrorCodeEnum */
static const char *code_of(const struct op_partiql_run *r)
{
	bool on_demand = r->table != NULL && r->table->table.billing == TABLE_PAY_PER_REQUEST;

	switch (r->result) {
	case RESULT_CONDITION_FAILED:
		return "ConditionalCheckFailed";
	case RESULT_DUPLICATE_ITEM:
		return "DuplicateItem";
	case RESULT_INVALID:
		return "ValidationError";
	case RESULT_NO_TABLE:
		return "ResourceNotFound";
	case RESULT_CONFLICT:
		return "TransactionConflict";
	case RESULT_COLLECTION_FULL:
		return "ItemCollectionSizeLimitExceeded";
	case RESULT_THROTTLED:
		return on_demand ? "ThrottlingError" : "ProvisionedThroughputExceeded";
	case RESULT_ACCESS_DENIED:
		return "AccessDenied";
	default:
		return "InternalServerError";
	}
}

/* Leaves the object open. */
static void begin_error(struct json_write *w, const char *code, struct bytes message)
{
	json_put_object(w, "Error");
	json_put_str(w, "Code", code);
	json_put_string(w, "Message", message);
}

static struct bytes message_of(const struct op_partiql_run *r)
{
	const char *message = result_info(r->result)->message;

	if (r->text.n > 0 && bytes_utf8(buf_view(&r->text)))
		return buf_view(&r->text);
	return bytes_str(message != NULL ? message : "");
}

/*
 * A SELECT fails if its item does not fit.  A write keeps its outcome, because the client must not repeat it, and only
 * omits the item.
 */
static void write_response(struct json_write *w, const struct op_partiql_run *r, bool room)
{
	struct cur c = cur_of(buf_view(&r->items));
	bool failed = r->result != RESULT_OK, lost = !failed && !room && r->items.n > 0 && r->s.kind == PARTIQL_SELECT;

	json_write_object(w);
	if (failed || lost)
		begin_error(w, lost ? "RequestLimitExceeded" : code_of(r), lost ? BYTES_LIT(NO_ROOM) : message_of(r));
	if (room && r->items.n > 0) {
		json_write_name(w, "Item");
		djson_write_item(w, cur_lenbytes(&c));
	}
	if (failed || lost)
		json_write_object_end(w);
	if (r->table != NULL && r->result != RESULT_INVALID)
		json_put_string(w, "TableName", r->table_name);
	json_write_object_end(w);
}

/* As JSON an item may have nine times its size, so only writing it tells whether it fits. */
static void add_response(struct json_write *w, const struct op_partiql_run *r)
{
	struct json_write before = *w;
	size_t n = w->b->n;

	write_response(w, r, true);
	if (!w->b->over && w->b->n <= OP_BATCH_ANSWER_BYTES_MAX)
		return;
	*w = before;
	w->b->n = n;
	w->b->over = false;
	write_response(w, r, false);
}

static bool same_table(const struct op_partiql_run *a, const struct op_partiql_run *b)
{
	return a->table != NULL && b->table != NULL && a->table->table.id == b->table->table.id;
}

/*
 * Write the entry of first's table, unless an earlier statement has done so.  first has succeeded.  Writes that failed
 * their conditions count, too.
 */
static void write_consumed(struct json_write *w, const struct op_partiql *all, const struct op_partiql_run *first)
{
	const struct index_set *indexes = &first->table->indexes;
	struct api_units sum = { 0 };

	for (const struct op_partiql_run *r = all->run; r < first; r++)
		if (r->result == RESULT_OK && same_table(r, first))
			return;
	for (const struct op_partiql_run *r = all->run; r < all->run + all->n; r++)
		if (same_table(r, first))
			op_partiql_add_units(&sum, indexes, &r->units, &r->table->indexes);
	api_consumed_value(w, all->q, first->table_name, indexes, &sum, NULL);
	api_units_fini(&sum);
}

static void on_batch_executed(struct op_partiql *all)
{
	struct api_req *q = all->q;
	struct json_write *w = api_begin(q);

	json_put_array(w, "Responses");
	for (size_t i = 0; i < all->n; i++)
		add_response(w, &all->run[i]);
	json_write_array_end(w);
	if (api_wants_capacity(q)) {
		json_put_array(w, "ConsumedCapacity");
		for (const struct op_partiql_run *r = all->run; r < all->run + all->n; r++)
			if (r->result == RESULT_OK)
				write_consumed(w, all, r);
		json_write_array_end(w);
	}
	api_end(q);
}

/* Do two statements that are about to run name one item? */
static bool has_duplicates(const struct op_partiql *all)
{
	struct buf key[OP_PARTIQL_BATCH_MAX] = { { 0 } };
	bool twice = false;

	for (size_t i = 0; i < all->n; i++) {
		const struct op_partiql_run *r = &all->run[i];
		size_t part;

		if (r->result != RESULT_OK ||
		    key_of_item(&key[i], all->q->r->hasher, &r->table->table.key, op_partiql_row(r), &part) != KEY_OK)
			continue;
		for (size_t j = 0; j < i; j++)
			twice |= same_table(r, &all->run[j]) && bytes_eq(buf_view(&key[i]), buf_view(&key[j]));
	}
	for (size_t i = 0; i < all->n; i++)
		buf_fini(&key[i]);
	return twice;
}

static void on_batch_prepared(struct op_partiql *all)
{
	if (has_duplicates(all))
		api_refuse(all->q, RESULT_INVALID, "Provided list of item keys contains duplicates");
	else
		op_partiql_start(all, on_batch_executed);
}

/* Statements that cannot be parsed count as neither reads nor writes. */
static bool mixes_reads_and_writes(const struct op_partiql *all)
{
	bool some[2] = { false, false };

	for (size_t i = 0; i < all->n; i++) {
		struct buf err = { 0 };
		struct partiql s;

		if (op_partiql_parse(&s, &all->given[i], &err))
			some[s.kind == PARTIQL_SELECT] = true;
		partiql_fini(&s);
		buf_fini(&err);
	}
	return some[0] && some[1];
}

void op_partiql_batch(struct api_req *q)
{
	struct op_partiql *all = q->own;

	if (mixes_reads_and_writes(all)) {
		/* unconfirmed */
		api_refuse(q, RESULT_INVALID, "A batch must consist of either read statements or write statements");
		return;
	}
	op_partiql_runs(all);
	for (size_t i = 0; i < all->n; i++)
		all->run[i].single = true;
	op_partiql_prepare(all, on_batch_prepared);
}
