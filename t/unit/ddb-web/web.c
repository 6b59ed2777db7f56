/* The modules of ddb-web that decide. */
#include <stdlib.h>

#include "base/mem.h"
#include "check.h"
#include "cmd/ddb-web/backlog.h"
#include "cmd/ddb-web/guard.h"
#include "cmd/ddb-web/owners.h"
#include "cmd/ddb-web/read_only.h"
#include "cmd/ddb-web/allowed.h"

/* Frees b. */
static void check_text(struct buf *b, const char *wanted)
{
	char *text = buf_take_str(b);

	CHECK_STR(text, wanted);
	free(text);
}

static bool admits(const char *target, const char *host, const char *name, const char *value)
{
	const struct httpmsg m = {
		.path = bytes_str(target),
		.headers = { { BYTES_LIT("Host"), bytes_str(host) }, { bytes_str(name), bytes_str(value) } },
		.headers_n = 2,
	};
	struct bytes path;

	return guard_check(&m, "token", &path) == NULL;
}

TEST(the_token_is_the_whole_first_segment)
{
	static const char *const wrong[] = { "",      "*",       "/",       "token",    "//token",
		                             "/toke", "/tokens", "/TOKEN/", "/x/token/" };

	CHECK(admits("/token", "localhost", "", "") && admits("/token/a/b", "localhost", "", ""));
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
		CHECK(!admits(wrong[i], "localhost", "", ""));
}

TEST(the_host_is_one_of_three_names)
{
	static const char *const right[] = { "LocalHost:1", "127.0.0.1", "127.0.0.1:8800", "[::1]", "[::1]:80" };
	static const char *const wrong[] = { "",
		                             ":1",
		                             "127.0.0.11",
		                             "localhost1",
		                             "localhost.example",
		                             "a.localhost",
		                             "localhost:1@example",
		                             "0.0.0.0:8800" };

	for (size_t i = 0; i < ARRAY_LEN(right); i++)
		CHECK(admits("/token/", right[i], "", ""));
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
		CHECK(!admits("/token/", wrong[i], "", ""));
}

TEST(another_page_may_only_link_to_the_page)
{
	static const char *const wrong[] = { "", "null", "localhost:1", "https://localhost:1", "http://localhost:12" };

	CHECK(admits("/token/api/x", "localhost:1", "Origin", "http://localhost:1"));
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
		CHECK(!admits("/token/", "localhost:1", "Origin", wrong[i]));
	CHECK(admits("/token/", "localhost", "Sec-Fetch-Site", "cross-site"));
	CHECK(!admits("/token/api/x", "localhost", "Sec-Fetch-Site", "cross-site"));
}

/* In body, ` stands for a double quote. */
static bool reads(const char *op, const char *body)
{
	char *json = mem_str(body);
	bool does;

	for (char *p = json; (p = strchr(p, '`')) != NULL;)
		*p = '"';
	does = read_only_allows(bytes_str(op), bytes_str(json));
	free(json);
	return does;
}

TEST(only_listed_operations_read)
{
	static const char *const others[] = { "",
		                              "PutItem",
		                              "scan",
		                              "GetAndDelete",
		                              "Other.Scan",
		                              "Scan.PutItem",
		                              "DynamoDBStreams_20120810.PutItem",
		                              "DynamoDB_20120810.ExecuteStatement" };

	CHECK(reads("Scan", "") && reads("DynamoDBStreams_20120810.GetRecords", ""));
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		CHECK(!reads(others[i], "{`Statement`:`SELECT 1`}"));
}

TEST(selects_read)
{
	CHECK(reads("ExecuteStatement", "{`Statement`:`SELECT * FROM t WHERE a = 'open`}"));
	CHECK(reads("ExecuteStatement", "{`Statement`:` /* a */ /* b */ -- c\\r\\n sElEcT*FROM t; -- end`}"));
	CHECK(reads("ExecuteStatement", "{`Statement`:`SELECT * FROM t WHERE a = '; DELETE'`}"));
	CHECK(reads("ExecuteStatement", "{`Statement`:`SELECT ?`,`Parameters`:[{`M`:{`Statement`:{`S`:`DELETE`}}}]}"));
	CHECK(reads("ExecuteTransaction",
	            "{`TransactStatements`:[{`Statement`:`SELECT 1`},{`Statement`:`SELECT 2`}]}"));
}

