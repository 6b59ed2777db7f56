#include "json/json_list.h"

#include "json/json_member.h"

struct json_list json_list_of(struct bytes text)
{
	return (struct json_list){ .rest = text };
}

struct json_list json_list_in(struct bytes object, const char *name)
{
	return json_list_of(json_member_find(object, bytes_str(name)));
}

/* Takes white space, and then c if it follows. */
static bool take(struct bytes *v, uint8_t c)
{
	while (v->n > 0 && (*v->p == ' ' || *v->p == '\t' || *v->p == '\n' || *v->p == '\r'))
		v->p++, v->n--;
	if (v->n == 0 || *v->p != c)
		return false;
	v->p++, v->n--;
	return true;
}

bool json_list_next(struct json_list *l, struct bytes *object)
{
	struct bytes rest = l->rest;
	struct json_read r;
	bool ok;

	l->rest = BYTES_NONE;
	if (!l->begun && !take(&rest, '['))
		return false;
	l->whole |= take(&rest, ']');
	if (l->whole || (l->begun && !take(&rest, ',')))
		return false;
	l->begun = true;
	json_read_init(&r, rest, JSON_DEPTH_MAX);
	ok = json_read_next(&r) == JSON_OBJECT && json_read_raw(&r, object);
	if (ok)
		l->rest = (struct bytes){ rest.p + json_read_done(&r), rest.n - json_read_done(&r) };
	json_read_fini(&r);
	return ok;
}
