/* Source: the API reference. */
#include "op/backup/op_bulk.h"

#include <stdlib.h>
#include <string.h>

#include "api/api_admin.h"
#include "api/api_answer.h"
#include "api/api_audit.h"
#include "api/api_parse.h"
#include "api/api_read.h"
#include "api/api_validate.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/global.h"
#include "data/index.h"
#include "json/pjson.h"
#include "op/backup/op_job.h"

#define LIST_DEFAULT 10

const uint16_t op_bulk_start_members[] = {
	API_CLIENT_TOKEN,
	API_BULK_INPUT | API_REQUIRED,
	API_BULK_OUTPUT | API_REQUIRED,
	API_TABLE_NAME | API_REQUIRED,
	API_BULK_UNITS,
	API_PERFORMANCE_TIER,
	API_NO_MEMBER,
};
const uint16_t op_bulk_describe_members[] = { API_BULK_ARN | API_REQUIRED, API_NO_MEMBER };
const uint16_t op_bulk_cancel_members[] = { API_BULK_ARN | API_REQUIRED, API_NO_MEMBER };
const uint16_t op_bulk_list_members[] = { API_MAX_RESULTS, API_NEXT_TOKEN, API_NO_MEMBER };

/* clang-format off */
static const uint16_t input[] = {
	API_S3_OWNER, API_S3_BUCKET | API_REQUIRED, API_S3_KEY_PREFIX,
	API_INPUT_FORMAT | API_REQUIRED, API_INPUT_COMPRESSION, API_NO_MEMBER,
};
static const uint16_t output[] = {
	API_S3_OWNER, API_S3_BUCKET | API_REQUIRED, API_S3_KEY_PREFIX,
	API_S3_ALGORITHM, API_S3_KEY, API_OUTPUT_TYPE | API_REQUIRED, API_NO_MEMBER,
};
/* clang-format on */

/* Both configurations have these members.  q->m has those of the input, except between two calls of swap_buckets. */
static const enum api_member of_bucket[] = { API_S3_OWNER, API_S3_BUCKET, API_S3_KEY_PREFIX };

enum { ERRORS, CONDITIONS, TYPES };
static const char *const report_types[TYPES] = { "ERROR", "CONDITION_CHECK_FAILURE" };

struct bulk {
	struct api_value other[ARRAY_LEN(of_bucket)];
	bool has[TYPES];
	bool has_unknown;
};

/* --- reading ------------------------------------------------------------------------------------------------------ */

static struct bulk *bulk_of(struct api_req *q)
{
	if (q->own == NULL) {
		q->own = mem_new(sizeof(struct bulk));
		q->own_free = free;
	}
	return q->own;
}

static void swap_buckets(struct api_req *q)
{
	struct bulk *b = bulk_of(q);

	for (size_t i = 0; i < ARRAY_LEN(of_bucket); i++) {
		struct api_value v = q->m[of_bucket[i]];

		q->m[of_bucket[i]] = b->other[i];
		b->other[i] = v;
	}
}

static enum djson_result read_types(struct bulk *b, struct json_read *r, struct djson_error *e)
{
	if (r->token != JSON_ARRAY)
		return djson_mismatch(e, r->token, JSON_ARRAY);
	while (djson_more(r)) {
		struct bytes s = BYTES_NONE;
		bool given;

		if (api_read_string(r, &s, &given, e) != DJSON_OK)
			return e->result;
		if (bytes_is(s, report_types[ERRORS]))
			b->has[ERRORS] = true;
		else if (bytes_is(s, report_types[CONDITIONS]))
			b->has[CONDITIONS] = true;
		else
			b->has_unknown = true;
	}
	return djson_ended(r, e);
}

enum djson_result op_bulk_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e)
{
	enum djson_result result;

	if (m == API_BULK_INPUT)
		return api_read_inner(q, input, r, e);
	if (m == API_OUTPUT_TYPE)
		return read_types(bulk_of(q), r, e);
	swap_buckets(q);
	result = api_read_inner(q, output, r, e);
	swap_buckets(q);
	return result;
}

struct bytes op_bulk_output(struct api_req *q, struct bytes *prefix)
{
	struct bytes bucket;

	swap_buckets(q);
	bucket = q->m[API_S3_BUCKET].s;
	*prefix = q->m[API_S3_KEY_PREFIX].s;
	swap_buckets(q);
	return bucket;
}

