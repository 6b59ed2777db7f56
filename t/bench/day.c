/*
 * day: the planner of ddb-autoadmin in a large simulated cluster, through a day of shifting heat.  Prints the figures
 * beside their targets and beside those of the same day without balancing, and draws a chart.  Exits with 1 if a target
 * is missed.  t/lib/day_cluster.h describes the model.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/opt.h"
#include "cli/chart.h"
#include "t/lib/day_cluster.h"

#define RUN_MAX_S 60

struct run {
	struct day_figures *figures;
	double took_s;
};

static struct run run_day(struct day_options o, bool balancing)
{
	uint64_t began_us = clock_us();
	struct run r;

	o.balancing = balancing;
	r.figures = day_cluster_run(&o);
	r.took_s = (double)(clock_us() - began_us) / 1e6;
	return r;
}

/* --- figures ------------------------------------------------------------------------------------------------------ */

/* Returns whether the figure with balancing is at most `target`. */
static bool print_target(const char *what, double on, double off, double target)
{
	printf("%-58s %9.1f %9.1f   at most %.0f: %s\n", what, on, off, target, on <= target ? "met" : "MISSED");
	return on <= target;
}

static void print_pair(const char *what, double on, double off)
{
	printf("%-58s %9.1f %9.1f\n", what, on, off);
}

static void print_steps(const char *what, const uint64_t *by_reason)
{
	printf("%s: %llu for heat, %llu after splits, %llu for even numbers\n", what,
	       (unsigned long long)by_reason[PLANNER_HEAT], (unsigned long long)by_reason[PLANNER_PART],
	       (unsigned long long)by_reason[PLANNER_COUNT]);
}

static double uneven_minutes(const struct day_figures *f)
{
	unsigned n = 0;

	for (const struct day_minute *m = f->minute; m < f->minute + DAY_MINUTES; m++)
		n += m->busiest > DAY_UNEVEN * m->mean;
	return n;
}

static void print_work(const struct day_options *o, const struct day_figures *f)
{
	print_steps("Leadership transfers", f->steps[PLANNER_LEAD]);
	print_steps("Replica moves", f->steps[PLANNER_MOVE]);
	printf("Moved: %.1f TB; at most %u replicas at once, and %u of one node\n", (double)f->bytes_moved / 1e12,
	       f->moves_most, f->node_moves_most);
	printf("Splits: %llu\n", (unsigned long long)f->steps[PLANNER_SPLIT][PLANNER_HEAT]);
	printf("Steps that returned a partition to where it was within ten minutes: %llu",
	       (unsigned long long)f->returns);
	if (f->returns > 0)
		printf(", the quickest after %llu s", (unsigned long long)f->quickest_return_s);
	printf("\nReplicas of a node at the end: %u to %u\n", f->replicas_least, f->replicas_most);
	printf("A plan took %.2f ms on average, and %.1f ms at most\n",
	       (double)f->planning_us / 1e3 * (double)o->step_s / DAY_S, (double)f->slowest_plan_us / 1e3);
}

/* Returns whether all targets are met. */
static bool print_figures(const struct day_options *o, struct run on, struct run off)
{
	const struct day_figures *a = on.figures, *b = off.figures;
	bool met = true;

	printf("%-58s %9s %9s   %s\n", "Balancing", "on", "off", "Target");
	met &= print_target("Seconds to simulate the day", on.took_s, off.took_s, RUN_MAX_S);
	met &= print_target("Longest time of a node above 1.3 times the mean, minutes", (double)a->uneven_s / 60,
	                    (double)b->uneven_s / 60, DAY_UNEVEN_MAX_S / 60.0);
	met &= print_target("Steps in an hour of steady traffic", (double)a->steady_steps, (double)b->steady_steps, 0);
	met &= print_target("Illegal steps", (double)a->illegal_steps, (double)b->illegal_steps, 0);
	print_pair("Times that a node was above it for more than ten minutes", (double)a->long_uneven,
	           (double)b->long_uneven);
	print_pair("Minutes in which some node was above it", uneven_minutes(a), uneven_minutes(b));
	print_pair("Hours of saturation, summed over the nodes", (double)a->saturated_s / 3600,
	           (double)b->saturated_s / 3600);
	printf("\nThe longest time above 1.3 times the mean ended at %02u:%02u\n", (unsigned)(a->uneven_until_s / 3600),
	       (unsigned)(a->uneven_until_s / 60 % 60));
	print_work(o, a);
	return met;
}

/* --- the chart ---------------------------------------------------------------------------------------------------- */

enum line { HOUR, MEAN, BUSIEST_ON, BUSIEST_OFF, UNEVEN, TRANSFERS, MOVES, SPLITS, LINES };

