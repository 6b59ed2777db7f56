#include "bench_report.h"

#include <math.h>

#include "base/mem.h"
#include "json/json.h"

static const char *const ops[BENCH_PLAN_OPS] = { "get", "put", "put-if", "update", "update-if" };

/* --- text --------------------------------------------------------------------------------------------------------- */

static void put_time(struct buf *b, uint64_t us)
{
	if (us < 1000)
		buf_fmt(b, " %6u us", (unsigned)us);
	else if (us < 1000000)
		buf_fmt(b, " %6.2f ms", (double)us / 1000);
	else
		buf_fmt(b, " %6.2f s ", (double)us / 1000000);
}

static void text_hist(struct buf *b, const char *name, const struct bench_hist *h)
{
	static const double shares[] = { 0.5, 0.99, 0.999, 1 };

	buf_fmt(b, "%-9s %10llu", name, (unsigned long long)h->n);
	for (size_t i = 0; i < ARRAY_LEN(shares); i++)
		put_time(b, bench_hist_at(h, shares[i]));
	buf_str(b, "\n");
}

void bench_report_workload(const struct bench_opts *o, struct buf *out)
{
	buf_fmt(out, "workload %s%s, %s keys, %llu items of %llu bytes, %llu connections",
	        bench_go_workloads[o->workload], o->consistent ? " with strong reads" : "", bench_go_keys[o->keys],
	        (unsigned long long)o->items, (unsigned long long)o->size, (unsigned long long)o->connections);
	if (o->compressible)
		buf_str(out, ", compressible items");
	if (o->indexes > 0)
		buf_fmt(out, ", %u global index%s", o->indexes, o->indexes > 1 ? "es" : "");
	if (o->hot.share > 0)
		buf_fmt(out, ", %u %% of the requests for %zu hot keys", o->hot.share, o->hot.n);
}

static void text_head(const struct bench_opts *o, const struct bench_target *t, struct buf *out)
{
	buf_fmt(out, "%s %s: ", t->endpoint, t->table);
	bench_report_workload(o, out);
	if (o->rate > 0 && !o->sweep)
		buf_fmt(out, ", %llu requests a second", (unsigned long long)o->rate);
	buf_fmt(out, ", seed %llu\n\n", (unsigned long long)o->seed);
}

static void text_troubles(uint64_t missing, uint64_t overruns, uint64_t wrong, struct buf *out)
{
	if (missing > 0)
		buf_fmt(out, "\n%llu reads found no item (--load writes them all)\n", (unsigned long long)missing);
	if (overruns > 0)
		buf_fmt(out, "\n%llu requests were never sent: the server, or this program, cannot keep up\n",
		        (unsigned long long)overruns);
	if (wrong > 0)
		buf_fmt(out, "\n%llu reads got a value that does not belong to their key\n", (unsigned long long)wrong);
}

void bench_report_text(const struct bench_opts *o, const struct bench_target *t, const struct bench_stats *s,
                       struct buf *out)
{
	struct bench_hist h;

	bench_engine_latency(s, &h);
	text_head(o, t, out);
	buf_fmt(out, "%.0f requests/s over %.1f s, %.1f us of CPU here for each\n\n", bench_engine_throughput(s),
	        s->seconds, s->cpu_us);
	buf_fmt(out, "%-9s %10s %9s %9s %9s %9s\n", "", "requests", "p50", "p99", "p99.9", "max");
	for (int i = 0; i < BENCH_PLAN_OPS; i++)
		if (s->latency[i].n > 0)
			text_hist(out, ops[i], &s->latency[i]);
	text_hist(out, "all", &h);
	text_troubles(s->missing, s->overruns, s->wrong, out);
	if (s->errors > 0)
		buf_fmt(out, "\n%llu errors\n", (unsigned long long)s->errors);
	for (size_t i = 0; i < s->types_n; i++)
		buf_fmt(out, "%16llu  %s\n", (unsigned long long)s->types[i].n, s->types[i].name);
	if (s->interrupted)
		buf_str(out, "\ninterrupted\n");
}

