#include <stdint.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/timestamp.h"
#include "cli/figure.h"
#include "cli/layout.h"
#include "cli/report.h"
#include "status/events.h"
#include "status/top.h"

#define EVENT_TIME_COLUMNS 22

/* --- rows */

static char *rate_text(double v)
{
	return v == 0 ? mem_str("0") : mem_fmt(v < 99.95 ? "%.1f" : "%.0f", v);
}

static char *ms(double v)
{
	return v == 0 ? mem_str("-") : mem_fmt(v < 9.95 ? "%.1f ms" : "%.0f ms", v);
}

static char *lag(double v)
{
	return v < 9999.5 ? mem_fmt("%.0f ms", v) : mem_fmt("%.0f s", v / 1000);
}

/* A terminal gets the units of `ddb status`.  Scripts know the decimal ones. */
static char *bytes(double v)
{
	if (isatty(STDOUT_FILENO))
		return mem_str(figure_bytes((uint64_t)v).text);
	return v < 1e9 ? mem_fmt("%.0f MB", v / 1e6) : mem_fmt("%.0f GB", v / 1e9);
}

/* Takes ownership of shown. */
static struct report_value real(struct report *r, const char *name, const char *title, double v, char *shown)
{
	return (struct report_value){ name,          REPORT_REAL,    .real = v,
		                      .decimals = 3, .title = title, .shown = report_keep(r, shown) };
}

static struct report_value per_second(struct report *r, const char *name, double v)
{
	return real(r, name, NULL, v, rate_text(v));
}

/* A figure that nodes of earlier versions do not report. */
static struct report_value percent_cell(struct report *r, const char *name, double v, bool measured)
{
	return (struct report_value){
		name,          REPORT_REAL,         .real = v,
		.decimals = 1, .absent = !measured, .shown = measured ? report_fmt(r, "%.0f %%", v) : "-",
	};
}

static struct report_value json_only(struct report_value v)
{
	v.hidden = true;
	return v;
}

/* Every JSON object begins with these two members. */
#define TIME_AND_KIND(t, kind)                                      \
	{ "time", REPORT_TIME, .number = (t)->us, .hidden = true }, \
	{                                                           \
		"kind", .text = kind, .hidden = true                \
	}

static void put_tables(const struct top *t, size_t most, bool json, struct buf *out)
{
	struct report r;

	report_begin(&r, json);
	for (size_t i = 0; i < t->tables && i < most; i++) {
		const struct top_table *x = &t->table[i];

		REPORT_ROW(&r, TIME_AND_KIND(t, "table"),
		           { "table", .text = x->name, .cut = true, .colour = x->failed > 0 ? "red" : NULL },
		           per_second(&r, "requests", x->requests), real(&r, "mean_ms", "MEAN", x->ms, ms(x->ms)),
		           per_second(&r, "refused", x->refused), per_second(&r, "throttled", x->throttled),
		           per_second(&r, "failed", x->failed),
		           real(&r, "read_units", "RCU", x->read_units, rate_text(x->read_units)),
		           real(&r, "write_units", "WCU", x->write_units, rate_text(x->write_units)));
	}
	report_end_in(&r, out);
}

static void put_ops(const struct top *t, size_t most, bool json, struct buf *out)
{
	struct report r;

	report_begin(&r, json);
	for (size_t i = 0; i < t->ops && i < most; i++) {
		const struct top_op *x = &t->op[i];
		double p50 = metrics_parse_times_at(&x->times, NULL, 0.5),
		       p99 = metrics_parse_times_at(&x->times, NULL, 0.99);

		REPORT_ROW(&r, TIME_AND_KIND(t, "operation"),
		           { "operation", .text = x->name, .cut = true, .colour = x->failed > 0 ? "red" : NULL },
		           per_second(&r, "requests", x->requests), real(&r, "p50_ms", "P50", p50, ms(p50)),
		           real(&r, "p99_ms", "P99", p99, ms(p99)), per_second(&r, "refused", x->refused),
		           per_second(&r, "failed", x->failed));
	}
	report_end_in(&r, out);
}

