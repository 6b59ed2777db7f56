/* ddb-archive status: shows how far the archive lags, as a table, as an exit code and as metrics. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "cli/report.h"
#include "cmd.h"
#include "data/table.h"
#include "format/access_object.h"
#include "format/findings.h"
#include "format/inventory.h"
#include "os/privilege.h"
#include "pitr/history.h"
#include "run/control_plane.h"
#include "run/cron.h"
#include "timeline/timeline.h"
#include "verify/alarms.h"
#include "verify/verify.h"

struct row {
	char *name;
	uint64_t table, floor, restorable_time, bytes;
	bool recovery;
};

struct status {
	struct archive a;
	struct row *row;
	size_t rows;
	uint64_t now, max_lag_ms;
	bool quiet;
};

static struct row *row_for(struct status *s, const char *name)
{
	for (size_t k = 0; k < s->rows; k++)
		if (strcmp(s->row[k].name, name) == 0)
			return &s->row[k];
	MEM_PUSH(s->row, s->rows, (struct row){ .name = mem_str(name) });
	return &s->row[s->rows - 1];
}

/* If a name was reused, the newest table counts, as in restore. */
static int add_archived(void *arg, struct inventory *i)
{
	struct status *s = arg;
	struct row *r = row_for(s, i->name);
	struct table t;

	r->table = i->table;
	r->floor = history_window(&i->coverage).from;
	r->restorable_time = history_latest(&i->coverage);
	r->bytes = i->bytes;
	r->recovery = table_init(&t, i->definition) && t.recovery;
	table_fini(&t);
	return 0;
}

/* The cluster's answer overrides the archived definition. */
static int add_live(void *arg, const char *name, uint64_t id)
{
	struct status *s = arg;
	struct row *r = row_for(s, name);

	if (r->table != id)
		r->floor = r->restorable_time = r->bytes = 0; /* these belonged to an older table of that name */
	r->recovery = true;
	return 0;
}

static int ask_cluster(struct status *s)
{
	if (!control_plane_is_up(&s->a))
		return 0;
	for (size_t k = 0; k < s->rows; k++)
		s->row[k].recovery = false;
	return control_plane_each(&s->a, CONTROL_PLANE_PITR, add_live, s);
}

static uint64_t lag_us(const struct status *s, const struct row *r)
{
	return s->now > r->restorable_time ? s->now - r->restorable_time : 0;
}

/* By the agent of any host, or by a run of verify on this one, which writes nothing if all is well. */
static uint64_t last_verified(struct archive *a)
{
	struct findings_state state;
	struct last_run last;

	findings_get_state(a, &state);
	cron_last(a, "verify", &last);
	return archive_is_configured(a) ? MAX(state.listed, last.done) : state.listed;
}

static int show_rows(struct status *s, bool json)
{
	uint64_t verified = last_verified(&s->a);
	struct report report;

	report_begin(&report, json);
	for (size_t k = 0; k < s->rows; k++) {
		const struct row *r = &s->row[k];

		REPORT_ROW(&report, { "table", .text = r->name }, { "recovery", .text = r->recovery ? "on" : "off" },
		           { "lag", REPORT_SECONDS, .number = lag_us(s, r) / 1000000, .none = r->restorable_time == 0 },
		           { "from", REPORT_TIME, .number = r->floor },
		           { "to", REPORT_TIME, .number = r->restorable_time },
		           { "size", REPORT_BYTES, .number = r->bytes },
		           { "verified", REPORT_TIME, .number = verified });
	}
	report_sort(&report);
	return report_end(&report);
}

/* The column `verified` has only the time of the last check, which a reader could take for a success. */
static int mention_losses(struct archive *a)
{
	struct alarms sum;
	int code = alarms_read(a, &sum);

	if (code == 0 && sum.losses > 0)
		log_warn("%s", sum.text);
	free(sum.text);
	return code;
}

/* They are no table, so they get a note instead of a row. */
static int mention_access(struct archive *a)
{
	size_t n[ACCESS_SETTING + 1] = { 0 };
	enum access_kind kind;
	struct bytes name;
	struct access_object k;
	int code = access_object_get(a, &k);

	for (struct cur c = cur_of(buf_view(&k.records)); !k.damaged && cur_rest(&c).n > 0;)
		if (access_record_identify(cur_lenbytes(&c), &kind, &name))
			n[kind]++;
	if (k.damaged)
		log_warn("%s is damaged, so the users, roles and access keys cannot be recovered; "
		         "run `ddb-archive mend`",
		         k.name);
	else if (code == 0 && k.version > 0)
		log_warn("the archive also has the users (%zu) and roles (%zu) with their policies, and the access "
		         "keys (%zu)",
		         n[ACCESS_USER], n[ACCESS_ROLE], n[ACCESS_KEY]);
	access_object_fini(&k);
	return code;
}

