#include "health/latency.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/metrics_parse.h"
#include "base/mem.h"

#define SLOWER 2.0
#define SLOWER_MS 1.0 /* ignore regressions below 1 ms: they are noise */

struct histogram { /* the latency histogram of one operation at one router */
	size_t router;
	char op[LATENCY_OP_BYTES];
	struct metrics_parse_times times;
};

struct router {
	char *name;
	double requests, failed;
};

struct latency_snapshot {
	struct histogram *v;
	size_t n;
	struct router *router;
	size_t routers;
};

/* --- snapshots */

struct latency_snapshot *latency_snapshot_new(void)
{
	return mem_new(sizeof(struct latency_snapshot));
}

void latency_snapshot_free(struct latency_snapshot *l)
{
	if (l == NULL)
		return;
	for (size_t i = 0; i < l->routers; i++)
		free(l->router[i].name);
	free(l->router);
	free(l->v);
	free(l);
}

static struct histogram *find_histogram(const struct latency_snapshot *l, size_t router, const char *op)
{
	for (size_t i = 0; i < l->n; i++)
		if (l->v[i].router == router && strcmp(l->v[i].op, op) == 0)
			return &l->v[i];
	return NULL;
}

static void add_times(struct latency_snapshot *l, size_t router, const struct msg_process_times *m)
{
	char name[LATENCY_OP_BYTES];
	struct histogram *a;

	if (m->op.n == 0 || m->op.n >= sizeof name || m->step >= METRICS_PARSE_STEPS)
		return;
	snprintf(name, sizeof name, "%.*s", BYTES_ARG(m->op));
	a = find_histogram(l, router, name);
	if (a == NULL) {
		MEM_PUSH(l->v, l->n, (struct histogram){ .router = router });
		a = &l->v[l->n - 1];
		memcpy(a->op, name, sizeof name);
	}
	a->times.step[m->step] += (double)m->count;
}

void latency_snapshot_add(struct latency_snapshot *l, const char *router, const struct msg_process_state *state)
{
	const struct router r = { mem_str(router), (double)state->requests, (double)state->failed };
	struct bytes rest = state->times, part;
	struct msg_process_times m;

	while (msg_list_next(&rest, &part) && msg_get_process_times(part, &m, MSG_VERSION))
		add_times(l, l->routers, &m);
	MEM_PUSH(l->router, l->routers, r);
}

/* --- latency between two snapshots */

/* The index of that router; l->routers if it is not in the snapshot. */
static size_t router_of(const struct latency_snapshot *l, const char *name)
{
	size_t i = 0;

	while (i < l->routers && strcmp(l->router[i].name, name) != 0)
		i++;
	return i;
}

static void add_operation(const struct latency_snapshot *then, const struct latency_snapshot *now, const char *op,
                          struct latency *out)
{
	struct metrics_parse_times sum = { .last = 0 };
	struct latency_op s = { .requests = 0 };

	for (size_t i = 0; i < out->n; i++)
		if (strcmp(out->v[i].op, op) == 0)
			return;
	for (size_t r = 0; r < now->routers; r++) {
		size_t at = router_of(then, now->router[r].name);
		const struct histogram *a = find_histogram(now, r, op), *was = find_histogram(then, at, op);

		if (a != NULL && at < then->routers)
			metrics_parse_times_between(&sum, was != NULL ? &was->times : NULL, &a->times);
	}
	for (size_t i = 0; i < METRICS_PARSE_STEPS; i++)
		s.requests += sum.step[i];
	if (s.requests == 0)
		return;
	s.ms = metrics_parse_times_at(&sum, NULL, 0.99);
	snprintf(s.op, sizeof s.op, "%s", op);
	out->v[out->n++] = s;
}

void latency_between(const struct latency_snapshot *then, const struct latency_snapshot *now, struct latency *out)
{
	*out = (struct latency){ .v = mem_new((now->n + 1) * sizeof *out->v) };
	for (size_t i = 0; i < now->n; i++)
		add_operation(then, now, now->v[i].op, out);
	for (size_t r = 0; r < now->routers; r++) {
		size_t at = router_of(then, now->router[r].name);

		if (at == then->routers)
			continue;
		out->requests += metrics_parse_between(then->router[at].requests, now->router[r].requests);
		out->failed += metrics_parse_between(then->router[at].failed, now->router[r].failed);
	}
}

void latency_fini(struct latency *s)
{
	free(s->v);
	*s = (struct latency){ .n = 0 };
}

static const struct latency_op *before_of(const struct latency *before, const struct latency_op *now)
{
	for (size_t i = 0; i < before->n; i++)
		if (strcmp(before->v[i].op, now->op) == 0 && before->v[i].requests >= LATENCY_REQUESTS_MIN &&
		    now->requests >= LATENCY_REQUESTS_MIN)
			return &before->v[i];
	return NULL;
}

enum latency_verdict latency_compare(const struct latency *before, const struct latency *now, struct buf *why)
{
	enum latency_verdict verdict = LATENCY_UNKNOWN;
	double most = 0;

	for (size_t i = 0; i < now->n; i++) {
		const struct latency_op *s = &now->v[i], *was = before_of(before, s);
		double by = was != NULL && was->ms > 0 ? s->ms / was->ms : 0;
		enum latency_verdict one = by > SLOWER && s->ms > was->ms + SLOWER_MS ? LATENCY_SLOWER : LATENCY_GOOD;

		if (by <= 0 || one < verdict || (one == verdict && by <= most))
			continue;
		most = by;
		verdict = one;
		buf_clear(why);
		buf_fmt(why, "99 %% of %s take up to %.1f ms, and took %.1f ms before", s->op, s->ms, was->ms);
	}
	return verdict;
}
