/* ddb-archive finds a job only by its whole ARN, so an id cannot be used under the name of another table. */
#include "auth/actions/actions.h"

#include <string.h>

#include "api/api_answer.h"
#include "api/api_arn.h"
#include "base/mem.h"
#include "auth/gate_values.h"
#include "op/backup/op_bulk.h"
#include "op/backup/op_job.h"

/* False after refusing. */
static bool need_job(struct api_req *q, enum api_member m, const char *kind, const char *title)
{
	struct bytes arn = q->m[m].s, table = op_recovery_table_arn(arn);
	size_t id_at = table.n + strlen(kind) + 2;

	if (!op_job_arn_ok(q, arn, kind, title))
		return false;
	gate_need(q, &(struct gate_need){ .action = api_action(q),
	                                  .table = api_table_name(table),
	                                  .kind = kind,
	                                  .id = { arn.p + id_at, arn.n - id_at },
	                                  .stands_alone = true });
	return true;
}

/* False after refusing. */
static bool need_table(struct api_req *q, struct bytes arn)
{
	enum result r = api_arn_resource(arn, q->op->name, api_arn_accepted(q), &q->failed);

	if (r == RESULT_OK)
		gate_need(q, &(struct gate_need){ .action = api_action(q), .table = api_table_name(arn) });
	else
		api_fail(q, r, buf_view(&q->failed));
	return r == RESULT_OK;
}

void actions_job(struct api_req *q)
{
	bool ok = q->m[API_EXPORT_ARN].given   ? need_job(q, API_EXPORT_ARN, "export", "Export")
	          : q->m[API_IMPORT_ARN].given ? need_job(q, API_IMPORT_ARN, "import", "Import")
	                                       : need_job(q, API_BACKUP_ARN, "backup", "Backup");

	if (ok)
		gate_judge(q);
}

void actions_backups(struct api_req *q)
{
	gate_need(q, &(struct gate_need){ .action = api_action(q),
	                                  .table = q->m[API_TABLE_NAME].given ? q->m[API_TABLE_NAME].s : BYTES_LIT("*"),
	                                  .kind = "backup",
	                                  .id = BYTES_LIT("*"),
	                                  .stands_alone = true });
	gate_judge(q);
}

void actions_source(struct api_req *q)
{
	if (!q->m[API_TABLE_ARN].given)
		actions_tables(q);
	else if (need_table(q, q->m[API_TABLE_ARN].s))
		gate_judge(q);
}

void actions_export(struct api_req *q)
{
	if (!need_table(q, q->m[API_TABLE_ARN].s))
		return;
	actions_bucket_write(q, q->m[API_S3_BUCKET].s, q->m[API_S3_PREFIX].s);
	gate_judge(q);
}

/* With no source, or with two, the operation refuses the request. */
void actions_restore(struct api_req *q)
{
	static const enum iam_action on_target[] = {
		IAM_SCAN, IAM_QUERY, IAM_GET_ITEM, IAM_PUT_ITEM, IAM_UPDATE_ITEM, IAM_DELETE_ITEM, IAM_BATCH_WRITE_ITEM
	};
	bool ok = true;

	if (q->m[API_BACKUP_ARN].given)
		ok = need_job(q, API_BACKUP_ARN, "backup", "Backup");
	else if (q->m[API_SOURCE_ARN].given)
		ok = need_table(q, q->m[API_SOURCE_ARN].s);
	else if (q->m[API_SOURCE_NAME].given)
		gate_need(q, &(struct gate_need){ .action = api_action(q), .table = q->m[API_SOURCE_NAME].s });
	if (!ok)
		return;
	for (size_t i = 0; i < ARRAY_LEN(on_target); i++)
		gate_need(q, &(struct gate_need){
				     .action = on_target[i], .table = q->m[API_TARGET_TABLE].s, .stands_alone = true });
	gate_judge(q);
}

/* --- bulk puts ---------------------------------------------------------------------------------------------------- */

void actions_bulk(struct api_req *q)
{
	struct gate_need n = { .action = api_action(q), .kind = OP_BULK_RESOURCE };

	if (!op_bulk_id(q, &n.id))
		return;
	gate_need(q, &n);
	gate_judge(q);
}

/* A policy that is older than bulk puts may allow "dynamodb:*", and protect items by a Deny of PutItem. */
void actions_bulk_start(struct api_req *q)
{
	struct gate_need n = { .action = IAM_BULK_PUT_ITEMS,
		               .table = q->m[API_TABLE_NAME].s,
		               .returns = BYTES_LIT("NONE"),
		               .values = gate_values_of_any_item };
	struct bytes prefix, bucket = op_bulk_output(q, &prefix);

	gate_need(q, &(struct gate_need){
			     .action = IAM_START_BULK_OPERATION, .kind = OP_BULK_RESOURCE, .id = BYTES_LIT("*") });
	actions_write(q, n, op_bulk_reports_items(q));
	n.action = IAM_PUT_ITEM;
	n.only_deny = true;
	actions_write(q, n, op_bulk_reports_items(q));
	actions_bucket_read(q);
	actions_bucket_write(q, bucket, prefix);
	gate_judge(q);
}
