/*
 * CreateBackup, DescribeBackup, ListBackups, DeleteBackup.  ddb-archive keeps the backups.  A backup includes its
 * table's definition, which supplies most of its description.  Source: the API reference.
 */
#include "api/api_admin.h"
#include "api/api_answer.h"
#include "api/api_validate.h"
#include "op/backup/op_backup.h"

#include <stdio.h>

#include "base/clock.h"
#include "data/attr.h"
#include "json/pjson.h"
#include "op/backup/op_job.h"
#include "op/table/op_table_settings.h"
#include "op/table/op_vector.h"

#define LIST_MAX 100
#define SYSTEM_DAYS 35 /* retention of the backup of a deleted table */

const uint16_t op_backup_create_members[] = { API_TABLE_NAME, API_BACKUP_NAME | API_REQUIRED, API_NO_MEMBER };
const uint16_t op_backup_describe_members[] = { API_BACKUP_ARN | API_REQUIRED, API_NO_MEMBER };
const uint16_t op_backup_delete_members[] = { API_BACKUP_ARN | API_REQUIRED, API_NO_MEMBER };
const uint16_t op_backup_list_members[] = {
	API_TABLE_NAME,  API_LIMIT,     API_TIME_LOWER, API_TIME_UPPER, API_EXCLUSIVE_START_BACKUP,
	API_BACKUP_TYPE, API_NO_MEMBER,
};

bool op_backup_arn_ok(struct api_req *q)
{
	return op_job_arn_ok(q, q->m[API_BACKUP_ARN].s, "backup", "Backup");
}

struct bytes op_backup_definition(struct bytes backup)
{
	struct value v;

	return item_get(backup, BYTES_LIT("Definition"), &v) && v.tag == ITEM_B && item_check(v.body) ? v.body
	                                                                                              : ITEM_EMPTY;
}

/* --- parts of a description --------------------------------------------------------------------------------------- */

static void write_table(struct json_write *w, struct bytes backup)
{
	pjson_write_member(w, backup, "TableName", "TableName");
	pjson_write_member(w, op_backup_definition(backup), "TableId", "TableId");
	json_put_string(w, "TableArn", op_recovery_table_arn(attr_string(backup, "BackupArn")));
}

static void write_details(struct json_write *w, struct bytes backup)
{
	uint64_t created = attr_number(backup, "Created") * 1000;

	pjson_write_member(w, backup, "BackupArn", "BackupArn");
	pjson_write_member(w, backup, "BackupName", "BackupName");
	json_put_u64(w, "BackupSizeBytes", attr_number(backup, "Bytes"));
	pjson_write_member(w, backup, "Status", "BackupStatus");
	pjson_write_member(w, backup, "Type", "BackupType");
	pjson_write_member(w, backup, "Lost", "FailureMessage");
	pjson_write_member(w, backup, "OtherTimeline", "OtherTimeline");
	pjson_write_member(w, backup, "Progress", "Progress");
	api_answer_time(w, "BackupCreationDateTime", created);
	if (bytes_is(attr_string(backup, "Type"), "SYSTEM"))
		api_answer_time(w, "BackupExpiryDateTime", created + SYSTEM_DAYS * 86400 * (uint64_t)1000000);
}

static void write_units(struct json_write *w, const struct op_table_settings *t)
{
	json_put_object(w, "ProvisionedThroughput");
	json_put_u64(w, "ReadCapacityUnits", t->read);
	json_put_u64(w, "WriteCapacityUnits", t->write);
	json_write_object_end(w);
}

void op_backup_write_throughput(struct json_write *w, struct bytes d, bool zeros)
{
	struct op_table_settings t = op_table_settings_of(d, clock_wall_us() / 1000);

	if (zeros || !t.on_demand)
		write_units(w, &t);
	pjson_write_member(w, d, "OnDemandThroughput", "OnDemandThroughput");
	json_put_str(w, TABLE_BILLING, table_billing_name(t.on_demand));
}

