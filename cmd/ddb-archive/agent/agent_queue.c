/*
 * agent_queue: queues jobs, and limits their number.  Records and table ids sort by age, so the queues have the same
 * order after a restart.
 * The limits are DynamoDB's quotas.  It has none for backups, so they get that of concurrent operations on tables.
 */
#include <stdio.h>
#include <stdlib.h>

#include "agent/agent_impl.h"
#include "base/clock.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "export/export.h"
#include "format/backup.h"
#include "format/object.h"
#include "import/import.h"

#define BACKUPS_MAX 500
#define BULK_PUTS_MAX 50
#define EXPORTS_MAX 300
#define IMPORTS_MAX 50
#define RESTORES_MAX 50
#define CREATE_MS 10000

bool agent_has_room(const struct agent_caller *q, enum job_queue queue)
{
	static const struct {
		size_t most;
		const char *what;
	} limits[JOB_QUEUES] = {
		[JOB_BACKUP] = { BACKUPS_MAX, "backups" },
		[JOB_SYSTEM_BACKUP] = { BACKUPS_MAX, "backups of deleted tables" },
		[JOB_EXPORT] = { EXPORTS_MAX, "exports" },
		[JOB_IMPORT] = { IMPORTS_MAX, "imports" },
		[JOB_BULK] = { BULK_PUTS_MAX, "bulk puts" },
		[JOB_RESTORE] = { RESTORES_MAX, "restores" },
	};
	const struct agent *g = q->g;
	char text[160];

	if (job_count(g->jobs, queue) + g->creating[queue] + (queue == JOB_RESTORE ? g->unseen : 0) <
	    limits[queue].most)
		return true;
	snprintf(text, sizeof text,
	         "Subscriber limit exceeded: Only %zu %s can be in progress at once. Please retry when one of them has "
	         "ended",
	         limits[queue].most, limits[queue].what);
	agent_answer(q, RESULT_LIMIT, bytes_str(text), BYTES_NONE, false);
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

static bool resume_backup(void *arg, const char *id)
{
	struct agent *g = arg;
	struct bytes is = backup_get(&g->a, id, false, &g->build) == 0 ? item_build_view(&g->build) : ITEM_EMPTY;

	if (bytes_is(object_bytes(is, "Status"), "CREATING"))
		agent_start(g, bytes_is(object_bytes(is, "Type"), "SYSTEM") ? JOB_SYSTEM_BACKUP : JOB_BACKUP, id,
		            object_bytes(is, "TableName"));
	return true;
}

/* Leaves the record in g->build. */
static bool is_in_progress(struct agent *g, const char *kind, const char *id)
{
	return job_state_get(&g->a, kind, id, &g->build) == 0 &&
	       bytes_is(object_bytes(item_build_view(&g->build), "Status"), "IN_PROGRESS");
}

static bool resume_export(void *arg, const char *id)
{
	struct agent *g = arg;

	if (is_in_progress(g, EXPORT_KIND, id))
		agent_start(g, JOB_EXPORT, id, object_bytes(item_build_view(&g->build), "TableName"));
	return true;
}

static bool resume_import(void *arg, const char *id)
{
	struct agent *g = arg;

	if (is_in_progress(g, IMPORT_KIND, id))
		agent_start(g, JOB_IMPORT, id,
		            object_bytes(object_bytes(item_build_view(&g->build), "Definition"), "TableName"));
	return true;
}

static bool resume_bulk_put(void *arg, const char *id)
{
	struct agent *g = arg;
	struct bytes is = job_state_get(&g->a, JOB_STATE_BULK, id, &g->build) == 0 ? item_build_view(&g->build)
	                                                                           : ITEM_EMPTY;

	if (bytes_is(object_bytes(is, "Status"), "IN_PROGRESS"))
		agent_start(g, JOB_BULK, id, object_bytes(is, "TableName"));
	else if (bytes_is(object_bytes(is, "Status"), "CANCELLING"))
		agent_hurry_bulk(g, id, object_bytes(is, "TableName"));
	return true;
}

void agent_resume_jobs(struct agent *g)
{
	job_state_list(&g->a, BACKUP_KIND, resume_backup, g);
	job_state_list(&g->a, EXPORT_KIND, resume_export, g);
	job_state_list(&g->a, IMPORT_KIND, resume_import, g);
	job_state_list(&g->a, JOB_STATE_BULK, resume_bulk_put, g);
}

/* --- tables that jobs fill ---------------------------------------------------------------------------------------- */

struct creation {
	struct agent_caller q;
	enum job_queue queue;
	void (*done)(const struct agent_caller *q, const struct msg_admin_done *m, const char *id, struct bytes table);
	char id[JOB_STATE_ID_MAX];
	struct bytes table; /* owned */
};

static void on_created(void *arg, enum result result, const struct msg_admin_done *m)
{
	/* RESULT_NOT_READY makes the router repeat the request, which hides a short failover from its client. */
	const struct msg_admin_done unanswered = { .result = result == RESULT_NOT_READY ? result : RESULT_UNAVAILABLE };
	struct creation *c = arg;
	struct agent *g = c->q.g;

	g->creating[c->queue]--;
	g->unseen += c->queue == JOB_RESTORE && result == RESULT_OK;
	c->done(&c->q, m != NULL ? m : &unanswered, c->id, c->table);
	agent_poll_now(g);
	free((void *)c->table.p);
	free(c);
}

void agent_create(const struct agent_caller *q, enum job_queue queue, struct bytes definition,
                  void (*done)(const struct agent_caller *q, const struct msg_admin_done *m, const char *id,
                               struct bytes table),
                  const char *id)
{
	struct creation *c = mem_new(sizeof *c);
	struct agent *g = q->g;

	*c = (struct creation){
		.q = *q,
		.queue = queue,
		.done = done,
		.table = bytes_copy(object_bytes(definition, "TableName")),
	};
	snprintf(c->id, sizeof c->id, "%s", id);
	g->creating[queue]++;
	rpc_admin_send(&(struct rpc_admin_async){ .peer = g->autoadmin,
	                                          .verb = "create",
	                                          .name = c->table,
	                                          .body = definition,
	                                          .deadline_ms = clock_ms() + CREATE_MS },
	               on_created, c);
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
	if (g->creating[JOB_IMPORT] > 0)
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
