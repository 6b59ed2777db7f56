#include "aws/s3_xml.h"

#include <expat.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define DEPTH_MAX 16
#define NAME_BYTES_MAX 64

struct reader {
	XML_Parser parser;
	void (*value)(void *arg, const char *parent, const char *name, const char *text);
	void *arg;
	char names[DEPTH_MAX + 1][NAME_BYTES_MAX]; /* of the open elements; the first is "" */
	size_t depth;
	char text[S3_XML_TEXT_BYTES_MAX + 1];
	size_t text_n;
	bool stopped;
};

/* Expat still reports the end of an empty element, <a/>, after its start handler has stopped the parser. */
static void stop(struct reader *r)
{
	r->stopped = true;
	XML_StopParser(r->parser, XML_FALSE);
}

static void XMLCALL on_start(void *arg, const XML_Char *name, const XML_Char **attributes)
{
	struct reader *r = arg;

	(void)attributes;
	r->text_n = 0;
	if (r->depth == DEPTH_MAX || strlen(name) >= NAME_BYTES_MAX)
		stop(r);
	else
		strcpy(r->names[++r->depth], name);
}

static void XMLCALL on_text(void *arg, const XML_Char *text, int n)
{
	struct reader *r = arg;
	size_t room = S3_XML_TEXT_BYTES_MAX - r->text_n, some = (size_t)n < room ? (size_t)n : room;

	memcpy(r->text + r->text_n, text, some);
	r->text_n += some;
}

static void XMLCALL on_end(void *arg, const XML_Char *name)
{
	struct reader *r = arg;

	if (r->stopped)
		return;
	r->text[r->text_n] = '\0';
	r->value(r->arg, r->names[r->depth - 1], name, r->text);
	r->depth--;
	r->text_n = 0;
}

static void XMLCALL on_doctype(void *arg, const XML_Char *name, const XML_Char *system, const XML_Char *public,
                               int internal)
{
	(void)name, (void)system, (void)public, (void)internal;
	stop(arg);
}

bool s3_xml_read(struct bytes xml, void (*value)(void *arg, const char *parent, const char *name, const char *text),
                 void *arg)
{
	struct reader r = { .parser = XML_ParserCreate(NULL), .value = value, .arg = arg };
	bool fine;

	if (r.parser == NULL)
		return false;
	XML_SetUserData(r.parser, &r);
	XML_SetElementHandler(r.parser, on_start, on_end);
	XML_SetCharacterDataHandler(r.parser, on_text);
	XML_SetStartDoctypeDeclHandler(r.parser, on_doctype);
	fine = xml.n <= INT_MAX && XML_Parse(r.parser, (const char *)xml.p, (int)xml.n, XML_TRUE) == XML_STATUS_OK;
	XML_ParserFree(r.parser);
	return fine;
}

static void on_error(void *arg, const char *parent, const char *name, const char *text)
{
	struct s3_xml_error *e = arg;

	if (strcmp(parent, "Error") != 0)
		return;
	if (strcmp(name, "Code") == 0)
		snprintf(e->code, sizeof e->code, "%s", text);
	else if (strcmp(name, "Message") == 0)
		snprintf(e->message, sizeof e->message, "%s", text);
	else if (strcmp(name, "Region") == 0)
		snprintf(e->region, sizeof e->region, "%s", text);
}

bool s3_xml_error(struct bytes xml, struct s3_xml_error *out)
{
	*out = (struct s3_xml_error){ .code = "" };
	return s3_xml_read(xml, on_error, out);
}
