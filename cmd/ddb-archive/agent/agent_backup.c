/* agent_backup: requests about backups. */
#include <stdlib.h>

#include "agent/agent_impl.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/namespace.h"
#include "folder/folder.h"
#include "format/backup.h"
#include "format/job_notice.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "timeline/review.h"

/* --- finding and listing ------------------------------------------------------------------------------------------ */

static int get_backup(struct agent_request *q, struct archive *of)
{
	int code = backup_get(of, q->id, q->verb == ADMIN_backup_delete, &q->build);
	bool hidden = false;

	if (code == 0)
		code = backup_is_hidden(q->a, of->id, q->id, &hidden);
	return hidden ? DDB_EXIT_NEGATIVE : code;
}

static void build_dated(struct agent_request *q, struct bytes backup, uint64_t created_ms)
{
	agent_copy_without(q, backup, "Created");
	attr_put_u64(&q->build, "Created", created_ms);
	item_build_close(&q->build);
}

static bool select_backup(struct agent_request *q, const struct records *all, size_t i)
{
	struct bytes wanted = q->m.body, backup = all->v[i].item;
	struct bytes table = object_bytes(wanted, "TableName"), type = object_bytes(wanted, "Type");
	uint64_t until = attr_number(wanted, "Until"), created;

	if ((table.n > 0 && !bytes_eq(object_bytes(backup, "TableName"), table)) ||
	    (type.n > 0 && !bytes_is(type, "ALL") && !bytes_eq(object_bytes(backup, "Type"), type)))
		return false;
	created = backup_created_ms(all, i, clock_wall_us() / 1000);
	build_dated(q, backup, created);
	return created >= attr_number(wanted, "From") && (until == 0 || created < until);
}

const struct agent_kind agent_backups = {
	.name = BACKUP_KIND,
	.arn = "BackupArn",
	.none = RESULT_NO_BACKUP,
	.not_found = "Backup not found",
	.get = get_backup,
	.select = select_backup,
};

/* --- describing --------------------------------------------------------------------------------------------------- */

static void read_backup(struct agent_request *q)
{
	struct archive of;

	if (agent_find(q, namespace_strip(q->m.name), &of))
		agent_answer_built(q);
}

static void on_progress(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct agent_request *q = arg;

	if (result == RESULT_OK && item_check(m->body)) {
		agent_copy_without(q, buf_view(&q->body), "Progress");
		attr_put_open(&q->build, "Progress", ITEM_M);
		attr_copy(&q->build, m->body, "Done");
		attr_copy(&q->build, m->body, "Total");
		attr_copy(&q->build, m->body, "Activity");
		item_build_close(&q->build);
		item_build_close(&q->build);
		agent_answer_built(q);
	}
	agent_finish(q);
}

static void correct_date(struct agent_request *q)
{
	const struct records *all = agent_listing(q);
	const struct record *listed = all != NULL ? records_find(all, NULL, q->id) : NULL;

	if (listed != NULL && listed->code == 0) {
		build_dated(q, buf_view(&q->body),
		            backup_created_ms(all, (size_t)(listed - all->v), clock_wall_us() / 1000));
		agent_answer_built(q);
	}
}

static void describe_backup(struct agent_request *q)
{
	struct bytes backup = buf_view(&q->body);

	if (bytes_is(object_bytes(backup, "Status"), "CREATING")) {
		job_notice_build(&q->build, &(struct job_notice){ .kind = BACKUP_KIND, .id = q->id });
		agent_ask(q, admin_job_describe(item_build_view(&q->build)), on_progress);
	} else if (!backup_is_possible(attr_number(backup, "Created"), clock_wall_us() / 1000)) {
		agent_defer(q, AGENT_LISTINGS, correct_date, agent_finish);
	} else {
		agent_finish(q);
	}
}

/* --- creating and deleting ---------------------------------------------------------------------------------------- */

static void create_backup(struct agent_request *q)
{
	const struct backup_request wanted = { .name = object_bytes(q->m.body, "BackupName"),
		                               .definition = object_bytes(q->m.body, "Definition"),
		                               .system = q->queue == JOB_SYSTEM_BACKUP };
	int code;

	if (!item_check(wanted.definition) || wanted.name.n == 0) {
		agent_answer(q, RESULT_INTERNAL, BYTES_LIT("malformed"));
		return;
	}
	if (!agent_has_room(q))
		return;
	code = backup_create(q->a, &wanted, q->id, &q->build);
	if (code == 0)
		agent_answer_built(q);
	else if (code == DDB_EXIT_NEGATIVE)
		agent_refuse(q, wanted.system ? RESULT_NO_TABLE : RESULT_NO_SUCH_TABLE, "Table not found", q->m.name);
	else
		agent_fail(q, code);
}

static void start_job(struct agent_request *q)
{
	agent_start(q->g, q->queue, q->id, object_bytes(item_build_view(&q->build), "TableName"));
	agent_finish(q);
}

/* The backup of a predecessor is still its owner's.  prune erases a hidden backup as soon as it may. */
static void delete_backup(struct agent_request *q)
{
	struct archive of;
	bool may_erase = false;
	int code;

	if (!agent_find(q, namespace_strip(q->m.name), &of))
		return;
	code = predecessor_is_view(&of) ? 0 : review_may_erase(q->a, &may_erase);
	if (code == 0)
		code = may_erase ? backup_delete(q->a, q->id) : backup_hide(q->a, of.id, q->id);
	if (code != 0 && folder_is_full(q->a)) {
		char *text = mem_fmt(
			"The archive's repository is full, so the deletion cannot be recorded. On a host of the "
			"cluster, run: ddb-archive prune --delete-backup %s",
			q->id);

		agent_answer(q, RESULT_NO_BACKUPS, bytes_str(text));
		free(text);
		return;
	}
	if (code != 0) {
		agent_fail(q, code);
		return;
	}
	job_notice_end(q->a, &(struct job_notice){ .kind = BACKUP_KIND, .id = q->id });
	agent_answer_built(q);
}

static void cancel_job(struct agent_request *q)
{
	verifier_note_deletion(q->g->verifier);
	job_cancel(q->g->jobs, (const char *const[]){ BACKUP_KIND, "--record", q->id, NULL });
	agent_finish(q);
}

void agent_backup(struct agent_request *q)
{
	q->kind = &agent_backups;
	if (q->verb == ADMIN_backup_create) {
		agent_reserve(q, bytes_is(object_bytes(q->m.body, "Type"), "SYSTEM") ? JOB_SYSTEM_BACKUP : JOB_BACKUP);
		agent_defer(q, AGENT_REQUESTS, create_backup, start_job);
	} else if (q->verb == ADMIN_backup_delete) {
		agent_defer(q, AGENT_REQUESTS, delete_backup, cancel_job);
	} else if (q->verb == ADMIN_backup_pending) {
		q->result = job_works_on(q->g->jobs, JOB_BACKUP, q->m.name) ? RESULT_BACKUP_IN_USE : RESULT_OK;
		agent_finish(q);
	} else if (q->verb == ADMIN_backup_wake) {
		agent_attend_jobs(q->g);
		agent_finish(q);
	} else if (q->verb == ADMIN_backup_list) {
		agent_list(q);
	} else {
		agent_defer(q, AGENT_REQUESTS, read_backup, describe_backup);
	}
}
