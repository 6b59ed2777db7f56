/* KeyConditionExpression: the grammar is that of conditions, but only ranges within one partition are allowed. */
#include <string.h>

#include "base/mem.h"
#include "expr/expr_compile.h"
#include "expr/expr_lex.h"
#include "expr/expr_text.h"

/* One test of the expression, as attribute, operator and values. */
struct test {
	const struct expr_node *path;
	enum expr_op op;
	const struct expr_node *lo, *hi;
	bool taken;
};

struct tests {
	const struct expr_ast *a;
	struct buf *err;
	struct test test[2 * KEY_PARTS_MAX];
	size_t n;
	size_t dropped; /* tests for which there was no room: more than any key has */
};

static bool operator(struct tests *t, const struct expr_node *n, enum expr_op *op)
{
	static const enum expr_op compare[] = { EXPR_OP_EQ, 0, EXPR_OP_LT, EXPR_OP_LE, EXPR_OP_GT, EXPR_OP_GE };

	*op = 0;
	if (n->kind == EXPR_N_COMPARE)
		*op = compare[n->op - EXPR_T_EQ];
	else if (n->kind == EXPR_N_BETWEEN)
		*op = EXPR_OP_BETWEEN;
	else if (n->kind == EXPR_N_FUNCTION && bytes_is(n->text, "begins_with"))
		*op = EXPR_OP_BEGINS;
	if (*op != 0)
		return true;
	buf_str(t->err, "Invalid operator used in KeyConditionExpression: ");
	for (size_t i = 0; i < n->text.n; i++) {
		bool upper = n->kind != EXPR_N_FUNCTION && n->text.p[i] >= 'a' && n->text.p[i] <= 'z';

		buf_u8(t->err, (uint8_t)(upper ? n->text.p[i] - 'a' + 'A' : n->text.p[i]));
	}
	return false;
}

static enum expr_op mirrored(enum expr_op op)
{
	switch (op) {
	case EXPR_OP_LT:
		return EXPR_OP_GT;
	case EXPR_OP_LE:
		return EXPR_OP_GE;
	case EXPR_OP_GT:
		return EXPR_OP_LT;
	case EXPR_OP_GE:
		return EXPR_OP_LE;
	default:
		return op;
	}
}

/* Find which child of the test is the attribute, and set its number. */
static bool attribute(struct tests *t, const struct expr_node *n, size_t *at)
{
	const struct expr_node *found = NULL;
	uint16_t kid = n->first;

	for (size_t i = 0; i < n->kids; i++, kid = t->a->nodes[kid].next) {
		const struct expr_node *k = &t->a->nodes[kid];

		if (k->kind == EXPR_N_FUNCTION)
			return expr_text_fail(t->err, "KeyConditionExpressions cannot contain nested operations",
			                      BYTES_NONE);
		if (k->kind != EXPR_N_PATH)
			continue;
		if (found != NULL)
			return expr_text_fail(
				t->err,
				"Invalid condition in KeyConditionExpression: Multiple attribute names used in one "
				"condition",
				BYTES_NONE);
		if (k->steps > 1)
			return expr_text_fail(t->err,
			                      "KeyConditionExpressions cannot have conditions on nested attributes",
			                      BYTES_NONE);
		found = k;
		*at = i;
	}
	if (found == NULL)
		return expr_text_fail(t->err, "Invalid condition in KeyConditionExpression: No key attribute specified",
		                      BYTES_NONE);
	if (n->kind == EXPR_N_COMPARE || *at == 0)
		return true;
	expr_text_fail(t->err, "Invalid condition in KeyConditionExpression: ",
	               n->kind == EXPR_N_BETWEEN ? BYTES_LIT("BETWEEN") : n->text);
	return expr_text_fail(t->err, " operator must have the key attribute as its first operand", BYTES_NONE);
}

static bool collect(struct tests *t, const struct expr_node *n)
{
	struct test test = { 0 };
	size_t at = 0;

	if (n->kind == EXPR_N_AND)
		return collect(t, &t->a->nodes[n->first]) && collect(t, &t->a->nodes[n->last]);
	if (!operator(t, n, &test.op) || !attribute(t, n, &at))
		return false;
	if (at == 1)
		test.op = mirrored(test.op);
	test.path = &t->a->nodes[at == 0 ? n->first : n->last];
	test.lo = &t->a->nodes[at == 0 ? t->a->nodes[n->first].next : n->first];
	if (test.op == EXPR_OP_BETWEEN)
		test.hi = &t->a->nodes[n->last];
	for (size_t i = 0; i < t->n; i++)
		if (bytes_eq(t->a->steps[t->test[i].path->step].name, t->a->steps[test.path->step].name))
			return expr_text_fail(t->err, "KeyConditionExpressions must only contain one condition per key",
			                      BYTES_NONE);
	if (t->n == ARRAY_LEN(t->test))
		t->dropped++;
	else
		t->test[t->n++] = test;
	return true;
}

