/* agent_records: finds one record, and lists records. */
#include <string.h>

#include "agent/agent_impl.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/text.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"
#include "data/namespace.h"
#include "folder/folder.h"
#include "format/backup.h"
#include "format/object.h"
#include "format/predecessor.h"

#define LIST_MAX 100
#define PROGRESS_MS 1000 /* a backup is described without its progress if autoadmin takes longer */

bool agent_may_see(struct bytes name, struct bytes record)
{
	return namespace_has(namespace_of(name), object_bytes(record, "TableName"));
}

/* The id is the last component of an ARN. */
static bool take_id(struct bytes arn, char id[JOB_STATE_ID_MAX])
{
	struct bytes last = BYTES_NONE;

	while (arn.n > 0)
		last = text_take_until(&arn, '/');
	return text_to_string(last, id, JOB_STATE_ID_MAX) && job_state_is_id(id);
}

/* Nobody will finish the export, import or bulk put of a predecessor, so it counts only if it has ended. */
static bool is_shown(struct bytes record, bool inherited)
{
	return !inherited || attr_number(record, "Ended") > 0;
}

/* Build the backup in q->build, with the date that clients are to see.  all->v[i] is its record. */
static uint64_t build_dated(struct agent_request *q, const struct records *all, size_t i)
{
	uint64_t created_ms = backup_created_ms(all, i, clock_wall_us() / 1000);

	records_copy_without(&q->build, all->v[i].item, "Created");
	attr_put_u64(&q->build, "Created", created_ms);
	item_build_close(&q->build);
	return created_ms;
}

/* --- one record --------------------------------------------------------------------------------------------------- */

/* Build the record q->id in q->build.  DDB_EXIT_NEGATIVE: the archive `of` has none that clients may see. */
static int get_record(struct agent_request *q, struct archive *of)
{
	bool hidden = false;
	int code = q->kind == JOB_BACKUP ? backup_get(of, q->id, q->verb == ADMIN_backup_delete, &q->build)
	                                 : job_state_get(of, agent_kinds[q->kind].name, q->id, &q->build);

	if (code == 0 && q->kind == JOB_BACKUP)
		code = backup_is_hidden(q->a, of->id, q->id, &hidden);
	else if (code == 0)
		hidden = !is_shown(item_build_view(&q->build), predecessor_is_view(of));
	return hidden ? DDB_EXIT_NEGATIVE : code;
}

/* A predecessor that cannot be read matters only if no other has the record. */
static int get_from_any(struct agent_request *q, struct archive *of)
{
	struct predecessor_walk w = { .view = *q->a };
	int code = get_record(q, q->a);

	if (code == DDB_EXIT_NEGATIVE)
		w = predecessor_walk_begin(q->a);
	while (code != 0 && predecessor_walk_next(&w)) {
		int found = folder_refresh(&w.view);

		found = found == 0 ? get_record(q, &w.view) : found;
		code = found != DDB_EXIT_NEGATIVE ? found : code;
	}
	*of = w.view;
	return predecessor_walk_end(&w) != 0 ? w.code : code;
}

bool agent_find(struct agent_request *q, struct bytes arn, struct archive *of)
{
	const struct agent_kind *k = &agent_kinds[q->kind];
	int code = take_id(arn, q->id) ? get_from_any(q, of) : DDB_EXIT_NEGATIVE;

	if (code == 0 && bytes_eq(object_bytes(item_build_view(&q->build), job_state_arn_name(k->name)), arn) &&
	    agent_may_see(q->m.name, item_build_view(&q->build)))
		return true;
	if (code == 0 || code == DDB_EXIT_NEGATIVE)
		agent_refuse(q, k->none, "%s: %.*s", k->not_found, BYTES_ARG(arn));
	else
		agent_fail(q, code);
	return false;
}

/* The job of a backup reports to autoadmin, because a step would cost a commit. */
static void add_progress(struct agent_request *q)
{
	struct rpc_admin ask = { .answer_ms = PROGRESS_MS, .only_if_running = true };
	struct buf answer = { 0 };
	struct msg_admin_done m;

	job_notice_build(&q->build, &(struct job_notice){ .kind = BACKUP_KIND, .id = q->id });
	ask.request = admin_job_describe(item_build_view(&q->build));
	if (rpc_admin_call(q->a->link, &q->a->cluster, &ask, &answer, &m) == RESULT_OK && item_check(m.body)) {
		records_copy_without(&q->build, buf_view(&q->body), "Progress");
		attr_put_open(&q->build, "Progress", ITEM_M);
		attr_copy(&q->build, m.body, "Done");
		attr_copy(&q->build, m.body, "Total");
		attr_copy(&q->build, m.body, "Activity");
		item_build_close(&q->build);
		item_build_close(&q->build);
		agent_answer_built(q);
	}
	buf_fini(&answer);
}