static void trace_lines(double line[LINES][DAY_MINUTES], const struct day_figures *on, const struct day_figures *off)
{
	for (size_t i = 0; i < DAY_MINUTES; i++) {
		const struct day_minute *m = &on->minute[i];

		line[HOUR][i] = (double)i / 60;
		line[MEAN][i] = 100 * m->mean;
		line[BUSIEST_ON][i] = m->busiest / m->mean;
		line[BUSIEST_OFF][i] = off->minute[i].busiest / off->minute[i].mean;
		line[UNEVEN][i] = m->uneven_s / 60.0;
		line[TRANSFERS][i] = m->steps[PLANNER_LEAD];
		line[MOVES][i] = m->steps[PLANNER_MOVE];
		line[SPLITS][i] = m->steps[PLANNER_SPLIT];
	}
}

static void draw(const char *subtitle, const struct day_figures *on, const struct day_figures *off, struct buf *out)
{
	double line[LINES][DAY_MINUTES];
	const struct chart_series series[] = {
		{ "mean", line[HOUR], line[MEAN], DAY_MINUTES },
		{ "balancing on", line[HOUR], line[BUSIEST_ON], DAY_MINUTES },
		{ "balancing off", line[HOUR], line[BUSIEST_OFF], DAY_MINUTES },
		{ "balancing on", line[HOUR], line[UNEVEN], DAY_MINUTES },
		{ "leadership transfers", line[HOUR], line[TRANSFERS], DAY_MINUTES },
		{ "replica moves", line[HOUR], line[MOVES], DAY_MINUTES },
		{ "splits", line[HOUR], line[SPLITS], DAY_MINUTES },
	};
	const struct chart_panel panels[] = {
		{ "Pressure, per cent", &series[0], 1, { 0 } },
		{ "Load of the busiest node, times the mean", &series[1], 2, { "1.3", DAY_UNEVEN } },
		{ "Minutes for which a node has been above 1.3 times the mean",
		  &series[3],
		  1,
		  { "target", DAY_UNEVEN_MAX_S / 60.0 } },
		{ "Steps a minute", &series[4], 3, { 0 } },
	};
	const struct chart_mark phases[] = {
		{ "steady", DAY_STEADY_FROM_S / 3600.0 },
		{ "shifting", DAY_STEADY_UNTIL_S / 3600.0 },
		{ "5 % more nodes", DAY_GROW_AT_S / 3600.0 },
	};

	trace_lines(line, on, off);
	chart_svg(&(struct chart){ "A simulated day of shifting heat", subtitle, "Hour", panels, ARRAY_LEN(panels),
	                           phases, ARRAY_LEN(phases) },
	          out);
}

static bool write_chart(const char *path, const char *subtitle, struct run on, struct run off)
{
	FILE *f = fopen(path, "w");
	struct buf svg = { 0 };
	bool written;

	draw(subtitle, on.figures, off.figures, &svg);
	written = f != NULL && fwrite(svg.p, 1, svg.n, f) == svg.n;
	written &= f != NULL && fclose(f) == 0;
	if (written)
		printf("The chart is in %s\n", path);
	else
		fprintf(stderr, "day: cannot write the chart to %s: %s\n", path, strerror(errno));
	buf_fini(&svg);
	return written;
}

int main(int argc, char **argv)
{
	static struct day_options o = { .nodes = 1000, .partitions = 100000, .seed = 1, .step_s = 10 };
	static const char *chart = "build/day.svg";
	static const struct opt opts[] = {
		OPT_U64(0, "nodes", "N", "nodes at midnight (1000)", &o.nodes, 3, 50000),
		OPT_U64(0, "partitions", "N", "partitions at midnight (100000)", &o.partitions, 1, 10000000),
		OPT_U64(0, "seed", "N", "decides the traffic and the noise (1)", &o.seed, 0, UINT64_MAX),
		OPT_U64(0, "step", "SECONDS", "simulated time between two plans (10)", &o.step_s, 1, 60),
		OPT_STR(0, "chart", "FILE", "where the SVG chart goes (build/day.svg)", &chart),
		OPT_END
	};
	static const struct opt_usage usage = { .program = "day",
		                                .what = "simulate a day of balancing in a large cluster",
		                                .opts = opts };
	struct run on, off;
	char *subtitle;
	bool good;

	opt_parse(&usage, argc, argv);
	subtitle = mem_fmt("%llu nodes, %llu partitions, a plan every %llu s, seed %llu", (unsigned long long)o.nodes,
	                   (unsigned long long)o.partitions, (unsigned long long)o.step_s, (unsigned long long)o.seed);
	printf("%s\n\n", subtitle);
	on = run_day(o, true);
	off = run_day(o, false);
	good = print_figures(&o, on, off);
	good &= write_chart(chart, subtitle, on, off);
	free(subtitle);
	free(on.figures);
	free(off.figures);
	return good ? 0 : 1;
}
