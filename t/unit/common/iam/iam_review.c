/* iam_review, with iam_solve and iam_domain: which Denies get a warning.  Policies here have ' for ". */
#include "iam/iam_review.h"

#include <stdlib.h>

#include "base/mem.h"
#include "check.h"

#define STATEMENT(action, more) "{'Version':'2012-10-17','Statement':{'Effect':'Deny','Action':'" action "'" more "}}"
#define DENY(action, resource, more) STATEMENT(action, ",'Resource':'" resource "'" more)
#define EXCEPT(action, resource, more) STATEMENT(action, ",'NotResource':'" resource "'" more)
#define IF(condition) ",'Condition':{" condition "}"
#define ON(action, condition) DENY("dynamodb:" action, "*", IF(condition))
#define WHEN(condition) ON("*", condition)
#define TABLE "arn:aws:dynamodb:*:*:table/"
#define IAM "arn:aws:iam::111122223333:"
#define TO_ALL ",'Principal':'*'"
#define NEVER "meets its condition"

/* A policy; a part of its warning, or NULL; its holder, which is by default the table music, or any caller. */
static void check_case(const char *const c[3])
{
	static const char *const regions[] = { "us-east-1", "eu-west-1" };
	bool of_table = strstr(c[0], "'Principal'") != NULL;
	struct iam_review_site site = { "111122223333", regions, 2, c[2] == NULL && of_table ? "table/music" : c[2], 1798000000000000 };
	enum iam_policy_kind kind = !of_table ? IAM_POLICY_IDENTITY : c[2] != NULL ? IAM_POLICY_STREAM : IAM_POLICY_RESOURCE;
	char *json = mem_str(c[0]);
	struct iam_policy_error e;
	struct buf out = { 0 };
	struct iam_policy *p;

	for (char *quote = json; (quote = strchr(quote, '\'')) != NULL;)
		*quote = '"';
	p = iam_policy_new(kind, bytes_str(json), &e);
	CHECK(p != NULL);
	iam_review(p, &site, &out);
	buf_u8(&out, 0);
	if (c[1] != NULL ? strstr((char *)out.p, c[1]) == NULL : out.n > 1)
		CHECK_STR((char *)out.p, c[0]);
	buf_fini(&out);
	iam_policy_free(p);
	free(json);
}

