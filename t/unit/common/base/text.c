/* text: byte order marks, the ends of lines, and classes of characters and words. */
#include "base/text.h"

#include <ctype.h>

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

TEST(classes_are_those_of_the_c_locale)
{
	for (int c = 0; c < 256; c++) {
		struct bytes v = { &(uint8_t){ (uint8_t)c }, 1 }, flipped = { &(uint8_t){ (uint8_t)(c ^ 32) }, 1 };

		CHECK_INT(text_is_word(v, "_", 1), isalnum(c) || c == '_');
		CHECK_INT(text_is_token(v, 1), isgraph(c) != 0);
		CHECK_INT(text_is_printable(v), !iscntrl(c));
		CHECK_INT(text_trim_space(v).n, !isspace(c));
		CHECK_INT(text_count_digits(v), isdigit(c) != 0);
		CHECK_INT(text_hex_digit(v.p[0]) >= 0, isxdigit(c) != 0);
		CHECK_INT(text_eq_any_case(v, flipped), isalpha(c) != 0);
	}
}

TEST(words_and_strings_are_neither_empty_nor_too_long)
{
	char out[3];

	CHECK(!text_is_word(BYTES_NONE, "", 2) && !text_is_word(BYTES_LIT("abc"), "", 2));
	CHECK(!text_is_token(BYTES_NONE, 2) && !text_is_token(BYTES_LIT("abc"), 2));
	CHECK(!text_to_string(BYTES_NONE, out, sizeof out) && !text_to_string(BYTES_LIT("abc"), out, sizeof out));
	CHECK(text_to_string(BYTES_LIT("ab"), out, sizeof out));
	CHECK_STR(out, "ab");
}

TEST(a_cut_splits_no_character)
{
	CHECK_INT(text_cut(BYTES_LIT("x\xe2\x82\xac"), 3).n, 1);
	CHECK_INT(text_cut(BYTES_LIT("x\xe2\x82\xac"), 4).n, 4);
	CHECK_INT(text_cut(BYTES_LIT("\x82\x82\x82"), 2).n, 0);
}

CHECK_MAIN(X(a_byte_order_mark_tells_the_encoding) X(what_is_not_utf16_stays) X(lines_end_in_three_ways)
           X(classes_are_those_of_the_c_locale) X(words_and_strings_are_neither_empty_nor_too_long) X(a_cut_splits_no_character))
