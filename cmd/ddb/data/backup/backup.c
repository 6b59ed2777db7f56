/*
 * ddb backup: creates, lists and deletes on-demand backups. ddb recovery: switches point-in-time recovery on and off.
 */
#include "data/backup/backup.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/timestamp.h"
#include "base/wait.h"
#include "cli/report.h"
#include "grammar/command.h"
#include "json/json_list.h"
#include "json/json_member.h"

#define STALLED_MS 60000 /* longer than it takes another host to continue a backup */

bool backup_is_arn(const char *text)
{
	return strncmp(text, "arn:", 4) == 0 && strstr(text, "/backup/") != NULL;
}

void backup_put_time(struct buf *out, struct bytes seconds)
{
	char text[40];

	snprintf(text, sizeof text, "%.*s", BYTES_ARG(seconds));
	timestamp_print(out, (uint64_t)(strtod(text, NULL) * 1e6));
}

/* The text of object.first, or of object.first.second; "" if it is missing.  The caller frees it. */
static char *member_text(struct bytes object, const char *first, const char *second)
{
	struct bytes raw;
	char *text = NULL;

	if (json_member(object, first, &raw) && (second == NULL || json_member(raw, second, &raw)))
		text = raw.n > 0 && raw.p[0] == '"' ? json_member_decode(raw) : mem_fmt("%.*s", BYTES_ARG(raw));
	return text != NULL ? text : mem_str("");
}

/* Print this member of the last answer, if it has one. */
static void put_member(struct data *d, const char *name)
{
	struct bytes raw;

	if (json_member(buf_view(&d->answer.body), name, &raw))
		data_put_json(d, raw);
}

uint64_t backup_watch(struct backup_watch *w, const char *table, struct bytes about, struct bytes items)
{
	struct bytes progress = json_member_find(about, BYTES_LIT("Progress"));
	uint64_t now = clock_ms(), seen = bytes_fnv(bytes_fnv(BYTES_FNV, progress), items), done, total;
	struct buf text = { 0 };

	if (bytes_u64(json_member_find(progress, BYTES_LIT("Done")), UINT64_MAX, &done) &&
	    bytes_u64(json_member_find(progress, BYTES_LIT("Total")), UINT64_MAX, &total))
		meter_put(&w->meter, done, total, now, &text);
	else if (items.n > 0)
		buf_fmt(&text, "%.*s items", BYTES_ARG(items));
	if (text.n > 0)
		log_progress("%s: %.*s", table, BYTES_ARG(text));
	buf_fini(&text);
	if (seen != w->seen)
		w->moved_ms = now;
	w->seen = seen;
	return now - w->moved_ms;
}

/* --- one backup --------------------------------------------------------------------------------------------------- */

static int call_with_arn(struct data *d, const char *op, const char *arn)
{
	const char *table = d->table;
	int code;

	d->table = NULL;
	data_begin(d);
	json_put_str(&d->w, "BackupArn", arn);
	code = data_call(d, op);
	d->table = table;
	return code;
}

static int log_failure(const struct data *d, struct bytes details)
{
	char *why = member_text(details, "FailureMessage", NULL);

	log_err("table %s: the backup has failed: %s", d->table, why[0] != '\0' ? why : "it was deleted");
	free(why);
	return DDB_EXIT_NEGATIVE;
}

