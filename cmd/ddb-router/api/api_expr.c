/* Expressions are checked in the order in which DynamoDB reports their errors. */
#include "api/api_answer.h"
#include "api/api_expr.h"
#include "api/api_key.h"
#include "api/api_words.h"
#include "api/legacy.h"
#include "base/mem.h"
#include "expr/expr_search.h"

/* In the order of compilation; a key condition has no program. */
/* clang-format off */
static const enum api_member texts[] = {
	API_PROJECTION_EXPRESSION, API_FILTER_EXPRESSION,    API_KEY_CONDITION_EXPRESSION,
	API_UPDATE_EXPRESSION,     API_CONDITION_EXPRESSION, API_SEARCH_CONDITION,
};
/* clang-format on */
#define TEXTS_N (ARRAY_LEN(texts))

/* In the order in which messages name them. */
/* clang-format off */
static const enum api_member legacy[] = {
	API_ATTRIBUTES_TO_GET, API_ATTRIBUTE_UPDATES,    API_EXPECTED,       API_QUERY_FILTER,
	API_SCAN_FILTER,       API_CONDITIONAL_OPERATOR, API_KEY_CONDITIONS,
};
/* clang-format on */
#define LEGACY_N (ARRAY_LEN(legacy))

/* Append "{A, B}": those of the members that the request has. */
static void list_given(const struct api_req *q, const enum api_member *m, size_t n, struct buf *out)
{
	unsigned shown = 0;

	for (size_t i = 0; i < n; i++) {
		if (!q->m[m[i]].given)
			continue;
		buf_str(out, shown++ > 0 ? ", " : "{");
		buf_str(out, api_member_name(m[i]));
	}
	buf_str(out, "}");
}

/* Append ": UpdateExpression and ConditionExpression are null", naming the expressions that the operation accepts. */
static void list_absent(const struct api_req *q, struct buf *out)
{
	unsigned shown = 0;

	for (size_t i = 0; i < TEXTS_N; i++) {
		enum api_member m = texts[i];

		if (!api_op_takes(q->op, m) || m == API_PROJECTION_EXPRESSION)
			continue;
		buf_str(out, shown++ > 0 ? " and " : ": ");
		buf_str(out, api_member_name(m));
	}
	buf_str(out, shown > 1 ? " are null" : " is null");
}

static unsigned count_given(const struct api_req *q, const enum api_member *m, size_t n)
{
	unsigned count = 0;

	for (size_t i = 0; i < n; i++)
		count += q->m[m[i]].given;
	return count;
}

/* KeyConditions may be used together with any expression except KeyConditionExpression. */
bool api_expr_unmixed(struct api_req *q)
{
	size_t n = q->m[API_KEY_CONDITION_EXPRESSION].given ? LEGACY_N : LEGACY_N - 1;
	unsigned new = count_given(q, texts, TEXTS_N);
	struct buf *err = &q->failed;

	buf_clear(err);
	if (new > 0 && count_given(q, legacy, n) > 0) {
		buf_str(err, "Can not use both expression and non-expression parameters in the same request: "
		             "Non-expression parameters: ");
		list_given(q, legacy, n, err);
		buf_str(err, " Expression parameters: ");
		list_given(q, texts, TEXTS_N, err);
	} else if (new == 0 && q->m[API_EXPRESSION_NAMES].given) {
		buf_str(err, "ExpressionAttributeNames can only be specified when using expressions");
	} else if (q->m[API_EXPRESSION_VALUES].given && new == q->m[API_PROJECTION_EXPRESSION].given) {
		buf_str(err, "ExpressionAttributeValues can only be specified when using expressions");
		if (!api_words_counted(q))
			list_absent(q, err);
	}
	if (err->n == 0)
		return true;
	api_words_refuse(q, buf_view(err));
	return false;
}

