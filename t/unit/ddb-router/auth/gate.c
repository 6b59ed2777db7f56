/* gate: what is judged is what is executed, also while tables change.  t/sdk/access tests the actions, resources and keys. */
#include "cmd/ddb-router/auth/gate.h"

#include "check.h"
#include "t/lib/table_build.h"
#include "t/unit/ddb-router/auth/sts/sts_fixture.h"

#define TAB "arn:aws:dynamodb:us-east-1:000000000000:table/tab"
#define IF(effect, condition) "{\"Effect\":\"" effect "\",\"Action\":\"*\",\"Resource\":\"*\",\"Condition\":" condition "}"
#define ONLY_MINE POLICY(IF("Allow", "{\"ForAllValues:StringEquals\":{\"dynamodb:LeadingKeys\":\"mine\"}}"))
#define ITEM "{\"pk\":{\"S\":\"mine\"},\"other\":{\"S\":\"yours\"}}"
#define PUT "{\"TableName\":\"tab\",\"Item\":" ITEM "}"
#define GET "{\"TableName\":\"tab\",\"Key\":{\"pk\":{\"S\":\"mine\"}}}"
#define INSERT "{\"Statement\":\"INSERT INTO tab VALUE {'pk': 'mine', 'other': 'yours'}\"}"
#define NOT_ALLOWED "because no identity-based policy allows"

static struct fixture f;
static struct http_req req;

static void ann_asks(const char *op, const char *body)
{
	char target[128];

	snprintf(target, sizeof target, "DynamoDB_20120810.%s", op);
	client_asks(&f, USER("ann"), &req, target, bytes_str(body));
}

#define ends(status, text) ends_at(__LINE__, status, text)

static void ends_at(int line, int status, const char *text)
{
	if (req.answers != 1 || req.status != status || strstr(body_of(&req), text) == NULL) {
		printf("# line %d: %u answers, status %d\n", line, req.answers, req.status);
		CHECK_STR(body_of(&req), text);
	}
	done(&req);
}

/* The table is in the cache. */
static void start(const char *policy)
{
	sts_setup(&f);
	user_put(&f, "ann", policy);
	ask(&f, &req, "GetItem", GET);
	all_answer();
	ends(200, "");
}

static void only_memds_answers(void)
{
	while (memds_answers())
		continue;
}

/* Another table gets the name.  Its partition key is "other". */
static void replace_table(void)
{
	cluster.table_id++;
	cluster.table_version++;
	cluster.schema.part[0].name = BYTES_LIT("other");
}

/* autoadmin describes "tab" with this id and this tag. */
static void described(uint64_t id, const char *team)
{
	char tags[128];
	struct sent *s = sent_find(MSG_admin);
	struct table t = { .id = id, .version = 1, .schema = 1, .name = BYTES_LIT("tab"), .status = TABLE_ACTIVE, .key = cluster.schema };
	struct buf out = { 0 };
	struct item_build b;

	snprintf(tags, sizeof tags, "{\"Tags\":{\"L\":[{\"M\":{\"Key\":{\"S\":\"team\"},\"Value\":{\"S\":\"%s\"}}}]}}", team);
	t.definition = index_item(tags);
	item_build_init(&b);
	table_build(&b, &t);
	msg_put_admin_done(&out, &(struct msg_admin_done){ .result = RESULT_OK, .body = item_build_view(&b) }, MSG_VERSION);
	item_build_fini(&b);
	free((void *)t.definition.p);
	assert(s != NULL);
	sent_end(s, NET_ANSWERED, MSG_admin_done, &out);
}

TEST(every_operation_has_needs)
{
	for (const struct api_op *op = api_ops.op; op < api_ops.op + api_ops.n; op++)
		if (op->actions == NULL && op->kind != API_OP_TESTING)
			CHECK_STR(op->name, "an operation with needs");
}

TEST(an_operation_without_needs_is_refused_to_all_but_root)
{
	struct api_op *ops = mem_copy(api_ops.op, api_ops.n * sizeof *ops);

	start(POLICY(MAY("Allow", "*", "*")));
	ops[api_op_find(&api_ops, BYTES_LIT("DescribeLimits")) - api_ops.op].actions = NULL;
	f.r.api->ops.op = ops;
	ann_asks("DescribeLimits", "{}");
	ends(400, "#AccessDeniedException");
	ask(&f, &req, "DescribeLimits", "{}");
	ends(200, "AccountMaxReadCapacityUnits");
	teardown(&f);
	free(ops);
}

