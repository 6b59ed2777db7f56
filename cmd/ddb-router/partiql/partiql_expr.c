/*
 * Parses conditions, paths and the right sides of SET, by precedence: OR, AND, NOT, comparisons, + and -.  Parentheses
 * may contain an operand or a condition; the parser knows which only after the closing one.
 */
#include "base/mem.h"
#include "base/text.h"
#include "expr/expr_lex.h"
#include "expr/expr_paths.h"
#include "partiql/partiql_impl.h"

/* The text alone makes fewer than two nodes a character.  Only IN with a list parameter makes more; see list_add. */
static_assert(2 * PARTIQL_TEXT_MAX + (EXPR_OPERATORS_MAX + 1) * EXPR_IN_MAX < EXPR_AST_NODES_MAX,
              "a statement fits in a tree");

static uint16_t parent_node(struct expr_ast *a, enum expr_node_kind kind, const char *text, uint16_t x, uint16_t y)
{
	uint16_t node = expr_ast_node(a, kind, bytes_str(text));

	a->nodes[node].condition = kind == EXPR_N_FUNCTION;
	if (kind != EXPR_N_FUNCTION)
		a->operators++;
	expr_ast_child(a, node, x);
	if (y != 0)
		expr_ast_child(a, node, y);
	return node;
}

static uint16_t negate(struct expr_ast *a, uint16_t node)
{
	return node != 0 ? parent_node(a, EXPR_N_NOT, "NOT", node, 0) : 0;
}

static uint16_t value_node(struct expr_ast *a, struct bytes raw)
{
	uint16_t node = expr_ast_node(a, EXPR_N_VALUE, BYTES_NONE);

	a->nodes[node].to = raw;
	return node;
}

static bool is_condition(const struct expr_ast *a, uint16_t node)
{
	const struct expr_node *n = &a->nodes[node];

	return n->kind == EXPR_N_FUNCTION
	               ? n->condition
	               : n->kind != EXPR_N_PATH && n->kind != EXPR_N_VALUE && n->kind != EXPR_N_ARITH;
}

/* --- paths -------------------------------------------------------------------------------------------------------- */

static bool parse_name(struct partiql_reader *r, const char *otherwise, struct bytes *out)
{
	if (!partiql_is_name(r))
		return otherwise != NULL ? partiql_malformed(r, otherwise) : partiql_no_term(r);
	*out = partiql_take(r);
	if (out->n == 0)
		partiql_invalid(r, NULL, ITEM_NAME_EMPTY);
	return true;
}

/* An index beyond INT32_MAX becomes UINT32_MAX, which expr_sem refuses. */
static uint32_t number_of(struct bytes digits)
{
	uint64_t v = 0;

	for (size_t i = 0; i < digits.n; i++)
		v = v > UINT32_MAX ? v : v * 10 + digits.p[i] - '0';
	return v <= INT32_MAX ? (uint32_t)v : UINT32_MAX;
}

static bool is_index(struct bytes number)
{
	return text_count_digits(number) == number.n;
}

/* Called after the [. */
static bool parse_list_index(struct partiql_reader *r, struct expr_step *step)
{
	struct partiql_lex *l = &r->lex;

	if (l->token != PARTIQL_T_NUMBER || !is_index(l->word))
		return partiql_malformed(r, "Invalid path component for simple path");
	*step = (struct expr_step){ .name = l->word, .index = number_of(l->word), .is_index = true };
	partiql_lex_next(l);
	return partiql_expect(r, PARTIQL_T_RBRACKET, "RIGHT_BRACKET");
}

uint16_t partiql_expr_path(struct partiql_reader *r, struct expr_ast *a)
{
	struct expr_step step = { 0 };
	uint16_t first, node, steps = 0;

	if (!parse_name(r, NULL, &step.name))
		return 0;
	first = expr_ast_step(a, step);
	for (steps = 1; r->lex.token == PARTIQL_T_DOT || r->lex.token == PARTIQL_T_LBRACKET; steps++) {
		bool dot = r->lex.token == PARTIQL_T_DOT;

		partiql_lex_next(&r->lex);
		step = (struct expr_step){ 0 };
		if (!(dot ? parse_name(r, "Invalid path dot component", &step.name) : parse_list_index(r, &step)))
			return 0;
		expr_ast_step(a, step);
	}
	node = expr_ast_node(a, EXPR_N_PATH, BYTES_NONE);
	a->nodes[node].step = first;
	a->nodes[node].steps = steps;
	return node;
}

