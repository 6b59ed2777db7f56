/* ddb-archive recover: restores all tables, users, roles and keys of a lost cluster into this one. */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/timestamp.h"
#include "cli/report.h"
#include "cmd.h"
#include "folder/folder.h"
#include "format/clusters.h"
#include "format/predecessor.h"
#include "home/canaries.h"
#include "pitr/history.h"
#include "restore/adopt.h"
#include "restore/recover_access.h"
#include "restore/recover_copy.h"
#include "restore/recover_read.h"
#include "restore/rejoin.h"
#include "restore/restore.h"
#include "run/control_plane.h"
#include "timeline/timeline.h"

struct recover {
	struct archive old;  /* this cluster, with the lost one's id */
	struct archive *own; /* gets the links to the lost cluster; NULL: it cannot be written */
	struct recover_copy copy;
	struct recover_plan plan;
	struct access_object access;
	const char *access_key;
	const char *repo; /* as --repo has named it, or NULL */
	bool dry, no_tables, merge, json;
};

/* --- planning ----------------------------------------------------------------------------------------------------- */

/* An abandoned attempt may not have archived any access records.  It had revoked none then, either. */
static int read_access(struct recover *r, const char *attempted)
{
	int code = access_object_get(&r->old, &r->access);

	if (code == 0 && r->copy.is_behind && r->access.version < r->copy.access) {
		log_err("the users, roles and access keys are not recovered: their latest version, which may have "
		        "revoked some of them, is missing from this copy of the archive");
		access_object_fini(&r->access);
	} else if (code == 0 && r->access.version == 0 && attempted[0] != '\0' && !r->copy.is_behind) {
		struct archive older = predecessor_view(&r->old, attempted);

		code = access_object_get(&older, &r->access);
	}
	if (code == DDB_EXIT_REFUSED && r->plan.n > 0) { /* they have changed since the kit was saved */
		log_err("the users, roles and access keys are not recovered, because they cannot be read");
		access_object_fini(&r->access);
		r->plan.incomplete = true;
		code = 0;
	}
	return code;
}

/* The folders of predecessors are listed only if tables come from them. */
static int fit_to_copies(struct recover *r)
{
	struct recover_plan *p = &r->plan;
	int code = recover_copy_fit(&r->copy, p);

	for (size_t i = 0; i < p->n && code == 0 && strcmp(p->v[i].cluster, r->old.id) != 0; i++) {
		struct archive of = predecessor_view(&r->old, p->v[i].cluster);
		struct recover_copy older;

		if (i > 0 && strcmp(of.id, p->v[i - 1].cluster) == 0)
			continue;
		if ((code = recover_copy_open(&older, &of)) == 0)
			code = recover_copy_fit(&older, p);
		recover_copy_close(&older);
	}
	return code;
}

/* Reject a time at which the table would lack writes, or its transactions with other tables may be torn. */
static int check_time(struct recover *r, const struct recover_plan_table *s)
{
	const struct recover_plan *p = &r->plan;
	uint64_t time = p->time > 0 ? p->time : s->common;
	const struct coverage_range *torn = coverage_range_at(&s->coverage, COVERAGE_TORN, time);
	bool is_late = time > s->common && strcmp(s->cluster, r->old.id) == 0;
	struct buf end = { 0 };

	if (p->apart || !(is_late || (torn != NULL && p->n > 1 && !p->inexact)))
		return p->inexact ? 0
		                  : history_check(&r->old, &s->coverage, bytes_str(s->name), COVERAGE_CLOCK, p->time);
	timestamp_print(&end, is_late ? s->common : torn->from);
	if (is_late)
		log_err("--to-time: the latest time to which all tables can be restored is %.*s; give that time, or "
		        "--apart to restore each table to its own latest time",
		        BYTES_ARG(end));
	else
		log_err("part of a transaction across tables may be missing because of a gap in the archive; give "
		        "--to-time %.*s, or --apart to accept incomplete transactions",
		        BYTES_ARG(end));
	buf_fini(&end);
	return DDB_EXIT_WINDOW;
}

/* This comes before any table is created, so that the operator can still choose otherwise. */
static void warn_of_intact_tables(const struct recover_plan *p)
{
	size_t tables = 0, with_backups = 0;

	for (const struct recover_plan_table *s = p->v; s < p->v + p->n; s++)
		if (!s->is_cut && s->time > 0 && s->time < s->wanted) {
			tables++;
			with_backups += recover_plan_backup(s, s->wanted) > s->time;
		}
	if (tables > 0)
		log_err("intact tables (%zu in all, %zu with a later backup) are also restored to the earlier time of "
		        "an incomplete table, to keep transactions atomic. To get their later writes, drop those that "
		        "are already recovered, and run this again with --apart",
		        tables, with_backups);
}