TEST(a_cached_table_is_judged_without_waiting_for_memds)
{
	start(ONLY_MINE);
	ann_asks("GetItem", GET);
	node_answers(RESULT_OK, "", false);
	ends(200, "");
	CHECK_INT(cluster.n, 1);
	CHECK(memds_answers());
	teardown(&f);
}

TEST(a_refusal_is_counted_and_reaches_only_memds)
{
	start(NULL);
	ann_asks("PutItem", PUT);
	ends(400, "User: " IAM "user/ann is not authorized to perform: dynamodb:PutItem on resource: " TAB " " NOT_ALLOWED);
	CHECK_INT(f.r.api->denied.v, 1);
	CHECK_INT(cluster.n, 1);
	CHECK(memds_answers());
	teardown(&f);
}

TEST(the_mode_log_counts_and_goes_on)
{
	start(NULL);
	record_put(&f, (struct access_record){ .kind = ACCESS_SETTING, .name = BYTES_LIT(ACCESS_MODE), .value = BYTES_LIT(ACCESS_MODE_LOG) });
	ann_asks("PutItem", PUT);
	all_answer();
	ends(200, "");
	CHECK_INT(f.r.api->denied.v, 0);
	CHECK_INT(f.r.api->denied_logged.v, 1);
	teardown(&f);
}

TEST(a_table_that_is_replaced_under_a_request_is_judged_again)
{
	static const struct {
		const char *op, *body;
		int status;
	} requests[] = { { "PutItem", PUT, 400 }, { "ExecuteStatement", INSERT, 400 }, { "BatchExecuteStatement", "{\"Statements\":[" INSERT "]}", 200 } };

	for (size_t i = 0; i < ARRAY_LEN(requests); i++) {
		start(ONLY_MINE);
		ann_asks(requests[i].op, requests[i].body);
		CHECK(sent_find(MSG_write) != NULL);
		replace_table();
		node_answers(RESULT_STALE_SCHEMA, "", false);
		only_memds_answers();
		CHECK_INT(cluster.n, 0);
		ends(requests[i].status, NOT_ALLOWED);
		teardown(&f);
	}
}

/* The gate judges by a table that is still being created, so the operation fetches it again. */
TEST(so_is_one_that_the_operation_finds_after_the_gate)
{
	static const char *const requests[][2] = {
		{ "PutItem", PUT },
		{ "BatchWriteItem", "{\"RequestItems\":{\"tab\":[{\"PutRequest\":{\"Item\":" ITEM "}}]}}" },
		{ "TransactWriteItems", "{\"TransactItems\":[{\"Put\":" PUT "}]}" },
		{ "ExecuteTransaction", "{\"TransactStatements\":[" INSERT "]}" },
	};

	for (size_t i = 0; i < ARRAY_LEN(requests); i++) {
		sts_setup(&f);
		user_put(&f, "ann", ONLY_MINE);
		cluster.table_status = TABLE_CREATING;
		ann_asks(requests[i][0], requests[i][1]);
		CHECK(memds_answers());
		CHECK_INT(req.answers, 0);
		replace_table();
		cluster.table_status = TABLE_ACTIVE;
		only_memds_answers();
		CHECK_INT(cluster.n, 0);
		ends(400, NOT_ALLOWED);
		teardown(&f);
	}
}

TEST(so_is_one_that_autoadmin_describes_with_another_id)
{
	start(POLICY(IF("Allow", "{\"StringEquals\":{\"aws:ResourceTag/team\":\"red\"}}")));
	ann_asks("ListTagsOfResource", "{\"ResourceArn\":\"" TAB "\"}");
	described(7, "red");
	described(7, "red");
	ends(200, "red");
	ann_asks("ListTagsOfResource", "{\"ResourceArn\":\"" TAB "\"}");
	described(7, "red");
	described(8, "blue");
	ends(400, NOT_ALLOWED);
	teardown(&f);
}

TEST(a_deletion_names_the_table_that_was_judged_last)
{
	struct msg_admin m;
	struct sent *s;

	start(POLICY(MAY("Allow", "*", "*")));
	ann_asks("DeleteTable", "{\"TableName\":\"tab\"}");
	described(7, "red");
	described(8, "red");
	s = sent_find(MSG_admin);
	assert(s != NULL && msg_get_admin(buf_view(&s->body), &m, MSG_VERSION));
	CHECK(bytes_is(m.verb, "delete"));
	CHECK_INT(m.table, 8);
	described(8, "red");
	ends(200, "TableDescription");
	teardown(&f);
}

