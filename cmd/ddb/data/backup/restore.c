/* ddb restore: restores a table from a backup, or to a point in time. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "base/wait.h"
#include "client/client_error.h"
#include "data/backup/backup.h"
#include "grammar/command.h"
#include "json/json_member.h"

#define STALLED_MS 30000 /* warn when a restore makes no progress for this long */

/* source: the ARN of a backup, or the name of a table.  us: 0 if no time was asked for. */
static bool is_summary_of(struct bytes summary, const char *source, uint64_t us)
{
	char *table = json_member_text(summary, "SourceTableArn"), seconds[40] = "";
	const char *slash = table != NULL ? strrchr(table, '/') : NULL;
	bool is_same_table = slash != NULL && strcmp(slash + 1, source) == 0;
	double later_us;
	struct bytes backup;

	free(table);
	if (json_member(summary, "SourceBackupArn", &backup))
		return json_member_is(summary, "SourceBackupArn", source);
	text_to_string(text_cut(json_member_find(summary, BYTES_LIT("RestoreDateTime")), sizeof seconds - 1), seconds,
	               sizeof seconds);
	later_us = strtod(seconds, NULL) * 1e6 - (double)us;
	return is_same_table && (us == 0 || (later_us > -1e6 && later_us < 1e6));
}

/*
 * Sends the request that has been written, and returns the HTTP status.  A request that is repeated after an unknown
 * outcome is rejected if the first one was carried out.  If the new table is then being restored from the same source,
 * its description replaces the rejection as the response.
 */
static int request_restore(struct data *d, const char *op, const char *source, const char *as, uint64_t us)
{
	struct client_answer rejection;
	struct bytes table;

	if (data_try(d, op) == 200 || !d->answer.repeated || strcmp(d->answer.type, "TableInUseException") != 0)
		return d->answer.status;
	rejection = d->answer;
	data_begin(d);
	json_put_str(&d->w, "TableName", as);
	if (data_try(d, "DescribeTable") == 200 && json_member(buf_view(&d->answer.body), "Table", &table) &&
	    is_summary_of(json_member_find(table, BYTES_LIT("RestoreSummary")), source, us))
		return d->answer.status;
	rejection.body = d->answer.body;
	d->answer = rejection;
	return d->answer.status;
}

static int from_backup(struct data *d, const char *arn, const char *as)
{
	d->table = NULL;
	data_begin(d);
	json_put_str(&d->w, "BackupArn", arn);
	json_put_str(&d->w, "TargetTableName", as);
	return request_restore(d, "RestoreTableFromBackup", arn, as, 0) == 200 ? 0 : data_fail(d);
}

/* Returns the HTTP status. */
static int to_time(struct data *d, const char *source, const char *as, uint64_t us)
{
	d->table = NULL;
	data_begin(d);
	json_put_str(&d->w, "SourceTableName", source);
	json_put_str(&d->w, "TargetTableName", as);
	if (us == 0) {
		json_put_bool(&d->w, "UseLatestRestorableTime", true);
	} else {
		json_put_double(&d->w, "RestoreDateTime", (double)us / 1e6, 3);
	}
	return request_restore(d, "RestoreTableToPointInTime", source, as, us);
}

/* why, code: the reason to look for a backup, and the exit code if there is none. */
static int from_newest(struct data *d, const char *source, const char *as, const char *why, int code)
{
	char *arn;
	int listed;

	d->table = source;
	listed = backup_newest(d, &arn);
	if (listed == 0 && arn == NULL)
		log_err("table %s cannot be restored: %sit has no backup that is AVAILABLE", source, why);
	if (listed != 0 || arn != NULL)
		code = listed != 0 ? listed : from_backup(d, arn, as);
	free(arn);
	return code;
}

/* Restore to a point in time.  With no time given and recovery off, use the newest backup. */
static int from_table(struct data *d, const char *source, const char *as, uint64_t us)
{
	int code;

	if (to_time(d, source, as, us) == 200)
		return 0;
	if (us == 0 && strcmp(d->answer.type, "PointInTimeRecoveryUnavailableException") == 0)
		return from_newest(d, source, as, "point-in-time recovery is off, and ", client_exit(&d->answer));
	if (us == 0 && strcmp(d->answer.type, "TableNotFoundException") == 0)
		return from_newest(d, source, as, "there is no such table, and ", client_exit(&d->answer));
	code = data_fail(d);
	if (strcmp(d->answer.type, "InvalidRestoreTimeException") == 0 ||
	    strcmp(d->answer.type, "TableNotFoundException") == 0)
		log_err("`ddb recovery %s` shows the times that can be restored; `ddb-archive restore` can also "
		        "restore dropped tables",
		        source);
	return code;
}