static int make_plan(struct recover *r)
{
	char attempted[PREDECESSOR_ID_DIGITS + 1] = "";
	int code = recover_copy_open(&r->copy, &r->old);

	do {
		if (code == 0 && !r->no_tables)
			code = recover_read(&r->old, &r->plan, attempted);
		if (code == 0)
			code = fit_to_copies(r);
	} while (code == 0 && recover_plan_retry(&r->plan));
	if (code == 0 && r->plan.names_n == 0)
		code = read_access(r, attempted);
	if (code == 0 && r->plan.n == 0 && r->access.version == 0)
		code = archive_error(&r->old, DDB_EXIT_NEGATIVE, "the repository has no %s of cluster %s",
		                     r->no_tables ? "users, roles or keys" : "table", r->old.id);
	if (code == 0)
		warn_of_intact_tables(&r->plan);
	for (size_t i = 0; i < r->plan.n && code == 0; i++)
		if (r->plan.v[i].name != NULL && r->plan.v[i].how != RECOVER_PLAN_DROPPED)
			code = check_time(r, &r->plan.v[i]);
	return code;
}

/* --- links -------------------------------------------------------------------------------------------------------- */

/* The tables matter more than the links, so a failure is only a warning. */
static void warn_unlinked(struct recover *r)
{
	log_warn("the lost cluster's backups and earlier restore times are not available here yet; when %s, run: "
	         "ddb-archive adopt --cluster %s",
	         r->copy.base > 0 ? "the copy is complete"
	                          : "this cluster can write its archive, and `ddb-archive probe` succeeds",
	         r->old.id);
	r->own = NULL;
}

/*
 * The link ends where the copy ends, so that the API offers no later time.  A manifest without its pages is not linked
 * at all, because every request about backups would then fail.
 */
static void link_cluster(struct recover *r)
{
	uint64_t complete = PREDECESSOR_COMPLETE;

	for (const struct recover_plan_table *s = r->plan.v; s < r->plan.v + r->plan.n; s++) {
		bool has_common_time = s->coverage.followed && s->how != RECOVER_PLAN_BACKUP;

		if (s->is_cut && s->time > 0 && strcmp(s->cluster, r->old.id) == 0)
			complete = MIN(complete, has_common_time ? s->time : PREDECESSOR_INCOMPLETE);
	}
	if (!r->dry && (r->own == NULL || r->copy.base > 0 || adopt_link(r->own, &r->old, complete) != 0))
		warn_unlinked(r);
}

static void link_table(struct recover *r, const struct recover_plan_table *s)
{
	struct archive of = predecessor_view(&r->old, s->cluster);

	if (r->dry || r->own == NULL || (s->time == 0 && s->how != RECOVER_PLAN_PEERS))
		return;
	if (adopt_table(r->own, &of, s->coverage.table, s->as) != 0)
		warn_unlinked(r);
}

/* --- restoring ---------------------------------------------------------------------------------------------------- */

static int restore_one(struct recover *r, const struct recover_plan_table *s)
{
	struct archive of = predecessor_view(&r->old, s->cluster);
	struct pitr p = { .groups = 0 };
	int code = folder_pin(&of, s->commit > 0 || strcmp(of.id, r->old.id) != 0 ? s->commit : r->copy.base);

	if (code == 0)
		code = pitr_table(&of, s->coverage.table, &p);
	if (code == 0 && s->how != RECOVER_PLAN_PEERS)
		code = restore_table(&of, &p, s->time, s->as, !s->earlier);
	else if (code == 0)
		code = rejoin_table(&r->old, s->name, &p.table, r->dry);
	pitr_fini(&p);
	return code;
}

static const char *leave_out(struct recover_plan_table *s, const char *result)
{
	s->how = RECOVER_PLAN_NONE;
	s->time = 0;
	return result;
}

