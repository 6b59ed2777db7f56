/* common/cli/report.c: the same rows as a table and as JSON. */
#include "cli/report.h"

#include <stdlib.h>

#include "base/mem.h"
#include "check.h"

/* Does `rows` print that?  Blanks at the end of a line do not count: versions of libsmartcols differ in them. */
static void expect(void (*rows)(struct report *), bool json, const char *wanted)
{
	struct buf out = { 0 }, text = { 0 };
	struct report r;

	report_begin(&r, json);
	rows(&r);
	report_end_in(&r, &out);
	for (size_t i = 0; i < out.n; i++) {
		while (out.p[i] == '\n' && text.n > 0 && text.p[text.n - 1] == ' ')
			text.n--;
		buf_u8(&text, out.p[i]);
	}
	buf_u8(&text, 0);
	CHECK_STR((const char *)text.p, wanted);
	buf_fini(&text);
	buf_fini(&out);
}

static void all_forms(struct report *r)
{
	REPORT_ROW(r, { "a_text", .text = "x\"" }, { "key", REPORT_JSON, .text = "{\"k\":1}" },
	           { "up", REPORT_BOOL, .number = 1 }, { "time", REPORT_TIME, .number = 1500000 },
	           { "number", REPORT_NUMBER, .number = 7 }, { "digits", REPORT_DIGITS, .text = "8" },
	           { "size", REPORT_BYTES, .number = 1536 }, { "lag", REPORT_SECONDS, .number = 9 },
	           { "rate", REPORT_REAL, .real = 2.54, .decimals = 1 });
}

TEST(each_form_appears_in_the_table_and_in_json)
{
	expect(all_forms, false,
	       "A TEXT KEY     UP  TIME                 NUMBER DIGITS SIZE LAG RATE\n"
	       "x\"     {\"k\":1} yes 1970-01-01T00:00:01Z      7      8 1.5K  9s  2.5\n");
	expect(all_forms, true,
	       "{\"a_text\":\"x\\\"\",\"key\":{\"k\":1},\"up\":true,\"time\":\"1970-01-01T00:00:01.500000Z\",\"number\":7,"
	       "\"digits\":8,\"size\":1536,\"lag\":9,\"rate\":2.5}\n");
}

static void differences(struct report *r)
{
	REPORT_ROW(r, { "up", REPORT_BOOL, .number = 0, .title = "STATE", .shown = report_fmt(r, "do%s", "wn") },
	           { "none", .none = true }, { "zero", REPORT_TIME, .number = 0 }, { "absent", .absent = true },
	           { "hidden", .text = "h", .hidden = true },
	           { .title = "only", .text = report_keep(r, mem_str("t")) });
}

TEST(table_and_json_can_differ)
{
	expect(differences, false, "STATE NONE ZERO ABSENT only\ndown  -    -           t\n");
	expect(differences, true, "{\"up\":false,\"none\":null,\"zero\":null,\"hidden\":\"h\"}\n");
}

static void unsorted(struct report *r)
{
	REPORT_ROW(r, { "name", .text = "b" });
	REPORT_ROW(r, { "more", .text = "\033" }, { "name", .text = "a" });
	report_sort(r);
}

TEST(a_later_row_adds_a_column_and_only_tables_are_sorted)
{
	expect(unsorted, false, "NAME MORE\na    \\x1b\nb\n");
	expect(unsorted, true, "{\"name\":\"b\"}\n{\"more\":\"\\u001b\",\"name\":\"a\"}\n");
}

TEST(no_rows_print_nothing)
{
	expect(report_sort, false, "");
	expect(report_sort, true, "");
}

#define TESTS(X)                                                 \
	X(each_form_appears_in_the_table_and_in_json)            \
	X(table_and_json_can_differ)                             \
	X(a_later_row_adds_a_column_and_only_tables_are_sorted) \
	X(no_rows_print_nothing)

CHECK_MAIN(TESTS(CHECK_ONE))