TEST(actions_need_their_resources_keys_and_callers)
{
	static const char *const cases[][3] = {
		{ DENY("dynamodb:GetRecords", TABLE "music", ""), "on its resources" },
		{ DENY("dynamodb:GetRecords", TABLE "music*", "") },
		{ DENY("dynamodb:GetItem", TABLE "music/*", ""), "on its resources" },
		{ DENY("dynamodb:Query", TABLE "music/*", "") },
		{ DENY("dynamodb:Query", TABLE "music/indexes/a", ""), "on its resources" },
		{ DENY("dynamodb:ListTables", TABLE "music", ""), "on its resources" },
		{ DENY("dynamodb:DeleteBackup", TABLE "music", ""), "on its resources" },
		{ DENY("dynamodb:Scan", "arn:aws-cn:dynamodb:*:*:table/music", ""), "must begin with arn:aws:dynamodb:" },
		{ DENY("dynamodb:*", "arn:aws:dynamodb:*:*:bulk-operation/*", "") },
		{ DENY("s3:GetObject", "arn:aws:s3:::bucket", ""), "on its resources" },
		{ DENY("*", "arn:aws:sqs:*:*:queue", "") },
		{ DENY("iam:*", "arn:aws:iam::999988887777:role/a", "") },
		{ DENY("dynamodb:DescribeEndpoints", "*", ""), "never asked about its actions" },
		{ DENY("*", "*", IF("'StringEquals':{'aws:SourceVpc':'a'}")), "a key that no request has" },
		{ DENY("*", "*", IF("'StringNotEquals':{'aws:SourceVpc':'a'}")) },
		{ DENY("*", "*", IF("'Bool':{'aws:ViaAWSService':true}")), "on aws:ViaAWSService" },
		{ DENY("*", "*", IF("'Bool':{'aws:ViaAWSService':false,'aws:MultiFactorAuthPresent':false}")) },
		{ DENY("dynamodb:Scan", "*", IF("'ForAnyValue:StringEquals':{'dynamodb:LeadingKeys':'a'}")), "on dynamodb:LeadingKeys" },
		{ DENY("dynamodb:*", "*", IF("'ForAnyValue:StringEquals':{'dynamodb:LeadingKeys':'a'}")) },
		{ DENY("*", TABLE "music", TO_ALL) },
		{ DENY("*", TABLE "films", TO_ALL), "another table" },
		{ DENY("*", TABLE "Music/index/*", TO_ALL), "another table" },
		{ DENY("*", TABLE "films/stream/*", TO_ALL), "another table", "table/music/stream/2026-12-23T16:00:00.000" },
		{ DENY("*", TABLE "music/stream/*", TO_ALL), "on its resources" },
		{ DENY("*", "*", ",'Principal':{'AWS':'999988887777'}"), "none of its principals" },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		check_case(cases[i]);
}

TEST(resources_must_be_possible)
{
	static const char *const cases[][3] = {
		{ EXCEPT("dynamodb:Query", TABLE "*", ""), "its NotResource" },
		{ EXCEPT("dynamodb:Query", TABLE "???", "") },
		{ EXCEPT("dynamodb:*", TABLE "*", "") },
		{ EXCEPT("dynamodb:GetItem", TABLE "music", TO_ALL), "its NotResource" },
		{ EXCEPT("dynamodb:Query", TABLE "music", TO_ALL) },
		{ DENY("dynamodb:*", TABLE "ab", ""), "such a name" },
		{ DENY("dynamodb:*", TABLE "music,films", ""), "such a name" },
		{ DENY("dynamodb:*", TABLE "ab?", "") },
		{ DENY("dynamodb:*", TABLE "music/stream/latest", ""), "on its resources" },
		{ DENY("dynamodb:*", TABLE "music/stream/2026-12-23T16:00:00.000", "") },
		{ DENY("*", TABLE "music/stream/2025-*", TO_ALL), "on its resources", "table/music/stream/2026-12-23T16:00:00.000" },
		{ DENY("*", TABLE "music/stream/2026-*", TO_ALL), NULL, "table/music/stream/2026-12-23T16:00:00.000" },
		{ DENY("dynamodb:*", TABLE "${aws:username}", ""), "a variable", "role/ci" },
		{ DENY("dynamodb:*", TABLE "${aws:username}", ""), NULL, "user/ann" },
		{ DENY("dynamodb:*", TABLE "${dynamodb:LeadingKeys}", ""), "a variable" },
		{ DENY("dynamodb:CreateBackup", "arn:aws:dynamodb:eu-west-1:*:table/music", ""), "on its resources" },
		{ DENY("dynamodb:DeleteTable", "arn:aws:dynamodb:eu-west-1:*:table/music", "") },
		{ DENY("dynamodb:DeleteTable", "arn:aws:dynamodb:eu-west-1:*:table/music", TO_ALL), "on its resources" },
		{ DENY("sts:AssumeRole", IAM "role/team/admin", ""), "no path" },
		{ DENY("sts:AssumeRole", IAM "user/admin", ""), "on its resources" },
		{ DENY("sts:AssumeRole", IAM "role/a@b", "") },
		{ DENY("s3:PutObject", "arn:aws:sqs:::bucket/*", ""), "on its resources" },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		check_case(cases[i]);
}

TEST(keys_depend_on_the_caller)
{
	static const char *const cases[][3] = {
		{ WHEN("'Bool':{'aws:MultiFactorAuthPresent':false}"), NEVER, "user/ann" },
		{ WHEN("'BoolIfExists':{'aws:MultiFactorAuthPresent':false}"), NULL, "user/ann" },
		{ WHEN("'Null':{'aws:MultiFactorAuthPresent':true}"), NEVER, "role/ci" },
		{ WHEN("'DateLessThan':{'aws:TokenIssueTime':'2026-01-01'}"), NEVER, "user/ann" },
		{ WHEN("'DateLessThan':{'aws:TokenIssueTime':'2026-01-01'}"), NULL, "role/ci" },
		{ WHEN("'StringEquals':{'aws:username':'ci'}"), NEVER, "role/ci" },
		{ WHEN("'StringEquals':{'aws:username':'Ann'}"), NEVER, "user/ann" },
		{ WHEN("'StringEqualsIgnoreCase':{'aws:username':'Ann'}"), NULL, "user/ann" },
		{ WHEN("'StringEquals':{'aws:username':'ann','aws:PrincipalType':'AssumedRole'}"), NEVER },
		{ DENY("*", "*", ",'Principal':{'AWS':'" IAM "user/ann'}" IF("'Null':{'aws:TokenIssueTime':false}")), NEVER },
		{ DENY("*", "*", ",'Principal':{'AWS':['" IAM "user/ann','" IAM "role/ci']}" IF("'Null':{'aws:TokenIssueTime':false}")) },
		{ WHEN("'ArnLike':{'aws:PrincipalArn':'arn:aws:sts::*:assumed-role/ci/*'}"), NEVER },
		{ WHEN("'StringLike':{'aws:PrincipalArn':'arn:aws:iam::*:root'}"), NEVER },
		{ WHEN("'StringEquals':{'aws:PrincipalArn':'" IAM "role/*'}"), NEVER },
		{ WHEN("'StringLike':{'aws:PrincipalArn':'*role/c*'}") },
		{ WHEN("'ArnNotLike':{'aws:PrincipalArn':'" IAM "*'}"), NEVER },
		{ WHEN("'ArnNotLike':{'aws:PrincipalArn':'" IAM "role/*'}") },
		{ WHEN("'StringLike':{'aws:userid':'AROA1:*'}") },
		{ WHEN("'ForAnyValue:StringEquals':{'dynamodb:LeadingKeys':'${aws:username}'}"), NEVER, "role/ci" },
		{ WHEN("'ForAnyValue:StringNotEquals':{'dynamodb:LeadingKeys':'${aws:username}'}"), NULL, "role/ci" },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		check_case(cases[i]);
}

TEST(values_must_be_possible)
{
	static const char *const cases[][3] = {
		{ WHEN("'StringEquals':{'dynamodb:Select':'all_attributes'}"), NEVER },
		{ WHEN("'StringEquals':{'dynamodb:Select':'COUNT'}") },
		{ WHEN("'StringEquals':{'dynamodb:Select':'${aws:PrincipalTag/select}'}") },
		{ ON("PutItem", "'StringEquals':{'dynamodb:ReturnValues':'ALL_NEW'}"), NEVER },
		{ ON("BatchWriteItem", "'StringEquals':{'dynamodb:ReturnValues':'NONE'}"), NEVER },
		{ ON("GetItem", "'StringEquals':{'dynamodb:EnclosingOperation':'TransactWriteItems'}"), NEVER },
		{ ON("GetItem", "'ForAnyValue:StringEquals':{'dynamodb:EnclosingOperation':'TransactGetItems'}") },
		{ ON("UntagResource", "'StringEquals':{'aws:RequestTag/a':'b'}"), NEVER },
		{ ON("UntagResource", "'ForAnyValue:StringEquals':{'aws:TagKeys':'a'}") },
		{ ON("ListTables", "'StringEquals':{'aws:ResourceTag/a':'b'}"), NEVER },
		{ WHEN("'StringEquals':{'aws:ResourceTag/a':''}") },
		{ WHEN("'StringEquals':{'s3:prefix':'a'}"), NEVER },
		{ WHEN("'Null':{'aws:SecureTransport':true}"), NEVER },
		{ WHEN("'Bool':{'aws:SecureTransport':false}") },
		{ WHEN("'StringEquals':{'aws:RequestedRegion':'us-west-2'}"), NEVER },
		{ WHEN("'StringNotEquals':{'aws:RequestedRegion':'us-east-1'}") },
		{ WHEN("'StringEquals':{'aws:PrincipalAccount':'999988887777'}"), NEVER },
		{ WHEN("'StringEquals':{'aws:SourceIp':'10.0.0.0/8'}"), NEVER },
		{ WHEN("'StringLike':{'aws:SourceIp':'10.*'}") },
		{ WHEN("'NotIpAddress':{'aws:SourceIp':['0.0.0.0/0','::/0']}"), NEVER },
		{ WHEN("'NotIpAddress':{'aws:SourceIp':'0.0.0.0/0'}") },
		{ WHEN("'NumericGreaterThan':{'aws:CurrentTime':1}"), NEVER },
		{ WHEN("'NumericGreaterThan':{'aws:EpochTime':1}") },
		{ WHEN("'NumericLessThan':{'aws:EpochTime':1700000000}"), NEVER },
		{ WHEN("'DateLessThan':{'aws:CurrentTime':'2026-01-01'}"), NEVER },
		{ WHEN("'DateLessThan':{'aws:CurrentTime':'2027-01-01'}") },
		{ WHEN("'StringNotLike':{'aws:userid':'*'}"), NEVER },
		{ WHEN("'StringNotLike':{'aws:UserAgent':'*'}") },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		check_case(cases[i]);
}

TEST(conditions_must_not_contradict_each_other)
{
	static const char *const cases[][3] = {
		{ WHEN("'StringEquals':{'aws:ResourceTag/a':'x'},'StringNotEquals':{'aws:ResourceTag/A':'x'}"), NEVER },
		{ WHEN("'StringEquals':{'aws:ResourceTag/a':'x'},'StringNotEquals':{'aws:ResourceTag/b':'x'}") },
		{ WHEN("'StringEquals':{'aws:UserAgent':'x'},'Null':{'aws:UserAgent':true}"), NEVER },
		{ WHEN("'StringEqualsIfExists':{'aws:UserAgent':'x'},'Null':{'aws:UserAgent':true}") },
		{ WHEN("'StringLike':{'aws:UserAgent':'ab*'},'StringNotLike':{'aws:UserAgent':'a*'}"), NEVER },
		{ WHEN("'StringLike':{'aws:UserAgent':'a*'},'StringNotLike':{'aws:UserAgent':'ab*'}") },
		{ WHEN("'StringLike':{'aws:UserAgent':'a*'},'StringEquals':{'aws:UserAgent':'a'}") },
		{ WHEN("'IpAddress':{'aws:SourceIp':'10.1.0.0/16'},'NotIpAddress':{'aws:SourceIp':'10.0.0.0/8'}"), NEVER },
		{ WHEN("'IpAddress':{'aws:SourceIp':'10.0.0.0/8'},'NotIpAddress':{'aws:SourceIp':'10.1.0.0/16'}") },
		{ WHEN("'DateLessThan':{'aws:CurrentTime':'2030-01-01'},'DateGreaterThan':{'aws:CurrentTime':'2031-01-01'}"), NEVER },
		{ WHEN("'DateLessThan':{'aws:CurrentTime':'2031-01-01'},'DateGreaterThan':{'aws:CurrentTime':'2030-01-01'}") },
		{ WHEN("'ForAnyValue:StringEquals':{'dynamodb:Attributes':'a'},'ForAllValues:StringEquals':{'dynamodb:Attributes':'b'}"), NEVER },
		{ WHEN("'ForAnyValue:StringEquals':{'dynamodb:Attributes':'a'},'ForAnyValue:StringNotEquals':{'dynamodb:Attributes':'a'}") },
		{ WHEN("'StringNotEquals':{'dynamodb:LeadingKeys':'a'},'Null':{'dynamodb:LeadingKeys':false}"), NEVER },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		check_case(cases[i]);
}

CHECK_MAIN(X(actions_need_their_resources_keys_and_callers)
X(resources_must_be_possible)
X(keys_depend_on_the_caller)
X(values_must_be_possible)
X(conditions_must_not_contradict_each_other))
