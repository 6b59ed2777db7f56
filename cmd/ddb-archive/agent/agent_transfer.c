/*
 * agent_transfer: requests about exports, imports and bulk puts.  Each has a record (job_state.h), and a job that
 * carries it out.
 */
#include <string.h>

#include "agent/agent_impl.h"
#include "base/clock.h"
#include "base/exit.h"
#include "data/attr.h"
#include "data/namespace.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "format/object.h"
#include "restore/restore_schema.h"

#define TOKEN_MS (8 * 3600000u) /* how long a client token makes a request idempotent */

/* --- earlier requests --------------------------------------------------------------------------------------------- */

/* Does the earlier request have every attribute of the new one, with the same value? */
static bool has_same_parameters(struct bytes before, struct bytes now)
{
	struct item_iter it = item_iter(now);
	struct bytes name;
	struct value v, was;

	while (item_next_pair(&it, &name, &v))
		if (!item_get(before, name, &was) || !item_value_eq(v, was))
			return false;
	return true;
}

static bool has_same_token(const struct agent_request *q, struct bytes record)
{
	struct bytes token = object_bytes(q->m.body, "ClientToken");

	return token.n > 0 && agent_may_see(q->m.name, record) &&
	       bytes_eq(object_bytes(record, "ClientToken"), token) &&
	       attr_number(record, "Started") + TOKEN_MS >= clock_wall_us() / 1000;
}

/* A table has one bulk put at a time. */
static bool is_rival(const struct agent_request *q, struct bytes record)
{
	return q->kind == JOB_BULK && attr_number(record, "Ended") == 0 &&
	       attr_number(record, "Table") == attr_number(q->m.body, "Table");
}

static const struct record *find_earlier(const struct agent_request *q, const struct records *all,
                                         bool (*matches)(const struct agent_request *q, struct bytes record))
{
	for (size_t i = 0; i < all->n; i++)
		if (all->v[i].code == 0 && strcmp(all->v[i].id, q->id) != 0 && matches(q, all->v[i].item))
			return &all->v[i];
	return NULL;
}

/* The records know the requests to all hosts.  Returns DDB_EXIT_BUSY if one of them has decided the response. */
static int check_is_new(struct agent_request *q, struct archive *a)
{
	const struct agent_kind *k = &agent_kinds[q->kind];
	struct records all = { .n = 0 };
	int code = records_read(a, k->name, NULL, &all);
	const struct record *same = find_earlier(q, &all, has_same_token), *rival = find_earlier(q, &all, is_rival);

	agent_answer(q, RESULT_OK, BYTES_NONE);
	if (same != NULL && !has_same_parameters(same->item, q->m.body))
		agent_answer(q, k->conflict, bytes_str(k->mismatch));
	else if (same != NULL)
		buf_set(&q->body, same->item);
	else if (rival != NULL)
		agent_refuse(q, RESULT_IN_USE,
		             "The table has a bulk put in progress. Wait for its end, or cancel it: %.*s",
		             BYTES_ARG(object_bytes(rival->item, job_state_arn_name(k->name))));
	records_fini(&all);
	return code == 0 && (same != NULL || rival != NULL) ? DDB_EXIT_BUSY : code;
}

/* --- creating ----------------------------------------------------------------------------------------------------- */

/* The check is repeated in the edit, because of concurrent requests to this and other hosts. */
static int put_if_new(struct archive *a, void *arg)
{
	struct agent_request *q = arg;
	int code = check_is_new(q, a);

	return code == 0 ? job_state_create(a, agent_kinds[q->kind].name, q->id, &q->build) : code;
}

static int create_record(struct agent_request *q)
{
	const struct job_notice export = {
		.kind = agent_kinds[q->kind].name, .id = q->id, .table = q->m.name, .holds = true
	};
	struct item_build *b = &q->build;
	int code;

	job_state_id(q->id);
	records_copy_without(b, q->m.body, "TableName");
	job_state_put_request(b, q->a, export.kind, q->id, q->m.name);
	if (q->kind == JOB_BULK)
		item_build_name(b, BYTES_LIT("By")), item_build_b(b, q->m.by);
	item_build_close(b);
	if (q->kind == JOB_EXPORT && (code = job_notice_begin(q->a, &export)) != 0)
		return code;
	code = folder_commit(q->a, put_if_new, q);
	if (q->kind == JOB_EXPORT && code != 0)
		job_notice_end(q->a, &export);
	return code;
}

