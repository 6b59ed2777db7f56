/*
 * agent_queue: queues jobs, and limits their number.  Records and table ids sort by age, so the queues have the same
 * order after a restart.
 * The limits are DynamoDB's quotas.  It has none for backups, so they get that of concurrent operations on tables.
 */
#include <stdlib.h>
#include <string.h>

#include "agent/agent_impl.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/wait.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"
#include "export/export.h"
#include "format/backup.h"
#include "format/object.h"
#include "import/import.h"
#include "timeline/timeline.h"

#define CREATE_MS 4000 /* patience for a claim, and for a creation; enough for a failover of autoadmin */
#define RETRY_MS 2000  /* after the records could not be read */
#define RETRY_MS_MAX 30000

#define DUPLICATE "conflict: Duplicate request detected with conflicting parameters"

/* DynamoDB says twice that an export is not found. */
const struct agent_kind agent_kinds[JOB_QUEUES] = {
	[JOB_BACKUP] = { BACKUP_KIND, "backups", 500, RESULT_NO_BACKUP, .not_found = "Backup not found" },
	[JOB_SYSTEM_BACKUP] = { BACKUP_KIND, "backups of deleted tables", .most = 500 },
	[JOB_EXPORT] = { EXPORT_KIND, "exports", 300, RESULT_NO_EXPORT, RESULT_EXPORT_CONFLICT,
	                 "Export not found: Export not found", "Export " DUPLICATE },
	[JOB_IMPORT] = { IMPORT_KIND, "imports", 50, RESULT_NO_IMPORT, RESULT_IMPORT_CONFLICT, "Import not found",
	                 "Import " DUPLICATE },
	[JOB_BULK] = { JOB_STATE_BULK, "bulk puts", 50, RESULT_NO_TABLE, RESULT_IMPORT_CONFLICT,
	               "Bulk operation not found",
	               "The ClientToken was used in the last 8 hours for a bulk put with other parameters" },
	[JOB_RESTORE] = { "restore", "restores", .most = 50 },
};

void agent_reserve(struct agent_request *q, enum job_queue queue)
{
	struct agent *g = q->g;
	size_t jobs = job_count(g->jobs, queue) + g->creating[queue] + (queue == JOB_RESTORE ? g->unseen : 0);

	q->queue = queue;
	q->has_room = jobs < agent_kinds[queue].most;
	g->creating[queue]++;
}

bool agent_has_room(struct agent_request *q)
{
	if (!q->has_room)
		agent_refuse(q, RESULT_LIMIT,
		             "Subscriber limit exceeded: Only %zu %s can be in progress at once. Please retry when one "
		             "of them has ended",
		             agent_kinds[q->queue].most, agent_kinds[q->queue].plural);
	return q->has_room;
}

/* --- records ------------------------------------------------------------------------------------------------------ */

void agent_start(struct agent *g, enum job_queue queue, const char *id, struct bytes table)
{
	job_enqueue(g->jobs, queue, table, (const char *const[]){ agent_kinds[queue].name, "--record", id, NULL });
}

void agent_hurry_bulk(struct agent *g, const char *id, struct bytes table)
{
	agent_start(g, JOB_BULK, id, table);
	job_hurry(g->jobs, (const char *const[]){ JOB_STATE_BULK, "--record", id, NULL });
}

static void resume_job(struct agent *g, enum job_queue kind, const struct record *r)
{
	struct bytes status = object_bytes(r->item, "Status"), table = records_table(r->item);

	if (bytes_is(status, "CANCELLING"))
		agent_hurry_bulk(g, r->id, table);
	else if (bytes_is(status, "CREATING") || bytes_is(status, "IN_PROGRESS"))
		agent_start(g, bytes_is(object_bytes(r->item, "Type"), "SYSTEM") ? JOB_SYSTEM_BACKUP : kind, r->id,
		            table);
}

static void read_records(struct pool_task *t, struct archive *a)
{
	struct agent_resumption *x = (struct agent_resumption *)t;

	x->code = timeline_refresh(a);
	if (x->code == 0)
		x->code = backup_list(a, &x->found[JOB_BACKUP]);
	for (enum job_queue k = JOB_EXPORT; k < AGENT_KINDS && x->code == 0; k++)
		x->code = records_read(a, agent_kinds[k].name, NULL, &x->found[k]);
}

/* Read the backups of the predecessors before a client waits for them. */
static void prepare_listing(struct pool_task *t, struct archive *a)
{
	listing_update(&((struct agent_resumption *)t)->g->listing[JOB_BACKUP], a, BACKUP_KIND, 0);
}

