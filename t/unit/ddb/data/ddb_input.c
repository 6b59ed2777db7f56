/* cmd/ddb: items in the forms in which people have them. */
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include <zlib.h>

#include "check.h"
#include "cmd/ddb/data/core/reader.h"
#include "json/djson.h"
#include "json/pjson.h"

#define ROWS(a) (sizeof(a) / sizeof *(a))

static const char table[] = "{\"TableName\":\"t\",\"KeySchema\":[{\"AttributeName\":\"id\",\"KeyType\":\"HASH\"}],"
                            "\"AttributeDefinitions\":[{\"AttributeName\":\"id\",\"AttributeType\":\"S\"},"
                            "{\"AttributeName\":\"year\",\"AttributeType\":\"N\"}]}";

/* What is read of text: plain items, and "!LINE MESSAGE" for what is refused, each with a newline. */
static const char *read_all(struct bytes text, const struct reader_opts *opts, bool types, struct buf *out)
{
	int fd = memfd_create("input", MFD_CLOEXEC);
	struct json_write w = { .b = out };
	struct schema schema = { 0 };
	enum reader_result r;
	struct reader in;
	struct item_build b;
	char path[64];

	item_build_init(&b);
	buf_clear(out);
	CHECK(write(fd, text.p, text.n) == (ssize_t)text.n && lseek(fd, 0, SEEK_SET) == 0);
	snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	CHECK(schema_read(&schema, bytes_str(table)));
	CHECK(reader_open(&in, path, opts) == 0);
	if (reader_begin(&in, &schema, "t", false) != 0)
		buf_str(out, "no");
	else
		while ((r = reader_next(&in, &b)) == READER_ITEM || r == READER_REFUSED) {
			if (r == READER_REFUSED)
				buf_fmt(out, "!%d %s", (int)in.where, in.message);
			else if (types)
				djson_write_item(&w, item_build_view(&b));
			else
				pjson_write_item(&w, item_build_view(&b));
			w.comma = false;
			buf_str(out, "\n");
		}
	buf_u8(out, 0);
	reader_close(&in);
	schema_fini(&schema);
	item_build_fini(&b);
	close(fd);
	return (const char *)out->p;
}

struct row {
	const char *text, *want;
};

static void check_rows(const struct row *rows, size_t n, const struct reader_opts *opts, bool types)
{
	struct buf out = { 0 };

	for (size_t i = 0; i < n; i++)
		CHECK_STR(read_all(bytes_str(rows[i].text), opts, types, &out), rows[i].want);
	buf_fini(&out);
}

#define ONE "{\"id\":\"1\",\"n\":12345678901234567890123456789012345678}\n"
#define TWO "{\"id\":\"2\",\"n\":2}\n"
#define TYPED_ONE "{\"id\":{\"S\":\"1\"},\"n\":{\"N\":\"12345678901234567890123456789012345678\"}}"
#define TYPED_TWO "{\"id\":{\"S\":\"2\"},\"n\":{\"N\":\"2\"}}"

