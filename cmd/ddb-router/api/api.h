/*
 * api: one request of a client, from its bytes to its answer.
 *
 * An operation is a row of the table in api_ops.c and a function `run`, which is called when the request is authentic
 * and its members have their JSON types and meet their constraints.  It ends, now or later, in exactly one api_end,
 * api_refuse, api_fail or api_error.  Order in which mistakes are reported: shape, names, expressions, table, item.
 */
#ifndef ROUTER_API_API_H
#define ROUTER_API_API_H

#include "cluster/cluster.h"
#include "data/capacity.h"
#include "expr/expr.h"
#include "expr/expr_eval.h"
#include "json/djson.h"
#include "json/json.h"
#include "proto/msg.h"
#include "route/router.h"

#define API_INFLIGHT_DEFAULT 8192
#define API_ACCOUNT "000000000000"    /* of everybody */
#define API_NAMES_MAX 255             /* AttributesToGet of a request */
#define API_TABLES_MAX 100            /* of a request: as many as items in a batch or a transaction */
#define API_PAGE_BYTES_MAX (1u << 20) /* of a Query or Scan page, as the API counts */

struct api;
struct api_req;
struct legacy;

/* --- members ------------------------------------------------------------------------------------------------------ */

enum api_kind {
	API_KIND_STRING,  /* .s */
	API_KIND_BOOL,    /* .i: 0 or 1 */
	API_KIND_INT,     /* .i */
	API_KIND_TIME,    /* .i: microseconds since 1970 */
	API_KIND_ITEM,    /* .s: a binary item; .i: 0, or its size.  No operation knows two such members */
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
	M(CLIENT_REQUEST_TOKEN, "ClientRequestToken", STRING)                      \
	M(CLIENT_TOKEN, "ClientToken", STRING)                                     \
	M(CONDITION_EXPRESSION, "ConditionExpression", STRING)                     \
	M(CONDITIONAL_OPERATOR, "ConditionalOperator", STRING)                     \
	M(CONSISTENT_READ, "ConsistentRead", BOOL)                                 \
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
	M(ITEM, "Item", ITEM)                                                      \
	M(KEY, "Key", ITEM)                                                        \
	M(KEY_CONDITION_EXPRESSION, "KeyConditionExpression", STRING)              \
	M(KEY_CONDITIONS, "KeyConditions", LEGACY)                                 \
	M(KEY_SCHEMA, "KeySchema", OWN)                                            \
	M(LIMIT, "Limit", INT)                                                     \
	M(LOCAL_OVERRIDE, "LocalSecondaryIndexOverride", OWN)                      \
	M(LOCAL_INDEXES, "LocalSecondaryIndexes", OWN)                             \
	M(MAX_RESULTS, "MaxResults", INT)                                          \
	M(MULTI_REGION, "MultiRegionConsistency", STRING)                          \
	M(NEXT_TOKEN, "NextToken", STRING)                                         \
	M(ON_DEMAND_THROUGHPUT, "OnDemandThroughput", OWN)                         \
	M(LIMITS_OVERRIDE, "OnDemandThroughputOverride", OWN)                      \
	M(PAGE_SIZE, "PageSize", INT)                                              \
	M(PARAMETERS, "Parameters", OWN)                                           \
	M(POINT_IN_TIME, "PointInTimeRecoverySpecification", OWN)                  \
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
	M(TOTAL_SEGMENTS, "TotalSegments", INT)                                    \
	M(TRANSACT_ITEMS, "TransactItems", OWN)                                    \
	M(TRANSACT_STATEMENTS, "TransactStatements", OWN)                          \
	M(UPDATE_EXPRESSION, "UpdateExpression", STRING)                           \
	M(USE_LATEST, "UseLatestRestorableTime", BOOL)                             \
	M(VECTOR_OVERRIDE, "VectorIndexOverride", OWN)                             \
	M(VECTOR_INDEX_UPDATES, "VectorIndexUpdates", OWN)                         \
	M(VECTOR_INDEXES, "VectorIndexes", OWN)                                    \
	M(WARM_THROUGHPUT, "WarmThroughput", OWN)

enum api_member {
	API_NO_MEMBER, /* ends a list */
#define M(id, name, kind) API_##id,
	API_MEMBERS(M)
#undef M
		API_MEMBERS_N,
};
#define API_REQUIRED 0x80 /* in a list: "Member must not be null" */

struct api_value {
	bool given; /* and not null */
	struct bytes s;
	int64_t i;
};

/* The kind of an operation, for code that several operations share. */
enum api_op_kind {
	API_OP_CONTROL, /* tables, their settings and tags, the account */
	API_OP_LIST,    /* something of one table, or of all if there is no TableName */
	API_OP_GET,     /* one item */
	API_OP_PUT,
	API_OP_UPDATE,
	API_OP_DELETE,
	API_OP_QUERY,
	API_OP_SCAN,
	API_OP_GETS, /* several items: a batch or a transaction */
	API_OP_WRITES,
	API_OP_STREAMS, /* of DynamoDB Streams, which has no values in its constraint messages */
};

struct api_op {
	const char *name; /* "PutItem" */
	enum api_op_kind kind;
	void (*run)(struct api_req *q); /* NULL: known to the real service, not to this one */
	const uint8_t *members; /* of its requests, in the order of the constraint messages; ends with API_NO_MEMBER */
	/*
	 * Reads the value of a member of kind OWN: r->token is its first token, and its last afterwards.  Serialisation
	 * errors are returned with e filled in; constraint errors go to api_constraint, others to api_invalid.
	 */
	enum djson_result (*read)(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
	void (*test)(struct api_req *q); /* or NULL: checks the values from read, and reports to api_constraint */
	const char *list;                /* for op_info_none: the name of the empty list in the answer */
};

/* All operations that a router knows, sorted by name. */
struct api_op_table {
	const struct api_op *op;
	size_t n;
};

const struct api_op *api_op_find(const struct api_op_table *t, struct bytes name); /* NULL: no such operation */

/* --- a request ---------------------------------------------------------------------------------------------------- */

enum api_prog { API_PROG_CONDITION, API_PROG_FILTER, API_PROG_PROJECTION, API_PROG_UPDATE, API_PROGS };

struct api_outcome;

/*
 * What has refused a request for lack of throughput.  It decides the error's type, and is named in ThrottlingReasons.
 */
enum api_limit {
	API_LIMIT_PROVISIONED,
	API_LIMIT_MAX,       /* OnDemandThroughput */
	API_LIMIT_ACCOUNT,   /* for every table on demand: --table-read-units, --table-write-units */
	API_LIMIT_PARTITION, /* of one partition: throttle_cap */
};

struct api_throttled {
	enum api_limit limit;
	bool index, write;
	struct buf resource; /* the ARN of the table or index; empty: nothing has refused it */
};

struct api_req {
	struct api *api;
	struct router *r;
	struct http_req *http;
	const struct api_op *op;
	uint64_t start_us, deadline_ms;
	const char *region; /* what ARNs say: the cluster's; with --any-key the one that the request names */
	char named_region[CLUSTER_NAME_MAX + 1];

