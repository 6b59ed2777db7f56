/*
 * RestoreTableFromBackup and RestoreTableToPointInTime.  ddb-archive has autoadmin create the table, and then loads it.
 * The table is CREATING until the load is complete.  Source: the API reference; the order of the checks is DynamoDB's.
 */
#include "api/api_admin.h"
#include "api/api_answer.h"
#include "api/api_arn.h"
#include "op/backup/op_restore.h"

#include "base/clock.h"
#include "data/attr.h"
#include "op/table/op_table_settings.h"

#define OVERRIDES                                                                                               \
	API_BILLING_OVERRIDE, API_GLOBAL_OVERRIDE, API_LOCAL_OVERRIDE, API_UNITS_OVERRIDE, API_LIMITS_OVERRIDE, \
		API_SSE_OVERRIDE, API_VECTOR_OVERRIDE

const uint16_t op_restore_backup_members[] = { API_TARGET_TABLE | API_REQUIRED, API_BACKUP_ARN | API_REQUIRED,
	                                       OVERRIDES, API_NO_MEMBER };
const uint16_t op_restore_time_members[] = {
	API_SOURCE_ARN, API_SOURCE_NAME, API_TARGET_TABLE | API_REQUIRED, API_USE_LATEST, API_RESTORE_TIME,
	OVERRIDES,      API_NO_MEMBER,
};

void op_restore_validate(struct api_req *q)
{
	const struct op_table_spec *s = op_table_spec_of(q);

	op_index_spec_validate(q, "globalSecondaryIndexOverride", &s->global, OP_INDEX_SCHEMA_MAX);
	op_index_spec_validate(q, "localSecondaryIndexOverride", &s->local, 2);
	op_index_spec_validate(q, "vectorIndexOverride", &s->vectors, 0);
	op_table_model_validate_units(q, "provisionedThroughputOverride", &s->t);
	op_table_spec_validate_sse(q, "sSESpecificationOverride");
}

static void refuse_existing_target(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct bytes name = q->m[API_TARGET_TABLE].s;

	if (result == RESULT_OK && item_check(m->body) && table_status_of(m->body) == TABLE_CREATING)
		api_refuse(q, RESULT_TABLE_IN_USE, "Table is being created or restored: %.*s", BYTES_ARG(name));
	else
		api_fail(q, RESULT_TABLE_EXISTS, buf_view(&q->failed));
}

static void on_restore_started(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct json_write *w;

	if (result == RESULT_TABLE_EXISTS) {
		buf_bytes(&q->failed, m->text);
		api_admin(q, admin_describe(q->m[API_TARGET_TABLE].s), refuse_existing_target);
		return;
	}
	if (!api_archive_ok(q, result, m))
		return;
	w = api_begin(q);
	json_write_name(w, "TableDescription");
	op_table_write(w, m->body, (struct op_table_view){ .scope = api_arn_own(q), .status = "CREATING" });
	api_end(q);
}

/* from: "Backup" or "Source"; time: 0, or microseconds since 1970 */
static void start_restore(struct api_req *q, struct bytes source, const char *from, struct bytes name, uint64_t time)
{
	struct item_build *b = &q->item, definition;

	item_build_init(&definition);
	if (op_restore_define(q, source, &definition, &q->failed) != RESULT_OK) {
		api_fail(q, RESULT_INVALID, buf_view(&q->failed));
	} else {
		item_build_reset(b);
		item_build_item(b);
		item_build_name(b, BYTES_LIT("Definition")), item_build_b(b, item_build_view(&definition));
		attr_put_s(b, from, name);
		if (!q->m[API_BACKUP_ARN].given)
			attr_put_u64(b, "Table", attr_number(source, "Id"));
		if (time > 0)
			attr_put_u64(b, "Time", time);
		item_build_close(b);
		api_archive(q, admin_restore(q->m[API_TARGET_TABLE].s, item_build_view(b)), on_restore_started);
	}
	item_build_fini(&definition);
}

/* --- from a backup ------------------------------------------------------------------------------------------------ */

static void on_backup_found(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (api_archive_ok(q, result, m))
		start_restore(q, op_backup_definition(m->body), "Backup", q->m[API_BACKUP_ARN].s, 0);
}

void op_restore_backup(struct api_req *q)
{
	if (op_backup_arn_ok(q))
		api_archive(q, admin_backup_get(q->m[API_BACKUP_ARN].s), on_backup_found);
}

/* --- to a time ---------------------------------------------------------------------------------------------------- */

static void on_restore_window(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct op_table_spec *s = op_table_spec_of(q);
	struct op_table_pitr r = op_table_settings_pitr(buf_view(&s->old));
	struct op_recovery_window w = op_recovery_window(&r, m->body, clock_wall_us());
	uint64_t time = op_recovery_time(&w, (uint64_t)q->m[API_RESTORE_TIME].i);

	if (result != RESULT_OK)
		api_fail(q, result, m->text);
	else if (w.latest == 0 || time < w.earliest || time > w.latest)
		api_refuse(q, RESULT_RESTORE_TIME,
		           "An invalid restore time was specified. RestoreDateTime must be between "
		           "EarliestRestorableDateTime and LatestRestorableDateTime.");
	else if (op_recovery_in_gap(&w, time, time, &q->failed))
		api_fail(q, RESULT_RESTORE_TIME, buf_view(&q->failed));
	else
		start_restore(q, buf_view(&s->old), "Source", s->name, time);
}

static void on_source_described(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct op_table_spec *s = op_table_spec_of(q);

	if (!op_recovery_table(q, s->name, result, m) || !op_recovery_require(q, s->name, m->body))
		return;
	if (!q->m[API_RESTORE_TIME].given) {
		start_restore(q, m->body, "Source", s->name, 0);
		return;
	}
	buf_set(&s->old, m->body);
	op_recovery_ask(q, m->body, NULL, on_restore_window);
}

/* The message if the source or the time is missing or given twice; else NULL. */
static const char *find_restore_conflict(const struct api_req *q)
{
	bool latest = api_true(q, API_USE_LATEST, false), time = q->m[API_RESTORE_TIME].given;
	const struct api_value *name = &q->m[API_SOURCE_NAME], *arn = &q->m[API_SOURCE_ARN];

	if (!name->given && !arn->given)
		return "One of SourceTableName and SourceTableArn must be specified";
	if (name->given && arn->given)
		return "Only one of SourceTableName and SourceTableArn can be specified";
	if (latest && time)
		return "RestoreDateTime cannot be specified when UseLatestRestorableTime is true";
	return latest || time ? NULL : "One of RestoreDateTime and UseLatestRestorableTime must be specified";
}

void op_restore_time(struct api_req *q)
{
	struct bytes arn = q->m[API_SOURCE_ARN].s;
	const char *wrong = find_restore_conflict(q);
	enum result r = wrong != NULL ? RESULT_INVALID : RESULT_OK;

	if (wrong != NULL)
		buf_fmt(&q->failed, DJSON_PREFIX "%s", wrong);
	else if (arn.n > 0)
		r = api_arn_resource(arn, q->op->name, api_arn_accepted(q), &q->failed);
	if (r != RESULT_OK) {
		api_fail(q, r, buf_view(&q->failed));
		return;
	}
	op_table_spec_of(q)->name = arn.n > 0 ? api_table_name(arn) : q->m[API_SOURCE_NAME].s;
	api_admin(q, admin_describe(op_table_spec_of(q)->name), on_source_described);
}
