#include "provider/provider_grant.h"

#include <stdio.h>
#include <string.h>

#include "aws/s3_xml.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "json/json.h"

enum field { ID, SECRET, TOKEN, EXPIRATION, VERSION, FIELDS };

static void set_field(struct buf field[FIELDS], struct bytes name, struct bytes value)
{
	static const struct {
		const char *name;
		enum field field;
	} names[] = {
		{ "AccessKeyId", ID }, { "SecretAccessKey", SECRET }, { "SessionToken", TOKEN },
		{ "Token", TOKEN },    { "Expiration", EXPIRATION },  { "Version", VERSION },
	};

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		if (bytes_is(name, names[i].name))
			buf_set(&field[names[i].field], value);
	}
}

static bool read_json(struct bytes text, struct buf field[FIELDS])
{
	struct json_read r;
	bool fine;

	json_read_init(&r, text, JSON_DEPTH_MAX);
	fine = json_read_next(&r) == JSON_OBJECT;
	while (fine && json_read_next(&r) == JSON_KEY) {
		struct bytes name = r.str;
		enum json_token token = json_read_next(&r);

		if (token == JSON_STRING || token == JSON_NUMBER)
			set_field(field, name, r.str);
		fine = json_read_skip(&r);
	}
	fine = fine && json_read_finish(&r);
	json_read_fini(&r);
	return fine;
}

static void on_value(void *arg, const char *parent, const char *name, const char *text)
{
	if (strcmp(parent, "Credentials") == 0)
		set_field(arg, bytes_str(name), bytes_str(text));
}

/* RFC 3339 only: timestamp_parse would also accept "now" and "2h ago". */
static bool read_time(struct buf *text, uint64_t *us)
{
	if (text->n == 0)
		return true;
	buf_u8(text, 0);
	return text->p[0] >= '0' && text->p[0] <= '9' && strchr((const char *)text->p, '-') != NULL &&
	       timestamp_parse((const char *)text->p, 0, us);
}

bool provider_grant_read(struct bytes text, enum provider_grant_form form, const char *from, struct provider_grant *out,
                         char *error)
{
	struct buf field[FIELDS] = { { 0 } };
	const char *wrong = NULL;

	*out = (struct provider_grant){ .cred = NULL };
	if (form == PROVIDER_GRANT_STS ? !s3_xml_read(text, on_value, field) : !read_json(text, field))
		wrong = form == PROVIDER_GRANT_STS ? "the response is not XML" : "the response is not a JSON object";
	else if (form == PROVIDER_GRANT_PROCESS && !bytes_is(buf_view(&field[VERSION]), "1"))
		wrong = "the response must have \"Version\": 1";
	else if (field[ID].n == 0 || field[SECRET].n == 0)
		wrong = "the response has no AccessKeyId or no SecretAccessKey";
	else if (!read_time(&field[EXPIRATION], &out->expires_us))
		wrong = "the response's Expiration is not a time like 2026-12-23T16:00:00Z";
	else if ((out->cred = cred_of((struct cred_key){ bytes_str(from), buf_view(&field[ID]),
	                                                 buf_view(&field[SECRET]), buf_view(&field[TOKEN]) })) == NULL)
		wrong = "the response's key, secret or token is too long or has blanks";
	if (wrong != NULL)
		snprintf(error, CRED_ERROR_MAX, "%.200s: %s", from, wrong);
	for (size_t i = 0; i < FIELDS; i++)
		text_forget(&field[i]);
	return wrong == NULL;
}
