/*
 * Builds the syntax trees that the parser would build for equivalent expressions.  The limits on an expression's length
 * do not apply.
 */
#include <assert.h>
#include <stdlib.h>

#include "api/legacy.h"
#include "base/mem.h"
#include "expr/expr_ast.h"
#include "expr/expr_code.h"
#include "expr/expr_compile.h"
#include "expr/expr_lex.h"

#define EMPTY_LIST BYTES_LIT("\x0a\x01\x00") /* the list, one byte of body, no elements */
static_assert(ITEM_L == 0x0a, "EMPTY_LIST");

struct builder {
	const struct legacy *l;
	const struct legacy_entry *entry;
	size_t n;
	struct expr_alias *alias; /* one for each entry's name, so that a program stores the name once */
	struct expr_ast a;
};

static void builder_init(struct builder *b, const struct legacy *l, enum legacy_map map)
{
	*b = (struct builder){ .l = l, .entry = l->map[map].entry, .n = l->map[map].n };
	b->alias = mem_new((b->n + 1) * sizeof *b->alias);
	for (size_t i = 0; i < b->n; i++)
		b->alias[i].rank = (uint32_t)i; /* correct only for sorted entries, but only updates need the rank */
	expr_ast_init(&b->a);
}

static void builder_fini(struct builder *b)
{
	free(b->alias);
	expr_ast_fini(&b->a);
}

static uint16_t path_node(struct builder *b, size_t i)
{
	uint16_t node = expr_ast_node(&b->a, EXPR_N_PATH, BYTES_NONE);

	b->a.nodes[node].step = expr_ast_step(&b->a,
	                                      (struct expr_step){ .name = b->entry[i].name, .alias = &b->alias[i] });
	b->a.nodes[node].steps = 1;
	return node;
}

static uint16_t value_node(struct builder *b, struct bytes raw)
{
	uint16_t node = expr_ast_node(&b->a, EXPR_N_VALUE, BYTES_NONE);

	b->a.nodes[node].to = raw;
	return node;
}

static uint16_t argument_node(struct builder *b, size_t i, size_t which)
{
	return value_node(b, legacy_value(b->l, &b->entry[i], which).raw);
}

/* A node with the children x and y; y 0: only x. */
static uint16_t parent_node(struct builder *b, enum expr_node_kind kind, const char *text, uint16_t x, uint16_t y)
{
	uint16_t node = expr_ast_node(&b->a, kind, bytes_str(text));

	b->a.nodes[node].condition = kind == EXPR_N_FUNCTION;
	expr_ast_child(&b->a, node, x);
	if (y != 0)
		expr_ast_child(&b->a, node, y);
	return node;
}

static uint16_t join(struct builder *b, enum expr_node_kind kind, uint16_t x, uint16_t y)
{
	return parent_node(b, kind, kind == EXPR_N_AND ? "AND" : "OR", x, y);
}

/* --- conditions --------------------------------------------------------------------------------------------------- */

static uint16_t compare(struct builder *b, size_t i, enum expr_token op)
{
	uint16_t left = path_node(b, i), node = parent_node(b, EXPR_N_COMPARE, "", left, argument_node(b, i, 0));

	b->a.nodes[node].op = (uint8_t)op;
	return node;
}

/* Values first..last of entry i. */
static uint16_t list_node(struct builder *b, enum expr_node_kind kind, size_t i, size_t first, size_t last)
{
	uint16_t left = path_node(b, i), kid[EXPR_IN_MAX], node;
	size_t n = last - first + 1;

	assert(n >= 1 && n <= EXPR_IN_MAX);
	for (size_t j = 0; j < n; j++)
		kid[j] = argument_node(b, i, first + j);
	node = parent_node(b, kind, kind == EXPR_N_IN ? "IN" : "BETWEEN", left, 0);
	for (size_t j = 0; j < n; j++)
		expr_ast_child(&b->a, node, kid[j]);
	return node;
}

