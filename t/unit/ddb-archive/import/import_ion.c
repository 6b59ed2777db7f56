/* cmd/ddb-archive, export_ion and import_ion: items as Amazon Ion text and back. */
#include "check.h"
#include "cmd/ddb-archive/export/export_ion.h"
#include "cmd/ddb-archive/import/import_ion.h"
#include "json/item_json.h"

/* All items of text as typed JSON, a line each; "! BYTE WHY" for what is refused. */
static const char *read_all(const char *text, struct buf *out)
{
	struct bytes rest = bytes_str(text);
	enum import_ion_result r;
	struct import_ion x = { 0 };
	struct item_build b;

	item_build_init(&b);
	buf_clear(out);
	while ((r = import_ion_read(&x, rest, true, &b)) == IMPORT_ION_ITEM || r == IMPORT_ION_BAD) {
		struct json_write w = { .b = out };

		if (r == IMPORT_ION_ITEM)
			item_json_item(&w, item_build_view(&b), true);
		else
			buf_fmt(out, "! %zu %s", (size_t)(rest.p - (const uint8_t *)text) + x.error_at, x.error);
		buf_u8(out, '\n');
		rest = (struct bytes){ rest.p + x.length, rest.n - x.length };
	}
	CHECK_INT(r, IMPORT_ION_END);
	buf_u8(out, 0);
	import_ion_fini(&x);
	item_build_fini(&b);
	return (const char *)out->p;
}

static void check_all(const char *const (*rows)[2], size_t n)
{
	struct buf out = { 0 };

	for (size_t i = 0; i < n; i++)
		CHECK_STR(read_all(rows[i][0], &out), rows[i][1]);
	buf_fini(&out);
}

#define ALL(rows) check_all(rows, sizeof rows / sizeof *rows)

TEST(the_documentation_s_example)
{
	static const char *const rows[][2] = {
		{ "$ion_1_0 {\n  Item:{\n    Authors:$dynamodb_SS::[\"Author1\",\"Author2\"],\n    Dimensions:\"8.5 x 11.0 x 1.5\",\n    Id:103.,\n"
		  "    InPublication:false,\n    PageCount:6d2,\n    Price:2d3\n  }\n}\n",
		  "{\"Authors\":{\"SS\":[\"Author1\",\"Author2\"]},\"Dimensions\":{\"S\":\"8.5 x 11.0 x 1.5\"},\"Id\":{\"N\":\"103\"},"
		  "\"InPublication\":{\"BOOL\":false},\"PageCount\":{\"N\":\"600\"},\"Price\":{\"N\":\"2000\"}}\n" },
		{ "$ion_1_0\n[\n  {\n    Item:{a:1.}\n  },\n  {\n    Item:{a:2.}\n  }\n]", "{\"a\":{\"N\":\"1\"}}\n{\"a\":{\"N\":\"2\"}}\n" },
		{ "", "" },
		{ "$ion_1_0 \n// no item\n /* nor here */ ", "" },
	};

	ALL(rows);
}

