#include "bench_go.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/signals.h"
#include "bench_report.h"
#include "cli/meter_line.h"
#include "os/privilege.h"

const char *const bench_go_workloads[] = { "a", "b", "c", "w", NULL };
const char *const bench_go_keys[] = { "uniform", "zipf", NULL };

int bench_go_find(const char *host, const char *port, struct sockaddr_storage *addr, socklen_t *n)
{
	struct addrinfo hints = { .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM }, *list;
	int rc = getaddrinfo(host, port, &hints, &list);

	if (rc != 0) {
		log_err("%s: %s", host, gai_strerror(rc));
		return DDB_EXIT_UNAVAILABLE;
	}
	memcpy(addr, list->ai_addr, list->ai_addrlen);
	*n = list->ai_addrlen;
	freeaddrinfo(list);
	return 0;
}

struct progress {
	const char *what;
	uint64_t start_us, wanted; /* wanted: items expected; 0: unknown */
	uint64_t batch;            /* if items are expected: how many a request puts */
	struct meter_line line;
};

static void show_progress(void *arg, const struct bench_stats *s)
{
	struct progress *p = arg;
	double seconds = (double)(clock_us() - p->start_us) * 1e-6;
	uint64_t items = s->answered_in_time * p->batch;

	if (p->wanted > 0)
		meter_line_show(&p->line, items < p->wanted ? items : p->wanted, p->wanted, "%s: ", p->what);
	else
		log_progress("%s: %.0f s, %llu responses, %llu errors", p->what, seconds,
		             (unsigned long long)s->answered_in_time, (unsigned long long)s->errors);
}

/* Follow plan at rate; 0: in a closed loop.  Returns as bench_engine_run does. */
static int run_plan(const struct bench_opts *o, const struct bench_target *t, struct bench_plan *plan, uint64_t rate,
                    struct progress p, struct bench_stats *s)
{
	struct bench_engine_opts e = {
		.addr = t->addr,
		.addr_n = t->addr_n,
		.connections = (unsigned)o->connections,
		.rate = rate,
		.warmup_us = o->warmup_ms * 1000,
		.duration_us = o->duration_ms * 1000,
		.timeout_us = o->timeout_ms * 1000,
		.plan = plan,
		.dialect = t->dialect,
		.tick = isatty(STDERR_FILENO) ? show_progress : NULL,
		.arg = &p,
	};
	int rc;

	p.start_us = clock_us();
	p.line = meter_line_begin("items", 0);
	p.line.meter.rate = true;
	if (p.wanted > 0) /* the meter's rate counts from its first line */
		meter_line_show(&p.line, 0, p.wanted, "%s: ", p.what);
	rc = bench_engine_run(&e, s);
	if (e.tick != NULL)
		log_progress("%s", "");
	return rc;
}

static int load(const struct bench_opts *o, const struct bench_target *t, struct bench_stats *s)
{
	struct bench_plan plan;
	uint64_t batch = o->batch ? BENCH_PLAN_BATCH_MAX : 1;

	bench_plan_init(&plan, BENCH_PLAN_LOAD, (enum bench_keys)o->keys, o->items, o->seed + 1);
	plan.batches = o->batch;
	if (run_plan(o, t, &plan, 0, (struct progress){ .what = "loading", .wanted = o->items, .batch = batch }, s) !=
	    0)
		return DDB_EXIT_UNAVAILABLE;
	if (s->interrupted)
		return DDB_EXIT_INCOMPLETE;
	if (isatty(STDERR_FILENO))
		fprintf(stderr, "loaded %llu items, %.0f/s\n", (unsigned long long)o->items,
		        bench_engine_throughput(s) * (double)batch);
	return DDB_EXIT_DONE;
}

static void plan_workload(const struct bench_opts *o, struct bench_plan *plan)
{
	bench_plan_init(plan, (enum bench_workload)o->workload, (enum bench_keys)o->keys, o->items, o->seed);
	plan->write = o->write;
	plan->hot = o->hot;
}

static int exit_code(const struct bench_target *t, const struct bench_stats *s)
{
	uint64_t good = 0;

	for (int i = 0; i < BENCH_PLAN_OPS; i++)
		good += s->latency[i].n;
	if (s->wrong > 0)
		return DDB_EXIT_NEGATIVE;
	if (s->interrupted)
		return DDB_EXIT_INCOMPLETE;
	if (good > 0)
		return DDB_EXIT_DONE;
	log_err("%s: no request succeeded%s%s", t->endpoint, s->types_n > 0 ? ": " : "",
	        s->types_n > 0 ? s->types[0].name : "");
	return DDB_EXIT_UNAVAILABLE;
}

static int measure(const struct bench_opts *o, const struct bench_target *t, struct bench_stats *s)
{
	struct bench_plan plan;
	struct buf out = { 0 };
	int code;

	plan_workload(o, &plan);
	if (run_plan(o, t, &plan, o->rate, (struct progress){ .what = "measuring" }, s) != 0)
		return DDB_EXIT_IO;
	if (o->json)
		bench_report_json(o, t, s, &out);
	else
		bench_report_text(o, t, s, &out);
	code = out_finish(&out);
	return code == DDB_EXIT_DONE ? exit_code(t, s) : code;
}

/* --- the sweep ---------------------------------------------------------------------------------------------------- */

static int find_sustainable(const struct bench_opts *o, const struct bench_target *t, struct bench_plan *plan,
                            struct bench_stats *s, struct bench_sweep *w)
{
	uint64_t rate;
	int code;

