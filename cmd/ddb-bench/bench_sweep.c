#include "bench_sweep.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>

#include "base/mem.h"
#include "cli/chart.h"

static const struct {
	const char *name;
	double share;
} quantiles[BENCH_SWEEP_QUANTILES] = { { "p50", 0.5 }, { "p90", 0.9 }, { "p99", 0.99 }, { "p99.9", 0.999 } };

static unsigned next_percent(const struct bench_sweep *w)
{
	assert(w->n < BENCH_SWEEP_STEPS && w->sustainable >= BENCH_SWEEP_RATE_MIN);
	return (unsigned)(w->n + 1) * BENCH_SWEEP_STEP_PERCENT;
}

uint64_t bench_sweep_next_rate(const struct bench_sweep *w)
{
	return w->sustainable * next_percent(w) / 100;
}

void bench_sweep_add(struct bench_sweep *w, const struct bench_stats *s)
{
	struct bench_hist all;
	struct bench_step step = {
		.percent = next_percent(w),
		.offered = bench_sweep_next_rate(w),
		.achieved = bench_engine_throughput(s),
		.lag_p99_us = bench_hist_at(&s->lag, 0.99),
		.requests = s->requests,
		.errors = s->errors,
		.overruns = s->overruns,
		.missing = s->missing,
		.wrong = s->wrong,
	};

	bench_engine_latency(s, &all);
	for (size_t q = 0; q < BENCH_SWEEP_QUANTILES; q++)
		step.latency_us[q] = bench_hist_at(&all, quantiles[q].share);
	w->steps[w->n++] = step;
}

double bench_sweep_ratio(const struct bench_sweep *w, enum bench_quantile q)
{
	if (w->n < BENCH_SWEEP_STEPS)
		return NAN;
	return (double)w->steps[w->n - 1].latency_us[q] / fmax((double)w->steps[0].latency_us[q], 1);
}

/* A line that has a target is alone in its panel, so that no other line seems to miss that target. */
void bench_sweep_chart(const struct bench_sweep *w, const char *subtitle, struct buf *out)
{
	double rate[BENCH_SWEEP_STEPS] = { 0 }, ms[BENCH_SWEEP_QUANTILES][BENCH_SWEEP_STEPS] = { 0 };
	struct chart_series lines[BENCH_SWEEP_QUANTILES];
	struct chart_panel panels[] = {
		{ "Median latency, ms", &lines[BENCH_SWEEP_P50], 1, { "target for p50", 0 } },
		{ "Tail latency, ms", &lines[BENCH_SWEEP_P99], 1, { "target for p99", 0 } },
		{ "All percentiles, ms", lines, ARRAY_LEN(lines), { NULL, 0 } },
	};
	char *title;

	assert(w->n > 0);
	for (size_t q = 0; q < BENCH_SWEEP_QUANTILES; q++) {
		for (size_t i = 0; i < w->n; i++) {
			rate[i] = (double)w->steps[i].offered;
			ms[q][i] = (double)w->steps[i].latency_us[q] / 1000;
		}
		lines[q] = (struct chart_series){ quantiles[q].name, rate, ms[q], w->n };
	}
	panels[0].limit.at = ms[BENCH_SWEEP_P50][0] * BENCH_SWEEP_P50_TARGET;
	panels[1].limit.at = ms[BENCH_SWEEP_P99][0] * BENCH_SWEEP_P99_TARGET;
	title = mem_fmt("Latency from %u %% to %u %% of %llu requests per second%s", w->steps[0].percent,
	                w->steps[w->n - 1].percent, (unsigned long long)w->sustainable,
	                w->n < BENCH_SWEEP_STEPS ? " (incomplete)" : "");
	chart_svg(&(struct chart){ title, subtitle, "Requests offered per second", panels, ARRAY_LEN(panels), NULL, 0 },
	          out);
	free(title);
}
