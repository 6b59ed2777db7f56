/* layout: text fits the line, and commands stay fit for a shell. */
#include "cli/layout.h"

#include "check.h"

#define TEN "0123456789"
#define SIXTY TEN TEN TEN TEN TEN TEN

static void expect(bool wraps, bool is_command, const char *text, const char *wanted)
{
	struct buf out = { 0 };
	struct layout p = { .out = &out, .wraps = wraps };

	layout_label(&p, LAYOUT_RED, "", 2);
	if (is_command)
		layout_command(&p, 2, text);
	else
		layout_text(&p, text);
	buf_u8(&out, 0);
	CHECK_STR((const char *)out.p + 2, wanted);
	buf_fini(&out);
}

TEST(text_is_wrapped_and_escaped)
{
	expect(true, false, SIXTY TEN " 1234567 a", SIXTY TEN " 1234567\n  a\n");
	expect(true, false, SIXTY TEN TEN, SIXTY TEN "01234567\n  89\n");
	expect(true, false, "a\033[2J\n` \\", "a\\u001b[2J\\n` \\\n");
	expect(false, false, SIXTY " " SIXTY, SIXTY " " SIXTY "\n");
}

TEST(a_command_stays_whole_or_is_continued)
{
	expect(true, false, SIXTY " run `ddb node balance on`;", SIXTY " run\n  `ddb node balance on`;\n");
	expect(true, false, "`a " SIXTY " " SIXTY "`", "`a " SIXTY " \\\n    " SIXTY "`\n");
	expect(true, true, SIXTY " 'a " SIXTY "' && b", SIXTY " \\\n    'a " SIXTY "' &&\n  b\n");
	expect(true, true, "a " SIXTY SIXTY, "a \\\n" SIXTY SIXTY "\n");
	expect(true, true, SIXTY " --home /" TEN, SIXTY " \\\n    --home /" TEN "\n");
	expect(true, true, "a && b", "a && b\n");
}

CHECK_MAIN(X(text_is_wrapped_and_escaped) X(a_command_stays_whole_or_is_continued))