static void on_records_read(struct pool_task *t)
{
	struct agent_resumption *x = (struct agent_resumption *)t;

	for (enum job_queue k = 0; k < AGENT_KINDS; k++) {
		for (size_t i = 0; i < x->found[k].n; i++)
			resume_job(x->g, k, &x->found[k].v[i]);
		records_fini(&x->found[k]);
	}
	x->attempts++;
	if (x->code != 0) {
		x->due_ms = clock_ms() + wait_backoff(RETRY_MS, RETRY_MS_MAX, x->attempts - 1);
	} else if (x->g->stopped_ms == 0) {
		x->task = (struct pool_task){ .work = prepare_listing };
		pool_submit(x->g->pool[AGENT_LISTINGS], &x->task);
		agent_poll_now(x->g); /* for the restores */
	}
}

void agent_resume_jobs(struct agent *g)
{
	struct agent_resumption *x = &g->resumption;

	if (clock_ms() < x->due_ms || g->stopped_ms != 0)
		return;
	x->g = g;
	x->due_ms = UINT64_MAX;
	x->task = (struct pool_task){ .work = read_records, .done = on_records_read };
	pool_submit(g->pool[AGENT_REQUESTS], &x->task);
}

/* If the archive has no such record, the job finds that out, and ends what is pending. */
static void take_over(struct agent *g, struct bytes pending)
{
	struct bytes job = object_bytes(pending, "Job"), table = object_bytes(pending, "TableName");
	char *name = mem_copy(job.p, job.n), *slash = strchr(name, '/'), *of = mem_copy(table.p, table.n);
	enum job_queue queue = attr_is(pending, "Holds", ITEM_TRUE) ? JOB_BACKUP : JOB_SYSTEM_BACKUP;

	if (bytes_is(job, ADMIN_JOB_FINAL))
		job_enqueue(g->jobs, queue, table, (const char *const[]){ BACKUP_KIND, "--final", "--", of, NULL });
	else if (slash != NULL && job_state_is_id(slash + 1))
		agent_start(g, bytes_starts(job, BYTES_LIT(EXPORT_KIND "/")) ? JOB_EXPORT : queue, slash + 1, table);
	free(of);
	free(name);
}

static void on_unattended(void *arg, enum result result, const struct msg_admin_done *m)
{
	for (struct cur list = cur_of(result == RESULT_OK ? m->body : BYTES_NONE); cur_rest(&list).n > 0;) {
		struct bytes pending = cur_lenbytes(&list);

		if (item_check(pending))
			take_over(arg, pending);
	}
}

static void name_job(void *list, char *const *args)
{
	char *name = mem_fmt("%s/%s", args[0], args[2]); /* as agent_start gives them */

	buf_lenbytes(list, bytes_str(name));
	free(name);
}

void agent_attend_jobs(struct agent *g)
{
	struct buf list = { 0 };

	job_each(g->jobs, JOB_BACKUP, name_job, &list);
	job_each(g->jobs, JOB_SYSTEM_BACKUP, name_job, &list);
	job_each(g->jobs, JOB_EXPORT, name_job, &list);
	agent_ask(g, admin_job_poll(buf_view(&list)), on_unattended);
	buf_fini(&list);
}

/* --- tables that jobs fill ---------------------------------------------------------------------------------------- */

/*
 * If autoadmin rejects the claim, the creation fails with a better reason.  RESULT_NOT_READY makes the router repeat
 * the request.
 */
void agent_create(struct agent_request *q, struct bytes definition)
{
	struct bytes name = object_bytes(definition, "TableName");
	const struct rpc_admin create = { admin_create(name, definition), CREATE_MS, .once = true };
	enum result r = job_notice_send_claim(q->a, name, 0, CREATE_MS);
	struct msg_admin_done m = { 0 };
	struct buf answer = { 0 };

	if (r != RESULT_UNAVAILABLE && r != RESULT_NOT_READY)
		r = rpc_admin_call(q->a->link, &q->a->cluster, &create, &answer, &m);
	agent_answer(q, r == RESULT_UNKNOWN ? RESULT_UNAVAILABLE : r, m.text);
	buf_set(&q->body, m.body);
	buf_fini(&answer);
}

static int by_id(const void *a, const void *b)
{
	const struct agent_closed *x = a, *y = b;

	return (x->id > y->id) - (x->id < y->id);
}

/*
 * autoadmin does not say which closed tables belong to imports, so queue nothing while an import may lack its job.  An
 * import that this agent has not queued, such as a killed `ddb-archive import`, resumes through the restore queue.
 */
void agent_queue_restores(struct agent *g, struct agent_closed *table, size_t n)
{
	if (g->creating[JOB_IMPORT] > 0 || g->resumption.attempts == 0)
		return;
	job_clear(g->jobs, JOB_RESTORE); /* some may have been dropped */
	g->unseen = 0;
	if (n > 0)
		qsort(table, n, sizeof *table, by_id);
	for (size_t i = 0; i < n; i++) {
		char *name = mem_copy(table[i].name.p, table[i].name.n);

		if (!job_works_on(g->jobs, JOB_IMPORT, table[i].name))
			job_enqueue(g->jobs, JOB_RESTORE, table[i].name,
			            (const char *const[]){ "restore", "--fill", "--", name, NULL });
		free(name);
	}
}