static struct test *test_of(struct tests *t, struct bytes name)
{
	for (size_t i = 0; i < t->n; i++)
		if (bytes_eq(t->a->steps[t->test[i].path->step].name, name))
			return &t->test[i];
	return NULL;
}

static bool value_ok(const struct tests *t, const struct key_part *part, bool sort, const struct expr_node *n)
{
	struct value v = item_value(n->to);

	if (v.tag != part->tag)
		return expr_text_fail(
			t->err,
			"One or more parameter values were invalid: Condition parameter type does not match schema "
			"type",
			BYTES_NONE);
	if (v.body.n > (sort ? KEY_SORT_BYTES_MAX : KEY_PARTITION_BYTES_MAX))
		return expr_text_fail(t->err, key_too_large(sort), BYTES_NONE);
	if (v.body.n > 0)
		return true;
	buf_fmt(t->err,
	        "One or more parameter values are not valid. The AttributeValue for a key attribute cannot contain an "
	        "empty %s value. Key: ",
	        v.tag == ITEM_S ? "string" : "binary");
	return expr_text_fail(t->err, "", part->name);
}

static bool hash_parts(struct tests *t, const struct key_schema *schema, struct expr_key_condition *out)
{
	for (size_t i = 0; i < schema->hash_n; i++) {
		struct test *test = test_of(t, schema->part[i].name);

		if (test == NULL)
			return expr_text_fail(t->err,
			                      "Query condition missed key schema element: ", schema->part[i].name);
		if (test->op != EXPR_OP_EQ)
			return expr_text_fail(t->err, "Query key condition not supported", BYTES_NONE);
		if (!value_ok(t, &schema->part[i], false, test->lo))
			return false;
		test->taken = true;
		out->hash[i] = test->lo->to;
	}
	return true;
}

/* Conditions on sort parts must begin with the first part, leave out none, and be = for all but the last. */
static bool range_parts(struct tests *t, const struct key_schema *schema, struct expr_key_condition *out)
{
	const struct key_part *open = NULL; /* the first one without = */

	for (size_t i = schema->hash_n; i < schema->n; i++) {
		struct test *test = test_of(t, schema->part[i].name);

		if (test == NULL) {
			open = open != NULL ? open : &schema->part[i];
			continue;
		}
		if (open != NULL) {
			expr_text_fail(t->err, "RANGE key attributes ", open->name);
			return expr_text_fail(
				t->err,
				" must have equality conditions specified in the query because a condition is "
				"present on "
				"key attribute ",
				schema->part[i].name);
		}
		if (!value_ok(t, &schema->part[i], true, test->lo) ||
		    (test->hi != NULL && !value_ok(t, &schema->part[i], true, test->hi)))
			return false;
		test->taken = true;
		out->range[out->range_n].op = test->op;
		out->range[out->range_n].lo = test->lo->to;
		out->range[out->range_n++].hi = test->hi != NULL ? test->hi->to : BYTES_NONE;
		open = test->op != EXPR_OP_EQ ? &schema->part[i] : NULL;
	}
	return true;
}

static bool match(struct tests *t, const struct key_schema *schema, struct expr_key_condition *out)
{
	*out = (struct expr_key_condition){ 0 };
	if (t->n > schema->n) {
		buf_fmt(t->err,
		        "The number of query conditions (%zu) exceeds the number of key attributes defined in the "
		        "schema (%zu)",
		        t->n + t->dropped, (size_t)schema->n);
		return false;
	}
	if (!hash_parts(t, schema, out) || !range_parts(t, schema, out))
		return false;
	for (size_t i = 0; i < t->n; i++) {
		if (t->test[i].taken)
			continue;
		/*
		 * The condition is on an attribute outside the key.  The service's message names the part of the key
		 * that lacks a condition.
		 */
		if (out->range_n == 0 && schema->n > schema->hash_n)
			return expr_text_fail(t->err, "Query condition missed key schema element: ",
			                      schema->part[schema->hash_n].name);
		return expr_text_fail(t->err, "Query key condition not supported", BYTES_NONE);
	}
	return true;
}

bool expr_compile_range(const struct expr_ast *a, const struct key_schema *schema, struct expr_key_condition *out,
                        struct buf *err)
{
	struct tests t = { .a = a, .err = err };

	return collect(&t, &a->nodes[a->root]) && (schema == NULL || match(&t, schema, out));
}

bool expr_compile_key_condition(struct bytes text, struct expr_subst *s, const struct key_schema *schema,
                                struct expr_key_condition *out, struct buf *err)
{
	struct expr_ast a;
	struct tests t = { .a = &a, .err = err };
	size_t before = err->n;
	bool ok = expr_compile_parse(text, s, "KeyConditionExpression", &a, err);

	/*
	 * Messages about the expression itself begin with "Invalid KeyConditionExpression: "; messages about the key do
	 * not.
	 */
	if (ok) {
		buf_str(err, "Invalid KeyConditionExpression: ");
		ok = collect(&t, &a.nodes[a.root]);
	}
	if (ok) {
		err->n = before;
		ok = schema == NULL || match(&t, schema, out);
	}
	expr_ast_fini(&a);
	return ok;
}
