#include "api/api_req.h"

#include <stdlib.h>
#include <string.h>

#include "api/api_audit.h"
#include "api/api_impl.h"
#include "api/legacy.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"
#include "budget/budget.h"
#include "auth/gate.h"
#include "inject/inject.h"
#include "trace/trace.h"

struct api_req *api_req_new(struct api *a)
{
	struct api_req *q = a->pool;

	if (q != NULL) {
		a->pool = q->next;
		a->pooled--;
	} else {
		q = mem_new(sizeof *q);
		q->api = a;
		q->r = a->r;
		json_read_init(&q->json, BYTES_NONE, JSON_DEPTH_MAX);
		item_build_init(&q->item);
		item_build_init(&q->value);
	}
	return q;
}

void api_req_free(struct api_req *q)
{
	json_read_fini(&q->json);
	item_build_fini(&q->item);
	item_build_fini(&q->value);
	expr_subst_fini(&q->subst);
	free(q->names);
	gate_free(q->gate);
	buf_fini(&q->key);
	buf_fini(&q->values);
	buf_fini(&q->failed);
	buf_fini(&q->invalid);
	buf_fini(&q->audited);
	buf_fini(&q->throttled.resource);
	for (size_t i = 0; i < API_PROGS; i++)
		buf_fini(&q->progs[i]);
	free(q);
}

static bool is_small(const struct api_req *q)
{
	size_t n = q->item.out.cap + q->item.spare.cap + q->value.out.cap + q->value.spare.cap + q->values.cap +
	           q->failed.cap;

	for (size_t i = 0; i < API_PROGS; i++)
		n += q->progs[i].cap;
	return n + q->subst.names_cap * sizeof *q->subst.names <= API_KEEP_BYTES_MAX;
}

static void return_to_pool(struct api *a, struct api_req *q)
{
	if (a->pooled == API_POOL_MAX || !is_small(q)) {
		api_req_free(q);
		return;
	}
	memset(q->m, 0, sizeof q->m);
	memset(q->prog, 0, sizeof q->prog);
	q->names_n = 0;
	q->item_bytes = 0;
	q->for_tables = 0;
	q->audited.n = 0;
	q->change = NULL;
	q->denial_audited = false;
	q->subst.names_n = q->subst.values_n = q->subst.bytes = 0;
	q->subst.program = 0;
	q->subst.sealed = false;
	q->constraints = 0;
	q->invalid_as = RESULT_OK;
	q->refresh_due = false;
	buf_clear(&q->values);
	buf_clear(&q->failed);
	buf_clear(&q->invalid);
	q->next = a->pool;
	a->pool = q;
	a->pooled++;
}

static void release_request(struct api_req *q)
{
	if (q->refresh_due) /* the request was refused before its key was known */
		route_refresh(q->r, q->table, BYTES_NONE);
	route_release(q->table);
	q->table = NULL;
	if (q->reserved_bytes > 0)
		budget_release(q);
	if (q->gated)
		gate_end(q);
	if (q->own_free != NULL)
		q->own_free(q->own);
	q->own = NULL;
	q->own_free = NULL;
	if (q->inject != NULL)
		inject_end(q);
	legacy_free(q->legacy);
	q->legacy = NULL;
	caller_release(&q->own_caller);
	q->on_outcome = NULL;
	q->traced = NULL;
	buf_clear(&q->throttled.resource);
	q->page_bytes = 0;
	q->cancelled_by_conditions = false;
	return_to_pool(q->api, q);
}

enum iam_action api_action(const struct api_req *q)
{
	return q->api->actions[q->op - q->api->ops.op];
}

/* All sessions of a role are one caller.  Root's keys are told apart, because each application may have its own. */
static struct consumers_key consumer_of(const struct api_req *q, const struct route_table *t)
{
	const struct iam_caller *who = &q->caller->iam;
	struct consumers_key k = { .op = (q->on_outcome != NULL ? q->outer_op : q->op)->name,
		                   .prefix = "user/",
		                   .caller = who->name,
		                   .table = t->table.id,
		                   .table_name = t->table.name };