static bool compile_expression(struct api_req *q, enum api_member m, const struct key_schema *schema, struct buf *err)
{
	struct expr_subst *s = &q->subst;
	bool query = api_op_takes(q->op, API_KEY_CONDITION_EXPRESSION) || q->m[API_KEY_CONDITION_EXPRESSION].given;
	struct bytes text = q->m[m].s;
	enum api_prog to = m == API_FILTER_EXPRESSION || m == API_SEARCH_CONDITION ? API_PROG_FILTER
	                   : m == API_UPDATE_EXPRESSION                            ? API_PROG_UPDATE
	                   : m == API_PROJECTION_EXPRESSION                        ? API_PROG_PROJECTION
	                                                                           : API_PROG_CONDITION;
	struct buf *prog = &q->progs[to];
	bool ok;

	if (m == API_KEY_CONDITION_EXPRESSION)
		return expr_compile_key_condition(text, s, schema, &q->key_condition, err);
	buf_clear(prog);
	if (m == API_PROJECTION_EXPRESSION)
		ok = expr_compile_projection(text, s, prog, err);
	else if (m == API_FILTER_EXPRESSION)
		ok = expr_compile_filter(text, s, query ? schema : NULL, prog, err);
	else if (m == API_UPDATE_EXPRESSION)
		ok = expr_compile_update(text, s, schema, prog, err);
	else if (m == API_SEARCH_CONDITION)
		ok = expr_search_compile(text, s, prog, err);
	else
		ok = expr_compile_condition(text, s, prog, err);
	q->prog[to] = buf_view(prog);
	return ok;
}

/* Compile the legacy parameters into the same programs as expressions. */
static bool compile_legacy(struct api_req *q, const struct key_schema *schema, struct buf *err)
{
	bool any = api_is(q, API_CONDITIONAL_OPERATOR, "OR");
	const struct key_schema *not_filtered = q->m[API_QUERY_FILTER].given ? schema : NULL;
	struct buf *condition = &q->progs[API_PROG_CONDITION], *filter = &q->progs[API_PROG_FILTER];
	struct buf *update = &q->progs[API_PROG_UPDATE];
	bool ok = legacy_check(q->legacy, q->m[API_CONDITIONAL_OPERATOR].given, err);

	if (ok && q->m[API_EXPECTED].given) {
		buf_clear(condition);
		ok = legacy_condition(q->legacy, LEGACY_EXPECTED, any, NULL, condition, err);
		q->prog[API_PROG_CONDITION] = buf_view(condition);
	}
	if (ok && q->m[API_ATTRIBUTE_UPDATES].given) {
		buf_clear(update);
		ok = legacy_update(q->legacy, schema, update, err);
		q->prog[API_PROG_UPDATE] = buf_view(update);
	}
	if (ok && q->m[API_KEY_CONDITIONS].given)
		ok = legacy_range(q->legacy, schema, &q->key_condition, err);
	if (ok && (q->m[API_QUERY_FILTER].given || q->m[API_SCAN_FILTER].given)) {
		buf_clear(filter);
		ok = legacy_condition(q->legacy, LEGACY_FILTER, any, not_filtered, filter, err);
		q->prog[API_PROG_FILTER] = buf_view(filter);
	}
	return ok;
}

static bool compile_names(struct api_req *q, struct buf *err)
{
	struct buf *prog = &q->progs[API_PROG_PROJECTION];
	const char *limit;

	buf_clear(prog);
	limit = expr_projection_of(q->names, q->names_n, prog);
	q->prog[API_PROG_PROJECTION] = buf_view(prog);
	if (limit != NULL)
		buf_fmt(err, "Invalid AttributesToGet: %s", limit);
	return limit == NULL;
}

static bool compile_all(struct api_req *q, const struct key_schema *schema, struct buf *err)
{
	struct expr_subst *s = &q->subst;
	bool ok = s->sealed || s->names_n + s->values_n == 0 || expr_subst_seal(s, err);

	for (size_t i = 0; ok && i < TEXTS_N; i++)
		if (q->m[texts[i]].given)
			ok = compile_expression(q, texts[i], schema, err);
	return ok && expr_unused(s, err) && compile_legacy(q, schema, err) &&
	       (!q->m[API_ATTRIBUTES_TO_GET].given || compile_names(q, err));
}

bool api_expr_try(struct api_req *q, const struct key_schema *schema)
{
	struct buf err = { 0 };
	bool ok = compile_all(q, schema, &err);

	buf_fini(&err);
	return ok;
}

/*
 * As in DynamoDB, errors are reported in this order: those that can be found without the table, a malformed Key, and
 * what the table's key schema forbids.
 */
bool api_compile(struct api_req *q, const struct key_schema *schema)
{
	struct buf *err = &q->failed;

	buf_clear(err);
	if (compile_all(q, schema, err))
		return true;
	if (schema != NULL)
		buf_clear(err);
	if (schema == NULL || !compile_all(q, NULL, err)) {
		api_words_refuse(q, buf_view(err));
		return false;
	}
	if (q->m[API_KEY].given && !api_key(q, q->m[API_KEY].s, true))
		return false;
	buf_clear(err);
	compile_all(q, schema, err);
	api_fail(q, RESULT_INVALID, buf_view(err));
	return false;
}
