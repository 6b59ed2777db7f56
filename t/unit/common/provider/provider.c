/* provider: when a key is renewed.  Covers provider_process.c and provider_grant.c, too.  Nothing is sent. */
#include "provider/provider.h"

#include "provider/provider_process.h"
#include "provider/provider_role.h"
#include "aws_fixture.h"

#define END_US 1798041600000000u                 /* 2026-12-23T16:00:00Z */
#define JSON(id, more) "{\"Version\":1,\"AccessKeyId\":\"" id "\",\"SecretAccessKey\":\"hush\"" more "}"
#define PROCESS(id) "[default]\ncredential_process = echo '" JSON(id, ",\"Expiration\":\"2026-12-23T17:00:00+01:00\"") "'\n"
#define FILED(id) "[default]\naws_access_key_id = " id "\naws_secret_access_key = hush\n"

static bool signs_with(struct provider *k, uint64_t wall_us, const char *id)
{
	const struct cred_key *key = provider_get(k, wall_us);

	return key != NULL && bytes_is(key->id, id);
}

TEST(a_key_is_renewed_when_its_time_is_nearly_over)
{
	struct provider *fresh = provider_new(&(struct provider_opts){ .region = "here" }), *old = provider_new(&(struct provider_opts){ .region = "here" });
	const char *why;
	struct aws a;

	aws_begin(&a);
	aws_config(&a, PROCESS("ONE"));
	CHECK(signs_with(fresh, END_US - 3600000000u, "ONE") && signs_with(old, END_US - 1, "ONE"));
	aws_config(&a, PROCESS("TWO"));
	CHECK(signs_with(fresh, END_US - 3600000000u, "ONE") && signs_with(old, END_US - 1, "TWO"));
	aws_config(&a, "[default]\ncredential_process = false\n");
	CHECK(signs_with(old, END_US - 1, "TWO"));
	CHECK_INT(provider_error(old, &why), PROVIDER_REFUSED);
	CHECK_STR(why, "credential_process of the profile default: the command ended with code 1");
	provider_free(fresh);
	provider_free(old);
	aws_end(&a);
}

TEST(files_are_read_again_after_a_refusal)
{
	struct provider *k = provider_new(&(struct provider_opts){ .region = "here" });
	struct aws a;

	aws_begin(&a);
	CHECK(provider_get(k, END_US) == NULL);
	aws_config(&a, FILED("ONE"));
	CHECK(signs_with(k, END_US, "ONE") && !provider_renew(k, END_US));
	aws_config(&a, FILED("TWO"));
	CHECK(provider_renew(k, END_US) && signs_with(k, END_US, "TWO"));
	provider_free(k);
	aws_end(&a);
}

TEST(sharers_get_a_renewed_key_without_asking_again)
{
	struct provider *k = provider_new(&(struct provider_opts){ .region = "here" });
	struct cred *mine = NULL, *yours = NULL;
	char why[CRED_ERROR_MAX];
	struct aws a;
	bool changed;

	aws_begin(&a);
	aws_config(&a, FILED("ONE"));
	CHECK(provider_update(k, END_US, &mine, false, &changed, why) == PROVIDER_OK && changed);
	CHECK(provider_update(provider_share(k), END_US, &yours, false, &changed, why) == PROVIDER_OK && changed);
	aws_config(&a, FILED("TWO"));
	CHECK(provider_update(k, END_US, &mine, true, &changed, why) == PROVIDER_OK && changed);
	provider_free(k);
	aws_config(&a, FILED("THREE"));
	CHECK(provider_update(k, END_US, &yours, true, &changed, why) == PROVIDER_OK && bytes_is(cred_first(yours)->id, "TWO"));
	provider_free(k);
	cred_free(mine);
	cred_free(yours);
	aws_end(&a);
}

TEST(a_process_that_hangs_or_babbles_is_ended)
{
	char error[CRED_ERROR_MAX];
	struct provider_grant g;

	CHECK_INT(provider_process_run("p", "sleep 1000", 10, &g, error), PROVIDER_UNAVAILABLE);
	CHECK_STR(error, "credential_process of the profile p: the command timed out");
	CHECK_INT(provider_process_run("p", "yes", 600000, &g, error), PROVIDER_REFUSED);
	CHECK_STR(error, "credential_process of the profile p: the command prints too much output for a key");
}

TEST(wrong_answers_are_refused_without_showing_them)
{
	static const char *const texts[] = {
		"", "hush", "[]", "{\"AccessKeyId\":\"A\",\"SecretAccessKey\":\"hush\"}", JSON("", ""), JSON("a b", ""), JSON("A", "") "x",
		JSON("A", ",\"SessionToken\":\"hush\\r\\nHost: x\""), JSON("A", ",\"Expiration\":\"now\""), JSON("A", ",\"Expiration\":\"2026-13-01\""),
	};
	char error[CRED_ERROR_MAX];
	struct provider_grant g;

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
		CHECK(!provider_grant_read(bytes_str(texts[i]), PROVIDER_GRANT_PROCESS, "p", &g, error) && g.cred == NULL && strstr(error, "hush") == NULL);
	CHECK(provider_grant_read(BYTES_LIT(JSON("A", ",\"More\":{\"Token\":[]},\"Expiration\":\"2026-12-23T16:00:00.000001999Z\"")), PROVIDER_GRANT_PROCESS, "p",
		&g, error));
	CHECK(g.expires_us == END_US + 1 && cred_first(g.cred)->token.n == 0);
	cred_free(g.cred);
}

TEST(a_containers_token_goes_only_to_its_agent_or_over_tls)
{
	CHECK(provider_role_is_agent("http://127.0.0.2:81/x") && provider_role_is_agent("http://[::1]/") && provider_role_is_agent("https://agent.test/x"));
	CHECK(!provider_role_is_agent("http://agent.test/x") && !provider_role_is_agent("http://127.0.0.1.agent.test/"));
	CHECK(!provider_role_is_agent("http://127.0.0.1@agent.test/") && !provider_role_is_agent("ftp://127.0.0.1/") && !provider_role_is_agent(""));
}

CHECK_MAIN(X(a_key_is_renewed_when_its_time_is_nearly_over) X(files_are_read_again_after_a_refusal)
           X(sharers_get_a_renewed_key_without_asking_again) X(a_process_that_hangs_or_babbles_is_ended)
           X(wrong_answers_are_refused_without_showing_them) X(a_containers_token_goes_only_to_its_agent_or_over_tls))
