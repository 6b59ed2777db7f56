/* ddb-archive backup: keeps a table restorable as of now, until the backup is deleted. */
#include <stdio.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/out.h"
#include "cluster/rpc_admin.h"
#include "cmd.h"
#include "data/namespace.h"
#include "format/backup.h"
#include "format/object.h"
#include "push/push.h"
#include "push/repair.h"
#include "restore/rejoin.h"
#include "run/sentinel.h"

#define SYSTEM_READ_MS 10000 /* DeleteTable waits for a system backup, for 30 s at most */

/* Archive all writes up to the request, check that they are readable, and record the backup's time. */
static int make_backup(struct archive *a, struct job_state *r)
{
	struct bytes is = object_bytes(r->asked, "TableName");
	char name[NAMESPACE_NAME_MAX + 1];
	struct push p = { .watermark = 0 };
	uint64_t time = 0;
	int code, lock;

	snprintf(name, sizeof name, "%.*s", BYTES_ARG(is));
	lock = push_lock(a, name);
	code = push_begin(a, name, &p);
	if (code == 0 && p.location.table.id != object_u64(r->asked, "Table")) {
		log_err("table %s was deleted and created again", name);
		code = DDB_EXIT_NEGATIVE;
	}
	if (code == 0)
		code = repair_table(a, &p, &time,
		                    bytes_is(object_bytes(r->asked, "Type"), "SYSTEM") ? SYSTEM_READ_MS : 0);
	if (code == 0)
		code = backup_done(r, time, push_newest(&p));
	push_end(&p);
	push_unlock(lock);
	return code;
}

/* Mark a backup that cannot be made as lost, so that it does not stay CREATING. */
static int run_backup(struct archive *a, const char *id, struct job_state *r)
{
	int code = make_backup(a, r);

	for (unsigned i = 1; i < REPAIR_TRIES && code == DDB_EXIT_IO; i++) {
		repair_pause(a, i);
		code = make_backup(a, r);
	}
	if (code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_WINDOW || code == DDB_EXIT_IO)
		backup_mark_lost(a, id, log_last_error());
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
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		OPT_STR(0, "name", "NAME", "name of the backup (the table's name)", &name),
		OPT_STR(0, "record", "ID", "resume this backup", &wanted),
		OPT_STR(0, "give-up", "WHY", NULL, &give_up),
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
	if (code == 0 && wanted == NULL)
		code = request_backup(&a, argv[i], name, id);
	if (code == 0)
		code = job_state_open(&a, BACKUP_KIND, id, &r);
	if (code == 0 && !r.is_done)
		code = give_up != NULL ? backup_mark_lost(&a, id, give_up) : run_backup(&a, id, &r);
	if (code == 0 && wanted == NULL)
		code = out_write(bytes_str(strcat(id, "\n")));
	job_state_close(&r);
	archive_close(&a);
	return code;
}
