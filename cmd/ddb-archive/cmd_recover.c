/* ddb-archive recover: restores all tables, users, roles and keys of a lost cluster into this one. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "cli/report.h"
#include "cmd.h"
#include "format/ahead_range.h"
#include "format/clusters.h"
#include "format/gap.h"
#include "format/predecessor.h"
#include "home/canaries.h"
#include "restore/adopt.h"
#include "restore/recover_access.h"
#include "restore/recover_plan.h"
#include "restore/recover_read.h"
#include "restore/rejoin.h"
#include "restore/restore.h"
#include "run/control_plane.h"
#include "timeline/timeline.h"

struct recover {
	struct archive old;         /* this cluster, with the lost one's id */
	struct archive *own;        /* gets the links to the lost cluster; NULL: it cannot be written */
	struct recover_plan *table; /* ascending by id */
	size_t tables;
	char **names; /* of the tables to recover; none: all */
	size_t names_n;
	struct access_object access;
	const char *access_key;
	bool dry, no_tables, merge, inexact, incomplete;
};

static int read_archive(struct recover *r, uint64_t time)
{
	const struct recover_read_options o = { r->names, r->names_n, r->inexact, time };
	int code = r->no_tables ? 0 : recover_read(&r->old, &o, &r->table, &r->tables, &r->incomplete);

	if (code == 0 && r->names_n == 0)
		code = access_object_get(&r->old, &r->access);
	if (code == 0 && r->tables == 0 && r->access.version == 0) {
		log_err("the repository has no %s of cluster %s", r->no_tables ? "users, roles or keys" : "table",
		        r->old.id);
		code = DDB_EXIT_NEGATIVE;
	}
	return code;
}

/* --- restoring ---------------------------------------------------------------------------------------------------- */

static int restore_one(struct recover *r, const struct recover_plan *s)
{
	struct archive of = predecessor_view(&r->old, s->cluster);
	struct pitr p;
	int code = pitr_table(&of, s->from, &p);

	if (code == 0)
		code = restore_table(&of, &p, s->time, s->as, !s->earlier);
	pitr_fini(&p);
	return code;
}

static int rejoin_one(struct recover *r, const struct recover_plan *s)
{
	struct archive of = predecessor_view(&r->old, s->cluster);
	struct pitr p;
	int code = pitr_table(&of, s->from, &p);

	if (code == 0)
		code = rejoin_check(&r->old, &p.table);
	if (code == 0 && !r->dry)
		code = rejoin_table(&r->old, &p.table);
	pitr_fini(&p);
	return code;
}

/* The tables matter more than the links, so a failure is only a warning. */
static void warn_unlinked(struct recover *r)
{
	log_warn("this cluster's archive cannot be written, so it lacks the backups and earlier times of the lost one; "
	         "when `ddb-archive probe` succeeds, run: ddb-archive adopt --cluster %s",
	         r->old.id);
	r->own = NULL;
}

static void link_cluster(struct recover *r)
{
	if (!r->dry && (r->own == NULL || adopt_link(r->own, &r->old) != 0))
		warn_unlinked(r);
}

static void link_table(struct recover *r, const struct recover_plan *s)
{
	struct archive of = predecessor_view(&r->old, s->cluster);

	if (r->dry || r->own == NULL || (s->time == 0 && s->how != RECOVER_PLAN_PEERS))
		return;
	if (adopt_table(r->own, &of, s->from, s->as) != 0)
		warn_unlinked(r);
}

static const char *leave_out(struct recover_plan *s, const char *result)
{
	s->how = RECOVER_PLAN_NONE;
	s->time = 0;
	return result;
}

/* Returns the text for the column `result`.  If the archive is damaged, fall back to an earlier backup. */
static const char *recover_table(struct recover *r, struct recover_plan *s)
{
	bool first = true;
	int code;

	if (s->how == RECOVER_PLAN_CREATED_LATER)
		return "made later";
	if (s->how == RECOVER_PLAN_NONE) {
		log_err("table %s (%" PRIu64 ") is left out: %s", s->name != NULL ? s->name : "?", s->id,
		        s->name == NULL ? "its definition is damaged or missing"
		                        : "the archive has no snapshot or backup of it that is early enough");
	} else if (control_plane_table(&r->old, s->as, 0) == CONTROL_PLANE_PRESENT) {
		if (r->names_n == 0 && strcmp(s->as, CANARIES_TABLE) == 0)
			return leave_out(s, "not needed");
		log_err("table %s is left out: this cluster has one of that name", s->as);
	} else if (s->how == RECOVER_PLAN_PEERS) {
		if (rejoin_one(r, s) == 0)
			return r->dry ? "planned" : "filling";
	} else if (r->dry) {
		return "planned";
	} else {
		while (((code = restore_one(r, s)) == DDB_EXIT_NEGATIVE || code == DDB_EXIT_WINDOW) &&
		       recover_plan_fall_back(s))
			first = false;
		if (code == 0 && s->partial)
			log_err("table %s was a new replica that was still being filled, so it may lack items",
			        s->name);
		r->incomplete |= !first || s->partial;
		if (code == 0)
			return first && !s->partial ? "recovered" : "recovered in part";
	}
	r->incomplete = true;
	return leave_out(s, "left out");
}

