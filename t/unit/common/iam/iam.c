/* iam: what random policies (t/tools/policies.py) do not show.  Policies here have ' for ". */
#include "iam/iam.h"

#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "check.h"

#define TABLE "arn:aws:dynamodb:us-east-1:111122223333:table/"
#define POLICY(statements) "{'Version':'2012-10-17','Statement':[" statements "]}"
#define ALLOW_ALL "{'Effect':'Allow','Action':'*','Resource':'*'}"

static struct iam_caller caller = { .arn = { (const uint8_t *)"ARN", 3 } };
static struct iam_values given;
static unsigned asked;

static struct iam_values values_of(void *arg, enum iam_key key, struct bytes tag)
{
	(void)arg, (void)key, (void)tag;
	asked++;
	return given;
}

static enum iam_outcome decide(const char *text, enum iam_action action, const char *arn)
{
	const struct iam_request q = { &caller, action, bytes_str(arn), 0, values_of, NULL, BYTES_NONE, 0 };
	char *json = mem_str(text);
	struct iam_policy_error e;
	struct iam_policy *p;
	enum iam_outcome outcome;

	for (char *quote = json; (quote = strchr(quote, '\'')) != NULL;)
		*quote = '"';
	p = iam_policy_new(IAM_POLICY_IDENTITY, bytes_str(json), &e);
	assert(p != NULL);
	free(json);
	outcome = iam_decide(&(struct iam_policies){ (const struct iam_policy *[]){ p }, 1, NULL, NULL }, &q).outcome;
	iam_policy_free(p);
	return outcome;
}

TEST(root_is_never_refused)
{
	caller.type = IAM_CALLER_ROOT;
	CHECK_INT(decide(POLICY("{'Effect':'Deny','Action':'*','Resource':'*'}"), IAM_SCAN, "*"), IAM_ALLOWED);
	caller.type = IAM_CALLER_USER;
}

TEST(every_action_is_found_and_allowed_by_its_name_alone)
{
	for (enum iam_action a = IAM_NO_ACTION + 1; a < IAM_ACTIONS; a++) {
		char *text = mem_fmt(POLICY("{'Effect':'Allow','Action':'%s','Resource':'*'}"), iam_action_name(a));

		CHECK_INT(iam_action_find(bytes_str(iam_action_name(a))), a);
		CHECK_INT(decide(text, a, "*"), IAM_ALLOWED);
		CHECK_INT(decide(text, a - 1, "*"), IAM_NO_IDENTITY_ALLOW);
		CHECK_INT(decide(text, (a + 64) % IAM_ACTIONS, "*"), IAM_NO_IDENTITY_ALLOW);
		free(text);
	}
	CHECK_INT(iam_action_find(BYTES_LIT("getitem")), IAM_GET_ITEM);
}

TEST(no_policy_allows_what_has_no_action)
{
	CHECK_INT(decide(POLICY(ALLOW_ALL), IAM_NO_ACTION, "*"), IAM_NO_IDENTITY_ALLOW);
	CHECK_INT(decide(POLICY("{'Effect':'Allow','NotAction':'s3:*','Resource':'*'}"), IAM_NO_ACTION, "*"), IAM_NO_IDENTITY_ALLOW);
}

