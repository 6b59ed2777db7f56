#include "json/json_fields.h"

#include <stdlib.h>

#include "base/mem.h"

void json_fields_value(const struct json_read *r, const struct json_field *m)
{
	if (m->text != NULL && r->token == JSON_STRING) {
		free(*m->text); /* two names may share it */
		*m->text = mem_copy(r->str.p, r->str.n);
	} else if (m->flag != NULL) {
		*m->flag = r->token == JSON_TRUE;
	} else if (m->number != NULL && r->token == JSON_NUMBER) {
		bytes_u64(r->str, UINT64_MAX, m->number);
	} else if (m->real != NULL && r->token == JSON_NUMBER) {
		char *digits = mem_copy(r->str.p, r->str.n);

		*m->real = strtod(digits, NULL);
		free(digits);
	}
}

static void read_fields(struct json_read *r, const struct json_field *m, size_t n)
{
	while (json_read_next(r) == JSON_KEY) {
		size_t i = 0;

		while (i < n && !bytes_is(r->str, m[i].name))
			i++;
		if (json_read_next(r) == JSON_ARRAY && i < n && m[i].each != NULL) {
			json_fields_list(r, m[i].each, m[i].arg);
			continue;
		}
		if (i < n)
			json_fields_value(r, &m[i]);
		json_read_skip(r);
	}
}

bool json_fields_parse(struct bytes text, const struct json_field *m, size_t n)
{
	struct json_read r;
	bool ok;

	json_read_init(&r, text, JSON_DEPTH_MAX);
	ok = json_read_next(&r) == JSON_OBJECT;
	if (ok)
		read_fields(&r, m, n);
	ok = ok && json_read_finish(&r);
	json_read_fini(&r);
	return ok;
}

void json_fields_object(struct json_read *r, const struct json_field *m, size_t n)
{
	read_fields(r, m, n);
	for (size_t i = 0; i < n; i++)
		if (m[i].text != NULL && *m[i].text == NULL)
			*m[i].text = mem_str("-");
}

void json_fields_list(struct json_read *r, void (*add)(struct json_read *r, void *arg), void *arg)
{
	while (json_read_next(r) != JSON_ARRAY_END && r->token != JSON_ERROR)
		if (r->token == JSON_OBJECT)
			add(r, arg);
		else
			json_read_skip(r);
}
