/*
 * DeleteTable.  autoadmin removes the table, or keeps it as DELETING until its backups are stored
 * (cmd/ddb-autoadmin/tables/DESIGN).  The response does not depend on the archive.
 * But the waiter of an SDK sleeps for 20 s if it still finds the table, and many scripts create a table again right
 * after deleting it.  So the response is held back for up to GONE_MS, which is enough if the archive is near.
 */
#include <stdlib.h>

#include "api/api_admin.h"
#include "api/api_answer.h"
#include "base/clock.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"
#include "data/global.h"
#include "op/table/op_table.h"
#include "op/table/op_table_settings.h"
#include "proto/format_level.h"
#include "route/pause.h"

#define GONE_MS 1000
#define GONE_POLL_MS 20
#define LAST_ANSWER_MS 1000 /* reserved before the request's deadline */

const uint16_t op_table_delete_members[] = { API_TABLE_NAME, API_NO_MEMBER };

struct removal {
	bool stays;          /* autoadmin will keep the table for ddb-archive */
	uint64_t until_ms;   /* the end of the wait for that */
	struct buf response; /* the description that autoadmin has returned */
};

static void free_removal(void *own)
{
	struct removal *r = own;

	buf_fini(&r->response);
	free(r);
}

static void on_agent_told(void *arg, enum result result, const struct msg_admin_done *m)
{
	(void)arg, (void)result, (void)m;
}

/* The agent would find out the same by polling, only later, so its response does not matter. */
static void tell_agent(struct api_req *q, struct admin_request request)
{
	const struct rpc_admin_async call = { q->r->archive, request, .deadline_ms = q->deadline_ms };

	rpc_admin_send(&call, on_agent_told, NULL);
}

/* A recovery to any time after the response must not bring the table back. */
static void tell_deletion(struct api_req *q, struct bytes name, struct bytes description)
{
	struct item_build *b = &q->item;

	item_build_reset(b);
	item_build_item(b);
	attr_put_u64(b, "Table", attr_number(description, "Id"));
	attr_put_u64(b, "Time", clock_wall_us());
	item_build_close(b);
	tell_agent(q, admin_table_deleted(name, item_build_view(b)));
}

static void answer_deleted(struct api_req *q, struct bytes description)
{
	struct namespace_name room;
	struct bytes name = namespace_qualify(&room, q->ns, q->m[API_TABLE_NAME].s);
	struct json_write *w;

	route_forget(q->r, name);
	if (q->r->peers->level >= FORMAT_LEVEL_MANIFEST && !q->r->no_archive)
		tell_deletion(q, name, description);
	if (q->on_outcome != NULL) {
		api_inner_end(q, &(struct api_outcome){ .result = RESULT_OK });
		return;
	}
	w = api_begin(q);
	json_write_name(w, "TableDescription");
	op_table_write_deleted(w, description, api_arn_own(q));
	api_end(q);
}

/* --- a table that stays DELETING ---------------------------------------------------------------------------------- */

static void poll_removal(void *arg);

/* A reset creates its tables again, so for such an inner request it is an error if the table is still there. */
static void on_removal_polled(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct removal *r = q->own;
	bool is_there = result == RESULT_OK && item_check(m->body) &&
	                attr_number(m->body, "Id") == attr_number(buf_view(&r->response), "Id");

	if (is_there && clock_ms() < r->until_ms)
		pause_for(q->r->loop, GONE_POLL_MS, poll_removal, q);
	else if (q->on_outcome == NULL || result == RESULT_NO_TABLE || (result == RESULT_OK && !is_there))
		answer_deleted(q, buf_view(&r->response));
	else
		api_fail(q, is_there ? RESULT_IN_USE : result, m->text);
}

static void poll_removal(void *arg)
{
	struct api_req *q = arg;

	api_admin(q, admin_describe(q->m[API_TABLE_NAME].s), on_removal_polled);
}

