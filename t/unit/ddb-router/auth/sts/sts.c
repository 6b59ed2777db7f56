/* sts: who the caller is, AssumeRole, and how sessions end.  Covers sts/, caller/ and auth.c of cmd/ddb-router/auth. */
#include "sts_fixture.h"

#include "check.h"
#include "cmd/ddb-router/auth/caller/vouch.h"

#define IDENTITY "Action=GetCallerIdentity&Version=2011-06-15"
#define ASSUME(role) "Action=AssumeRole&Version=2011-06-15&RoleSessionName=me&RoleArn=" IAM "role/" role
#define LIMITS "DynamoDB_20120810.DescribeEndpoints"
#define DENIED(who, action, role) \
	"<Code>AccessDenied</Code><Message>User: " who " is not authorized to perform: sts:" action " on resource: " IAM "role/" role "<"
#define BY_ANN POLICY(TRUSTS("user/ann", "sts:AssumeRole", ""))

#define told(f, c, target, body, status, text) told_at(__LINE__, f, c, target, body, status, text)

static void told_at(int line, struct fixture *f, const struct client *c, const char *target, const char *body, int status, const char *text)
{
	struct http_req req;

	client_asks(f, c, &req, target, bytes_str(body));
	if (req.status != status || strstr(body_of(&req), text) == NULL) {
		printf("# line %d: status %d\n", line, req.status);
		CHECK_STR(body_of(&req), text);
	}
	CHECK_INT(req.answers, 1);
	done(&req);
}

static struct client assumed(struct fixture *f, const struct client *c, const char *form)
{
	struct client session = { .region = NULL };
	struct http_req req;

	client_asks(f, c, &req, NULL, bytes_str(form));
	if (req.status == 200)
		session = client_of(&req);
	else
		CHECK_STR(body_of(&req), "credentials");
	done(&req);
	return session;
}

#define works(f, c) told(f, c, LIMITS, "{}", 200, "Endpoints")
#define is_unknown(f, c) told(f, c, LIMITS, "{}", 400, "#UnrecognizedClientException")

/* The user ann may assume the role reader. */
static struct client begin(struct fixture *f)
{
	sts_setup(f);
	user_put(f, "ann", NULL);
	role_put(f, "reader", 'B', BY_ANN, NULL);
	return assumed(f, USER("ann"), ASSUME("reader"));
}

static enum callers_found found_in(struct fixture *f, const struct client *c, uint64_t later_s, struct caller *out)
{
	const struct cred_key *key;

	return callers_find(f->r.api->callers, bytes_str(c->id), bytes_str(c->token), clock_wall_us() / 1000 + later_s * 1000, out, &key);
}

/* --- callers ------------------------------------------------------------------------------------------------------ */

TEST(each_kind_of_caller_has_its_identity)
{
	struct fixture f;
	struct client s = begin(&f);

	told(&f, ROOT, NULL, IDENTITY, 200, "<Arn>" IAM "root</Arn><UserId>000000000000</UserId><Account>000000000000</Account>");
	told(&f, USER("ann"), NULL, IDENTITY, 200, "<Arn>" IAM "user/ann</Arn><UserId>AIDAAAAAAAAAAAAAAAAAA</UserId><Account>000000000000<");
	told(&f, &s, NULL, IDENTITY, 200, "<Arn>arn:aws:sts::000000000000:assumed-role/reader/me</Arn><UserId>AROAAAAAAAAAAAAAAAAAB:me<");
	s.region = "aws-global";
	told(&f, &s, NULL, IDENTITY, 200, "assumed-role/reader/me");
	told(&f, USER("bob"), NULL, IDENTITY, 403, "<Code>InvalidClientTokenId</Code>");
	told(&f, ROOT, NULL, "Action=GetSessionToken", 400, "<Code>InvalidAction</Code>");
	told(&f, ROOT, NULL, "", 400, "<Code>MissingAction</Code>");
	CHECK(strncmp(s.id, "ASIA", 4) == 0);
	teardown(&f);
}

