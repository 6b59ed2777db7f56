/* cmd/ddb-archive, import_file: which items the files of an import have, and that nothing of them is left out without a word. */
#include "check.h"
#include "import_fixture.h"
#include "json/pjson.h"

#define MB ((size_t)1 << 20)

/*
 * The file is head, then unit so many times, then tail.
 * want: a line for each plain item, "!LINE WHY" for what is refused, "!!LINE WHY" if the rest of the file is.
 */
static void reads_long(int form, const char *head, const char *unit, size_t times, const char *tail, const char *want)
{
	struct buf text = { 0 }, out = { 0 };
	enum import_file_result r = IMPORT_FILE_ITEM;
	struct import_fixture x;

	buf_str(&text, head);
	for (size_t i = 0; i < times; i++)
		buf_str(&text, unit);
	buf_str(&text, tail);
	import_fixture_open(&x, form, buf_view(&text));
	x.file.window.max = 2 * MB;
	while (r != IMPORT_FILE_FAILED && (r = import_file_next(&x.file, &x.item)) != IMPORT_FILE_END) {
		if (r == IMPORT_FILE_ITEM)
			pjson_write_item(&(struct json_write){ .b = &out }, item_build_view(&x.item));
		else
			buf_fmt(&out, "%s%d %s", r == IMPORT_FILE_FAILED ? "!!" : "!", (int)x.file.line, x.file.message);
		buf_u8(&out, '\n');
	}
	buf_u8(&out, 0);
	CHECK_STR((const char *)out.p, want);
	import_fixture_close(&x);
	buf_fini(&text);
	buf_fini(&out);
}

static void reads(int form, const char *text, const char *want)
{
	reads_long(form, text, "", 0, "", want);
}

#define SIXTEEN(s) s s s s s s s s s s s s s s s s
#define A "{\"id\":\"a\"}\n"
#define Z "{\"id\":\"z\"}\n"
#define ION_A "{Item:{id:\"a\"}}\n"
#define ION_Z "{Item:{id:\"z\"}}\n"
#define JSON_Z "{\"Item\":{\"id\":{\"S\":\"z\"}}}\n"

TEST(csv_keeps_blanks)
{
	reads(IMPORT_CSV, "id, v\na,1\n a,2 \n  \n , \n", "{\" v\":\"1\",\"id\":\"a\"}\n{\" v\":\"2 \",\"id\":\" a\"}\n{\" v\":\" \",\"id\":\" \"}\n");
	reads(IMPORT_CSV, "id\n \n\n", "{\"id\":\" \"}\n");
	reads(IMPORT_CSV, "id,n,b\na, 7 , AQ==\nz, , \n", "{\"b\":\"AQ==\",\"id\":\"a\",\"n\":7}\n" Z);
}

TEST(a_bad_header_fails_the_file)
{
	reads(IMPORT_CSV, "id,L\xe4nge\na,1\n", "!!1 the header: not UTF-8 but perhaps Windows-1252: convert the file with iconv -f cp1252 -t utf-8\n");
	reads(IMPORT_CSV, "\nid,v,,,v\n", "!!2 the header: two columns have the same name\n");
	reads_long(IMPORT_CSV, "id,", "v", 65536, "\na,1\n", "!!1 the header: " ITEM_NAME_TOO_LARGE "\n");
	reads_long(IMPORT_CSV, "id", ",", 65536, "\n", "!!1 the header: more than 65536 columns\n");
}

TEST(lines_of_a_cell_are_no_rows)
{
	reads_long(IMPORT_CSV, "id,v\nb,\"", SIXTEEN("x"), MB / 16, "\nc,1\n\"\nz,\n", "!2 " ITEM_TOO_LARGE "\n" Z);
	reads_long(IMPORT_CSV, "id,v\na,\nb,\"", SIXTEEN("x"), 3 * MB / 16, "\nc,1\n\"\nz,\n",
	      A "!!3 a row of more than 2 MB; perhaps a quote is not closed\n");
	reads(IMPORT_CSV, "id,v\nb,\"\nc,1\n\"!\nz,\n", "!4 text after a closing quote (lines 2 to 4 are left out)\n" Z);
	reads_long(IMPORT_CSV, "id,v\nb,\"", "\nc,1", 20000, "\n", "!2 a quote that is not closed (lines 2 to 20002 are left out)\n");
	reads(IMPORT_CSV, "id,v\nb,\"\nc,1\ncut o", "!2 a quote that is not closed (lines 2 to 4 are left out)\n");
}

