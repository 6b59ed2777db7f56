/* ddb-archive backup: keeps a table restorable as of now, until the backup is deleted. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/out.h"
#include "calls/rpc_admin.h"
#include "cmd.h"
#include "data/namespace.h"
#include "format/backup.h"
#include "format/object.h"
#include "home/here.h"
#include "push/capture.h"
#include "push/repair.h"
#include "restore/rejoin.h"
#include "run/sentinel.h"

#define SYSTEM_READ_MS 10000 /* DeleteTable waits for a system backup, for 30 s at most */
#define LATE_MS 60000        /* DynamoDB's backups have no write from so long after the request */

static bool is_system(const struct job_state *r)
{
	return bytes_is(object_bytes(r->asked, "Type"), "SYSTEM");
}

/* The backup has got its time just now. */
static void report_if_late(struct job_state *r, const char *why)
{
	uint64_t asked_ms = object_u64(r->asked, "Created"), now_ms = clock_wall_us() / 1000;
	struct bytes arn = object_bytes(r->asked, "BackupArn");
	struct buf text = { 0 };

	if (now_ms <= asked_ms + LATE_MS || is_system(r))
		return;
	buf_fmt(&text, "the backup %.*s also has the writes of up to %" PRIu64 " s after its request: %s",
	        BYTES_ARG(arn), (now_ms - asked_ms) / 1000, why);
	archive_loss_event(r->a, buf_view(&text));
	buf_fini(&text);
}

static int fix_time(struct archive *a, struct job_state *r, const char *table)
{
	struct push p;
	uint64_t time;
	int code = capture_table(a, table, object_u64(r->asked, "Table"), &p, &time);

	if (code == 0)
		code = backup_fix_time(r, time, push_newest(&p));
	if (code == 0)
		report_if_late(r,
		               "the table could not be archived sooner; a table with point-in-time recovery needs no "
		               "snapshot first");
	push_end(&p);
	return code;
}

/* Read the table as of the fixed time.  *sound is false if the archive needs a repair. */
static int finish_at_fixed_time(struct archive *a, struct job_state *r, const char *table, bool *sound)
{
	uint64_t id = object_u64(r->asked, "Table"), time, finished;
	int code = backup_fixed_time(r, &time, &finished);

	if (code == 0)
		code = repair_read_table(a, id, time);
	*sound = code != DDB_EXIT_NEGATIVE && code != DDB_EXIT_WINDOW && code != DDB_EXIT_IO;
	if (code != 0)
		return code;
	push_until(a, bytes_str(table), id, time); /* takes the due snapshots, for the sake of later backups */
	return backup_done(r, time, finished);
}

/* Archive all writes so far, and repair what is not readable. */
static int finish_at_present(struct archive *a, struct job_state *r, const char *table)
{
	struct push p = { .restorable_time = 0 };
	uint64_t time = 0;
	int code = push_begin(a, table, &p);

	if (code == 0 && p.location.table.id != object_u64(r->asked, "Table")) {
		log_err("table %s was deleted and created again", table);
		code = DDB_EXIT_NEGATIVE;
	}
	if (code == 0)
		code = repair_table(a, &p, &time, is_system(r) ? SYSTEM_READ_MS : 0);
	if (code == 0 && is_system(r)) { /* clients may have written during the reading */
		fault_hit("backup.read");
		time = 0;
		code = push_finalize(a, &p, &time);
	}
	if (code == 0)
		code = backup_done(r, time, push_newest(&p));
	if (code == 0)
		report_if_late(r, "the archive could not be read as of the request");
	push_end(&p);
	return code;
}