TEST(a_key_needs_its_present_secret_and_no_token)
{
	struct fixture f;
	struct client s = begin(&f), ann = *USER("ann"), renewed = { .id = "ann", .secret = "other" };

	works(&f, &ann);
	told(&f, &renewed, LIMITS, "{}", 400, "#InvalidSignatureException");
	record_delete(&f, ACCESS_KEY, "ann");
	is_unknown(&f, &ann);
	key_put(&f, "ann", "other", 0);
	told(&f, &ann, LIMITS, "{}", 400, "#InvalidSignatureException");
	works(&f, &renewed);
	key_put(&f, "ann", "other", clock_wall_us() / 1000);
	is_unknown(&f, &renewed);
	key_put(&f, "ann", "secret", 0);
	strcpy(ann.token, s.token);
	is_unknown(&f, &ann);
	teardown(&f);
}

TEST(without_current_records_only_root_is_served)
{
	struct fixture f;
	struct client s = begin(&f);

	for (int i = 0; i < 4; i++) {
		f.r.origin_check.any_key = i >= 2;
		principals_set_state(f.r.principals, i % 2 ? PRINCIPALS_UNLOADED : PRINCIPALS_TOO_OLD);
		works(&f, ROOT);
		told(&f, USER("ann"), LIMITS, "{}", 503, "#ServiceUnavailable");
		told(&f, USER("nobody"), LIMITS, "{}", 503, "no current copy");
		told(&f, &s, NULL, IDENTITY, 503, "<Type>Receiver</Type><Code>ServiceUnavailable</Code>");
		told(&f, ROOT, NULL, ASSUME("reader"), 503, "no current copy");
	}
	teardown(&f);
}

TEST(without_access_key_nobody_becomes_root)
{
	struct fixture f;
	struct client s = begin(&f);

	principals_set_seal(f.r.principals, NULL);
	for (int i = 0; i < 2; i++) {
		f.r.origin_check.any_key = i;
		told(&f, USER("ann"), LIMITS, "{}", 503, "access.key");
		told(&f, &s, LIMITS, "{}", 503, "access.key");
		told(&f, ROOT, NULL, ASSUME("reader"), 503, "access.key");
	}
	teardown(&f);
}

TEST(with_any_key_a_known_caller_is_not_root)
{
	struct client ann = { .id = "ann", .secret = "wrong" }, foreign = { .id = "ASIAOFAWS", .secret = "x", .token = "IQoJb3Jp" }, made;
	struct fixture f;
	struct client s = begin(&f);

	f.r.origin_check.any_key = true;
	told(&f, USER("nobody"), NULL, IDENTITY, 200, IAM "root");
	told(&f, &foreign, NULL, IDENTITY, 200, IAM "root");
	told(&f, &ann, NULL, IDENTITY, 200, IAM "user/ann");
	strcpy(s.secret, "wrong");
	told(&f, &s, NULL, IDENTITY, 200, "assumed-role/reader/me");
	made = assumed(&f, USER("nobody"), ASSUME("reader"));
	works(&f, &made);
	record_delete(&f, ACCESS_ROLE, "reader");
	is_unknown(&f, &s);
	teardown(&f);
}

TEST(a_session_that_any_key_has_let_begin_fails_without_it)
{
	struct fixture f;
	struct client s;

	begin(&f);
	f.r.origin_check.any_key = true;
	s = assumed(&f, USER("ann"), ASSUME("reader"));
	works(&f, &s);
	f.r.origin_check.any_key = false;
	is_unknown(&f, &s);
	teardown(&f);
}

static void on_relay_call(struct http_req *http, struct bytes body)
{
	http_answer(http, 200, NULL, body);
}

TEST(only_root_may_call_the_relay)
{
	struct fixture f;
	struct client s = begin(&f);

	f.r.api->relay_call = on_relay_call;
	user_put(&f, "admin", POLICY(MAY("Allow", "*", "*")));
	told(&f, ROOT, "ddb_Regions.Call", "hello", 200, "hello");
	told(&f, USER("admin"), "ddb_Regions.Call", "hello", 400, "user/admin is not authorized to perform: ddb_Regions.Call");
	told(&f, &s, "ddb_Regions.Call", "hello", 400, "#AccessDeniedException");
	teardown(&f);
}

/* --- who may assume a role ---------------------------------------------------------------------------------------- */

