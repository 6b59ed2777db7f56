/* Keys and attributes are taken from what the operation will execute: its items, and its compiled expressions. */
#include "auth/actions/actions.h"

#include "api/api_expr.h"
#include "expr/expr_search.h"
#include "auth/gate_values.h"
#include "op/item/op_batch.h"
#include "op/tx/op_tx.h"

static struct bytes select_of(bool projected)
{
	return projected ? BYTES_LIT("SPECIFIC_ATTRIBUTES") : BYTES_LIT("ALL_ATTRIBUTES");
}

void actions_write(struct api_req *q, struct gate_need n, bool returns_on_failure)
{
	gate_need(q, &n);
	if (!returns_on_failure || bytes_is(n.returns, "ALL_OLD"))
		return;
	n.returns = BYTES_LIT("ALL_OLD");
	gate_need(q, &n);
}

/* --- one item, Query, Scan ---------------------------------------------------------------------------------------- */

/* Compile q->key_condition.  False if the values are undetermined. */
static bool compile_query(struct gate_values *v, struct key_schema *schema)
{
	struct api_req *q = v->q;
	bool given = q->m[API_KEY_CONDITION_EXPRESSION].given || q->m[API_KEY_CONDITIONS].given;

	if (given && gate_values_schema(v, schema) && api_expr_try(q, schema))
		return true;
	gate_values_undetermined(v);
	return false;
}

static void add_attributes(struct gate_values *v)
{
	static const enum expr_kind kinds[API_PROGS] = { [API_PROG_CONDITION] = EXPR_KIND_CONDITION,
		                                         [API_PROG_FILTER] = EXPR_KIND_CONDITION,
		                                         [API_PROG_PROJECTION] = EXPR_KIND_PROJECTION,
		                                         [API_PROG_UPDATE] = EXPR_KIND_UPDATE };
	struct api_req *q = v->q;
	struct key_schema schema;

	if (q->op->kind == API_OP_QUERY) {
		if (!compile_query(v, &schema))
			return;
		for (size_t i = 0; i < schema.hash_n + q->key_condition.range_n; i++)
			gate_values_add(v, schema.part[i].name);
	} else if (!api_expr_try(q, NULL)) {
		gate_values_undetermined(v);
		return;
	}
	gate_values_add_names(v, q->m[API_ITEM].s);
	gate_values_add_names(v, q->m[API_KEY].s);
	gate_values_add_names(v, q->m[API_EXCLUSIVE_START_KEY].s);
	for (size_t i = 0; i < API_PROGS; i++)
		gate_values_add_program(v, q->prog[i], kinds[i]);
}

static void item_values(struct gate_values *v, enum iam_key key, void *arg)
{
	struct api_req *q = arg;
	struct key_schema schema;

	if (key == IAM_KEY_ATTRIBUTES)
		add_attributes(v);
	if (!gate_values_is_key(key) || q->op->kind == API_OP_SCAN)
		return;
	if (q->op->kind != API_OP_QUERY)
		gate_values_add_key(v, key, q->m[q->op->kind == API_OP_PUT ? API_ITEM : API_KEY].s);
	else if (compile_query(v, &schema))
		gate_values_add_range(v, key, &schema, &q->key_condition);
}

static struct bytes select_of_request(const struct api_req *q)
{
	bool projected = q->m[API_PROJECTION_EXPRESSION].given || q->m[API_ATTRIBUTES_TO_GET].given;

	if (q->m[API_SELECT].given)
		return q->m[API_SELECT].s;
	return q->m[API_INDEX_NAME].given && !projected ? BYTES_LIT("ALL_PROJECTED_ATTRIBUTES") : select_of(projected);
}

void actions_item(struct api_req *q)
{
	enum api_op_kind kind = q->op->kind;
	struct gate_need n = { .action = api_action(q),
		               .table = q->m[API_TABLE_NAME].s,
		               .kind = q->m[API_INDEX_NAME].given ? "index" : NULL,
		               .id = q->m[API_INDEX_NAME].s,
		               .values = item_values,
		               .arg = q };

	if (kind == API_OP_GET || kind == API_OP_QUERY || kind == API_OP_SCAN) {
		n.select = select_of_request(q);
		gate_need(q, &n);
	} else {
		n.returns = q->m[API_RETURN_VALUES].given ? q->m[API_RETURN_VALUES].s : BYTES_LIT("NONE");
		actions_write(q, n, api_is(q, API_RETURN_VALUES_ON_FAILURE, "ALL_OLD"));
	}
	gate_judge_cached(q);
}

/* --- SearchVectors ------------------------------------------------------------------------------------------------ */

/*
 * Scores tell of the vectors, so that attribute counts as read.  An index without a HASH attribute returns items of all
 * partition keys.  An absent LeadingKeys would satisfy ForAllValues, so it is undetermined there.
 */