TEST(no_write_hides_behind_a_select)
{
	static const char *const bodies[] = {
		"",
		"{}",
		"{`Statement`:``}",
		"{`Statement`:`SELECTED`}",
		"{`Statement`:`'select'`}",
		"{`Statement`:`-- SELECT\\nDELETE`}",
		"{`Statement`:`--\\rSELECT\\nDELETE`}",
		"{`Statement`:`/* /* */ SELECT */ DELETE`}",
		"{`Statement`:`/*/ DELETE -- */ SELECT`}",
		"{`Statement`:`SELECT 1; DELETE`}",
		"{`Statement`:`SELECT # ; DELETE`}",
		"{`Statement`:`SELECT ' ; DELETE`}",
		"{`Statement`:`SELECT /* ; DELETE`}",
		"{`Statement`:`SELECT #' ; DELETE --'`}",
		"{`Statement`:`SELECT 1`,`Statement`:`DELETE`}",
		"{`Statement`:`SELECT 1`,`St\\u0061tement`:`DELETE`}",
		"{`Statement`:`SELECT 1`,`statement`:`DELETE`}",
		"{`Statement`:`SELECT 1`}{`Statement`:`DELETE`}",
		"{`Statement`:[`DELETE`],`x`:{`Statement`:`SELECT 1`}}",
		"{`Statements`:[{`Statement`:`SELECT 1`},null,{`Statement`:`DELETE`}]}",
	};

	for (size_t i = 0; i < ARRAY_LEN(bodies); i++)
		if (reads("ExecuteStatement", bodies[i]) || reads("BatchExecuteStatement", bodies[i]))
			CHECK_STR(bodies[i], "refused");
}

/* wanted: the words, or the name of the malformed parameter. */
static void check_words(const char *path, const char *query, const char *wanted)
{
	struct buf words = { 0 };
	const char *malformed;
	struct form f;

	CHECK(form_init(&f, bytes_str(query), BYTES_NONE) == NULL);
	malformed = allowed_words(allowed_find(bytes_str(path)), &f, "/h", BYTES_LIT("k@r:"), &words);
	if (malformed != NULL)
		buf_set(&words, bytes_str(malformed));
	for (size_t i = 0; i < words.n; i++)
		words.p[i] = words.p[i] != 0 ? words.p[i] : '|';
	check_text(&words, wanted);
	form_fini(&f);
}

TEST(a_parameter_is_never_an_option)
{
	check_words("feed/tail", "table=--enable&from=--enable", "tail|--from=--enable|--|--enable|");
	check_words("feed/tail", "from=now%00--enable", "from");
	check_words("feed/trace", "errors=1&op=&table=t", "trace|--json|--home=/h|--table=t|--errors|");
	check_words("feed/trace", "errors=0", "errors");
}

TEST(hot_gets_a_qualified_name)
{
	check_words("report/hot", "table=t/i", "hot|--json|--keys=25|--home=/h|--|k@r:t/i|");
	check_words("report/hot", "table=a@b:t", "hot|--json|--keys=25|--home=/h|--|a@b:t|");
	check_words("report/hot", "table=", "hot|--json|--keys=25|--home=/h|");
}

static void check_lines(const struct backlog *b, uint64_t from, const char *wanted, uint64_t lost)
{
	struct buf json = { 0 };

	CHECK_INT(backlog_write(b, from, &(struct json_write){ .b = &json }), lost);
	check_text(&json, wanted);
}

TEST(a_backlog_has_whole_lines_and_counts_the_lost_ones)
{
	struct backlog b;

	backlog_init(&b, 12);
	backlog_add(&b, BYTES_LIT("a\n\nb"));
	check_lines(&b, 0, "\"a\",\"\"", 0);
	backlog_add(&b, BYTES_LIT("c\nlonger than it may be\n"));
	check_lines(&b, 2, "\"bc\"", 1);
	backlog_add(&b, BYTES_LIT("\xff\n"));
	check_lines(&b, 0, "\"bc\",\"\\\\xff\"", 3);
	check_lines(&b, b.next, "", 0);
	backlog_fini(&b);
}

TEST(owners_are_counted_without_the_shared_tables)
{
	static const char *const names[] = { "a@r:one", "a@r:two", "b_@r+0123456789abcdef:one", "sharedDb@:one" };
	struct buf tables = { 0 }, json = { 0 };
	struct upstream_owner user;

	CHECK(!owners_parse(BYTES_LIT("a"), &user) && !owners_parse(BYTES_LIT("a/r/s"), &user));
	CHECK(owners_parse(BYTES_LIT("a/r"), &user));
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		buf_lenbytes(&tables, bytes_str(names[i]));
	owners_write(buf_view(&tables), user, &json);
	check_text(&json, "[{\"access_key\":\"a\",\"region\":\"r\",\"tables\":2,\"exact\":true,\"own\":true},"
	                  "{\"access_key\":\"b_\",\"region\":\"r\",\"tables\":1,\"exact\":false,\"own\":false}]");
	buf_fini(&tables);
}

#define TESTS(X)                                              \
	X(the_token_is_the_whole_first_segment)               \
	X(the_host_is_one_of_three_names)                     \
	X(another_page_may_only_link_to_the_page)             \
	X(only_listed_operations_read)                        \
	X(selects_read)                                       \
	X(no_write_hides_behind_a_select)                     \
	X(a_parameter_is_never_an_option)                     \
	X(hot_gets_a_qualified_name)                          \
	X(a_backlog_has_whole_lines_and_counts_the_lost_ones) \
	X(owners_are_counted_without_the_shared_tables)
CHECK_MAIN(TESTS(CHECK_ONE))
