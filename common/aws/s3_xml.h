/*
 * s3_xml: extracts values from S3's XML responses.
 * Does not: accept a DTD, interpret elements.
 */
#ifndef COMMON_AWS_S3_XML_H
#define COMMON_AWS_S3_XML_H

#include "base/bytes.h"

#define S3_XML_TEXT_BYTES_MAX 4096

/*
 * Call value at the end of each element, with its parent ("" for the root), its name, and the text since the last tag,
 * truncated to S3_XML_TEXT_BYTES_MAX.  Returns false if the input is not XML.
 */
bool s3_xml_read(struct bytes xml, void (*value)(void *arg, const char *parent, const char *name, const char *text),
                 void *arg);

struct s3_xml_error { /* missing fields are empty */
	char code[64], message[256], region[80];
};

/* Parse a response's Error element.  Returns false if the input is not XML. */
bool s3_xml_error(struct bytes xml, struct s3_xml_error *out);

#endif
