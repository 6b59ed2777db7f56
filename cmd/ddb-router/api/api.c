#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/api.h"
#include "api/api_impl.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "auth/gate_values.h"
#include "auth/caller/callers.h"

struct api *api_new(struct router *r, const struct api_options *o)
{
	static const char *const classes[] = { "2xx", "4xx", "5xx" };
	char error[CRED_ERROR_MAX];
	struct cred *keys = cred_open(o->credentials, true, error);
	struct api *a;

	if (keys == NULL) {
		log_err("%s", error);
		return NULL;
	}
	a = mem_new(sizeof *a);
	a->r = r;
	a->ops = *o->ops;
	a->keys = keys;
	a->callers = callers_new(r, keys);
	a->sigv4 = sigv4_new();
	a->traffic = traffic_new();
	a->recent.started_ms = clock_ms();
	a->consumers = consumers_new(a->recent.started_ms);
	a->ready = o->ready;
	a->sts = o->sts;
	a->forward = o->forward;
	a->relay_call = o->relay_call;
	a->testing = o->testing;
	a->inflight_max = o->inflight_max > 0 ? o->inflight_max : API_INFLIGHT_DEFAULT;
	buf_init(&a->out, HTTP_ANSWER_BYTES_MAX);
	a->op_metrics = mem_new(a->ops.n * sizeof *a->op_metrics);
	a->actions = mem_new(a->ops.n * sizeof *a->actions);
	a->values = mem_new(sizeof *a->values);
	for (size_t i = 0; i < a->ops.n; i++) {
		a->actions[i] = iam_action_find(bytes_str(a->ops.op[i].name));
		snprintf(a->op_metrics[i].label, sizeof a->op_metrics[i].label, "op=\"%s\"", a->ops.op[i].name);
		for (size_t c = 0; c < API_CLASSES; c++)
			snprintf(a->op_metrics[i].labels[c], sizeof a->op_metrics[i].labels[c],
			         "op=\"%s\",status=\"%s\"", a->ops.op[i].name, classes[c]);
	}
	return a;
}

void api_free(struct api *a)
{
	if (a == NULL)
		return;
	while (a->pool != NULL) {
		struct api_req *q = a->pool;

		a->pool = q->next;
		api_req_free(q);
	}
	callers_free(a->callers);
	cred_free(a->keys);
	sigv4_free(a->sigv4);
	traffic_free(a->traffic);
	consumers_free(a->consumers);
	buf_fini(&a->out);
	buf_fini(&a->scratch);
	gate_values_fini(a->values);
	free(a->values);
	free(a->actions);
	free(a->op_metrics);
	free(a);
}

const struct api_op_table *api_operations(const struct api *a)
{
	return &a->ops;
}

void api_drain(struct api *a)
{
	a->leaving = true;
}

void api_reload(struct api *a)
{
	char error[CRED_ERROR_MAX];
	int rc = cred_reload(a->keys, error);

	if (rc < 0)
		log_err("%s; keeping the old access keys", error);
	else if (rc > 0)
		log_info("read %zu access keys", cred_count(a->keys));
}

static int64_t read_inflight(void *arg)
{
	return ((struct api *)arg)->inflight;
}

static int64_t read_any_key(void *arg)
{
	return ((struct api *)arg)->r->origin_check.any_key;
}

static int64_t read_keys_stale(void *arg)
{
	return cred_is_stale(((struct api *)arg)->keys);
}

static int64_t read_tx_behind(void *arg)
{
	return ((struct api *)arg)->r->tx_behind;
}

/* Print only operations that have been requested: the others would be 3,000 lines of zeros. */
static void print_ops(const struct api *a, struct buf *out, struct process_state *state)
{
	struct metrics_row *counts = mem_new(a->ops.n * API_CLASSES * sizeof *counts),
			   *times = mem_new(a->ops.n * sizeof *times);
	size_t ncounts = 0, ntimes = 0;

	for (size_t i = 0; i < a->ops.n; i++) {
		const struct api_op_metrics *m = &a->op_metrics[i];

		for (size_t c = 0; c < API_CLASSES; c++)
			if (m->answered[c].v > 0)
				counts[ncounts++] = (struct metrics_row)METRICS_COUNT("ddb_requests_total",
				                                                      m->labels[c], "requests answered",
				                                                      &m->answered[c]);
		if (metrics_hist_n(&m->us) > 0)
			times[ntimes++] = (struct metrics_row)METRICS_HIST("ddb_request_seconds", m->label,
			                                                   "time to answer", &m->us, METRICS_US);
		state->m.requests += m->answered[API_2XX].v + m->answered[API_4XX].v + m->answered[API_5XX].v;
		state->m.failed += m->answered[API_5XX].v;
		process_state_add_times(state, a->ops.op[i].name, &m->us);
	}
	metrics_print(counts, ncounts, out);
	metrics_print(times, ntimes, out);
	free(counts);
	free(times);
}