TEST(resources_match_with_and_without_a_pattern)
{
	static const struct {
		const char *resources;
		bool match;
	} cases[] = {
		{ "'" TABLE "music'", true },
		{ "'" TABLE "musi'", false },
		{ "'" TABLE "musi*'", true },
		{ "'" TABLE "music*'", true },
		{ "'" TABLE "music/*'", false },
		{ "'" TABLE "musi${*}'", false },
		{ "'" TABLE "m*x*'", false },
		{ "'arn:*:*:*:*:*'", true },
		{ "'arn:aws:dynamodb:*:*:'", false },
		{ "'arn:aws:dynamodb:*:*:table/music'", true },
		{ "'arn:aws:s3:*:*:table/music'", false },
		{ "'arn:aws:dynamodb:us-east-1:*:table/music'", true },
		{ "'arn:aws:dynamodb:us-east-:*:table/music'", false },
		{ "'arn:aws:dynamodb:*-1:*3:table/music'", true },
		{ "'arn:aws:dynamodb:*3:*:table/music'", false },
		{ "'arn:aws:dynamodb:*:111122223333:table/music'", true },
		{ "'arn:aws:dynamodb:*:000000000000:table/music'", false },
		{ "['" TABLE "music/index/*','" TABLE "music']", true },
		{ "['" TABLE "musical','" TABLE "music','" TABLE "other']", true },
		{ "['" TABLE "musical','*']", true },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		char *yes = mem_fmt(POLICY("{'Effect':'Allow','Action':'*','Resource':%s}"), cases[i].resources);
		char *no = mem_fmt(POLICY("{'Effect':'Allow','Action':'*','NotResource':%s}"), cases[i].resources);

		if ((decide(yes, IAM_SCAN, TABLE "music") == IAM_ALLOWED) != cases[i].match ||
		    (decide(no, IAM_SCAN, TABLE "music") == IAM_ALLOWED) == cases[i].match)
			CHECK_STR(cases[i].resources, cases[i].match ? "a match" : "no match");
		free(yes);
		free(no);
	}
}

TEST(keys_are_asked_for_only_by_statements_that_matter)
{
	const char *text = POLICY("{'Effect':'Allow','Action':'dynamodb:Scan','Resource':'" TABLE "a'},"
	                          "{'Effect':'Allow','Action':['dynamodb:Scan','dynamodb:Query'],'Resource':'" TABLE "a',"
	                          "'Condition':{'Null':{'dynamodb:Attributes':true}}}");

	asked = 0;
	decide(text, IAM_GET_ITEM, TABLE "a");
	decide(text, IAM_QUERY, TABLE "b");
	decide(text, IAM_SCAN, TABLE "a");
	CHECK_INT(asked, 0);
	decide(text, IAM_QUERY, TABLE "a");
	CHECK_INT(asked, 1);
}

TEST(an_undetermined_variable_never_helps_the_caller)
{
	static const char *const elements[] = { "'Resource':'" TABLE "${aws:ResourceTag/t}'", "'NotResource':'" TABLE "${aws:ResourceTag/t}'",
		                                "'Resource':'*','Condition':{'StringNotLike':{'aws:PrincipalArn':'${aws:ResourceTag/t}'}}" };

	given.undetermined = true;
	for (size_t i = 0; i < ARRAY_LEN(elements); i++) {
		char *allow = mem_fmt(POLICY("{'Effect':'Allow','Action':'*',%s}"), elements[i]);
		char *deny = mem_fmt(POLICY(ALLOW_ALL ",{'Effect':'Deny','Action':'*',%s}"), elements[i]);

		CHECK_INT(decide(allow, IAM_SCAN, TABLE "a"), IAM_NO_IDENTITY_ALLOW);
		CHECK_INT(decide(deny, IAM_SCAN, TABLE "a"), IAM_IDENTITY_DENY);
		free(allow);
		free(deny);
	}
	given.undetermined = false;
}

TEST(work_is_bounded_and_too_much_of_it_refuses)
{
	const char *text = POLICY(ALLOW_ALL ",{'Effect':'Deny','Action':'*','Resource':'*','Condition':{'ForAnyValue:StringLike':"
	                                    "{'dynamodb:LeadingKeys':'*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a?a?a?a?b'}}}");
	static uint8_t key[2048];
	static struct bytes keys[1000];

	memset(key, 'a', sizeof key);
	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		keys[i] = (struct bytes){ key, sizeof key };
	given = (struct iam_values){ .v = keys, .n = 10 };
	CHECK_INT(decide(text, IAM_SCAN, "*"), IAM_ALLOWED);
	given.n = ARRAY_LEN(keys);
	CHECK_INT(decide(text, IAM_SCAN, "*"), IAM_TOO_COSTLY);
	given.n = 0;
}

#define DENY_IF(condition) POLICY(ALLOW_ALL ",{'Effect':'Deny','Action':'*','Resource':'*','Condition':{" condition "}}")

