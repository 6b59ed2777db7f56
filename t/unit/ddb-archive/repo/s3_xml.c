/* cmd/ddb-archive/repo/s3_xml: which values an answer has, and what is not read at all. */
#include <stdlib.h>

#include "check.h"
#include "aws/s3_xml.h"
#include "base/mem.h"

static void add(void *arg, const char *parent, const char *name, const char *text)
{
	buf_fmt(arg, "%s/%s=%.20s ", parent, name, text);
}

static bool reads(const char *xml, const char *wanted)
{
	struct buf b = { 0 };
	bool fine = s3_xml_read(bytes_str(xml), add, &b);

	buf_u8(&b, 0);
	if (fine)
		CHECK_STR((char *)b.p, wanted);
	buf_fini(&b);
	return fine;
}

TEST(values_come_with_their_parents)
{
	CHECK(reads("<?xml version=\"1.0\"?>\n<Error><Code>NoSuchKey</Code><Message>&lt;a&gt; b</Message></Error>",
	            "Error/Code=NoSuchKey Error/Message=<a> b /Error= "));
	CHECK(reads("<L xmlns=\"http://s3\"><C> <Key>a</Key><Size>1</Size></C><C><Key/></C></L>",
	            "C/Key=a C/Size=1 L/C= C/Key= L/C= /L= "));
}

TEST(what_is_no_xml_is_refused)
{
	static const char *const bad[] = { "", "ok", "<a>", "<a></b>", "<a/><b/>", "<a>&none;</a>", "<html><br></html>",
		"<!DOCTYPE a [<!ENTITY b \"c\">]><a>&b;</a>", "<a b=1/>", "{\"a\":1}" };

	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
		if (reads(bad[i], ""))
			CHECK_STR(bad[i], "refused");
}

static void count(void *arg, const char *parent, const char *name, const char *text)
{
	(void)parent, (void)name;
	*(size_t *)arg = strlen(text);
}

TEST(depth_and_text_have_limits)
{
	struct buf b = { 0 };
	size_t n = 0;

	for (int i = 0; i < 17; i++)
		buf_str(&b, "<a>");
	for (int i = 0; i < 17; i++)
		buf_str(&b, "</a>");
	CHECK(!s3_xml_read(buf_view(&b), count, &n));
	CHECK(s3_xml_read((struct bytes){ b.p + 3, b.n - 7 }, count, &n));
	buf_clear(&b);
	buf_str(&b, "<a>");
	for (int i = 0; i < 2 * S3_XML_TEXT_BYTES_MAX; i++)
		buf_u8(&b, 'x');
	buf_str(&b, "</a>");
	CHECK(s3_xml_read(buf_view(&b), count, &n));
	CHECK_INT(n, S3_XML_TEXT_BYTES_MAX);
	buf_fini(&b);
}

TEST(an_empty_element_beyond_a_limit_gives_no_value)
{
	struct buf xml = { 0 }, values = { 0 };

	buf_fmt(&xml, "<a%064d/>", 0);
	CHECK(!s3_xml_read(buf_view(&xml), add, &values));
	buf_clear(&xml);
	for (int i = 0; i < 16; i++)
		buf_str(&xml, "<a>");
	buf_str(&xml, "<b/>");
	CHECK(!s3_xml_read(buf_view(&xml), add, &values));
	CHECK_INT(values.n, 0);
	buf_fini(&xml);
	buf_fini(&values);
}

#define TESTS                                                                                                          \
	X(values_come_with_their_parents)                                                                              \
	X(what_is_no_xml_is_refused)                                                                                   \
	X(depth_and_text_have_limits)                                                                                  \
	X(an_empty_element_beyond_a_limit_gives_no_value)

CHECK_MAIN(TESTS)
