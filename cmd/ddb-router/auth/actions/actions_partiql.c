/* Planning changes a syntax tree, so a statement is parsed anew for each key that a policy asks for. */
#include "auth/actions/actions.h"

#include "api/api_arn.h"
#include "auth/gate_values.h"
#include "op/partiql/op_partiql.h"

static void add_paths(struct gate_values *v, const struct expr_ast *a)
{
	for (size_t i = 1; i < a->nodes_n; i++)
		if (a->nodes[i].kind == EXPR_N_PATH)
			gate_values_add(v, a->steps[a->nodes[i].step].name);
}

static void add_statement_attributes(struct gate_values *v, const struct partiql *s)
{
	gate_values_add_names(v, s->item);
	add_paths(v, &s->where);
	add_paths(v, &s->what);
	for (size_t i = 0; i < s->order_n; i++)
		gate_values_add(v, s->order[i].name);
}

/* The partition keys that the plan reads, or whether it scans. */
static bool add_plan(struct gate_values *v, enum iam_key key, const struct partiql *s, struct buf *err)
{
	struct key_schema schema;
	struct partiql_plan plan;
	bool ok;

	if (!gate_values_schema(v, &schema))
		return false;
	ok = partiql_plan(s, &schema, &plan, err);
	if (ok && key == IAM_KEY_FULL_TABLE_SCAN)
		gate_values_add(v, plan.n == 0 ? BYTES_LIT("true") : BYTES_LIT("false"));
	for (size_t i = 0; ok && gate_values_is_key(key) && i < plan.n; i++)
		gate_values_add_range(v, key, &schema, &plan.read[i].range);
	partiql_plan_fini(&plan);
	return ok;
}

static bool add_written_key(struct gate_values *v, enum iam_key key, struct partiql *s, struct buf *err)
{
	struct key_schema schema;
	struct item_build b;
	bool ok;

	item_build_init(&b);
	ok = gate_values_schema(v, &schema) && partiql_key(s, &schema, &b, err);
	if (ok)
		gate_values_add_key(v, key, item_build_view(&b));
	item_build_fini(&b);
	return ok;
}

/* False if the values are undetermined. */
static bool add_values(struct gate_values *v, enum iam_key key, struct partiql *s, struct buf *err)
{
	bool of_key = gate_values_is_key(key);

	if (key == IAM_KEY_ATTRIBUTES)
		add_statement_attributes(v, s);
	else if (s->kind == PARTIQL_SELECT && (of_key || key == IAM_KEY_FULL_TABLE_SCAN))
		return add_plan(v, key, s, err);
	else if (s->kind == PARTIQL_EXISTS && key == IAM_KEY_FULL_TABLE_SCAN)
		gate_values_add(v, BYTES_LIT("false"));
	else if (s->kind == PARTIQL_INSERT && of_key)
		gate_values_add_key(v, key, s->item);
	else if (of_key)
		return add_written_key(v, key, s, err);
	return true;
}

static void statement_values(struct gate_values *v, enum iam_key key, void *given)
{
	struct buf err = { 0 };
	struct partiql s;

	if (!op_partiql_parse(&s, given, &err) || !add_values(v, key, &s, &err))
		gate_values_undetermined(v);
	partiql_fini(&s);
	buf_fini(&err);
}

/* An EXISTS that fails may return the whole item, whatever it selects. */
static struct bytes select_of_statement(const struct partiql *s, const struct op_partiql_given *given)
{
	if (s->what.actions_n > 0 && !(s->kind == PARTIQL_EXISTS && given->return_item))
		return BYTES_LIT("SPECIFIC_ATTRIBUTES");
	return s->index.p != NULL ? BYTES_LIT("ALL_PROJECTED_ATTRIBUTES") : BYTES_LIT("ALL_ATTRIBUTES");
}

static void need_statement(struct api_req *q, const struct partiql *s, struct op_partiql_given *given)
{
	static const enum iam_action actions[] = {
		[PARTIQL_SELECT] = IAM_PARTIQL_SELECT, [PARTIQL_EXISTS] = IAM_PARTIQL_SELECT,
		[PARTIQL_INSERT] = IAM_PARTIQL_INSERT, [PARTIQL_UPDATE] = IAM_PARTIQL_UPDATE,
		[PARTIQL_DELETE] = IAM_PARTIQL_DELETE,
	};
	bool in_tx = q->m[API_TRANSACT_STATEMENTS].given;
	struct gate_need n = { .action = actions[s->kind],
		               .table = api_table_name(s->table),
		               .kind = s->index.p != NULL ? "index" : NULL,
		               .id = s->index,
		               .enclosing = in_tx ? bytes_str(q->op->name) : BYTES_NONE,
		               .values = statement_values,
		               .arg = given,
		               .refusal = q->m[API_STATEMENTS].given ? &given->refusal : NULL };

	if (n.action == IAM_PARTIQL_SELECT)
		n.select = select_of_statement(s, given);
	if (s->kind != PARTIQL_SELECT)
		n.returns = bytes_str(s->returns != NULL            ? s->returns
		                      : in_tx && given->return_item ? "ALL_OLD"
		                                                    : "NONE");
	actions_write(q, n, s->kind != PARTIQL_SELECT && given->return_item);
}

/* A statement that cannot be parsed, or names another account's table, has no need: the operation will refuse it. */
void actions_partiql(struct api_req *q)
{
	struct op_partiql *all = q->own;
	struct buf err = { 0 };

	for (size_t i = 0; i < all->n; i++) {
		struct partiql s;

		if (op_partiql_parse(&s, &all->given[i], &err) &&
		    api_arn_table(s.table, q->op->name, api_arn_accepted(q), &err) == RESULT_OK)
			need_statement(q, &s, &all->given[i]);
		partiql_fini(&s);
		buf_clear(&err);
	}
	buf_fini(&err);
	gate_judge_cached(q);
}
