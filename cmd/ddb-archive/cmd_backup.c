/* ddb-archive backup: keeps a table restorable as of now, until the backup is deleted. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "calls/rpc_admin.h"
#include "cmd.h"
#include "data/attr.h"
#include "data/namespace.h"
#include "format/backup.h"
#include "format/findings.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "format/progress.h"
#include "home/here.h"
#include "push/capture.h"
#include "restore/rejoin.h"
#include "run/job.h"
#include "run/reporter.h"
#include "timeline/timeline.h"
#include "verify/faults.h"
#include "verify/mend.h"

#define SYSTEM_READ_MS 5000 /* below format level 11 DeleteTable waits for a system backup, for 13 s at most */
#define LATE_MS 60000       /* DynamoDB's backups have no write from so long after the request */

static bool is_system(const struct job_state *r)
{
	return bytes_is(object_bytes(r->asked, "Type"), "SYSTEM");
}

static bool is_final_backup(const struct job_state *r)
{
	return attr_number(r->asked, "Final") != 0;
}

/* The backup has got its time just now. */
static void report_if_late(struct job_state *r, const char *why)
{
	uint64_t asked_ms = attr_number(r->asked, "Created"), now_ms = clock_wall_us() / 1000;
	struct bytes arn = object_bytes(r->asked, "BackupArn");
	struct buf text = { 0 };

	if (now_ms <= asked_ms + LATE_MS || is_system(r))
		return;
	buf_fmt(&text, "the backup %.*s also has the writes of up to %" PRIu64 " s after its request: %s",
	        BYTES_ARG(arn), (now_ms - asked_ms) / 1000, why);
	archive_loss_event(r->a, buf_view(&text));
	buf_fini(&text);
}

struct fixing {
	struct job_state *r;
	struct push p;
	uint64_t time;
};

static int put_fixed_time(struct archive *a, void *arg)
{
	const struct fixing *x = arg;

	return backup_enter(a, x->r, x->time, push_newest(&x->p), false);
}

/*
 * The step with the time shares the commit that makes this time restorable.  *due: a partition is due for a snapshot.
 */
static int fix_time(struct archive *a, struct job_state *r, bool *due)
{
	struct fixing x = { r, { .edit = put_fixed_time, .arg = &x }, 0 };
	int code = capture_table(a, r->table, attr_number(r->asked, "Table"), &x.p, &x.time);

	if (code == 0) {
		r->steps++;
		report_if_late(r,
		               "the table could not be archived sooner; a table with point-in-time recovery needs no "
		               "snapshot first");
	}
	*due = x.p.due;
	push_end(&x.p);
	return code;
}

/* Read the table as of the fixed time.  *is_lost: as for mend_read. */
static int finish_at_fixed_time(struct archive *a, struct job_state *r, bool due, bool *is_lost)
{
	uint64_t id = attr_number(r->asked, "Table");
	int code = job_state_load_step(r, r->steps);
	struct mend_backup b = { r, attr_number(r->step, "Time"), .finished = attr_number(r->step, "Finished") };

	if (code == 0)
		code = findings_hash(a, &b.findings);
	if (code == 0)
		code = mend_read(a, id, b.time, 0, is_lost);
	if (code != 0)
		return code;
	if (due)
		push_until(a, bytes_str(r->table), id, b.time); /* takes the snapshots, for the sake of later backups */
	return mend_finish_backup(&b);
}

/*
 * The time is chosen after the reading, because an open table accepts writes meanwhile.  A table that is DELETING
 * accepts none, but its prepared transactions still commit, perhaps with a timestamp beyond all of its entries.  A
 * first final time waits for these transactions, and so the second one includes them.
 */
static int archive_last_writes(struct archive *a, const struct job_state *r, struct push *p, uint64_t *time,
                               bool *is_lost)
{
	uint64_t first = 0;
	int code = is_final_backup(r) ? push_finalize(a, p, &first) : push_present(a, p, &first);

	if (code == 0)
		code = mend_read(a, p->location.table.id, first, is_final_backup(r) ? 0 : SYSTEM_READ_MS, is_lost);
	if (code != 0)
		return code;
	fault_hit("backup.read");
	p->log_only = true;
	return push_finalize(a, p, time);
}

/* Archive all writes so far, and read them. */
static int finish_at_present(struct archive *a, struct job_state *r, bool *is_lost)
{
	struct push p = { .restorable_time = 0 };
	struct mend_backup b = { .r = r };
	int code = push_begin(a, r->table, &p);

	*is_lost = false;
	if (code == 0)
		code = findings_hash(a, &b.findings);
	if (code == 0 && p.location.table.id != attr_number(r->asked, "Table"))
		code = archive_error(a, DDB_EXIT_NEGATIVE, "table %s was deleted and created again", r->table);
	if (code == 0 && is_system(r))
		code = archive_last_writes(a, r, &p, &b.time, is_lost);
	else if (code == 0 && (code = push_finalize(a, &p, &b.time)) == 0)
		code = mend_read(a, p.location.table.id, b.time, 0, is_lost);
	b.finished = push_newest(&p);
	if (code == 0)
		code = mend_finish_backup(&b);
	if (code == 0)
		report_if_late(r, "the archive could not be read as of the request");
	push_end(&p);
	return code;
}