static int show_plan(struct report *report, const struct recover_plan *s, const char *result)
{
	const char *source = s->how == RECOVER_PLAN_PEERS         ? "other regions"
	                     : s->time == 0                       ? "-"
	                     : s->how == RECOVER_PLAN_COMMON_TIME ? "common time"
	                     : s->how == RECOVER_PLAN_OWN_TIME    ? "own time"
	                                                          : "backup";

	REPORT_ROW(report, { "table", .text = s->name != NULL ? s->name : "?" },
	           { "state", .text = s->dropped || s->earlier ? "dropped"
	                              : s->followed            ? "followed"
	                                                       : "not followed" },
	           { "from", REPORT_TIME, .number = s->restorable_time > 0 ? s->floor : 0 },
	           { "to", REPORT_TIME, .number = s->restorable_time },
	           { "backups", REPORT_NUMBER, .number = s->backups },
	           { "as", .text = s->time > 0 || s->how == RECOVER_PLAN_PEERS ? s->as : "-" },
	           { "time", REPORT_TIME, .number = s->time }, { "source", .text = source },
	           { "result", .text = result });
	return report_flush(report);
}

/* The tables matter more, so only a wrong --access-key keeps them from being restored. */
static int bring_back_access(struct recover *r)
{
	int code = DDB_EXIT_NEGATIVE;

	if (r->access.version == 0)
		return 0;
	if (r->access.damaged)
		log_err("%s is damaged, so the users, roles and keys are left out", r->access.name);
	else
		code = recover_access(&r->old, &r->access,
		                      &(struct recover_access_options){ r->access_key, r->merge, r->dry });
	r->incomplete |= code != 0;
	return code == DDB_EXIT_USAGE || r->tables == 0 ? code : 0;
}

/*
 * A time before a table's floor may lie before a gap, and be restorable.  If the operator has named a time within a
 * gap, the table's window is the last period before it.
 */
static int choose_period(struct recover *r, struct recover_plan *s, uint64_t time, bool named)
{
	struct archive of = predecessor_view(&r->old, s->cluster);
	struct gap *v = NULL;
	size_t n = 0;
	int code = s->name != NULL && time < s->floor ? gap_list(&of, s->from, &v, &n) : 0;

	while (n > 0 && (v[n - 1].floor > time || v[n - 1].floor == v[n - 1].from))
		n--;
	if (n > 0 && (time <= v[n - 1].from || named))
		s->floor = v[n - 1].floor;
	if (n > 0 && time > v[n - 1].from && named) {
		s->restorable_time = v[n - 1].from < s->restorable_time ? v[n - 1].from : s->restorable_time;
		log_warn("table %s: that time lies in a gap of its archive, so an earlier one is taken", s->name);
	}
	free(v);
	return code;
}

/* Refuse a time at which transactions across tables may be torn.  common: the latest time that all tables have. */
static int check_common(struct recover *r, uint64_t time, uint64_t common)
{
	struct ahead_range torn = { .to = 0 };
	struct buf end = { 0 };
	int code = r->tables > 1 && !r->inexact ? ahead_range_find(&r->old, AHEAD_RANGE_COMMON, time, &torn) : 0;

	if (code != 0 || (time <= common && torn.to == 0))
		return code;
	timestamp_print(&end, time > common ? common : torn.from);
	if (time > common)
		log_err("--to-time: the tables have no common time later than %.*s; --apart restores each to its own "
		        "latest time",
		        BYTES_ARG(end));
	else
		log_err("a gap may have taken a part of a transaction across tables; give --to-time %.*s, or --apart",
		        BYTES_ARG(end));
	buf_fini(&end);
	return DDB_EXIT_WINDOW;
}

