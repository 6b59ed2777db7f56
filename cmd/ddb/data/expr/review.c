#include "data/expr/review.h"

#include <string.h>

#include "base/text.h"
#include "expr/expr.h"
#include "expr/expr_parse.h"

#define EXCERPT_BYTES_MAX 200

struct review {
	const struct rewrite *x;
	struct bytes rewritten;
	struct expr_ast tree;
	struct buf remark, *remarks;
};

/* --- the user's text */

/* The token that has written the byte at p. */
static size_t token_at(const struct review *r, const uint8_t *p)
{
	size_t i = 0;

	while (i + 1 < r->x->tokens_n && r->rewritten.p + r->x->tokens[i + 1].written_at <= p)
		i++;
	return i;
}

static struct bytes text_of_tokens(const struct rewrite *x, size_t first, size_t last)
{
	struct bytes from = x->tokens[first].text, to = x->tokens[last].text;

	return (struct bytes){ from.p, (size_t)(to.p - from.p) + to.n };
}

static bool has_any_of(struct bytes text, const char *characters)
{
	for (; *characters != '\0'; characters++)
		if (memchr(text.p, *characters, text.n) != NULL)
			return true;
	return false;
}

static void put_excerpt(struct buf *out, struct bytes text)
{
	struct bytes shown = text_cut(text, EXCERPT_BYTES_MAX);

	buf_fmt(out, "\"%.*s%s\"", BYTES_ARG(shown), shown.n < text.n ? "..." : "");
}

static void put_string_advice(struct buf *out, struct bytes text)
{
	/* A word processor has replaced the quotes. */
	if ((bytes_ends(text, BYTES_LIT("\u201d")) && bytes_skip(&text, BYTES_LIT("\u201c"))) ||
	    (bytes_ends(text, BYTES_LIT("\u2019")) && bytes_skip(&text, BYTES_LIT("\u2018"))))
		text.n -= strlen("\u201d");
	buf_fmt(out, "; for a string, quote it: '%.*s' or \"%.*s\"", BYTES_ARG(text), BYTES_ARG(text));
}

static void end_remark(struct review *r)
{
	buf_lenbytes(r->remarks, buf_view(&r->remark));
	buf_clear(&r->remark);
}

/* --- syntax errors */

/* i may be outside the text, on either side. */
static bool is_sign_of(const struct rewrite *x, size_t i, const char *characters)
{
	return i < x->tokens_n && strchr(characters, x->tokens[i].text.p[0]) != NULL;
}

static bool is_in_operand(const struct rewrite *x, size_t i)
{
	return i < x->tokens_n && !x->tokens[i].is_keyword && !is_sign_of(x, i, "=<>!(),");
}

/* With blanks, "a = John Smith" lacks quotes.  But "a = 1 b = 2", "a like b" and "a + 1 > b" have other faults. */
static bool may_be_phrase(const struct rewrite *x, size_t first, size_t last)
{
	bool is_right = is_sign_of(x, first - 1, "=<>!,"), is_left = is_sign_of(x, last + 1, "=<>!");

	for (size_t i = first; i < last; i++)
		if (is_sign_of(x, i, "+-*/") && text_is_space(x->tokens[i + 1].text.p[-1]))
			return false;
	return is_right != is_left || (is_sign_of(x, first - 1, "(") && is_sign_of(x, last + 1, ","));
}

static void advise_quotes(const struct rewrite *x, enum rewrite_kind kind, size_t faulty, struct buf *out)
{
	size_t first = faulty, last = faulty;
	struct bytes operand;

	if (!is_in_operand(x, faulty))
		return;
	while (is_in_operand(x, first - 1))
		first--;
	while (is_in_operand(x, last + 1))
		last++;
	operand = text_of_tokens(x, first, last);
	if (operand.n > EXCERPT_BYTES_MAX || !bytes_utf8(operand) || has_any_of(operand, "'\"`[{"))
		return;
	if (kind != REWRITE_PATHS) {
		if (has_any_of(operand, " \t\n") && !may_be_phrase(x, first, last))
			return;
		put_string_advice(out, operand);
	}
	buf_fmt(out, "; for an attribute, write `%.*s`", BYTES_ARG(operand));
}

