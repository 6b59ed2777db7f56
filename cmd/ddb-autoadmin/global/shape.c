#include "global/shape.h"

#include "base/mem.h"
#include "catalogue/attrs.h"
#include "data/attr.h"

#define PROJECTED_MAX 20 /* NonKeyAttributes of one index */

static const char *const vector_members[] = { INDEX_VECTOR_MEMBERS };

/* The attributes that need a type. */
struct parts {
	struct key_part v[SHAPE_PARTS_MAX];
	size_t n, filters;
};

static struct parts parts_of(const struct shape *s)
{
	struct parts p = { .n = 0 };
	struct index x = { .id = 0 };

	for (; p.n < s->key.n; p.n++)
		p.v[p.n] = s->key.part[p.n];
	if (s->dimensions == 0 || !index_read_vector(&x, &s->key, s->entry, s->definitions))
		return p;
	if (x.own > 0)
		p.v[p.n++] = x.key.part[0];
	while (p.filters < x.nfilters)
		p.v[p.n++] = x.filter[p.filters++];
	return p;
}

static struct bytes projected_of(const struct shape *s)
{
	return attr_body(s->projection, "NonKeyAttributes", ITEM_L);
}

static bool is_valid_projection(const struct shape *s)
{
	struct bytes type = attr_string(s->projection, "ProjectionType"), names = projected_of(s);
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

static bool read_vector(struct shape *s, struct bytes entry, struct bytes definitions)
{
	struct index x = { .id = 0 };

	if (!index_read_vector(&x, &s->key, entry, definitions))
		return false;
	s->dimensions = x.dimensions;
	s->vector = x.vector;
	s->entry = entry;
	s->definitions = definitions;
	return true;
}

bool shape_of_entry(struct shape *s, struct bytes entry, struct bytes definition)
{
	struct bytes definitions = attr_body(definition, "AttributeDefinitions", ITEM_L);
	struct key_schema *key = &s->key;

	*s = (struct shape){ .projection = attr_body(entry, "Projection", ITEM_M) };
	if (!attr_has(entry, "KeySchema"))
		return read_vector(s, entry, definitions) && is_valid_projection(s);
	if (!attr_key(entry, definitions, key) || key->hash_n > INDEX_KEY_PARTS_MAX ||
	    key->n - key->hash_n > INDEX_KEY_PARTS_MAX)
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
	if (s->dimensions == 0)
		attrs_put_schema(b, &s->key);
	for (size_t i = 0; i < ARRAY_LEN(vector_members); i++)
		attr_copy(b, s->entry, vector_members[i]);
	attr_put_open(b, "Projection", ITEM_M);
	attrs_copy_all_but(b, s->projection, NULL, 0);
	item_build_close(b);
}

void shape_build_item(struct item_build *b, const struct shape *s)
{
	struct parts p = parts_of(s);

	item_build_item(b);
	put_shape(b, s);
	attrs_put_types(b, p.v, p.n);
	item_build_close(b);
}

void shape_put_entry(struct item_build *b, struct bytes name, const struct shape *s)
{
	attr_put_s(b, "IndexName", name);
	put_shape(b, s);
}

bool shape_eq(const struct shape *a, const struct shape *b)
{
	struct parts p = parts_of(a), q = parts_of(b);

	if (p.n != q.n || a->key.hash_n != b->key.hash_n)
		return false;
	for (size_t i = 0; i < p.n; i++)
		if (p.v[i].tag != q.v[i].tag || !bytes_eq(p.v[i].name, q.v[i].name))
			return false;
	for (size_t i = 0; i < ARRAY_LEN(vector_members); i++)
		if (!attrs_same(a->entry, b->entry, vector_members[i]))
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

static const struct shape *find_vector(const struct shape_room *r, struct bytes name)
{
	for (size_t i = 0; i < r->vectors; i++)
		if (bytes_eq(r->vector[i].vector, name))
			return &r->vector[i];
	return NULL;
}

static size_t count_projected(const struct shape *s)
{
	return item_count(projected_of(s)) + (s->dimensions > 0) + parts_of(s).filters;
}

static void occupy(struct shape_room *r, const struct shape *s)
{
	struct parts p = parts_of(s);

	for (size_t i = 0; i < p.n; i++)
		if (find_attribute(r, p.v[i].name) == NULL)
			r->attribute[r->nattributes++] = p.v[i];
	r->projected += count_projected(s);
}

void shape_room_init(struct shape_room *r, struct bytes definition)
{
	struct item_iter it = attr_iter(definition, "LocalSecondaryIndexes");
	struct shape s = { 0 };
	struct value v;

	r->nattributes = r->projected = r->indexes = r->vectors = 0;
	attr_key(definition, attr_body(definition, "AttributeDefinitions", ITEM_L), &s.key);
	occupy(r, &s);
	while (item_next_value(&it, &v)) {
		shape_of_entry(&s, v.body, definition);
		occupy(r, &s);
	}
}

static bool has_place(const struct shape_room *r, const struct shape *s)
{
	const struct shape *other = find_vector(r, s->vector);

	if (s->dimensions == 0)
		return r->indexes < INDEX_GLOBAL_MAX;
	return r->vectors < INDEX_VECTOR_MAX && find_attribute(r, s->vector) == NULL &&
	       (other == NULL || other->dimensions == s->dimensions);
}

bool shape_room_take(struct shape_room *r, const struct shape *s)
{
	struct parts p = parts_of(s);

	if (!has_place(r, s) || r->projected + count_projected(s) > INDEX_PROJECTED_MAX)
		return false;
	for (size_t i = 0; i < p.n; i++) {
		const struct key_part *known = find_attribute(r, p.v[i].name);

		if ((known != NULL && known->tag != p.v[i].tag) || find_vector(r, p.v[i].name) != NULL)
			return false;
	}
	occupy(r, s);
	if (s->dimensions > 0)
		r->vector[r->vectors++] = *s;
	else
		r->indexes++;
	return true;
}
