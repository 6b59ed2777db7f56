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
#include "format/backup.h"
#include "format/clusters.h"
#include "format/gap.h"
#include "format/intent.h"
#include "format/inventory.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "format/retention.h"
#include "format/restorable_time.h"
#include "restore/adopt.h"
#include "restore/recover_keyring.h"
#include "restore/recover_plan.h"
#include "restore/rejoin.h"
#include "restore/restore.h"
#include "run/control_plane.h"
#include "verify/verify.h"

struct recover {
	struct archive old;         /* this cluster, with the lost one's id */
	struct archive *own;        /* gets the links to the lost cluster; NULL: it cannot be written */
	struct recover_plan *table; /* ascending by id */
	size_t tables;
	char **names; /* of the tables to recover; none: all */
	size_t names_n;
	struct item_build build;
	struct keyring keyring;
	const char *access_key;
	bool dry, no_tables, merge, inexact, incomplete;
};

/* --- what the archive has ----------------------------------------------------------------------------------------- */

static struct recover_plan *find_table(struct recover *r, uint64_t id)
{
	for (size_t i = 0; i < r->tables; i++)
		if (r->table[i].id == id)
			return &r->table[i];
	return NULL;
}

/* Of a table that was dropped long ago, prune has kept only what its backups need. */
static bool has_only_backups(struct archive *a, const struct inventory *i)
{
	struct retention keep = { .n = 0 };
	bool only = i->pruned > 0 && retention_load(a, i->table, i->pruned, &keep) == 0;

	for (size_t g = 0; g < i->groups && only; g++)
		only = retention_any(&keep, i->group[g].group) &&
		       retention_of(&keep, i->group[g].group, UINT64_MAX - 1) == NULL;
	retention_fini(&keep);
	return only;
}

static int add_table(void *arg, struct inventory *i)
{
	struct recover *r = arg;
	bool ended = has_only_backups(&r->old, i), recovery = false;
	struct table t;

	if (i->definition.n > 0 && table_init(&t, i->definition)) {
		recovery = t.recovery;
		table_fini(&t);
	}
	if (!ended && verify_missing_tail(&r->old, i) > 0) {
		log_err("table %s: its newest segments are missing, so it may lack writes from before the time that is "
		        "listed",
		        i->name);
		r->incomplete = true;
	}
	MEM_PUSH(r->table, r->tables,
	         (struct recover_plan){ .id = i->table,
	                                .name = i->definition.n > 0 ? mem_str(i->name) : NULL,
	                                .begins = inventory_created(i),
	                                .floor = i->floor,
	                                .restorable_time = ended ? 0 : i->restorable_time,
	                                .dropped = ended,
	                                .plain = rejoin_was_plain(i->definition),
	                                .recovery = recovery,
	                                .global = rejoin_is_wanted(i->definition),
	                                .partial = rejoin_was_filling(i->definition) });
	return 0;
}

static int by_time(const void *pa, const void *pb)
{
	const uint64_t *a = pa, *b = pb;

	return *a < *b ? -1 : *a > *b;
}

static bool is_wanted(const struct recover *r, struct bytes name)
{
	for (size_t i = 0; i < r->names_n; i++)
		if (bytes_is(name, r->names[i]))
			return true;
	return r->names_n == 0;
}

/* Include backups that are marked as lost, because this repository may be an intact copy. */
static bool add_backup(void *arg, const char *id)
{
	struct recover *r = arg;
	struct bytes is, name;
	struct recover_plan *s;

	if (backup_get(&r->old, id, false, &r->build) != 0) {
		r->incomplete = true;
		return true;
	}
	is = item_build_view(&r->build);
	name = object_bytes(is, "TableName");
	s = find_table(r, object_u64(is, "Table"));
	if (object_u64(is, "Time") == 0 || !is_wanted(r, name))
		return true;
	if (s == NULL || s->name == NULL) {
		log_err("table %.*s has the backup %s, but its definition is damaged or missing", BYTES_ARG(name), id);
		r->incomplete = true;
		return true;
	}
	MEM_PUSH(s->backup, s->backups, object_u64(is, "Time"));
	qsort(s->backup, s->backups, sizeof *s->backup, by_time);
	/* A replica may have been kept as the last copy after its final backup. */
	if (!s->plain || !rejoin_was_removed(object_bytes(is, "Definition")))
		s->dropped |= bytes_is(object_bytes(is, "Type"), "SYSTEM");
	return true;
}