static void remark_on_syntax(struct review *r, enum rewrite_kind kind)
{
	size_t last = r->x->tokens_n - 1, faulty = token_at(r, r->rewritten.p + r->tree.error_at);

	put_excerpt(&r->remark, text_of_tokens(r->x, 0, last));
	if (r->tree.error_at == r->rewritten.n) {
		buf_str(&r->remark, " has a syntax error: it ends too early");
	} else {
		buf_str(&r->remark, " has a syntax error at ");
		put_excerpt(&r->remark, text_of_tokens(r->x, faulty, last));
		advise_quotes(r->x, kind, faulty, &r->remark);
	}
	end_remark(r);
}

void review_refusal(const struct rewrite *x, enum rewrite_kind kind, struct buf *out)
{
	advise_quotes(x, kind, x->tokens_n - 1, out);
}

/* --- bare words */

/* The token that begins a path or a value, and the one with its last step. */
static size_t first_token(const struct review *r, const struct expr_node *n)
{
	return token_at(r, n->kind == EXPR_N_PATH ? r->tree.steps[n->step].name.p : n->text.p);
}

static size_t last_token(const struct review *r, const struct expr_node *n)
{
	return token_at(r, n->kind == EXPR_N_PATH ? r->tree.steps[n->step + n->steps - 1].name.p : n->text.p);
}

/* n stands where a string is usual.  A path with dots may be one, too: example.com. */
static void review_operand(struct review *r, const struct expr_node *n)
{
	struct bytes text, name, below;

	if (n->kind != EXPR_N_PATH)
		return;
	name = r->x->tokens[first_token(r, n)].text;
	text = text_of_tokens(r->x, first_token(r, n), last_token(r, n));
	below = bytes_from(text, name.n);
	if (has_any_of(text, "`#["))
		return;
	buf_fmt(&r->remark, "%.*s is read as the name of an attribute", BYTES_ARG(text));
	put_string_advice(&r->remark, text);
	buf_fmt(&r->remark, "; for the attribute, write `%.*s`%.*s", BYTES_ARG(name), BYTES_ARG(below));
	end_remark(r);
}

/* 01067 is a postcode, and no string equals the number 1067. */
static void review_numbers(struct review *r)
{
	for (size_t i = 0; i < r->x->tokens_n; i++) {
		struct bytes text = r->x->tokens[i].text;

		if (text.n < 2 || text.p[0] != '0' || text_count_digits(text) < text.n || is_sign_of(r->x, i - 1, "+-"))
			continue;
		buf_fmt(&r->remark, "%.*s is read as a number", BYTES_ARG(text));
		put_string_advice(&r->remark, text);
		buf_str(&r->remark, "; for the number, leave out the leading zeros");
		end_remark(r);
	}
}

/* In SQL "status" is a name.  Here it is a string, so that "status" <> 'paid' holds for every item. */
static void review_constant(struct review *r, const struct expr_node *n)
{
	const struct expr_node *nodes = r->tree.nodes;
	struct bytes text;
	size_t first;

	for (uint16_t k = n->first; k != 0; k = nodes[k].next)
		if (nodes[k].kind != EXPR_N_VALUE)
			return;
	first = first_token(r, &nodes[n->first]);
	if (!is_sign_of(r->x, first, "'\""))
		return;
	text = r->x->tokens[first].text;
	buf_fmt(&r->remark, "%.*s is read as a string, so no attribute is tested; for the attribute, write `%.*s`",
	        BYTES_ARG(text), (int)text.n - 2, (const char *)text.p + 1);
	end_remark(r);
}

/* 2026-06 and on-hold are rarely meant as differences, unlike n-1 and total - tax. */
static void review_difference(struct review *r, const struct expr_node *n, const struct expr_node *target)
{
	const struct expr_node *left = &r->tree.nodes[n->first], *right = &r->tree.nodes[n->last];
	struct bytes text;

	if (!bytes_is(n->text, "-") || left->kind != right->kind || left->kind == EXPR_N_FUNCTION)
		return;
	text = text_of_tokens(r->x, first_token(r, left), last_token(r, right));
	if (has_any_of(text, " `#:['\"()") ||
	    bytes_eq(r->x->tokens[first_token(r, left)].text, r->x->tokens[first_token(r, target)].text))
		return;
	buf_fmt(&r->remark, "%.*s is read as a subtraction", BYTES_ARG(text));
	put_string_advice(&r->remark, text);
	buf_str(&r->remark, "; to subtract, put spaces around the minus");
	end_remark(r);
}