static void text_step(struct buf *out, const struct bench_step *s)
{
	buf_fmt(out, "%2u %% %9llu %9.0f", s->percent, (unsigned long long)s->offered, s->achieved);
	for (size_t q = 0; q < BENCH_SWEEP_QUANTILES; q++)
		put_time(out, s->latency_us[q]);
	put_time(out, s->lag_p99_us);
	buf_fmt(out, " %7llu %8llu\n", (unsigned long long)s->errors, (unsigned long long)s->overruns);
}

static void text_ratios(struct buf *out, const struct bench_sweep *w)
{
	buf_fmt(out, "\n%-24s", "last step over first");
	for (enum bench_quantile q = 0; q < BENCH_SWEEP_QUANTILES; q++)
		buf_fmt(out, " %9.2f", bench_sweep_ratio(w, q));
	buf_fmt(out, "\n%-24s %9.2f %9s %9.2f\n", "target, at most", BENCH_SWEEP_P50_TARGET, "",
	        BENCH_SWEEP_P99_TARGET);
}

void bench_report_sweep_text(const struct bench_opts *o, const struct bench_target *t, const struct bench_sweep *w,
                             struct buf *out)
{
	struct bench_step sum = { 0 };

	text_head(o, t, out);
	if (w->sustainable > 0)
		buf_fmt(out, "sustainable: %llu requests/s, %s\n\n", (unsigned long long)w->sustainable,
		        o->rate > 0 ? "as --rate says" : "in a closed loop");
	if (w->n > 0)
		buf_fmt(out, "%4s %9s %9s %9s %9s %9s %9s %9s %7s %8s\n", "load", "offered", "achieved", "p50", "p90",
		        "p99", "p99.9", "lag p99", "errors", "overruns");
	for (const struct bench_step *s = w->steps; s < w->steps + w->n; s++) {
		text_step(out, s);
		sum.missing += s->missing;
		sum.overruns += s->overruns;
		sum.wrong += s->wrong;
		sum.errors += s->errors;
	}
	if (w->n == BENCH_SWEEP_STEPS)
		text_ratios(out, w);
	else
		buf_fmt(out, "%s%s: %zu of %d steps were measured\n", w->n > 0 ? "\n" : "",
		        w->interrupted ? "interrupted" : "failed", w->n, BENCH_SWEEP_STEPS);
	text_troubles(sum.missing, sum.overruns, sum.wrong, out);
	if (sum.errors > 0)
		buf_fmt(out, "\n%llu errors, which the latencies leave out; a run without --sweep shows their types\n",
		        (unsigned long long)sum.errors);
}

/* --- JSON --------------------------------------------------------------------------------------------------------- */

static void json_hist(struct json_write *w, const struct bench_hist *h)
{
	json_put_double(w, "mean_us", bench_hist_mean(h), 1);
	json_put_u64(w, "p50_us", bench_hist_at(h, 0.5));
	json_put_u64(w, "p90_us", bench_hist_at(h, 0.9));
	json_put_u64(w, "p99_us", bench_hist_at(h, 0.99));
	json_put_u64(w, "p999_us", bench_hist_at(h, 0.999));
	json_put_u64(w, "max_us", h->max);
}

static void json_run(struct json_write *w, const struct bench_opts *o, const struct bench_target *t)
{
	json_put_str(w, "endpoint", t->endpoint);
	json_put_str(w, "table", t->table);
	json_put_str(w, "workload", bench_go_workloads[o->workload]);
	json_put_str(w, "keys", bench_go_keys[o->keys]);
	json_put_bool(w, "consistent", o->consistent);
	json_put_u64(w, "items", o->items);
	json_put_u64(w, "size", o->size);
	json_put_bool(w, "compressible", o->compressible);
	json_put_str(w, "write", ops[o->write]);
	json_put_u64(w, "indexes", o->indexes);
	json_put_u64(w, "connections", o->connections);
	json_write_name(w, "rate");
	if (o->rate > 0)
		json_write_u64(w, o->rate);
	else
		json_write_null(w);
	json_put_u64(w, "seed", o->seed);
	if (o->hot.share == 0)
		return;
	json_put_object(w, "hot");
	json_put_u64(w, "from", o->hot.from);
	json_put_u64(w, "to", o->hot.to);
	json_put_u64(w, "share", o->hot.share);
	json_put_u64(w, "keys", o->hot.n);
	json_write_object_end(w);
}

