/*
 * agent_queue: queues jobs, and limits their number.  Records and table ids sort by age, so the queues have the same
 * order after a restart.
 * The limits are DynamoDB's quotas.  It has none for backups, so they get that of concurrent operations on tables.
 */
#include <stdio.h>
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

#define BACKUPS_MAX 500
#define BULK_PUTS_MAX 50
#define EXPORTS_MAX 300
#define IMPORTS_MAX 50
#define RESTORES_MAX 50
#define ANSWER_MS 10000
#define RETRY_MS 2000 /* after the records could not be read */
#define RETRY_MS_MAX 30000

static const struct {
	size_t most;
	const char *what;
} limits[JOB_QUEUES] = {
	[JOB_BACKUP] = { BACKUPS_MAX, "backups" },   [JOB_SYSTEM_BACKUP] = { BACKUPS_MAX, "backups of deleted tables" },
	[JOB_EXPORT] = { EXPORTS_MAX, "exports" },   [JOB_IMPORT] = { IMPORTS_MAX, "imports" },
	[JOB_BULK] = { BULK_PUTS_MAX, "bulk puts" }, [JOB_RESTORE] = { RESTORES_MAX, "restores" },
};

void agent_reserve(struct agent_request *q, enum job_queue queue)
{
	struct agent *g = q->g;
	size_t jobs = job_count(g->jobs, queue) + g->creating[queue] + (queue == JOB_RESTORE ? g->unseen : 0);

	q->queue = queue;
	q->has_room = jobs < limits[queue].most;
	g->creating[queue]++;
}

bool agent_has_room(struct agent_request *q)
{
	char text[160];

	if (q->has_room)
		return true;
	snprintf(text, sizeof text,
	         "Subscriber limit exceeded: Only %zu %s can be in progress at once. Please retry when one of them has "
	         "ended",
	         limits[q->queue].most, limits[q->queue].what);
	agent_answer(q, RESULT_LIMIT, bytes_str(text));
	return false;
}

/* --- records ------------------------------------------------------------------------------------------------------ */

void agent_start(struct agent *g, enum job_queue queue, const char *id, struct bytes table)
{
	const char *kind = queue == JOB_EXPORT   ? EXPORT_KIND
	                   : queue == JOB_IMPORT ? IMPORT_KIND
	                   : queue == JOB_BULK   ? JOB_STATE_BULK
	                                         : BACKUP_KIND;
	const char *const args[] = { kind, "--record", id, NULL };

	if (queue == JOB_BACKUP || queue == JOB_EXPORT)
		job_enqueue_timed(g->jobs, queue, table, args);
	else
		job_enqueue(g->jobs, queue, table, args);
}

void agent_hurry_bulk(struct agent *g, const char *id, struct bytes table)
{
	agent_start(g, JOB_BULK, id, table);
	job_hurry(g->jobs, (const char *const[]){ JOB_STATE_BULK, "--record", id, NULL });
}

static void ask_autoadmin(struct agent *g, struct admin_request request,
                          void (*done)(void *arg, enum result result, const struct msg_admin_done *m), void *arg)
{
	const struct rpc_admin_async ask = { g->autoadmin, request, .deadline_ms = clock_ms() + ANSWER_MS };

	rpc_admin_send(&ask, done, arg);
}

static void resume_job(struct agent *g, const char *kind, const struct record *r)
{
	struct bytes status = object_bytes(r->item, "Status"), table = object_bytes(r->item, "TableName");

	if (bytes_is(status, "CREATING"))
		agent_start(g, bytes_is(object_bytes(r->item, "Type"), "SYSTEM") ? JOB_SYSTEM_BACKUP : JOB_BACKUP,
		            r->id, table);
	else if (bytes_is(status, "CANCELLING"))
		agent_hurry_bulk(g, r->id, table);
	else if (bytes_is(status, "IN_PROGRESS") && strcmp(kind, IMPORT_KIND) == 0)
		agent_start(g, JOB_IMPORT, r->id, object_bytes(object_bytes(r->item, "Definition"), "TableName"));
	else if (bytes_is(status, "IN_PROGRESS"))
		agent_start(g, strcmp(kind, EXPORT_KIND) == 0 ? JOB_EXPORT : JOB_BULK, r->id, table);
}

static void read_records(struct pool_task *t, struct archive *a)
{
	struct agent_resumption *x = (struct agent_resumption *)t;

	x->code = timeline_refresh(a);
	for (size_t k = 0; k < AGENT_KINDS && x->code == 0; k++)
		x->code = k == 0 ? backup_list(a, &x->found[k])
		                 : records_read(a, agent_kind_names[k], NULL, &x->found[k]);
}

/* Read the backups of the predecessors before a client waits for them. */
static void prepare_listing(struct pool_task *t, struct archive *a)
{
	listing_update(&((struct agent_resumption *)t)->g->listing[0], a, BACKUP_KIND, 0);
}

static void on_records_read(struct pool_task *t)
{
	struct agent_resumption *x = (struct agent_resumption *)t;

	for (size_t k = 0; k < AGENT_KINDS; k++) {
		for (size_t i = 0; i < x->found[k].n; i++)
			resume_job(x->g, agent_kind_names[k], &x->found[k].v[i]);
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
	ask_autoadmin(g, admin_job_poll(buf_view(&list)), on_unattended, g);
	buf_fini(&list);
}

/* --- tables that jobs fill ---------------------------------------------------------------------------------------- */

/* RESULT_NOT_READY makes the router repeat the request, which hides a short failover from its client. */
static void on_created(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct agent_request *q = arg;

	if (m != NULL) {
		agent_answer(q, result, m->text);
		buf_bytes(&q->body, m->body);
	} else {
		agent_answer(q, result == RESULT_NOT_READY ? result : RESULT_UNAVAILABLE, BYTES_NONE);
	}
	agent_poll_now(q->g);
	q->then(q);
}

/* If the claim is refused, the creation fails with a better reason, or autoadmin is of an earlier version. */
static void on_claimed(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct agent_request *q = arg;
	struct bytes definition = buf_view(&q->body);

	if (m == NULL)
		on_created(q, result, m);
	else
		ask_autoadmin(q->g, admin_create(object_bytes(definition, "TableName"), definition), on_created, q);
}

void agent_create(struct agent_request *q, struct bytes definition, void (*then)(struct agent_request *q))
{
	struct item_build b;

	q->then = then;
	buf_set(&q->body, definition);
	item_build_init(&b);
	job_notice_build_claim(&b, &q->g->a, 0);
	ask_autoadmin(q->g, admin_job_claim(object_bytes(definition, "TableName"), item_build_view(&b)), on_claimed, q);
	item_build_fini(&b);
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