TEST(without_the_definition_nothing_runs)
{
	start(POLICY(MAY("Allow", "*", "*")));
	ann_asks("DeleteTable", "{\"TableName\":\"tab\"}");
	all_answer();
	ends(503, "#ServiceUnavailable");
	teardown(&f);
}

TEST(a_resource_policy_that_cannot_be_compiled_refuses)
{
	start(POLICY(MAY("Allow", "*", "*")));
	cluster.indexes = "{\"ResourcePolicies\":{\"L\":[{\"M\":{\"Policy\":{\"S\":\"{}\"},\"Revision\":{\"N\":\"1\"}}}]}}";
	cluster.table_version++;
	route_forget(&f.r, BYTES_LIT("tab"));
	ann_asks("GetItem", GET);
	all_answer();
	ends(400, "with an explicit deny in a resource-based policy");
	teardown(&f);
}

TEST(what_is_undetermined_does_not_escape_a_deny)
{
	struct buf many = { 0 };

	start(POLICY(MAY("Allow", "*", "*") "," IF("Deny", "{\"ForAnyValue:StringEquals\":{\"dynamodb:Attributes\":\"secret\"}}")));
	buf_str(&many, "{\"TableName\":\"tab\",\"Item\":{\"pk\":{\"S\":\"a\"}");
	for (unsigned i = 0; i < 65536; i++)
		buf_fmt(&many, ",\"%x\":{\"NULL\":true}", i);
	buf_put(&many, "}}", 3);
	ann_asks("PutItem", (const char *)many.p);
	ends(400, "with an explicit deny");
	buf_fini(&many);

	user_put(&f, "ann", POLICY(MAY("Allow", "*", "*") "," IF("Deny", "{\"IpAddress\":{\"aws:SourceIp\":\"192.0.2.0/24\"}}")));
	ann_asks("GetItem", GET); /* as on a Unix socket */
	ends(400, "with an explicit deny");
	teardown(&f);
}

TEST(every_request_has_the_global_keys)
{
	start(POLICY(MAY("Allow", "*", "*") "," IF("Deny", "{\"Bool\":{\"aws:ViaAWSService\":false,\"aws:PrincipalIsAWSService\":false},"
	                                                   "\"StringEquals\":{\"aws:ResourceAccount\":\"000000000000\"}}")));
	ann_asks("GetItem", GET);
	all_answer();
	ends(400, "with an explicit deny");
	teardown(&f);
}

TEST(the_items_of_a_request_share_one_budget)
{
	struct buf tx = { 0 };
	char *get = mem_fmt("{\"TableName\":\"tab\",\"Key\":{\"pk\":{\"S\":\"%02000d\"}}}", 0);
	char *policy = mem_fmt(POLICY(MAY("Allow", "*", "*") "," IF("Deny", "{\"ForAnyValue:StringLike\":{\"dynamodb:LeadingKeys\":\"*%01000dx\"}}")), 0);

	start(policy);
	buf_str(&tx, "{\"TransactItems\":[");
	for (int i = 0; i < 40; i++)
		buf_fmt(&tx, "%s{\"Get\":{\"TableName\":\"tab\",\"Key\":{\"pk\":{\"S\":\"%02000d\"}}}}", i > 0 ? "," : "", i);
	buf_put(&tx, "]}", 3);
	ann_asks("TransactGetItems", (const char *)tx.p);
	only_memds_answers();
	ends(400, "too many comparisons");
	for (int i = 0; i < 40; i++) {
		ann_asks("GetItem", get);
		all_answer();
		ends(200, "");
	}
	teardown(&f);
	buf_fini(&tx);
	free(policy);
	free(get);
}

CHECK_MAIN(X(every_operation_has_needs) X(an_operation_without_needs_is_refused_to_all_but_root)
           X(a_cached_table_is_judged_without_waiting_for_memds) X(a_refusal_is_counted_and_reaches_only_memds)
           X(the_mode_log_counts_and_goes_on) X(a_table_that_is_replaced_under_a_request_is_judged_again)
           X(so_is_one_that_the_operation_finds_after_the_gate) X(so_is_one_that_autoadmin_describes_with_another_id)
           X(a_deletion_names_the_table_that_was_judged_last)
           X(without_the_definition_nothing_runs) X(a_resource_policy_that_cannot_be_compiled_refuses)
           X(what_is_undetermined_does_not_escape_a_deny) X(every_request_has_the_global_keys) X(the_items_of_a_request_share_one_budget))
