#include "json/json_member.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

struct bytes json_member_find(struct bytes object, struct bytes name)
{
	struct bytes raw = BYTES_NONE;
	struct json_read r;
	bool found = false;

	json_read_init(&r, object, JSON_DEPTH_MAX);
	if (json_read_next(&r) == JSON_OBJECT) {
		while (!found && json_read_next(&r) == JSON_KEY) {
			found = bytes_eq(r.str, name);
			json_read_next(&r);
			found = json_read_raw(&r, &raw) && found;
		}
	}
	json_read_fini(&r);
	return found ? raw : BYTES_NONE;
}

bool json_member(struct bytes object, const char *name, struct bytes *raw)
{
	*raw = json_member_find(object, bytes_str(name));
	return raw->n > 0 && !bytes_is(*raw, "null");
}

char *json_member_decode(struct bytes raw)
{
	struct json_read r;
	char *text = NULL;

	json_read_init(&r, raw, JSON_DEPTH_MAX);
	if (json_read_next(&r) == JSON_STRING)
		text = mem_copy(r.str.p, r.str.n);
	json_read_fini(&r);
	return text;
}

char *json_member_text(struct bytes object, const char *name)
{
	struct bytes raw;

	return json_member(object, name, &raw) ? json_member_decode(raw) : NULL;
}

bool json_member_is(struct bytes object, const char *name, const char *text)
{
	char *own = json_member_text(object, name);
	bool same = own != NULL && strcmp(own, text) == 0;

	free(own);
	return same;
}