TEST(trust_in_the_account_needs_the_users_own_allow)
{
	struct fixture f;

	begin(&f);
	role_put(&f, "open", 'C', POLICY(TRUSTS("root", "sts:AssumeRole", "")), NULL);
	user_put(&f, "bob", POLICY(MAY("Allow", "sts:AssumeRole", "*")));
	told(&f, USER("ann"), NULL, ASSUME("open"), 403, DENIED(IAM "user/ann", "AssumeRole", "open"));
	told(&f, USER("bob"), NULL, ASSUME("open"), 200, "assumed-role/open/me</Arn>");
	told(&f, USER("bob"), NULL, ASSUME("reader"), 403, DENIED(IAM "user/bob", "AssumeRole", "reader"));
	told(&f, USER("bob"), NULL, ASSUME("none"), 403, DENIED(IAM "user/bob", "AssumeRole", "none"));
	user_put(&f, "ann", POLICY(MAY("Deny", "sts:*", IAM "role/read*")));
	told(&f, USER("ann"), NULL, ASSUME("reader"), 403, DENIED(IAM "user/ann", "AssumeRole", "reader"));
	told(&f, USER("ann"), NULL, ASSUME("path/reader"), 403, "AccessDenied");
	teardown(&f);
}

TEST(root_may_assume_any_role_of_this_account)
{
	struct fixture f;

	begin(&f);
	told(&f, ROOT, NULL, ASSUME("reader"), 200, "<AssumedRoleId>AROAAAAAAAAAAAAAAAAAB:me<");
	told(&f, ROOT, NULL, ASSUME("none"), 403, "there is no such role");
	told(&f, ROOT, NULL, "Action=AssumeRole&RoleSessionName=me&RoleArn=arn:aws:iam::111111111111:role/reader", 403, "no such role");
	told(&f, ROOT, NULL, "Action=AssumeRole&RoleSessionName=me&RoleArn=" IAM "user/reader", 403, "no such role");
	teardown(&f);
}

#define IF(operator, key, value) ",\"Condition\":{\"" operator "\":{\"" key "\":\"" value "\"}}"

TEST(conditions_of_a_trust_policy)
{
	static const struct { const char *trust, *good, *bad; } cases[] = {
#define CASE(condition, good, bad) { POLICY(TRUSTS("user/ann", "sts:*", condition)), ASSUME("r") good, ASSUME("r") bad }
		CASE(IF("StringEquals", "sts:ExternalId", "a+b/c"), "&ExternalId=a%2Bb%2fc", ""),
		CASE(IF("StringEquals", "sts:ExternalId", "ab"), "&ExternalId=ab", "&ExternalId=abc"),
		CASE(IF("StringEquals", "aws:RequestTag/k", "a b"), "&Tags.member.1.Key=k&Tags.member.1.Value=a+b", "&Tags.member.1.Key=k&Tags.member.1.Value="),
		CASE(IF("ForAllValues:StringEquals", "aws:TagKeys", "k"), "", "&Tags.member.1.Key=l&Tags.member.1.Value=1"),
		{ POLICY(TRUSTS("user/ann", "sts:*", IF("StringEquals", "sts:RoleSessionName", "${aws:username}"))),
		  "Action=AssumeRole&RoleSessionName=ann&RoleArn=" IAM "role/r", ASSUME("r") },
	};
	struct fixture f;

	begin(&f);
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		role_put(&f, "r", 'C', cases[i].trust, NULL);
		told(&f, USER("ann"), NULL, cases[i].good, 200, "<Credentials>");
		told(&f, USER("ann"), NULL, cases[i].bad, 403, "AccessDenied");
	}
	teardown(&f);
}

TEST(tags_need_their_own_action_and_come_before_the_roles)
{
	static const char form[] = ASSUME("reader") "&Tags.member.1.Key=Team&Tags.member.1.Value=blue";
	struct fixture f;
	struct caller who;
	struct client s;

	begin(&f);
	told(&f, USER("ann"), NULL, form, 403, DENIED(IAM "user/ann", "TagSession", "reader"));
	role_put(&f, "reader", 'B', POLICY(TRUSTS("user/ann", "sts:*", "")), NULL);
	s = assumed(&f, USER("ann"), form);
	CHECK_INT(found_in(&f, &s, 0, &who), CALLERS_FOUND);
	CHECK(who.iam.tags_n == 2 && bytes_is(who.iam.tag[0].value, "blue") && bytes_is(who.iam.tag[1].value, "red"));
	teardown(&f);
}