TEST(json_of_every_form)
{
	static const struct row rows[] = {
		{ ONE TWO, ONE TWO },
		{ TYPED_ONE "\r\n\r\n" TYPED_TWO, ONE TWO },
		{ TYPED_ONE " " TWO, ONE TWO },
		{ "{\n \"id\": \"2\",\n \"n\":\n 2\n}\n{\"id\":\"2\",\n\"n\":2}", TWO TWO },
		{ "[" TYPED_ONE "," TYPED_TWO "]", ONE TWO },
		{ "[\n" TYPED_ONE ",\n" TYPED_TWO "\n]\n", ONE TWO },
		{ TYPED_ONE ",\n" TYPED_TWO ",\n", ONE TWO },
		{ "\xef\xbb\xbf" TWO, TWO },
		{ "{\"id\":\"2\",\"n\":2}\r{\"id\":\"2\",\"n\":2}\r", TWO TWO },
		/* what the command line and SDKs print */
		{ "{\"Items\":[" TYPED_ONE "," TYPED_TWO "],\"Count\":2,\"ScannedCount\":2,\"ConsumedCapacity\":null}", ONE TWO },
		{ "{\"Count\":2,\"Items\":[" ONE "," TWO "],\"LastEvaluatedKey\":{\"id\":{\"S\":\"2\"}}}", ONE TWO },
		{ "[{\"Items\":[" TYPED_ONE "]},{\"Items\":[]},{\"Items\":[" TYPED_TWO "]}]", ONE TWO },
		{ "{\"Item\":" TYPED_ONE "}\n{\"Item\":" TYPED_TWO "}", ONE TWO },
		{ "{\"other\":[{\"PutRequest\":{\"Item\":" TYPED_ONE "}},{\"PutRequest\":{\"Item\":" TYPED_TWO "}}]}", ONE TWO },
		{ "{\"RequestItems\":{\"t\":[{\"PutRequest\":{\"Item\":" TYPED_TWO "}}]}}", TWO },
		{ "{\"UnprocessedItems\":{}}", "" },
		{ "{\"t\":[" TWO "]}", TWO },
		/* items that look like something around items */
		{ "{\"id\":\"1\",\"Items\":[{\"a\":1}]}", "{\"Items\":[{\"a\":1}],\"id\":\"1\"}\n" },
		{ "{\"Items\":[{\"a\":1}],\"Count\":1,\"id\":\"1\"}", "{\"Count\":1,\"Items\":[{\"a\":1}],\"id\":\"1\"}\n" },
		{ "{\"Item\":{\"S\":\"x\"},\"id\":{\"S\":\"1\"}}", "{\"Item\":\"x\",\"id\":\"1\"}\n" },
		{ "{\"m\":{\"S\":\"x\"},\"id\":\"1\"}", "{\"id\":\"1\",\"m\":{\"S\":\"x\"}}\n" },
		{ "```json\n" TWO "```\n", TWO },
		{ "// two people\n[" ONE "," TWO "# and no more\n]", ONE TWO },
		{ "", "" },
		{ "[]", "" },
	};

	check_rows(rows, ROWS(rows), NULL, false);
}

TEST(json_that_is_wrong_is_told_and_the_rest_is_read)
{
	static const struct row rows[] = {
		{ TWO "nonsense\n" TWO, TWO "!2 byte 0: unexpected character\n" TWO },
		{ TWO "{\"id\":\n" TWO TWO, TWO "!2 byte 6: unexpected end\n" TWO TWO },
		{ TWO "{\"id\":\"x\n" TWO, TWO "!2 byte 8: unterminated string\n" TWO },
		{ "{\"id\":\"2\",\"n\":2,\n" TWO TWO, "!1 byte 16: unexpected end\n" TWO TWO },
		{ "[{\n\"id\":\"x\",\n  \"n\":1 2}," TWO "]", "!3 byte 8: invalid JSON: expected a comma or }\n" TWO },
		{ "[" TWO ",3,\"x\"," TWO "]", TWO "!2 byte 1: an item is a JSON object\n!2 byte 3: an item is a JSON object\n" TWO },
		{ "\n[" TWO "," TWO, TWO TWO "!2 the value that begins here has no end; the input may be cut off\n" },
		{ "{\"Items\":[" TWO "," TWO "{\"id\":", TWO TWO "!3 byte 6: unexpected end\n"
		  "!1 the value that begins here has no end; the input may be cut off\n"
		  "!1 the value that begins here has no end; the input may be cut off\n" },
		{ TWO "{\"n\":{\"N\":\"1\"},\"id\":{\"Q\":\"1\"}}", TWO "!2 Supplied AttributeValue is empty, must contain exactly one of the supported datatypes\n" },
		{ "{\"id\":\"1\",\"n\":123456789012345678901234567890123456789}", "!1 byte 14: number of more than 38 significant digits\n" },
		{ "{\"t\":[{\"DeleteRequest\":{\"Key\":{\"id\":{\"S\":\"1\"}}}}]}",
		  "!1 byte 6: a DeleteRequest cannot be loaded; use ddb del to delete items\n" },
		{ "{\"t\":[" TWO "],\"u\":[" TWO "]}", TWO "!2 byte 6: a list that is not for this table\n" },
		{ "{\"u\":[" TWO "],\"v\":[" TWO "]}", "!1 byte 0: the input has lists for several tables, but none for this table\n" },
		{ "{\"Metadata\":{},\"Keys\":{\"id\":{\"S\":\"1\"}},\"NewImage\":{\"id\":{\"S\":\"1\"}}}",
		  "!1 byte 0: a line of an incremental export, which has changes, not items: export the whole table\n" },
		{ "{\"id\":\"Zo\xeb\"}\n" TWO, "!1 byte 9: not UTF-8 but perhaps Windows-1252: --encoding cp1252 reads it\n" TWO },
		{ "{\"id\":\"Zo\x81\"}", "!1 byte 9: not UTF-8: specify the encoding with --encoding\n" },
	};

	check_rows(rows, ROWS(rows), NULL, false);
}