static bool may_take_strings(const struct expr_node *n)
{
	return n->kind == EXPR_N_COMPARE || n->kind == EXPR_N_BETWEEN || n->kind == EXPR_N_IN ||
	       (n->kind == EXPR_N_FUNCTION && !bytes_is(n->text, "list_append"));
}

/* The other operands of 5 < n and of size(a) = n must be attributes. */
static void review_test(struct review *r, const struct expr_node *n)
{
	const struct expr_node *first = &r->tree.nodes[n->first];

	if (first->kind == EXPR_N_VALUE)
		review_constant(r, n);
	for (uint16_t k = first->next; first->kind == EXPR_N_PATH && k != 0; k = r->tree.nodes[k].next)
		review_operand(r, &r->tree.nodes[k]);
}

static void review_tree(struct review *r)
{
	const struct expr_node *nodes = r->tree.nodes;

	for (size_t i = 1; i < r->tree.nodes_n; i++)
		if (may_take_strings(&nodes[i]))
			review_test(r, &nodes[i]);
	for (size_t i = 0; i < r->tree.actions_n; i++) {
		const struct expr_action *a = &r->tree.actions[i];

		if (a->kind == EXPR_A_SET && nodes[a->value].kind == EXPR_N_ARITH)
			review_difference(r, &nodes[a->value], &nodes[a->path]);
		else if (a->kind == EXPR_A_SET)
			review_operand(r, &nodes[a->value]);
	}
}

/* --- a whole expression */

static bool parse_rewritten(struct review *r, enum rewrite_kind kind)
{
	struct buf unused = { 0 };
	bool ok = kind == REWRITE_CONDITION ? expr_parse_condition(r->rewritten, &r->tree, &unused)
	          : kind == REWRITE_UPDATE  ? expr_parse_update(r->rewritten, &r->tree, &unused)
	                                    : expr_parse_projection(r->rewritten, &r->tree, &unused);

	buf_fini(&unused);
	return ok;
}

static bool has_outer_or(const struct expr_ast *tree)
{
	return tree->root != 0 && tree->nodes[tree->root].kind == EXPR_N_OR && !tree->nodes[tree->root].paren;
}

enum review_verdict review_expression(const struct rewrite *x, enum rewrite_kind kind, struct bytes rewritten,
                                      struct buf *remarks)
{
	struct review r = { .x = x, .rewritten = rewritten, .remarks = remarks };
	enum review_verdict verdict = REVIEW_MALFORMED;

	expr_ast_init(&r.tree);
	if (x->tokens_n == 0) {
		buf_lenbytes(remarks, BYTES_LIT("an expression is empty"));
	} else if (rewritten.n > EXPR_TEXT_BYTES_MAX) {
		buf_lenbytes(remarks, BYTES_LIT("an expression is longer than DynamoDB's limit of 4 KB"));
	} else if (!parse_rewritten(&r, kind)) {
		remark_on_syntax(&r, kind);
	} else {
		review_tree(&r);
		if (kind != REWRITE_PATHS)
			review_numbers(&r);
		verdict = has_outer_or(&r.tree) ? REVIEW_ALTERNATIVES : REVIEW_WELL_FORMED;
	}
	expr_ast_fini(&r.tree);
	buf_fini(&r.remark);
	return verdict;
}

bool review_looks_like_expression(struct bytes assignment)
{
	struct bytes path = text_trim(text_take_until(&assignment, '=')), value = text_trim(assignment), rest;

	if (bytes_starts(value, BYTES_LIT("list_append(")) || bytes_starts(value, BYTES_LIT("if_not_exists(")) ||
	    (value.n >= 2 && value.p[0] == '\'' && value.p[value.n - 1] == '\''))
		return true;
	if (!bytes_starts(value, path))
		return false;
	rest = text_trim(bytes_from(value, path.n));
	/* order=order-17 is a usual string. */
	return bytes_starts(rest, BYTES_LIT("+")) || bytes_starts(rest, BYTES_LIT("- ")) || bytes_is(rest, "-1");
}