TEST(a_session_of_unknown_age_is_revoked_and_a_user_is_not)
{
	const char *revoke = DENY_IF("'DateLessThan':{'aws:TokenIssueTime':'2020-01-01T00:00:00Z'}");
	const char *mfa = DENY_IF("'Bool':{'aws:MultiFactorAuthPresent':'false'}");

	CHECK_INT(decide(revoke, IAM_SCAN, "*"), IAM_ALLOWED);
	CHECK_INT(decide(mfa, IAM_SCAN, "*"), IAM_ALLOWED);
	caller.type = IAM_CALLER_SESSION;
	CHECK_INT(decide(revoke, IAM_SCAN, "*"), IAM_IDENTITY_DENY);
	CHECK_INT(decide(mfa, IAM_SCAN, "*"), IAM_IDENTITY_DENY);
	caller.type = IAM_CALLER_USER;
}

TEST(an_allow_must_cover_all_objects_of_a_prefix_and_a_deny_one)
{
	static const struct {
		const char *resource;
		bool all, one;
	} cases[] = { { "*", true, true }, { "bucket/*", true, true }, { "bucket/?/*", true, true }, { "bucket/é/private/*", false, true },
		      { "bucket/*.gz", false, true }, { "bucket/?/x", false, true }, { "bucket/é/${*}", false, true },
		      { "bucket", false, false }, { "bucket/b/*", false, false }, { "bucket/${aws:username}/*", false, false } };

	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		for (int form = 0; form < 4; form++) {
			bool deny = form & 1, not = form & 2;
			char *text = mem_fmt(POLICY("%s,'Action':'s3:*','%sResource':'arn:aws:s3:::%s'}"),
			                     deny ? ALLOW_ALL ",{'Effect':'Deny'" : "{'Effect':'Allow'", not ? "Not" : "", cases[i].resource);

			if ((decide(text, IAM_GET_OBJECT, "arn:aws:s3:::bucket/é/*") == IAM_ALLOWED) != (deny == not ? cases[i].all : !cases[i].one))
				CHECK_STR(text, "the opposite");
			free(text);
		}
}

TEST(refusals_have_the_endings_of_the_service)
{
	static const char *const endings[] = {
		[IAM_NO_IDENTITY_ALLOW] = "because no identity-based policy allows the dynamodb:Scan action",
		[IAM_NO_SESSION_ALLOW] = "because no session policy allows the dynamodb:Scan action",
		[IAM_NO_TRUST_ALLOW] = "because no resource-based policy allows the dynamodb:Scan action",
		[IAM_IDENTITY_DENY] = "with an explicit deny in an identity-based policy",
		[IAM_RESOURCE_DENY] = "with an explicit deny in a resource-based policy",
		[IAM_SESSION_DENY] = "with an explicit deny in a session policy",
	};

	for (size_t i = 0; i < ARRAY_LEN(endings); i++) {
		char *wanted = mem_fmt("User: ARN is not authorized to perform: dynamodb:Scan on resource: * %s", endings[i]);
		struct buf text = { 0 };

		iam_refusal(&text, &(struct iam_request){ .caller = &caller, .action = IAM_SCAN, .resource = BYTES_LIT("*") }, i);
		buf_u8(&text, 0);
		CHECK_STR((char *)text.p, wanted);
		buf_fini(&text);
		free(wanted);
	}
}

CHECK_MAIN(X(root_is_never_refused)
X(every_action_is_found_and_allowed_by_its_name_alone)
X(no_policy_allows_what_has_no_action)
X(resources_match_with_and_without_a_pattern)
X(keys_are_asked_for_only_by_statements_that_matter)
X(an_undetermined_variable_never_helps_the_caller)
X(work_is_bounded_and_too_much_of_it_refuses)
X(a_session_of_unknown_age_is_revoked_and_a_user_is_not)
X(an_allow_must_cover_all_objects_of_a_prefix_and_a_deny_one)
X(refusals_have_the_endings_of_the_service))