bool op_bulk_reports_items(const struct api_req *q)
{
	return ((const struct bulk *)q->own)->has[CONDITIONS];
}

/* --- constraints -------------------------------------------------------------------------------------------------- */

static void validate_input(struct api_req *q)
{
	op_job_validate_bucket(q);
	if (api_is(q, API_INPUT_FORMAT, "CSV"))
		api_constraint(q, "inputFormat", BYTES_LIT("CSV"),
		               "Member must satisfy enum value set: [DYNAMODB_JSON, ION]");
}

static void validate_output(struct api_req *q)
{
	const struct bulk *b = bulk_of(q);

	op_job_validate_bucket(q);
	if (b->has_unknown)
		api_constraint(q, "outputType", BYTES_LIT("[...]"),
		               "Member must satisfy constraint: [Member must satisfy enum value set: [ERROR, "
		               "CONDITION_CHECK_FAILURE]]");
	else if (q->m[API_OUTPUT_TYPE].given && !b->has[ERRORS] && !b->has[CONDITIONS])
		api_constraint(q, "outputType", BYTES_LIT("[]"), "Member must have length greater than or equal to 1");
	if (q->m[API_S3_KEY].given && api_is(q, API_S3_ALGORITHM, "AES256"))
		api_invalid(q, DJSON_PREFIX "S3SseKmsKeyId cannot be specified when S3SseAlgorithm is AES256");
}

void op_bulk_validate(struct api_req *q)
{
	op_job_validate_token(q);
	if (q->m[API_BULK_INPUT].given)
		api_validate_inner(q, "inputS3Configuration.", input, validate_input);
	swap_buckets(q);
	if (q->m[API_BULK_OUTPUT].given)
		api_validate_inner(q, "outputS3Configuration.", output, validate_output);
	swap_buckets(q);
}

bool op_bulk_id(struct api_req *q, struct bytes *id)
{
	static const char mark[] = ":" OP_BULK_RESOURCE "/";
	struct bytes arn = q->m[API_BULK_ARN].s;
	const uint8_t *at = bytes_starts(arn, BYTES_LIT("arn:")) ? memmem(arn.p, arn.n, mark, strlen(mark)) : NULL;

	if (at == NULL) {
		api_refuse(q, RESULT_INVALID,
		           "Invalid BulkOperationArn: it must be arn:aws:dynamodb:REGION:ACCOUNT%sID", mark);
		return false;
	}
	at += strlen(mark);
	*id = (struct bytes){ at, (size_t)(arn.p + arn.n - at) };
	return true;
}

/* --- answers ------------------------------------------------------------------------------------------------------ */

static const char *status_of(struct bytes job)
{
	struct bytes status = attr_string(job, "Status");

	if (bytes_is(status, "COMPLETED"))
		return attr_number(job, "Errors") > 0 ? "COMPLETED_WITH_ERRORS" : "COMPLETED";
	if (bytes_is(status, "FAILED"))
		return bytes_is(attr_string(job, "FailureCode"), "RequestCancelled") ? "CANCELLED" : "FAILED";
	return bytes_is(status, "CANCELLING") ? "CANCELLING" : "IN_PROGRESS";
}

static void write_job_summary(struct json_write *w, struct bytes job)
{
	static const struct op_job_member members[] = {
		{ "BulkOperationArn", "BulkOperationArn", OP_JOB_VALUE },
		{ "Started", "StartTime", OP_JOB_MS },
		{ "Ended", "EndTime", OP_JOB_MS },
	};

	op_job_write(w, job, members, ARRAY_LEN(members));
	json_put_str(w, "BulkOperationStatus", status_of(job));
}

static void write_configuration(struct json_write *w, struct bytes job, const char *from, const char *as)
{
	static const struct op_job_member members[] = {
		{ "BucketOwner", "S3BucketOwner", OP_JOB_VALUE },
		{ "Bucket", "S3Bucket", OP_JOB_VALUE },
		{ "Prefix", "S3KeyPrefix", OP_JOB_VALUE },
		{ "Format", "InputFormat", OP_JOB_VALUE },
		{ "Compression", "InputCompressionType", OP_JOB_VALUE },
		{ "SseAlgorithm", "S3SseAlgorithm", OP_JOB_VALUE },
		{ "SseKey", "S3SseKmsKeyId", OP_JOB_VALUE },
		{ "Types", "OutputType", OP_JOB_VALUE },
	};
	struct value v;

	if (!item_get(job, bytes_str(from), &v) || v.tag != ITEM_M)
		return;
	json_put_object(w, as);
	op_job_write(w, v.body, members, ARRAY_LEN(members));
	json_write_object_end(w);
}