static int check_lag(const struct status *s)
{
	int code = 0;

	for (size_t k = 0; k < s->rows && s->max_lag_ms > 0; k++) {
		const struct row *r = &s->row[k];

		if (!r->recovery || lag_us(s, r) <= s->max_lag_ms * 1000)
			continue;
		if (r->restorable_time == 0)
			log_err("table %s: point-in-time recovery is enabled, but nothing is archived", r->name);
		else
			log_err("table %s: the archive lags by %" PRIu64 " s, but --max-lag allows only %" PRIu64 " s",
			        r->name, lag_us(s, r) / 1000000, s->max_lag_ms / 1000);
		code = DDB_EXIT_NEGATIVE;
	}
	return code;
}

/* --- metrics ------------------------------------------------------------------------------------------------------ */

static void put_help(struct buf *out, const char *name, const char *help)
{
	buf_fmt(out, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name);
}

enum of { LAG, OLDEST, NEWEST, SIZE };

/* Table names need no escaping. */
static void put_table_metric(const struct status *s, struct buf *out, const char *name, const char *help, enum of what)
{
	put_help(out, name, help);
	for (size_t k = 0; k < s->rows; k++) {
		const struct row *r = &s->row[k];
		uint64_t v = what == LAG      ? lag_us(s, r)
		             : what == OLDEST ? r->floor
		             : what == NEWEST ? r->restorable_time
		                              : r->bytes;

		if (what == SIZE)
			buf_fmt(out, "%s{table=\"%s\"} %" PRIu64 "\n", name, r->name, v);
		else if (what == LAG ? r->recovery : v > 0)
			buf_fmt(out, "%s{table=\"%s\"} %.3f\n", name, r->name, (double)v / 1e6);
	}
}

static void put_command_metric(const struct archive *a, struct buf *out, const char *name, const char *help, bool done)
{
	static const char *const commands[] = { "push", "verify", "prune", "drill" };
	struct last_run last;

	put_help(out, name, help);
	for (size_t i = 0; i < ARRAY_LEN(commands); i++)
		if (cron_last(a, strcmp(commands[i], "verify") == 0 ? verify_run_name(a) : commands[i], &last))
			buf_fmt(out, "%s{command=\"%s\"} %" PRIu64 "\n", name, commands[i],
			        done ? last.done / 1000000 : last.code);
}

static int write_metrics(const struct status *s, const char *path)
{
	struct buf out = { 0 };
	int code;

	put_table_metric(s, &out, "ddb_archive_lag_seconds",
	                 "age of the latest restorable time, for tables with point-in-time recovery", LAG);
	put_table_metric(s, &out, "ddb_archive_oldest_seconds",
	                 "earliest time to which the table can be restored, since 1970", OLDEST);
	put_table_metric(s, &out, "ddb_archive_newest_seconds",
	                 "latest time to which the table can be restored, since 1970", NEWEST);
	put_table_metric(s, &out, "ddb_archive_bytes", "size of all objects", SIZE);
	put_command_metric(&s->a, &out, "ddb_archive_last_success_seconds",
	                   "when the command last ended with 0, since 1970", true);
	put_command_metric(&s->a, &out, "ddb_archive_last_exit_code", "how the command last ended", false);
	code = privilege_replace(path, buf_view(&out), 0) == 0 ? 0 : DDB_EXIT_IO;
	buf_fini(&out);
	return code;
}

int cmd_status(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct status s = { .now = clock_wall_us() };
	const char *metrics = NULL;
	bool json = false;
	const struct opt opts[] = {
		OPT_MS(0, "max-lag", "TIME",
		       "exit with 1 if the archive of a table with recovery lags by more than TIME", &s.max_lag_ms, 1,
		       UINT64_MAX / 1000000),
		OPT_LAST(0, "metrics", "FILE", "write metrics to FILE, in Prometheus's text format", &metrics),
		OPT_FLAG('j', "json", "print one JSON object per line", &json),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive status",
		.what = "show how far the archive lags behind each table",
		.example = "ddb-archive status --max-lag 10m",
		.opts = opts,
	};
	int code;

	opt_parse(&usage, argc, argv);
	code = timeline_open(&s.a, &o);
	if (code == 0)
		code = inventory_each(&s.a, NULL, 0, add_archived, &s);
	if (code == 0)
		code = ask_cluster(&s);
	if (code == 0 && !o.quiet)
		code = show_rows(&s, json);
	if (code == 0 && !o.quiet)
		code = mention_access(&s.a);
	if (code == 0 && !o.quiet)
		code = mention_losses(&s.a);
	if (code == 0 && metrics != NULL)
		code = write_metrics(&s, metrics);
	if (code == 0)
		code = check_lag(&s);
	for (size_t k = 0; k < s.rows; k++)
		free(s.row[k].name);
	free(s.row);
	timeline_close(&s.a);
	return code;
}