TEST(ion_loses_nothing_behind_blanks_and_comments)
{
	reads_long(IMPORT_ION, ION_A, SIXTEEN(" "), 3 * MB / 16, ION_Z, A Z);
	reads_long(IMPORT_ION, ION_A, "/* a comment */\n", 3 * MB / 16, ION_Z, A Z);
	reads(IMPORT_ION, "// old Mac\r" ION_Z, Z);
	reads(IMPORT_ION, ION_A "/* \n" ION_Z, A "!2 a comment that is not closed (lines 2 to 3 are left out)\n");
	reads_long(IMPORT_ION, ION_A "/*", SIXTEEN(" "), 3 * MB / 16, "*/" ION_Z,
	      A "!!2 an item or a comment of more than 2 MB; perhaps it is not closed\n");
}

TEST(ion_goes_on_behind_an_item_and_not_inside_it)
{
	reads(IMPORT_ION, "{Item:{t:nan,v:'''\n" ION_A "''', /*\n" ION_A "*/ l:[\n" ION_A "], b:{{////}}}}\n" ION_Z,
	      "!1 a symbol, which has no type in DynamoDB: strings have quotes, \"..\" (lines 1 to 7 are left out)\n" Z);
	reads(IMPORT_ION, "{Item:{id:\"b\",\n" ION_A ION_Z, "!2 unexpected character\n" A Z);
	reads(IMPORT_ION, "[{Item:{a:1,a:2}}," ION_Z "]", "!1 two attributes of the same name\n" Z);
}

TEST(ion_has_the_rules_of_put_item)
{
	reads(IMPORT_ION, "{Item:{id:\"a\",'':1}}\n" ION_Z, "!1 " ITEM_NAME_EMPTY "\n" Z);
	reads(IMPORT_ION, "{Item:{v:" SIXTEEN("[[") "1" SIXTEEN("]]") "}}\n" ION_Z, "!1 " ITEM_TOO_DEEP "\n" Z);
	reads_long(IMPORT_ION, "{Item:{v:\"", SIXTEEN("x"), MB / 32, "\"}}\n" ION_Z, "!1 " ITEM_TOO_LARGE "\n" Z);
}

TEST(ion_has_limits)
{
	reads_long(IMPORT_ION, "{Item:{id:", "x::", IMPORT_ION_ANNOTATIONS_MAX, "\"a\"}}", A);
	reads_long(IMPORT_ION, "{Item:{id:", "x::", 300000, "\"a\"}}\n" ION_Z, "!1 a value with more than 32 annotations\n" Z);
	reads_long(IMPORT_ION, "{Item:{id:", "[", 300000, "}}\n" ION_Z, "!1 nested too deeply\n" Z);
}

TEST(objects_inside_too_long_an_object_are_no_items)
{
	reads_long(IMPORT_JSON, "{\"v\":\"", SIXTEEN("x"), 3 * MB / 16, "\",\"l\":[\n" JSON_Z "]}\n" JSON_Z, "!1 more than 2 MB\n" Z);
	reads_long(IMPORT_JSON, "{\"v\":\"", SIXTEEN("x"), 3 * MB / 16, "\"\n" JSON_Z, "!1 more than 2 MB\n" Z);
}

TEST(a_member_behind_the_item_is_told)
{
	reads(IMPORT_JSON, "{\"Item\":{},\"v\":1}\n" JSON_Z,
	      "!1 an object whose only member is Item is needed, as {\"Item\":{\"id\":{\"S\":\"1\"}}}\n" Z);
}

TEST(a_doubtful_key_is_noted)
{
	struct import_fixture x;

	import_fixture_open(&x, IMPORT_CSV, BYTES_LIT("id;n;v\na;2.5;2.500\nb;2.500;\nc;3.500;\n"));
	x.format.separator = ';';
	while (import_file_next(&x.file, &x.item) == IMPORT_FILE_ITEM)
		;
	CHECK_INT(x.file.doubtful, 3);
	import_fixture_close(&x);
}

CHECK_MAIN(X(csv_keeps_blanks) X(a_bad_header_fails_the_file) X(lines_of_a_cell_are_no_rows) X(ion_loses_nothing_behind_blanks_and_comments)
           X(ion_goes_on_behind_an_item_and_not_inside_it) X(ion_has_the_rules_of_put_item) X(ion_has_limits)
           X(objects_inside_too_long_an_object_are_no_items) X(a_member_behind_the_item_is_told) X(a_doubtful_key_is_noted))