/* A system backup has no fixed time, because it is to have the last writes before the table is deleted. */
static int make_backup(struct archive *a, struct job_state *r, bool time_only)
{
	bool due = true, is_lost = false;
	int lock, code = r->steps == 0 && !is_system(r) ? fix_time(a, r, &due) : 0;

	if (code != 0 || time_only)
		return code;
	progress_set_waiting(true);
	lock = push_lock(a, r->table);
	progress_set_waiting(false);
	do {
		code = r->steps > 0 ? finish_at_fixed_time(a, r, due, &is_lost) : finish_at_present(a, r, &is_lost);
		if (is_lost) /* but the table has been repaired */
			code = finish_at_present(a, r, &is_lost);
	} while (code == MEND_READ_AGAIN);
	push_unlock(lock);
	return code;
}

/* failure: NULL if the backup is AVAILABLE. */
static void end_job(struct archive *a, const char *id, const char *failure)
{
	job_notice_end(a, &(struct job_notice){
				  .kind = BACKUP_KIND, .id = id, .made = failure == NULL, .failure = failure });
}

/*
 * The alarm comes first, because it needs no repository.  The mark keeps the backup from staying CREATING.  A final
 * backup is attempted again and again, so its failed records are deleted instead.
 *
 * Two hosts may run the same backup, because an agent that starts resumes all pending ones.  When the faster host has
 * finished it, a dropped table goes away, and the slower host fails for that very reason.  The backup must then stay.
 */
static int fail_backup(struct archive *a, struct job_state *r, const char *id, const char *reason)
{
	char *why = mem_str(reason);
	int code;

	end_job(a, id, why);
	code = backup_fail(a, id, why, is_final_backup(r), &r->is_done);
	if (code != 0 && is_final_backup(r))
		code = backup_fail(a, id, why, false, &r->is_done);
	if (r->is_done)
		end_job(a, id, NULL);
	free(why);
	return code;
}

static int run_backup(struct archive *a, const char *id, struct job_state *r, bool time_only)
{
	int code = make_backup(a, r, time_only);

	for (unsigned i = 1; i < FAULTS_TRIES && code == DDB_EXIT_IO; i++) {
		faults_pause(a, i);
		code = make_backup(a, r, time_only);
	}
	if (code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_WINDOW || code == DDB_EXIT_IO)
		fail_backup(a, r, id, archive_why(a, code));
	if (code != 0)
		return r->is_done ? 0 : code;
	if (time_only)
		code = backup_unmark_lost(a, id);
	else
		end_job(a, id, NULL);
	return code;
}

/* An earlier version has not told the catalogue of its request. */
static void begin_old_job(struct job_state *r, const char *id)
{
	job_notice_begin(r->a, &(struct job_notice){ .kind = BACKUP_KIND,
	                                             .id = id,
	                                             .table = object_bytes(r->asked, "TableName"),
	                                             .table_id = attr_number(r->asked, "Table"),
	                                             .holds = !is_system(r) });
}

/* After a fork or a rescue the record is in a predecessor, whose owner may have finished the backup. */
static int end_without_record(struct archive *a, const char *id)
{
	const char *failure = "it was interrupted, and the cluster's archive has no record from which to resume it";
	struct predecessor_walk w = predecessor_walk_begin(a);
	struct item_build b;

	item_build_init(&b);
	while (failure != NULL && predecessor_walk_next(&w)) {
		int code = backup_get(&w.view, id, false, &b);

		if (code == DDB_EXIT_UNAVAILABLE)
			w.code = code;
		else if (code == 0 && backup_why_lost(item_build_view(&b)).n == 0)
			failure = NULL;
	}
	item_build_fini(&b);
	if (predecessor_walk_end(&w) == DDB_EXIT_UNAVAILABLE)
		return DDB_EXIT_UNAVAILABLE;
	end_job(a, id, failure);
	return failure != NULL ? DDB_EXIT_NEGATIVE : 0;
}

static int continue_backup(struct archive *a, const char *id, const char *give_up, bool time_only)
{
	const struct reporter_subject job = {
		.kind = BACKUP_KIND, .id = id, .is_queued = time_only, .shown = "backup"
	};
	struct reporter *reporter = reporter_open(a, job);
	struct job_state r;
	int code = job_state_open(a, BACKUP_KIND, id, &r);

	if (code == 0 && r.is_done) {
		end_job(a, id, NULL);
	} else if (code == 0) {
		if (attr_number(r.asked, "Catalogued") == 0)
			begin_old_job(&r, id);
		code = give_up != NULL ? fail_backup(a, &r, id, give_up) : run_backup(a, id, &r, time_only);
	} else if (code == DDB_EXIT_NEGATIVE && job_is_child()) {
		code = end_without_record(a, id);
	} else if (code != DDB_EXIT_BUSY && give_up != NULL) {
		end_job(a, id, give_up);
	}
	job_state_close(&r);
	reporter_close(reporter);
	return code;
}