static int recover_all(struct recover *r, const struct recover_plan_options *options, bool json)
{
	uint64_t common = recover_plan_common_time(r->table, r->tables);
	uint64_t time = options->time > 0 ? options->time : common;
	int code = options->apart ? 0 : check_common(r, time, common), ended;
	struct report report;
	size_t later = 0;

	for (size_t i = 0; i < r->tables && code == 0; i++)
		code = choose_period(r, &r->table[i], time, options->time > 0);
	if (code == 0)
		code = bring_back_access(r);
	if (code != 0 || r->tables == 0)
		return code;
	recover_plan_make(r->table, r->tables, options);
	link_cluster(r);
	report_begin(&report, json);
	for (struct recover_plan *s = r->table; s < r->table + r->tables && code == 0; s++) {
		const char *result = recover_table(r, s);

		link_table(r, s);
		if (s->time > 0 && strcmp(s->cluster, r->old.id) != 0)
			log_warn(
				"table %s: the lost cluster never archived it, so it comes from the archive of cluster "
				"%s, and lacks all later writes",
				s->name, s->cluster);
		if (s->recovery && !s->dropped && !s->earlier && s->time > 0 && common != UINT64_MAX &&
		    s->how != RECOVER_PLAN_COMMON_TIME && !options->apart)
			log_warn("table %s does not have the common time, so its transactions with other tables may be "
			         "torn",
			         s->name);
		later += s->how == RECOVER_PLAN_CREATED_LATER;
		code = show_plan(&report, s, result);
	}
	report_sort(&report);
	ended = report_end(&report);
	if (code == 0 && later == r->tables) {
		log_err("--to-time: all tables were created later");
		code = DDB_EXIT_WINDOW;
	}
	return code != 0 ? code : ended != 0 ? ended : r->incomplete ? DDB_EXIT_INCOMPLETE : 0;
}

/* a: opened with o, which may name another repository or key than the agent uses. */
static int recover_cluster(struct recover *r, struct archive *a, const struct archive_options *o,
                           const struct recover_plan_options *options, bool json)
{
	struct archive_options usual = { .home = o->home, .quiet = o->quiet, .verbose = o->verbose };
	struct archive own;
	bool opened;
	int code = read_archive(r, options->time);

	for (size_t t = 0; t < r->tables && code == 0 && !r->inexact; t++) {
		const struct recover_plan *s = &r->table[t];
		struct archive of = predecessor_view(&r->old, s->cluster);

		if (s->name != NULL)
			code = ahead_range_check(&of, s->from, bytes_str(s->name), options->time);
	}
	if (code != 0)
		return code;
	opened = timeline_open(&own, &usual) == 0;
	r->own = o->repo == NULL || (opened && own.repo_hash == a->repo_hash) ? a : opened ? &own : NULL;
	code = recover_all(r, options, json);
	if (opened && r->tables > 0 && (code == 0 || code == DDB_EXIT_INCOMPLETE))
		adopt_warn(&own, &r->old, o->repo != NULL ? o->repo : "the repository");
	timeline_close(&own);
	return code;
}

int cmd_recover(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct recover_plan_options options = { .time = 0 };
	struct recover r = { .tables = 0 };
	const char *cluster = NULL, *when = NULL;
	bool json = false;
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		CLUSTERS_OPT(&cluster),
		OPT_STR(0, "to-time", "TIME", "restore to TIME (the latest time common to the tables with recovery)",
		        &when),
		AHEAD_RANGE_OPT(&r.inexact),
		OPT_FLAG(0, "apart",
		         "restore each table to its own latest time; transactions across tables may be torn",
		         &options.apart),
		OPT_FLAG(0, "plain", "restore global tables as plain ones, instead of filling them from other regions",
		         &options.plain),
		OPT_STR(0, "access-key", "FILE", "the lost cluster's access.key, for its keys (the loaded kit's)",
		        &r.access_key),
		OPT_FLAG(0, "no-tables", "recover only the users, roles and keys", &r.no_tables),
		OPT_FLAG(0, "merge",
		         "add users, roles and keys to a cluster that has had some, even those it has revoked",
		         &r.merge),
		OPT_FLAG('n', "dry-run", "only list the tables that would be restored", &r.dry),
		OPT_FLAG('j', "json", "print one JSON object per line", &json),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive recover",
		.operands = "[TABLE...]",
		.what = "restore all tables, users, roles and keys of a lost cluster into this one",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	char id[CLUSTERS_ID_DIGITS + 1] = "";
	struct archive a;

	clusters_check_id(&usage, cluster);
	if (i < argc && (r.no_tables || r.merge || r.access_key != NULL))
		opt_fail(&usage,
		         "with TABLE only that table is restored; leave out --no-tables, --merge and --access-key");
	if (when != NULL)
		options.time = cmd_time(&usage, "--to-time", when, clock_wall_us());
	if (when != NULL && options.time == 0)
		options.time = 1; /* 0 would mean the latest */
	r.names = argv + i;
	r.names_n = (size_t)(argc - i);
	code = timeline_open(&a, &o);
	if (code == 0)
		code = clusters_find_lost(&a, &o, cluster, id);
	if (code == 0 && cluster != NULL)
		code = clusters_warn_of_successors(&a, id);
	r.old = predecessor_view(&a, id);
	if (code == 0)
		code = recover_cluster(&r, &a, &o, &options, json);
	access_object_fini(&r.access);
	recover_plan_free(r.table, r.tables);
	timeline_close(&a);
	return code;
}