	struct api_value m[API_MEMBERS_N];
	struct bytes *names; /* AttributesToGet, API_NAMES_MAX of room once used */
	size_t names_n;
	struct expr_subst subst;
	struct legacy *legacy; /* the older parameters; NULL: none is given */
	unsigned constraints;  /* how many failed */
	/* "tableCreationParameters.": the members that are being checked stand there; NULL: at the top */
	const char *within;

	/* From api_table on. */
	struct bytes table_name;
	struct route_table *table; /* held */
	void (*routed)(struct api_req *q);
	struct bytes prog[API_PROGS]; /* compiled expressions; empty: none */
	struct expr_key_condition key_condition;
	struct buf key; /* the item's key, computed by the operation */

	/* An operation's own state: freed with own_free when the request ends. */
	void *own;
	void (*own_free)(void *own);

	uint16_t for_table[API_TABLES_MAX]; /* counters of traffic.h */
	unsigned for_tables;

	/* Of a request inside another one (api_inner): it is not answered, but told to this function. */
	void (*told)(void *arg, const struct api_outcome *o);
	void *told_arg;
	struct api_throttled throttled;
	uint64_t page_bytes; /* that others have read for the page to which this one adds */

	/*
	 * Memory kept from request to request; private to api_*.c, but op->read may use item, value, json and invalid.
	 */
	struct json_read json;
	struct item_build item, value; /* Item, Key or ExclusiveStartKey; one value at a time */
	struct buf values, progs[API_PROGS];
	/* failed constraints; the first other ValidationException, which is reported after them */
	struct buf failed, invalid;
	enum result invalid_as; /* the result for `invalid`, if that outranks other mistakes; else RESULT_OK */
	struct api_req *next;   /* in the pool */
	bool refresh_due;
};

/* --- api_parse.c -------------------------------------------------------------------------------------------------- */

/*
 * Read the body into q->m and the rest.  False after answering: a serialisation error, failed constraints, invalid
 * values.
 */
bool api_parse(struct api_req *q, struct bytes body);
/*
 * One more failed constraint: "Value 'x' at 'limit' failed to satisfy constraint: Member must ...".
 *   where  "tableName"; value  BYTES_NONE with p NULL: null; cut if long; what  "Member must ..."
 */
void api_constraint(struct api_req *q, const char *where, struct bytes value, const char *what);
/* False after answering, if constraints failed or a value was invalid. */
bool api_settled(struct api_req *q);
/* the first one counts */
void api_invalid(struct api_req *q, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
bool api_is(const struct api_req *q, enum api_member m, const char *value); /* m is given and has this value */
bool api_true(const struct api_req *q, enum api_member m, bool otherwise);
const char *api_member_name(enum api_member m);
bool api_op_takes(const struct api_op *op, enum api_member m);
/*
 * Helpers for op->read: a value of the wanted JSON type, or DJSON_SERIALIZATION.  null leaves *out as it is and *given
 * false. type: as djson_mismatch_number wants it.
 */
enum djson_result api_read_string(struct json_read *r, struct bytes *out, bool *given, struct djson_error *e);
enum djson_result api_read_int(struct json_read *r, const char *type, int64_t *out, bool *given, struct djson_error *e);
enum djson_result api_read_bool(struct json_read *r, bool *out, bool *given, struct djson_error *e);
enum djson_result api_read_time(struct json_read *r, int64_t *us, bool *given, struct djson_error *e);
/*
 * For op->read: an object in the request.  Its members are read as if they were the request's own; list: like
 * op->members.
 */
enum djson_result api_read_inner(struct api_req *q, const uint8_t *list, struct json_read *r, struct djson_error *e);
/* For op->test: their constraints, and those that more checks, which may be NULL.  where: "tableCreationParameters." */
void api_test_inner(struct api_req *q, const char *where, const uint8_t *list, void (*more)(struct api_req *q));
/*
 * Check AttributesToGet, n <= API_NAMES_MAX: a name that is empty, too long, or there twice is reported to api_invalid.
 */
void api_names_check(struct api_req *q, const struct bytes *names, size_t n);
/* Substitutions of s; values are encoded into values, to which s points (views: until values or the request ends). */
enum djson_result api_read_names(struct api_req *q, struct json_read *r, struct expr_subst *s, struct djson_error *e);
enum djson_result api_read_values(struct api_req *q, struct json_read *r, struct expr_subst *s, struct buf *values,
                                  struct djson_error *e);

/* --- api_words.c: where the service's messages depend on the operation -------------------------------------------- */

#define API_ONE_ERROR "1 validation error detected: "
#define API_OLD_OR_NONE "ReturnValues can only be ALL_OLD or NONE"

/* The wording for this request, as far as it has been read: one that is nested too deeply has the older. */
enum djson_words api_words(const struct api_req *q);
/*
 * Refuse for a mistake that can be seen without the table.  PutItem, UpdateItem and DeleteItem put API_ONE_ERROR before
 * it.
 */
void api_words_refuse(struct api_req *q, struct bytes text);

enum api_length { API_LENGTH_CHARACTERS, API_LENGTH_UTF16 };

size_t api_words_length(struct bytes name, enum api_length unit); /* name is UTF-8 */
int api_words_shown(struct bytes v, size_t max); /* bytes of v that a message quotes: whole characters */

/* --- api_route.c, api_expr.c -------------------------------------------------------------------------------------- */

/*
 * Compile the request's expressions, find its table (q->m[API_TABLE_NAME], a name or an ARN), and go on with next;
 * q->table is then an active table.  Refuses what is wrong.
 */
void api_table(struct api_req *q, void (*next)(struct api_req *q));
/*
 * Ask memds about this request, if the table came from the cache.  api_table's next calls this once, when it knows the
 * key.
 */
void api_routed(struct api_req *q, struct bytes key);
/* The name inside an ARN (arn:aws:dynamodb:REGION:ACCOUNT:table/NAME), or the name itself. */
struct bytes api_table_name(struct bytes name_or_arn);
/*
 * api_arn.c: is this the ARN of a table in this cluster?  api_arn_table takes plain names as well; api_arn_resource
 * does not.
 *   op      "PutItem"
 *   region  NULL: ARNs of any region and account are taken (--any-key)
 * RESULT_OK, or another result with what to say appended to text.
 */
enum result api_arn_table(struct bytes name_or_arn, const char *op, const char *region, struct buf *text);
enum result api_arn_resource(struct bytes arn, const char *op, const char *region, struct buf *text);
const char *api_arn_region(const struct api_req *q); /* for these two */
/* api_arn_table for this request; false: api_settled will refuse, with that alone. */
bool api_arn_ok(struct api_req *q, struct bytes name_or_arn);

/*
 * api_scalars.c: keys of a table and of its indexes are scalars.  If the program looks into one, as a.b does: false,
 * and the API's text is appended to err.  Conditions of writes may do that, because the service does not refuse them.
 */
bool api_scalars(const struct route_table *t, struct bytes prog, enum expr_kind kind, struct buf *err);
/*
 * Refuse a request that mixes older parameters with expressions, or has names or values without an expression.  False
 * after refusing.
 */
bool api_unmixed(struct api_req *q);
/*
 * Compile the request's expressions into q->prog and q->key_condition; schema may be NULL (see expr.h).  False after
 * refusing.
 */
bool api_compile(struct api_req *q, const struct key_schema *schema);

/*
 * Key of an item (exact = false) or of a Key parameter (exact) into q->key.  False after refusing with the API's words.
 * api_key_message is the same for other places: the text that goes with a key_result, appended.
 */
bool api_key(struct api_req *q, struct bytes item, bool exact);
void api_key_message(struct buf *out, const struct key_schema *s, enum key_result result, size_t part,
                     struct bytes item, bool exact);

/*
 * Find the table again, because the cache was outdated: a call ended with RESULT_STALE_SCHEMA, so nothing was carried
 * out.  Goes on with the function given to api_table.
 */
void api_again(struct api_req *q);

/* --- api_admin.c -------------------------------------------------------------------------------------------------- */

/*
 * Send a verb to autoadmin (messages.def), again and again while no autoadmin is active.  verb is not copied.
 *   done  called once, later; m is empty unless autoadmin answered
 */
void api_admin(struct api_req *q, const char *verb, struct bytes name, struct bytes body, uint32_t limit,
               void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m));
/*
 * The same for ddb-archive (cmd/ddb-archive/agent/agent.h).  If nobody answers for 2 s, the result is UNAVAILABLE, and
 * m has a text; in a cluster without an archive it is NO_BACKUPS, at once.
 */
void api_archive(struct api_req *q, const char *verb, struct bytes name, struct bytes body, uint32_t limit,
                 void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m));

/* True if ddb-archive answered with a valid item.  Otherwise this function fails the request. */
bool api_archive_ok(struct api_req *q, enum result result, const struct msg_admin_done *m);
/* An attribute of an item that autoadmin or ddb-archive has sent; 0 or empty if it is missing or has another type. */
uint64_t api_admin_u64(struct bytes item, const char *name);
struct bytes api_admin_string(struct bytes item, const char *name);

/* --- api_answer.c ------------------------------------------------------------------------------------------------- */

/* Begin the answer, an open object; api_end closes and sends it.  No other request may run between the two. */
struct json_write *api_begin(struct api_req *q);
void api_end(struct api_req *q);
/* 200 with a whole answer that the operation has collected */
void api_answer_json(struct api_req *q, struct bytes body);
void api_answer_nothing(struct api_req *q);                                /* 200 without a body, not even {} */
void api_answer_time(struct json_write *w, const char *name, uint64_t us); /* a member; us since 1970 */

/* Refuse.  fmt NULL: the message that result.def has. */
void api_refuse(struct api_req *q, enum result result, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* A refusal of a node or of autoadmin, with its text, which may be empty. */
void api_fail(struct api_req *q, enum result result, struct bytes text);
/* The same with "Item": an item to be shown (ReturnValuesOnConditionCheckFailure). */
void api_fail_item(struct api_req *q, enum result result, struct bytes item);
/* Begin another error, with status 400 and "Message"; the caller may add members before api_end_error. */
struct json_write *api_begin_error(struct api_req *q, const char *type, struct bytes message);
void api_end_error(struct api_req *q);
/* Errors of the types "com.amazon.coral.service#", such as "SerializationException". */
void api_error(struct api_req *q, int status, const char *type, const char *message);

/* --- requests inside others --------------------------------------------------------------------------------------- */

/* What such a request has come to.  All views are valid until told returns. */
struct api_outcome {
	enum result result;
	struct bytes text;                     /* of a refusal; empty: the message that result.def has */
	const struct api_throttled *throttled; /* what has refused it, or NULL */
	struct bytes items, more; /* one after the other: each item with its length; also one that failed a condition */
	uint32_t looked_at;       /* items, before the filter */
	uint64_t read_bytes;      /* of them, as they count for API_PAGE_BYTES_MAX */
	struct bytes last_key;    /* of the last item that was looked at, as an item; empty: there is none */
	bool unfinished;          /* the page ends here, and the range does not */
	const struct api_units *units; /* NULL with a refusal */
};

/*
 * A request to `op` that is carried out for outer, which waits for it.  The caller fills in m, prog and key_condition,
 * sets table (held by it) and refresh_due, and calls op->run.  Then told is called once, now or later.
 * RESULT_STALE_SCHEMA: the table has changed, and nothing was carried out.
 *   op  GetItem, PutItem, UpdateItem, DeleteItem, Query, Scan
 */
struct api_req *api_inner(struct api_req *outer, const char *op, void (*told)(void *arg, const struct api_outcome *o),
                          void *arg);
/* For these operations: the end of a request that has told set. */
void api_told(struct api_req *q, const struct api_outcome *o);

/* --- api_capacity.c ----------------------------------------------------------------------------------------------- */

/* What was consumed of a table and of its indexes, in halves: 1 = 0.5. */
struct api_units {
	uint64_t table;
	uint64_t *index; /* owned; one number for each index of the table's set; NULL: no index was used */
};

void api_units_fini(struct api_units *u);
/* An index that is not in s is ignored: the router's cache does not have it yet. */
void api_units_index(struct api_units *u, const struct index_set *s, uint32_t id, uint64_t half_units);
/* What writing cost in the indexes, in transactions as outside of them; list is of index_units. */
void api_units_written(struct api_units *u, const struct index_set *s, struct bytes list);

bool api_wants_capacity(const struct api_req *q);
/* ConsumedCapacity, if the request wants it. */
void api_consumed(struct json_write *w, const struct api_req *q, struct bytes table, const struct index_set *s,
                  const struct api_units *u);
/*
 * Only the object, without its name.  kind: NULL, or for transactions "ReadCapacityUnits" or "WriteCapacityUnits",
 * beside CapacityUnits.
 */
void api_consumed_value(struct json_write *w, const struct api_req *q, struct bytes table, const struct index_set *s,
                        const struct api_units *u, const char *kind);

/* Is ReturnItemCollectionMetrics SIZE, and has t item collections?  Only tables with local indexes have them. */
bool api_wants_collection(const struct api_req *q, const struct route_table *t);
/*
 * Write the object with the partition key of an item's collection and an estimate of its size.
 *   item   or a Key
 *   bytes  size of the partition with the collection; the collection has at most so many
 */
void api_collection(struct json_write *w, const struct route_table *t, struct bytes item, uint64_t bytes);

/* --- api.c -------------------------------------------------------------------------------------------------------- */

struct api_options {
	const struct api_op_table *ops;                     /* not copied */
	void (*ready)(struct http_req *http, bool leaving); /* answers GET /ready; NULL: there is no such route */
	const char *credentials;                            /* path */
	unsigned inflight_max;                              /* 0: API_INFLIGHT_DEFAULT */
};

struct api *api_new(struct router *r, const struct api_options *o); /* NULL after saying why */
void api_free(struct api *a);
void api_handle(struct http_req *req, void *arg); /* http's handler; arg is the api */
void api_reload(struct api *a);                   /* the credentials, if they changed */
/*
 * From now on GET / answers 503, so that load balancers send requests elsewhere.  Those that come are carried out all
 * the same.
 */
void api_leaves(struct api *a);
void api_metrics(struct api *a, struct buf *out);
/* The request is for this table, too: it counts in the table's metrics.  Saying so twice does no harm. */
void api_for(struct api_req *q, const struct route_table *t);
/* A buffer for building a part of a message.  All requests share it, so its content is gone when the caller returns. */
struct buf *api_scratch(struct api_req *q);

/* --- the operations: op/op_*.c ------------------------------------------------------------------------------------ */

#define API_OP(op)                                \
	extern const uint8_t op_##op##_members[]; \
	void op_##op(struct api_req *q);
API_OP(table_create)
API_OP(table_describe)
API_OP(table_list)
API_OP(table_delete)
API_OP(table_update)
API_OP(tag)
API_OP(tag_remove)
API_OP(tag_list)
API_OP(info_endpoints)
API_OP(info_limits) API_OP(info_none) API_OP(info_insights) API_OP(info_kinesis) API_OP(info_policy) API_OP(
	ttl_describe) API_OP(ttl_update) API_OP(recovery_describe) API_OP(recovery_update) API_OP(backup_create)
	API_OP(backup_describe) API_OP(backup_list) API_OP(backup_delete) API_OP(restore_backup) API_OP(restore_time)
		API_OP(export) API_OP(export_describe) API_OP(export_list) API_OP(import) API_OP(import_describe)
			API_OP(import_list) API_OP(item_put) API_OP(item_get) API_OP(item_update) API_OP(
				item_delete) API_OP(query) API_OP(query_scan) API_OP(batch_get) API_OP(batch_write)
				API_OP(tx_get) API_OP(tx_write) API_OP(partiql) API_OP(partiql_batch) API_OP(partiql_tx)
					API_OP(stream_list) API_OP(stream_describe) API_OP(stream_iterator)
						API_OP(stream_records) void op_table_spec_test(struct api_req *q);
void op_ttl_test(struct api_req *q);
void op_recovery_test(struct api_req *q);
void op_backup_list_test(struct api_req *q);
void op_restore_test(struct api_req *q);
void op_export_test(struct api_req *q);
void op_import_test(struct api_req *q);
void op_stream_test(struct api_req *q);
enum djson_result op_table_spec_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
enum djson_result op_export_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
enum djson_result op_import_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
enum djson_result op_batch_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
enum djson_result op_partiql_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
enum djson_result op_stream_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
void op_partiql_test(struct api_req *q);
enum djson_result op_tx_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);

#endif
