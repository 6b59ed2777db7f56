#include "json/json_fields.h"

#include <stdlib.h>

#include "base/mem.h"

void json_fields_value(const struct json_read *r, const struct json_field *m)
{
	if (m->text != NULL && r->token == JSON_STRING) {
		*m->text = mem_copy(r->str.p, r->str.n); /* the reader refuses duplicate keys */
	} else if (m->flag != NULL) {
		*m->flag = r->token == JSON_TRUE;
	} else if (r->token == JSON_NUMBER) {
		char *digits = mem_copy(r->str.p, r->str.n);

		if (m->number != NULL)
			*m->number = strtoull(digits, NULL, 10);
		else if (m->real != NULL)
			*m->real = strtod(digits, NULL);
		free(digits);
	}
}

void json_fields_object(struct json_read *r, const struct json_field *m, size_t n)
{
	while (json_read_next(r) == JSON_KEY) {
		struct bytes name = r->str;

		json_read_next(r);
		for (size_t i = 0; i < n; i++)
			if (bytes_is(name, m[i].name))
				json_fields_value(r, &m[i]);
		json_read_skip(r);
	}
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
