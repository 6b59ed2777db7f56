#include "catalogue/attrs.h"

/* --- reading ------------------------------------------------------------------------------------------------------ */

bool attrs_same(struct bytes a, struct bytes b, const char *name)
{
	struct value x, y;

	item_get(a, bytes_str(name), &x);
	item_get(b, bytes_str(name), &y);
	return bytes_eq(x.raw, y.raw);
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

void attrs_put_schema(struct item_build *b, const struct key_schema *key)
{
	attr_put_open(b, "KeySchema", ITEM_L);
	for (size_t i = 0; i < key->n; i++) {
		item_build_open(b, ITEM_M);
		attr_put_s(b, "AttributeName", key->part[i].name);
		attr_put_str(b, "KeyType", i < key->hash_n ? "HASH" : "RANGE");
		item_build_close(b);
	}
	item_build_close(b);
}

void attrs_put_types(struct item_build *b, const struct key_part *attributes, size_t n)
{
	attr_put_open(b, "AttributeDefinitions", ITEM_L);
	for (size_t i = 0; i < n; i++) {
		item_build_open(b, ITEM_M);
		attr_put_s(b, "AttributeName", attributes[i].name);
		attr_put_str(b, "AttributeType", item_type_name(attributes[i].tag));
		item_build_close(b);
	}
	item_build_close(b);
}

void attrs_copy_all_but(struct item_build *b, struct bytes item, const char *const *but, size_t n)
{
	struct bytes name;
	struct value v;

	for (struct item_iter it = item_iter(item); item_next_pair(&it, &name, &v);)
		if (!bytes_among(name, but, n))
			item_build_name(b, name), item_build_raw(b, v.raw);
}

void attrs_merge(struct item_build *b, struct bytes old, struct bytes change, const char *const *but, size_t n)
{
	struct value v, ignored;
	struct bytes name;

	for (struct item_iter it = item_iter(change); item_next_pair(&it, &name, &v);)
		if (v.tag != ITEM_NULL && !bytes_among(name, but, n))
			item_build_name(b, name), item_build_raw(b, v.raw);
	for (struct item_iter it = item_iter(old); item_next_pair(&it, &name, &v);)
		if (!item_get(change, name, &ignored) && !bytes_among(name, but, n))
			item_build_name(b, name), item_build_raw(b, v.raw);
}