/* --- functions ---------------------------------------------------------------------------------------------------- */

static uint16_t parse_logical(struct partiql_reader *r, struct expr_ast *a, bool by_or);
static uint16_t parse_term(struct partiql_reader *r, struct expr_ast *a);

/* The parser recurses for parentheses, functions and NOT.  Fails with a message if it is nested too deeply. */
static bool descend(struct partiql_reader *r)
{
	if (r->depth++ < PARTIQL_DEPTH_MAX)
		return true;
	buf_fmt(r->err,
	        "The statement has too many nesting levels; at most %d parentheses, functions and NOT may stand inside "
	        "one another",
	        PARTIQL_DEPTH_MAX);
	return false;
}

bool partiql_expr_calls(const struct partiql_reader *r)
{
	/* clang-format off */
	static const char *const keywords[] = {
		"avg", "bit_length", "char_length", "character_length", "coalesce", "count", "exists", "lower", "max",
		"min", "nullif", "octet_length", "size", "substring", "sum", "trim", "upper",
	};
	/* clang-format on */
	struct partiql_lex ahead = r->lex;
	bool name = ahead.token == PARTIQL_T_WORD;

	for (size_t i = 0; !name && ahead.token == PARTIQL_T_KEYWORD && i < ARRAY_LEN(keywords); i++)
		name = partiql_lex_is(&ahead, keywords[i]);
	if (name)
		partiql_lex_next(&ahead);
	return name && ahead.token == PARTIQL_T_LPAREN;
}

bool partiql_expr_skip_call(struct partiql_reader *r)
{
	size_t open = 0;

	do {
		partiql_lex_next(&r->lex);
		open += r->lex.token == PARTIQL_T_LPAREN;
		open -= r->lex.token == PARTIQL_T_RPAREN;
		r->used += r->lex.token == PARTIQL_T_PARAMETER;
	} while (open > 0 && r->lex.token != PARTIQL_T_END);
	return partiql_expect(r, PARTIQL_T_RPAREN, "RIGHT_PAREN");
}

/* The name by which expressions call the function; NULL if WHERE, or SET, does not have it. */
static const char *function_name(const struct partiql_lex *l, bool where)
{
	static const struct {
		const char *name;
		bool where;
	} functions[] = {
		{ "attribute_exists", true }, { "attribute_not_exists", true },
		{ "attribute_type", true },   { "begins_with", true },
		{ "contains", true },         { "size", true },
		{ "list_append", false },     { "set_add", false },
		{ "set_delete", false },
	};

	for (size_t i = 0; i < ARRAY_LEN(functions); i++)
		if (functions[i].where == where && partiql_lex_is(l, functions[i].name))
			return functions[i].name;
	return NULL;
}

/*
 * Called after the opening parenthesis.  The arguments are chained in `call`, because the function's own node must come
 * after theirs.
 */
static bool parse_arguments(struct partiql_reader *r, struct expr_ast *a, struct expr_node *call)
{
	while (!partiql_accept(r, PARTIQL_T_RPAREN)) {
		uint16_t node = parse_term(r, a);

		if (node == 0)
			return false;
		if (is_condition(a, node))
			/* unconfirmed */
			partiql_invalid(r, NULL, "A condition cannot be the operand of a function; function: %.*s",
			                BYTES_ARG(call->text));
		*(call->kids++ == 0 ? &call->first : &a->nodes[call->last].next) = node;
		call->last = node;
		if (r->lex.token != PARTIQL_T_RPAREN && !partiql_accept(r, PARTIQL_T_COMMA))
			return partiql_expect(r, PARTIQL_T_RPAREN, "RIGHT_PAREN");
	}
	return true;
}