TEST(values)
{
	static const char *const rows[][2] = {
		{ "{Item:{a:{{AAEC}},b:{{ AAEC\n/w== }},c:null,d:null.string,e:[],f:{},g:[[true,],{x:-0.5,}]}}",
		  "{\"a\":{\"B\":\"AAEC\"},\"b\":{\"B\":\"AAEC/w==\"},\"c\":{\"NULL\":true},\"d\":{\"NULL\":true},\"e\":{\"L\":[]},\"f\":{\"M\":{}},"
		  "\"g\":{\"L\":[{\"L\":[{\"BOOL\":true}]},{\"M\":{\"x\":{\"N\":\"-0.5\"}}}]}}\n" },
		{ "{Item:{'a b':1,\"c\":1_000,$d:1e3,'null':0d0,x:y::2}}",
		  "{\"$d\":{\"N\":\"1000\"},\"a b\":{\"N\":\"1\"},\"c\":{\"N\":\"1000\"},\"null\":{\"N\":\"0\"},\"x\":{\"N\":\"2\"}}\n" },
		{ "{Item:{a:\"\\x41\\u00e9\\U0001f600\\ud83d\\ude00\\t\\/\\\n\",b:'''x\ny''' '''z''',c:'''''',d:\"\"}}",
		  "{\"a\":{\"S\":\"Aé😀😀\\t/\"},\"b\":{\"S\":\"x\\nyz\"},\"c\":{\"S\":\"\"},\"d\":{\"S\":\"\"}}\n" },
		{ "{Item:{a:0x1d,b:-0XF_f,c:0b101}}", "{\"a\":{\"N\":\"29\"},\"b\":{\"N\":\"-255\"},\"c\":{\"N\":\"5\"}}\n" },
		{ "{Item:{a:$dynamodb_NS::[3,1.50,],b:$dynamodb_BS::[{{AQ==}},{{AA==}}]}}",
		  "{\"a\":{\"NS\":[\"1.5\",\"3\"]},\"b\":{\"BS\":[\"AA==\",\"AQ==\"]}}\n" },
	};

	ALL(rows);
}

/* The items behind a mistake are read. */
TEST(mistakes)
{
	static const char *const rows[][2] = {
		{ "{Item:{a:b}}\n{Item:{a:1}}", "! 9 a symbol, which has no type in DynamoDB: strings have quotes, \"..\"\n{\"a\":{\"N\":\"1\"}}\n" },
		{ "{Item:{a:2020-01-01T}}\n$ion_1_0 {Item:{a:1}}",
		  "! 9 no decimal number; timestamps and the like have no type in DynamoDB\n{\"a\":{\"N\":\"1\"}}\n" },
		{ "{Item:{a:1,a:2}}", "! 14 two attributes of the same name\n" },
		{ "{Item:{a:$dynamodb_SS::[]}}", "! 24 a set that is empty, or has the same element twice\n" },
		{ "{Item:{a:$dynamodb_SS::[1]}}", "! 24 an element of another type than the set\n" },
		{ "{Item:{a:1}", "! 11 unexpected end\n" },
		{ "{Item:{a:\"x\n\"}}", "! 11 a quote that is not closed\n" },
		{ "{Item:{a:1 b:2}}", "! 11 a comma is missing\n" },
		{ "{Record:{Keys:{a:1}}}", "! 7 a struct whose only field is Item is needed\n" },
		{ "{Item:{a:1},b:2}", "! 12 a struct whose only field is Item is needed\n" },
		{ "{Item:{a:{{\"x\"}}}}", "! 9 a clob, which has no type in DynamoDB\n" },
		{ "{Item:{a:123456789012345678901234567890123456789}}", "! 9 a number of more than 38 digits\n" },
		{ "{Item:{a:\"\xff\"}}", "! 0 not UTF-8\n" },
		{ "{Item:{a:0xffffffffffffffffffffffffffffffff}}", "! 9 a number of more than 38 digits\n" },
		{ "{Item:{a:0x100000000000000000000000000000001}}", "! 9 a number of more than 38 digits\n" },
		{ "x", "! 0 a struct whose only field is Item is needed\n" },
	};

	ALL(rows);
}

/* 32 lists in one another are allowed, 33 are not. */
TEST(depth)
{
	struct buf text = { 0 }, out = { 0 };

	for (int n = 32; n <= 33; n++) {
		buf_clear(&text);
		buf_str(&text, "{Item:{a:");
		for (int i = 0; i < n; i++)
			buf_u8(&text, '[');
		for (int i = 0; i < n; i++)
			buf_u8(&text, ']');
		buf_str(&text, "}}");
		buf_u8(&text, 0);
		CHECK((read_all((const char *)text.p, &out)[0] == '!') == (n > 32));
	}
	buf_fini(&text);
	buf_fini(&out);
}

#define TESTS X(the_documentation_s_example) X(values) X(mistakes) X(depth)

CHECK_MAIN(TESTS)