	if (run_plan(o, t, plan, 0, (struct progress){ .what = "finding the sustainable rate" }, s) != 0)
		return DDB_EXIT_IO;
	code = exit_code(t, s);
	if (code == DDB_EXIT_NEGATIVE)
		log_err("%s: %llu reads got a value that does not belong to their key", t->table,
		        (unsigned long long)s->wrong);
	if (code != DDB_EXIT_DONE)
		return code;
	rate = (uint64_t)bench_engine_throughput(s);
	if (rate < BENCH_SWEEP_RATE_MIN) {
		log_err("%s: %llu requests per second succeed, but a sweep needs %d; try a longer --duration, or more "
		        "--connections",
		        t->endpoint, (unsigned long long)rate, BENCH_SWEEP_RATE_MIN);
		return DDB_EXIT_UNAVAILABLE;
	}
	w->sustainable = rate < BENCH_ENGINE_RATE_MAX ? rate : BENCH_ENGINE_RATE_MAX;
	return DDB_EXIT_DONE;
}

static int run_step(const struct bench_opts *o, const struct bench_target *t, struct bench_plan *plan,
                    struct bench_stats *s, struct bench_sweep *w)
{
	uint64_t rate = bench_sweep_next_rate(w);
	char what[64];
	int code;

	snprintf(what, sizeof what, "step %zu of %d, %llu requests/s", w->n + 1, BENCH_SWEEP_STEPS,
	         (unsigned long long)rate);
	if (run_plan(o, t, plan, rate, (struct progress){ .what = what }, s) != 0)
		return DDB_EXIT_IO;
	code = exit_code(t, s);
	if (!s->interrupted && code != DDB_EXIT_UNAVAILABLE)
		bench_sweep_add(w, s);
	return code;
}

static int print_sweep(const struct bench_opts *o, const struct bench_target *t, const struct bench_sweep *w)
{
	struct buf out = { 0 };

	if (o->json)
		bench_report_sweep_json(o, t, w, &out);
	else
		bench_report_sweep_text(o, t, w, &out);
	return out_finish(&out);
}

/* The chart replaces path by a rename, which would fail for a directory, and would destroy a device or a link. */
static int check_chart(const char *path)
{
	struct file_writer file;
	struct stat st;

	if (lstat(path, &st) == 0 && !S_ISREG(st.st_mode)) {
		log_err("--chart %s: not a regular file; name another one, or give --no-chart", path);
		return DDB_EXIT_IO;
	}
	if (file_begin(&file, path, FILE_OUTPUT) != 0) {
		log_err("cannot write the chart %s: %m; name another file with --chart, or give --no-chart", path);
		return DDB_EXIT_IO;
	}
	file_abort(&file);
	return DDB_EXIT_DONE;
}

static int write_chart(const struct bench_opts *o, const struct bench_sweep *w)
{
	struct buf subtitle = { 0 }, svg = { 0 };
	int rc;

	if (w->n < BENCH_SWEEP_STEPS && access(o->chart, F_OK) == 0) {
		log_info("the sweep is incomplete, so the earlier chart in %s is kept", o->chart);
		return DDB_EXIT_DONE;
	}
	bench_report_workload(o, &subtitle);
	buf_u8(&subtitle, '\0');
	bench_sweep_chart(w, (const char *)subtitle.p, &svg);
	rc = privilege_replace(o->chart, buf_view(&svg), FILE_OUTPUT);
	if (rc == 0)
		log_info("the chart is in %s", o->chart);
	buf_fini(&subtitle);
	buf_fini(&svg);
	return rc == 0 ? DDB_EXIT_DONE : DDB_EXIT_IO;
}

static int sweep(const struct bench_opts *o, const struct bench_target *t, struct bench_stats *s)
{
	struct bench_sweep w = { .sustainable = o->rate };
	struct bench_plan plan;
	struct signals signals;
	/* A signal between two steps stays pending, and ends the next one. */
	int code = signals_open(&signals, (const int[]){ SIGINT, SIGTERM, 0 });

	if (code != DDB_EXIT_DONE)
		return code;
	plan_workload(o, &plan);
	if (w.sustainable == 0)
		code = find_sustainable(o, t, &plan, s, &w);
	while (code == DDB_EXIT_DONE && w.n < BENCH_SWEEP_STEPS)
		code = run_step(o, t, &plan, s, &w);
	w.interrupted = s->interrupted;
	if (print_sweep(o, t, &w) != DDB_EXIT_DONE)
		code = DDB_EXIT_IO;
	if (o->chart != NULL && w.n > 0 && write_chart(o, &w) != DDB_EXIT_DONE)
		code = DDB_EXIT_IO;
	signals_close(&signals);
	return code;
}

/* --- a whole run -------------------------------------------------------------------------------------------------- */

int bench_go(const struct bench_opts *given, const struct bench_target *t)
{
	struct bench_opts o = *given;
	struct bench_stats *s = mem_new(sizeof *s);
	int code = DDB_EXIT_DONE;

	while (o.seed == 0) { /* 32 bits, so that JSON readers do not round it */
		if (getrandom(&o.seed, sizeof(uint32_t), 0) < 0)
			o.seed = clock_us();
	}
	if (o.chart != NULL)
		code = check_chart(o.chart);
	if (code == DDB_EXIT_DONE && o.load)
		code = load(&o, t, s);
	if (code == DDB_EXIT_DONE && o.duration_ms > 0)
		code = o.sweep ? sweep(&o, t, s) : measure(&o, t, s);
	free(s);
	return code;
}
