/*
 * Any body for any operation: exactly one answer, of a known kind, and no memory misused.  The first byte chooses the operation.
 * Each body is sent by root, by a user whose policy asks for every condition key, and by a user without rights, who must reach nothing.
 */
#include "cmd/ddb-router/api/api.h"
#include "t/unit/ddb-router/auth/sts/sts_fixture.h"

#define SCALING "AnyScaleFrontendService."

static const char *const ops[] = {
	"PutItem", "GetItem", "UpdateItem", "DeleteItem", "Query", "Scan", "BatchGetItem", "BatchWriteItem", "CreateTable", "DescribeTable",
	"ListTables", "DeleteTable", "DescribeLimits", "ListTagsOfResource", "TransactWriteItems", "TransactGetItems",
	"UpdateTable", "TagResource", "UntagResource", "UpdateTimeToLive", "DescribeTimeToLive", "UpdateContinuousBackups",
	"CreateBackup", "ListBackups", "RestoreTableFromBackup", "RestoreTableToPointInTime", "ExportTableToPointInTime", "ListExports",
	"UpdateContributorInsights", "ListContributorInsights", "DescribeContributorInsights",
	"ImportTable", "DescribeGlobalTable", "DescribeTableReplicaAutoScaling", "PutResourcePolicy", "GetResourcePolicy", "DeleteResourcePolicy",
	"ExecuteStatement", "BatchExecuteStatement", "ExecuteTransaction", "DescribeBackup", "DescribeStream", "GetRecords",
	"StartBulkPutItems", "DescribeBulkOperation", "CancelBulkOperation", "ListBulkOperations",
	"SearchVectors", "UpdateTableReplicaAutoScaling", SCALING "RegisterScalableTarget", SCALING "PutScalingPolicy", SCALING "UntagResource",
	SCALING "DescribeScalingPolicies", SCALING "DescribeScalingActivities",
};

#define NEVER(key) "{\"Effect\":\"Allow\",\"Action\":\"*\",\"Resource\":\"*\",\"Condition\":{\"ForAnyValue:StringEquals\":{\"" key "\":\"never\"}}},"
#define CURIOUS POLICY(NEVER("dynamodb:LeadingKeys") NEVER("dynamodb:SecondPartitionKeyValues") NEVER("dynamodb:Attributes") \
	NEVER("dynamodb:Select") NEVER("dynamodb:FullTableScan") NEVER("aws:ResourceTag/a") NEVER("aws:RequestTag/a") NEVER("aws:TagKeys") \
	NEVER("aws:RequestedRegion") NEVER("aws:CurrentTime") MAY("Allow", "*", "*"))

/*
 * Beside keys and indexes: attributes of a table, and of a backup, an export and an import, all in one.  DeleteTable would wait for a backup of
 * an ACTIVE table.
 */
#define REST "{\"TableName\":{\"S\":\"tab\"},\"TableId\":{\"S\":\"0-1\"},\"TableStatus\":{\"S\":\"UPDATING\"},\"Version\":{\"N\":\"1\"}," \
	"\"Id\":{\"N\":\"7\"},\"Schema\":{\"N\":\"1\"},\"BillingMode\":{\"S\":\"PAY_PER_REQUEST\"}," \
	"\"Recovery\":{\"M\":{\"Enabled\":{\"BOOL\":true},\"Days\":{\"N\":\"35\"},\"Since\":{\"N\":\"1\"}}}," \
	"\"Replicas\":{\"L\":[{\"M\":{\"RegionName\":{\"S\":\"b\"},\"ReplicaStatus\":{\"S\":\"ACTIVE\"}}}]}," \
	"\"Latest\":{\"N\":\"9000000000000000\"},\"BackupArn\":{\"S\":\"arn:aws:dynamodb:us-east-1:000000000000:table/tab/backup/1\"}}"

#define ELEMENT(name, type) INDEX_MAP("\"AttributeName\":{\"S\":\"" name "\"},\"SearchSchemaElementType\":{\"S\":\"" type "\"}")
#define VECTOR_INDEX "{\"AttributeDefinitions\":{\"L\":[" INDEX_TYPE("pk", "S") "," INDEX_TYPE("h", "S") "," INDEX_TYPE("f", "N") "]}," \
	"\"VectorIndexes\":{\"L\":[" INDEX_MAP(INDEX_MEMBERS("near", "1", "", "KEYS_ONLY") ",\"IndexStatus\":{\"S\":\"ACTIVE\"}," \
	"\"Table\":{\"S\":\"#7.1\"},\"VectorAttribute\":" INDEX_MAP("\"AttributeName\":{\"S\":\"v\"}") ",\"Dimensions\":{\"N\":\"2\"}," \
	"\"DistanceFunction\":{\"S\":\"COSINE\"},\"SearchSchema\":{\"L\":[" ELEMENT("h", "HASH") "," ELEMENT("f", "INLINE_FILTER") "]}") "]}}"