/* Without a limit it waits for as long as the backup makes progress, or the jobs before it do. */
static int wait_for_backup(struct data *d, const char *arn, uint64_t limit_ms)
{
	struct wait w = wait_begin(limit_ms, WAIT_API);
	struct backup_watch watch = { .seen = 0 };
	bool stalled = false;

	do {
		int code = call_with_arn(d, "DescribeBackup", arn);
		struct bytes description = json_member_find(buf_view(&d->answer.body), BYTES_LIT("BackupDescription"));
		struct bytes details = json_member_find(description, BYTES_LIT("BackupDetails"));

		if (code != 0 || !json_member_is(details, "BackupStatus", "CREATING")) {
			log_progress("%s", "");
			return code == 0 && json_member_is(details, "BackupStatus", "DELETED") ? log_failure(d, details)
			                                                                       : code;
		}
		stalled = backup_watch(&watch, d->table, details, BYTES_NONE) >= STALLED_MS && limit_ms == WAIT_FOREVER;
	} while (!stalled && wait_more(&w));
	log_err("%s: the backup is still CREATING%s", arn,
	        stalled ? ", and without progress for a minute; see `ddb status`" : "");
	return DDB_EXIT_INCOMPLETE;
}

static int create_backup(struct data *d, const char *name, bool wait, uint64_t limit_ms, bool json)
{
	char *arn;
	int code;

	data_begin(d);
	json_put_str(&d->w, "BackupName", name);
	code = data_call(d, "CreateBackup");
	if (code != 0)
		return code;
	arn = member_text(buf_view(&d->answer.body), "BackupDetails", "BackupArn");
	if (wait)
		code = wait_for_backup(d, arn, limit_ms);
	if (json && code == 0 && !wait)
		code = call_with_arn(d, "DescribeBackup", arn);
	if (json) {
		put_member(d, "BackupDescription");
	} else {
		out_text(&d->out, bytes_str(arn));
		buf_str(&d->out, "\n");
	}
	free(arn);
	return code;
}

/* --- listing ------------------------------------------------------------------------------------------------------ */

static void add_row(void *report, struct bytes summary)
{
	char *created = member_text(summary, "BackupCreationDateTime", NULL);
	struct report *r = report;
	struct buf time = { 0 };

	backup_put_time(&time, bytes_str(created));
	REPORT_ROW(r, { "table", .text = report_keep(r, member_text(summary, "TableName", NULL)) },
	           { "name", .text = report_keep(r, member_text(summary, "BackupName", NULL)) },
	           { "created", .text = report_fmt(r, "%.19sZ", (const char *)time.p) },
	           { "bytes", REPORT_DIGITS, .text = report_keep(r, member_text(summary, "BackupSizeBytes", NULL)) },
	           { "status", .text = report_keep(r, member_text(summary, "BackupStatus", NULL)) },
	           { "arn", .text = report_keep(r, member_text(summary, "BackupArn", NULL)) });
	buf_fini(&time);
	free(created);
}

static void add_line(void *data, struct bytes summary)
{
	data_put_json(data, summary);
}

/* List one page.  *last: the ARN after which the next page begins, to be freed; NULL: there is none. */
static int list_page(struct data *d, const char *type, char **last, void (*each)(void *arg, struct bytes summary),
                     void *arg)
{
	struct bytes list, summary;
	int code;

	data_begin(d);
	json_put_optional(&d->w, "BackupType", type);
	json_put_optional(&d->w, "ExclusiveStartBackupArn", *last);
	free(*last);
	*last = NULL;
	code = data_call(d, "ListBackups");
	if (code != 0 || !json_member(buf_view(&d->answer.body), "BackupSummaries", &list))
		return code;
	for (struct json_list l = json_list_of(list); json_list_next(&l, &summary);)
		each(arg, summary);
	*last = json_member_text(buf_view(&d->answer.body), "LastEvaluatedBackupArn");
	return 0;
}

/* type: a BackupType; NULL for the backups of users. */
static int list_all(struct data *d, const char *type, void (*each)(void *arg, struct bytes summary), void *arg)
{
	char *last = NULL;
	int code;

	do {
		code = list_page(d, type, &last, each, arg);
	} while (code == 0 && last != NULL);
	free(last);
	return code;
}

struct newest {
	char *arn, *other; /* the newest backup that is AVAILABLE, and the newest that is not */
	char *foreign;     /* the newest that another copy of the cluster has made */
};