/* Returns the text for the column `result`.  If an object is damaged or its key is missing, try an earlier backup. */
static const char *recover_table(struct recover *r, struct recover_plan_table *s)
{
	bool is_whole = !s->is_cut && s->time >= s->wanted;
	int code;

	if (s->how == RECOVER_PLAN_CREATED_LATER || s->how == RECOVER_PLAN_DROPPED)
		return s->how == RECOVER_PLAN_DROPPED ? "not needed" : "made later";
	if (s->how == RECOVER_PLAN_NONE) {
		log_err("table %s (%" PRIu64 ") is not recovered: %s", s->name != NULL ? s->name : "?",
		        s->coverage.table,
		        s->name == NULL ? "its definition is damaged or missing"
		        : s->is_cut     ? "the archive has no complete backup or history of it"
		                        : "the archive has no snapshot or backup of it that is early enough");
	} else if (control_plane_table(&r->old, s->as, 0) == CONTROL_PLANE_PRESENT) {
		if (r->plan.names_n == 0 && strcmp(s->as, CANARIES_TABLE) == 0)
			return leave_out(s, "not needed");
		log_err("table %s is not recovered: this cluster already has a table of that name", s->as);
	} else if (s->how == RECOVER_PLAN_PEERS) {
		if (restore_one(r, s) == 0)
			return r->dry ? "planned" : "filling";
	} else if (r->dry) {
		return "planned";
	} else {
		while (((code = restore_one(r, s)) == DDB_EXIT_NEGATIVE || code == DDB_EXIT_WINDOW ||
		        code == DDB_EXIT_REFUSED) &&
		       recover_plan_fall_back(s))
			is_whole = false;
		if (code == 0 && s->partial)
			log_err("table %s was a new replica that was still being filled, so items may be missing",
			        s->name);
		r->plan.incomplete |= !is_whole || s->partial;
		if (code == 0)
			return is_whole && !s->partial ? "recovered" : "recovered in part";
		if (code == DDB_EXIT_NEGATIVE)
			log_err("table %s is not recovered. If an object is damaged, `ddb-archive verify --cluster "
			        "%s%s%s` shows which times cannot be restored; then give an earlier --to-time",
			        s->as, s->cluster, r->repo != NULL ? " --repo " : "", r->repo != NULL ? r->repo : "");
	}
	r->plan.incomplete = true;
	return leave_out(s, "left out");
}

static void warn_of_time(const struct recover *r, const struct recover_plan_table *s)
{
	if (s->time == 0)
		return;
	if (s->time < r->plan.time && r->plan.time < s->coverage.time && !s->is_cut)
		log_warn("table %s: the requested time lies in a gap of its archive, so an earlier time is used",
		         s->name);
	if (strcmp(s->cluster, r->old.id) != 0)
		log_warn("table %s: the lost cluster %s%s, so the table comes from the archive of cluster %s, without "
		         "any later writes",
		         s->name, s->is_cut ? "has no complete archive of it" : "never archived it",
		         r->plan.time > 0 ? " by that time" : "", s->cluster);
	if (s->recovery && s->coverage.dropped == 0 && !s->earlier && s->common != UINT64_MAX &&
	    s->how != RECOVER_PLAN_COMMON_TIME && !r->plan.apart)
		log_warn("table %s cannot be restored to the same time as the other tables, so transactions across "
		         "tables may be restored only in part",
		         s->name);
}