TEST(a_chain_of_roles)
{
	struct fixture f;
	struct client first = begin(&f), narrowed, second;

	role_put(&f, "next", 'C', POLICY(TRUSTS("root", "sts:AssumeRole", "")), NULL);
	told(&f, &first, NULL, ASSUME("next"), 403, DENIED("arn:aws:sts::000000000000:assumed-role/reader/me", "AssumeRole", "next"));
	role_put(&f, "reader", 'B', BY_ANN, POLICY(MAY("Allow", "sts:AssumeRole", IAM "role/next")));
	second = assumed(&f, &first, ASSUME("next"));
	told(&f, &second, NULL, IDENTITY, 200, "assumed-role/next/me");
	told(&f, &first, NULL, ASSUME("next") "&DurationSeconds=3601", 400, "1 hour session limit for roles assumed by role chaining");
	narrowed = assumed(&f, USER("ann"), ASSUME("reader") "&Policy=" POLICY(MAY("Allow", "dynamodb:*", "*")));
	told(&f, &narrowed, NULL, ASSUME("next"), 403, "AccessDenied");
	record_delete(&f, ACCESS_KEY, "ann");
	is_unknown(&f, &second);
	teardown(&f);
}

/* --- parameters --------------------------------------------------------------------------------------------------- */

TEST(wrong_parameters_are_refused)
{
	static const struct { const char *form, *text; } cases[] = {
		{ "Action=AssumeRole", "<Code>ValidationError</Code><Message>2 validation errors detected: Value null at 'roleArn' failed to "
		  "satisfy constraint: Member must not be null; Value null at 'roleSessionName'" },
		{ "Action=AssumeRole&RoleSessionName=a%3Cb%00&RoleArn=" IAM "role/reader",
		  "1 validation error detected: Value 'a&#60;b' at 'roleSessionName' failed to satisfy constraint: Member must satisfy regular" },
		{ "Action=AssumeRole&RoleSessionName=a&RoleArn=" IAM "role/reader", "length greater than or equal to 2" },
		{ ASSUME("reader") "&DurationSeconds=899", "value greater than or equal to 900" },
		{ ASSUME("reader") "&DurationSeconds=-1000", "value greater than or equal to 900" },
		{ ASSUME("reader") "&DurationSeconds=18446744073709552616", "value less than or equal to 43200" },
		{ ASSUME("reader") "&DurationSeconds=1h", "be a whole number" },
		{ ASSUME("reader") "&DurationSeconds=7201", "exceeds the MaxSessionDuration set for this role" },
		{ ASSUME("reader") "&Policy=", "at 'policy'" },
		{ ASSUME("reader") "&Policy={}", "<Code>MalformedPolicyDocument</Code>" },
		{ ASSUME("reader") "&PolicyArns.member.1.arn=x", "The parameter PolicyArns.member.1.arn is not supported" },
		{ ASSUME("reader") "&PolicyArns=x", "The parameter PolicyArns is not supported" },
		{ ASSUME("reader") "&policy={}", "The parameter policy is not supported" },
		{ ASSUME("reader") "&TransitiveTagKeys.member.1=k", "is not supported" },
		{ ASSUME("reader") "&Tags.member.2.Key=k&Tags.member.2.Value=v", "The parameter Tags.member.2.Key is not supported" },
		{ ASSUME("reader") "&Tags.member.1.Key=k", "Value null at 'tags.1.member.value'" },
		{ ASSUME("reader") "&Tags.member.1.Key=k&Tags.member.1.Value=&Tags.member.2.Key=K&Tags.member.2.Value=", "Duplicate tag keys" },
		{ ASSUME("reader") "&RoleSessionName=you", "<Code>MalformedQueryString</Code><Message>A parameter is given twice" },
		{ ASSUME("reader") "&ExternalId=%4", "not percent-encoded UTF-8" },
		{ ASSUME("reader") "&ExternalId=%ff", "not percent-encoded UTF-8" },
	};
	struct fixture f;

	begin(&f);
	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		told(&f, ROOT, NULL, cases[i].form, 400, cases[i].text);
	told(&f, ROOT, NULL, ASSUME("reader") "&&PolicyArns=&Tags=&TransitiveTagKeys&", 200, "<Credentials>");
	teardown(&f);
}

