/*
 * partiql_judge: a statement's way from the text to the node.  Whatever parses must give reads, a key or a message, and programs that nodes
 * take and can run on any item; and nothing may take long.
 */
#ifndef T_PARTIQL_JUDGE_H
#define T_PARTIQL_JUDGE_H

#include <assert.h>
#include <time.h>

#include "cmd/ddb-router/partiql/partiql.h"
#include "expr/expr_code.h"
#include "expr/expr_eval.h"

#define JUDGE_SECONDS_MAX 2.0                    /* of one statement, with sanitizers */
#define JUDGE_PART(name, tag) { { (const uint8_t *)name, sizeof name - 1 }, tag }

/* The keys of the table of partiql_grammar.h, and of its indexes. */
static const struct key_schema judge_keys[] = {
	{ .part = { JUDGE_PART("pk", ITEM_S), JUDGE_PART("sk", ITEM_N) }, .n = 2, .hash_n = 1 },
	{ .part = { JUDGE_PART("g", ITEM_S), JUDGE_PART("h", ITEM_N) }, .n = 2, .hash_n = 1 },
	{ .part = { JUDGE_PART("pk", ITEM_S), JUDGE_PART("l", ITEM_B) }, .n = 2, .hash_n = 1 },
	{ .part = { JUDGE_PART("g", ITEM_S), JUDGE_PART("h", ITEM_N), JUDGE_PART("l", ITEM_B), JUDGE_PART("sk", ITEM_N) }, .n = 4, .hash_n = 2 },
};

/* A refusal has a message that fits into an answer, and nothing else has one. */
static bool judge_outcome(bool ok, struct buf *err)
{
	assert(ok == (err->n == 0) && err->n <= EXPR_MESSAGE_BYTES_MAX && bytes_utf8(buf_view(err)));
	buf_clear(err);
	return ok;
}

static void judge_condition(const struct expr_ast *a, struct bytes item)
{
	struct expr_subst none = { 0 };
	struct buf prog = { 0 };

	if (a->root == 0)
		return;
	assert(expr_code_condition(a, &none, &prog) == NULL && expr_check(buf_view(&prog), EXPR_KIND_CONDITION));
	assert(expr_eval_condition(buf_view(&prog), item) <= EXPR_TRUE && expr_eval_condition(buf_view(&prog), BYTES_NONE) <= EXPR_TRUE);
	buf_fini(&prog);
}

static void judge_columns(const struct partiql *s, struct bytes item)
{
	struct buf prog = { 0 }, read = { 0 }, shown = { 0 };
	struct expr_subst none = { 0 };

	assert(expr_code_projection(&s->what, &none, &prog) == NULL && expr_check(buf_view(&prog), EXPR_KIND_PROJECTION));
	assert(expr_eval_projection(buf_view(&prog), item, &read) == EXPR_TRUE && item_check(buf_view(&read)));
	partiql_project(s, item, &shown);
	assert(item_check(buf_view(&shown)));
	assert(!partiql_is_flat(s) || bytes_eq(buf_view(&read), buf_view(&shown)));
	buf_fini(&prog);
	buf_fini(&read);
	buf_fini(&shown);
}

static void judge_changes(const struct partiql *s, struct bytes item)
{
	struct buf prog = { 0 }, new = { 0 }, changed = { 0 };
	struct expr_subst none = { 0 };
	const char *message = NULL;
	enum expr_result result;

	assert(expr_code_update(&s->what, &none, &prog) == NULL && expr_check(buf_view(&prog), EXPR_KIND_UPDATE));
	result = expr_apply_update(buf_view(&prog), item, ITEM_EMPTY, &new, &message);
	assert(result == EXPR_TRUE || ((result == EXPR_INVALID || result == EXPR_WRONG_TYPE) && message != NULL));
	if (result == EXPR_TRUE) {
		assert(item_check(buf_view(&new)) && item_size(buf_view(&new)) <= ITEM_BYTES_MAX);
		assert(expr_updated(buf_view(&prog), buf_view(&new), &changed) == EXPR_TRUE && item_check(buf_view(&changed)));
	}
	buf_fini(&prog);
	buf_fini(&new);
	buf_fini(&changed);
}

static void judge_plans(const struct partiql *s, struct buf *err)
{
	for (size_t i = 0; i < sizeof judge_keys / sizeof judge_keys[0]; i++) {
		struct partiql_plan plan;

		if (judge_outcome(partiql_plan(s, &judge_keys[i], &plan, err), err))
			assert(plan.n <= PARTIQL_READS_MAX);
		partiql_plan_fini(&plan);
	}
}

static void judge_key(struct partiql *s, struct bytes item, struct buf *err)
{
	struct item_build b;

	item_build_init(&b);
	if (judge_outcome(partiql_key(s, &judge_keys[0], &b, err), err)) {
		assert(item_build_ok(&b) && item_check(item_build_view(&b)));
		judge_condition(&s->where, item);        /* what is left of it */
	}
	item_build_fini(&b);
}

/* item: what the programs run on. */
static void judge_statement(struct bytes text, const struct bytes *values, size_t n, struct bytes item)
{
	clock_t start = clock();
	struct buf err = { 0 };
	struct partiql s;

	if (judge_outcome(partiql_parse(&s, text, values, n, &err), &err)) {
		judge_condition(&s.where, item);
		if (s.what.actions_n > 0)
			(s.kind == PARTIQL_UPDATE ? judge_changes : judge_columns)(&s, item);
		if (s.kind == PARTIQL_SELECT)
			judge_plans(&s, &err);
		if (s.kind == PARTIQL_INSERT)
			assert(item_check(s.item));
		else
			judge_key(&s, item, &err);
	}
	partiql_fini(&s);
	buf_fini(&err);
	assert((double)(clock() - start) / CLOCKS_PER_SEC < JUDGE_SECONDS_MAX);
}

#endif
