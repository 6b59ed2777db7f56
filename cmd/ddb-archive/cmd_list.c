/* ddb-archive list: shows the contents of the archive. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "cli/report.h"
#include "cmd.h"
#include "data/attr.h"
#include "format/chain.h"
#include "format/clusters.h"
#include "format/intent.h"
#include "format/inventory.h"
#include "format/lost_range.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "timeline/timeline.h"

#define GAP_BYTES_MAX 1024

struct list {
	struct archive a;
	struct report report;
	bool segments, snapshots, gaps;
	bool has_intents;
	struct intent *intent; /* of all tables */
	size_t intents;
	struct lost_range *loss; /* likewise, without their reasons */
	size_t losses;
};

/* The intents are listed after the restorable times, so that none from before those is missed. */
static int show_table(struct list *l, const struct inventory *i)
{
	uint64_t to = i->floor > 0 ? i->restorable_time : 0;
	int code = l->has_intents ? 0 : intent_list(&l->a, &l->intent, &l->intents);
	size_t snapshots = 0;

	if (code != 0)
		return code;
	l->has_intents = true;
	to = MIN(to, intent_merge(l->intent, l->intents, i->table).own);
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

/* A gap ends with the first snapshot after it. */
static int show_gap(struct list *l, const struct inventory *i, const struct inventory_group *g, struct bytes head)
{
	uint64_t last = attr_number(head, "Last"), end = 0;

	for (size_t k = g->snapshots; k > 0; k--)
		if (g->snapshot[k - 1].read && g->snapshot[k - 1].slot > last)
			end = g->snapshot[k - 1].time;
	REPORT_ROW(&l->report, { "table", .text = i->name }, { "partition", REPORT_NUMBER, .number = g->group },
	           { "from", REPORT_TIME, .number = attr_number(head, "LastTime") },
	           { "to", REPORT_TIME, .number = end },
	           { "from_slot", REPORT_NUMBER, .number = attr_number(head, "First") },
	           { "to_slot", REPORT_NUMBER, .number = last });
	return report_flush(&l->report);
}

/* A gap has no entries and is never merged, so only small plain segments are read. */
static int show_gaps(struct list *l, const struct inventory *i, const struct inventory_group *g)
{
	struct segment *small = mem_new(g->segments * sizeof *small);
	struct segment_reader r;
	struct bytes head;
	size_t n = 0;
	int code = 0;

	for (size_t s = 0; s < g->segments; s++)
		if (g->segment[s].bytes <= GAP_BYTES_MAX && !segment_is_merged(&g->segment[s]))
			small[n++] = g->segment[s];
	segment_reader_init(&r, inventory_log(&l->a, i, g), small, 0, n);
	while (code == 0 && segment_reader_next(&r)) {
		if (r.result != REPO_OK && r.result != REPO_ABSENT)
			code = archive_failed(&l->a, r.name, r.result);
		else if (object_open(buf_view(&r.raw), &head, NULL) && chain_is_gap(head))
			code = show_gap(l, i, g, head);
	}
	segment_reader_fini(&r);
	free(small);
	return code;
}

static int add_loss(void *arg, const struct lost_range *loss)
{
	struct list *l = arg;

	MEM_PUSH(l->loss, l->losses, (struct lost_range){ loss->table, loss->group, loss->from, loss->to, BYTES_NONE });
	return 0;
}

static int show_losses(struct list *l, const struct inventory *i)
{
	for (size_t k = 0; k < l->losses; k++) {
		const struct lost_range *loss = &l->loss[k];

		if (loss->table == i->table)
			REPORT_ROW(&l->report, { "table", .text = i->name },
			           { "partition", REPORT_NUMBER, .number = loss->group },
			           { "from", REPORT_TIME, .number = loss->from },
			           { "to", REPORT_TIME, .number = loss->to },
			           { "from_slot", REPORT_NUMBER, .none = true },
			           { "to_slot", REPORT_NUMBER, .none = true });
	}
	return report_flush(&l->report);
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
	return code == 0 && l->gaps ? show_losses(l, i) : code;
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
	code = timeline_open(&a, &o);
	l.a = cluster != NULL ? predecessor_view(&a, cluster) : a;
	report_begin(&l.report, json);
	if (code == 0)
		code = cluster != NULL ? clusters_need_other(&l.a) : clusters_need_own(&l.a, &o);
	if (code == 0 && l.gaps)
		code = lost_range_each(&l.a, add_loss, &l);
	if (code == 0)
		code = inventory_each(&l.a, argv + i, (size_t)(argc - i), list_table, &l);
	report_sort(&l.report);
	ended = report_end(&l.report);
	free(l.intent);
	free(l.loss);
	timeline_close(&a);
	return code != 0 ? code : ended;
}