static int read_followed(struct recover *r)
{
	char *prefix = mem_fmt("%s/reach/", r->old.id), *there = NULL;
	struct restorable_time *restorable_time;
	size_t n;
	int code = restorable_time_get(&r->old, &restorable_time, &n);

	for (size_t i = 0; i < n; i++) {
		struct recover_plan *s = find_table(r, restorable_time[i].table);

		if (s != NULL) {
			s->listed = true;
			/* The restorable times are not rewritten when recovery is turned off for the last table. */
			s->followed = restorable_time[i].followed && !s->dropped &&
			              (s->recovery || r->old.archives_all);
		} else if (restorable_time[i].followed && r->names_n == 0) {
			log_err("table %" PRIu64 " was archived continuously, but all its objects are missing",
			        restorable_time[i].table);
			r->incomplete = true;
		}
	}
	if (code == 0 && n == 0 && repo_first(r->old.repo, prefix, NULL, &there) == REPO_OK && there != NULL) {
		log_err("%s is damaged: tables may be restored to earlier times than possible, and not to a common "
		        "time",
		        there);
		r->incomplete = true;
	}
	free(there);
	free(prefix);
	free(restorable_time);
	return code;
}

static int read_intents(struct recover *r)
{
	struct intent *v;
	size_t n;
	int code = intent_list(&r->old, &v, &n);

	for (size_t i = 0; i < r->tables; i++) {
		struct recover_plan *s = &r->table[i];
		struct intent whole = intent_merge(v, n, s->id);

		s->common = whole.common;
		if (whole.own < s->restorable_time)
			s->restorable_time = whole.own;
	}
	free(v);
	return code;
}

static int read_tables(struct recover *r)
{
	int code = inventory_each(&r->old, r->names, r->names_n, add_table, r);

	if (code == 0)
		code = job_state_list(&r->old, BACKUP_KIND, add_backup, r);
	if (code == 0)
		code = read_followed(r);
	if (code == 0 && !r->inexact)
		code = read_intents(r);
	return code;
}

static int read_archive(struct recover *r)
{
	int code = r->no_tables ? 0 : read_tables(r);

	if (code == 0 && r->names_n == 0)
		code = keyring_get(&r->old, &r->keyring);
	if (code == 0 && r->tables == 0 && r->keyring.version == 0) {
		log_err("the repository has no %s of cluster %s", r->no_tables ? "users, roles or keys" : "table",
		        r->old.id);
		code = DDB_EXIT_NEGATIVE;
	}
	return code;
}

/* --- restoring ---------------------------------------------------------------------------------------------------- */

static int restore_one(struct recover *r, const struct recover_plan *s)
{
	struct pitr p;
	int code = pitr_table(&r->old, s->id, &p);

	if (code == 0)
		code = restore_table(&r->old, &p, s->time, s->as, !s->earlier);
	pitr_fini(&p);
	return code;
}

static int rejoin_one(struct recover *r, const struct recover_plan *s)
{
	struct pitr p;
	int code = pitr_table(&r->old, s->id, &p);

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
	if (!r->dry && (r->own == NULL || predecessor_link(r->own, &r->old) != 0))
		warn_unlinked(r);
}

static void link_table(struct recover *r, const struct recover_plan *s)
{
	if (r->dry || r->own == NULL || (s->time == 0 && s->how != RECOVER_PLAN_PEERS))
		return;
	if (adopt_table(r->own, &r->old, s->id, s->as) != 0)
		warn_unlinked(r);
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
	s->how = RECOVER_PLAN_NONE;
	s->time = 0;
	return "left out";
}

static int show_table(struct report *report, const struct recover_plan *s, const char *result)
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
static int recover_access(struct recover *r)
{
	int code = DDB_EXIT_NEGATIVE;

	if (r->keyring.version == 0)
		return 0;
	if (r->keyring.damaged)
		log_err("%s is damaged, so the users, roles and keys are left out", r->keyring.name);
	else
		code = recover_keyring(&r->old, &r->keyring,
		                       &(struct recover_keyring_options){ r->access_key, r->merge, r->dry });
	r->incomplete |= code != 0;
	return code == DDB_EXIT_USAGE || r->tables == 0 ? code : 0;
}