/* The ids at the end of ARNs ascend even if a clock was wrong, which dates do not.  NULL is older than any. */
static bool is_newer(const char *arn, const char *than)
{
	return arn != NULL && (than == NULL || strcmp(strrchr(arn, '/'), strrchr(than, '/')) > 0);
}

static void keep_newest(void *arg, struct bytes summary)
{
	struct newest *n = arg;
	char *arn = member_text(summary, "BackupArn", NULL);
	char **kept = json_member_is(summary, "BackupStatus", "AVAILABLE") ? &n->arn : &n->other;

	if (json_member_find(summary, BYTES_LIT("OtherTimeline")).n > 0)
		kept = &n->foreign;
	if (backup_is_arn(arn) && is_newer(arn, *kept)) {
		free(*kept);
		*kept = mem_str(arn);
	}
	free(arn);
}

int backup_newest(struct data *d, char **arn)
{
	struct newest n = { .arn = NULL };
	int code = list_all(d, "ALL", keep_newest, &n);

	if (code == 0 && is_newer(n.other, n.arn))
		log_warn("table %s: its newest backup is not AVAILABLE, and is skipped; see `ddb backup --list`",
		         d->table);
	if (code == 0 && is_newer(n.foreign, n.arn))
		log_warn(
			"table %s: its newest backup is from another timeline, and can be restored only by its ARN: %s",
			d->table, n.foreign);
	free(n.foreign);
	free(n.other);
	*arn = n.arn;
	return code;
}

static int list_backups(struct data *d, bool system, bool json)
{
	struct report r;
	int code;

	if (json)
		return list_all(d, system ? "ALL" : NULL, add_line, d);
	report_begin(&r, false);
	code = list_all(d, system ? "ALL" : NULL, add_row, &r);
	report_end_in(&r, &d->out);
	return code;
}

/* *limit_ms: that of --timeout, or WAIT_FOREVER without it. */
static int parse_with_limit(const struct opt_usage *usage, int argc, char **argv, struct data *d, uint64_t *limit_ms)
{
	uint64_t usual_ms = d->where.timeout_ms;
	int i;

	d->where.timeout_ms = WAIT_FOREVER;
	i = command_parse(usage, argc, argv);
	*limit_ms = d->where.timeout_ms;
	if (*limit_ms == WAIT_FOREVER)
		d->where.timeout_ms = usual_ms;
	return i;
}

int backup_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	const char *name = NULL;
	bool show = false, system = false, delete = false, no_wait = false, json = false;
	const struct opt opts[] = {
		OPT_LAST('n', "name", "NAME", "name of the backup (default: the table's name)", &name),
		OPT_FLAG('l', "list", "list the backups of one table or of all tables", &show),
		OPT_FLAG('s', "system", "with --list: include the system backups of dropped tables", &system),
		OPT_FLAG(0, "delete", "delete the backup with this ARN", &delete),
		OPT_FLAG(0, "no-wait", "do not wait until the backup is AVAILABLE", &no_wait),
		OPT_FLAG('j', "json", "print each backup's description as a line of JSON", &json),
		CLIENT_OPTS_TIMEOUT(d.where, "how long to wait for the backup (default: while it makes progress)"),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb backup",
		.operands = "[TABLE | ARN]",
		.example = "ddb backup music --name before-cleanup",
		.opts = opts,
		.operands_max = 1,
	};
	uint64_t limit_ms;
	int i = parse_with_limit(&usage, argc, argv, &d, &limit_ms), code;
	const char *what = i < argc ? argv[i] : NULL;

	if (system && !show)
		opt_fail(&usage, "--system needs --list");
	if (what == NULL && !show)
		opt_fail(&usage, "no table given; --list shows all backups");
	if (delete && (show || !backup_is_arn(what)))
		opt_fail(&usage, "--delete needs the ARN of a backup, which --list shows");
	code = data_open(&d, delete ? NULL : what);
	if (code == 0)
		code = delete ? call_with_arn(&d, "DeleteBackup", what)
		       : show ? list_backups(&d, system, json)
		              : create_backup(&d, name != NULL ? name : what, !no_wait, limit_ms, json);
	if (code == 0 && delete && json)
		put_member(&d, "BackupDescription");
	return data_close(&d, code);
}