static void write_source(struct json_write *w, struct bytes backup)
{
	struct bytes d = op_backup_definition(backup);

	write_table(w, backup);
	json_put_u64(w, "TableSizeBytes", attr_number(backup, "Bytes"));
	json_put_u64(w, "ItemCount", attr_number(backup, "Items"));
	pjson_write_member(w, d, "KeySchema", "KeySchema");
	pjson_write_member(w, d, "CreationDateTime", "TableCreationDateTime");
	op_backup_write_throughput(w, d, true);
}

void op_backup_write_indexes(struct json_write *w, struct bytes d, const char *name, bool global, bool zeros)
{
	struct value list, v;
	struct item_iter it;

	if (!item_get(d, bytes_str(name), &list) || list.tag != ITEM_L || item_count(list.body) == 0)
		return;
	json_put_array(w, name);
	for (it = item_iter(list.body); item_next_value(&it, &v);) {
		struct op_table_settings t = op_table_settings_of_index(d, v.body, clock_wall_us() / 1000);

		json_write_object(w);
		pjson_write_member(w, v.body, "IndexName", "IndexName");
		pjson_write_member(w, v.body, "KeySchema", "KeySchema");
		op_vector_write(w, v.body);
		pjson_write_member(w, v.body, "Projection", "Projection");
		if (global && (zeros || !t.on_demand))
			write_units(w, &t);
		if (global)
			pjson_write_member(w, v.body, "OnDemandThroughput", "OnDemandThroughput");
		json_write_object_end(w);
	}
	json_write_array_end(w);
}

static void write_features(struct json_write *w, struct bytes d)
{
	struct value ttl, enabled;

	op_backup_write_indexes(w, d, "LocalSecondaryIndexes", false, true);
	op_backup_write_indexes(w, d, "GlobalSecondaryIndexes", true, true);
	op_backup_write_indexes(w, d, "VectorIndexes", false, true);
	pjson_write_member(w, d, "StreamSpecification", "StreamDescription");
	pjson_write_member(w, d, "SSEDescription", "SSEDescription");
	if (!item_get(d, BYTES_LIT("TimeToLive"), &ttl) || !item_get(ttl.body, BYTES_LIT("Enabled"), &enabled) ||
	    enabled.tag != ITEM_TRUE)
		return;
	json_put_object(w, "TimeToLiveDescription");
	json_put_str(w, "TimeToLiveStatus", "ENABLED");
	pjson_write_member(w, ttl.body, "AttributeName", "AttributeName");
	json_write_object_end(w);
}

/* --- create ------------------------------------------------------------------------------------------------------- */

static void on_created(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct json_write *w;

	if (!api_archive_ok(q, result, m))
		return;
	w = api_begin(q);
	json_put_object(w, "BackupDetails");
	write_details(w, m->body);
	json_write_object_end(w);
	api_end(q);
}

static void create_backup(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	bool creating = result == RESULT_OK && item_check(m->body) && table_status_of(m->body) == TABLE_CREATING;
	struct bytes name = q->m[API_TABLE_NAME].s;
	struct item_build *b = &q->item;

	if (!op_recovery_table(q, name, creating ? RESULT_NO_TABLE : result, m))
		return;
	if (table_status_of(m->body) == TABLE_DELETING) {
		api_refuse(q, RESULT_TABLE_IN_USE, "Table is being deleted: %.*s", BYTES_ARG(name));
		return;
	}
	item_build_reset(b);
	item_build_item(b);
	attr_put_s(b, "BackupName", q->m[API_BACKUP_NAME].s);
	item_build_name(b, BYTES_LIT("Definition")), item_build_b(b, m->body);
	item_build_close(b);
	api_archive(q, admin_backup_create(name, item_build_view(b)), on_created);
}

void op_backup_create(struct api_req *q)
{
	api_admin(q, admin_describe(q->m[API_TABLE_NAME].s), create_backup);
}

/* --- describe, delete --------------------------------------------------------------------------------------------- */