/* A system backup has no fixed time, because it is to have the last writes before the table is deleted. */
static int make_backup(struct archive *a, struct job_state *r, bool time_only)
{
	struct bytes is = object_bytes(r->asked, "TableName");
	char table[NAMESPACE_NAME_MAX + 1];
	bool sound = false;
	int code, lock;

	snprintf(table, sizeof table, "%.*s", BYTES_ARG(is));
	code = r->steps == 0 && !is_system(r) ? fix_time(a, r, table) : 0;
	if (code != 0 || time_only)
		return code;
	lock = push_lock(a, table);
	if (r->steps > 0)
		code = finish_at_fixed_time(a, r, table, &sound);
	if (!sound)
		code = finish_at_present(a, r, table);
	push_unlock(lock);
	return code;
}

/* Mark a backup that cannot be made as lost, so that it does not stay CREATING. */
static int run_backup(struct archive *a, const char *id, struct job_state *r, bool time_only)
{
	int code = make_backup(a, r, time_only);

	for (unsigned i = 1; i < REPAIR_TRIES && code == DDB_EXIT_IO; i++) {
		repair_pause(a, i);
		code = make_backup(a, r, time_only);
	}
	if (code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_WINDOW || code == DDB_EXIT_IO)
		backup_mark_lost(a, id, log_last_error());
	if (code == 0 && !time_only)
		sentinel_advance(a);
	return code == 0 ? backup_unmark_lost(a, id) : code;
}

static int request_backup(struct archive *a, const char *table, const char *name, char id[JOB_STATE_ID_MAX])
{
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r = rpc_admin_ask(a->link, &a->cluster, "describe", bytes_str(table), BYTES_NONE, &answer, &m);
	int code;

	if (r == RESULT_OK && rejoin_was_filling(m.body)) {
		log_err("table %s is a new replica that is still being filled; back it up when it is ACTIVE", table);
		code = DDB_EXIT_BUSY;
	} else if (r == RESULT_OK) {
		code = backup_create(a, name != NULL ? bytes_str(name) : namespace_strip(bytes_str(table)), m.body,
		                     "USER", id);
	} else {
		log_err("table %s: %.*s", table, BYTES_ARG(m.text));
		code = r == RESULT_NO_TABLE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE;
	}
	buf_fini(&answer);
	return code;
}

int cmd_backup(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const char *name = NULL, *wanted = NULL, *give_up = NULL;
	bool time_only = false;
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		OPT_STR(0, "name", "NAME", "name of the backup (the table's name)", &name),
		OPT_STR(0, "record", "ID", "resume this backup", &wanted),
		OPT_STR(0, "give-up", "WHY", NULL, &give_up),
		OPT_FLAG(0, "fix-time", NULL, &time_only),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive backup",
		.operands = "TABLE",
		.what = "create an on-demand backup of a table, and print its id",
		.opts = opts,
		.operands_max = 1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	struct job_state r = { .lock = -1 };
	char id[JOB_STATE_ID_MAX + 1], sentinel[JOB_STATE_ID_MAX] = "";
	struct archive a;

	if ((wanted != NULL) == (i < argc) || (wanted != NULL && !job_state_is_id(wanted)))
		opt_fail(&usage, "give a table, or the id of a backup with --record");
	snprintf(id, sizeof id, "%s", wanted != NULL ? wanted : "");
	code = archive_open(&a, &o);
	if (code == 0)
		sentinel_ensure(&a, sentinel);
	if (code == 0 && wanted == NULL && a.repo_hash == 0 && here_lacks_some(a.home, &a.cluster))
		log_warn("this cluster has no archive, so the backup is only in this host's home, and the API does not "
		         "list it; give the cluster an archive that all hosts reach, as in ddb-archive(8)");
	if (code == 0 && wanted == NULL)
		code = request_backup(&a, argv[i], name, id);
	if (code == 0)
		code = job_state_open(&a, BACKUP_KIND, id, &r);
	if (code == 0 && !r.is_done)
		code = give_up != NULL ? backup_mark_lost(&a, id, give_up) : run_backup(&a, id, &r, time_only);
	if (code == 0 && wanted == NULL)
		code = out_write(bytes_str(strcat(id, "\n")));
	job_state_close(&r);
	archive_close(&a);
	return code;
}
