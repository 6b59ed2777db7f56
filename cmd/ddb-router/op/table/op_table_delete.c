/*
 * DeleteTable.  A table with point-in-time recovery leaves a backup: it is made first, because the log of a deleted
 * table is gone.  For the same reason it waits for the backups that users have asked for.
 * Source: developer guide, point-in-time recovery, for its name.
 */
#include <stdlib.h>

#include "api/api_admin.h"
#include "api/api_answer.h"
#include "base/clock.h"
#include "base/mem.h"
#include "op/table/op_table.h"
#include "op/table/op_table_settings.h"
#include "route/pause.h"

#define LOOK_MS 50      /* how often one looks whether the backup is complete */
#define DROP_MS 3000    /* kept for what comes behind the backup */
#define PENDING_MS 6000 /* kept for what comes behind the backups of users */
#define ASK_MS 1000     /* so long ddb-archive has to say that there are some */

const uint8_t op_table_delete_members[] = { API_TABLE_NAME, API_NO_MEMBER };

struct deletion {
	struct buf definition; /* of the deleted table */
	struct buf backup;     /* ARN */
	uint64_t deadline_ms;  /* the request's, while it has a shorter one */
};

static void free_deletion(void *own)
{
	struct deletion *d = own;

	buf_fini(&d->definition);
	buf_fini(&d->backup);
	free(d);
}

/* --- the table ---------------------------------------------------------------------------------------------------- */

/* memds has answered, so the table is deleted from this router's cache, or will be soon. */
static void unmapped(void *arg, enum result result, struct route_table *t)
{
	struct api_req *q = arg;
	struct deletion *d = q->own;
	struct json_write *w = api_begin(q);

	(void)result;
	(void)t;
	json_write_name(w, "TableDescription");
	op_table_write_deleted(w, buf_view(&d->definition), q->region);
	api_end(q);
}

static void deleted(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct deletion *d = q->own;

	if (!op_table_given(q, result, m))
		return;
	buf_bytes(&d->definition, m->body);
	route_fetch(q->r, q->m[API_TABLE_NAME].s, BYTES_NONE, unmapped, q);
}

static void delete (struct api_req *q)
{
	api_admin(q, "delete", q->m[API_TABLE_NAME].s, BYTES_NONE, 0, deleted);
}

/* --- the backup --------------------------------------------------------------------------------------------------- */

/* The next attempt has less to archive. */
static void given_up(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	(void)result;
	(void)m;
	api_refuse(q, RESULT_UNAVAILABLE,
	           "The table has point-in-time recovery, and its last changes are not archived yet. Please retry");
}

static void look(void *arg);

static void looked(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct deletion *d = q->own;
	struct bytes lost;

	if (!api_archive_ok(q, result, m))
		return;
	lost = api_admin_string(m->body, "Lost");
	if (bytes_is(api_admin_string(m->body, "Status"), "AVAILABLE"))
		delete (q);
	else if (lost.n > 0)
		api_refuse(q, RESULT_NO_BACKUPS,
		           "The table has point-in-time recovery, and its last backup has failed: %.*s. Turn recovery "
		           "off to delete "
		           "it without one",
		           BYTES_ARG(lost));
	else if (clock_ms() + DROP_MS < q->deadline_ms)
		pause_for(q->r->loop, LOOK_MS, look, q);
	else
		api_archive(q, "backup-delete", buf_view(&d->backup), BYTES_NONE, 0, given_up);
}

static void look(void *arg)
{
	struct api_req *q = arg;
	struct deletion *d = q->own;

	api_archive(q, "backup-get", buf_view(&d->backup), BYTES_NONE, 0, looked);
}

static void begun(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct deletion *d = q->own;

	if (!api_archive_ok(q, result, m))
		return;
	buf_bytes(&d->backup, api_admin_string(m->body, "BackupArn"));
	pause_for(q->r->loop, LOOK_MS, look, q);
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
	item_build_name(b, BYTES_LIT("BackupName")), item_build_s(b, buf_view(&name));
	item_build_name(b, BYTES_LIT("Type")), item_build_s(b, BYTES_LIT("SYSTEM"));
	item_build_name(b, BYTES_LIT("Definition")), item_build_b(b, definition);
	item_build_close(b);
	buf_fini(&name);
	api_archive(q, "backup-create", table, item_build_view(b), 0, begun);
}

/* Autoadmin refuses to delete a table that is protected, or being changed; then there is no backup. */
static bool can_go(struct bytes definition)
{
	struct value v;

	return bytes_is(api_admin_string(definition, "TableStatus"), "ACTIVE") &&
	       !(item_get(definition, BYTES_LIT("DeletionProtectionEnabled"), &v) && v.tag == ITEM_TRUE);
}

static void described(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (!op_table_given(q, result, m))
		return;
	if (op_table_settings_pitr(m->body).enabled && can_go(m->body))
		back_up(q, m->body);
	else
		delete (q);
}

/* --- backups that wait for their turn ----------------------------------------------------------------------------- */

static void ask_pending(void *arg);

/* Any other answer, or none, lets the table go: deleting does not depend on ddb-archive. */
static void told_pending(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct bytes name = q->m[API_TABLE_NAME].s;

	(void)m;
	q->deadline_ms = ((struct deletion *)q->own)->deadline_ms;
	if (result != RESULT_BACKUP_IN_USE)
		api_admin(q, "describe", name, BYTES_NONE, 0, described);
	else if (clock_ms() + PENDING_MS < q->deadline_ms)
		pause_for(q->r->loop, LOOK_MS, ask_pending, q);
	else
		api_refuse(q, RESULT_IN_USE,
		           "Attempt to change a resource which is still in use: Table is being backed up: %.*s. Retry "
		           "when the backup "
		           "is AVAILABLE, or delete the backup",
		           BYTES_ARG(name));
}

static void ask_pending(void *arg)
{
	struct api_req *q = arg;
	struct deletion *d = q->own;

	d->deadline_ms = q->deadline_ms;
	if (clock_ms() + ASK_MS < q->deadline_ms)
		q->deadline_ms = clock_ms() + ASK_MS;
	api_archive(q, "backup-pending", q->m[API_TABLE_NAME].s, BYTES_NONE, 0, told_pending);
}

void op_table_delete(struct api_req *q)
{
	q->own = mem_new(sizeof(struct deletion));
	q->own_free = free_deletion;
	ask_pending(q);
}
