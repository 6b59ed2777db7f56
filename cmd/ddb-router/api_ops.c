#include "api_ops.h"

#include "base/mem.h"
#include "op/backup/op_backup.h"
#include "op/backup/op_export.h"
#include "op/backup/op_import.h"
#include "op/backup/op_recovery.h"
#include "op/backup/op_restore.h"
#include "op/item/op_batch.h"
#include "op/item/op_item.h"
#include "op/item/op_query.h"
#include "op/partiql/op_partiql.h"
#include "op/stream/op_stream.h"
#include "op/table/op_global.h"
#include "op/table/op_info.h"
#include "op/table/op_table.h"
#include "op/table/op_tag.h"
#include "op/table/op_ttl.h"
#include "op/tx/op_tx.h"

/*
 * BUILT   has a function op_OP, and a list op_OP_members
 * READS   also reads members of kind OWN
 * CHECKS  also validates them
 * NONE    answers with an empty list of this name
 * LATER   is not implemented: UnknownOperationException says so
 */
/* clang-format off */
#define CHECKS(name, kind, op, read, validate) { name, API_OP_##kind, op_##op, op_##op##_members, read, validate, NULL }
#define READS(name, kind, op, read)            CHECKS(name, kind, op, read, NULL)
#define BUILT(name, kind, op)                  CHECKS(name, kind, op, NULL, NULL)
#define NONE(name, list) { name, API_OP_CONTROL, op_info_none, op_info_none_members, NULL, NULL, list }
#define LATER(name)      { name, API_OP_CONTROL, NULL, NULL, NULL, NULL, NULL }
/* clang-format on */

static const struct api_op rows[] = {
	CHECKS("BatchExecuteStatement", CONTROL, partiql_batch, op_partiql_read, op_partiql_validate),
	READS("BatchGetItem", GETS, batch_get, op_batch_read),
	READS("BatchWriteItem", WRITES, batch_write, op_batch_read),
	LATER("CancelBulkOperation"),
	BUILT("CreateBackup", CONTROL, backup_create),
	BUILT("CreateGlobalTable", CONTROL, global_create),
	CHECKS("CreateTable", CONTROL, table_create, op_table_spec_read, op_table_spec_validate),
	BUILT("DeleteBackup", CONTROL, backup_delete),
	BUILT("DeleteItem", DELETE, item_delete),
	LATER("DeleteResourcePolicy"),
	BUILT("DeleteTable", CONTROL, table_delete),
	BUILT("DescribeBackup", CONTROL, backup_describe),
	LATER("DescribeBulkOperation"),
	BUILT("DescribeContinuousBackups", CONTROL, recovery_describe),
	BUILT("DescribeContributorInsights", CONTROL, info_insights),
	BUILT("DescribeEndpoints", CONTROL, info_endpoints),
	BUILT("DescribeExport", CONTROL, export_describe),
	BUILT("DescribeGlobalTable", CONTROL, global_missing),
	BUILT("DescribeGlobalTableSettings", CONTROL, global_missing),
	BUILT("DescribeImport", CONTROL, import_describe),
	BUILT("DescribeKinesisStreamingDestination", CONTROL, info_kinesis),
	BUILT("DescribeLimits", CONTROL, info_limits),
	CHECKS("DescribeStream", STREAMS, stream_describe, op_stream_read, op_stream_validate),
	BUILT("DescribeTable", CONTROL, table_describe),
	BUILT("DescribeTableReplicaAutoScaling", CONTROL, global_scaling),
	BUILT("DescribeTimeToLive", CONTROL, ttl_describe),
	LATER("DisableKinesisStreamingDestination"),
	LATER("EnableKinesisStreamingDestination"),
	CHECKS("ExecuteStatement", CONTROL, partiql, op_partiql_read, op_partiql_validate),
	CHECKS("ExecuteTransaction", CONTROL, partiql_tx, op_partiql_read, op_partiql_validate),
	CHECKS("ExportTableToPointInTime", CONTROL, export, op_export_read, op_export_validate),
	BUILT("GetItem", GET, item_get),
	BUILT("GetRecords", STREAMS, stream_records),
	BUILT("GetResourcePolicy", CONTROL, info_policy),
	BUILT("GetShardIterator", STREAMS, stream_iterator),
	CHECKS("ImportTable", CONTROL, import, op_import_read, op_import_validate),
	CHECKS("ListBackups", LIST, backup_list, NULL, op_backup_list_validate),
	LATER("ListBulkOperations"),
	NONE("ListContributorInsights", "ContributorInsightsSummaries"),
	BUILT("ListExports", CONTROL, export_list),
	NONE("ListGlobalTables", "GlobalTables"),
	BUILT("ListImports", CONTROL, import_list),
	BUILT("ListStreams", STREAMS, stream_list),
	BUILT("ListTables", CONTROL, table_list),
	BUILT("ListTagsOfResource", CONTROL, tag_list),
	BUILT("PutItem", PUT, item_put),
	LATER("PutResourcePolicy"),
	BUILT("Query", QUERY, query),
	CHECKS("RestoreTableFromBackup", CONTROL, restore_backup, op_table_spec_read, op_restore_validate),
	CHECKS("RestoreTableToPointInTime", CONTROL, restore_time, op_table_spec_read, op_restore_validate),
	BUILT("Scan", SCAN, query_scan),
	LATER("SearchVectors"),
	LATER("StartBulkPutItems"),
	READS("TagResource", CONTROL, tag, op_table_spec_read),
	READS("TransactGetItems", GETS, tx_get, op_tx_read),
	READS("TransactWriteItems", WRITES, tx_write, op_tx_read),
	READS("UntagResource", CONTROL, tag_remove, op_table_spec_read),
	CHECKS("UpdateContinuousBackups", CONTROL, recovery_update, op_table_spec_read, op_recovery_validate),
	LATER("UpdateContributorInsights"),
	BUILT("UpdateGlobalTable", CONTROL, global_missing),
	BUILT("UpdateGlobalTableSettings", CONTROL, global_missing),
	BUILT("UpdateItem", UPDATE, item_update),
	LATER("UpdateKinesisStreamingDestination"),
	CHECKS("UpdateTable", CONTROL, table_update, op_table_spec_read, op_table_spec_validate),
	BUILT("UpdateTableReplicaAutoScaling", CONTROL, global_scale),
	CHECKS("UpdateTimeToLive", CONTROL, ttl_update, op_table_spec_read, op_ttl_validate),
};

const struct api_op_table api_ops = { rows, ARRAY_LEN(rows) };