/* tags: each takes 4 bytes, 2 of its key, and value_bytes.  Names are as long as they can be. */
static const char *form_with(struct buf *b, const char *role, int tags, int value_bytes)
{
	buf_clear(b);
	buf_fmt(b, "Action=AssumeRole&RoleSessionName=%064d&RoleArn=" IAM "role/%s", 0, role);
	for (int i = 1; i <= tags; i++)
		buf_fmt(b, "&Tags.member.%d.Key=%02d&Tags.member.%d.Value=%0*d", i, i, i, value_bytes, 0);
	buf_u8(b, 0);
	return (const char *)b->p;
}

TEST(limits)
{
	struct buf b = { 0 };
	struct fixture f;
	struct client s;
	char role[65];

	begin(&f);
	snprintf(role, sizeof role, "%064d", 7);
	role_put(&f, role, 'C', BY_ANN, NULL);
	told(&f, ROOT, NULL, form_with(&b, role, 16, 250), 200, "<PackedPolicySize>100<");
	s = assumed(&f, ROOT, form_with(&b, role, 16, 250));
	works(&f, &s);
	told(&f, ROOT, NULL, form_with(&b, role, 16, 251), 400, "<Code>PackedPolicyTooLarge</Code>");
	told(&f, ROOT, NULL, form_with(&b, role, 50, 1), 200, "<Credentials>");
	told(&f, ROOT, NULL, form_with(&b, role, 51, 1), 400, "at 'tags' failed to satisfy constraint: Member must have length less than or equal to 50");
	told(&f, ROOT, NULL, form_with(&b, role, 1, 257), 400, "less than or equal to 256");
	told(&f, ROOT, NULL, form_with(&b, role, 127, 1), 400, "more than 256 parameters");
	told(&f, ROOT, NULL, form_with(&b, role, 1, 70000), 400, "longer than 64 KB");
	buf_fini(&b);
	teardown(&f);
}

/* --- how sessions end --------------------------------------------------------------------------------------------- */

TEST(a_session_expires)
{
	struct fixture f;
	struct client hour = begin(&f), two = assumed(&f, USER("ann"), ASSUME("reader") "&DurationSeconds=7200");
	struct caller who;

	CHECK_INT(found_in(&f, &hour, 3500, &who), CALLERS_FOUND);
	CHECK_INT(found_in(&f, &hour, 3600, &who), CALLERS_EXPIRED);
	CHECK_INT(found_in(&f, &two, 7100, &who), CALLERS_FOUND);
	CHECK_INT(found_in(&f, &hour, 7100, &who), CALLERS_EXPIRED);
	CHECK_INT(found_in(&f, &two, 7200, &who), CALLERS_EXPIRED);
	teardown(&f);
}

TEST(a_session_ends_with_its_role_for_good)
{
	struct fixture f;
	struct client cached = begin(&f), unused = assumed(&f, USER("ann"), ASSUME("reader"));

	works(&f, &cached);
	record_delete(&f, ACCESS_ROLE, "reader");
	role_put(&f, "reader", 'C', BY_ANN, NULL);
	is_unknown(&f, &cached);
	is_unknown(&f, &unused);
	teardown(&f);
}

TEST(a_session_ends_with_the_key_that_began_it)
{
	struct fixture f;
	struct client s = begin(&f), roots = assumed(&f, ROOT, ASSUME("reader"));

	works(&f, &s);
	record_delete(&f, ACCESS_KEY, "ann");
	is_unknown(&f, &s);
	key_put(&f, "ann", "other", 0);
	is_unknown(&f, &s);
	works(&f, &roots);
	teardown(&f);
}