static int request_backup(struct archive *a, const char *table, const char *name, bool final, char id[JOB_STATE_ID_MAX])
{
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r = rpc_admin_ask(a->link, &a->cluster, admin_describe(bytes_str(table)), &answer, &m);
	int code;

	if (r == RESULT_OK && rejoin_state(m.body) == GLOBAL_CREATING) {
		log_err("table %s is a new replica that is still being filled; back it up when it is ACTIVE", table);
		code = DDB_EXIT_BUSY;
	} else if (r == RESULT_OK) {
		const struct backup_request q = { .name = name != NULL ? bytes_str(name)
			                                               : namespace_strip(bytes_str(table)),
			                          .definition = m.body,
			                          .system = final,
			                          .final = final };

		code = backup_create(a, &q, id, NULL);
	} else {
		log_err("table %s: %.*s", table, BYTES_ARG(m.text));
		code = r == RESULT_NO_TABLE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE;
	}
	buf_fini(&answer);
	return code;
}

static int back_up(struct archive *a, const char *table, const char *name)
{
	char id[JOB_STATE_ID_MAX + 1];
	int code;

	if (a->repo_hash == 0 && here_lacks_some(a->home, &a->cluster))
		log_warn("this cluster has no archive, so the backup is only in this host's home, and the API does not "
		         "list it; give the cluster an archive that all hosts reach, as in ddb-archive(8)");
	code = request_backup(a, table, name, false, id);
	if (code == 0)
		code = continue_backup(a, id, NULL, false);
	return code == 0 ? out_write(bytes_str(strcat(id, "\n"))) : code;
}

/* If this process fails after the request, the job is resumed with --record like any other. */
static int back_up_finally(struct archive *a, const char *table)
{
	char id[JOB_STATE_ID_MAX],
		*name = mem_fmt("%.*s$DeletedTableBackup", BYTES_ARG(namespace_strip(bytes_str(table))));
	int code = request_backup(a, table, name, true, id);

	free(name);
	if (code == DDB_EXIT_NEGATIVE) /* another host has been faster, or the backup was abandoned */
		return 0;
	return code == 0 ? continue_backup(a, id, NULL, false) : code;
}

static int abandon_jobs(struct archive *a, const char *table)
{
	uint64_t n = 0;
	int code = job_notice_abandon(a, table, &n);

	if (code != 0)
		return code;
	if (n == 0) {
		log_err("table %s has no pending backup or export", table);
		return DDB_EXIT_NEGATIVE;
	}
	log_warn("table %s can be dropped now, and a drop that was waiting (DELETING) proceeds; the table's unfinished "
	         "backups and exports may then fail",
	         table);
	return 0;
}

int cmd_backup(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const char *name = NULL, *wanted = NULL, *give_up = NULL;
	bool time_only = false, abandon = false, final = false;
	const struct opt opts[] = {
		OPT_LAST(0, "name", "NAME", "name of the backup (default: the table's name)", &name),
		OPT_STR(0, "record", "ID", "resume this backup", &wanted),
		OPT_FLAG(0, "abandon", "allow the table to be dropped despite pending backups and exports", &abandon),
		OPT_LAST(0, "give-up", "WHY", NULL, &give_up),
		OPT_FLAG(0, "fix-time", NULL, &time_only),
		OPT_FLAG(0, "final", NULL, &final),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive backup",
		.operands = "TABLE",
		.what = "create an on-demand backup of a table, and print its id",
		.example = "ddb-archive backup music --name before-cleanup",
		.opts = opts,
		.operands_max = 1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	struct archive a;

	if ((wanted != NULL) == (i < argc) || (wanted != NULL && !job_state_is_id(wanted)))
		opt_fail(&usage, "give a table, or the id of a backup with --record");
	if (abandon && (wanted != NULL || name != NULL))
		opt_fail(&usage, "--abandon takes only a table");
	o.lacks_repo = abandon; /* this is the way out when the repository is unusable */
	code = abandon ? archive_open(&a, &o) : timeline_enter(&a, &o);
	if (code == 0 && abandon) {
		code = abandon_jobs(&a, argv[i]);
	} else if (code == 0) {
		code = wanted != NULL ? continue_backup(&a, wanted, give_up, time_only)
		       : final        ? back_up_finally(&a, argv[i])
		                      : back_up(&a, argv[i], name);
	}
	if (code != 0 && code != DDB_EXIT_NEGATIVE && code != DDB_EXIT_BUSY && a.link != NULL && job_is_child())
		job_notice_error(&a, &(struct job_notice){ .kind = BACKUP_KIND,
		                                           .id = wanted != NULL ? wanted : "",
		                                           .table = bytes_str(wanted != NULL ? "" : argv[i]),
		                                           .failure = archive_why(&a, code) });
	timeline_close(&a);
	return code;
}
