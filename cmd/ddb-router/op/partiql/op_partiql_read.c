/* The members Statement and Parameters, at the top of a request or in each element of a list. */
#include <stdio.h>
#include <stdlib.h>

#include "api/api_read.h"
#include "api/api_validate.h"
#include "api/api_words.h"
#include "base/mem.h"
#include "op/partiql/op_partiql.h"

#define KEPT_MAX OP_PARTIQL_TX_MAX

void op_partiql_free(void *own)
{
	struct op_partiql *all = own;

	op_partiql_runs_free(all);
	for (size_t i = 0; i < all->n && i < KEPT_MAX; i++) {
		buf_fini(&all->given[i].bytes);
		buf_fini(&all->given[i].invalid);
		buf_fini(&all->given[i].refusal);
		free(all->given[i].value);
	}
	free(all->given);
	free(all);
}

/* Allocate the request's state on first use. */
static struct op_partiql *state_of(struct api_req *q)
{
	struct op_partiql *all = q->own;

	if (all != NULL)
		return all;
	all = mem_new(sizeof *all);
	all->q = q;
	q->own = all;
	q->own_free = op_partiql_free;
	return all;
}

static struct op_partiql_given *add_statement(struct op_partiql *all)
{
	MEM_GROW(all->given, all->n, all->cap, 1);
	all->given[all->n] = (struct op_partiql_given){ .text_given = false };
	return &all->given[all->n++];
}

static void add_value(struct op_partiql_given *g, struct bytes raw)
{
	if (g->values_n < PARTIQL_TEXT_MAX) {
		MEM_GROW(g->value, g->values_n, g->values_cap, 4);
		/* The buffer may move while it grows, so this is an offset until all values are there. */
		g->value[g->values_n] = (struct bytes){ (const uint8_t *)(uintptr_t)g->bytes.n, raw.n };
		buf_bytes(&g->bytes, raw);
	}
	g->values_n++;
}

static enum djson_result read_values(struct api_req *q, struct op_partiql_given *g, struct json_read *r,
                                     struct djson_error *e)
{
	if (r->token == JSON_NULL)
		return DJSON_OK;
	if (r->token != JSON_ARRAY)
		return djson_mismatch(e, r->token, JSON_ARRAY);
	g->values_given = true;
	while (djson_more(r)) {
		enum djson_result result = djson_value_as(DJSON_OLDER, r, &q->value, e);

		if (result == DJSON_SYNTAX || result == DJSON_SERIALIZATION)
			return result;
		if (result == DJSON_VALIDATION && g->invalid.n == 0)
			buf_str(&g->invalid, e->message);
		add_value(g, result == DJSON_OK ? item_build_view(&q->value) : BYTES_NONE);
	}
	for (size_t i = 0; i < g->values_n && i < PARTIQL_TEXT_MAX && g->invalid.n == 0; i++)
		g->value[i].p = g->bytes.p + (uintptr_t)g->value[i].p;
	return djson_ended(r, e);
}

/* --- elements of Statements and TransactStatements ---------------------------------------------------------------- */

static enum djson_result read_return(struct api_req *q, struct op_partiql_given *g, struct json_read *r,
                                     struct djson_error *e)
{
	struct bytes v = BYTES_NONE;
	bool given;

	if (api_read_string(r, &v, &given, e) != DJSON_OK)
		return e->result;
	g->return_item = bytes_is(v, "ALL_OLD");
	if (given && !g->return_item && !bytes_is(v, "NONE"))
		api_constraint(q, "returnValuesOnConditionCheckFailure", v,
		               "Member must satisfy enum value set: [ALL_OLD, NONE]");
	return DJSON_OK;
}

static enum djson_result read_element(struct api_req *q, struct op_partiql_given *g, struct json_read *r,
                                      struct djson_error *e)
{
	bool given;