void api_metrics(struct api *a, struct buf *out, struct process_state *state)
{
	const struct router_metrics *m = &a->r->metrics;
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_router_requests_total", NULL, "authentic requests for known operations",
		              &m->requests),
		METRICS_COUNT("ddb_router_lookups_total", NULL, "lookups sent to memds", &m->lookups),
		METRICS_COUNT("ddb_router_lookups_missed_total", NULL, "lookups that missed the cache",
		              &m->lookups_missed),
		METRICS_COUNT("ddb_router_misroutes_total", NULL, "routes that proved wrong or missing", &m->misroutes),
		METRICS_COUNT("ddb_router_retries_total", NULL, "requests sent to a node again", &m->retries),
		METRICS_COUNT("ddb_router_unknown_total", NULL, "writes whose outcome is unknown", &m->unknown),
		METRICS_COUNT("ddb_router_queued_total", NULL, "requests that were queued to wait for their turn",
		              &m->queued),
		METRICS_COUNT("ddb_router_held_writes_total", NULL,
		              "writes that have waited because their node had many unanswered ones", &m->held),
		METRICS_COUNT("ddb_router_held_refused_total", NULL, "writes refused because they have waited too long",
		              &m->held_refused),
		METRICS_COUNT("ddb_router_hung_total", NULL, "times that a node was found to hang", &m->hung),
		METRICS_COUNT("ddb_router_avoided_total", NULL, "times that a read has passed over a slow replica",
		              &m->avoided),
		METRICS_COUNT("ddb_router_transactions_total", "result=\"committed\"", "TransactWriteItems by outcome",
		              &m->tx_committed),
		METRICS_COUNT("ddb_router_transactions_total", "result=\"cancelled\"", NULL, &m->tx_cancelled),
		METRICS_COUNT("ddb_router_transactions_total", "result=\"repeated\"", NULL, &m->tx_repeated),
		METRICS_CALL("ddb_router_transactions_behind", NULL,
		             "transactions answered, but not yet marked as done in the ledger", read_tx_behind, a),
		METRICS_COUNT("ddb_router_refused_total", NULL, "requests that failed authentication", &a->refused),
		METRICS_COUNT("ddb_router_denied_total", "mode=\"enforce\"", "actions that policies did not allow",
		              &a->denied),
		METRICS_COUNT("ddb_router_denied_total", "mode=\"log\"", NULL, &a->denied_logged),
		METRICS_COUNT("ddb_router_overloaded_total", NULL, "requests beyond --inflight", &a->overloaded),
		METRICS_COUNT("ddb_router_short_of_memory_total", "result=\"delayed\"",
		              "times that --answer-memory had no room for a request", &m->memory_delayed),
		METRICS_COUNT("ddb_router_short_of_memory_total", "result=\"shortened\"", NULL, &m->memory_shortened),
		METRICS_COUNT("ddb_router_short_of_memory_total", "result=\"refused\"", NULL, &m->memory_refused),
		METRICS_COUNT("ddb_router_unknown_operations_total", NULL,
		              "requests for unknown or unsupported operations", &a->unknown),
		METRICS_COUNT("ddb_router_unused_definitions_total", NULL,
		              "unused attribute definitions that --like-local has ignored",
		              &a->r->metrics.unused_definitions),
		METRICS_CALL("ddb_router_inflight", NULL, "requests in progress", read_inflight, a),
		METRICS_CALL("ddb_router_any_key", NULL, "1: signatures are not checked (--any-key)", read_any_key, a),
		METRICS_CALL("ddb_router_credentials_stale", NULL, "1: the changed file of root keys cannot be used",
		             read_keys_stale, a),
	};

	metrics_print(rows, ARRAY_LEN(rows), out);
	print_ops(a, out, state);
	traffic_metrics(a->traffic, out);
	consumers_print(a->consumers, clock_ms(), &state->consumers);
	recent_state(&a->recent, clock_ms(), state);
	state->m.any_key = read_any_key(a) != 0;
	state->m.keys_stale = read_keys_stale(a) != 0;
	state->m.unused_definitions = a->r->metrics.unused_definitions.v;
}