static void put_callers(const struct top *t, size_t most, bool json, struct buf *out)
{
	struct report r;

	report_begin(&r, json);
	for (size_t i = 0; i < t->callers && i < most; i++) {
		const struct top_caller *x = &t->caller[i];

		REPORT_ROW(&r, TIME_AND_KIND(t, "caller"),
		           { "caller", .text = x->name, .cut = true, .colour = top_is_wasteful(x) ? "yellow" : NULL },
		           { "operation", .text = x->op }, { "table", .text = x->table, .cut = true },
		           per_second(&r, "requests", x->requests), per_second(&r, "units", x->units),
		           { .title = "RETURNED",
		             .form = REPORT_REAL,
		             .shown = x->scanned > 0 ? report_fmt(&r, "%.1f %%", 100 * x->returned / x->scanned)
		                                     : "-" },
		           json_only(per_second(&r, "scanned", x->scanned)),
		           json_only(per_second(&r, "returned", x->returned)),
		           { "wasteful", REPORT_BOOL, .number = top_is_wasteful(x), .hidden = true });
	}
	report_end_in(&r, out);
}

static void put_parts(const struct top *t, size_t most, bool json, struct buf *out)
{
	struct report r;

	report_begin(&r, json);
	for (size_t i = 0; i < t->parts && i < most; i++) {
		const struct top_part *x = &t->part[i];

		REPORT_ROW(&r, TIME_AND_KIND(t, "partition"),
		           { "table", .text = x->table, .title = "PARTITION OF", .cut = true },
		           { "partition", REPORT_NUMBER, .number = x->group, .title = "NUMBER" },
		           per_second(&r, "reads", x->reads), per_second(&r, "writes", x->writes),
		           percent_cell(&r, "heat", x->heat, x->measured));
	}
	report_end_in(&r, out);
}

static void add_node(struct report *r, const struct top *t, const struct top_node *x)
{
	enum { LEADS = 5 }; /* the first value that only a node that is up has */
	struct report_value v[] = {
		TIME_AND_KIND(t, "node"),
		{ "node", .text = x->name, .cut = true,
		  .colour = !x->up                 ? "red"
		            : top_has_slow_disk(x) ? "yellow"
		                                   : NULL },
		{ "zone", .text = x->zone, .cut = true },
		{ "up", REPORT_BOOL, .number = x->up, .hidden = true },
		[LEADS] = { "leads", REPORT_NUMBER, .number = (uint64_t)x->leads },
		per_second(r, "requests", x->requests),
		per_second(r, "refused", x->refused),
		real(r, "sync_p99_ms", isatty(STDOUT_FILENO) ? "SYNC-P99" : "SYNC", x->sync_ms, ms(x->sync_ms)),
		real(r, "behind_p99_ms", "BEHIND", x->behind_ms, ms(x->behind_ms)),
		{ "free_bytes", REPORT_NUMBER, .number = (uint64_t)x->free_bytes, .title = "FREE",
		  .shown = report_keep(r, bytes(x->free_bytes)) },
		real(r, "cpu", NULL, x->cpu, mem_fmt("%.0f %%", x->cpu * 100)),
		percent_cell(r, "pressure", x->pressure, x->measured),
		json_only(percent_cell(r, "loop", x->loop, x->measured)),
		json_only(percent_cell(r, "syncs", x->syncs, x->measured)),
		{ "slow_disk", REPORT_BOOL, .number = top_has_slow_disk(x), .hidden = true },
	};

	for (size_t i = LEADS; !x->up && i < ARRAY_LEN(v); i++) {
		v[i].absent = true;
		v[i].shown = i == LEADS ? "away" : NULL;
	}
	report_row(r, v, ARRAY_LEN(v));
}

static void put_nodes(const struct top *t, size_t most, bool json, struct buf *out)
{
	struct report r;

	report_begin(&r, json);
	for (size_t i = 0; i < t->nodes && i < most; i++)
		add_node(&r, t, &t->node[i]);
	report_end_in(&r, out);
}

static void put_links(const struct top *t, size_t most, bool json, struct buf *out)
{
	struct report r;

	report_begin(&r, json);
	for (size_t i = 0; i < t->links && i < most; i++) {
		const struct top_link *x = &t->link[i];

		REPORT_ROW(&r, TIME_AND_KIND(t, "link"),
		           { "table", .text = x->table, .title = "LINK OF", .cut = true,
		             .colour = x->failing ? "red" : NULL },
		           { "from", .text = x->from }, real(&r, "lag_ms", "LAG", x->lag_ms, lag(x->lag_ms)),
		           { "failing", REPORT_BOOL, .number = x->failing });
	}
	report_end_in(&r, out);
}

static void (*const put_list[])(const struct top *t, size_t most, bool json, struct buf *out) = {
	put_tables, put_parts, put_nodes, put_links, put_ops, put_callers,
};