static uint16_t parse_call(struct partiql_reader *r, struct expr_ast *a)
{
	bool where = a == &r->s->where;
	const char *name = function_name(&r->lex, where);
	struct expr_node call = { .kind = EXPR_N_FUNCTION };
	uint16_t node;
	bool ok;

	if (name == NULL) {
		partiql_invalid_call(r, "Unrecognized function: ", "");
		/* fail now: the parser cannot know whether the call is a condition */
		buf_bytes(r->err, buf_view(&r->invalid));
		return 0;
	}
	call.text = bytes_str(name);
	call.condition = where && !bytes_is(call.text, "size");
	partiql_lex_next(&r->lex);
	partiql_lex_next(&r->lex);
	ok = descend(r) && parse_arguments(r, a, &call);
	r->depth--;
	if (!ok)
		return 0;
	node = expr_ast_node(a, EXPR_N_FUNCTION, call.text);
	a->nodes[node] = call;
	return node;
}

/* --- conditions --------------------------------------------------------------------------------------------------- */

static uint16_t parse_operand(struct partiql_reader *r, struct expr_ast *a)
{
	struct bytes raw;

	if (partiql_expr_calls(r))
		return parse_call(r, a);
	if (!partiql_value_begins(r))
		return partiql_expr_path(r, a);
	raw = partiql_value(r);
	return raw.n > 0 ? value_node(a, raw) : 0;
}

/* An operand, or anything in parentheses. */
static uint16_t parse_term(struct partiql_reader *r, struct expr_ast *a)
{
	uint16_t node;

	if (!partiql_accept(r, PARTIQL_T_LPAREN))
		return parse_operand(r, a);
	node = descend(r) ? parse_logical(r, a, true) : 0;
	r->depth--;
	return node != 0 && partiql_expect(r, PARTIQL_T_RPAREN, "RIGHT_PAREN") ? node : 0;
}

static bool expect_more(struct partiql_reader *r)
{
	return r->lex.token != PARTIQL_T_END ||
	       partiql_malformed(r, "Missing right-hand side expression of infix operator");
}

/* The right side of an operator, which must not be a condition. */
static uint16_t parse_right_operand(struct partiql_reader *r, struct expr_ast *a)
{
	uint16_t node = expect_more(r) ? parse_term(r, a) : 0;

	if (node != 0 && is_condition(a, node))
		return partiql_malformed(r, "Unexpected term");
	return node;
}

/* f(x) = true is f(x), and f(x) = false is NOT f(x).  Only the first is confirmed for DynamoDB. */
static uint16_t compare_truth(struct partiql_reader *r, struct expr_ast *a, enum partiql_token op, uint16_t call,
                              uint16_t other)
{
	uint8_t tag = a->nodes[other].kind == EXPR_N_VALUE ? item_value(a->nodes[other].to).tag : ITEM_NONE;

	if (a->nodes[call].kind != EXPR_N_FUNCTION)
		return partiql_malformed(r, "Unexpected term");
	if ((op != PARTIQL_T_EQ && op != PARTIQL_T_NE) || (tag != ITEM_TRUE && tag != ITEM_FALSE))
		partiql_invalid(r, NULL,
		                "The result of a function that is a condition can only be compared with true or false; "
		                "function: %.*s",
		                BYTES_ARG(a->nodes[call].text));
	return (op == PARTIQL_T_EQ) == (tag == ITEM_TRUE) ? call : negate(a, call);
}

static uint16_t parse_comparison(struct partiql_reader *r, struct expr_ast *a, uint16_t left)
{
	static const uint8_t tokens[] = {
		[PARTIQL_T_EQ] = EXPR_T_EQ, [PARTIQL_T_NE] = EXPR_T_NE, [PARTIQL_T_LT] = EXPR_T_LT,
		[PARTIQL_T_LE] = EXPR_T_LE, [PARTIQL_T_GT] = EXPR_T_GT, [PARTIQL_T_GE] = EXPR_T_GE,
	};
	/* clang-format off */
	static const char *const texts[] = {
		[PARTIQL_T_EQ] = "=",  [PARTIQL_T_NE] = "<>", [PARTIQL_T_LT] = "<",
		[PARTIQL_T_LE] = "<=", [PARTIQL_T_GT] = ">",  [PARTIQL_T_GE] = ">=",
	};
	/* clang-format on */
	enum partiql_token op = r->lex.token;
	uint16_t other, node;

	partiql_lex_next(&r->lex);
	other = expect_more(r) ? parse_term(r, a) : 0;
	if (other == 0)
		return 0;
	if (is_condition(a, left))
		return compare_truth(r, a, op, left, other);
	if (is_condition(a, other))
		return compare_truth(r, a, op, other, left);
	node = parent_node(a, EXPR_N_COMPARE, texts[op], left, other);
	a->nodes[node].op = tokens[op];
	return node;
}

