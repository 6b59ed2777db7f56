/*
 * s3_xml: the values in S3's answers, which are XML.
 * Does not: take documents with a DTD, know what the elements mean.
 */
#ifndef ARCHIVE_REPO_S3_XML_H
#define ARCHIVE_REPO_S3_XML_H

#include <stdbool.h>

#include "base/bytes.h"

#define S3_XML_TEXT_BYTES_MAX 4096

/*
 * Call value at the end of each element: with the element that it is in ("" for the root), its name, and the text since
 * the last tag, cut to S3_XML_TEXT_BYTES_MAX.  Returns false if this is not XML.
 */
bool s3_xml_read(struct bytes xml, void (*value)(void *arg, const char *parent, const char *name, const char *text),
                 void *arg);

struct s3_xml_error { /* what is not said is empty */
	char code[64], message[256], region[80];
};

/* What an answer's element Error says.  Returns false if this is not XML. */
bool s3_xml_error(struct bytes xml, struct s3_xml_error *out);

#endif