/* IN of a program has at most EXPR_IN_MAX values.  The legacy IN has any number (unconfirmed). */
static uint16_t in_node(struct builder *b, size_t i)
{
	size_t n = b->entry[i].n;
	uint16_t node = 0;

	for (size_t first = 0; first < n; first += EXPR_IN_MAX) {
		size_t last = n - first > EXPR_IN_MAX ? first + EXPR_IN_MAX - 1 : n - 1;
		uint16_t part = list_node(b, EXPR_N_IN, i, first, last);

		node = node == 0 ? part : join(b, EXPR_N_OR, node, part);
	}
	return node;
}

static uint16_t function_node(struct builder *b, size_t i, const char *name)
{
	uint16_t left = path_node(b, i);

	return parent_node(b, EXPR_N_FUNCTION, name, left, b->entry[i].n > 0 ? argument_node(b, i, 0) : 0);
}

/*
 * A missing attribute does not satisfy NOT_CONTAINS, although it satisfies NE as in expressions.  ScyllaDB's
 * Alternator, which is tested against DynamoDB, does the same.
 */
static uint16_t not_contains(struct builder *b, size_t i)
{
	uint16_t left = path_node(b, i), exists = parent_node(b, EXPR_N_FUNCTION, "attribute_exists", left, 0);
	uint16_t contains = function_node(b, i, "contains");

	return join(b, EXPR_N_AND, exists, parent_node(b, EXPR_N_NOT, "NOT", contains, 0));
}

static uint16_t condition_node(struct builder *b, size_t i)
{
	static const enum expr_token tokens[] = {
		[LEGACY_EQ] = EXPR_T_EQ, [LEGACY_NE] = EXPR_T_NE, [LEGACY_LT] = EXPR_T_LT,
		[LEGACY_LE] = EXPR_T_LE, [LEGACY_GT] = EXPR_T_GT, [LEGACY_GE] = EXPR_T_GE,
	};
	const struct legacy_entry *e = &b->entry[i];

	switch (e->op) {
	case LEGACY_NO_OP: /* Exists, Value */
		return e->n > 0 ? compare(b, i, EXPR_T_EQ) : function_node(b, i, "attribute_not_exists");
	case LEGACY_BETWEEN:
		return list_node(b, EXPR_N_BETWEEN, i, 0, 1);
	case LEGACY_IN:
		return in_node(b, i);
	case LEGACY_NOT_NULL:
		return function_node(b, i, "attribute_exists");
	case LEGACY_NULL:
		return function_node(b, i, "attribute_not_exists");
	case LEGACY_CONTAINS:
		return function_node(b, i, "contains");
	case LEGACY_NOT_CONTAINS:
		return not_contains(b, i);
	case LEGACY_BEGINS_WITH:
		return function_node(b, i, "begins_with");
	default:
		return compare(b, i, tokens[e->op]);
	}
}

/* The tree is balanced, so that recursion over it stays shallow. */
static uint16_t balanced_tree(struct builder *b, enum expr_node_kind kind, size_t from, size_t to)
{
	size_t mid = from + (to - from) / 2;
	uint16_t left;

	if (to - from == 1)
		return condition_node(b, from);
	left = balanced_tree(b, kind, from, mid);
	return join(b, kind, left, balanced_tree(b, kind, mid, to));
}

bool legacy_condition(const struct legacy *l, enum legacy_map map, bool any, const struct key_schema *schema,
                      struct buf *prog, struct buf *err)
{
	struct expr_subst none = { 0 };
	struct builder b;
	bool ok;

	if (l->map[map].n == 0)
		return true;
	builder_init(&b, l, map);
	b.a.root = balanced_tree(&b, any ? EXPR_N_OR : EXPR_N_AND, 0, b.n);
	ok = expr_compile_without_key(&b.a, schema, "QueryFilter", err);
	if (ok)
		expr_code_condition(&b.a, &none, prog);
	builder_fini(&b);
	return ok;
}

/* --- updates ------------------------------------------------------------------------------------------------------ */

static int by_name(const void *x, const void *y)
{
	return bytes_cmp(((const struct legacy_entry *)x)->name, ((const struct legacy_entry *)y)->name);
}