	if (who->type == IAM_CALLER_ROOT) {
		k.prefix = "root/";
		k.caller = text_cut(q->caller->key_id, API_AUDIT_KEY_SHOWN_MAX);
	} else if (who->type == IAM_CALLER_SESSION) {
		const uint8_t *end = who->role_arn.p + who->role_arn.n, *name = end;

		while (name > who->role_arn.p && name[-1] != '/')
			name--;
		k.prefix = "role/";
		k.caller = (struct bytes){ name, (size_t)(end - name) };
	}
	return k;
}

void api_count_cost(const struct api_req *q, const struct route_table *t, const struct traffic_cost *cost)
{
	struct consumers_key consumer = consumer_of(q, t);
	struct api *a = q->api;

	traffic_consumed(a->traffic, traffic_of(a->traffic, t->table.name, q->start_us / 1000), cost);
	consumers_consumed(a->consumers, &consumer, cost, q->start_us / 1000);
	if (q->traced != NULL)
		trace_units(q, cost->half_units);
}

void api_count_table(struct api_req *q, const struct route_table *t)
{
	uint16_t of = (uint16_t)traffic_of(q->api->traffic, t->table.name, q->start_us / 1000);
	struct consumers_key consumer = consumer_of(q, t);

	if (q->r->audit_all)
		api_audit_table(q, t->table.name);
	if (q->traced != NULL)
		trace_table(q, t->table.name);
	for (unsigned i = 0; i < q->for_tables; i++)
		if (q->for_table[i] == of)
			return;
	if (q->for_tables < API_TABLES_MAX)
		q->for_table[q->for_tables++] = of;
	consumers_requested(q->api->consumers, &consumer, q->start_us / 1000);
}

struct buf *api_scratch(struct api_req *q)
{
	return &q->api->scratch;
}

/* To the application that is an answer, so `ddb status` does not show it among the errors. */
static bool is_false_condition(const struct api_req *q)
{
	return q->cancelled_by_conditions ||
	       (q->api->error != NULL && strcmp(q->api->error, "ConditionalCheckFailedException") == 0);
}

static void count_end(const struct api_req *q, int status, uint64_t us)
{
	enum traffic_end end = status < 400                  ? TRAFFIC_2XX
	                       : status >= 500               ? TRAFFIC_5XX
	                       : q->throttled.resource.n > 0 ? TRAFFIC_THROTTLED
	                                                     : TRAFFIC_4XX;
	uint64_t now_ms = (q->start_us + us) / 1000;

	recent_ended(&q->api->recent, end == TRAFFIC_4XX && is_false_condition(q) ? TRAFFIC_2XX : end, now_ms);
	if (q->for_tables > 0 && q->op->kind != API_OP_STREAMS) /* GetRecords may wait on purpose */
		recent_took(&q->api->recent, us, now_ms);
	for (unsigned i = 0; i < q->for_tables; i++)
		traffic_ended(q->api->traffic, q->for_table[i], end, us);
}

void api_ended(struct api_req *q, int status)
{
	struct api *a = q->api;
	struct api_op_metrics *m = &a->op_metrics[q->op - a->ops.op];
	uint64_t us = clock_us() - q->start_us;

	metrics_add(&m->answered[status < 400 ? API_2XX : status < 500 ? API_4XX : API_5XX], 1);
	metrics_observe(&m->us, us);
	count_end(q, status, us);
	a->inflight--;
	release_request(q);
}

struct api_req *api_inner(struct api_req *outer, const char *op,
                          void (*on_outcome)(void *arg, const struct api_outcome *o), void *arg)
{
	struct api_req *q = api_req_new(outer->api);

	q->http = outer->http;
	q->op = api_op_find(&q->api->ops, bytes_str(op));
	q->caller = outer->caller;
	q->region = outer->region;
	q->ns = outer->ns;
	q->traced = outer->traced;
	q->inject = outer->inject;
	q->start_us = outer->start_us;
	q->deadline_ms = outer->deadline_ms;
	q->on_outcome = on_outcome;
	q->outcome_arg = arg;
	q->outer_op = outer->op;
	return q;
}

void api_inner_end(struct api_req *q, const struct api_outcome *o)
{
	if (q->traced != NULL)
		trace_inner(q, o);
	q->on_outcome(q->outcome_arg, o);
	release_request(q);
}