/* A date in the future is rare, so this makes a listing of its own.  If that fails, the date stays. */
static void correct_date(struct agent_request *q)
{
	struct listing l = { .folders = 0 };
	const struct record *r;

	if (listing_update(&l, q->a, BACKUP_KIND, q->came_ms) == 0 && (r = records_find(&l.all, NULL, q->id)) != NULL &&
	    r->code == 0) {
		build_dated(q, &l.all, (size_t)(r - l.all.v));
		agent_answer_built(q);
	}
	listing_fini(&l);
}

void agent_describe(struct agent_request *q)
{
	struct archive of;

	if (!agent_find(q, namespace_strip(q->m.name), &of))
		return;
	agent_answer_built(q);
	if (bytes_is(object_bytes(buf_view(&q->body), "Status"), "CREATING"))
		add_progress(q);
	else if (!backup_is_possible(attr_number(buf_view(&q->body), "Created"), clock_wall_us() / 1000))
		correct_date(q);
}

/* --- lists -------------------------------------------------------------------------------------------------------- */

/* These two return all->v[i] as the client gets it, or nothing if the request's filters leave it out. */
static struct bytes select_backup(struct agent_request *q, const struct records *all, size_t i)
{
	struct bytes wanted = q->m.body, backup = all->v[i].item;
	struct bytes table = object_bytes(wanted, "TableName"), type = object_bytes(wanted, "Type");
	uint64_t until = attr_number(wanted, "Until"), created;

	if ((table.n > 0 && !bytes_eq(object_bytes(backup, "TableName"), table)) ||
	    (type.n > 0 && !bytes_is(type, "ALL") && !bytes_eq(object_bytes(backup, "Type"), type)))
		return BYTES_NONE;
	created = build_dated(q, all, i);
	return created >= attr_number(wanted, "From") && (until == 0 || created < until) ? item_build_view(&q->build)
	                                                                                 : BYTES_NONE;
}

/* A table that was recovered from a predecessor has a new TableId.  The record of a command has none. */
static struct bytes select_transfer(struct agent_request *q, const struct records *all, size_t i)
{
	struct bytes record = all->v[i].item, id = object_bytes(record, "TableId");
	struct bytes table = object_bytes(q->m.body, "TableName"), wanted_id = object_bytes(q->m.body, "TableId");
	bool inherited = strcmp(all->v[i].folder, q->a->id) != 0;
	bool is_of_table = bytes_eq(records_table(record), table) &&
	                   (wanted_id.n == 0 || id.n == 0 || inherited || bytes_eq(id, wanted_id));

	return (table.n == 0 || is_of_table) && is_shown(record, inherited) ? record : BYTES_NONE;
}

/*
 * Backups are listed oldest first, and the other kinds newest first.  A damaged record is left out.  If this host lacks
 * a key, the whole request fails.
 */
static void put_page(struct agent_request *q)
{
	uint32_t left = q->m.limit > 0 && q->m.limit < LIST_MAX ? q->m.limit : LIST_MAX;
	struct listing *l = &q->g->listing[q->kind];
	bool is_backup = q->kind == JOB_BACKUP;
	int code = listing_update(l, q->a, agent_kinds[q->kind].name, q->came_ms);

	if (code != 0)
		agent_fail(q, code);
	for (size_t n = 0; n < l->all.n && !q->more && q->result == RESULT_OK; n++) {
		size_t i = is_backup ? n : l->all.n - 1 - n;
		const struct record *r = &l->all.v[i];
		struct bytes shown;

		if (q->id[0] != '\0' && (is_backup ? strcmp(r->id, q->id) <= 0 : strcmp(r->id, q->id) >= 0))
			continue;
		if (r->code == DDB_EXIT_REFUSED)
			agent_fail_for(q, r->code, r->why);
		if (r->code != 0 || !agent_may_see(q->m.name, r->item))
			continue;
		shown = is_backup ? select_backup(q, &l->all, i) : select_transfer(q, &l->all, i);
		q->more = shown.n > 0 && left-- == 0;
		if (shown.n > 0 && !q->more)
			buf_lenbytes(&q->body, shown);
	}
}

void agent_list(struct agent_request *q)
{
	take_id(namespace_strip(q->m.name), q->id); /* the last record of the previous page */
	agent_defer(q, AGENT_LISTINGS, put_page, NULL);
}
