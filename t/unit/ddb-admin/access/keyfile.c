/* keyfile: the forms that `ddb key import` reads, and what it says of malformed ones. */
#include "cmd/ddb-admin/access/keyfile.h"

#include "base/mem.h"
#include "check.h"

#define HEAD "{\"ddb_access\":1}\n"
#define USER "{\"user\":\"ann\",\"id\":\"AIDAAAAAAAAAAAAAAAAA2\""
#define KEY "{\"access_key_id\":\"AKIA1\",\"secret_access_key\":\"hush\",\"user\":\"ann\""

static bool note(void *arg, struct keyfile_entry *e)
{
	buf_fmt(arg, "%u:%.*s", e->line, BYTES_ARG(e->record.name));
	if (e->record.kind == ACCESS_KEY)
		buf_fmt(arg, ":%.*s:%.*s", BYTES_ARG(e->secret), BYTES_ARG(e->record.user));
	buf_str(arg, " ");
	return true;
}

/* The entries of text, or why it is refused. */
static const char *outcome(const char *text, const char *section, char out[ACCESS_WHY_MAX])
{
	struct buf seen = { 0 };

	buf_str(&seen, "ok ");
	if (keyfile_read(bytes_str(text), &(struct keyfile_reader){ section, note, &seen }, out))
		snprintf(out, ACCESS_WHY_MAX, "%.*s", BYTES_ARG(seen));
	buf_fini(&seen);
	return out;
}

TEST(each_form_gives_its_keys)
{
	static const char *const cases[][2] = {
		{ "# mine\n[a]\nAWS_ACCESS_KEY_ID=AKIA1\naws_secret_access_key: x/y=\n[role]\nrole_arn = r\n", "ok 2:AKIA1:x/y=:a " },
		{ "Access key ID,Secret access key\r\nAKIA1,hush\r\n\r\n", "ok 2:AKIA1:hush: " },
		{ "User name,Password,Access key ID,Secret access key\nbob,\"p,w\",,\nann,,AKIA1,hush", "ok 3:AKIA1:hush:ann " },
		{ "User Name\tAccess Key Id\tSecret Access Key\n\"ann\"\tAKIA1\thush\n", "ok 2:AKIA1:hush:ann " },
		{ "{\n\"AccessKey\":{\"UserName\":\"ann\",\"Status\":\"Active\",\"AccessKeyId\":\"AKIA1\",\"SecretAccessKey\":\"hush\"}}",
		  "ok 1:AKIA1:hush:ann " },
		{ HEAD USER "}\r\n\r\n" KEY "}\r\n{\"end\":2}\r\n", "ok 2:ann 4:AKIA1:hush:ann " },
		{ HEAD "{\"end\":0}", "ok " },
	};
	char out[ACCESS_WHY_MAX];

	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		CHECK_STR(outcome(cases[i][0], NULL, out), cases[i][1]);
}

TEST(a_section_is_read_alone)
{
	static const char text[] = "[a]\naws_access_key_id=ASIA1\naws_secret_access_key=x\naws_session_token=t\n"
	                           "[b]\naws_access_key_id=AKIA2\naws_secret_access_key=y\n";
	char out[ACCESS_WHY_MAX];

	CHECK(strstr(outcome(text, NULL, out), "line 1: this key is temporary") != NULL);
	CHECK_STR(outcome(text, "b", out), "ok 5:AKIA2:y:b ");
	CHECK_STR(outcome(text, "c", out), "there is no section [c] with a key");
}

TEST(a_malformed_file_is_refused_without_quoting_it)
{
	static const char *const cases[][2] = {
		{ "AKIA1 hush\n", "this is not a credentials file" },
		{ "[a]\nregion = x\n", "there is no key in it" },
		{ "[a]\naws_access_key_id = AKIA1\nhush\n", "line 3: this is neither" },
		{ "[a]\naws_access_key_id = AKIA1\n", "line 1: the secret access key is missing" },
		{ "[a]\naws_access_key_id = hush/hush\naws_secret_access_key = AKIA1\n", "line 1: the access key id is" },
		{ "Access key ID,Secret access key\nAKIA1,hush hush\n", "line 2: the secret access key is" },
		{ "Access key ID,Secret access key\nAKIA1,\"hush\n", "line 2: " },
		{ "Access key ID,Status\nAKIA1,hush\n", "there is no column" },
		{ "{\"AccessKey\":{\"SecretAccessKey\":\"hush\"", "line 1: this is not what" },
		{ "{\"ddb_access\":2}\n", "the first line is not" },
		{ HEAD USER "}\n", "line 2: the export is cut off" },
		{ HEAD KEY "}\n{\"end\":2}\n", "line 3: the export had 2" },
		{ HEAD "{\"end\":0}\n" KEY "}\n", "line 3: there is more" },
		{ HEAD KEY ",\"boundary\":{}}\n", "line 2: this is not a user" },
		{ HEAD KEY ",\"policies\":{\"p\":{}}}\n", "line 2: this is not a user" },
		{ HEAD KEY ",\"expires\":\"1970-01-01T00:00:00Z\"}\n", "line 2: this is not a user" },
		{ HEAD USER ",\"policies\":{\"p\":{}}}\n", "line 2: policy p: " },
	};
	char out[ACCESS_WHY_MAX];

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		CHECK(strstr(outcome(cases[i][0], NULL, out), "hush") == NULL);
		out[strlen(cases[i][1])] = '\0';
		CHECK_STR(out, cases[i][1]);
	}
}

CHECK_MAIN(X(each_form_gives_its_keys) X(a_section_is_read_alone) X(a_malformed_file_is_refused_without_quoting_it))
