#include "import/import_condition.h"

#include <string.h>

#include "expr/expr.h"

void import_condition_init(struct import_condition *c)
{
	*c = (struct import_condition){ 0 };
	item_build_init(&c->names);
	item_build_init(&c->values);
}

void import_condition_fini(struct import_condition *c)
{
	item_build_fini(&c->names);
	item_build_fini(&c->values);
	buf_fini(&c->expression);
	buf_fini(&c->program);
	buf_fini(&c->why);
}

void import_condition_reset(struct import_condition *c)
{
	memset(c->has, 0, sizeof c->has);
	buf_clear(&c->expression);
	buf_clear(&c->program);
}

enum import_member import_condition_member(struct import_condition *c, struct bytes name)
{
	static const char *const names[IMPORT_MEMBERS] = { "Item", "ConditionExpression", "ExpressionAttributeNames",
		                                           "ExpressionAttributeValues" };

	for (enum import_member m = 0; m < IMPORT_MEMBERS; m++)
		if (bytes_is(name, names[m]) && !c->has[m]) {
			c->has[m] = true;
			return m;
		}
	return IMPORT_MEMBERS;
}

/* Returns NULL, or why they are refused. */
static const char *add_aliases(const struct import_condition *c, enum import_member m, struct expr_subst *s)
{
	const struct item_build *b = m == IMPORT_NAMES ? &c->names : &c->values;
	const char *refusal = c->has[m] ? item_build_refusal(b) : NULL;
	struct bytes alias;
	struct value v;

	if (!c->has[m] || refusal != NULL)
		return refusal;
	for (struct item_iter it = item_iter(item_build_view(b)); item_next_pair(&it, &alias, &v);) {
		if (m == IMPORT_VALUES)
			expr_subst_value(s, alias, v.raw);
		else if (v.tag == ITEM_S)
			expr_subst_name(s, alias, v.body);
		else
			return "the members of ExpressionAttributeNames must be strings";
	}
	return NULL;
}

const char *import_condition_compile(struct import_condition *c)
{
	struct expr_subst s = { 0 };
	const char *why;

	if (!c->has[IMPORT_ITEM])
		return IMPORT_CONDITION_MEMBERS;
	if (!c->has[IMPORT_EXPRESSION])
		return c->has[IMPORT_NAMES] || c->has[IMPORT_VALUES]
		               ? "ExpressionAttributeNames and ExpressionAttributeValues need a ConditionExpression"
		               : NULL;
	why = add_aliases(c, IMPORT_NAMES, &s);
	if (why == NULL)
		why = add_aliases(c, IMPORT_VALUES, &s);
	buf_clear(&c->why);
	if (why == NULL &&
	    !(expr_subst_seal(&s, &c->why) &&
	      expr_compile_condition(buf_view(&c->expression), &s, &c->program, &c->why) && expr_unused(&s, &c->why))) {
		buf_u8(&c->why, 0);
		why = (const char *)c->why.p;
	}
	expr_subst_fini(&s);
	return why;
}
