/*
 * op_policy: resource policies; this file is autoadmin and has one table, "tab".  t/sdk/conformance/cases/table/policy.mjs has the rules that
 * one client can see.
 */
#include "t/unit/ddb-router/op/table/op_table_admin.h"

#include "data/table_policy.h"
#include "t/unit/ddb-router/auth/sts/sts_fixture.h"

#define DOCUMENT "{\\\"Statement\\\":{\\\"Effect\\\":\\\"Deny\\\",\\\"Principal\\\":\\\"*\\\",\\\"Action\\\":\\\"dynamodb:%s\\\",\\\"Resource\\\":\\\"*\\\"}}"
#define STREAM(n) ARN "/stream/2020-01-01T00:00:00.00" #n
#define LABEL(n) "157783680000" #n

static void begin(struct fixture *f)
{
	make(f, "{\"TableName\":\"tab\",\"AttributeDefinitions\":[{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"}],"
	        "\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"}],\"BillingMode\":\"PAY_PER_REQUEST\"}");
}

/* The policy denies this action, and has so many blanks at its end. */
static void put(struct fixture *f, const char *arn, const char *action, int blanks, int status, const char *text)
{
	char *body = mem_fmt("{\"ResourceArn\":\"%s\",\"Policy\":\"" DOCUMENT "%*s\"}", arn, action, blanks, "");

	told(f, "PutResourcePolicy", body, status, text, NULL);
	free(body);
}

static struct table_policy stored(uint64_t stream)
{
	struct table_policy p;

	table_policy_find(buf_view(&admin.definition), stream, &p);
	return p;
}

TEST(a_revision_rises_even_if_the_clock_does_not)
{
	struct fixture f;

	begin(&f);
	alter("{\"ResourcePolicies\":[{\"Policy\":\"of a later version\",\"Revision\":9000000000000}]}");
	told(&f, "GetResourcePolicy", "{\"ResourceArn\":\"" ARN "\"}", 200, "{\"Policy\":\"of a later version\",\"RevisionId\":\"9000000000000\"}", NULL);
	put(&f, ARN, "Scan", 0, 200, "{\"RevisionId\":\"9000000000001\"}");
	put(&f, ARN, "Scan", 5, 200, "{\"RevisionId\":\"9000000000001\"}");
	admin.stale = 2;
	put(&f, ARN, "Query", 0, 200, "{\"RevisionId\":\"9000000000002\"}");
	end(&f);
}

TEST(the_last_policy_takes_its_attribute_along)
{
	struct fixture f;
	struct value v;

	begin(&f);
	put(&f, ARN, "Scan", 0, 200, "RevisionId");
	CHECK(item_get(buf_view(&admin.definition), BYTES_LIT(TABLE_POLICY_ATTRIBUTE), &v));
	told(&f, "DeleteResourcePolicy", "{\"ResourceArn\":\"" ARN "\"}", 200, "RevisionId", NULL);
	CHECK(!item_get(buf_view(&admin.definition), BYTES_LIT(TABLE_POLICY_ATTRIBUTE), &v));
	end(&f);
}

TEST(the_policies_of_a_table_and_its_streams_have_a_limit_together)
{
#define LISTED(n) "{\"Label\":" LABEL(n) ",\"View\":\"KEYS_ONLY\"}"
	struct fixture f;

	begin(&f);
	alter("{\"Streams\":[" LISTED(1) "," LISTED(2) "," LISTED(3) "]}");
	put(&f, ARN, "Scan", 20000, 200, "RevisionId");
	put(&f, STREAM(1), "GetRecords", 20000, 200, "RevisionId");
	put(&f, STREAM(2), "GetRecords", 20000, 200, "RevisionId");
	put(&f, STREAM(3), "GetRecords", 20000, 400, "#LimitExceededException");
	put(&f, STREAM(4), "GetRecords", 0, 400, "#ResourceNotFoundException");
	alter("{\"Streams\":[" LISTED(2) "," LISTED(3) "]}");
	put(&f, STREAM(3), "GetRecords", 20000, 200, "RevisionId");
	CHECK(stored(1577836800001).text.n == 0 && stored(1577836800002).text.n > 0 && stored(TABLE_POLICY_OF_TABLE).text.n > 0);
	end(&f);
}

/* The user may do anything, but the policy denies this action to all. */
static void user_puts(struct fixture *f, const char *action, const char *more, int status, const char *text)
{
	char *body = mem_fmt("{\"ResourceArn\":\"" ARN "\",\"Policy\":\"" DOCUMENT "\"%s}", action, more);
	struct http_req req;

	client_asks(f, USER("admin"), &req, "DynamoDB_20120810.PutResourcePolicy", bytes_str(body));
	serve();
	CHECK_INT(req.status, status);
	if (strstr(body_of(&req), text) == NULL)
		CHECK_STR(body_of(&req), text);
	done(&req);
	uv_run(&f->loop, UV_RUN_NOWAIT);
	free(body);
}

TEST(a_user_must_confirm_a_policy_that_locks_it_out_and_root_need_not)
{
	struct fixture f;
	unsigned updates;

	begin(&f);
	alter("{\"Id\":7,\"Schema\":1}");
	principals_set_seal(f.r.principals, &access_key);
	user_put(&f, "admin", POLICY(MAY("Allow", "*", "*")));
	user_puts(&f, "Scan", "", 200, "RevisionId");
	updates = admin.updates;
	user_puts(&f, "Put*", "", 400, "The new resource policy will not allow you to update the resource policy in the future.");
	CHECK_INT(admin.updates, updates);
	user_puts(&f, "Put*", ",\"ConfirmRemoveSelfResourceAccess\":true", 200, "RevisionId");
	user_puts(&f, "Scan", "", 400, "with an explicit deny in a resource-based policy");
	put(&f, ARN, "*", 0, 200, "RevisionId");
	end(&f);
}

#define TESTS(X) X(a_user_must_confirm_a_policy_that_locks_it_out_and_root_need_not) \
	X(a_revision_rises_even_if_the_clock_does_not) X(the_last_policy_takes_its_attribute_along) \
	X(the_policies_of_a_table_and_its_streams_have_a_limit_together)

CHECK_MAIN(TESTS(CHECK_ONE))