/* Append the source that the answer names: "from the backup ARN, as of TIME". */
static void put_restore_source(struct buf *out, struct bytes answer, const char *source)
{
	struct bytes table = BYTES_NONE, summary = BYTES_NONE, raw;
	char *backup;

	if (!json_member(answer, "TableDescription", &table))
		json_member(answer, "Table", &table);
	json_member(table, "RestoreSummary", &summary);
	backup = json_member_text(summary, "SourceBackupArn");
	buf_fmt(out, "from %s %s", backup != NULL || backup_is_arn(source) ? "the backup" : "table",
	        backup != NULL ? backup : source);
	if (json_member(summary, "RestoreDateTime", &raw)) {
		buf_str(out, ", as of ");
		backup_put_time(out, raw);
	}
	free(backup);
}

/* A failed restore deletes its table; a ddb server gives the reason in place of AWS's message. */
static int log_restore_failure(const struct data *d)
{
	if (strcmp(d->answer.type, "ResourceNotFoundException") != 0)
		return data_fail(d);
	if (d->answer.message[0] != '\0' && !client_error_is(&d->answer, CAUSE_NO_SUCH_RESOURCE))
		log_err("%s", d->answer.message);
	else
		log_err("table %s was dropped during its restore, or the restore has failed; see `ddb events`",
		        d->table);
	return DDB_EXIT_NEGATIVE;
}

/* There is no time limit: the restore continues whether or not we wait. */
static int wait_until_restored(struct data *d)
{
	struct backup_watch watch = { .seen = 0 };
	bool warned = false;

	for (struct wait w = wait_begin(WAIT_FOREVER, WAIT_API);; wait_more(&w)) {
		struct bytes table = BYTES_NONE, items = BYTES_NONE;
		bool active, stalled;

		data_begin(d);
		if (data_try(d, "DescribeTable") != 200) {
			log_progress("%s", "");
			return log_restore_failure(d);
		}
		active = json_member(buf_view(&d->answer.body), "Table", &table) && schema_read(&d->schema, table) &&
		         schema_is(&d->schema, "ACTIVE");
		json_member(table, "ItemCount", &items);
		if (active) {
			log_progress("%s", "");
			return 0;
		}
		stalled = backup_watch(&watch, d->table, json_member_find(table, BYTES_LIT("RestoreSummary")), items) >=
		          STALLED_MS;
		if (stalled && !warned)
			log_warn("table %s has received no items for %d s; the restore continues.  It may be waiting "
			         "for other restores.  Check `ddb status`, or cancel it with `ddb drop %s`",
			         d->table, STALLED_MS / 1000, d->table);
		warned = stalled;
	}
}

int restore_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	const char *as = NULL, *when = NULL;
	uint64_t us = 0;
	bool no_wait = false, backup = false, arn;
	struct buf source = { 0 };
	const struct opt opts[] = {
		OPT_STR(0, "as", "NAME", "name of the new table", &as),
		OPT_STR('t', "to-time", "TIME",
		        "point in time, such as \"10 minutes ago\" or 2026-12-23T16:00Z (default: the latest)", &when),
		OPT_FLAG('b', "backup", "restore the newest backup, even if point-in-time recovery is on", &backup),
		OPT_FLAG(0, "no-wait", "do not wait until the table is ready", &no_wait),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb restore",
		.operands = "TABLE | ARN",
		.example = "ddb restore music --backup --as music-restored",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv), code;

	arn = backup_is_arn(argv[i]);
	if (as == NULL)
		opt_fail(&usage, "--as is missing: the new table needs a name");
	if ((arn || backup) && when != NULL)
		opt_fail(&usage, "--to-time cannot be combined with --backup or the ARN of a backup");
	if (when != NULL && !timestamp_parse(when, clock_wall_us(), &us))
		opt_fail(&usage,
		         "--to-time \"%s\": write 2026-12-23T16:00:00Z, seconds since 1970, or \"10 minutes ago\"",
		         when);
	if (when != NULL && us == 0)
		us = 1; /* 0 would mean the latest time */
	code = data_open(&d, NULL);
	if (code == 0)
		code = arn      ? from_backup(&d, argv[i], as)
		       : backup ? from_newest(&d, argv[i], as, "", DDB_EXIT_NEGATIVE)
		                : from_table(&d, argv[i], as, us);
	if (code == 0)
		put_restore_source(&source, buf_view(&d.answer.body), argv[i]);
	d.table = as;
	if (code == 0 && !no_wait)
		code = wait_until_restored(&d);
	if (code == 0)
		log_info("table %s is %s %.*s", as, no_wait ? "being restored" : "restored", BYTES_ARG(source));
	buf_fini(&source);
	return data_close(&d, code);
}