#define ZOE "{\"id\":{\"S\":\"1\"},\"name\":{\"S\":\"Zo\xc3\xab\"},\"year\":{\"N\":\"1985\"}}\n"

TEST(rows_as_people_save_them)
{
	static const struct row rows[] = {
		{ "id,name,year\n1,Zoë,1985\n", ZOE },
		{ "\"id\",\"name\",\"year\"\r\n\"1\",\"Zoë\",\"1985\"\r\n", ZOE },
		{ "id;name;year\r1;Zoë;1985\r", ZOE },
		{ "id\tname\tyear\n1\tZoë\t1985", ZOE },
		{ "id|name|year\n\n1|Zoë|1985\n||\n  \n", ZOE },
		{ "\xef\xbb\xbfyear,id,name\n1985,1,Zoë\n", ZOE },
		{ "ID, name , Year\n1, Zoë , 1985\n", ZOE },
		{ "My people,,\n,,\nid,name,year\n1,Zoë,1985\n", ZOE },
		{ "# Exported: 2019\nid,name,year\n1,Zoë,1985\n", ZOE },
		{ "```\nid,name,year\n1,Zoë,1985\n```\n", ZOE },
		{ "sep=;\nid;name;year\n1;Zoë;1985\n", ZOE },
		{ "id,name,year,\n1,Zoë,1985,\n", ZOE },
		{ "id:S,name:s,year:N\n1,Zoë,1.985E+03\n", ZOE },
		{ "id\n1\n2\n", "{\"id\":{\"S\":\"1\"}}\n{\"id\":{\"S\":\"2\"}}\n" },
		{ "id,x\n1,\"two\r\nlines, \"\"x\"\"\"\n2,\n", "{\"id\":{\"S\":\"1\"},\"x\":{\"S\":\"two\\r\\nlines, \\\"x\\\"\"}}\n{\"id\":{\"S\":\"2\"}}\n" },
		{ "id,b:BOOL,l:L,s:NS,x:B,m:M,o:b:c\n1,TRUE,\"[1,\"\"x\"\"]\",\"[2,1]\",AP8=,{},y\n",
		  "{\"b\":{\"BOOL\":true},\"id\":{\"S\":\"1\"},\"l\":{\"L\":[{\"N\":\"1\"},{\"S\":\"x\"}]},\"m\":{\"M\":{}},"
		  "\"o:b:c\":{\"S\":\"y\"},\"s\":{\"NS\":[\"1\",\"2\"]},\"x\":{\"B\":\"AP8=\"}}\n" },
		/* an apostrophe before what a spreadsheet would run */
		{ "id,x\n1,'=1+1\n2,'tis\n3,''@x\n", "{\"id\":{\"S\":\"1\"},\"x\":{\"S\":\"=1+1\"}}\n{\"id\":{\"S\":\"2\"},\"x\":{\"S\":\"'tis\"}}\n"
		                                      "{\"id\":{\"S\":\"3\"},\"x\":{\"S\":\"'@x\"}}\n" },
		{ "id,name,year\n", "" },
	};

	check_rows(rows, ROWS(rows), NULL, true);
}

