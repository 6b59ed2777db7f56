/* ddb-archive restore: restores a table to a point in time, or prints the items that it had then. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/out.h"
#include "base/timestamp.h"
#include "cmd.h"
#include "data/namespace.h"
#include "format/clusters.h"
#include "format/inventory.h"
#include "format/predecessor.h"
#include "import/import.h"
#include "json/item_json.h"
#include "pitr/history.h"
#include "pitr/pitr.h"
#include "push/push.h"
#include "restore/restore.h"
#include "timeline/timeline.h"

#define OUT_BYTES (256u << 10)

struct restore {
	struct archive a; /* a view of the archive that has the table */
	struct pitr pitr;
	uint64_t time;
	bool inexact;
	struct buf out;
};

/* --- printing ----------------------------------------------------------------------------------------------------- */

static int print_item(void *arg, struct bytes item)
{
	struct restore *r = arg;
	int code = 0;

	item_json_item(&(struct json_write){ .b = &r->out }, item, true);
	buf_str(&r->out, "\n");
	if (r->out.n >= OUT_BYTES) {
		code = out_write(buf_view(&r->out));
		buf_clear(&r->out);
	}
	return code;
}

static int print_items(struct restore *r)
{
	int code = 0;

	for (size_t i = 0; i < r->pitr.groups && code == 0; i++)
		code = pitr_items(&r->a, &r->pitr, i, r->time, print_item, r);
	if (code == 0)
		code = out_write(buf_view(&r->out));
	buf_fini(&r->out);
	return code;
}

/* Resume the restore or import that keeps a table closed.  give_up: NULL, or the reason to fail it. */
static int resume(struct archive *a, const struct archive_options *o, const char *table, const char *give_up)
{
	char id[JOB_STATE_ID_MAX];
	struct job_state r;
	int code = import_of(a, table, id);

	if (code != 0)
		return code;
	if (id[0] == '\0')
		return restore_resume(a, table, give_up);
	code = job_state_open(a, IMPORT_KIND, id, &r);
	if (code == 0 && r.is_done)
		code = restore_end_import(&r);
	else if (code == 0)
		code = give_up != NULL ? restore_give_up_import(&r, give_up) : import_run(&r, o);
	job_state_close(&r);
	return code;
}

/* --- choosing the table and the time ------------------------------------------------------------------------------ */

struct choice {        /* among the tables that have had one name */
	uint64_t time; /* 0: the latest */
	const char *name;
	uint64_t table, created;
	struct archive of; /* the archive that has it */
	uint64_t end;      /* of the link to that archive; UINT64_MAX: it is the named one */
	uint64_t last;     /* the newest table of that name in the named archive */
};

/*
 * Choose the last table that existed at that time, or else the first.  After a fork or a rescue one table is in several
 * archives, and the latest counts.  link: to the archive; NULL: it is the named one.
 */
static int choose_in(struct archive *a, const struct predecessor *link, struct choice *c)
{
	uint64_t until = c->time > 0 ? c->time : UINT64_MAX, end = link != NULL ? link->end : UINT64_MAX;
	struct inventory *v;
	size_t n;
	int code = inventory_list(a, &v, &n);

	for (const struct inventory *i = v; i < v + n && code == 0; i++) {
		uint64_t created = inventory_created(i);
		bool is_better = c->created > until ? created < c->created : created > c->created && created <= until;

		if (strcmp(i->name, c->name) != 0 || (link != NULL && link->is_fork && created > end))
			continue;
		/* Within one archive the ids have the order, whatever the clocks did. */
		if (c->table == 0 ||
		    (end == c->end ? created <= until : is_better || (created == c->created && end > c->end)))
			*c = (struct choice){ c->time, c->name, i->table, created, *a, end, c->last };
		if (link == NULL)
			c->last = i->table;
	}
	inventory_free(v, n);
	return code;
}

/* restorable_time: a final time of the table that has the name now; 0: there is none. */
static int find_table(struct restore *r, const char *name, uint64_t restorable_time)
{
	struct choice c = { .time = r->time, .name = name };
	int code = choose_in(&r->a, NULL, &c);

	if (code == 0 && (restorable_time == 0 || r->time > 0)) {
		struct predecessor_walk w = predecessor_walk_begin(&r->a);

		while (predecessor_walk_next(&w))
			w.code = choose_in(&w.view, w.link, &c);
		code = predecessor_walk_end(&w);
	}
	if (code == 0 && c.table == 0)
		return archive_error(&r->a, DDB_EXIT_NEGATIVE, "table %s: the archive has no table of this name", name);
	if (code == 0 && r->time > 0)
		code = history_find(&c.of, &c.table, r->time);
	if (code != 0)
		return code;
	r->a = c.of;
	code = pitr_table(&r->a, c.table, &r->pitr);
	if (code == DDB_EXIT_NEGATIVE)
		log_err("table %s: its definition in the archive is damaged", name);
	if (restorable_time > 0 && c.table == c.last && !predecessor_is_view(&r->a))
		r->pitr.restorable_time = restorable_time;
	else if (!r->inexact)
		r->pitr.restorable_time = history_whole(&r->pitr.coverage, r->pitr.restorable_time);
	return code;
}