static uint16_t parse_between(struct partiql_reader *r, struct expr_ast *a, uint16_t left)
{
	uint16_t low = parse_right_operand(r, a), high, node;

	if (low == 0)
		return 0;
	if (!partiql_accept_word(r, "and"))
		return partiql_malformed(r, "Expected AND keyword");
	if (r->lex.token == PARTIQL_T_END)
		return partiql_malformed(r, "Expected expression after AND");
	high = parse_right_operand(r, a);
	if (high == 0)
		return 0;
	node = parent_node(a, EXPR_N_BETWEEN, "BETWEEN", left, low);
	expr_ast_child(a, node, high);
	return node;
}

struct list {
	uint16_t node[EXPR_IN_MAX];
	size_t kept, n;
};

/*
 * A statement with too many operands or operators will be refused.  The excess is only counted, so that the tree stays
 * small.
 */
static void list_add(struct list *l, struct expr_ast *a, struct bytes raw)
{
	if (l->kept < EXPR_IN_MAX && a->operators <= EXPR_OPERATORS_MAX)
		l->node[l->kept++] = value_node(a, raw);
	l->n++;
}

/* IN (1, 2); called after the opening parenthesis. */
static bool list_in_parentheses(struct partiql_reader *r, struct expr_ast *a, struct list *l)
{
	do {
		struct bytes raw = partiql_value(r);

		if (raw.n == 0)
			return false;
		list_add(l, a, raw);
	} while (partiql_accept(r, PARTIQL_T_COMMA));
	return partiql_expect(r, PARTIQL_T_RPAREN, "RIGHT_PAREN");
}

/* IN [1, 2], or IN ? with a list as parameter. */
static bool list_as_value(struct partiql_reader *r, struct expr_ast *a, struct list *l)
{
	struct bytes raw = partiql_value(r);
	struct item_iter it;
	struct value v;

	if (raw.n == 0)
		return false;
	v = item_value(raw);
	if (v.tag != ITEM_L) {
		list_add(l, a, raw);
		return true;
	}
	it = item_iter(v.body);
	while (item_next_value(&it, &v))
		list_add(l, a, v.raw);
	return true;
}

static uint16_t parse_in(struct partiql_reader *r, struct expr_ast *a, uint16_t left)
{
	struct list l = { .n = 0 };
	uint16_t node;

	if (!expect_more(r) ||
	    !(partiql_accept(r, PARTIQL_T_LPAREN) ? list_in_parentheses(r, a, &l) : list_as_value(r, a, &l)))
		return 0;
	node = parent_node(a, EXPR_N_IN, "IN", left, 0);
	for (size_t i = 0; i < l.kept; i++)
		expr_ast_child(a, node, l.node[i]);
	if (l.n == 0 || l.n > EXPR_IN_MAX)
		partiql_invalid(r, NULL, "The IN operator is provided with too %s operands; number of operands: %zu",
		                l.n == 0 ? "few" : "many", l.n);
	return node;
}

/* Types of PartiQL as those of attribute_type; a BAG is any of the three sets. */
static const struct {
	const char *name, *type;
} types[] = {
	{ "null", "NULL" }, { "boolean", "BOOL" }, { "bool", "BOOL" }, { "smallint", "N" }, { "integer", "N" },
	{ "int", "N" },     { "float", "N" },      { "real", "N" },    { "decimal", "N" },  { "dec", "N" },
	{ "numeric", "N" }, { "string", "S" },     { "blob", "B" },    { "struct", "M" },   { "tuple", "M" },
	{ "list", "L" },    { "bag", "SS" },
};

/* Step over the name of a type that PartiQL has, and that WHERE cannot test. */
static bool foreign_type(struct partiql_reader *r)
{
	/* clang-format off */
	static const char *const names[] = {
		"bigint", "char", "clob", "int2", "int4", "int8", "integer2", "integer4", "integer8", "sexp", "symbol",
		"timestamp", "varchar",
	};
	/* clang-format on */

	if (partiql_accept_word(r, "double"))
		return partiql_accept_word(r, "precision");
	if (partiql_accept_word(r, "character")) {
		partiql_accept_word(r, "varying");
		return true;
	}
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (partiql_accept_word(r, names[i]))
			return true;
	return false;
}