/*
 * A time before a table's floor may lie before a gap, and be restorable.  If the operator has named a time within a
 * gap, the table's window is the last period before it.
 */
static int choose_period(struct recover *r, struct recover_plan *s, uint64_t time, bool named)
{
	struct gap *v = NULL;
	size_t n = 0;
	int code = s->name != NULL && time < s->floor ? gap_list(&r->old, s->id, &v, &n) : 0;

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
		code = recover_access(r);
	if (code != 0 || r->tables == 0)
		return code;
	recover_plan_make(r->table, r->tables, options);
	link_cluster(r);
	report_begin(&report, json);
	for (struct recover_plan *s = r->table; s < r->table + r->tables && code == 0; s++) {
		const char *result = recover_table(r, s);

		link_table(r, s);
		if (s->recovery && !s->dropped && !s->earlier && s->time > 0 && common != UINT64_MAX &&
		    s->how != RECOVER_PLAN_COMMON_TIME && !options->apart)
			log_warn("table %s does not have the common time, so its transactions with other tables may be "
			         "torn",
			         s->name);
		later += s->how == RECOVER_PLAN_CREATED_LATER;
		code = show_table(&report, s, result);
	}
	report_sort(&report);
	ended = report_end(&report);
	if (code == 0 && later == r->tables) {
		log_err("--to-time: all tables were created later");
		code = DDB_EXIT_WINDOW;
	}
	return code != 0 ? code : ended != 0 ? ended : r->incomplete ? DDB_EXIT_INCOMPLETE : 0;
}

/* A table that a recovered cluster never archived is still in the archive of the cluster before it. */
static void warn_of_older_tables(struct recover *r)
{
	struct predecessor_origin *origin = NULL;
	struct predecessor *older = NULL;
	size_t origins = 0, n = 0;

	if (predecessor_origins(&r->old, &origin, &origins) == 0)
		predecessor_list(&r->old, &older, &n);
	for (size_t p = 0; p < n; p++) {
		size_t missing = 0;

		for (size_t i = 0; i < origins; i++)
			missing += strcmp(origin[i].id, older[p].id) == 0 && find_table(r, origin[i].table) == NULL;
		if (missing > 0)
			log_warn("the lost cluster had recovered %zu table%s that its own archive lacks; to see what "
			         "can "
			         "be had, repeat this command with --cluster %s --dry-run",
			         missing, missing == 1 ? "" : "s", older[p].id);
	}
	free(origin);
	free(older);
}

/* a: opened with o, which may name another repository or key than the agent uses. */
static int recover_cluster(struct recover *r, struct archive *a, const struct archive_options *o,
                           const struct recover_plan_options *options, bool json)
{
	struct archive_options usual = { .home = o->home, .quiet = o->quiet, .verbose = o->verbose };
	struct archive own;
	bool opened;
	int code = read_archive(r);

	if (!r->no_tables && r->names_n == 0 && (code == 0 || code == DDB_EXIT_NEGATIVE))
		warn_of_older_tables(r);
	for (size_t t = 0; t < r->tables && code == 0 && !r->inexact; t++)
		if (r->table[t].name != NULL)
			code = ahead_range_check(&r->old, r->table[t].id, bytes_str(r->table[t].name), options->time);
	if (code != 0)
		return code;
	opened = archive_open(&own, &usual) == 0;
	r->own = o->repo == NULL || (opened && own.repo_hash == a->repo_hash) ? a : opened ? &own : NULL;
	code = recover_all(r, options, json);
	if (opened && r->tables > 0 && (code == 0 || code == DDB_EXIT_INCOMPLETE))
		adopt_warn(&own, &r->old, o->repo != NULL ? o->repo : "the repository");
	archive_close(&own);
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
		OPT_STR(0, "access-key", "FILE", "the lost cluster's access.key, for its keys (HOME/access.key)",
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
	item_build_init(&r.build);
	code = archive_open(&a, &o);
	if (code == 0)
		code = clusters_find_lost(&a, &o, cluster, id);
	r.old = predecessor_view(&a, id);
	if (code == 0)
		code = recover_cluster(&r, &a, &o, &options, json);
	keyring_fini(&r.keyring);
	recover_plan_free(r.table, r.tables);
	item_build_fini(&r.build);
	archive_close(&a);
	return code;
}