/* Sets r->a, and r->pitr with the latest time to which it can be restored. */
static int find_source(struct restore *r, const char *name, bool offline)
{
	struct archive named = r->a;
	int code = find_table(r, name, offline || predecessor_is_view(&named) ? 0 : push_now(&named, name));

	if (code == 0 && strcmp(r->a.id, named.id) != 0)
		code = predecessor_limit(&named, r->a.id, &r->pitr.restorable_time);
	if (code == 0 && !offline)
		code = timeline_confirm(&r->a);
	if (code != 0 || r->pitr.restorable_time > 0 || r->pitr.coverage.time > 0)
		return code;
	/* Of a table that was dropped before its retention period, prune has kept only what the backups need. */
	code = history_last_backup(&r->a, r->pitr.table.id, UINT64_MAX, &r->pitr.restorable_time);
	if (code == 0 && r->time == 0 && r->pitr.restorable_time > 0)
		log_warn("table %s: only its backups are left in the archive, so the latest backup is restored", name);
	return code;
}

/* r->time is 0, or the time that text names. */
static int choose_time(struct restore *r, const char *text)
{
	const struct coverage *c = &r->pitr.coverage;
	struct buf end = { 0 };
	int code = r->inexact ? 0 : history_check(&r->a, c, r->pitr.table.name, COVERAGE_CLOCK, r->time);

	/* The archive has had these writes, so leaving them out needs an explicit time. */
	if (code == 0 && r->time == 0 && r->pitr.restorable_time < c->time)
		code = history_check(&r->a, c, r->pitr.table.name, COVERAGE_DAMAGE, c->time);
	if (code == 0 && r->time == 0 && r->pitr.restorable_time < c->time && history_latest(c) < c->time)
		log_warn("table %.*s: its last writes cannot be restored; see `ddb-archive list --gaps`",
		         BYTES_ARG(r->pitr.table.name));
	if (r->time == 0)
		r->time = r->pitr.restorable_time;
	if (code == 0)
		code = history_check(&r->a, c, r->pitr.table.name, COVERAGE_LOST, r->time);
	if (code != 0 || r->time <= r->pitr.restorable_time)
		return code;
	timestamp_print(&end, r->pitr.restorable_time);
	log_err("--to-time %s: the archive ends at %.*s", text, BYTES_ARG(end));
	buf_fini(&end);
	return DDB_EXIT_WINDOW;
}

static int make_table(struct restore *r, const char *name, bool quiet)
{
	int code = restore_table(&r->a, &r->pitr, r->time, name, false);
	struct buf time = { 0 };

	timestamp_print(&time, r->time);
	log_limit(quiet ? LOG_LEVEL_ERR : LOG_LEVEL_INFO);
	if (code == 0)
		log_info("table %s is restored from table %.*s, as of %.*s", name, BYTES_ARG(r->pitr.table.name),
		         BYTES_ARG(time));
	buf_fini(&time);
	return code;
}

int cmd_restore(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const char *text = NULL, *as = NULL, *give_up = NULL, *cluster = NULL;
	bool print = false, offline = false, fill = false;
	struct restore r = { .time = 0 };
	const struct opt opts[] = {
		OPT_STR(0, "as", "NAME", "name of the new table", &as),
		OPT_STR(0, "to-time", "TIME",
		        "restore to TIME, such as \"10 minutes ago\" (default: the latest restorable time)", &text),
		OPT_FLAG(0, "print", "print the items for ddb load instead of creating a table", &print),
		OPT_FLAG(0, "fill", NULL, &fill),
		OPT_FLAG(0, "offline", "use only the archive; do not ask the cluster for newer writes", &offline),
		OPT_LAST(0, "give-up", "WHY", NULL, &give_up),
		HISTORY_INEXACT_OPT(&r.inexact),
		CLUSTERS_OPT(&cluster),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive restore",
		.operands = "TABLE",
		.what = "restore a table to a point in time",
		.example = "ddb-archive restore music --as music-restored",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	struct archive a;

	clusters_check_id(&usage, cluster);
	if ((as != NULL) + print + fill != 1)
		opt_fail(&usage, "give either --as or --print");
	if (as != NULL && !namespace_name_ok(bytes_str(as)))
		opt_fail(&usage,
		         "--as %s: a table name must consist of 3 to 255 letters, digits, or the characters _ . -", as);
	if (text != NULL)
		r.time = cmd_time(&usage, "--to-time", text, clock_wall_us());
	if (text != NULL && r.time == 0)
		r.time = 1; /* 0 would mean the latest */
	code = offline || cluster != NULL ? timeline_open(&a, &o) : timeline_enter(&a, &o);
	r.a = cluster != NULL ? predecessor_view(&a, cluster) : a;
	if (code == 0 && cluster != NULL && !fill)
		code = clusters_need_other(&r.a);
	if (code == 0 && fill)
		code = resume(&a, &o, argv[i], give_up);
	else if (code == 0 && (code = find_source(&r, argv[i], offline)) == 0 && (code = choose_time(&r, text)) == 0)
		code = print ? print_items(&r) : make_table(&r, as, o.quiet);
	pitr_fini(&r.pitr);
	timeline_close(&a);
	return code;
}
