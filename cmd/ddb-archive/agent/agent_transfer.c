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
#include "format/job_notice.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "restore/restore_schema.h"

#define TOKEN_MS (8 * 3600000u) /* how long a client token makes a request idempotent */

struct transfer_kind {
	struct agent_kind of; /* must be the first field */
	enum job_queue queue;
	enum result conflict;
	const char *mismatch;
};

static const struct transfer_kind *kind_of(const struct agent_request *q)
{
	return (const struct transfer_kind *)q->kind;
}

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
	return q->queue == JOB_BULK && attr_number(record, "Ended") == 0 &&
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
	struct records all = { .n = 0 };
	int code = records_read(a, q->kind->name, NULL, &all);
	const struct record *same = find_earlier(q, &all, has_same_token), *rival = find_earlier(q, &all, is_rival);

	agent_answer(q, RESULT_OK, BYTES_NONE);
	if (same != NULL && !has_same_parameters(same->item, q->m.body))
		agent_answer(q, kind_of(q)->conflict, bytes_str(kind_of(q)->mismatch));
	else if (same != NULL)
		buf_set(&q->body, same->item);
	else if (rival != NULL)
		agent_refuse(q, RESULT_IN_USE, "The table has a bulk put in progress. Wait for its end, or cancel it",
		             object_bytes(rival->item, q->kind->arn));
	records_fini(&all);
	return code == 0 && (same != NULL || rival != NULL) ? DDB_EXIT_BUSY : code;
}

/* --- creating ----------------------------------------------------------------------------------------------------- */

static void put_arn(struct agent_request *q)
{
	const struct cluster *c = &q->a->cluster;
	struct buf arn = { 0 };

	if (q->queue == JOB_BULK) {
		buf_fmt(&arn, "arn:aws:dynamodb:%s:%s" AGENT_BULK_MARK "%s", c->region, cluster_account(c), q->id);
	} else {
		table_arn(&arn, c->region, cluster_account(c), q->m.name);
		buf_fmt(&arn, "/%s/%s", q->kind->name, q->id);
	}
	attr_put_s(&q->build, q->kind->arn, buf_view(&arn));
	buf_fini(&arn);
}

/* The check is repeated in the edit, because of concurrent requests to this and other hosts. */
static int put_if_new(struct archive *a, void *arg)
{
	struct agent_request *q = arg;
	int code = check_is_new(q, a);

	return code == 0 ? job_state_create(a, q->kind->name, q->id, &q->build) : code;
}

static int create_record(struct agent_request *q)
{
	const struct job_notice export = { .kind = q->kind->name, .id = q->id, .table = q->m.name, .holds = true };
	struct item_build *b = &q->build;
	int code;

	job_state_id(q->id);
	agent_copy_without(q, q->m.body, "TableName");
	put_arn(q);
	attr_put_s(b, "TableName", q->m.name);
	if (q->queue == JOB_BULK)
		item_build_name(b, BYTES_LIT("By")), item_build_b(b, q->m.by);
	attr_put_u64(b, "Started", clock_wall_us() / 1000);
	item_build_close(b);
	if (q->queue == JOB_EXPORT && (code = job_notice_begin(q->a, &export)) != 0)
		return code;
	code = folder_commit(q->a, put_if_new, q);
	if (q->queue == JOB_EXPORT && code != 0)
		job_notice_end(q->a, &export);
	return code;
}

/* An export reads only this cluster's archive.  If the time is not in that, this refuses the request. */
static bool can_export(struct agent_request *q)
{
	uint64_t from = attr_number(q->m.body, "From"), time = from > 0 ? from : attr_number(q->m.body, "Time");
	bool before = false;
	int code = time > 0 ? agent_is_before_recovery(q, time, &before) : 0;

	if (code != 0)
		agent_fail(q, code);
	else if (before)
		agent_answer(q, RESULT_EXPORT_TIME,
		             BYTES_LIT(
				     "That time is from before the table was recovered into this cluster. Restore the "
				     "table to that time, and export the new table"));
	return code == 0 && !before;
}

/* Sets q->id only if the request gets a new record, which it leaves in q->build. */
static void accept_request(struct agent_request *q)
{
	int code = check_is_new(q, q->a);

	if (code == 0 && agent_has_room(q) && (q->queue != JOB_EXPORT || can_export(q)))
		code = create_record(q);
	if (code == DDB_EXIT_BUSY)
		q->id[0] = '\0';
	else if (code == DDB_EXIT_NEGATIVE)
		agent_refuse(q, RESULT_NO_SUCH_TABLE, "Table not found", q->m.name);
	else if (code != 0)
		agent_fail(q, code);
}

static void start_transfer(struct agent_request *q)
{
	agent_answer_built(q);
	agent_copy_without(q, buf_view(&q->body), "Status");
	attr_put_str(&q->build, "Status", "IN_PROGRESS");
	item_build_close(&q->build);
	agent_answer_built(q);
	agent_start(q->g, q->queue, q->id, q->m.name);
	agent_finish(q);
}

static void delete_record(struct agent_request *q)
{
	job_state_purge(q->a, q->kind->name, q->id);
}

/* If it is unknown whether the table was created, the job will create it. */
static void on_import_table_created(struct agent_request *q)
{
	if (q->result == RESULT_IN_USE || q->result == RESULT_LIMIT || q->result == RESULT_INVALID)
		agent_defer(q, AGENT_REQUESTS, delete_record, agent_finish);
	else
		start_transfer(q);
}