/* SET name = list_append(if_not_exists(name, []), value) */
static uint16_t append_node(struct builder *b, size_t i)
{
	uint16_t old = path_node(b, i), empty = value_node(b, EMPTY_LIST);
	uint16_t list_or_empty = parent_node(b, EXPR_N_FUNCTION, "if_not_exists", old, empty);

	return parent_node(b, EXPR_N_FUNCTION, "list_append", list_or_empty, argument_node(b, i, 0));
}

static void add_action(struct builder *b, size_t i)
{
	const struct legacy_entry *e = &b->entry[i];
	uint16_t target = path_node(b, i);

	if (!e->value_given)
		expr_ast_action(&b->a, EXPR_A_REMOVE, target, 0);
	else if (e->action == LEGACY_PUT)
		expr_ast_action(&b->a, EXPR_A_SET, target, argument_node(b, i, 0));
	else if (e->action == LEGACY_DELETE)
		expr_ast_action(&b->a, EXPR_A_DELETE, target, argument_node(b, i, 0));
	else if (legacy_value(b->l, e, 0).tag == ITEM_L)
		expr_ast_action(&b->a, EXPR_A_SET, target, append_node(b, i));
	else
		expr_ast_action(&b->a, EXPR_A_ADD, target, argument_node(b, i, 0));
}

bool legacy_update(struct legacy *l, const struct key_schema *schema, struct buf *prog, struct buf *err)
{
	struct legacy_list *list = &l->map[LEGACY_UPDATES];
	struct expr_subst none = { 0 };
	struct builder b;
	bool ok;

	if (list->n == 0)
		return true;
	qsort(list->entry, list->n, sizeof *list->entry, by_name);
	builder_init(&b, l, LEGACY_UPDATES);
	for (size_t i = 0; i < b.n; i++)
		add_action(&b, i);
	ok = expr_compile_keeps_key(&b.a, schema, err);
	if (ok)
		expr_code_update(&b.a, &none, prog);
	builder_fini(&b);
	return ok;
}

/* --- KeyConditions ------------------------------------------------------------------------------------------------ */

static bool indexable(enum legacy_op op)
{
	return (op >= LEGACY_EQ && op <= LEGACY_BETWEEN && op != LEGACY_NE) || op == LEGACY_BEGINS_WITH;
}

/*
 * Refuse operators that are not allowed for keys, in the order of the key.  True if the partition key is missing: that
 * is reported first.
 */
static bool check_key_operators(const struct builder *b, const struct key_schema *schema, struct buf *err)
{
	for (size_t part = 0; part < schema->n; part++) {
		size_t i = 0;

		while (i < b->n && !bytes_eq(b->entry[i].name, schema->part[part].name))
			i++;
		if (i == b->n && part < schema->hash_n)
			return true;
		if (i == b->n || indexable(b->entry[i].op))
			continue;
		buf_str(err, "Attempted conditional constraint is not an indexable operation");
		return false;
	}
	return true;
}

/* A condition on an attribute that is not in the key is refused later, so any comparison will do for it. */
static uint16_t key_condition_node(struct builder *b, size_t i)
{
	uint16_t left, node;

	if (indexable(b->entry[i].op))
		return condition_node(b, i);
	left = path_node(b, i);
	node = parent_node(b, EXPR_N_COMPARE, "", left, value_node(b, EMPTY_LIST));
	b->a.nodes[node].op = EXPR_T_EQ;
	return node;
}

bool legacy_range(const struct legacy *l, const struct key_schema *schema, struct expr_key_condition *out,
                  struct buf *err)
{
	struct builder b;
	bool ok;

	if (l->map[LEGACY_KEYS].n == 0) {
		buf_str(err, "Conditions can be of length 1 or 2 only");
		return false;
	}
	if (schema == NULL)
		return true;
	builder_init(&b, l, LEGACY_KEYS);
	b.a.root = key_condition_node(&b, 0);
	for (size_t i = 1; i < b.n; i++) {
		uint16_t left = b.a.root;

		b.a.root = join(&b, EXPR_N_AND, left, key_condition_node(&b, i));
	}
	ok = check_key_operators(&b, schema, err) && expr_compile_range(&b.a, schema, out, err);
	builder_fini(&b);
	return ok;
}
