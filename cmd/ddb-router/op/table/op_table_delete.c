/*
 * DeleteTable.  Deleting a table discards its log, which backups and exports need.  So autoadmin refuses while one of
 * them holds the table, and DeleteTable waits.  If the table has point-in-time recovery, it then makes a final backup.
 * Source: the developer guide on point-in-time recovery, for that backup's name.
 */
#include <stdlib.h>

#include "api/api_admin.h"
#include "api/api_answer.h"
#include "base/clock.h"
#include "base/mem.h"
#include "data/attr.h"
#include "op/table/op_table.h"
#include "op/table/op_table_settings.h"
#include "route/pause.h"

#define POLL_MS 50      /* interval for asking whether a backup is complete */
#define DROP_MS 3000    /* time reserved for the steps after the final backup */
#define PENDING_MS 6000 /* time reserved for the steps after the users' backups */
#define BACKUP_MS 6000  /* more time for a distant bucket; ddb's client waits 15 s for an answer */

const uint16_t op_table_delete_members[] = { API_TABLE_NAME, API_NO_MEMBER };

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

/* --- the table ---------------------------------------------------------------------------------------------------- */

static void describe_before_delete(void *arg);

static void wait_for_jobs(struct api_req *q, struct bytes refusal)
{
	if (clock_ms() + PENDING_MS < q->deadline_ms)
		pause_for(q->r->loop, POLL_MS, describe_before_delete, q);
	else
		api_fail(q, RESULT_IN_USE, refusal);
}

static void on_deleted(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct namespace_name room;
	struct json_write *w;

	if (result == RESULT_IN_USE && m->more) {
		wait_for_jobs(q, m->text);
		return;
	}
	if (!op_table_definition_ok(q, result, m))
		return;
	route_forget(q->r, namespace_qualify(&room, q->ns, q->m[API_TABLE_NAME].s));
	if (q->on_outcome != NULL) {
		api_inner_end(q, &(struct api_outcome){ .result = RESULT_OK });
		return;
	}
	w = api_begin(q);
	json_write_name(w, "TableDescription");
	op_table_write_deleted(w, m->body, api_arn_own(q));
	api_end(q);
}

static void delete_table(struct api_req *q)
{
	api_admin(q, admin_delete(q->m[API_TABLE_NAME].s, BYTES_NONE), on_deleted);
}

/* --- the backup --------------------------------------------------------------------------------------------------- */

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
		delete_table(q);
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
		delete_table(q);
}

/* --- pending jobs ------------------------------------------------------------------------------------------------- */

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
static void on_table_to_delete(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct deletion *d = q->own;

	if (!op_table_definition_ok(q, result, m))
		return;
	buf_set(&d->definition, m->body);
	if (m->more)
		wait_for_jobs(q, m->text);
	else if (must_ask_agent(q->r))
		api_archive(q, admin_backup_pending(q->m[API_TABLE_NAME].s), on_agent_answered);
	else
		back_up_or_delete(q, m->body);
}

static void describe_before_delete(void *arg)
{
	struct api_req *q = arg;

	api_admin(q, admin_describe(q->m[API_TABLE_NAME].s), on_table_to_delete);
}

void op_table_delete(struct api_req *q)
{
	q->own = mem_new(sizeof(struct deletion));
	q->own_free = free_deletion;
	describe_before_delete(q);
}