TEST(rows_that_are_wrong_are_told)
{
	static const struct row rows[] = {
		{ "id,year\n1,x\n2,5\n", "!2 column year: \"x\" is not a number\n{\"id\":\"2\",\"year\":5}\n" },
		{ "id|year\n1|12,5\n", "!2 column year: \"12,5\" is not a number; if its comma is a decimal one, --decimal-comma reads it\n" },
		{ "id,a,b\n1,x\n", "!2 column 3: only 2 of 3 cells; if the others are empty, --short-rows reads such rows\n" },
		{ "id,a\n1,x,y\n", "!2 column 3: \"y\" is in a column without a name\n" },
		{ "id,a\n1,\"x\n2,y\n", "!2 byte 2: a quote that is not closed\n{\"a\":\"y\",\"id\":\"2\"}\n" },
		{ "id,a\n1,\"x\"y\n", "!2 byte 5: text after a closing quote\n" },
		{ "id,a\n1.14514E+18,y\n", "!2 column id: \"1.14514E+18\" is a long number that a spreadsheet has rounded: save the column as text\n" },
		{ "id,a\n1.0,y\n", "!2 column id: \"1.0\" may be an integer to which a program added a decimal point; use --format csv to accept it unchanged\n" },
		{ "id:S,a\n1.0,y\nTotal,y\n", "{\"a\":\"y\",\"id\":\"1.0\"}\n{\"a\":\"y\",\"id\":\"Total\"}\n" },
		{ "id,a,b,c\nTotal,,,5\nTotal,x,y,z\n", "!2 column id: \"Total\" may begin a row of totals; use --format csv to read the row as an item\n"
		                                       "{\"a\":\"x\",\"b\":\"y\",\"c\":\"z\",\"id\":\"Total\"}\n" },
		{ "id,year\n1,\"1,200.5\"\n", "!2 column year: \"1,200.5\" has thousands separators; --decimal-point reads it\n" },
		{ "id,a:BOOL\n1,maybe\n", "!2 column a: \"maybe\" is neither true nor false\n" },
		{ "id\ta\n1\tC:\\new\n", "!2 byte 2: a backslash that may begin an escape: use --format tsv if it does, or else --format csv\n" },
		{ "id\ta\n1\t\"x\"\n2\t\"x,\"\n3\t\"x\"", "!2 byte 2: the quotes may be part of the text: use --format csv to remove them, or --format tsv to keep them\n"
		                                          "{\"a\":\"x,\",\"id\":\"2\"}\n{\"a\":\"x\",\"id\":\"3\"}\n" },
		{ "id,a\n1,Zo\xeb\n", "!2 byte 4: not UTF-8 but perhaps Windows-1252: --encoding cp1252 reads it\n" },
		{ "name,year\nx,1\n", "no" },
		{ "id,id\n1,1\n", "no" },
		{ "id,Gr\xf6\xdf" "e\n1,1\n", "no" },
		{ "id:N\n1\n", "no" },
	};

	check_rows(rows, ROWS(rows), NULL, false);
}

#define DOUBT "is ambiguous: use --decimal-comma if its point separates thousands, or else --decimal-point\n"
#define COMMA "is not a number; if its comma is a decimal one, --decimal-comma reads it\n"
#define POINT "is not a number with a decimal comma; --decimal-point reads it\n"
#define YEAR(id, n) "{\"id\":\"" id "\",\"year\":" n "}\n"

