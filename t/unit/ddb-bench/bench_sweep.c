/* Tests of bench_sweep. */
#include "cmd/ddb-bench/bench_sweep.h"

#include <math.h>
#include <stdlib.h>

#include "base/mem.h"
#include "check.h"

/* A step of two seconds with 980 reads and 20 writes. */
static void add_step(struct bench_sweep *w, uint64_t read_us, uint64_t write_us)
{
	struct bench_stats *s = mem_new(sizeof *s);

	for (int i = 0; i < 980; i++)
		bench_hist_add(&s->latency[BENCH_PLAN_GET], read_us);
	for (int i = 0; i < 20; i++)
		bench_hist_add(&s->latency[BENCH_PLAN_PUT], write_us);
	s->answered_in_time = 1000;
	s->seconds = 2;
	bench_sweep_add(w, s);
	free(s);
}

static bool chart_has(const struct bench_sweep *w, const char *text)
{
	struct buf svg = { 0 };
	bool found;

	bench_sweep_chart(w, NULL, &svg);
	found = memmem(svg.p, svg.n, text, strlen(text)) != NULL;
	buf_fini(&svg);
	return found;
}

TEST(the_steps_are_tenths_of_the_sustainable_rate)
{
	static const uint64_t rates[BENCH_SWEEP_STEPS] = { 1, 3, 4, 6, 7, 9, 10 };
	struct bench_sweep w = { .sustainable = 15 };

	for (size_t i = 0; i < BENCH_SWEEP_STEPS; i++) {
		CHECK_INT(bench_sweep_next_rate(&w), rates[i]);
		add_step(&w, 10, 100);
		CHECK_INT(w.steps[i].percent, 10 * (i + 1));
		CHECK_INT(w.steps[i].offered, rates[i]);
		CHECK_INT(w.steps[i].achieved, 500);
	}
}

TEST(ratios_are_of_all_operations_and_need_all_steps)
{
	struct bench_sweep w = { .sustainable = 1000 };

	add_step(&w, 10, 40);
	while (w.n < BENCH_SWEEP_STEPS - 1)
		add_step(&w, 5, 5000);
	CHECK(isnan(bench_sweep_ratio(&w, BENCH_SWEEP_P50)));
	CHECK(chart_has(&w, "from 10 % to 60 % of 1000 requests per second (incomplete)<"));
	add_step(&w, 15, 120);
	CHECK(bench_sweep_ratio(&w, BENCH_SWEEP_P50) == 1.5);
	CHECK(bench_sweep_ratio(&w, BENCH_SWEEP_P90) == 1.5);
	CHECK(bench_sweep_ratio(&w, BENCH_SWEEP_P99) == 3);
	CHECK(chart_has(&w, "from 10 % to 70 % of 1000 requests per second<"));
}

TEST(a_target_shares_its_panel_with_its_own_line_only)
{
	struct bench_sweep w = { .sustainable = 1000 };
	struct buf svg = { 0 };
	const char *last_target;

	add_step(&w, 10, 40);
	bench_sweep_chart(&w, NULL, &svg);
	buf_u8(&svg, '\0');
	last_target = strstr((const char *)svg.p, ">target for p99<");
	CHECK(last_target != NULL);
	CHECK(strstr((const char *)svg.p, ">p90<") > last_target);
	CHECK(strstr((const char *)svg.p, ">p99.9<") > last_target);
	buf_fini(&svg);
}

CHECK_MAIN(X(the_steps_are_tenths_of_the_sustainable_rate) X(a_target_shares_its_panel_with_its_own_line_only)
           X(ratios_are_of_all_operations_and_need_all_steps))
