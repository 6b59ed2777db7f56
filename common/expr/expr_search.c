#include "expr/expr_search.h"

#include "expr/expr_code.h"
#include "expr/expr_compile.h"
#include "expr/expr_lex.h"
#include "expr/expr_text.h"

#define PARAMETER "SearchConditionExpression"

static struct bytes name_of(const struct expr_ast *a, const struct expr_node *path)
{
	return a->steps[path->step].name;
}

static bool check_form(const struct expr_ast *a, struct buf *err)
{
	size_t conditions = 0;

	for (const struct expr_node *n = a->nodes + 1; n < a->nodes + a->nodes_n; n++) {
		if (n->kind == EXPR_N_FUNCTION && !bytes_is(n->text, "attribute_exists") &&
		    !bytes_is(n->text, "attribute_not_exists"))
			return expr_text_fail(err, "Invalid operator used in " PARAMETER ": ", n->text);
		if (n->kind == EXPR_N_PATH && n->steps > 1)
			return expr_text_fail(err,
			                      PARAMETER
			                      " cannot have conditions on nested attributes. Invalid attribute: ",
			                      name_of(a, n));
		conditions += n->kind == EXPR_N_FUNCTION || n->kind == EXPR_N_COMPARE || n->kind == EXPR_N_BETWEEN ||
		              n->kind == EXPR_N_IN;
	}
	if (conditions > EXPR_SEARCH_CONDITIONS_MAX)
		buf_fmt(err, "Invalid " PARAMETER ": The expression has %zu conditions; at most %d are allowed",
		        conditions, EXPR_SEARCH_CONDITIONS_MAX);
	return conditions <= EXPR_SEARCH_CONDITIONS_MAX;
}

bool expr_search_compile(struct bytes text, struct expr_subst *s, struct buf *prog, struct buf *err)
{
	struct expr_ast a;
	bool ok = expr_compile_parse(text, s, PARAMETER, &a, err) && check_form(&a, err);
	const char *limit = ok ? expr_code_condition(&a, s, prog) : NULL;

	if (limit != NULL)
		buf_fmt(err, "Invalid " PARAMETER ": %s", limit);
	expr_ast_fini(&a);
	return ok && limit == NULL;
}

/* --- for an index ------------------------------------------------------------------------------------------------- */

static bool is_in_schema(const struct index *x, struct bytes name)
{
	for (size_t i = 0; i < x->nfilters; i++)
		if (bytes_eq(x->filter[i].name, name))
			return true;
	return x->own > 0 && bytes_eq(x->key.part[0].name, name);
}

static bool check_attributes(const struct expr_ast *a, const struct index *x, struct buf *err)
{
	for (const struct expr_node *n = a->nodes + 1; n < a->nodes + a->nodes_n; n++)
		if (n->kind == EXPR_N_PATH && !is_in_schema(x, name_of(a, n)))
			return expr_text_fail(err,
			                      PARAMETER " must not contain any attributes that is not in SearchSchema. "
			                                "Invalid attribute: ",
			                      name_of(a, n));
	return true;
}

/* The first comparison of the attribute with a value by =, from `node` down through ANDs alone; 0: there is none. */
static uint16_t find_equality(const struct expr_ast *a, uint16_t node, struct bytes name)
{
	const struct expr_node *n = &a->nodes[node], *path, *value;
	uint16_t found;

	if (n->kind == EXPR_N_AND) {
		found = find_equality(a, n->first, name);
		return found != 0 ? found : find_equality(a, n->last, name);
	}
	if (n->kind != EXPR_N_COMPARE || n->op != EXPR_T_EQ)
		return 0;
	path = &a->nodes[a->nodes[n->first].kind == EXPR_N_PATH ? n->first : n->last];
	value = &a->nodes[a->nodes[n->first].kind == EXPR_N_PATH ? n->last : n->first];
	return path->kind == EXPR_N_PATH && value->kind == EXPR_N_VALUE && bytes_eq(name_of(a, path), name) ? node : 0;
}

/* The equality is a key condition, and gets the checks of one. */
static bool match_hash(const struct expr_ast *a, const struct index *x, struct expr_search *out, struct buf *err)
{
	struct key_schema key = { .part = { x->key.part[0] }, .n = 1, .hash_n = 1 };
	struct expr_ast equality = *a;

	equality.root = find_equality(a, a->root, key.part[0].name);
	if (equality.root == 0)
		return expr_text_fail(err,
		                      PARAMETER
		                      " must have an equality condition on the HASH key, outside any OR and NOT: ",
		                      key.part[0].name);
	out->filters = equality.root != a->root;
	return expr_compile_range(&equality, &key, &out->key, err);
}

bool expr_search_match(struct bytes text, struct expr_subst *s, const struct index *x, struct expr_search *out,
                       struct buf *err)
{
	struct expr_ast a;
	bool ok;

	out->filters = text.n > 0;
	if (text.n == 0)
		return x->own == 0 ||
		       expr_text_fail(err, PARAMETER " must be provided when SearchSchema has a HASH key", BYTES_NONE);
	ok = expr_compile_parse(text, s, PARAMETER, &a, err) && check_attributes(&a, x, err) &&
	     (x->own == 0 || match_hash(&a, x, out, err));
	expr_ast_fini(&a);
	return ok;
}