TEST(the_other_numbers_tell_what_a_point_is)
{
	static const struct row rows[] = {
		{ "id;year\na;2.500\nb;3\n", "!2 column year: \"2.500\" " DOUBT YEAR("b", "3") },
		{ "id;year\na;2.500\nb;0,75\n", YEAR("a", "2500") YEAR("b", "0.75") },
		{ "id;year\na;-2.500\nb;1.000.000\n", YEAR("a", "-2500") YEAR("b", "1000000") },
		{ "id;year\na;2.500\nb;0.750\n", YEAR("a", "2.5") YEAR("b", "0.75") },
		{ "id;year\na;2.5\nb;2.500\nc;2,5\n", YEAR("a", "2.5") "!3 column year: \"2.500\" " DOUBT "!4 column year: \"2,5\" " COMMA },
		{ "id;year\na;2,500\n", "!2 column year: \"2,500\" is not a plain number: --decimal-point or --decimal-comma says how it is written\n" },
		{ "id;year\na;\u22122,5\n", YEAR("a", "-2.5") },
		{ "id;year;v\na;2.500;0,5\n", "!2 column year: \"2.500\" " DOUBT },
		{ "id,year\na,2.500\nb,\"0,5\"\n", "!2 column year: \"2.500\" " DOUBT "!3 column year: \"0,5\" " COMMA },
		{ "id,year\na,2.500\n", YEAR("a", "2.5") },
		{ "id\tyear\na\t2,5\nb\t2.500\n", "!2 column year: \"2,5\" " COMMA "!3 column year: \"2.500\" " DOUBT },
	};
	static const struct row point[] = { { "id;year\na;2.500\nb;2,500\nc;-1,234,567.5\nd;2,5\n",
		YEAR("a", "2.5") YEAR("b", "2500") YEAR("c", "-1234567.5") "!5 column year: \"2,5\" " COMMA } };
	static const struct row comma[] = { { "id;year\na;2.500\nb;0.500\nc;2.5E-03\nd;2.5E3\ne;2,5E+03\n",
		YEAR("a", "2500") "!3 column year: \"0.500\" " POINT "!4 column year: \"2.5E-03\" " POINT "!5 column year: \"2.5E3\" " POINT
		YEAR("e", "2500") } };
	struct buf wide = { 0 }, out = { 0 };

	for (const char *p = "id\tyear\na\t2.500\n"; *p != '\0'; p++)
		buf_u16(&wide, (uint8_t)*p);
	CHECK_STR(read_all(buf_view(&wide), NULL, false, &out), "!2 column year: \"2.500\" " DOUBT);
	buf_fini(&wide);
	buf_fini(&out);

	check_rows(rows, ROWS(rows), NULL, false);
	check_rows(point, 1, &(struct reader_opts){ .decimal_point = true }, false);
	check_rows(comma, 1, &(struct reader_opts){ .decimal_comma = true }, false);
}

TEST(headers_of_other_programs)
{
	static const struct row rows[] = {
		{ ",id,year\n0,a,1\n7,b,2\n", YEAR("a", "1") YEAR("b", "2") },
		{ "\"\",\"id\",\"year\"\n\"1\",\"a\",1\n", YEAR("a", "1") },
		{ ",id\nlabel,a\n", "!2 column 1: \"label\" is in a column without a name\n" },
		{ "id,mix a:b,x:b,A:B,odds m:n,x:n,plan B:N\na,1234,1234,1234,2,3,4\n",
		  "{\"A:B\":\"1234\",\"id\":\"a\",\"mix a:b\":\"1234\",\"odds m:n\":\"2\",\"plan B\":4,\"x\":3,\"x:b\":\"1234\"}\n" },
		{ "id,force (N)\na,5\n", "{\"force (N)\":\"5\",\"id\":\"a\"}\n" },
		{ "id,year,b:BOOL,s\na,NA,NA,NA\n", "{\"id\":\"a\",\"s\":\"NA\"}\n" },
		{ "id;a:BOOL;b:BOOL\nx;WAHR;Faux\n", "{\"a\":true,\"b\":false,\"id\":\"x\"}\n" },
		{ "PAR1,id\nx,a\n", "{\"PAR1\":\"x\",\"id\":\"a\"}\n" },
		{ "BZh9,id\nx,a\n", "{\"BZh9\":\"x\",\"id\":\"a\"}\n" },
	};
	static const struct row console[] = { {
		"\"id (S)\",\"n (N)\",\"t (BOOL)\",\"l (L)\",\"m (M)\",\"s (NS)\"\n"
		"\"a\",\"5\",\"true\",\"[ { \"\"S\"\" : \"\"x\"\" } ]\",\"{ \"\"k\"\" : { \"\"N\"\" : \"\"1\"\" } }\",\"{ 2, 1 }\"\n",
		"{\"id\":{\"S\":\"a\"},\"l\":{\"L\":[{\"S\":\"x\"}]},\"m\":{\"M\":{\"k\":{\"N\":\"1\"}}},\"n\":{\"N\":\"5\"},"
		"\"s\":{\"NS\":[\"1\",\"2\"]},\"t\":{\"BOOL\":true}}\n" } };

	check_rows(rows, ROWS(rows), NULL, false);
	check_rows(console, 1, NULL, true);
}

#define DEEP "[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]"

