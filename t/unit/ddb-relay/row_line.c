/* cmd/ddb-relay/row_line.c: push reads what pull prints, and says what is wrong with any other line. */
#include <string.h>

#include "check.h"
#include "cmd/ddb-relay/row_line.h"

#define VERSION "'version':{'time':'2026-12-23T16:00:00.000001Z','region':'west'}"

/* Reads a line with ' for ", and prints it again.  Returns that, or the message. */
static const char *again(const char *line)
{
	static char text[1024];
	struct table t = { .name = BYTES_LIT("notes"), .key = { .part = { { BYTES_LIT("id"), ITEM_S } }, .n = 1, .hash_n = 1 } };
	struct global g = { .n = 1, .member = { { BYTES_LIT("west"), 1, GLOBAL_ACTIVE } } };
	struct buf key = { 0 }, out = { 0 };
	enum row_line_kind kind;
	struct row_line l;

	snprintf(text, sizeof text, "%s", line);
	for (char *p = text; (p = strchr(p, '\'')) != NULL;)
		*p = '"';
	row_line_init(&l);
	kind = row_line_read(&l, bytes_str(text));
	if (kind == ROW_LINE_ROW && row_line_key(&l, &t.key, &key))
		CHECK(row_line_put_row(&out, &t, &g, buf_view(&key), l.item, l.version, l.written) && out.p[--out.n] == '\n');
	else
		buf_str(&out, kind == ROW_LINE_BLANK ? "blank" : kind == ROW_LINE_BEGIN ? "begin" : kind == ROW_LINE_END ? "end" : l.message);
	snprintf(text, sizeof text, "%.*s", BYTES_ARG(out));
	for (char *p = text; (p = strchr(p, '"')) != NULL;)
		*p = '\'';
	row_line_fini(&l);
	buf_fini(&key);
	buf_fini(&out);
	return text;
}

TEST(rows_come_back_unchanged)
{
	static const char *const lines[] = {
		"{'table':'notes','key':{'id':{'S':'1'}},'item':{'b':{'BS':['AA==']},'id':{'S':'1'}}," VERSION "}",
		"{'table':'notes','key':{'id':{'S':'1'}},'deleted':true," VERSION "}",
		"{'table':'notes','key':{'id':{'S':'1'}},'deleted':true," VERSION ",'written':'2026-12-24T16:00:00.000000Z'}",
		"{'table':'notes','key':{'id':{'S':'1'}},'item':{'id':{'S':'1'}},'version':{'time':'1970-01-01T00:00:00.000001Z','region':0}}",
		"{'table':'notes','key':{'id':{'S':'1'}},'deleted':true,'version':{'time':'2026-01-01T00:00:00.000000Z','region':4294967295}}",
	};

	for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
		CHECK_STR(again(lines[i]), lines[i]);
}

TEST(people_may_reorder_members_and_leave_out_the_key)
{
	CHECK_STR(again(" {'version':{'region':'west','time':1798041600000001},'new':[1],'item':{'id':{'S':'1'}},'table':'notes'}\r\n"),
	          "{'table':'notes','key':{'id':{'S':'1'}},'item':{'id':{'S':'1'}}," VERSION "}");
	CHECK_STR(again(" \r\n"), "blank");
	CHECK_STR(again("{'begin':'notes','region':'west'}"), "begin");
	CHECK_STR(again("{'end':'notes','rows':0}"), "end");
}

TEST(a_bad_line_is_told_what_is_wrong)
{
	static const char *const cases[][2] = {
		{ "{'table':'notes','item':{'id':{'S':'1", "not JSON at byte" },
		{ "{'end':'notes'} x", "not JSON at byte" },
		{ "[]", "a line must be a JSON object" },
		{ "{'id':'1'}", "'table' is missing" },
		{ "{'table':'#ledger'}", "a table's name has" },
		{ "{'table':'notes','end':'notes'}", "a line has only one of" },
		{ "{'table':'notes','item':{'id':{'S':'1'}}}", "'version' is missing" },
		{ "{'table':'notes','version':7}", "'version' must have" },
		{ "{'table':'notes','version':{'time':'now','region':'a'}}", "the time of the version" },
		{ "{'table':'notes','written':'now'}", "'written' must be like" },
		{ "{'table':'notes','version':{'region':4294967296}}", "the region of the version" },
		{ "{'table':'notes','key':{'id':{'S':'1'}}," VERSION "}", "a row has either" },
		{ "{'table':'notes','item':{'id':{'S':'1'}},'deleted':true," VERSION "}", "a row has either" },
		{ "{'table':'notes','deleted':true," VERSION "}", "'key' is missing" },
		{ "{'table':'notes','item':{'id':'1'}," VERSION "}", "'item' is not valid DynamoDB JSON" },
		{ "{'table':'notes','item':{'id':{'N':'1'}}," VERSION "}", "'item' must have the key attribute id, of type S" },
		{ "{'table':'notes','key':{'id':{'S':'1'},'x':{'S':'1'}},'deleted':true," VERSION "}", "'key' has other attributes" },
		{ "{'table':'notes','key':{'id':{'S':'2'}},'item':{'id':{'S':'1'}}," VERSION "}", "'key' is not the key of 'item'" },
	};

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		char start[64];

		snprintf(start, sizeof start, "%.*s", (int)strlen(cases[i][1]), again(cases[i][0]));
		CHECK_STR(start, cases[i][1]);
	}
}

CHECK_MAIN(X(rows_come_back_unchanged) X(people_may_reorder_members_and_leave_out_the_key) X(a_bad_line_is_told_what_is_wrong))
