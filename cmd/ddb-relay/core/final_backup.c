#include "core/final_backup.h"

#include <stdlib.h>

#include "base/mem.h"
#include "data/attr.h"
#include "item/item_build.h"

#define POLL_MS 100
#define AGAIN_MS 10000 /* after a backup has failed */

/* --- answers ------------------------------------------------------------------------------------------------------ */

static void fail(struct final_backup *b, struct bytes why)
{
	retry_fail(&b->retry, sink_now(b->sink),
	           "the replica is not deleted until you repair the archive or turn off the table's point-in-time "
	           "recovery, because its final backup fails: %.*s",
	           BYTES_ARG(why));
}

static void build_request(struct final_backup *b, struct bytes description)
{
	char *name = mem_fmt("%.*s$DeletedTableBackup", BYTES_ARG(b->sink->table.name));
	struct item_build item;

	item_build_init(&item);
	item_build_item(&item);
	attr_put_str(&item, "BackupName", name);
	attr_put_str(&item, "Type", "SYSTEM");
	item_build_name(&item, BYTES_LIT("Definition")), item_build_b(&item, description);
	item_build_close(&item);
	buf_set(&b->request, item_build_view(&item));
	item_build_fini(&item);
	free(name);
}

static void take_backup(struct final_backup *b, struct bytes backup)
{
	struct bytes arn, status, lost;

	if (!item_check(backup) || !attr_s(backup, "BackupArn", &arn) || !attr_s(backup, "Status", &status) ||
	    !attr_s(backup, "Lost", &lost)) {
		fail(b, BYTES_LIT("the answer of ddb-archive is malformed"));
		return;
	}
	buf_set(&b->arn, arn);
	if (bytes_is(status, "AVAILABLE")) {
		b->stage = FINAL_BACKUP_DONE;
		retry_clear(&b->retry);
	} else if (lost.n > 0) {
		b->stage = FINAL_BACKUP_DISCARD;
		fail(b, lost);
	} else {
		b->stage = FINAL_BACKUP_POLL;
		b->retry.at = sink_now(b->sink) + POLL_MS;
	}
}

static void on_backup_answer(void *arg, const struct msg_global_told *m)
{
	struct final_backup *b = arg;

	sink_wake(b->sink);
	if (b->stage == FINAL_BACKUP_PENDING) { /* after silence, the catalogue still guards the table */
		if (m->result == RESULT_BACKUP_IN_USE)
			b->retry.at = sink_now(b->sink) + POLL_MS;
		else
			b->stage = FINAL_BACKUP_DESCRIBE;
	} else if (b->stage == FINAL_BACKUP_DISCARD || m->result == RESULT_NO_BACKUP) {
		b->stage = FINAL_BACKUP_DESCRIBE;
		b->retry.at = sink_now(b->sink) + AGAIN_MS;
	} else if (m->result != RESULT_OK) {
		fail(b, m->text.n > 0 ? m->text
		                      : bytes_str(b->stage == FINAL_BACKUP_DESCRIBE ? "no active autoadmin answers"
		                                                                    : "ddb-archive does not answer"));
	} else if (b->stage == FINAL_BACKUP_DESCRIBE) {
		build_request(b, m->body);
		b->stage = FINAL_BACKUP_CREATE;
	} else {
		take_backup(b, m->body);
	}
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

static void on_call_ended(void *holder, const struct call_end *e)
{
	struct msg_admin_done m;

	if (e->type != MSG_admin_done || !msg_get_admin_done(e->body, &m, MSG_VERSION))
		m = (struct msg_admin_done){ .result = RESULT_UNAVAILABLE };
	ask_end(holder, &(struct msg_global_told){ .result = m.result, .text = m.text, .body = m.body });
	free(holder);
}

static void send_request(struct final_backup *b)
{
	const struct admin_request requests[] = {
		[FINAL_BACKUP_PENDING] = admin_backup_pending(b->sink->table.name),
		[FINAL_BACKUP_DESCRIBE] = admin_describe(b->sink->table.name),
		[FINAL_BACKUP_CREATE] = admin_backup_create(b->sink->table.name, buf_view(&b->request)),
		[FINAL_BACKUP_POLL] = admin_backup_get(buf_view(&b->arn)),
		[FINAL_BACKUP_DISCARD] = admin_backup_delete(buf_view(&b->arn)),
	};
	struct ask **holder = mem_new(sizeof *holder); /* the call may outlive b */

	ask_hold(holder, &b->ask);
	call_admin(b->sink->shared->calls, b->stage == FINAL_BACKUP_DESCRIBE ? ENV_AUTOADMIN : ENV_ARCHIVE,
	           requests[b->stage], on_call_ended, holder);
}

bool final_backup_step(struct final_backup *b)
{
	if (b->stage == FINAL_BACKUP_DONE || (b->stage != FINAL_BACKUP_PENDING && !b->sink->table.recovery))
		return true;
	if (!ask_is_open(&b->ask) && sink_reached(b->sink, b->retry.at))
		send_request(b);
	return false;
}

void final_backup_init(struct final_backup *b, struct sink *sink)
{
	*b = (struct final_backup){ .sink = sink, .ask = { .done = on_backup_answer, .arg = b } };
}

void final_backup_fini(struct final_backup *b)
{
	ask_cancel(&b->ask);
	retry_clear(&b->retry);
	buf_fini(&b->request);
	buf_fini(&b->arn);
}
