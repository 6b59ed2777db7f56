#include "catalog/attrs.h"

#include <stdio.h>

#include "data/attr.h"

/* --- reading ------------------------------------------------------------------------------------------------------ */

struct bytes attrs_body(struct bytes item, const char *name, uint8_t tag)
{
	struct value v;

	return item_get(item, bytes_str(name), &v) && v.tag == tag ? v.body : BYTES_NONE;
}

uint64_t attrs_number(struct bytes item, const char *name)
{
	uint64_t u;

	return attr_u64(item, name, UINT64_MAX, &u) ? u : 0;
}

bool attrs_has(struct bytes item, const char *name)
{
	return !attrs_is(item, name, ITEM_NONE);
}

bool attrs_is(struct bytes item, const char *name, uint8_t tag)
{
	struct value v;

	item_get(item, bytes_str(name), &v);
	return v.tag == tag;
}

bool attrs_same(struct bytes a, struct bytes b, const char *name)
{
	struct value x, y;

	item_get(a, bytes_str(name), &x);
	item_get(b, bytes_str(name), &y);
	return bytes_eq(x.raw, y.raw);
}

bool attrs_is_among(struct bytes name, const char *const *names, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (bytes_is(name, names[i]))
			return true;
	return false;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

void attrs_put_s(struct item_build *b, const char *name, struct bytes s)
{
	item_build_name(b, bytes_str(name)), item_build_s(b, s);
}

void attrs_put_u64(struct item_build *b, const char *name, uint64_t v)
{
	item_build_name(b, bytes_str(name)), item_build_u64(b, v);
}

void attrs_put_bool(struct item_build *b, const char *name, bool v)
{
	item_build_name(b, bytes_str(name)), item_build_bool(b, v);
}

void attrs_put_null(struct item_build *b, const char *name)
{
	item_build_name(b, bytes_str(name)), item_build_null(b);
}

void attrs_put_time(struct item_build *b, const char *name, uint64_t ms)
{
	char text[32];
	struct num seconds;

	snprintf(text, sizeof text, "%llu.%03u", (unsigned long long)(ms / 1000), (unsigned)(ms % 1000));
	num_parse(&seconds, bytes_str(text));
	item_build_name(b, bytes_str(name)), item_build_n(b, &seconds);
}

void attrs_open(struct item_build *b, const char *name, uint8_t tag)
{
	item_build_name(b, bytes_str(name)), item_build_open(b, tag);
}

void attrs_put_schema(struct item_build *b, const struct key_schema *key)
{
	attrs_open(b, "KeySchema", ITEM_L);
	for (size_t i = 0; i < key->n; i++) {
		item_build_open(b, ITEM_M);
		attrs_put_s(b, "AttributeName", key->part[i].name);
		attrs_put_s(b, "KeyType", bytes_str(i < key->hash_n ? "HASH" : "RANGE"));
		item_build_close(b);
	}
	item_build_close(b);
}

void attrs_put_types(struct item_build *b, const struct key_part *attributes, size_t n)
{
	attrs_open(b, "AttributeDefinitions", ITEM_L);
	for (size_t i = 0; i < n; i++) {
		item_build_open(b, ITEM_M);
		attrs_put_s(b, "AttributeName", attributes[i].name);
		attrs_put_s(b, "AttributeType", bytes_str(item_type_name(attributes[i].tag)));
		item_build_close(b);
	}
	item_build_close(b);
}

void attrs_copy(struct item_build *b, struct bytes item, const char *name)
{
	struct value v;

	if (item_get(item, bytes_str(name), &v))
		item_build_name(b, bytes_str(name)), item_build_raw(b, v.raw);
}

void attrs_copy_all_but(struct item_build *b, struct bytes item, const char *const *but, size_t n)
{
	struct bytes name;
	struct value v;

	for (struct item_iter it = item_iter(item); item_next_pair(&it, &name, &v);)
		if (!attrs_is_among(name, but, n))
			item_build_name(b, name), item_build_raw(b, v.raw);
}
