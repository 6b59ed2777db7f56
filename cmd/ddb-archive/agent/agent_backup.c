/* agent_backup: requests about backups. */

#include "agent/agent_impl.h"
#include "base/exit.h"
#include "data/namespace.h"
#include "folder/folder.h"
#include "format/backup.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "timeline/review.h"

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
		agent_refuse(q, wanted.system ? RESULT_NO_TABLE : RESULT_NO_SUCH_TABLE, "Table not found: %.*s",
		             BYTES_ARG(q->m.name));
	else
		agent_fail(q, code);
}

static void start_job(struct agent_request *q)
{
	agent_start(q->g, q->queue, q->id, object_bytes(item_build_view(&q->build), "TableName"));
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
		agent_refuse(q, RESULT_NO_BACKUPS,
		             "The archive's repository is full, so the deletion cannot be recorded. On a "
		             "host of the cluster, run: ddb-archive prune --delete-backup %s",
		             q->id);
	} else if (code != 0) {
		agent_fail(q, code);
	} else {
		job_notice_end(q->a, &(struct job_notice){ .kind = BACKUP_KIND, .id = q->id });
		agent_answer_built(q);
	}
}

static void cancel_job(struct agent_request *q)
{
	verifier_note_deletion(q->g->verifier);
	job_cancel(q->g->jobs, (const char *const[]){ BACKUP_KIND, "--record", q->id, NULL });
}

void agent_backup(struct agent_request *q)
{
	q->kind = JOB_BACKUP;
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
		agent_defer(q, AGENT_REQUESTS, agent_describe, NULL);
	}
}