TEST(items_have_the_rules_of_put_item)
{
	static const struct row rows[] = {
		{ "{\"id\":\"a\",\"\":1}\n" TWO, "!1 " ITEM_NAME_EMPTY "\n" TWO },
		{ "{\"id\":\"a\",\"l\":" DEEP "}", "!1 " ITEM_TOO_DEEP "\n" },
		{ "id,l:L\na," DEEP, "!2 " ITEM_TOO_DEEP "\n" },
	};

	check_rows(rows, ROWS(rows), NULL, false);
}

/* head, then n times the character fill, then tail */
static void check_long(const char *head, char fill, size_t n, const char *tail, const char *want)
{
	struct buf text = { 0 }, out = { 0 };

	buf_str(&text, head);
	memset(buf_room(&text, n), fill, n);
	text.n += n;
	buf_str(&text, tail);
	CHECK_STR(read_all(buf_view(&text), NULL, false, &out), want);
	buf_fini(&text);
	buf_fini(&out);
}

TEST(what_is_longer_than_a_block)
{
	size_t n = 3 * INPUT_DECODE_BLOCK;

	check_long("", '\n', n, TWO, TWO);
	check_long("", '\n', n + 1, "id,year\na,1\n", YEAR("a", "1"));
	check_long("id,", ' ', n, "year\na,1\n", YEAR("a", "1"));
	check_long(TWO "# ", ' ', n, ONE TWO, TWO TWO);
	check_long("id,year\na,\"", '1', 5 << 20, "\nb,1\n\"\nc,2\n",
	           "!2 column year: \"111111111111111111111111111111111111111111111111111111111111...\" is not a number\n" YEAR("c", "2"));
}

TEST(options_decide)
{
	static const struct row comma[] = {
		{ "id;year\n1;12,5\n2;1.200,25\n3;1\xc2\xa0" "200\n4;-1.234.567\n5;1.2\n",
		  "{\"id\":\"1\",\"year\":12.5}\n{\"id\":\"2\",\"year\":1200.25}\n{\"id\":\"3\",\"year\":1200}\n{\"id\":\"4\",\"year\":-1234567}\n"
		  "!6 column year: \"1.2\" is not a number with a decimal comma; --decimal-point reads it\n" } };
	static const struct row tsv[] = { { "id\ta\n1\tC:\\\\new\\t\n2\t\"x\"\n3\t'=1\n",
		"{\"a\":\"C:\\\\new\\t\",\"id\":\"1\"}\n{\"a\":\"\\\"x\\\"\",\"id\":\"2\"}\n{\"a\":\"'=1\",\"id\":\"3\"}\n" } };
	static const struct row csv[] = { { "id\ta\n1\tC:\\new\n2\t\"x\"\n", "{\"a\":\"C:\\\\new\",\"id\":\"1\"}\n{\"a\":\"x\",\"id\":\"2\"}\n" } };
	static const struct row hash[] = { { "id#a,b\n1#x,y\n", "{\"a,b\":\"x,y\",\"id\":\"1\"}\n" } };
	static const struct row cut[] = { { "id,a,b\n1,x\n", "{\"a\":\"x\",\"id\":\"1\"}\n" } };
	static const struct row cp1252[] = { { "id,a\n1,Zo\xeb\n", "{\"a\":\"Zo\xc3\xab\",\"id\":\"1\"}\n" } };

	check_rows(comma, 1, &(struct reader_opts){ .decimal_comma = true }, false);
	check_rows(tsv, 1, &(struct reader_opts){ .format = READER_TSV }, false);
	check_rows(csv, 1, &(struct reader_opts){ .format = READER_CSV }, false);
	check_rows(hash, 1, &(struct reader_opts){ .separator = "#" }, false);
	check_rows(cut, 1, &(struct reader_opts){ .short_rows = true }, false);
	check_rows(cp1252, 1, &(struct reader_opts){ .encoding = "cp1252" }, false);
}

static void add_member(struct buf *out, struct bytes text)
{
	z_stream z = { .next_in = (uint8_t *)(uintptr_t)text.p, .avail_in = (uInt)text.n, .avail_out = 4096 };

	CHECK(deflateInit2(&z, 6, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY) == Z_OK);
	z.next_out = buf_room(out, 4096);
	CHECK(deflate(&z, Z_FINISH) == Z_STREAM_END);
	out->n += 4096 - z.avail_out;
	deflateEnd(&z);
}