static void on_deleted(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct removal *r = q->own;

	if (!op_table_definition_ok(q, result, m))
		return;
	if (!r->stays) {
		answer_deleted(q, m->body);
		return;
	}
	buf_set(&r->response, m->body);
	tell_agent(q, admin_backup_wake());
	poll_removal(q);
}

/* A replica of a global table also waits for other regions, so there is no point in holding its response back. */
static void on_table_to_delete(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct removal *r = q->own;
	struct global g;

	if (!op_table_definition_ok(q, result, m))
		return;
	r->stays = (m->more || op_table_settings_pitr(m->body).enabled) && !(global_init(&g, m->body) && global_is(&g));
	api_admin(q, admin_delete(q->m[API_TABLE_NAME].s, BYTES_NONE), on_deleted);
}

/* --- below format level 11 ---------------------------------------------------------------------------------------- */

/*
 * Here autoadmin cannot keep a plain table as DELETING, and may be of a version that knows nothing of final backups.
 * So the request itself waits for the jobs that hold the table, and then has the final backup made.  It fails if that
 * takes too long.  Source: the developer guide on point-in-time recovery, for that backup's name.
 */

#define POLL_MS 50      /* interval for asking whether a backup is complete */
#define DROP_MS 3000    /* time reserved for the steps after the final backup */
#define PENDING_MS 6000 /* time reserved for the steps after the users' backups */
#define BACKUP_MS 6000  /* more time for a distant bucket; ddb's client waits 15 s for an answer */

struct deletion {
	struct buf definition;
	struct buf backup; /* ARN */
};

static void free_deletion(void *own)
{
	struct deletion *d = own;

	buf_fini(&d->definition);
	buf_fini(&d->backup);
	free(d);
}

static void describe_before_delete(void *arg);

static void wait_for_jobs(struct api_req *q, struct bytes refusal)
{
	if (clock_ms() + PENDING_MS < q->deadline_ms)
		pause_for(q->r->loop, POLL_MS, describe_before_delete, q);
	else
		api_fail(q, RESULT_IN_USE, refusal);
}

static void on_prepared_deleted(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (result == RESULT_IN_USE && m->more)
		wait_for_jobs(q, m->text);
	else if (op_table_definition_ok(q, result, m))
		answer_deleted(q, m->body);
}

static void delete_prepared(struct api_req *q)
{
	api_admin(q, admin_delete(q->m[API_TABLE_NAME].s, BYTES_NONE), on_prepared_deleted);
}

/* The next attempt has less to archive. */
static void on_backup_abandoned(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	(void)result;
	(void)m;
	api_refuse(q, RESULT_UNAVAILABLE,
	           "The table has point-in-time recovery, and its last changes are not archived yet. Please retry");
}

static void poll_backup(void *arg);

static void on_backup_polled(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct deletion *d = q->own;
	struct bytes lost;

	if (!api_archive_ok(q, result, m))
		return;
	lost = attr_string(m->body, "Lost");
	if (bytes_is(attr_string(m->body, "Status"), "AVAILABLE"))
		delete_prepared(q);
	else if (lost.n > 0)
		api_refuse(q, RESULT_NO_BACKUPS,
		           "The table has point-in-time recovery, and its last backup has failed: %.*s. Disable "
		           "point-in-time recovery to delete the table without a backup",
		           BYTES_ARG(lost));
	else if (clock_ms() + DROP_MS < q->deadline_ms)
		pause_for(q->r->loop, POLL_MS, poll_backup, q);
	else
		api_archive(q, admin_backup_delete(buf_view(&d->backup)), on_backup_abandoned);
}

static void poll_backup(void *arg)
{
	struct api_req *q = arg;
	struct deletion *d = q->own;

	api_archive(q, admin_backup_get(buf_view(&d->backup)), on_backup_polled);
}