void top_show_json(const struct top *t, struct buf *out)
{
	struct report r;

	report_begin(&r, true);
	REPORT_ROW(&r, TIME_AND_KIND(t, "cluster"), per_second(&r, "requests", t->requests),
	           real(&r, "p99_ms", NULL, t->ms, NULL), per_second(&r, "throttled", t->throttled),
	           per_second(&r, "failed", t->failed));
	report_end_in(&r, out);
	for (size_t i = 0; i < ARRAY_LEN(put_list); i++)
		put_list[i](t, SIZE_MAX, true, out);
}

/* --- the screen */

static size_t count_lines(struct bytes text)
{
	size_t n = 0;

	for (size_t i = 0; i < text.n; i++)
		n += text.p[i] == '\n';
	return n;
}

static void put_wrapped_event(const struct events_line *e, struct buf *out)
{
	struct buf line = { 0 };
	char *time;

	events_put(e, &line);
	time = mem_copy(line.p, EVENT_TIME_COLUMNS);
	layout_line(out, time, "%.*s", (int)line.n - EVENT_TIME_COLUMNS - 1, (const char *)line.p + EVENT_TIME_COLUMNS);
	free(time);
	buf_fini(&line);
}

/* Print the events, without the `but` oldest ones. */
static void put_events(const struct top *t, size_t but, struct buf *out)
{
	struct bytes rest = buf_view(&t->events);
	struct events_line e;

	while (events_next(&rest, &e)) {
		if (but > 0)
			but--;
		else if (e.number > 0)
			(isatty(STDOUT_FILENO) ? put_wrapped_event : events_put)(&e, out);
		events_line_fini(&e);
	}
}

static void put_head(const struct top *t, struct buf *out)
{
	char *requests = rate_text(t->requests), *throttled = rate_text(t->throttled), *failed = rate_text(t->failed),
	     *p99 = ms(t->ms);
	struct buf when = { 0 };

	timestamp_print(&when, t->us);
	buf_fmt(out, "%.*sZ  %s requests/s, p99 %s, %s throttled, %s failed\n", 19, (const char *)when.p, requests, p99,
	        throttled, failed);
	if (t->away.n > 0)
		layout_line(out, "", "no answer from%.*s", BYTES_ARG(t->away));
	top_findings(t, out);
	buf_fini(&when);
	free(requests);
	free(throttled);
	free(failed);
	free(p99);
}

/*
 * Divide `room` lines among n lists by max-min fairness: equal shares, and what one list does not need goes to the
 * others.
 */
static void share_lines(size_t room, const size_t *wanted, size_t *given, size_t n)
{
	size_t left = n, rest = room;
	bool more = true;

	for (size_t i = 0; i < n; i++)
		given[i] = SIZE_MAX;
	while (more && left > 0) {
		size_t each = rest / left;

		more = false;
		for (size_t i = 0; i < n; i++)
			if (given[i] == SIZE_MAX && wanted[i] <= each) {
				given[i] = wanted[i];
				rest -= wanted[i];
				left--;
				more = true;
			}
	}
	for (size_t i = 0; i < n; i++)
		if (given[i] == SIZE_MAX) {
			given[i] = rest / left;
			rest -= given[i];
			left--;
		}
}

/* The events get only the lines that the lists leave. */
void top_show_text(const struct top *t, size_t lines, struct buf *out)
{
	enum { LISTS = ARRAY_LEN(put_list) };
	size_t wanted[LISTS] = { t->tables, t->parts, t->nodes, t->links, t->ops, MIN(t->callers, TOP_CALLERS) };
	size_t given[LISTS], taken, dropped = 0;
	struct buf events = { 0 };

	if (lines == 0)
		lines = SIZE_MAX;
	put_head(t, out);
	taken = count_lines(buf_view(out));
	for (size_t i = 0; i < LISTS; i++)
		taken += wanted[i] > 0 ? 2 : 0;
	share_lines(lines - MIN(lines, taken), wanted, given, LISTS);
	for (size_t i = 0; i < LISTS; i++) {
		buf_str(out, given[i] > 0 ? "\n" : "");
		put_list[i](t, given[i], false, out);
	}
	taken = count_lines(buf_view(out)) + 1;
	do {
		buf_clear(&events);
		put_events(t, dropped++, &events);
	} while (count_lines(buf_view(&events)) > lines - MIN(lines, taken));
	buf_str(out, events.n > 0 ? "\n" : "");
	buf_bytes(out, buf_view(&events));
	buf_fini(&events);
}
