/* ddb-archive list: shows the contents of the archive. */
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "cli/report.h"
#include "cmd.h"
#include "format/chain.h"
#include "format/clusters.h"
#include "format/intent.h"
#include "format/inventory.h"
#include "format/lost_range.h"
#include "format/object.h"
#include "format/predecessor.h"

#define GAP_BYTES_MAX 1024

struct list {
	struct archive a;
	struct report report;
	bool segments, snapshots, gaps;
};

static int show_table(struct list *l, const struct inventory *i)
{
	uint64_t to = i->floor > 0 ? i->restorable_time : 0;
	int code = intent_limit(&l->a, i->table, &to);
	size_t snapshots = 0;

	if (code != 0)
		return code;
	for (size_t g = 0; g < i->groups; g++)
		for (size_t s = 0; s < i->group[g].snapshots; s++)
			snapshots += i->group[g].snapshot[s].whole;
	REPORT_ROW(&l->report, { "table", .text = i->name }, { "from", REPORT_TIME, .number = i->floor },
	           { "to", REPORT_TIME, .number = to }, { "size", REPORT_BYTES, .number = i->bytes },
	           { "partitions", REPORT_NUMBER, .number = i->groups },
	           { "snapshots", REPORT_NUMBER, .number = snapshots },
	           { "objects", REPORT_NUMBER, .number = i->objects });
	return report_flush(&l->report);
}

static int show_segments(struct list *l, const struct inventory *i, const struct inventory_group *g)
{
	for (size_t s = 0; s < g->segments; s++)
		REPORT_ROW(&l->report, { "table", .text = i->name }, { "partition", REPORT_NUMBER, .number = g->group },
		           { "slot", REPORT_NUMBER, .number = g->segment[s].first },
		           { "size", REPORT_BYTES, .number = g->segment[s].bytes });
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
		           { "items", REPORT_NUMBER, .number = snap->items, .none = !snap->read },
		           { "size", REPORT_BYTES, .number = snap->bytes },
		           { "state", .text = snap->read    ? "whole"
		                              : snap->whole ? "damaged"
		                                            : "unfinished" });
		code = report_flush(&l->report);
	}
	return code;
}

/* If segment s is a gap, set *gap, its last slot and the time at which it begins. */
static int read_gap(struct list *l, const struct inventory *i, const struct inventory_group *g, size_t s, bool *gap,
                    uint64_t *last, uint64_t *time)
{
	char *name = inventory_segment_name(&l->a, i->table, g->group, g->segment[s].first);
	struct buf raw = { 0 };
	enum repo_result r = repo_get(l->a.repo, name, &raw);
	int code = r == REPO_OK || r == REPO_ABSENT ? 0 : archive_failed(&l->a, name, r);
	struct bytes head;

	*gap = r == REPO_OK && object_open(buf_view(&raw), &head, NULL) && chain_is_gap(head);
	if (*gap) {
		*last = object_u64(head, "Last");
		*time = object_u64(head, "LastTime");
	}
	buf_fini(&raw);
	free(name);
	return code;
}

/* A gap has no entries, so only small segments are read.  It ends with the first snapshot after it. */
static int show_gaps(struct list *l, const struct inventory *i, const struct inventory_group *g)
{
	int code = 0;

	for (size_t s = 0; s < g->segments && code == 0; s++) {
		uint64_t last, time, end = 0;
		bool gap = false;

		if (g->segment[s].bytes <= GAP_BYTES_MAX)
			code = read_gap(l, i, g, s, &gap, &last, &time);
		if (code != 0 || !gap)
			continue;
		for (size_t k = g->snapshots; k > 0; k--)
			if (g->snapshot[k - 1].read && g->snapshot[k - 1].slot > last)
				end = g->snapshot[k - 1].time;
		REPORT_ROW(&l->report, { "table", .text = i->name }, { "partition", REPORT_NUMBER, .number = g->group },
		           { "from", REPORT_TIME, .number = time }, { "to", REPORT_TIME, .number = end },
		           { "from_slot", REPORT_NUMBER, .number = g->segment[s].first },
		           { "to_slot", REPORT_NUMBER, .number = last });
		code = report_flush(&l->report);
	}
	return code;
}

struct losses {
	struct list *l;
	const char *table;
};

static int show_loss(void *arg, const struct lost_range *loss)
{
	const struct losses *of = arg;

	REPORT_ROW(&of->l->report, { "table", .text = of->table },
	           { "partition", REPORT_NUMBER, .number = loss->group }, { "from", REPORT_TIME, .number = loss->from },
	           { "to", REPORT_TIME, .number = loss->to }, { "from_slot", REPORT_NUMBER, .none = true },
	           { "to_slot", REPORT_NUMBER, .none = true });
	return report_flush(&of->l->report);
}

static int list_table(void *arg, struct inventory *i)
{
	struct list *l = arg;
	int code = l->snapshots || l->gaps ? inventory_times(&l->a, i) : 0;

	if (code == 0 && !l->segments && !l->snapshots && !l->gaps)
		return show_table(l, i);
	for (size_t g = 0; g < i->groups && code == 0; g++)
		code = l->segments    ? show_segments(l, i, &i->group[g])
		       : l->snapshots ? show_snapshots(l, i, &i->group[g])
		                      : show_gaps(l, i, &i->group[g]);
	return code == 0 && l->gaps ? lost_range_each(&l->a, i->table, show_loss, &(struct losses){ l, i->name })
	                            : code;
}

int cmd_list(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct list l = { .segments = false };
	const char *cluster = NULL;
	bool json = false;
	struct archive a;
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		CLUSTERS_OPT(&cluster),
		OPT_FLAG(0, "segments", "list the segments of the log", &l.segments),
		OPT_FLAG(0, "snapshots", "list the snapshots", &l.snapshots),
		OPT_FLAG(0, "gaps", "list the times to which a partition cannot be restored", &l.gaps),
		OPT_FLAG('j', "json", "print one JSON object per line", &json),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive list",
		.operands = "[TABLE...]",
		.what = "list the archived tables and their restorable times",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code, ended;

	if (l.segments + l.snapshots + l.gaps > 1)
		opt_fail(&usage, "give one of --segments, --snapshots and --gaps");
	clusters_check_id(&usage, cluster);
	code = archive_open(&a, &o);
	l.a = cluster != NULL ? predecessor_view(&a, cluster) : a;
	report_begin(&l.report, json);
	if (code == 0)
		code = cluster != NULL ? clusters_need_other(&l.a) : clusters_need_own(&l.a, &o);
	if (code == 0)
		code = inventory_each(&l.a, argv + i, (size_t)(argc - i), list_table, &l);
	report_sort(&l.report);
	ended = report_end(&l.report);
	archive_close(&a);
	return code != 0 ? code : ended;
}