static void search_values(struct gate_values *v, enum iam_key key, void *arg)
{
	struct api_req *q = arg;
	const struct index *x = v->table != NULL ? index_set_find(&v->table->indexes, v->need->id) : NULL;
	struct expr_search condition;
	struct buf err = { 0 };

	if (key != IAM_KEY_ATTRIBUTES && !gate_values_is_key(key))
		return;
	if (x == NULL || x->dimensions == 0 || !api_expr_try(q, NULL)) {
		gate_values_undetermined(v);
	} else if (key == IAM_KEY_ATTRIBUTES) {
		gate_values_add(v, x->vector);
		add_attributes(v);
	} else if (x->own > 0 && expr_search_match(q->m[API_SEARCH_CONDITION].s, &q->subst, x, &condition, &err)) {
		gate_values_add_range(v, key, &x->key, &condition.key);
	} else {
		gate_values_undetermined(v);
	}
	buf_fini(&err);
}

void actions_search(struct api_req *q)
{
	gate_need(q, &(struct gate_need){ .action = api_action(q),
	                                  .table = q->m[API_TABLE_NAME].s,
	                                  .kind = "index",
	                                  .id = q->m[API_INDEX_NAME].s,
	                                  .select = select_of_request(q),
	                                  .values = search_values,
	                                  .arg = q });
	gate_judge_cached(q);
}

/* --- batches ------------------------------------------------------------------------------------------------------ */

static void add_batch_projection(struct gate_values *v, struct op_batch_table *t)
{
	struct buf err = { 0 };

	if (op_batch_get_compile(t, &err))
		gate_values_add_program(v, buf_view(&t->program), EXPR_KIND_PROJECTION);
	else
		gate_values_undetermined(v);
	buf_fini(&err);
}

static void batch_values(struct gate_values *v, enum iam_key key, void *arg)
{
	struct op_batch_table *t = arg;
	const struct op_batch *b = t->batch;

	for (const struct op_batch_row *row = b->row; row < b->row + b->nrows; row++) {
		if (row->table == t && key == IAM_KEY_ATTRIBUTES)
			gate_values_add_names(v, op_batch_item(row));
		else if (row->table == t && gate_values_is_key(key))
			gate_values_add_key(v, key, op_batch_item(row));
	}
	if (key == IAM_KEY_ATTRIBUTES)
		add_batch_projection(v, t);
}

void actions_batch(struct api_req *q)
{
	struct op_batch *b = q->own;

	for (struct op_batch_table *t = b->table; t < b->table + b->ntables; t++) {
		struct gate_need n = { .action = api_action(q), .table = t->name, .values = batch_values, .arg = t };

		if (q->op->kind == API_OP_GETS)
			n.select = select_of(t->projection_given || t->attributes_n > 0);
		gate_need(q, &n);
	}
	gate_judge_cached(q);
}

/* --- transactions ------------------------------------------------------------------------------------------------- */

static void tx_values(struct gate_values *v, enum iam_key key, void *arg)
{
	const struct op_tx_item *i = arg;
	struct bytes row = op_tx_row(v->q->own, i);

	if (gate_values_is_key(key))
		gate_values_add_key(v, key, row);
	if (key != IAM_KEY_ATTRIBUTES)
		return;
	gate_values_add_names(v, row);
	gate_values_add_program(v, buf_view(&i->program), i->update.given ? EXPR_KIND_UPDATE : EXPR_KIND_PROJECTION);
	gate_values_add_program(v, buf_view(&i->condition_program), EXPR_KIND_CONDITION);
}

void actions_tx(struct api_req *q)
{
	static const enum iam_action actions[] = {
		[OP_TX_GET] = IAM_GET_ITEM,
		[MSG_OP_PUT] = IAM_PUT_ITEM,
		[MSG_OP_UPDATE] = IAM_UPDATE_ITEM,
		[MSG_OP_DELETE] = IAM_DELETE_ITEM,
		[MSG_OP_CHECK] = IAM_CONDITION_CHECK_ITEM,
	};
	struct op_tx *tx = q->own;

	for (struct op_tx_item *i = tx->item; i < tx->item + tx->nitems; i++) {
		struct gate_need n = { .action = actions[i->kind],
			               .table = i->table_name,
			               .enclosing = bytes_str(q->op->name),
			               .values = tx_values,
			               .arg = i };

		if (i->kind == OP_TX_GET)
			n.select = select_of(i->projection.given);
		else
			n.returns = i->return_item ? BYTES_LIT("ALL_OLD") : BYTES_LIT("NONE");
		gate_need(q, &n);
	}
	gate_judge_cached(q);
}