/* Create an import's table at once, so that it is CREATING and its name is reserved while the import is queued. */
static void on_accepted(struct agent_request *q)
{
	struct bytes definition = object_bytes(q->m.body, "Definition");
	struct item_build table;

	if (q->id[0] == '\0') {
		agent_finish(q);
	} else if (q->queue == JOB_IMPORT && item_check(definition)) {
		item_build_init(&table);
		restore_schema_for_import(&table, definition, q->id, q->m.by);
		agent_create(q, item_build_view(&table), on_import_table_created);
		item_build_fini(&table);
	} else {
		start_transfer(q);
	}
}

/* --- describing and listing --------------------------------------------------------------------------------------- */

/* Nobody will finish the job of a predecessor, so it counts only if it has ended. */
static bool is_shown(struct bytes record, bool inherited)
{
	return !inherited || attr_number(record, "Ended") > 0;
}

static int get_record(struct agent_request *q, struct archive *of)
{
	int code = job_state_get(of, q->kind->name, q->id, &q->build);

	return code == 0 && !is_shown(item_build_view(&q->build), predecessor_is_view(of)) ? DDB_EXIT_NEGATIVE : code;
}

/* A table that was recovered from a predecessor has a new TableId.  The record of a command has none. */
static bool is_of_table(struct bytes wanted, struct bytes record, bool inherited)
{
	struct bytes id = object_bytes(record, "TableId"), wanted_id = object_bytes(wanted, "TableId");

	return bytes_eq(object_bytes(record, "TableName"), object_bytes(wanted, "TableName")) &&
	       (wanted_id.n == 0 || id.n == 0 || inherited || bytes_eq(id, wanted_id));
}

static bool select_record(struct agent_request *q, const struct records *all, size_t i)
{
	struct bytes record = all->v[i].item;
	bool inherited = strcmp(all->v[i].folder, q->a->id) != 0;

	if (object_bytes(q->m.body, "TableName").n > 0 && !is_of_table(q->m.body, record, inherited))
		return false;
	agent_copy_without(q, record, "");
	item_build_close(&q->build);
	return is_shown(record, inherited);
}

static void read_record(struct agent_request *q)
{
	struct archive of;

	if (agent_find(q, namespace_strip(q->m.name), &of))
		agent_answer_built(q);
}

static void request_cancel(struct agent_request *q)
{
	struct archive of;
	int code;

	if (!agent_find(q, namespace_strip(q->m.name), &of))
		return;
	if (attr_number(item_build_view(&q->build), "Ended") > 0) {
		agent_refuse(q, RESULT_INVALID, "The bulk operation has ended, and cannot be cancelled",
		             namespace_strip(q->m.name));
		return;
	}
	code = job_state_cancel(q->a, JOB_STATE_BULK, q->id);
	if (code != 0)
		agent_fail(q, code);
}

/* The job itself records the cancellation, so one that waits is started at once. */
static void hurry_job(struct agent_request *q)
{
	agent_answer_built(q);
	agent_hurry_bulk(q->g, q->id, object_bytes(item_build_view(&q->build), "TableName"));
	agent_finish(q);
}

/* --- dispatch ----------------------------------------------------------------------------------------------------- */

static void handle(struct agent_request *q, const struct transfer_kind *k, enum admin_verb create, enum admin_verb list)
{
	q->kind = &k->of;
	if (q->verb == create) {
		agent_reserve(q, k->queue);
		agent_identify_table(q, q->m.name);
		agent_defer(q, AGENT_REQUESTS, accept_request, on_accepted);
	} else if (q->verb == list) {
		agent_list(q);
	} else if (q->verb == ADMIN_bulk_cancel) {
		agent_defer(q, AGENT_REQUESTS, request_cancel, hurry_job);
	} else {
		agent_defer(q, AGENT_REQUESTS, read_record, agent_finish);
	}
}

/* DynamoDB says twice that an export is not found. */
void agent_export(struct agent_request *q)
{
	static const struct transfer_kind exports = {
		{ "export", "ExportArn", RESULT_NO_EXPORT, "Export not found: Export not found", true, get_record,
		  select_record },
		JOB_EXPORT,
		RESULT_EXPORT_CONFLICT,
		"Export conflict: Duplicate request detected with conflicting parameters",
	};

	handle(q, &exports, ADMIN_export_create, ADMIN_export_list);
}

void agent_import(struct agent_request *q)
{
	static const struct transfer_kind imports = {
		{ "import", "ImportArn", RESULT_NO_IMPORT, "Import not found", true, get_record, select_record },
		JOB_IMPORT,
		RESULT_IMPORT_CONFLICT,
		"Import conflict: Duplicate request detected with conflicting parameters",
	};

	handle(q, &imports, ADMIN_import_create, ADMIN_import_list);
}

void agent_bulk(struct agent_request *q)
{
	static const struct transfer_kind bulk_puts = {
		{ JOB_STATE_BULK, "BulkOperationArn", RESULT_NO_TABLE, "Bulk operation not found", true, get_record,
		  select_record },
		JOB_BULK,
		RESULT_IMPORT_CONFLICT,
		"The ClientToken was used in the last 8 hours for a bulk put with other parameters",
	};

	handle(q, &bulk_puts, ADMIN_bulk_create, ADMIN_bulk_list);
}