	if (r->token != JSON_OBJECT)
		return djson_mismatch(e, r->token, JSON_OBJECT);
	while (djson_more(r)) {
		struct bytes name = r->str;
		enum djson_result result;

		json_read_next(r);
		if (bytes_is(name, "Statement"))
			result = api_read_string(r, &g->text, &g->text_given, e);
		else if (bytes_is(name, "Parameters"))
			result = read_values(q, g, r, e);
		else if (bytes_is(name, "ConsistentRead"))
			result = api_read_bool(r, &g->consistent, &given, e);
		else if (bytes_is(name, "ReturnValuesOnConditionCheckFailure"))
			result = read_return(q, g, r, e);
		else
			result = djson_skip(r, e);
		if (result != DJSON_OK)
			return result;
	}
	return djson_ended(r, e);
}

enum djson_result op_partiql_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e)
{
	struct op_partiql *all = state_of(q);
	enum djson_result result = DJSON_OK;

	if (m == API_PARAMETERS)
		return read_values(q, all->n > 0 ? &all->given[0] : add_statement(all), r, e);
	if (r->token != JSON_ARRAY)
		return djson_mismatch(e, r->token, JSON_ARRAY);
	while (result == DJSON_OK && djson_more(r)) {
		if (all->n < KEPT_MAX) {
			result = read_element(q, add_statement(all), r, e);
		} else {
			all->n++;
			result = djson_skip(r, e);
		}
	}
	return result == DJSON_OK ? djson_ended(r, e) : result;
}

/* --- constraints -------------------------------------------------------------------------------------------------- */

static void validate_length(struct api_req *q, const char *where, struct bytes text, size_t max)
{
	char what[80];

	snprintf(what, sizeof what, "Member must have length less than or equal to %zu", max);
	if (text.n == 0)
		api_constraint(q, where, BYTES_LIT(""), "Member must have length greater than or equal to 1");
	else if (api_words_length(text, API_LENGTH_CHARACTERS) > max)
		api_constraint(q, where, text, what);
}

static void validate_statement(struct api_req *q, const char *list, size_t i, const struct op_partiql_given *g)
{
	char where[96], values[96];

	snprintf(where, sizeof where, list != NULL ? "%s.%zu.member.statement" : "statement", list, i + 1);
	snprintf(values, sizeof values, list != NULL ? "%s.%zu.member.parameters" : "parameters", list, i + 1);
	if (g->text_given)
		validate_length(q, where, g->text, PARTIQL_TEXT_MAX);
	else if (list != NULL)
		api_constraint(q, where, BYTES_NONE, "Member must not be null");
	if (g->values_given && g->values_n == 0)
		api_constraint(q, values, BYTES_LIT("[]"), "Member must have length greater than or equal to 1");
}

static void validate_list(struct api_req *q, const struct op_partiql *all, const char *name, size_t max)
{
	char what[80];

	snprintf(what, sizeof what, "Member must have length less than or equal to %zu", max);
	if (all->n == 0)
		api_constraint(q, name, BYTES_LIT("[]"), "Member must have length greater than or equal to 1");
	else if (all->n > max)
		api_constraint(q, name, BYTES_LIT("[...]"), what);
	for (size_t i = 0; i < all->n && i < max; i++)
		validate_statement(q, name, i, &all->given[i]);
}

void op_partiql_validate(struct api_req *q)
{
	struct op_partiql *all = state_of(q);

	if (q->m[API_STATEMENTS].given)
		validate_list(q, all, "statements", OP_PARTIQL_BATCH_MAX);
	if (q->m[API_TRANSACT_STATEMENTS].given)
		validate_list(q, all, "transactStatements", OP_PARTIQL_TX_MAX);
	if (!api_op_takes(q->op, API_STATEMENT))
		return;
	if (all->n == 0)
		add_statement(all);
	all->given[0].text = q->m[API_STATEMENT].s;
	all->given[0].text_given = q->m[API_STATEMENT].given;
	all->given[0].consistent = api_true(q, API_CONSISTENT_READ, false);
	all->given[0].return_item = api_is(q, API_RETURN_VALUES_ON_FAILURE, "ALL_OLD");
	validate_statement(q, NULL, 0, &all->given[0]);
	if (q->m[API_NEXT_TOKEN].given)
		validate_length(q, "nextToken", q->m[API_NEXT_TOKEN].s, OP_PARTIQL_TOKEN_MAX);
}
