/* Covers: common/base/escape.c */
#include "base/escape.h"

#include <stdio.h>
#include <stdlib.h>

#include "check.h"
#include "json/json.h"

static char *shown(struct bytes text, const char *keep)
{
	static char s[4096];
	struct buf b = { 0 };

	escape_put(&b, text, keep);
	snprintf(s, sizeof s, "%.*s", (int)b.n, (const char *)b.p);
	buf_fini(&b);
	return s;
}

TEST(control_characters_are_escaped_and_nothing_else)
{
	CHECK_STR(shown(BYTES_LIT("a\nb\tc\x1b]0;x\x07\r\x7f"), ""), "a\\nb\\tc\\u001b]0;x\\u0007\\r\\u007f");
	CHECK_STR(shown(BYTES_LIT("\0"), ""), "\\u0000");
	CHECK_STR(shown(BYTES_LIT("\xc2\x80 \xc2\x9b" "31m \xc2\x9f \xc2\xa0"), ""), "\\u0080 \\u009b31m \\u009f \xc2\xa0");
	CHECK_STR(shown(BYTES_LIT("caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\x98\x80 \"\\"), ""), "caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\x98\x80 \"\\");
}

TEST(bytes_that_are_not_utf8_are_escaped_alone)
{
	CHECK_STR(shown(BYTES_LIT("\x9b" "31m\xff\xc3"), ""), "\\x9b31m\\xff\\xc3");
	CHECK_STR(shown(BYTES_LIT("\xe2\x82 \xc3\xa9"), ""), "\\xe2\\x82 \xc3\xa9");
}

TEST(what_is_to_be_kept_stays)
{
	CHECK_STR(shown(BYTES_LIT("a\tb\r\n\0"), "\n\t"), "a\tb\\r\n\\u0000");
}

TEST(json_means_the_same_afterwards)
{
	struct buf b = { 0 };
	struct json_read r;

	escape_put(&b, BYTES_LIT("{\"a\x7f\":\n\t\"\xc2\x9b\\n\"}"), "\n\t");
	json_read_init(&r, buf_view(&b), 4);
	CHECK(json_read_next(&r) == JSON_OBJECT);
	CHECK(json_read_next(&r) == JSON_KEY && bytes_is(r.str, "a\x7f"));
	CHECK(json_read_next(&r) == JSON_STRING && bytes_is(r.str, "\xc2\x9b\n"));
	json_read_fini(&r);
	buf_fini(&b);
}

CHECK_MAIN(X(control_characters_are_escaped_and_nothing_else) X(bytes_that_are_not_utf8_are_escaped_alone)
	   X(what_is_to_be_kept_stays) X(json_means_the_same_afterwards))