static void on_backup_started(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct deletion *d = q->own;

	if (!api_archive_ok(q, result, m))
		return;
	buf_set(&d->backup, attr_string(m->body, "BackupArn"));
	pause_for(q->r->loop, POLL_MS, poll_backup, q);
}

static void back_up(struct api_req *q, struct bytes definition)
{
	struct bytes table = q->m[API_TABLE_NAME].s;
	struct item_build *b = &q->item;
	const struct deletion *d = q->own;
	struct buf name = { 0 };

	if (d->backup.n == 0)
		q->deadline_ms += BACKUP_MS;
	buf_bytes(&name, table);
	buf_str(&name, "$DeletedTableBackup");
	item_build_reset(b);
	item_build_item(b);
	attr_put_s(b, "BackupName", buf_view(&name));
	attr_put_str(b, "Type", "SYSTEM");
	item_build_name(b, BYTES_LIT("Definition")), item_build_b(b, definition);
	item_build_close(b);
	buf_fini(&name);
	api_archive(q, admin_backup_create(table, item_build_view(b)), on_backup_started);
}

/* autoadmin refuses to delete a table that is protected, or being changed; then there is no backup. */
static bool is_deletable(struct bytes definition)
{
	return table_status_of(definition) == TABLE_ACTIVE && !op_table_settings_protected(definition);
}

static void back_up_or_delete(struct api_req *q, struct bytes definition)
{
	if (op_table_settings_pitr(definition).enabled && is_deletable(definition))
		back_up(q, definition);
	else
		delete_prepared(q);
}

/* Only the agent knows of its backups, if it or autoadmin is of an earlier version. */
static bool must_ask_agent(const struct router *r)
{
	if (net_peer_version(r->autoadmin) < ADMIN_JOBS_VERSION)
		return net_is_up(r->archive) || net_hangs(r->archive);
	return net_is_up(r->archive) && net_peer_version(r->archive) < ADMIN_JOBS_VERSION;
}

static void on_agent_answered(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	const struct deletion *d = q->own;

	if (result == RESULT_BACKUP_IN_USE)
		wait_for_jobs(q,
		              BYTES_LIT("Attempt to change a resource which is still in use: Table is being backed up. "
		                        "Retry when the backup is AVAILABLE, or delete the backup"));
	else if (result == RESULT_UNAVAILABLE || result == RESULT_UNKNOWN)
		api_fail(q, RESULT_UNAVAILABLE, m->text);
	else
		back_up_or_delete(q, buf_view(&d->definition));
}

/* The final backup must have the last writes, so the wait comes before it. */
static void on_table_to_prepare(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct deletion *d = q->own;

	if (!op_table_definition_ok(q, result, m))
		return;
	buf_set(&d->definition, m->body);
	if (table_status_of(m->body) == TABLE_DELETING)
		delete_prepared(q);
	else if (m->more)
		wait_for_jobs(q, m->text);
	else if (must_ask_agent(q->r))
		api_archive(q, admin_backup_pending(q->m[API_TABLE_NAME].s), on_agent_answered);
	else
		back_up_or_delete(q, m->body);
}

static void describe_before_delete(void *arg)
{
	struct api_req *q = arg;

	api_admin(q, admin_describe(q->m[API_TABLE_NAME].s), on_table_to_prepare);
}

/* --- the request -------------------------------------------------------------------------------------------------- */

void op_table_delete(struct api_req *q)
{
	const struct removal r = { .until_ms = q->on_outcome != NULL ? q->deadline_ms - LAST_ANSWER_MS
		                                                     : clock_ms() + GONE_MS };

	if (q->r->peers->level < FORMAT_LEVEL_DELETING) {
		q->own = mem_new(sizeof(struct deletion));
		q->own_free = free_deletion;
		describe_before_delete(q);
		return;
	}
	q->own = mem_copy(&r, sizeof r);
	q->own_free = free_removal;
	api_admin(q, admin_describe(q->m[API_TABLE_NAME].s), on_table_to_delete);
}
