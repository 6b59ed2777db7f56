#include "data/attr.h"

#include <inttypes.h>
#include <stdio.h>

struct bytes attr_body(struct bytes item, const char *name, uint8_t tag)
{
	struct value v;

	return item_get(item, bytes_str(name), &v) && v.tag == tag ? v.body : BYTES_NONE;
}

struct item_iter attr_iter(struct bytes item, const char *name)
{
	return item_iter(attr_body(item, name, ITEM_L));
}

bool attr_equals(struct bytes item, const char *name, uint8_t tag, struct bytes body)
{
	struct value v;

	return item_get(item, bytes_str(name), &v) && v.tag == tag && bytes_eq(v.body, body);
}

struct bytes attr_string(struct bytes item, const char *name)
{
	return attr_body(item, name, ITEM_S);
}

struct bytes attr_map(struct bytes item, const char *name)
{
	struct bytes map = attr_body(item, name, ITEM_M);

	return map.n > 0 ? map : ITEM_EMPTY;
}

uint64_t attr_number(struct bytes item, const char *name)
{
	uint64_t n;

	return attr_u64(item, name, UINT64_MAX, &n) ? n : 0;
}

bool attr_has(struct bytes item, const char *name)
{
	return !attr_is(item, name, ITEM_NONE);
}

bool attr_is(struct bytes item, const char *name, uint8_t tag)
{
	struct value v;

	item_get(item, bytes_str(name), &v);
	return v.tag == tag;
}

bool attr_s(struct bytes item, const char *name, struct bytes *out)
{
	struct value v;

	*out = BYTES_NONE;
	if (!item_get(item, bytes_str(name), &v))
		return true;
	*out = v.body;
	return v.tag == ITEM_S;
}

bool attr_u64(struct bytes item, const char *name, uint64_t max, uint64_t *out)
{
	struct value v;
	struct num n;

	*out = 0;
	if (!item_get(item, bytes_str(name), &v))
		return true;
	return item_value_num(v, &n) && num_to_u64(&n, out) && *out <= max;
}

bool attr_list(struct bytes item, const char *name, struct bytes *body)
{
	struct value v;

	*body = BYTES_NONE;
	if (!item_get(item, bytes_str(name), &v))
		return true;
	*body = v.body;
	return v.tag == ITEM_L;
}

uint64_t attr_time(struct bytes item, const char *name)
{
	struct value v;
	struct num n;
	uint64_t ms = 0;

	if (!item_get(item, bytes_str(name), &v) || !item_value_num(v, &n))
		return 0;
	if (n.digits != 0)
		n.exponent += 3;
	return num_to_u64(&n, &ms) ? ms : 0;
}

bool attr_word(struct bytes item, const char *name, const char *const *words, size_t n, unsigned *out)
{
	struct bytes s;

	if (!attr_s(item, name, &s))
		return false;
	for (*out = 0; *out < n; ++*out)
		if (bytes_is(s, words[*out]))
			return true;
	return false;
}

static uint8_t type_of(struct bytes definitions, struct bytes name)
{
	struct item_iter it = item_iter(definitions);
	struct bytes n, t;
	struct value v;

	while (item_next_value(&it, &v)) {
		if (v.tag != ITEM_M || !attr_s(v.body, "AttributeName", &n) || !bytes_eq(n, name) ||
		    !attr_s(v.body, "AttributeType", &t))
			continue;
		return bytes_is(t, "S") ? ITEM_S : bytes_is(t, "N") ? ITEM_N : bytes_is(t, "B") ? ITEM_B : ITEM_NONE;
	}
	return ITEM_NONE;
}

bool attr_key_part(struct bytes map, struct bytes definitions, struct key_part *out)
{
	if (!attr_s(map, "AttributeName", &out->name) || out->name.n == 0 || out->name.n > ATTR_NAME_MAX)
		return false;
	out->tag = type_of(definitions, out->name);
	return out->tag != ITEM_NONE;
}

bool attr_key(struct bytes item, struct bytes definitions, struct key_schema *out)
{
	static const char *const kinds[] = { "HASH", "RANGE" };
	struct item_iter it;
	struct bytes schema;
	struct value v;

	*out = (struct key_schema){ .n = 0 };
	if (!attr_list(item, "KeySchema", &schema))
		return false;
	it = item_iter(schema);
	while (item_next_value(&it, &v)) {
		unsigned kind;

		if (out->n == KEY_PARTS_MAX || v.tag != ITEM_M || !attr_word(v.body, "KeyType", kinds, 2, &kind) ||
		    !attr_key_part(v.body, definitions, &out->part[out->n]) || (kind == 0 && out->hash_n < out->n))
			return false;
		out->hash_n += kind == 0;
		out->n++;
	}
	return out->hash_n > 0;
}

void attr_put_s(struct item_build *b, const char *name, struct bytes s)
{
	item_build_name(b, bytes_str(name));
	item_build_s(b, s);
}

void attr_put_str(struct item_build *b, const char *name, const char *s)
{
	item_build_name(b, bytes_str(name));
	item_build_s(b, bytes_str(s));
}

void attr_put_u64(struct item_build *b, const char *name, uint64_t v)
{
	item_build_name(b, bytes_str(name));
	item_build_u64(b, v);
}

void attr_put_time(struct item_build *b, const char *name, uint64_t ms)
{
	char text[32];
	struct num n;

	if (ms == 0)
		return;
	snprintf(text, sizeof text, "%" PRIu64 ".%03u", ms / 1000, (unsigned)(ms % 1000));
	num_parse(&n, bytes_str(text));
	item_build_name(b, bytes_str(name)), item_build_n(b, &n);
}

void attr_put_bool(struct item_build *b, const char *name, bool v)
{
	item_build_name(b, bytes_str(name));
	item_build_bool(b, v);
}

void attr_put_null(struct item_build *b, const char *name)
{
	item_build_name(b, bytes_str(name));
	item_build_null(b);
}

void attr_put_raw(struct item_build *b, const char *name, struct bytes raw)
{
	item_build_name(b, bytes_str(name));
	item_build_raw(b, raw);
}

void attr_put_open(struct item_build *b, const char *name, uint8_t tag)
{
	item_build_name(b, bytes_str(name));
	item_build_open(b, tag);
}

void attr_copy_as(struct item_build *b, struct bytes item, const char *name, const char *as)
{
	struct value v;

	if (item_get(item, bytes_str(name), &v))
		attr_put_raw(b, as, v.raw);
}

void attr_copy(struct item_build *b, struct bytes item, const char *name)
{
	attr_copy_as(b, item, name, name);
}