TEST(a_session_follows_its_role_but_a_request_keeps_its_caller)
{
	struct fixture f;
	struct client s = begin(&f);
	struct caller before, after;

	CHECK_INT(found_in(&f, &s, 0, &before), CALLERS_FOUND);
	caller_hold(&before);
	role_put(&f, "reader", 'B', BY_ANN, POLICY(MAY("Allow", "*", "*")));
	CHECK_INT(found_in(&f, &s, 0, &after), CALLERS_FOUND);
	CHECK_INT(after.policies.identity_n, 1);
	CHECK_INT(before.policies.identity_n, 0);
	CHECK(bytes_is(before.iam.role_arn, IAM "role/reader") && bytes_is(before.iam.tag[0].value, "red"));
	caller_release(&before);
	teardown(&f);
}

TEST(no_other_token_passes)
{
	struct fixture f;
	struct client s = begin(&f), other = assumed(&f, USER("ann"), ASSUME("reader")), changed = s;

	for (int cached = 0; cached < 2; cached++) {
		for (size_t i = 0; s.token[i] != '\0'; i++) {
			changed = s;
			changed.token[i] = s.token[i] == 'A' ? 'B' : 'A';
			is_unknown(&f, &changed);
			changed.token[i] = '\0';
			is_unknown(&f, &changed);
		}
		strcpy(changed.token, other.token);
		is_unknown(&f, &changed);
		works(&f, &s);
	}
	strcpy(s.secret, "wrong");
	told(&f, &s, LIMITS, "{}", 400, "#InvalidSignatureException");
	teardown(&f);
}

TEST(more_sessions_than_the_cache_holds)
{
	struct fixture f;
	struct client first = begin(&f);

	works(&f, &first);
	for (int i = 0; i <= CALLERS_SESSIONS_MAX; i++) {
		struct client s = assumed(&f, ROOT, ASSUME("reader"));
		struct caller who;

		CHECK_INT(found_in(&f, &s, 0, &who), CALLERS_FOUND);
	}
	works(&f, &first);
	teardown(&f);
}

/* --- other regions ------------------------------------------------------------------------------------------------ */

static void on_forward(struct http_req *http, const struct auth *auth)
{
	http_answer(http, 200, NULL, bytes_str(auth->unverified ? "passed on, unverified" : "passed on, verified"));
}

TEST(a_peer_judges_all_but_root_itself)
{
	static char region[] = "eu-west-1";
	struct cluster_peer peer = { .region = region };
	struct client root = *ROOT, ann = *USER("ann"), nobody = *USER("nobody");
	struct fixture f;
	struct client s = begin(&f);

	cluster.file.peers = &peer;
	cluster.file.peers_n = 1;
	f.r.api->forward = on_forward;
	root.region = ann.region = nobody.region = s.region = region;
	for (int i = 0; i < 2; i++) {
		f.r.origin_check.any_key = i;
		told(&f, &root, LIMITS, "{}", 200, "on, verified");
		told(&f, &ann, LIMITS, "{}", 200, "unverified");
		told(&f, &s, LIMITS, "{}", 200, "unverified");
		told(&f, &nobody, LIMITS, "{}", 200, i ? "on, verified" : "unverified");
		told(&f, &root, NULL, IDENTITY, 200, IAM "root");
		told(&f, &root, NULL, ASSUME("reader"), 200, "on, verified");
		told(&f, &ann, NULL, IDENTITY, 200, "unverified");
		strcpy(ann.secret, "the peer's");
		told(&f, &ann, LIMITS, "{}", 200, "unverified");
	}
	teardown(&f);
}

static const struct http_source inside = { .ip.s6_addr = { [10] = 0xff, 0xff, 10, 0, 0, 1 } },
				outside = { .ip.s6_addr = { [10] = 0xff, 0xff, 192, 0, 2, 1 } };

static void via(struct buf *head, struct bytes authorization)
{
	(void)authorization;
	buf_str(head, AUTH_VIA ": eu-west-1\r\n");
}

static void vouch(struct buf *head, struct bytes authorization, const struct http_source *from, const char *id, const char *secret)
{
	via(head, authorization);
	buf_str(head, VOUCH_HEADER ": ");
	vouch_put(head, from, authorization, &(struct cred_key){ .id = bytes_str(id), .secret = bytes_str(secret) });
	buf_str(head, "\r\n");
}

static void from_inside(struct buf *head, struct bytes authorization)
{
	vouch(head, authorization, &inside, "AKIATEST", "secret");
}

