#include "op/table/op_vector.h"

#include "data/attr.h"
#include "json/pjson.h"
#include "op/table/op_index.h"

static struct bytes attribute_of(struct bytes index)
{
	return attr_string(attr_map(index, "VectorAttribute"), "AttributeName");
}

static size_t count_filters(const struct op_index_spec *x)
{
	size_t n = 0;

	for (size_t i = 0; i < op_index_spec_keys(x); i++)
		n += bytes_is(x->schema[i].b, "INLINE_FILTER");
	return n;
}

/* --- checks ------------------------------------------------------------------------------------------------------- */

static void refuse_as_key(struct bytes attribute, struct buf *err)
{
	buf_fmt(err,
	        DJSON_PREFIX "Conflicting attribute definition for '%.*s'. A vector attribute cannot be in "
	                     "AttributeDefinitions, a KeySchema or a SearchSchema.",
	        BYTES_ARG(attribute));
}

void op_vector_validate(const struct op_index_spec *x, const struct op_table_spec *s, struct buf *err)
{
	size_t n = op_index_spec_keys(x), filters = count_filters(x);

	if (x->dimensions.v > VECTOR_DIMENSIONS_MAX)
		buf_fmt(err, DJSON_PREFIX "Number of dimensions must be between 1 and %d inclusive.",
		        VECTOR_DIMENSIONS_MAX);
	else if (n - filters > 1)
		buf_fmt(err, DJSON_PREFIX "SearchSchema has more than 1 HASH element for index: %.*s",
		        BYTES_ARG(x->name));
	else if (filters > INDEX_FILTERS_MAX)
		buf_fmt(err, DJSON_PREFIX "SearchSchema has more than %d INLINE_FILTER elements for index: %.*s",
		        INDEX_FILTERS_MAX, BYTES_ARG(x->name));
	else if (op_index_has_attribute(s->definition, s->definitions, x->attribute))
		refuse_as_key(x->attribute, err);
	for (size_t i = 0; err->n == 0 && i < n; i++)
		if (!op_index_has_attribute(s->definition, s->definitions, x->schema[i].a))
			buf_str(err,
			        DJSON_PREFIX "One element in SearchSchema is not defined in attribute definitions");
		else if (op_index_has_attribute(x->schema, i, x->schema[i].a))
			buf_fmt(err, DJSON_PREFIX "SearchSchema has the attribute %.*s twice for index: %.*s",
			        BYTES_ARG(x->schema[i].a), BYTES_ARG(x->name));
}

void op_vector_validate_count(size_t n, bool on_demand, struct buf *err)
{
	if (n > 0 && !on_demand)
		buf_str(err, DJSON_PREFIX "Vector indexes are only supported for PAY_PER_REQUEST tables");
	else if (n > INDEX_VECTOR_MAX)
		buf_fmt(err, DJSON_PREFIX "VectorIndex count exceeds the per-table limit of %d", INDEX_VECTOR_MAX);
}

void op_vector_validate_pair(const struct op_index_spec *x, struct bytes attribute, int64_t dimensions, struct buf *err)
{
	if (x->vector && bytes_eq(x->attribute, attribute) && x->dimensions.v != dimensions)
		buf_fmt(err,
		        DJSON_PREFIX
		        "Conflicting attribute definition for '%.*s'. All VectorIndexes on the same vector "
		        "attribute must use the same dimensions.",
		        BYTES_ARG(attribute));
	else if (op_index_has_attribute(x->schema, op_index_spec_keys(x), attribute))
		refuse_as_key(attribute, err);
}

void op_vector_validate_attributes(const struct op_index_spec *x, struct bytes definition, struct buf *err)
{
	struct item_iter it = attr_iter(definition, "VectorIndexes");
	struct value v;

	if (x->vector && op_index_uses(definition, x->attribute))
		refuse_as_key(x->attribute, err);
	while (err->n == 0 && item_next_value(&it, &v))
		op_vector_validate_pair(x, attribute_of(v.body), (int64_t)attr_number(v.body, "Dimensions"), err);
}

size_t op_vector_projected(const struct op_index_spec *x)
{
	return x->vector ? 1 + count_filters(x) : 0;
}

size_t op_vector_projected_in(struct bytes index)
{
	size_t n = attribute_of(index).n > 0;
	struct value v;

	for (struct item_iter it = attr_iter(index, "SearchSchema"); item_next_value(&it, &v);)
		n += bytes_is(attr_string(v.body, "SearchSchemaElementType"), "INLINE_FILTER");
	return n;
}

/* --- in a definition ---------------------------------------------------------------------------------------------- */

void op_vector_put(struct item_build *b, const struct op_index_spec *x)
{
	attr_put_open(b, "VectorAttribute", ITEM_M);
	attr_put_s(b, "AttributeName", x->attribute);
	item_build_close(b);
	attr_put_u64(b, "Dimensions", (uint64_t)x->dimensions.v);
	attr_put_s(b, "DistanceFunction", x->distance);
	if (x->schemas > 0)
		op_index_put_pairs(b, "SearchSchema", x->schema, x->schemas, "AttributeName",
		                   "SearchSchemaElementType");
}

static bool has_element(const struct op_index_spec *x, struct bytes element)
{
	for (size_t i = 0; i < op_index_spec_keys(x); i++)
		if (bytes_eq(x->schema[i].a, attr_string(element, "AttributeName")) &&
		    bytes_eq(x->schema[i].b, attr_string(element, "SearchSchemaElementType")))
			return true;
	return false;
}

bool op_vector_same(const struct op_index_spec *x, struct bytes index)
{
	struct item_iter it = attr_iter(index, "SearchSchema");
	bool same = it.left == x->schemas && bytes_eq(x->attribute, attribute_of(index)) &&
	            (uint64_t)x->dimensions.v == attr_number(index, "Dimensions") &&
	            bytes_eq(x->distance, attr_string(index, "DistanceFunction"));
	struct value v;

	while (same && item_next_value(&it, &v))
		same = has_element(x, v.body);
	return same;
}

void op_vector_write(struct json_write *w, struct bytes index)
{
	static const char *const members[] = { INDEX_VECTOR_MEMBERS };

	for (size_t i = 0; i < ARRAY_LEN(members); i++)
		pjson_write_member(w, index, members[i], members[i]);
}
