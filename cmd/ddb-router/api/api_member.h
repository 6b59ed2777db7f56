/* api_member: the members of all requests, each with its name and JSON type. */
#ifndef ROUTER_API_API_MEMBER_H
#define ROUTER_API_API_MEMBER_H

#include "base/bytes.h"

enum api_kind {
	API_KIND_STRING,  /* .s */
	API_KIND_BOOL,    /* .i: 0 or 1 */
	API_KIND_INT,     /* .i */
	API_KIND_TIME,    /* .i: microseconds since 1970 */
	API_KIND_ITEM,    /* .s: a binary item; .i: 0, or its size.  An operation has at most one such member */
	API_KIND_NAMES,   /* into q->subst */
	API_KIND_VALUES,  /* into q->subst */
	API_KIND_STRINGS, /* q->names: AttributesToGet */
	API_KIND_OWN,     /* op->read reads it */
	API_KIND_LEGACY,  /* into q->legacy */
};

/* M(id, name, kind); sorted by name */
#define API_MEMBERS(M)                                                             \
	M(ATTRIBUTE_DEFINITIONS, "AttributeDefinitions", OWN)                      \
	M(ATTRIBUTE_UPDATES, "AttributeUpdates", LEGACY)                           \
	M(ATTRIBUTES_TO_GET, "AttributesToGet", STRINGS)                           \
	M(BACKUP_ARN, "BackupArn", STRING)                                         \
	M(BACKUP_NAME, "BackupName", STRING)                                       \
	M(BACKUP_TYPE, "BackupType", STRING)                                       \
	M(BILLING_MODE, "BillingMode", STRING)                                     \
	M(BILLING_OVERRIDE, "BillingModeOverride", STRING)                         \
	M(BULK_ARN, "BulkOperationArn", STRING)                                    \
	M(CLIENT_REQUEST_TOKEN, "ClientRequestToken", STRING)                      \
	M(CLIENT_TOKEN, "ClientToken", STRING)                                     \
	M(CONDITION_EXPRESSION, "ConditionExpression", STRING)                     \
	M(CONDITIONAL_OPERATOR, "ConditionalOperator", STRING)                     \
	M(CONFIRM_LOCKOUT, "ConfirmRemoveSelfResourceAccess", BOOL)                \
	M(CONSISTENT_READ, "ConsistentRead", BOOL)                                 \
	M(INSIGHTS_ACTION, "ContributorInsightsAction", STRING)                    \
	M(INSIGHTS_MODE, "ContributorInsightsMode", STRING)                        \
	M(CSV, "Csv", OWN)                                                         \
	M(DELETION_PROTECTION, "DeletionProtectionEnabled", BOOL)                  \
	M(DELIMITER, "Delimiter", STRING)                                          \
	M(DISASSOCIATION_PROTECTION, "DisassociationProtectionEnabled", BOOL)      \
	M(EXCLUSIVE_START_BACKUP, "ExclusiveStartBackupArn", STRING)               \
	M(EXCLUSIVE_START_KEY, "ExclusiveStartKey", ITEM)                          \
	M(EXCLUSIVE_START_SHARD, "ExclusiveStartShardId", STRING)                  \
	M(EXCLUSIVE_START_STREAM, "ExclusiveStartStreamArn", STRING)               \
	M(EXCLUSIVE_START_TABLE_NAME, "ExclusiveStartTableName", STRING)           \
	M(EXPECTED, "Expected", LEGACY)                                            \
	M(EXPECTED_REVISION, "ExpectedRevisionId", STRING)                         \
	M(EXPORT_ARN, "ExportArn", STRING)                                         \
	M(EXPORT_FORMAT, "ExportFormat", STRING)                                   \
	M(EXPORT_FROM, "ExportFromTime", TIME)                                     \
	M(EXPORT_TIME, "ExportTime", TIME)                                         \
	M(EXPORT_TO, "ExportToTime", TIME)                                         \
	M(EXPORT_TYPE, "ExportType", STRING)                                       \
	M(EXPORT_VIEW, "ExportViewType", STRING)                                   \
	M(EXPRESSION_NAMES, "ExpressionAttributeNames", NAMES)                     \
	M(EXPRESSION_VALUES, "ExpressionAttributeValues", VALUES)                  \
	M(FILTER_EXPRESSION, "FilterExpression", STRING)                           \
	M(EXPORT_FILTER, "FilterSpecification", OWN)                               \
	M(GLOBAL_OVERRIDE, "GlobalSecondaryIndexOverride", OWN)                    \
	M(GLOBAL_INDEX_UPDATES, "GlobalSecondaryIndexUpdates", OWN)                \
	M(GLOBAL_INDEXES, "GlobalSecondaryIndexes", OWN)                           \
	M(GLOBAL_TABLE_NAME, "GlobalTableName", STRING)                            \
	M(GLOBAL_TABLE_SETTINGS, "GlobalTableSettingsReplicationMode", STRING)     \
	M(GLOBAL_TABLE_SOURCE, "GlobalTableSourceArn", STRING)                     \
	M(GLOBAL_TABLE_WITNESSES, "GlobalTableWitnessUpdates", OWN)                \
	M(HEADERS, "HeaderList", OWN)                                              \
	M(IMPORT_ARN, "ImportArn", STRING)                                         \
	M(EXPORT_CHANGES, "IncrementalExportSpecification", OWN)                   \
	M(INDEX_NAME, "IndexName", STRING)                                         \
	M(INPUT_COMPRESSION, "InputCompressionType", STRING)                       \
	M(INPUT_FORMAT, "InputFormat", STRING)                                     \
	M(INPUT_OPTIONS, "InputFormatOptions", OWN)                                \
	M(BULK_INPUT, "InputS3Configuration", OWN)                                 \
	M(ITEM, "Item", ITEM)                                                      \
	M(KEY, "Key", ITEM)                                                        \
	M(KEY_CONDITION_EXPRESSION, "KeyConditionExpression", STRING)              \
	M(KEY_CONDITIONS, "KeyConditions", LEGACY)                                 \
	M(KEY_SCHEMA, "KeySchema", OWN)                                            \
	M(LIMIT, "Limit", INT)                                                     \
	M(LOCAL_OVERRIDE, "LocalSecondaryIndexOverride", OWN)                      \
	M(LOCAL_INDEXES, "LocalSecondaryIndexes", OWN)                             \
	M(MAX_RESULTS, "MaxResults", INT)                                          \
	M(BULK_UNITS, "MaxWriteRequestUnits", INT)                                 \
	M(MULTI_REGION, "MultiRegionConsistency", STRING)                          \
	M(NEXT_TOKEN, "NextToken", STRING)                                         \
	M(ON_DEMAND_THROUGHPUT, "OnDemandThroughput", OWN)                         \
	M(LIMITS_OVERRIDE, "OnDemandThroughputOverride", OWN)                      \
	M(BULK_OUTPUT, "OutputS3Configuration", OWN)                               \
	M(OUTPUT_TYPE, "OutputType", OWN)                                          \
	M(PAGE_SIZE, "PageSize", INT)                                              \
	M(PARAMETERS, "Parameters", OWN)                                           \
	M(PERFORMANCE_TIER, "PerformanceTier", STRING)                             \
	M(POINT_IN_TIME, "PointInTimeRecoverySpecification", OWN)                  \
	M(POLICY, "Policy", STRING)                                                \
	M(PROJECTION_EXPRESSION, "ProjectionExpression", STRING)                   \
	M(PROVISIONED_THROUGHPUT, "ProvisionedThroughput", OWN)                    \
	M(UNITS_OVERRIDE, "ProvisionedThroughputOverride", OWN)                    \
	M(QUERY_FILTER, "QueryFilter", LEGACY)                                     \
	M(REPLICA_UPDATES, "ReplicaUpdates", OWN)                                  \
	M(REQUEST_ITEMS, "RequestItems", OWN)                                      \
	M(RESOURCE_ARN, "ResourceArn", STRING)                                     \
	M(RESOURCE_POLICY, "ResourcePolicy", STRING)                               \
	M(RESTORE_TIME, "RestoreDateTime", TIME)                                   \
	M(RETURN_CONSUMED_CAPACITY, "ReturnConsumedCapacity", STRING)              \
	M(RETURN_COLLECTION_METRICS, "ReturnItemCollectionMetrics", STRING)        \
	M(RETURN_VALUES, "ReturnValues", STRING)                                   \
	M(RETURN_VALUES_ON_FAILURE, "ReturnValuesOnConditionCheckFailure", STRING) \
	M(S3_BUCKET, "S3Bucket", STRING)                                           \
	M(S3_OWNER, "S3BucketOwner", STRING)                                       \
	M(S3_SOURCE, "S3BucketSource", OWN)                                        \
	M(S3_KEY_PREFIX, "S3KeyPrefix", STRING)                                    \
	M(S3_PREFIX, "S3Prefix", STRING)                                           \
	M(S3_ALGORITHM, "S3SseAlgorithm", STRING)                                  \
	M(S3_KEY, "S3SseKmsKeyId", STRING)                                         \
	M(SSE, "SSESpecification", OWN)                                            \
	M(SSE_OVERRIDE, "SSESpecificationOverride", OWN)                           \
	M(SCAN_FILTER, "ScanFilter", LEGACY)                                       \
	M(SCAN_INDEX_FORWARD, "ScanIndexForward", BOOL)                            \
	M(SEARCH_CONDITION, "SearchConditionExpression", STRING)                   \
	M(SEARCH_VECTOR, "SearchVector", OWN)                                      \
	M(SEGMENT, "Segment", INT)                                                 \
	M(SELECT, "Select", STRING)                                                \
	M(SEQUENCE_NUMBER, "SequenceNumber", STRING)                               \
	M(SHARD_FILTER, "ShardFilter", OWN)                                        \
	M(SHARD_ID, "ShardId", STRING)                                             \
	M(SHARD_ITERATOR, "ShardIterator", STRING)                                 \
	M(SHARD_ITERATOR_TYPE, "ShardIteratorType", STRING)                        \
	M(SOURCE_ARN, "SourceTableArn", STRING)                                    \
	M(SOURCE_NAME, "SourceTableName", STRING)                                  \
	M(STATEMENT, "Statement", STRING)                                          \
	M(STATEMENTS, "Statements", OWN)                                           \
	M(STREAM_ARN, "StreamArn", STRING)                                         \
	M(STREAM, "StreamSpecification", OWN)                                      \
	M(TABLE_ARN, "TableArn", STRING)                                           \
	M(TABLE_CLASS, "TableClass", STRING)                                       \
	M(CREATION, "TableCreationParameters", OWN)                                \
	M(TABLE_NAME, "TableName", STRING)                                         \
	M(TAG_KEYS, "TagKeys", OWN)                                                \
	M(TAGS, "Tags", OWN)                                                       \
	M(TARGET_TABLE, "TargetTableName", STRING)                                 \
	M(TIME_LOWER, "TimeRangeLowerBound", TIME)                                 \
	M(TIME_UPPER, "TimeRangeUpperBound", TIME)                                 \
	M(TIME_TO_LIVE, "TimeToLiveSpecification", OWN)                            \
	M(TIMESTAMP, "Timestamp", TIME)                                            \
	M(TOP_K, "TopK", INT)                                                      \
	M(TOTAL_SEGMENTS, "TotalSegments", INT)                                    \
	M(TRANSACT_ITEMS, "TransactItems", OWN)                                    \
	M(TRANSACT_STATEMENTS, "TransactStatements", OWN)                          \
	M(UPDATE_EXPRESSION, "UpdateExpression", STRING)                           \
	M(USE_LATEST, "UseLatestRestorableTime", BOOL)                             \
	M(VECTOR_OVERRIDE, "VectorIndexOverride", OWN)                             \
	M(VECTOR_INDEX_UPDATES, "VectorIndexUpdates", OWN)                         \
	M(VECTOR_INDEXES, "VectorIndexes", OWN)                                    \
	M(WARM_THROUGHPUT, "WarmThroughput", OWN)

/* clang-format off */
enum api_member {
	API_NO_MEMBER, /* ends a list */
#define M(id, name, kind) API_##id,
	API_MEMBERS(M)
#undef M
	API_MEMBERS_N,
};
/* clang-format on */
#define API_REQUIRED 0x8000 /* flag in a list of members: "Member must not be null" */

struct api_value {
	bool given; /* present and not null */
	struct bytes s;
	int64_t i;
};

struct api_member_info {
	const char *name;
	size_t n; /* length of name */
	enum api_kind kind;
};

extern const struct api_member_info api_members[API_MEMBERS_N];

const char *api_member_name(enum api_member m);
enum api_member api_member_find(struct bytes name); /* API_NO_MEMBER: no such member */
/* Is m in a list of members, which ends with API_NO_MEMBER? */
bool api_member_in(const uint16_t *list, enum api_member m);

#endif