TEST(utf16_and_gzip)
{
	struct buf wide = { 0 }, zipped = { 0 }, out = { 0 };

	for (int i = 0; i < 4; i++) {                    /* little or big end first, with and without a mark */
		buf_clear(&wide);
		if (i < 2)
			buf_bytes(&wide, i == 0 ? BYTES_LIT("\xff\xfe") : BYTES_LIT("\xfe\xff"));
		for (const char *p = TWO; *p != '\0'; p++) {
			buf_u8(&wide, i % 2 == 0 ? (uint8_t)*p : 0);
			buf_u8(&wide, i % 2 == 0 ? 0 : (uint8_t)*p);
		}
		CHECK_STR(read_all(buf_view(&wide), NULL, false, &out), TWO);
	}
	add_member(&zipped, buf_view(&wide));
	CHECK_STR(read_all(buf_view(&zipped), NULL, false, &out), TWO);
	buf_clear(&zipped);
	add_member(&zipped, bytes_str(ONE));
	add_member(&zipped, bytes_str(TWO));
	CHECK_STR(read_all(buf_view(&zipped), NULL, false, &out), ONE TWO);
	buf_u32(&zipped, 0);                             /* padding does not hide what follows */
	add_member(&zipped, bytes_str(TWO));
	CHECK_STR(read_all(buf_view(&zipped), NULL, false, &out), ONE TWO TWO);
	buf_fini(&wide);
	buf_fini(&zipped);
	buf_fini(&out);
}

/* Blocks of zstd are larger than what is read and given out at once. */
TEST(zstd)
{
	struct buf text = { 0 }, zipped = { 0 }, out = { 0 };
	uint32_t dice = 1;
	size_t n;

	for (int i = 0; i < 30000; i++)
		buf_fmt(&text, "{\"id\":\"%d-%x\"}\n", i, dice = dice * 1103515245 + 12345);
	for (int i = 0; i < 2; i++) {                    /* frames */
		n = ZSTD_compressBound(text.n);
		zipped.n += ZSTD_compress(buf_room(&zipped, n), n, text.p, text.n, 3);
	}
	read_all(buf_view(&zipped), NULL, false, &out);
	CHECK_INT(out.n, 2 * text.n + 1);
	CHECK(memcmp(out.p, text.p, text.n) == 0 && memcmp(out.p + text.n, text.p, text.n) == 0);
	buf_fini(&text);
	buf_fini(&zipped);
	buf_fini(&out);
}

/* The text also ends exactly where a block does. */
TEST(zstd_behind_a_skippable_frame)
{
	struct buf text = { 0 }, zipped = { 0 }, out = { 0 };
	enum input_decode_result r;
	struct input_decode d;

	buf_fmt(&text, "%*s", (int)INPUT_DECODE_BLOCK, "x");
	buf_bytes(&zipped, BYTES_LIT("\x50\x2a\x4d\x18\4\0\0\0size"));
	zipped.n += ZSTD_compress(buf_room(&zipped, 4096), 4096, text.p, text.n, 3);
	input_decode_init(&d, -1, buf_view(&zipped), NULL);
	while ((r = input_decode_read(&d, &out)) == INPUT_DECODE_MORE)
		;
	CHECK_INT(r, INPUT_DECODE_END);
	CHECK(bytes_eq(buf_view(&out), buf_view(&text)));
	input_decode_fini(&d);
	buf_fini(&text);
	buf_fini(&zipped);
	buf_fini(&out);
}

CHECK_MAIN(X(json_of_every_form) X(json_that_is_wrong_is_told_and_the_rest_is_read) X(rows_as_people_save_them)
           X(rows_that_are_wrong_are_told) X(the_other_numbers_tell_what_a_point_is) X(headers_of_other_programs)
           X(items_have_the_rules_of_put_item) X(what_is_longer_than_a_block) X(options_decide) X(utf16_and_gzip) X(zstd)
           X(zstd_behind_a_skippable_frame))