static int show_plan(struct report *report, const struct recover_plan_table *s, const char *result)
{
	struct coverage_period window =
		recover_plan_period(s, s->how == RECOVER_PLAN_BACKUP || s->time == 0 ? UINT64_MAX : s->time);
	const char *source = s->how == RECOVER_PLAN_PEERS         ? "other regions"
	                     : s->time == 0                       ? "-"
	                     : s->how == RECOVER_PLAN_COMMON_TIME ? "common time"
	                     : s->how == RECOVER_PLAN_OWN_TIME    ? "own time"
	                                                          : "backup";

	REPORT_ROW(report, { "table", .text = s->name != NULL ? s->name : "?" },
	           { "state", .text = s->coverage.dropped > 0 || s->earlier ? "dropped"
	                              : s->coverage.followed                ? "followed"
	                                                                    : "not followed" },
	           { "from", REPORT_TIME, .number = window.from }, { "to", REPORT_TIME, .number = window.to },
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
		log_err("%s is damaged or missing, so the users, roles and access keys are not recovered",
		        r->access.name);
	else
		code = recover_access(&r->old, &r->access,
		                      &(struct recover_access_options){ r->access_key, r->merge, r->dry });
	r->plan.incomplete |= code != 0;
	return code == DDB_EXIT_USAGE || r->plan.n == 0 ? code : 0;
}

static int recover_tables(struct recover *r)
{
	size_t later = 0, dropped = 0;
	struct report report;
	int code = 0, ended;

	link_cluster(r);
	report_begin(&report, r->json);
	for (struct recover_plan_table *s = r->plan.v; s < r->plan.v + r->plan.n && code == 0; s++) {
		const char *result = recover_table(r, s);

		link_table(r, s);
		warn_of_time(r, s);
		later += s->how == RECOVER_PLAN_CREATED_LATER;
		dropped += s->how == RECOVER_PLAN_DROPPED;
		code = show_plan(&report, s, result);
	}
	report_sort(&report);
	ended = report_end(&report);
	if (dropped > 0)
		log_warn("%zu dropped table%s not recovered; to recover one, give its name; for all, give --dropped",
		         dropped, dropped == 1 ? " is" : "s are");
	if (code == 0 && later == r->plan.n)
		code = archive_error(&r->old, DDB_EXIT_WINDOW, "--to-time: all tables were created later");
	return code != 0 ? code : ended;
}

/* a: opened with o, which may name another repository or key than the agent uses. */
static int recover_cluster(struct recover *r, struct archive *a, const struct archive_options *o)
{
	struct archive_options usual = { .home = o->home, .quiet = o->quiet, .verbose = o->verbose };
	struct archive own;
	int code = make_plan(r);

	if (code == 0)
		code = bring_back_access(r);
	if (code == 0 && r->plan.n > 0) {
		bool opened = timeline_open(&own, &usual) == 0;

		r->own = o->repo == NULL || (opened && own.repo_hash == a->repo_hash) ? a : opened ? &own : NULL;
		code = recover_tables(r);
		if (opened && code == 0 && r->copy.base == 0)
			adopt_warn(&own, &r->old, o->repo != NULL ? o->repo : "the repository");
		timeline_close(&own);
	}
	return code == 0 && r->plan.incomplete ? DDB_EXIT_INCOMPLETE : code;
}

int cmd_recover(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct recover r = { .own = NULL };
	const char *cluster = NULL, *when = NULL;
	const struct opt opts[] = {
		OPT_FLAG('n', "dry-run", "only list the tables that would be restored", &r.dry),
		OPT_STR(0, "to-time", "TIME",
		        "restore to TIME (default: the latest time common to all tables with recovery)", &when),
		HISTORY_INEXACT_OPT(&r.plan.inexact),
		OPT_FLAG(0, "apart", "restore each table to its own latest time; transactions may be restored in part",
		         &r.plan.apart),
		OPT_FLAG(0, "plain", "restore global tables as regular tables instead of copying from other regions",
		         &r.plan.plain),
		OPT_FLAG(0, "dropped", "also restore the tables that had been dropped", &r.plan.dropped),
		OPT_STR(0, "access-key", "FILE", "the lost cluster's access.key (default: the one in the loaded kit)",
		        &r.access_key),
		OPT_FLAG(0, "no-tables", "recover only the users, roles and keys", &r.no_tables),
		OPT_FLAG(0, "merge", "add users, roles and keys even if the cluster has had some; revoked keys return",
		         &r.merge),
		OPT_FLAG('j', "json", "print one JSON object per line", &r.json),
		CLUSTERS_OPT(&cluster),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive recover",
		.operands = "[TABLE...]",
		.what = "restore all tables, users, roles and keys of a lost cluster into this one",
		.example = "ddb-archive recover --repo dir:lost-archive",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	struct archive a;

	clusters_check_id(&usage, cluster);
	if (i < argc && (r.no_tables || r.merge || r.access_key != NULL))
		opt_fail(&usage,
		         "with TABLE only that table is restored; leave out --no-tables, --merge and --access-key");
	if (when != NULL)
		r.plan.time = cmd_time(&usage, "--to-time", when, clock_wall_us());
	if (when != NULL && r.plan.time == 0)
		r.plan.time = 1; /* 0 would mean the latest */
	r.repo = o.repo;
	r.plan.names = argv + i;
	r.plan.names_n = (size_t)(argc - i);
	code = timeline_open(&a, &o);
	if (code == 0)
		code = clusters_find_lost(&a, &o, cluster, &r.old, &r.plan.incomplete);
	if (code == 0 && cluster != NULL)
		code = clusters_warn_of_successors(&a, &r.old);
	if (code == 0)
		code = recover_cluster(&r, &a, &o);
	access_object_fini(&r.access);
	recover_plan_fini(&r.plan);
	recover_copy_close(&r.copy);
	timeline_close(&a);
	return code;
}