static void from_outside(struct buf *head, struct bytes authorization)
{
	vouch(head, authorization, &outside, "AKIATEST", "secret");
}

static void with_a_users_key(struct buf *head, struct bytes authorization)
{
	vouch(head, authorization, &inside, "ann", "secret");
}

static void with_a_wrong_secret(struct buf *head, struct bytes authorization)
{
	vouch(head, authorization, &inside, "AKIATEST", "guess");
}

static void of_another_request(struct buf *head, struct bytes authorization)
{
	authorization.n--;
	vouch(head, authorization, &inside, "AKIATEST", "secret");
}

TEST(only_a_peer_can_say_where_a_request_comes_from)
{
	void (*const unproven[])(struct buf *, struct bytes) = { via, with_a_users_key, with_a_wrong_secret, of_another_request };
	struct client ann = *USER("ann"), root = *ROOT;
	struct fixture f;

	begin(&f);
	role_put(&f, "r", 'C', POLICY(TRUSTS("user/ann", "sts:*", IF("IpAddress", "aws:SourceIp", "10.0.0.0/8"))), NULL);
	ann.source = outside;
	told(&f, &ann, NULL, ASSUME("r"), 403, "is not authorized");
	ann.more = from_inside;
	told(&f, &ann, NULL, ASSUME("r"), 200, "<Credentials>");
	ann.source = inside;
	ann.more = from_outside;
	told(&f, &ann, NULL, ASSUME("r"), 403, "is not authorized");
	for (size_t i = 0; i < ARRAY_LEN(unproven); i++) {
		ann.more = root.more = unproven[i];
		told(&f, &ann, LIMITS, "{}", 400, "#AccessDeniedException\",\"message\":\"Another region has passed this request on");
		works(&f, &root);
	}
	ann.more = NULL;
	told(&f, &ann, NULL, ASSUME("r"), 200, "<Credentials>");
	teardown(&f);
}

TEST(a_token_has_its_time_of_issue_if_every_router_can_read_it)
{
	struct fixture f;
	struct buf form = { 0 };

	begin(&f);
	for (unsigned tags = 49; tags <= 50; tags++)
		for (unsigned level = 8; level <= 9; level++) {
			struct caller who;
			struct client s;

			cluster.file.level = level;
			buf_clear(&form);
			buf_str(&form, ASSUME("reader"));
			for (unsigned i = 1; i <= tags; i++)
				buf_fmt(&form, "&Tags.member.%u.Key=k%u&Tags.member.%u.Value=v", i, i, i);
			buf_u8(&form, 0);
			s = assumed(&f, ROOT, (const char *)form.p);
			CHECK_INT(found_in(&f, &s, 0, &who), CALLERS_FOUND);
			CHECK_INT(who.iam.tags_n, tags + 1);
			CHECK_INT(who.iam.issued.n > 0, tags < 50 || level == 9);
		}
	buf_fini(&form);
	teardown(&f);
}

#define TESTS(X) X(each_kind_of_caller_has_its_identity) X(a_key_needs_its_present_secret_and_no_token) \
	X(without_current_records_only_root_is_served) X(without_access_key_nobody_becomes_root) X(with_any_key_a_known_caller_is_not_root) \
	X(a_session_that_any_key_has_let_begin_fails_without_it) X(only_root_may_call_the_relay) X(trust_in_the_account_needs_the_users_own_allow) \
	X(root_may_assume_any_role_of_this_account) X(conditions_of_a_trust_policy) X(tags_need_their_own_action_and_come_before_the_roles) \
	X(a_chain_of_roles) X(wrong_parameters_are_refused) X(limits) X(a_session_expires) X(a_session_ends_with_its_role_for_good) \
	X(a_session_ends_with_the_key_that_began_it) X(a_session_follows_its_role_but_a_request_keeps_its_caller) X(no_other_token_passes) \
	X(more_sessions_than_the_cache_holds) X(a_peer_judges_all_but_root_itself) X(only_a_peer_can_say_where_a_request_comes_from) \
	X(a_token_has_its_time_of_issue_if_every_router_can_read_it)

CHECK_MAIN(TESTS(CHECK_ONE))