/* --- point-in-time recovery --------------------------------------------------------------------------------------- */

static int switch_recovery(struct data *d, bool on, uint64_t days)
{
	data_begin(d);
	json_put_object(&d->w, "PointInTimeRecoverySpecification");
	json_put_bool(&d->w, "PointInTimeRecoveryEnabled", on);
	if (on && days > 0)
		json_put_u64(&d->w, "RecoveryPeriodInDays", days);
	json_write_object_end(&d->w);
	return data_call(d, "UpdateContinuousBackups");
}

static void warn_of_gaps(struct bytes recovery)
{
	struct json_list l = json_list_in(recovery, "Gaps");
	struct bytes gap, from, to;
	struct buf text = { 0 };

	while (json_list_next(&l, &gap) && json_member(gap, "FromDateTime", &from) &&
	       json_member(gap, "ToDateTime", &to)) {
		buf_clear(&text);
		backup_put_time(&text, from);
		buf_str(&text, " and ");
		backup_put_time(&text, to);
		log_warn("the archive has a gap: the times between %.*s cannot be restored", BYTES_ARG(text));
	}
	buf_fini(&text);
}

/* Prints "on FIRST LAST" or "off". */
static int show_recovery(struct data *d, bool json)
{
	struct bytes description = BYTES_NONE, recovery = BYTES_NONE, first, last;
	char *status;
	int code;

	data_begin(d);
	code = data_call(d, "DescribeContinuousBackups");
	if (code != 0)
		return code;
	json_member(buf_view(&d->answer.body), "ContinuousBackupsDescription", &description);
	json_member(description, "PointInTimeRecoveryDescription", &recovery);
	if (json) {
		put_member(d, "ContinuousBackupsDescription");
		return 0;
	}
	status = member_text(recovery, "PointInTimeRecoveryStatus", NULL);
	buf_str(&d->out, strcmp(status, "ENABLED") == 0 ? "on" : "off");
	if (json_member(recovery, "EarliestRestorableDateTime", &first) &&
	    json_member(recovery, "LatestRestorableDateTime", &last)) {
		buf_str(&d->out, " ");
		backup_put_time(&d->out, first);
		buf_str(&d->out, " ");
		backup_put_time(&d->out, last);
		warn_of_gaps(recovery);
	}
	buf_str(&d->out, "\n");
	free(status);
	return 0;
}

int backup_recovery_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	uint64_t days = 0;
	bool json = false;
	const struct opt opts[] = {
		OPT_U64(0, "days", "N", "recovery period in days (default: 35)", &days, 1, 35),
		OPT_FLAG('j', "json", "print the description as JSON, also after a change", &json),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb recovery",
		.operands = "TABLE [on | off]",
		.example = "ddb recovery music on --days 7",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 2,
	};
	int i = command_parse(&usage, argc, argv), code;
	const char *wanted = argc - i > 1 ? argv[i + 1] : NULL;

	if (wanted != NULL && strcmp(wanted, "on") != 0 && strcmp(wanted, "off") != 0)
		opt_fail(&usage, "\"%s\" is neither on nor off", wanted);
	if (days > 0 && (wanted == NULL || strcmp(wanted, "on") != 0))
		opt_fail(&usage, "--days needs `on`");
	code = data_open(&d, argv[i]);
	if (code == 0 && wanted != NULL)
		code = switch_recovery(&d, strcmp(wanted, "on") == 0, days);
	if (code == 0 && (wanted == NULL || json))
		code = show_recovery(&d, json);
	return data_close(&d, code);
}