static void answer_description(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct json_write *w;

	if (!api_archive_ok(q, result, m))
		return;
	w = api_begin(q);
	json_put_object(w, "BackupDescription");
	json_put_object(w, "BackupDetails");
	write_details(w, m->body);
	json_write_object_end(w);
	json_put_object(w, "SourceTableDetails");
	write_source(w, m->body);
	json_write_object_end(w);
	json_put_object(w, "SourceTableFeatureDetails");
	write_features(w, op_backup_definition(m->body));
	json_write_object_end(w);
	json_write_object_end(w);
	api_end(q);
}

void op_backup_describe(struct api_req *q)
{
	if (op_backup_arn_ok(q))
		api_archive(q, admin_backup_get(q->m[API_BACKUP_ARN].s), answer_description);
}

/* An autoadmin of an earlier version refuses the verb.  Then the backup counts as unused. */
static void delete_unless_in_use(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (result == RESULT_OK && m->body.n > 0)
		api_refuse(q, RESULT_BACKUP_IN_USE, "Backup is being used to restore table: %.*s", BYTES_ARG(m->body));
	else if (result != RESULT_OK && result != RESULT_UNKNOWN_VERB)
		api_fail(q, result, m->text);
	else
		api_archive(q, admin_backup_delete(q->m[API_BACKUP_ARN].s), answer_description);
}

void op_backup_delete(struct api_req *q)
{
	if (op_backup_arn_ok(q))
		api_admin(q, admin_restored_from(BYTES_NONE, q->m[API_BACKUP_ARN].s), delete_unless_in_use);
}

/* --- list --------------------------------------------------------------------------------------------------------- */

void op_backup_list_validate(struct api_req *q)
{
	char text[32];

	snprintf(text, sizeof text, "%lld", (long long)q->m[API_LIMIT].i);
	if (q->m[API_LIMIT].given && q->m[API_LIMIT].i > LIST_MAX)
		api_constraint(q, "limit", bytes_str(text), "Member must have value less than or equal to 100");
}

static void write_summary(struct json_write *w, struct bytes backup)
{
	write_table(w, backup);
	write_details(w, backup);
}

static void answer_list(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct bytes last;
	struct json_write *w;

	if (result != RESULT_OK) {
		api_fail(q, result, m->text);
		return;
	}
	w = api_begin(q);
	last = op_job_write_list(w, "BackupSummaries", m->body, "BackupArn", write_summary);
	if (m->more && last.n > 0)
		json_put_string(w, "LastEvaluatedBackupArn", last);
	api_end(q);
}

/* Backups have their times in milliseconds.  The bound is at least 1, because 0 would mean no bound. */
static void put_bound(struct api_req *q, enum api_member m, const char *name)
{
	uint64_t ms = ((uint64_t)q->m[m].i + 999) / 1000;

	if (q->m[m].given)
		attr_put_u64(&q->item, name, ms > 0 ? ms : 1);
}

void op_backup_list(struct api_req *q)
{
	struct bytes table = q->m[API_TABLE_NAME].s;
	struct item_build *b = &q->item;

	if (q->m[API_TIME_LOWER].given && q->m[API_TIME_UPPER].given &&
	    q->m[API_TIME_LOWER].i > q->m[API_TIME_UPPER].i) {
		api_refuse(q, RESULT_INVALID, "TimeRangeLowerBound must not be later than TimeRangeUpperBound");
		return;
	}
	item_build_reset(b);
	item_build_item(b);
	attr_put_s(b, "Type", q->m[API_BACKUP_TYPE].given ? q->m[API_BACKUP_TYPE].s : BYTES_LIT("USER"));
	if (table.n > 0)
		attr_put_s(b, "TableName", table);
	put_bound(q, API_TIME_LOWER, "From");
	put_bound(q, API_TIME_UPPER, "Until");
	item_build_close(b);
	api_archive(q,
	            admin_limited(admin_backup_list(q->m[API_EXCLUSIVE_START_BACKUP].s, item_build_view(b)),
	                          q->m[API_LIMIT].given ? (uint32_t)q->m[API_LIMIT].i : LIST_MAX),
	            answer_list);
}