/* A list of one object: the table's name, and the attributes of `more`, an item, or else the table's id. */
static void write_job_table(struct json_write *w, const char *as, struct bytes job, struct bytes more)
{
	struct bytes name;
	struct value v;

	json_put_array(w, as);
	json_write_object(w);
	pjson_write_member(w, job, "TableName", "TableName");
	if (more.n == 0)
		pjson_write_member(w, job, "TableId", "TableId");
	else
		for (struct item_iter it = item_iter(more); item_next_pair(&it, &name, &v);)
			json_write_key(w, name), pjson_write_value(w, v);
	json_write_object_end(w);
	json_write_array_end(w);
}

static void write_description(struct json_write *w, struct bytes job)
{
	static const struct op_job_member members[] = {
		{ "ClientToken", "ClientToken", OP_JOB_VALUE },       { "Tier", "PerformanceTier", OP_JOB_VALUE },
		{ "Total", "TotalInputBytes", OP_JOB_VALUE },         { "FailureCode", "FailureCode", OP_JOB_VALUE },
		{ "FailureMessage", "FailureMessage", OP_JOB_VALUE },
	};
	struct value usage;

	write_job_summary(w, job);
	op_job_write(w, job, members, ARRAY_LEN(members));
	write_job_table(w, "TableDetails", job, BYTES_NONE);
	write_configuration(w, job, "Input", "InputS3Configuration");
	write_configuration(w, job, "Output", "OutputS3Configuration");
	if (attr_number(job, "MaxUnits") > 0)
		pjson_write_member(w, job, "MaxUnits", "MaxWriteRequestUnits");
	json_put_u64(w, "ProcessedItemCount", attr_number(job, "Read"));
	json_put_u64(w, "FailedItemCount", attr_number(job, "Errors"));
	json_put_u64(w, "ProcessedInputBytes", attr_number(job, "Bytes"));
	if (item_get(job, BYTES_LIT("Usage"), &usage) && usage.tag == ITEM_M)
		write_job_table(w, "BulkOperationUsage", job, usage.body);
}

/* api_archive_ok, with the errors of these operations. */
static bool is_answered(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (result == RESULT_IMPORT_CONFLICT) {
		api_begin_error(q, "IdempotentParameterMismatchException", m->text);
		api_end_error(q);
	} else if (result == RESULT_UNKNOWN_VERB) {
		api_refuse(q, result,
		           "This host runs an earlier ddb-archive, which has no bulk puts; restart ddb there");
	} else {
		return api_archive_ok(q, result, m);
	}
	return false;
}

static void answer_job(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct json_write *w;

	if (!is_answered(q, result, m))
		return;
	w = api_begin(q);
	json_put_object(w, "BulkOperationDescription");
	write_description(w, m->body);
	json_write_object_end(w);
	api_end(q);
}

void op_bulk_describe(struct api_req *q)
{
	struct bytes id;

	if (op_bulk_id(q, &id))
		api_archive(q, admin_bulk_get(q->m[API_BULK_ARN].s), answer_job);
}

static void answer_cancellation(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct json_write *w;

	if (!is_answered(q, result, m))
		return;
	w = api_begin(q);
	pjson_write_member(w, m->body, "BulkOperationArn", "BulkOperationArn");
	json_put_str(w, "BulkOperationStatus", "CANCELLING");
	api_end(q);
}

void op_bulk_cancel(struct api_req *q)
{
	struct bytes id;

	if (op_bulk_id(q, &id))
		api_archive(q, admin_bulk_cancel(q->m[API_BULK_ARN].s), answer_cancellation);
}

static void answer_jobs(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	op_job_listed(q, result, m, "BulkOperationsSummaryList", "BulkOperationArn", write_job_summary);
}

void op_bulk_list(struct api_req *q)
{
	if (!q->m[API_MAX_RESULTS].given)
		q->m[API_MAX_RESULTS] = (struct api_value){ .given = true, .i = LIST_DEFAULT };
	if (op_job_list_ok(q))
		op_job_list(q, admin_bulk_list, API_MAX_RESULTS, BYTES_NONE, answer_jobs);
}