/* Step over the name of a type of the table above; NULL if there is none. */
static const char *type_name(struct partiql_reader *r)
{
	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		if (partiql_accept_word(r, types[i].name))
			return types[i].type;
	return NULL;
}

/* The path's node is copied, because it may be asked for several types, and a node has one parent. */
static uint16_t has_type(struct partiql_reader *r, struct expr_ast *a, uint16_t path, const char *type)
{
	uint16_t again = expr_ast_node(a, EXPR_N_PATH, BYTES_NONE), node;
	struct bytes name = bytes_str(type);
	struct buf raw = { 0 };

	a->nodes[again].step = a->nodes[path].step;
	a->nodes[again].steps = a->nodes[path].steps;
	buf_u8(&raw, ITEM_S);
	buf_lenbytes(&raw, name);
	node = value_node(a, partiql_own(r->s, buf_view(&raw)));
	buf_fini(&raw);
	return parent_node(a, EXPR_N_FUNCTION, "attribute_type", again, node);
}

static uint16_t parse_is(struct partiql_reader *r, struct expr_ast *a, uint16_t left)
{
	const char *type;
	uint16_t node;

	if (a->nodes[left].kind != EXPR_N_PATH)
		return partiql_malformed(r, "Unexpected term");
	if (partiql_accept_word(r, "missing"))
		return parent_node(a, EXPR_N_FUNCTION, "attribute_not_exists", left, 0);
	type = type_name(r);
	if (type == NULL && !foreign_type(r))
		return partiql_malformed(r, "Expected type name");
	if (type == NULL) {
		partiql_invalid(r, NULL, PARTIQL_IS_TYPE); /* unconfirmed */
		type = "NULL";
	}
	node = has_type(r, a, left, type);
	if (type[1] != 'S')
		return node;
	node = parent_node(a, EXPR_N_OR, "OR", node, has_type(r, a, left, "NS"));
	return parent_node(a, EXPR_N_OR, "OR", node, has_type(r, a, left, "BS"));
}

bool partiql_expr_is_type(struct partiql_reader *r)
{
	size_t said = r->err->n;
	bool is_type = parse_term(r, &r->s->where) != 0 && partiql_accept_word(r, "is") &&
	               (partiql_accept_word(r, "missing") || type_name(r) != NULL || foreign_type(r));

	r->err->n = said;
	partiql_accept(r, PARTIQL_T_SEMICOLON);
	return is_type && r->lex.token == PARTIQL_T_END;
}

/* Is it NOT before IN or BETWEEN? */
static bool accept_infix_not(struct partiql_reader *r)
{
	struct partiql_lex ahead = r->lex;

	if (!partiql_lex_is(&ahead, "not"))
		return false;
	partiql_lex_next(&ahead);
	if (!partiql_lex_is(&ahead, "in") && !partiql_lex_is(&ahead, "between"))
		return false;
	r->lex = ahead;
	return true;
}

static uint16_t parse_predicate(struct partiql_reader *r, struct expr_ast *a)
{
	uint16_t left = parse_term(r, a), node;
	bool no;

	if (left != 0 && r->lex.token >= PARTIQL_T_EQ && r->lex.token <= PARTIQL_T_GE)
		return parse_comparison(r, a, left);
	if (left == 0 || is_condition(a, left))
		return left;
	if (partiql_accept_word(r, "is")) {
		no = partiql_accept_word(r, "not");
		node = parse_is(r, a, left);
		return no ? negate(a, node) : node;
	}
	no = accept_infix_not(r);
	if (partiql_accept_word(r, "in"))
		node = parse_in(r, a, left);
	else if (partiql_accept_word(r, "between"))
		node = parse_between(r, a, left);
	else
		return left;
	return no ? negate(a, node) : node;
}

static uint16_t parse_conjunct(struct partiql_reader *r, struct expr_ast *a)
{
	uint16_t node;

	if (!partiql_accept_word(r, "not"))
		return parse_predicate(r, a);
	node = descend(r) ? parse_conjunct(r, a) : 0;
	r->depth--;
	if (node != 0 && !is_condition(a, node))
		return partiql_malformed(r, "Unexpected term");
	return negate(a, node);
}