void bench_report_json(const struct bench_opts *o, const struct bench_target *t, const struct bench_stats *s,
                       struct buf *out)
{
	struct json_write w = { .b = out };
	struct bench_hist h;

	bench_engine_latency(s, &h);
	json_write_object(&w);
	json_run(&w, o, t);
	json_put_double(&w, "seconds", s->seconds, 3);
	json_put_u64(&w, "requests", s->requests);
	json_put_double(&w, "throughput", bench_engine_throughput(s), 1);
	json_hist(&w, &h);
	json_put_object(&w, "operations");
	for (int i = 0; i < BENCH_PLAN_OPS; i++) {
		if (s->latency[i].n == 0)
			continue;
		json_put_object(&w, ops[i]);
		json_put_u64(&w, "requests", s->latency[i].n);
		json_hist(&w, &s->latency[i]);
		json_write_object_end(&w);
	}
	json_write_object_end(&w);
	json_put_object(&w, "errors");
	for (size_t i = 0; i < s->types_n; i++) {
		json_write_key(&w, bytes_str(s->types[i].name));
		json_write_u64(&w, s->types[i].n);
	}
	json_write_object_end(&w);
	json_put_u64(&w, "errors_total", s->errors);
	json_put_u64(&w, "missing", s->missing);
	json_put_u64(&w, "wrong", s->wrong);
	json_put_u64(&w, "overruns", s->overruns);
	json_put_u64(&w, "late_max", s->late_max);
	json_put_double(&w, "cpu_us", s->cpu_us, 2);
	json_put_bool(&w, "interrupted", s->interrupted);
	json_put_u64(&w, "lag_p99_us", bench_hist_at(&s->lag, 0.99));
	json_write_object_end(&w);
	buf_str(out, "\n");
}

static void json_step(struct json_write *w, const struct bench_step *s)
{
	static const char *const names[BENCH_SWEEP_QUANTILES] = { "p50_us", "p90_us", "p99_us", "p999_us" };

	json_write_object(w);
	json_put_u64(w, "percent", s->percent);
	json_put_u64(w, "rate", s->offered);
	json_put_double(w, "throughput", s->achieved, 1);
	json_put_u64(w, "requests", s->requests);
	for (size_t q = 0; q < BENCH_SWEEP_QUANTILES; q++)
		json_put_u64(w, names[q], s->latency_us[q]);
	json_put_u64(w, "lag_p99_us", s->lag_p99_us);
	json_put_u64(w, "errors_total", s->errors);
	json_put_u64(w, "missing", s->missing);
	json_put_u64(w, "wrong", s->wrong);
	json_put_u64(w, "overruns", s->overruns);
	json_write_object_end(w);
}

static void name_double_or_null(struct json_write *w, const char *name, double v, unsigned decimals)
{
	json_write_name(w, name);
	if (isnan(v))
		json_write_null(w);
	else
		json_write_double(w, v, decimals);
}

void bench_report_sweep_json(const struct bench_opts *o, const struct bench_target *t, const struct bench_sweep *sweep,
                             struct buf *out)
{
	static const char *const ratios[BENCH_SWEEP_QUANTILES] = { "p50_ratio", "p90_ratio", "p99_ratio",
		                                                   "p999_ratio" };
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_run(&w, o, t);
	name_double_or_null(&w, "sustainable", sweep->sustainable > 0 ? (double)sweep->sustainable : NAN, 0);
	json_put_array(&w, "steps");
	for (size_t i = 0; i < sweep->n; i++)
		json_step(&w, &sweep->steps[i]);
	json_write_array_end(&w);
	for (enum bench_quantile q = 0; q < BENCH_SWEEP_QUANTILES; q++)
		name_double_or_null(&w, ratios[q], bench_sweep_ratio(sweep, q), 2);
	json_put_bool(&w, "interrupted", sweep->interrupted);
	json_write_object_end(&w);
	buf_str(out, "\n");
}
