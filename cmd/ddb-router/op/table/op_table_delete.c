/*
 * DeleteTable.  Deleting a table discards its log, which backups need.  So DeleteTable first waits for the backups that
 * users have requested.  If the table has point-in-time recovery, it then makes a final backup.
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
#define ASK_MS 1000     /* time for ddb-archive to say whether backups are pending */

const uint16_t op_table_delete_members[] = { API_TABLE_NAME, API_NO_MEMBER };

struct deletion {
	unsigned asking;       /* of the two questions that come first, those without an answer */
	bool pending;          /* ddb-archive's answer: a user's backup is unfinished */
	enum result described; /* autoadmin's answer, with the next two */
	struct buf text, definition;
	struct buf backup;    /* ARN */
	uint64_t deadline_ms; /* the request's real deadline, while q has a shorter one */
};

static void free_deletion(void *own)
{
	struct deletion *d = own;

	buf_fini(&d->text);
	buf_fini(&d->definition);
	buf_fini(&d->backup);
	free(d);
}

/* --- the table ---------------------------------------------------------------------------------------------------- */

static void on_deleted(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct namespace_name room;
	struct json_write *w;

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
	api_admin(q, "delete", q->m[API_TABLE_NAME].s, BYTES_NONE, 0, on_deleted);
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
	lost = api_admin_string(m->body, "Lost");
	if (bytes_is(api_admin_string(m->body, "Status"), "AVAILABLE"))
		delete_table(q);
	else if (lost.n > 0)
		api_refuse(q, RESULT_NO_BACKUPS,
		           "The table has point-in-time recovery, and its last backup has failed: %.*s. Disable "
		           "point-in-time recovery to delete the table without a backup",
		           BYTES_ARG(lost));
	else if (clock_ms() + DROP_MS < q->deadline_ms)
		pause_for(q->r->loop, POLL_MS, poll_backup, q);
	else
		api_archive(q, "backup-delete", buf_view(&d->backup), BYTES_NONE, 0, on_backup_abandoned);
}

static void poll_backup(void *arg)
{
	struct api_req *q = arg;
	struct deletion *d = q->own;

	api_archive(q, "backup-get", buf_view(&d->backup), BYTES_NONE, 0, on_backup_polled);
}

static void on_backup_started(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct deletion *d = q->own;

	if (!api_archive_ok(q, result, m))
		return;
	buf_bytes(&d->backup, api_admin_string(m->body, "BackupArn"));
	pause_for(q->r->loop, POLL_MS, poll_backup, q);
}

static void back_up(struct api_req *q, struct bytes definition)
{
	struct bytes table = q->m[API_TABLE_NAME].s;
	struct item_build *b = &q->item;
	struct buf name = { 0 };

	buf_bytes(&name, table);
	buf_str(&name, "$DeletedTableBackup");
	item_build_reset(b);
	item_build_item(b);
	attr_put_s(b, "BackupName", buf_view(&name));
	attr_put_str(b, "Type", "SYSTEM");
	item_build_name(b, BYTES_LIT("Definition")), item_build_b(b, definition);
	item_build_close(b);
	buf_fini(&name);
	api_archive(q, "backup-create", table, item_build_view(b), 0, on_backup_started);
}

/* autoadmin refuses to delete a table that is protected, or being changed; then there is no backup. */
static bool is_deletable(struct bytes definition)
{
	return bytes_is(api_admin_string(definition, "TableStatus"), "ACTIVE") &&
	       !op_table_settings_protected(definition);
}

static void back_up_or_delete(struct api_req *q)
{
	const struct deletion *d = q->own;
	const struct msg_admin_done m = { .text = buf_view(&d->text), .body = buf_view(&d->definition) };

	if (!op_table_definition_ok(q, d->described, &m))
		return;
	if (op_table_settings_pitr(m.body).enabled && is_deletable(m.body))
		back_up(q, m.body);
	else
		delete_table(q);
}

/* --- the first questions: for the definition, and for pending backups of users ------------------------------------ */

static void ask_both(void *arg);

static void count_answer(struct api_req *q)
{
	struct deletion *d = q->own;

	if (--d->asking > 0)
		return;
	q->deadline_ms = d->deadline_ms;
	if (!d->pending)
		back_up_or_delete(q);
	else if (clock_ms() + PENDING_MS < q->deadline_ms)
		pause_for(q->r->loop, POLL_MS, ask_both, q);
	else
		api_refuse(q, RESULT_IN_USE,
		           "Attempt to change a resource which is still in use: Table is being backed up: %.*s. Retry "
		           "when the backup is AVAILABLE, or delete the backup",
		           BYTES_ARG(q->m[API_TABLE_NAME].s));
}

static void on_table_described(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct deletion *d = q->own;

	d->described = result;
	buf_clear(&d->text), buf_bytes(&d->text, m->text);
	buf_clear(&d->definition), buf_bytes(&d->definition, m->body);
	count_answer(q);
}

/* After any other answer, or none, the deletion proceeds: it must not depend on ddb-archive. */
static void on_pending_backups(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct deletion *d = q->own;

	(void)m;
	d->pending = result == RESULT_BACKUP_IN_USE;
	count_answer(q);
}

static void ask_both(void *arg)
{
	struct api_req *q = arg;
	struct deletion *d = q->own;

	d->asking = 2;
	d->deadline_ms = q->deadline_ms;
	api_admin(q, "describe", q->m[API_TABLE_NAME].s, BYTES_NONE, 0, on_table_described);
	if (clock_ms() + ASK_MS < q->deadline_ms)
		q->deadline_ms = clock_ms() + ASK_MS;
	api_archive(q, "backup-pending", q->m[API_TABLE_NAME].s, BYTES_NONE, 0, on_pending_backups);
}

void op_table_delete(struct api_req *q)
{
	q->own = mem_new(sizeof(struct deletion));
	q->own_free = free_deletion;
	ask_both(q);
}
