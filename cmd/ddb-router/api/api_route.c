/* memds sees each request once: as a lookup, or as the refresh of a cached table.  See DESIGN, D9. */
#include "api/api_answer.h"
#include "api/api_expr.h"
#include "api/api_key.h"
#include "api/api_namespace.h"
#include "api/api_route.h"
#include "base/clock.h"
#include "auth/gate.h"

/*
 * Key conditions and filters are checked against the key of the table or index that is read.  An unknown index is
 * refused later, because DynamoDB reports errors in expressions first.
 */
static bool compile_keyed(struct api_req *q, const struct route_table *t)
{
	const struct index *x;
	struct key_schema own;

	if (!q->m[API_INDEX_NAME].given)
		return api_compile(q, &t->table.key);
	x = index_set_find(&t->indexes, q->m[API_INDEX_NAME].s);
	if (x == NULL || x->dimensions > 0)
		return api_compile(q, NULL);
	own = x->key;
	own.n = x->own;
	return api_compile(q, &own);
}

static bool compile_for_table(struct api_req *q, const struct route_table *t)
{
	if (!compile_keyed(q, t))
		return false;
	buf_clear(&q->failed);
	if (api_key_scalars(t, q->prog[API_PROG_PROJECTION], EXPR_KIND_PROJECTION, &q->failed) &&
	    api_key_scalars(t, q->prog[API_PROG_FILTER], EXPR_KIND_CONDITION, &q->failed) &&
	    api_key_scalars(t, q->prog[API_PROG_UPDATE], EXPR_KIND_UPDATE, &q->failed))
		return true;
	api_fail(q, RESULT_INVALID, buf_view(&q->failed));
	return false;
}

static void use_table(struct api_req *q, struct route_table *t)
{
	q->table = route_hold(t);
	api_count_table(q, t);
	if (gate_use(q, t) != RESULT_OK)
		api_refuse(q, RESULT_ACCESS_DENIED, NULL);
	else if (compile_for_table(q, t)) /* perhaps again, now with the checks that need the key schema */
		q->routed(q);
}

static void on_table_fetched(void *arg, enum result result, struct route_table *t)
{
	struct api_req *q = arg;

	if (result == RESULT_OK && !route_serves(t))
		result = RESULT_NO_TABLE;
	if (result == RESULT_OK)
		use_table(q, t);
	else
		api_refuse(q, result, NULL);
}

void api_table(struct api_req *q, void (*next)(struct api_req *q))
{
	struct route_table *t;

	q->table_name = q->m[API_TABLE_NAME].s;
	q->routed = next;
	if (q->table != NULL) { /* an inner request brings its table */
		if (compile_for_table(q, q->table))
			next(q);
		return;
	}
	t = api_namespace_cached(q, q->table_name);
	if (t != NULL && route_serves(t)) {
		q->refresh_due = true;
		use_table(q, t);
		return;
	}
	if (api_compile(q, NULL))
		api_namespace_fetch(q, q->table_name, BYTES_NONE, on_table_fetched, q);
}

void api_reroute(struct api_req *q)
{
	if (q->on_outcome != NULL) {
		api_fail(q, RESULT_STALE_SCHEMA, BYTES_NONE);
		return;
	}
	if (clock_ms() >= q->deadline_ms) {
		api_fail(q, RESULT_UNAVAILABLE, BYTES_NONE);
		return;
	}
	route_release(q->table);
	q->table = NULL;
	api_namespace_fetch(q, q->table_name, BYTES_NONE, on_table_fetched, q);
}

void api_refresh_route(struct api_req *q, struct bytes key)
{
	if (q->refresh_due)
		route_refresh(q->r, q->table, key);
	q->refresh_due = false;
}
