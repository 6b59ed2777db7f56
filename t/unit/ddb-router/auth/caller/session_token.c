/* cmd/ddb-router/auth/caller/session_token.c: a token of the first form still opens, and only with its key id. */
#include "base/file.h"
#include "check.h"
#include "cmd/ddb-router/auth/caller/session_token.h"

static const struct access_seal seal = { "0123456789abcdef0123456789abcde" };

TEST(the_golden_token_opens)
{
	char text[SESSION_TOKEN_BYTES_MAX] = "";
	FILE *f = fopen("t/golden/session-token-v1.txt", "r");
	struct buf plain = { 0 };
	struct session_token t;

	CHECK(f != NULL && fgets(text, sizeof text, f) != NULL && fclose(f) == 0);
	text[strcspn(text, "\n")] = '\0';
	CHECK(!session_token_get(&seal, BYTES_LIT("ASIAOTHER"), bytes_str(text), &plain, &t));
	buf_clear(&plain);
	CHECK(session_token_get(&seal, BYTES_LIT("ASIAGOLDEN"), bytes_str(text), &plain, &t));
	CHECK(bytes_is(t.secret, "secret") && bytes_is(t.role, "deploy") && bytes_is(t.role_id, "AROA1") && bytes_is(t.name, "ci"));
	CHECK(t.expires_s == 1798000000 && bytes_is(t.policy, "{}"));
	CHECK(bytes_is(t.origin.key_id, "AKIA1") && t.origin.check == 7 && !t.origin.unchecked);
	CHECK(t.issued.n == 0);
	CHECK(t.tags_n == 1 && bytes_is(t.tag[0].key, "team") && bytes_is(t.tag[0].value, "music"));
	buf_fini(&plain);
}

TEST(the_golden_token_of_level_9_has_50_tags_and_its_time)
{
	struct buf text = { 0 }, plain = { 0 };
	struct session_token t;

	CHECK(file_read("t/golden/session-token-v9.txt", &text) == 0);
	CHECK(session_token_get(&seal, BYTES_LIT("ASIAGOLDEN"), (struct bytes){ text.p, text.n - 1 }, &plain, &t));
	CHECK(bytes_is(t.issued, "2026-12-23T03:26:40.250000Z") && t.expires_s == 1798000000 && bytes_is(t.role, "deploy"));
	CHECK(t.tags_n == 50 && bytes_is(t.tag[49].key, "k49") && bytes_is(t.tag[49].value, "v"));
	buf_fini(&text);
	buf_fini(&plain);
}

CHECK_MAIN(X(the_golden_token_opens) X(the_golden_token_of_level_9_has_50_tags_and_its_time))
