#include "global/shape.h"

#include "catalog/attrs.h"
#include "data/attr.h"

#define PROJECTED_MAX 20 /* NonKeyAttributes of one index */

static struct bytes projected_of(const struct shape *s)
{
	return attrs_body(s->projection, "NonKeyAttributes", ITEM_L);
}

static bool is_valid_projection(const struct shape *s)
{
	struct bytes type = attrs_body(s->projection, "ProjectionType", ITEM_S), names = projected_of(s);
	struct value v[PROJECTED_MAX];
	size_t n = item_count(names);

	if (!bytes_is(type, "INCLUDE"))
		return (bytes_is(type, "ALL") || bytes_is(type, "KEYS_ONLY")) && item_count(s->projection) == 1;
	if (item_count(s->projection) != 2 || n == 0 || n > PROJECTED_MAX)
		return false;
	for (size_t i = 0; i < n; i++) {
		if (!item_list_get(names, i, &v[i]) || v[i].tag != ITEM_S || v[i].body.n == 0 ||
		    v[i].body.n > ATTR_NAME_MAX)
			return false;
		for (size_t j = 0; j < i; j++)
			if (item_value_eq(v[i], v[j]))
				return false;
	}
	return true;
}

bool shape_of_entry(struct shape *s, struct bytes entry, struct bytes definition)
{
	struct key_schema *key = &s->key;

	s->projection = attrs_body(entry, "Projection", ITEM_M);
	if (!attr_key(entry, attrs_body(definition, "AttributeDefinitions", ITEM_L), key) ||
	    key->hash_n > INDEX_KEY_PARTS_MAX || key->n - key->hash_n > INDEX_KEY_PARTS_MAX)
		return false;
	for (size_t i = 0; i < key->n; i++)
		if (key_repeats(key, i))
			return false;
	return is_valid_projection(s);
}

bool shape_of_item(struct shape *s, struct bytes item)
{
	return item_check(item) && shape_of_entry(s, item, item);
}

static void put_shape(struct item_build *b, const struct shape *s)
{
	attrs_put_schema(b, &s->key);
	attrs_open(b, "Projection", ITEM_M);
	attrs_copy_all_but(b, s->projection, NULL, 0);
	item_build_close(b);
}

void shape_build_item(struct item_build *b, const struct shape *s)
{
	item_build_item(b);
	put_shape(b, s);
	attrs_put_types(b, s->key.part, s->key.n);
	item_build_close(b);
}

void shape_put_entry(struct item_build *b, struct bytes name, const struct shape *s)
{
	attrs_put_s(b, "IndexName", name);
	put_shape(b, s);
}

bool shape_eq(const struct shape *a, const struct shape *b)
{
	if (a->key.n != b->key.n || a->key.hash_n != b->key.hash_n)
		return false;
	for (size_t i = 0; i < a->key.n; i++)
		if (a->key.part[i].tag != b->key.part[i].tag || !bytes_eq(a->key.part[i].name, b->key.part[i].name))
			return false;
	return bytes_eq(a->projection, b->projection);
}

/* --- room in a table ---------------------------------------------------------------------------------------------- */

static const struct key_part *find_attribute(const struct shape_room *r, struct bytes name)
{
	for (size_t i = 0; i < r->nattributes; i++)
		if (bytes_eq(r->attribute[i].name, name))
			return &r->attribute[i];
	return NULL;
}

static void occupy(struct shape_room *r, const struct shape *s)
{
	for (size_t i = 0; i < s->key.n; i++)
		if (find_attribute(r, s->key.part[i].name) == NULL)
			r->attribute[r->nattributes++] = s->key.part[i];
	r->projected += item_count(projected_of(s));
}

void shape_room_init(struct shape_room *r, struct bytes definition)
{
	struct item_iter it = item_iter(attrs_body(definition, "LocalSecondaryIndexes", ITEM_L));
	struct shape s = { 0 };
	struct value v;

	r->nattributes = r->projected = r->indexes = 0;
	attr_key(definition, attrs_body(definition, "AttributeDefinitions", ITEM_L), &s.key);
	occupy(r, &s);
	while (item_next_value(&it, &v)) {
		shape_of_entry(&s, v.body, definition);
		occupy(r, &s);
	}
}

bool shape_room_take(struct shape_room *r, const struct shape *s)
{
	if (r->indexes == INDEX_GLOBAL_MAX || r->projected + item_count(projected_of(s)) > INDEX_PROJECTED_MAX)
		return false;
	for (size_t i = 0; i < s->key.n; i++) {
		const struct key_part *known = find_attribute(r, s->key.part[i].name);

		if (known != NULL && known->tag != s->key.part[i].tag)
			return false;
	}
	occupy(r, s);
	r->indexes++;
	return true;
}
