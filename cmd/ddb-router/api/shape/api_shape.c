#include "api/shape/api_shape.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/api_read.h"
#include "api/api_validate.h"
#include "api/api_words.h"

#define PATH_BYTES 512

struct reading {
	struct api_req *q;
	struct json_read r;
	struct djson_error *e;
};

static bool read_value(struct reading *x, const struct api_shape *s, const char *path);

static bool is_in_range(struct reading *x, const struct api_shape *s, const char *path, int64_t n, struct bytes shown)
{
	char text[96];

	if (n >= s->min && n <= s->max)
		return true;
	snprintf(text, sizeof text, "Member must have %s %s than or equal to %" PRId64,
	         s->type == API_SHAPE_INTEGER ? "value" : "length", n < s->min ? "greater" : "less",
	         n < s->min ? s->min : s->max);
	api_constraint(x->q, path, shown.n > 0 ? shown : BYTES_LIT(""), text);
	return false;
}

static bool has_length(struct reading *x, const struct api_shape *s, const char *path, struct bytes text)
{
	return is_in_range(x, s, path, (int64_t)api_words_length(text, API_LENGTH_CHARACTERS), text);
}

static bool expect(struct reading *x, enum json_token token, enum json_token called)
{
	return x->r.token == token || djson_mismatch(x->e, x->r.token, called) == DJSON_OK;
}

static bool read_number(struct reading *x, const struct api_shape *s, const char *path)
{
	struct num n = num_of_u64(0);
	int64_t i = 0;
	bool given;

	if (api_read_int(&x->r, s->type == API_SHAPE_INTEGER ? "Integer" : "Double", &i, &given, x->e) != DJSON_OK)
		return false;
	if (s->type == API_SHAPE_INTEGER && is_in_range(x, s, path, i, x->r.str)) {
		n = num_of_u64((uint64_t)i);
	} else if (s->type == API_SHAPE_DOUBLE && num_parse(&n, x->r.str) != NUM_OK) {
		api_constraint(x->q, path, x->r.str, "Member must be a number of at most 38 digits");
		n = num_of_u64(0);
	}
	item_build_n(&x->q->item, &n);
	return true;
}

/* "ResourceId" is 'resourceId' in messages. */
static const char *member_path(char out[PATH_BYTES], const char *path, const char *name)
{
	snprintf(out, PATH_BYTES, "%s%s%c%s", path, path[0] != '\0' ? "." : "", name[0] | 0x20, name + 1);
	return out;
}

static bool read_members(struct reading *x, const struct api_shape *members, const char *path)
{
	char inner[PATH_BYTES];
	uint64_t given = 0;

	while (json_read_next(&x->r) == JSON_KEY) {
		const struct api_shape *m = members;

		while (m->name != NULL && !bytes_is(x->r.str, m->name))
			m++;
		if (json_read_next(&x->r) == JSON_NULL || m->name == NULL) {
			json_read_skip(&x->r);
			continue;
		}
		given |= (uint64_t)1 << (m - members);
		item_build_name(&x->q->item, bytes_str(m->name));
		if (!read_value(x, m, member_path(inner, path, m->name)))
			return false;
	}
	for (const struct api_shape *m = members; m->name != NULL; m++)
		if (m->required && !(given >> (m - members) & 1))
			api_constraint(x->q, member_path(inner, path, m->name), BYTES_NONE, "Member must not be null");
	item_build_close(&x->q->item);
	return true;
}

static bool read_elements(struct reading *x, const struct api_shape *s, const char *path)
{
	bool is_map = s->type == API_SHAPE_MAP;
	char inner[PATH_BYTES];
	int64_t n = 0;

	item_build_open(&x->q->item, is_map ? ITEM_M : ITEM_L);
	while (json_read_next(&x->r) != (is_map ? JSON_OBJECT_END : JSON_ARRAY_END)) {
		struct bytes key = x->r.str;

		snprintf(inner, sizeof inner, "%s.%" PRId64 ".member", path, ++n);
		if (is_map)
			json_read_next(&x->r);
		if (x->r.token == JSON_NULL)
			api_constraint(x->q, inner, BYTES_NONE, "Member must not be null");
		if (x->r.token == JSON_NULL || n > s->max || (is_map && !has_length(x, s->of, inner, key))) {
			json_read_skip(&x->r);
			continue;
		}
		if (is_map)
			item_build_name(&x->q->item, key);
		if (!read_value(x, s->of + is_map, inner))
			return false;
	}
	is_in_range(x, s, path, n, BYTES_LIT("[...]"));
	item_build_close(&x->q->item);
	return true;
}

static bool read_value(struct reading *x, const struct api_shape *s, const char *path)
{
	bool flag = false, given;

	switch (s->type) {
	case API_SHAPE_STRING:
		if (!expect(x, JSON_STRING, JSON_STRING))
			return false;
		item_build_s(&x->q->item, has_length(x, s, path, x->r.str) ? x->r.str : BYTES_NONE);
		return true;
	case API_SHAPE_INTEGER:
	case API_SHAPE_DOUBLE:
		return read_number(x, s, path);
	case API_SHAPE_BOOL:
		if (api_read_bool(&x->r, &flag, &given, x->e) != DJSON_OK)
			return false;
		item_build_bool(&x->q->item, flag);
		return true;
	case API_SHAPE_STRUCT:
		item_build_open(&x->q->item, ITEM_M);
		return expect(x, JSON_OBJECT, JSON_OBJECT) && read_members(x, s->of, path);
	case API_SHAPE_LIST:
		return expect(x, JSON_ARRAY, JSON_ARRAY) && read_elements(x, s, path);
	case API_SHAPE_MAP:
		return expect(x, JSON_OBJECT, JSON_KEY) && read_elements(x, s, path);
	}
	return false;
}

bool api_shape_read(struct api_req *q, struct bytes body, struct djson_error *e)
{
	struct reading x = { .q = q, .e = e };
	bool ok;

	json_read_init(&x.r, body, JSON_DEPTH_LIMIT);
	json_read_next(&x.r);
	item_build_reset(&q->item);
	item_build_item(&q->item);
	ok = read_members(&x, q->op->shape, "");
	json_read_fini(&x.r);
	if (ok && !item_build_ok(&q->item))
		api_invalid(q, "The request is too large");
	return ok;
}