/*
 * An import's table is created at once, so that it is CREATING and its name is reserved while the import is queued.  If
 * it is unknown whether that has worked, the job will create it.  Returns false after rejecting the request.
 */
static bool create_import_table(struct agent_request *q)
{
	struct bytes definition = object_bytes(q->m.body, "Definition");
	struct item_build table;

	if (!item_check(definition))
		return true; /* the job records that failure */
	item_build_init(&table);
	restore_schema_for_import(&table, definition, q->id, q->m.by);
	agent_create(q, item_build_view(&table));
	item_build_fini(&table);
	if (q->result != RESULT_IN_USE && q->result != RESULT_LIMIT && q->result != RESULT_INVALID)
		return true;
	job_state_purge(q->a, agent_kinds[JOB_IMPORT].name, q->id);
	return false;
}

/* Leaves q->id empty if the response is the record of an earlier request. */
static void accept_request(struct agent_request *q)
{
	int code = check_is_new(q, q->a);

	if (code == 0 && !(agent_has_room(q) && (q->kind != JOB_EXPORT || agent_can_export(q))))
		return;
	if (code == 0)
		code = create_record(q);
	if (code == DDB_EXIT_BUSY) {
		q->id[0] = '\0';
	} else if (code == DDB_EXIT_NEGATIVE) {
		agent_refuse(q, RESULT_NO_SUCH_TABLE, "Table not found: %.*s", BYTES_ARG(q->m.name));
	} else if (code != 0) {
		agent_fail(q, code);
	} else if (q->kind != JOB_IMPORT || create_import_table(q)) {
		agent_answer_built(q);
		records_copy_without(&q->build, buf_view(&q->body), "Status");
		attr_put_str(&q->build, "Status", "IN_PROGRESS");
		item_build_close(&q->build);
		agent_answer_built(q);
	}
}

static void start_transfer(struct agent_request *q)
{
	if (q->id[0] != '\0')
		agent_start(q->g, q->kind, q->id, q->m.name);
}

/* --- cancelling --------------------------------------------------------------------------------------------------- */

static void request_cancel(struct agent_request *q)
{
	struct archive of;
	int code;

	if (!agent_find(q, namespace_strip(q->m.name), &of))
		return;
	if (attr_number(item_build_view(&q->build), "Ended") > 0) {
		agent_refuse(q, RESULT_INVALID, "The bulk operation has ended, and cannot be cancelled: %.*s",
		             BYTES_ARG(namespace_strip(q->m.name)));
		return;
	}
	code = rows_put_head(q->a, ITEM_EMPTY, JOB_STATE_BULK "/%s/" RECORDS_CANCEL, q->id);
	if (code != 0)
		agent_fail(q, code);
}

/* The job itself records the cancellation, so one that waits is started at once. */
static void hurry_job(struct agent_request *q)
{
	agent_answer_built(q);
	agent_hurry_bulk(q->g, q->id, object_bytes(item_build_view(&q->build), "TableName"));
}

/* --- dispatch ----------------------------------------------------------------------------------------------------- */

void agent_transfer(struct agent_request *q)
{
	struct bytes verb = q->m.verb; /* such as export-create */

	q->kind = bytes_starts(verb, BYTES_LIT("export-"))   ? JOB_EXPORT
	          : bytes_starts(verb, BYTES_LIT("import-")) ? JOB_IMPORT
	                                                     : JOB_BULK;
	if (bytes_ends(verb, BYTES_LIT("-create"))) {
		agent_reserve(q, q->kind);
		agent_defer(q, AGENT_REQUESTS, accept_request, start_transfer);
	} else if (bytes_ends(verb, BYTES_LIT("-list"))) {
		agent_list(q);
	} else if (q->verb == ADMIN_bulk_cancel) {
		agent_defer(q, AGENT_REQUESTS, request_cancel, hurry_job);
	} else {
		agent_defer(q, AGENT_REQUESTS, agent_describe, NULL);
	}
}
