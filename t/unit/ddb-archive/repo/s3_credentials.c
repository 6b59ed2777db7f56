/* s3_credentials: when a key is renewed.  Covers s3_process.c and s3_grant.c, too.  Nothing is sent. */
#include "cmd/ddb-archive/repo/s3_credentials.h"

#include "cmd/ddb-archive/repo/s3_process.h"
#include "cmd/ddb-archive/repo/s3_role.h"
#include "s3_fixture.h"

#define END_US 1798041600000000u                 /* 2026-12-23T16:00:00Z */
#define JSON(id, more) "{\"Version\":1,\"AccessKeyId\":\"" id "\",\"SecretAccessKey\":\"hush\"" more "}"
#define PROCESS(id) "[default]\ncredential_process = echo '" JSON(id, ",\"Expiration\":\"2026-12-23T17:00:00+01:00\"") "'\n"
#define FILED(id) "[default]\naws_access_key_id = " id "\naws_secret_access_key = hush\n"

static bool signs_with(struct s3_credentials *k, uint64_t wall_us, const char *id)
{
	const struct cred_key *key = s3_credentials_get(k, wall_us);

	return key != NULL && bytes_is(key->id, id);
}

TEST(a_key_is_renewed_when_its_time_is_nearly_over)
{
	struct s3_credentials *fresh = s3_credentials_new(&(struct repo_options){ .region = "here" }), *old = s3_credentials_new(&(struct repo_options){ .region = "here" });
	const char *why;
	struct aws a;

	aws_begin(&a);
	aws_config(&a, PROCESS("ONE"));
	CHECK(signs_with(fresh, END_US - 3600000000u, "ONE") && signs_with(old, END_US - 1, "ONE"));
	aws_config(&a, PROCESS("TWO"));
	CHECK(signs_with(fresh, END_US - 3600000000u, "ONE") && signs_with(old, END_US - 1, "TWO"));
	aws_config(&a, "[default]\ncredential_process = false\n");
	CHECK(signs_with(old, END_US - 1, "TWO"));
	CHECK_INT(s3_credentials_error(old, &why), REPO_REFUSED);
	CHECK_STR(why, "credential_process of the profile default: the command ended with code 1");
	s3_credentials_free(fresh);
	s3_credentials_free(old);
	aws_end(&a);
}

TEST(files_are_read_again_after_a_refusal)
{
	struct s3_credentials *k = s3_credentials_new(&(struct repo_options){ .region = "here" });
	struct aws a;

	aws_begin(&a);
	CHECK(s3_credentials_get(k, END_US) == NULL);
	aws_config(&a, FILED("ONE"));
	CHECK(signs_with(k, END_US, "ONE") && !s3_credentials_renew(k, END_US));
	aws_config(&a, FILED("TWO"));
	CHECK(s3_credentials_renew(k, END_US) && signs_with(k, END_US, "TWO"));
	s3_credentials_free(k);
	aws_end(&a);
}

TEST(a_process_that_hangs_or_babbles_is_ended)
{
	char error[CRED_ERROR_MAX];
	struct s3_grant g;

	CHECK_INT(s3_process_run("p", "sleep 1000", 10, &g, error), REPO_UNAVAILABLE);
	CHECK_STR(error, "credential_process of the profile p: the command timed out");
	CHECK_INT(s3_process_run("p", "yes", 600000, &g, error), REPO_REFUSED);
	CHECK_STR(error, "credential_process of the profile p: the command prints far more than a key");
}

TEST(wrong_answers_are_refused_without_showing_them)
{
	static const char *const texts[] = {
		"", "hush", "[]", "{\"AccessKeyId\":\"A\",\"SecretAccessKey\":\"hush\"}", JSON("", ""), JSON("a b", ""), JSON("A", "") "x",
		JSON("A", ",\"SessionToken\":\"hush\\r\\nHost: x\""), JSON("A", ",\"Expiration\":\"now\""), JSON("A", ",\"Expiration\":\"2026-13-01\""),
	};
	char error[CRED_ERROR_MAX];
	struct s3_grant g;

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
		CHECK(!s3_grant_read(bytes_str(texts[i]), S3_GRANT_PROCESS, "p", &g, error) && g.cred == NULL && strstr(error, "hush") == NULL);
	CHECK(s3_grant_read(BYTES_LIT(JSON("A", ",\"More\":{\"Token\":[]},\"Expiration\":\"2026-12-23T16:00:00.000001999Z\"")), S3_GRANT_PROCESS, "p",
		&g, error));
	CHECK(g.expires_us == END_US + 1 && cred_first(g.cred)->token.n == 0);
	cred_free(g.cred);
}

TEST(a_containers_token_goes_only_to_its_agent_or_over_tls)
{
	CHECK(s3_role_is_agent("http://127.0.0.2:81/x") && s3_role_is_agent("http://[::1]/") && s3_role_is_agent("https://agent.test/x"));
	CHECK(!s3_role_is_agent("http://agent.test/x") && !s3_role_is_agent("http://127.0.0.1.agent.test/"));
	CHECK(!s3_role_is_agent("http://127.0.0.1@agent.test/") && !s3_role_is_agent("ftp://127.0.0.1/") && !s3_role_is_agent(""));
}

CHECK_MAIN(X(a_key_is_renewed_when_its_time_is_nearly_over) X(files_are_read_again_after_a_refusal) X(a_process_that_hangs_or_babbles_is_ended)
           X(wrong_answers_are_refused_without_showing_them) X(a_containers_token_goes_only_to_its_agent_or_over_tls))
