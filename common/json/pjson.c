#include "json/pjson.h"

#include <stdio.h>

#include "json/item_json.h"

struct plain_reading {
	struct json_read *r;
	struct item_build *b;
	char *message;
	unsigned depth;
};

static bool read_plain_value(struct plain_reading *x);

static bool refuse(struct plain_reading *x, const char *what)
{
	snprintf(x->message, PJSON_MESSAGE_MAX, PJSON_WHERE "%zu: %s", json_read_where(x->r), what);
	return false;
}

static bool malformed(struct plain_reading *x)
{
	return refuse(x, x->r->error);
}

static bool read_plain_number(struct plain_reading *x)
{
	struct num n;
	enum num_result r = num_parse(&n, x->r->str);

	if (r != NUM_OK)
		return refuse(x, r == NUM_TOO_PRECISE ? "number of more than 38 significant digits"
		                 : r == NUM_OVERFLOW  ? "number too large"
		                 : r == NUM_UNDERFLOW ? "number too small"
		                                      : "number too long");
	item_build_n(x->b, &n);
	return true;
}

static bool read_plain_entries(struct plain_reading *x)
{
	while (json_read_next(x->r) == JSON_KEY) {
		item_build_name(x->b, x->r->str);
		json_read_next(x->r);
		if (!read_plain_value(x))
			return false;
	}
	if (x->r->token == JSON_ERROR)
		return malformed(x);
	item_build_close(x->b);
	return true;
}

static bool read_elements(struct plain_reading *x)
{
	for (json_read_next(x->r); x->r->token != JSON_ARRAY_END; json_read_next(x->r))
		if (!read_plain_value(x))
			return false;
	item_build_close(x->b);
	return true;
}

static bool read_plain_container(struct plain_reading *x, uint8_t tag)
{
	bool ok;

	if (x->depth == ITEM_DEPTH_MAX)
		return refuse(x, "nested more than 32 levels deep");
	x->depth++;
	item_build_open(x->b, tag);
	ok = tag == ITEM_M ? read_plain_entries(x) : read_elements(x);
	x->depth--;
	return ok;
}

static bool read_plain_value(struct plain_reading *x)
{
	switch (x->r->token) {
	case JSON_STRING:
		item_build_s(x->b, x->r->str);
		return true;
	case JSON_NUMBER:
		return read_plain_number(x);
	case JSON_TRUE:
	case JSON_FALSE:
		item_build_bool(x->b, x->r->token == JSON_TRUE);
		return true;
	case JSON_NULL:
		item_build_null(x->b);
		return true;
	case JSON_OBJECT:
		return read_plain_container(x, ITEM_M);
	case JSON_ARRAY:
		return read_plain_container(x, ITEM_L);
	case JSON_ERROR:
		return malformed(x);
	default:
		return refuse(x, "invalid JSON: expected a value");
	}
}

static bool finish(struct plain_reading *x, bool ok)
{
	if (ok && !item_build_ok(x->b))
		return refuse(x, "item too large");
	return ok;
}

bool pjson_item(struct json_read *r, struct item_build *b, char message[PJSON_MESSAGE_MAX])
{
	struct plain_reading x = { .r = r, .b = b, .message = message };

	item_build_reset(b);
	message[0] = '\0';
	if (r->token == JSON_ERROR)
		return malformed(&x);
	if (r->token != JSON_OBJECT)
		return refuse(&x, "an item is a JSON object");
	item_build_item(b);
	return finish(&x, read_plain_entries(&x));
}

bool pjson_value(struct json_read *r, struct item_build *b, char message[PJSON_MESSAGE_MAX])
{
	struct plain_reading x = { .r = r, .b = b, .message = message };

	item_build_reset(b);
	message[0] = '\0';
	return finish(&x, read_plain_value(&x));
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

void pjson_write_item(struct json_write *w, struct bytes item)
{
	item_json_item(w, item, false);
}

void pjson_write_value(struct json_write *w, struct value v)
{
	item_json_value(w, v, false);
}

void pjson_write_member(struct json_write *w, struct bytes item, const char *from, const char *as)
{
	struct value v;

	if (!item_get(item, bytes_str(from), &v))
		return;
	json_write_name(w, as);
	pjson_write_value(w, v);
}