/* The table has a vector index only for searches. */
static void set_indexes(struct fixture *f, const char *op)
{
	bool search = strcmp(op, "SearchVectors") == 0;

	if (search != (cluster.indexes != NULL))
		route_forget(&f->r, BYTES_LIT("tab"));
	cluster.indexes = search ? VECTOR_INDEX : NULL;
	cluster.hidden = search ? cluster.schema : (struct key_schema){ .n = 0 };
}

/* Answer what is asked of autoadmin or ddb-archive; now and then all_answer refuses it instead. */
static void admin_answers(const struct bytes *item)
{
	struct sent *s = sent_find(MSG_admin);
	struct buf out = { 0 }, body = { 0 };
	struct msg_admin m;

	if (s == NULL || !msg_get_admin(buf_view(&s->body), &m, MSG_VERSION))
		return;
	if (memmem(m.verb.p, m.verb.n, "list", 4) != NULL)
		buf_lenbytes(&body, bytes_is(m.verb, "list") ? BYTES_LIT("tab") : *item);
	else if (bytes_is(m.verb, "global"))
		msg_put_global_state(&body, &(struct msg_global_state){ .definition = *item }, MSG_VERSION);
	else
		buf_bytes(&body, *item);
	msg_put_admin_done(&out, &(struct msg_admin_done){ .result = RESULT_OK, .more = 1, .body = buf_view(&body) }, MSG_VERSION);
	buf_fini(&body);
	sent_end(s, NET_ANSWERED, MSG_admin_done, &out);
}

static void put_all(struct item_build *b, const char *text)
{
	struct bytes item = index_item(text), name;
	struct item_iter it = item_iter(item);
	struct value v;

	while (item_next_pair(&it, &name, &v))
		item_build_name(b, name), item_build_raw(b, v.raw);
	free((void *)item.p);
}

static struct bytes make_item(void)
{
	struct bytes table, item;
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	put_all(&b, INDEX_TWO);
	put_all(&b, REST);
	item_build_close(&b);
	table = bytes_copy(item_build_view(&b));
	item_build_reset(&b);
	item_build_item(&b);
	put_all(&b, INDEX_TWO);
	put_all(&b, REST);
	item_build_name(&b, BYTES_LIT("Definition")), item_build_b(&b, table);
	item_build_close(&b);
	item = bytes_copy(item_build_view(&b));
	item_build_fini(&b);
	free((void *)table.p);
	return item;
}

/* A request without rights may look tables and scalable targets up, and nothing else. */
static void check_only_lookups(void)
{
	struct msg_admin m;

	for (const struct sent *s = cluster.sent; s < cluster.sent + cluster.n; s++)
		if (s->type != MSG_lookup && !(s->type == MSG_admin && msg_get_admin(buf_view(&s->body), &m, MSG_VERSION) &&
		                               (bytes_is(m.verb, "describe") || bytes_is(m.verb, "stream") ||
		                                bytes_is(m.verb, "scaling-list"))))
			abort();
}

static void send_as(struct fixture *f, const struct client *who, const char *op, struct bytes body, struct bytes item)
{
	bool root = strcmp(who->id, ROOT->id) == 0, nobody = strcmp(who->id, "nobody") == 0;
	struct http_req req;
	char target[128];

	snprintf(target, sizeof target, "%s%s", strchr(op, '.') != NULL ? "" : "DynamoDB_20120810.", op);
	set_indexes(f, op);
	client_asks(f, who, &req, target, body);
	for (unsigned turns = 0; req.answers == 0 && turns < 1000; turns++) {
		while (nobody && memds_answers())
			continue;
		if (nobody)
			check_only_lookups();
		if (!root || body.n % 8 != 7)
			admin_answers(&item);
		else
			all_answer();
		if (sent_find(MSG_admin) == NULL && !nobody)
			all_answer();
		uv_run(&f->loop, UV_RUN_NOWAIT);
	}
	if (nobody)
		check_only_lookups();
	all_answer();
	uv_run(&f->loop, UV_RUN_NOWAIT);
	if (req.answers != 1 || (req.status != 200 && req.status != 400 && req.status != 413))
		abort();
	if (!bytes_utf8(buf_view(&req.body)) || (nobody && req.status == 200 && strcmp(op, "BatchExecuteStatement") != 0))
		abort();
	done(&req);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static struct fixture f;
	static struct bytes item;
	static char region[] = "eu-west-1";
	static struct cluster_peer peer = { .region = region };
	const struct client *const callers[] = { ROOT, USER("curious"), USER("nobody") };

	if (f.r.loop == NULL) {
		sts_setup(&f);
		user_put(&f, "curious", CURIOUS);
		user_put(&f, "nobody", NULL);
		item = make_item();
		cluster.file.peers = &peer;
		cluster.file.peers_n = 1;
	}
	for (size_t i = 0; n > 0 && i < ARRAY_LEN(callers); i++)
		send_as(&f, callers[i], ops[data[0] % ARRAY_LEN(ops)], (struct bytes){ data + 1, n - 1 }, item);
	return 0;
}