/* Parse a disjunction (by_or) or a conjunction. */
static uint16_t parse_logical(struct partiql_reader *r, struct expr_ast *a, bool by_or)
{
	uint16_t left = by_or ? parse_logical(r, a, false) : parse_conjunct(r, a), other;

	while (left != 0 && partiql_accept_word(r, by_or ? "or" : "and")) {
		if (!expect_more(r))
			return 0;
		other = by_or ? parse_logical(r, a, false) : parse_conjunct(r, a);
		if (other == 0)
			return 0;
		if (!is_condition(a, left) || !is_condition(a, other))
			return partiql_malformed(r, "Unexpected term");
		left = by_or ? parent_node(a, EXPR_N_OR, "OR", left, other)
		             : parent_node(a, EXPR_N_AND, "AND", left, other);
	}
	return left;
}

bool partiql_expr_where(struct partiql_reader *r)
{
	struct expr_ast *a = &r->s->where;

	a->root = parse_logical(r, a, true);
	return a->root != 0 && (is_condition(a, a->root) || partiql_malformed(r, "Unexpected term"));
}

/* --- SET ---------------------------------------------------------------------------------------------------------- */

static uint16_t parse_sum(struct partiql_reader *r, struct expr_ast *a)
{
	uint16_t left = parse_right_operand(r, a), other;

	while (left != 0 && (r->lex.token == PARTIQL_T_PLUS || r->lex.token == PARTIQL_T_MINUS)) {
		bool plus = r->lex.token == PARTIQL_T_PLUS;

		partiql_lex_next(&r->lex);
		other = parse_right_operand(r, a);
		if (other == 0)
			return 0;
		left = parent_node(a, EXPR_N_ARITH, plus ? "+" : "-", left, other);
		a->nodes[left].op = plus ? EXPR_T_PLUS : EXPR_T_MINUS;
	}
	return left;
}

static bool is_set(const struct expr_node *n)
{
	uint8_t tag = n->kind == EXPR_N_VALUE ? item_value(n->to).tag : ITEM_NONE;

	return tag == ITEM_SS || tag == ITEM_NS || tag == ITEM_BS;
}

/* SET a = set_add(a, <<1>>) is ADD a <<1>>.  at: the first token after the = */
static void change_set(struct partiql_reader *r, struct partiql_lex at, uint16_t path, uint16_t function)
{
	struct expr_ast *a = &r->s->what;
	struct expr_node *f = &a->nodes[function], *first = &a->nodes[f->first];
	bool add = bytes_is(f->text, "set_add");
	const char *name = add ? "SET_ADD" : "SET_DELETE";

	while (at.token == PARTIQL_T_LPAREN)
		partiql_lex_next(&at);
	if (f->kids != 2) {
		partiql_invalid(r, &at, "%s must have exactly two arguments", name);
	} else if (first->kind != EXPR_N_PATH || expr_paths_cmp(a, first, &a->nodes[path]) != 0) {
		partiql_invalid(r, &at, "The first argument to %s must equal the assignment value", name);
	} else if (!is_set(&a->nodes[f->last])) {
		partiql_lex_next(&at); /* DynamoDB points to the first argument */
		partiql_lex_next(&at);
		partiql_invalid(r, &at, "The second argument to %s must be a value with type SET", name);
	} else {
		expr_ast_action(a, add ? EXPR_A_ADD : EXPR_A_DELETE, path, f->last);
		*f = a->nodes[path]; /* no function is left for expr_sem */
		f->next = 0;
	}
}

bool partiql_expr_assign(struct partiql_reader *r)
{
	struct expr_ast *a = &r->s->what;
	uint16_t path = partiql_expr_path(r, a), value;
	struct partiql_lex at;

	if (path == 0)
		return false;
	if (!partiql_accept(r, PARTIQL_T_EQ))
		return partiql_malformed(r, "Expected assignment for SET");
	at = r->lex;
	value = parse_sum(r, a);
	if (value == 0)
		return false;
	if (a->nodes[value].kind == EXPR_N_FUNCTION && !bytes_is(a->nodes[value].text, "list_append"))
		change_set(r, at, path, value);
	else
		expr_ast_action(a, EXPR_A_SET, path, value);
	return true;
}
