/* text: byte order marks, and the ends of lines. */
#include "base/text.h"

#include "check.h"

static bool decodes_to(struct bytes saved, struct bytes wanted)
{
	struct buf text = { 0 };
	bool same;

	buf_bytes(&text, saved);
	text_decode(&text);
	same = bytes_eq(buf_view(&text), wanted);
	text_forget(&text);
	return same;
}

TEST(a_byte_order_mark_tells_the_encoding)
{
	CHECK(decodes_to(BYTES_NONE, BYTES_NONE));
	CHECK(decodes_to(BYTES_LIT("x\xe2\x82\xac"), BYTES_LIT("x\xe2\x82\xac")));
	CHECK(decodes_to(BYTES_LIT("\xef\xbb\xbfx\xe2\x82\xac"), BYTES_LIT("x\xe2\x82\xac")));
	CHECK(decodes_to(BYTES_LIT("\xff\xfex\0\xac\x20"), BYTES_LIT("x\xe2\x82\xac")));
	CHECK(decodes_to(BYTES_LIT("\xfe\xff\0x\x20\xac"), BYTES_LIT("x\xe2\x82\xac")));
	CHECK(decodes_to(BYTES_LIT("\xff\xfe"), BYTES_NONE));
}

TEST(what_is_not_utf16_stays)
{
	CHECK(decodes_to(BYTES_LIT("\xff\xfex\0y"), BYTES_LIT("\xff\xfex\0y")));
	CHECK(decodes_to(BYTES_LIT("\xff\xfe\0\xd8x\0"), BYTES_LIT("\xff\xfe\0\xd8x\0")));
}

TEST(lines_end_in_three_ways)
{
	static const char *const lines[] = { "a", "b", "c", "", "", "d" };
	struct bytes rest = BYTES_LIT("a\nb\r\nc\r\r\n\nd");

	for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
		CHECK(rest.n > 0 && bytes_is(text_line(&rest), lines[i]));
	CHECK_INT(rest.n, 0);
}

CHECK_MAIN(X(a_byte_order_mark_tells_the_encoding) X(what_is_not_utf16_stays) X(lines_end_in_three_ways))