/* --- starting ----------------------------------------------------------------------------------------------------- */

static void open_configuration(struct api_req *q, struct item_build *b, const char *name)
{
	attr_put_open(b, name, ITEM_M);
	op_job_put(q, b, API_S3_OWNER, "BucketOwner");
	op_job_put(q, b, API_S3_BUCKET, "Bucket");
	op_job_put(q, b, API_S3_KEY_PREFIX, "Prefix");
}

static void put_or_default(struct api_req *q, struct item_build *b, enum api_member m, const char *name,
                           const char *otherwise)
{
	attr_put_s(b, name, q->m[m].given ? q->m[m].s : bytes_str(otherwise));
}

/* Beside the token, every attribute is always there.  So a repeated token cannot pass with fewer parameters. */
static void build_request(struct api_req *q, struct item_build *b, struct bytes definition)
{
	item_build_reset(b);
	item_build_item(b);
	op_job_put(q, b, API_CLIENT_TOKEN, "ClientToken");
	put_or_default(q, b, API_PERFORMANCE_TIER, "Tier", "STANDARD");
	attr_put_u64(b, "MaxUnits", (uint64_t)q->m[API_BULK_UNITS].i);
	attr_put_u64(b, "Table", attr_number(definition, "Id"));
	attr_put_s(b, "TableId", attr_string(definition, "TableId"));

	open_configuration(q, b, "Input");
	op_job_put(q, b, API_INPUT_FORMAT, "Format");
	put_or_default(q, b, API_INPUT_COMPRESSION, "Compression", "NONE");
	item_build_close(b);

	swap_buckets(q);
	open_configuration(q, b, "Output");
	swap_buckets(q);
	op_job_put(q, b, API_S3_ALGORITHM, "SseAlgorithm");
	op_job_put(q, b, API_S3_KEY, "SseKey");
	attr_put_open(b, "Types", ITEM_L);
	for (size_t i = 0; i < TYPES; i++)
		if (bulk_of(q)->has[i])
			item_build_s(b, bytes_str(report_types[i]));
	item_build_close(b);
	item_build_close(b);
	item_build_close(b);
}

/* Why the table cannot have a bulk put now, or NULL. */
static const char *why_busy(struct bytes definition, const struct index_set *set)
{
	enum table_status status = table_status_of(definition);

	if (attr_has(definition, "Restore"))
		return "is being restored or imported. Retry when it is ACTIVE";
	if (status == TABLE_DELETING)
		return "is being deleted";
	if (status == TABLE_CREATING)
		return "is being created. Retry when it is ACTIVE";
	for (size_t i = 0; i < set->n; i++)
		if (set->v[i].status == INDEX_CREATING)
			return "is creating an index. Retry when the index is ACTIVE";
	return NULL;
}

/* Why waiting would not help either, or NULL. */
static const char *why_unfit(struct api_req *q, struct bytes definition, const struct index_set *set)
{
	struct global g;

	if (global_init(&g, definition) && global_is(&g))
		return "is a global table. Use BatchWriteItem instead";
	for (size_t i = 0; i < set->n; i++)
		if (set->v[i].dimensions > 0 && api_is(q, API_PERFORMANCE_TIER, "ACCELERATED"))
			return "has a vector index. Use the PerformanceTier STANDARD";
	return NULL;
}

static void on_table_described(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct bytes name = q->m[API_TABLE_NAME].s;
	const char *unfit, *busy;
	struct index_set set;

	if (!op_table_definition_ok(q, result, m))
		return;
	index_set_init(&set, m->body);
	unfit = why_unfit(q, m->body, &set);
	busy = why_busy(m->body, &set);
	index_set_fini(&set);
	if (unfit != NULL || busy != NULL) {
		api_refuse(q, unfit != NULL ? RESULT_INVALID : RESULT_IN_USE, "Cannot start a bulk put: table %.*s %s",
		           BYTES_ARG(name), unfit != NULL ? unfit : busy);
		return;
	}
	build_request(q, &q->item, m->body);
	api_archive(q, admin_bulk_create(name, item_build_view(&q->item)), answer_job);
}

void op_bulk_start(struct api_req *q)
{
	struct bytes prefix, bucket = op_bulk_output(q, &prefix);

	api_audit_bucket(q, bucket, prefix);
	api_admin(q, admin_describe(q->m[API_TABLE_NAME].s), on_table_described);
}
