/* ddb-archive list: shows the contents of the archive. */

#include "cli/report.h"
#include "cmd.h"
#include "format/clusters.h"
#include "format/inventory.h"
#include "format/predecessor.h"
#include "pitr/history.h"
#include "timeline/timeline.h"

#define GAP_BYTES_MAX 1024

struct list {
	struct archive a;
	struct report report;
	bool segments, snapshots, gaps;
};

static int show_table(struct list *l, const struct inventory *i)
{
	struct coverage_period window = history_window(&i->coverage);
	size_t snapshots = 0;

	for (size_t g = 0; g < i->groups; g++)
		for (size_t s = 0; s < i->group[g].snapshots; s++)
			snapshots += i->group[g].snapshot[s].end.key != NULL;
	REPORT_ROW(&l->report, { "table", .text = i->name }, { "from", REPORT_TIME, .number = window.from },
	           { "to", REPORT_TIME, .number = history_whole(&i->coverage, window.to) },
	           { "size", REPORT_BYTES, .number = i->bytes }, { "partitions", REPORT_NUMBER, .number = i->groups },
	           { "snapshots", REPORT_NUMBER, .number = snapshots },
	           { "objects", REPORT_NUMBER, .number = i->objects });
	return report_flush(&l->report);
}

static int show_segments(struct list *l, const struct inventory *i, const struct inventory_group *g)
{
	for (size_t s = 0; s < g->segments; s++)
		REPORT_ROW(&l->report, { "table", .text = i->name }, { "partition", REPORT_NUMBER, .number = g->group },
		           { "slot", REPORT_NUMBER, .number = g->segment[s].first },
		           { "size", REPORT_BYTES, .number = g->segment[s].row.bytes });
	return report_flush(&l->report);
}

static int show_snapshots(struct list *l, const struct inventory *i, const struct inventory_group *g)
{
	int code = 0;

	for (size_t s = 0; s < g->snapshots && code == 0; s++) {
		const struct inventory_snapshot *snap = &g->snapshot[s];

		REPORT_ROW(&l->report, { "table", .text = i->name }, { "partition", REPORT_NUMBER, .number = g->group },
		           { "slot", REPORT_NUMBER, .number = snap->slot },
		           { "time", REPORT_TIME, .number = snap->time },
		           { "items", REPORT_NUMBER, .number = snap->items, .none = !snap->is_complete },
		           { "size", REPORT_BYTES, .number = snap->bytes },
		           { "state", .text = snap->is_complete       ? "whole"
		                              : snap->end.key != NULL ? "damaged"
		                                                      : "unfinished" });
		code = report_flush(&l->report);
	}
	return code;
}

/* A gap ends with the first snapshot after it. */
static void show_gap(struct list *l, const struct inventory *i, const struct inventory_group *g,
                     const struct segment *s)
{
	uint64_t end = 0;

	for (size_t k = g->snapshots; k > 0; k--)
		if (g->snapshot[k - 1].is_complete && g->snapshot[k - 1].slot > s->last)
			end = g->snapshot[k - 1].time;
	REPORT_ROW(&l->report, { "table", .text = i->name }, { "partition", REPORT_NUMBER, .number = g->group },
	           { "from", REPORT_TIME, .number = s->last_time }, { "to", REPORT_TIME, .number = end },
	           { "from_slot", REPORT_NUMBER, .number = s->first }, { "to_slot", REPORT_NUMBER, .number = s->last });
}

/* A gap has no entries, so of the segments from format 1 only the small ones are read. */
static int show_gaps(struct list *l, const struct inventory *i, const struct inventory_group *g)
{
	int code = 0;

	for (size_t begin = 0, end = 0; begin < g->segments && code == 0; begin = ++end) {
		while (end < g->segments && g->segment[end].row.bytes <= GAP_BYTES_MAX)
			end++;
		code = inventory_load_heads(&l->a, g, begin, end);
	}
	for (size_t s = 0; s < g->segments; s++)
		if (g->segment[s].has_head && g->segment[s].is_gap)
			show_gap(l, i, g, &g->segment[s]);
	return code == 0 ? report_flush(&l->report) : code;
}

/* A push that finds a snapshot of format 1 missing records a gap, too, for which no partition has a segment. */
static int show_damage(struct list *l, const struct inventory *i)
{
	unsigned kinds = COVERAGE_LOST;

	for (const struct inventory_group *g = i->group; g < i->group + i->groups; g++)
		for (size_t s = 0; s < g->segments; s++)
			kinds = g->segment[s].is_gap ? COVERAGE_DAMAGE : kinds;
	for (size_t k = 0; k < i->coverage.ranges; k++) {
		const struct coverage_range *r = &i->coverage.range[k];

		if ((r->kind & kinds) != 0)
			REPORT_ROW(&l->report, { "table", .text = i->name },
			           { "partition", REPORT_NUMBER, .number = r->group, .none = r->group == 0 },
			           { "from", REPORT_TIME, .number = r->from },
			           { "to", REPORT_TIME, .number = r->to != COVERAGE_OPEN ? r->to : 0 },
			           { "from_slot", REPORT_NUMBER, .none = true },
			           { "to_slot", REPORT_NUMBER, .none = true });
	}
	return report_flush(&l->report);
}

static int list_table(void *arg, struct inventory *i)
{
	struct list *l = arg;
	int code = 0;

	if (!l->segments && !l->snapshots && !l->gaps)
		return show_table(l, i);
	for (size_t g = 0; g < i->groups && code == 0; g++)
		code = l->segments    ? show_segments(l, i, &i->group[g])
		       : l->snapshots ? show_snapshots(l, i, &i->group[g])
		                      : show_gaps(l, i, &i->group[g]);
	return code == 0 && l->gaps ? show_damage(l, i) : code;
}

int cmd_list(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct list l = { .segments = false };
	const char *cluster = NULL;
	bool json = false;
	struct archive a;
	const struct opt opts[] = {
		OPT_FLAG(0, "segments", "list the segments of the log", &l.segments),
		OPT_FLAG(0, "snapshots", "list the snapshots", &l.snapshots),
		OPT_FLAG(0, "gaps", "list the times to which a partition cannot be restored", &l.gaps),
		OPT_FLAG('j', "json", "print one JSON object per line", &json),
		CLUSTERS_OPT(&cluster),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive list",
		.operands = "[TABLE...]",
		.what = "list the archived tables and their restorable times",
		.example = "ddb-archive list music",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code, ended;

	if (l.segments + l.snapshots + l.gaps > 1)
		opt_fail(&usage, "give one of --segments, --snapshots and --gaps");
	clusters_check_id(&usage, cluster);
	code = timeline_open(&a, &o);
	l.a = cluster != NULL ? predecessor_view(&a, cluster) : a;
	report_begin(&l.report, json);
	if (code == 0)
		code = cluster != NULL ? clusters_need_other(&l.a) : clusters_need_own(&l.a, &o);
	if (code == 0)
		code = inventory_each(&l.a, argv + i, (size_t)(argc - i), list_table, &l);
	report_sort(&l.report);
	ended = report_end(&l.report);
	timeline_close(&a);
	return code != 0 ? code : ended;
}
