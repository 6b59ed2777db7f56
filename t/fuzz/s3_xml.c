/* s3_xml: any bytes are XML or refused; parents end after what is in them, and no text is longer than it may be. */
#include "aws/s3_xml.h"

#include <assert.h>
#include <string.h>

struct seen {
	char parent[64];                                 /* of the last element; "" ends the document */
	unsigned ends;
};

static void on_value(void *arg, const char *parent, const char *name, const char *text)
{
	struct seen *s = arg;

	assert(strlen(name) > 0 && strlen(name) < 64 && strlen(parent) < 64 && strlen(text) <= S3_XML_TEXT_BYTES_MAX);
	assert(s->ends == 0);
	strcpy(s->parent, parent);
	s->ends += parent[0] == '\0';
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct seen s = { 0 };
	bool fine = s3_xml_read((struct bytes){ data, n }, on_value, &s);

	assert(!fine || s.ends == 1);
	return 0;
}
