#include "data/index.h"

#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "data/attr.h"
#include "json/djson.h"

#define UNIT_BYTES 1024
#define LOCAL_ID_MAX (KEY_LOCAL - 1)

static const char *const index_statuses[] = { "CREATING", "ACTIVE", "UPDATING", "DELETING" };
static const char *const projections[] = { "ALL", "KEYS_ONLY", "INCLUDE" };

enum kind { LOCAL, GLOBAL, VECTOR };

static const struct {
	const char *name;
	size_t max;
} lists[] = {
	[LOCAL] = { "LocalSecondaryIndexes", INDEX_LOCAL_MAX },
	[GLOBAL] = { "GlobalSecondaryIndexes", INDEX_GLOBAL_MAX },
	[VECTOR] = { "VectorIndexes", INDEX_VECTOR_MAX },
};

#define COUNT(a) (sizeof(a) / sizeof *(a))

const char *index_status_name(enum index_status s)
{
	return index_statuses[s];
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

/* *included: NonKeyAttributes of all indexes so far. */
static bool read_projection(struct index *x, struct bytes map, size_t *included)
{
	struct bytes names;
	struct item_iter it;
	struct value v;
	unsigned type;

	if (!item_get(map, BYTES_LIT("Projection"), &v) || v.tag != ITEM_M ||
	    !attr_word(v.body, "ProjectionType", projections, COUNT(projections), &type) ||
	    !attr_list(v.body, "NonKeyAttributes", &names) || (item_count(names) > 0) != (type == INDEX_INCLUDE))
		return false;
	x->projection = type;
	it = item_iter(names);
	while (item_next_value(&it, &v)) {
		if (++*included > INDEX_PROJECTED_MAX || v.tag != ITEM_S || v.body.n == 0)
			return false;
		x->projected[x->nprojected++] = v.body;
	}
	for (size_t i = 0; i < x->key.n; i++)
		x->projected[x->nprojected++] = x->key.part[i].name;
	for (size_t i = 0; i < x->nfilters; i++)
		x->projected[x->nprojected++] = x->filter[i].name;
	if (x->dimensions > 0)
		x->projected[x->nprojected++] = x->vector;
	qsort(x->projected, x->nprojected, sizeof *x->projected, bytes_order);
	return true;
}

/*
 * Only the item's sort key tells the rows of a local index apart.  So a table without a sort key cannot have local
 * indexes.
 */
static bool read_key(struct index *x, const struct key_schema *base, struct bytes map, struct bytes definitions)
{
	struct key_schema *key = &x->key;

	if (!attr_key(map, definitions, key) || key->hash_n > INDEX_KEY_PARTS_MAX ||
	    key->n - key->hash_n > INDEX_KEY_PARTS_MAX)
		return false;
	for (size_t i = 0; i < key->n; i++)
		if (key_repeats(key, i))
			return false;
	if (x->local &&
	    (base->n != 2 || key->hash_n != 1 || key->n != 2 || !bytes_eq(key->part[0].name, base->part[0].name)))
		return false;
	x->own = key->n;
	for (size_t i = x->local; i < base->n; i++)
		key->part[key->n++] = base->part[i];
	return true;
}

static bool read_search_schema(struct index *x, struct bytes map, struct bytes definitions)
{
	static const char *const roles[] = { "HASH", "INLINE_FILTER" };
	struct bytes schema;
	struct value v;

	if (!attr_list(map, "SearchSchema", &schema))
		return false;
	for (struct item_iter it = item_iter(schema); item_next_value(&it, &v);) {
		struct key_part part;
		unsigned role;

		if (v.tag != ITEM_M || !attr_word(v.body, "SearchSchemaElementType", roles, COUNT(roles), &role) ||
		    !attr_key_part(v.body, definitions, &part) || bytes_eq(part.name, x->vector))
			return false;
		if (role == 0 && x->own == 0)
			x->key.part[x->own++] = part;
		else if (role == 1 && x->nfilters < INDEX_FILTERS_MAX)
			x->filter[x->nfilters++] = part;
		else
			return false;
	}
	return true;
}

bool index_read_vector(struct index *x, const struct key_schema *base, struct bytes map, struct bytes definitions)
{
	struct bytes distance;
	uint64_t dimensions;
	struct value v;

	if (!item_get(map, BYTES_LIT("VectorAttribute"), &v) || v.tag != ITEM_M ||
	    !attr_s(v.body, "AttributeName", &x->vector) || x->vector.n == 0 || x->vector.n > ATTR_NAME_MAX ||
	    !attr_u64(map, "Dimensions", VECTOR_DIMENSIONS_MAX, &dimensions) || dimensions == 0 ||
	    !attr_s(map, "DistanceFunction", &distance) || !vector_distance_of(distance, &x->distance) ||
	    !read_search_schema(x, map, definitions))
		return false;
	x->dimensions = (uint32_t)dimensions;
	x->key.hash_n = 1;
	x->key.n = x->own;
	for (size_t i = 0; i < base->n; i++) {
		if (bytes_eq(base->part[i].name, x->vector))
			return false;
		x->key.part[x->key.n++] = base->part[i];
	}
	return true;
}

static bool read_units(struct index *x, struct bytes map)
{
	struct value v;

	if (item_get(map, BYTES_LIT("OnDemandThroughput"), &v) && v.tag == ITEM_M) {
		attr_u64(v.body, "MaxReadRequestUnits", UINT64_MAX, &x->max_read);
		attr_u64(v.body, "MaxWriteRequestUnits", UINT64_MAX, &x->max_write);
	}
	return !item_get(map, BYTES_LIT("ProvisionedThroughput"), &v) ||
	       (v.tag == ITEM_M && attr_u64(v.body, "ReadCapacityUnits", UINT64_MAX, &x->read_units) &&
	        attr_u64(v.body, "WriteCapacityUnits", UINT64_MAX, &x->write_units));
}

static bool read_global_index(struct index *x, struct bytes map)
{
	struct value v;
	unsigned status;

	if (!attr_word(map, "IndexStatus", index_statuses, COUNT(index_statuses), &status) ||
	    !attr_s(map, "Table", &x->table) || x->table.n == 0 || x->table.n > INDEX_NAME_MAX)
		return false;
	x->status = status;
	if (item_get(map, BYTES_LIT("Backfilling"), &v) && v.tag != ITEM_TRUE && v.tag != ITEM_FALSE)
		return false;
	x->backfilling = v.tag == ITEM_TRUE;
	if (!read_units(x, map))
		return false;
	item_get(map, BYTES_LIT("Partitions"), &v);
	x->partitions = v.body;
	return v.tag == ITEM_B || v.tag == ITEM_NONE;
}

static bool read_index(struct index *x, enum kind kind, const struct key_schema *base, struct bytes map,
                       struct bytes definitions, size_t *included)
{
	uint64_t id;

	if (!attr_s(map, "IndexName", &x->name) || x->name.n == 0 || x->name.n > INDEX_NAME_MAX ||
	    !attr_u64(map, "Id", x->local ? LOCAL_ID_MAX : UINT32_MAX, &id) || id == 0)
		return false;
	x->id = (uint32_t)id;
	return (kind == VECTOR ? index_read_vector : read_key)(x, base, map, definitions) &&
	       read_projection(x, map, included) && (x->local || read_global_index(x, map));
}

/* The hidden table of an index has a longer key, and no indexes. */
static bool is_key_of_table(const struct key_schema *key)
{
	return key->hash_n == 1 && key->n <= 2 && !key_repeats(key, key->n - 1);
}

static bool read_list(struct index_set *s, enum kind kind, struct bytes definitions, size_t *included)
{
	size_t max = s->n + lists[kind].max;
	bool local = kind == LOCAL;
	struct bytes list;
	struct item_iter it;
	struct value v;

	if (!attr_list(s->definition, lists[kind].name, &list))
		return false;
	it = item_iter(list);
	while (item_next_value(&it, &v)) {
		struct index *x = &s->v[s->n];

		if (s->n == max || v.tag != ITEM_M || !is_key_of_table(&s->base))
			return false;
		*x = (struct index){ .local = local, .status = INDEX_ACTIVE };
		if (!read_index(x, kind, &s->base, v.body, definitions, included))
			return false;
		s->n++;
		s->locals += local;
	}
	return true;
}

static int by_id(const void *a, const void *b)
{
	const struct index *x = a, *y = b;

	return (x->id > y->id) - (x->id < y->id);
}

static bool distinct(const struct index_set *s)
{
	for (size_t i = 0; i < s->n; i++)
		if ((i > 0 && s->v[i].id == s->v[i - 1].id) || index_set_find(s, s->v[i].name) != &s->v[i])
			return false;
	return true;
}

static bool read_all(struct index_set *s)
{
	struct bytes definitions;
	size_t included = 0;
	uint64_t region;

	s->region = attr_u64(s->definition, "Region", UINT32_MAX, &region) ? (uint32_t)region : 0;
	if (!attr_u64(s->definition, "IndexVersion", UINT64_MAX, &s->version) ||
	    !attr_list(s->definition, "AttributeDefinitions", &definitions) ||
	    !attr_key(s->definition, definitions, &s->base))
		return false;
	for (enum kind kind = LOCAL; kind <= VECTOR; kind++)
		if (!read_list(s, kind, definitions, &included))
			return false;
	qsort(s->v, s->n, sizeof *s->v, by_id);
	return distinct(s);
}

bool index_set_init(struct index_set *s, struct bytes definition)
{
	*s = (struct index_set){ 0 };
	if (!item_check(definition))
		return false;
	s->definition = bytes_copy(definition);
	s->v = mem_new(INDEX_MAX * sizeof *s->v);
	if (read_all(s)) {
		s->v = mem_resize(s->v, (s->n + (s->n == 0)) * sizeof *s->v);
		return true;
	}
	index_set_fini(s);
	return false;
}

void index_set_fini(struct index_set *s)
{
	free((void *)(uintptr_t)s->definition.p);
	free(s->v);
	*s = (struct index_set){ 0 };
}

const struct index *index_set_find(const struct index_set *s, struct bytes name)
{
	for (size_t i = 0; i < s->n; i++)
		if (bytes_eq(s->v[i].name, name))
			return &s->v[i];
	return NULL;
}

const struct index *index_set_of(const struct index_set *s, uint32_t id)
{
	for (size_t i = 0; i < s->n; i++)
		if (s->v[i].id == id)
			return &s->v[i];
	return NULL;
}

/* --- projection --------------------------------------------------------------------------------------------------- */

/* Walks through the attributes of an item that x projects.  Both lists are sorted by name. */
struct walk {
	const struct index *x;
	struct item_iter it;
	size_t at;                /* in x->projected */
	struct bytes name, entry; /* entry: all its bytes in the item */
	struct value value;
};

static struct walk walk(const struct index *x, struct bytes item)
{
	return (struct walk){ .x = x, .it = item_iter(item) };
}

static bool walk_next(struct walk *w)
{
	const struct index *x = w->x;

	for (;;) {
		const uint8_t *start = w->it.c.p;
		int c = x->projection == INDEX_ALL ? 0 : -1;

		if (!item_next_pair(&w->it, &w->name, &w->value))
			break;
		while (x->projection != INDEX_ALL && w->at < x->nprojected &&
		       (c = bytes_cmp(x->projected[w->at], w->name)) < 0)
			w->at++;
		if (c < 0)
			break; /* no later attribute is projected */
		if (c == 0) {
			w->entry = (struct bytes){ start, (size_t)(w->it.c.p - start) };
			return true;
		}
	}
	w->entry = BYTES_NONE;
	return false;
}

static bool row_is_item(const struct index *x)
{
	return x->projection == INDEX_ALL && x->dimensions == 0;
}

static bool at_vector(const struct walk *w)
{
	return w->x->dimensions > 0 && bytes_eq(w->name, w->x->vector);
}

/* The size of the row that an item has in x, as the API counts. */
static size_t row_bytes(const struct index *x, struct bytes item)
{
	struct walk w = walk(x, item);
	size_t n = 0;

	if (row_is_item(x))
		return item_size(item);
	while (walk_next(&w))
		n += w.name.n + (at_vector(&w) ? x->dimensions * VECTOR_FLOAT_BYTES : item_value_size(w.value));
	return n;
}

/* --- checks ------------------------------------------------------------------------------------------------------- */

static void refuse(struct buf *why, const struct index *x, const struct key_part *p, enum key_result result,
                   uint8_t tag)
{
	switch (result) {
	case KEY_WRONG_TYPE:
		buf_str(why, "One or more parameter values were invalid: Type mismatch for Index Key ");
		buf_bytes(why, p->name);
		buf_fmt(why, " Expected: %s Actual: %s IndexName: ", item_type_name(p->tag), item_type_name(tag));
		buf_bytes(why, x->name);
		return;
	case KEY_EMPTY:
		buf_fmt(why,
		        "One or more parameter values are not valid. A value specified for a secondary index key is "
		        "not supported. "
		        "The AttributeValue for a key attribute cannot contain an empty %s value. IndexName: ",
		        p->tag == ITEM_B ? "binary" : "string");
		buf_bytes(why, x->name);
		buf_str(why, ", IndexKey: ");
		buf_bytes(why, p->name);
		return;
	case KEY_ITEM_TOO_LARGE:
		buf_str(why, ITEM_TOO_LARGE);
		return;
	default:
		buf_str(why, key_too_large(result == KEY_SORT_TOO_LARGE));
	}
}

/*
 * The values of the index's part of the key, in order; ITEM_NONE if one is missing.  *bad is the first invalid one, or
 * x->own.
 */
static enum key_result own_values(const struct index *x, struct bytes item, struct value v[KEY_PARTS_MAX], size_t *bad,
                                  bool *missing)
{
	enum key_result result = KEY_OK;
	size_t sort_bytes = 0;

	*missing = false;
	for (*bad = 0; *bad < x->own; ++*bad) {
		bool sort = *bad >= x->key.hash_n;

		item_get(item, x->key.part[*bad].name, &v[*bad]);
		result = key_check(&x->key.part[*bad], v[*bad], sort);
		sort_bytes += sort ? v[*bad].body.n : 0;
		if (result == KEY_OK && sort_bytes > KEY_SORT_BYTES_MAX)
			result = KEY_SORT_TOO_LARGE;
		if (result == KEY_MISSING)
			*missing = true;
		else if (result != KEY_OK)
			return result;
	}
	return KEY_OK;
}

/*
 * Source: the API reference, TransactWriteItems, cancellation reasons; it does not have the message for empty values.
 */
static void refuse_update(struct buf *why, const struct index *x, const struct key_part *p, enum key_result result,
                          uint8_t tag)
{
	static const char update[] = "The update expression attempted to update ";

	if (result == KEY_WRONG_TYPE)
		refuse(why, x, p, result, tag);
	else if (result == KEY_ITEM_TOO_LARGE)
		buf_str(why, ITEM_UPDATE_TOO_LARGE);
	else if (result == KEY_EMPTY)
		buf_fmt(why,
		        "One or more parameter values are not valid. %sa secondary index key to a value that is not "
		        "supported. "
		        "The AttributeValue for a key attribute cannot contain an empty %s value.",
		        update, p->tag == ITEM_B ? "binary" : "string");
	else
		buf_fmt(why, "%sthe secondary index key beyond allowed size limits", update);
}

static void refuse_vector(struct buf *why, const struct index *x, struct value v, enum vector_result result, size_t at)
{
	struct value element;

	buf_fmt(why, "One or more parameter values were invalid. Invalid %s for parameter %.*s",
	        result == VECTOR_WRONG_SIZE     ? "size"
	        : result == VECTOR_OUT_OF_RANGE ? "value"
	                                        : "type",
	        BYTES_ARG(x->vector));
	if (result == VECTOR_WRONG_SIZE)
		buf_fmt(why, ", Expected: %u, Actual: %zu", x->dimensions, item_count(v.body));
	else if (result == VECTOR_NO_LIST)
		buf_str(why, ", Expected: 32-bit floating point number list");
	else if (item_list_get(v.body, at, &element))
		buf_fmt(why, "[%zu], Expected: 32-bit floating point number, Actual: %s.", at,
		        result == VECTOR_NO_NUMBER ? item_type_name(element.tag) : "a number out of that range");
	buf_fmt(why, " IndexName: %.*s", BYTES_ARG(x->name));
}

/* The vector and the filter attributes may be missing.  Puts and updates have the same messages. */
static enum key_result check_vector(const struct index *x, struct bytes item, struct buf *why)
{
	enum vector_result result;
	struct value v;
	size_t at;

	if (item_get(item, x->vector, &v) && (result = vector_check(v, x->dimensions, &at)) != VECTOR_OK) {
		refuse_vector(why, x, v, result, at);
		return KEY_BAD_VECTOR;
	}
	for (size_t i = 0; i < x->nfilters; i++)
		if (item_get(item, x->filter[i].name, &v) && v.tag != x->filter[i].tag) {
			refuse(why, x, &x->filter[i], KEY_WRONG_TYPE, v.tag);
			return KEY_WRONG_TYPE;
		}
	return KEY_OK;
}

static enum key_result check(const struct index_set *s, struct bytes item, struct buf *why,
                             void (*say)(struct buf *why, const struct index *x, const struct key_part *p,
                                         enum key_result result, uint8_t tag))
{
	size_t item_bytes = s->locals > 0 ? item_size(item) : 0, bytes = item_bytes;

	for (size_t i = 0; i < s->n; i++) {
		const struct index *x = &s->v[i];
		struct value v[KEY_PARTS_MAX];
		enum key_result result;
		bool missing;
		size_t bad;

		result = own_values(x, item, v, &bad, &missing);
		if (result != KEY_OK) {
			say(why, x, &x->key.part[bad], result, v[bad].tag);
			return result;
		}
		if (x->dimensions > 0 && (result = check_vector(x, item, why)) != KEY_OK)
			return result;
		/* No local row is larger than its item, so rows of small items need not be measured. */
		if (x->local && !missing && item_bytes > ITEM_BYTES_MAX / (1 + INDEX_LOCAL_MAX))
			bytes += row_bytes(x, item);
	}
	if (bytes <= ITEM_BYTES_MAX)
		return KEY_OK;
	say(why, NULL, NULL, KEY_ITEM_TOO_LARGE, ITEM_NONE);
	return KEY_ITEM_TOO_LARGE;
}

enum key_result index_judge(const struct index_set *s, struct bytes item, struct buf *why)
{
	return check(s, item, why, refuse);
}

bool index_check(const struct index_set *s, struct bytes item, struct buf *why)
{
	return check(s, item, why, refuse) == KEY_OK;
}

enum key_result index_judge_updated(const struct index_set *s, struct bytes item, struct buf *why)
{
	return check(s, item, why, refuse_update);
}

/* --- rows --------------------------------------------------------------------------------------------------------- */

static bool has_vector(const struct index *x, struct bytes item)
{
	struct value v;
	size_t at;

	return item_get(item, x->vector, &v) && vector_check(v, x->dimensions, &at) == VECTOR_OK;
}

static bool has_row(const struct index *x, struct bytes item, struct value v[KEY_PARTS_MAX])
{
	bool missing;
	size_t bad;

	return item.n > 0 && own_values(x, item, v, &bad, &missing) == KEY_OK && !missing &&
	       (x->dimensions == 0 || has_vector(x, item));
}

bool index_key(const struct index *x, struct key_hasher *h, struct bytes base, struct bytes item, struct buf *out)
{
	struct value v[KEY_PARTS_MAX];
	size_t partition = KEY_HASH_N;

	if (!has_row(x, item, v))
		return false;
	if (x->local) {
		partition = key_partition_n(base);
		assert(partition > 0);
		buf_put(out, base.p, partition);
		buf_u8(out, (uint8_t)(KEY_LOCAL | x->id));
		key_add(out, v[1]);
	} else if (x->own == 0) {
		partition = 0;
	} else {
		assert(base.n > partition);
		key_begin_all(out, h, v, x->key.hash_n);
		for (size_t i = x->key.hash_n; i < x->own; i++)
			key_add(out, v[i]);
	}
	buf_put(out, base.p + partition, base.n - partition);
	return true;
}

bool index_base_key(const struct index *x, struct bytes row_key, struct buf *out)
{
	struct bytes base = row_key;
	struct cur c = cur_of(row_key);

	if (!x->local)
		return false;
	cur_bytes(&c, KEY_HASH_N);
	for (size_t i = 0; i < x->key.n; i++) {
		if (i == 1) {
			base.n = (size_t)(c.p - base.p);
			if (cur_u8(&c) != (KEY_LOCAL | x->id))
				return false;
		}
		if (i == x->own)
			row_key = cur_rest(&c);
		if (c.p == c.end || *c.p != x->key.part[i].tag || !key_skip(&c))
			return false;
	}
	if (!cur_done(&c))
		return false;
	buf_bytes(out, base);
	buf_bytes(out, row_key);
	return true;
}

bool index_projects(const struct index *x, struct bytes attribute)
{
	return x->projection == INDEX_ALL ||
	       bsearch(&attribute, x->projected, x->nprojected, sizeof attribute, bytes_order) != NULL;
}

/* Append the attribute at which w stands, as the row has it.  False: it is a vector that does not fit the index. */
static bool put_attribute(const struct walk *w, struct buf *out)
{
	size_t at;

	if (!at_vector(w)) {
		buf_bytes(out, w->entry);
		return true;
	}
	if (vector_check(w->value, w->x->dimensions, &at) != VECTOR_OK)
		return false;
	buf_lenbytes(out, w->name);
	buf_u8(out, ITEM_B);
	buf_varint(out, w->x->dimensions * VECTOR_FLOAT_BYTES);
	vector_pack(w->value, out);
	return true;
}

void index_project(const struct index *x, struct bytes item, struct buf *out)
{
	struct walk w = walk(x, item);
	size_t start = out->n;
	uint64_t count = 0;

	if (row_is_item(x)) {
		buf_bytes(out, item);
		return;
	}
	buf_u8(out, 0);
	while (walk_next(&w))
		count += put_attribute(&w, out);
	if (!out->over)
		item_build_front(out, start, 1, ITEM_NONE, count);
}

/* --- consumed capacity -------------------------------------------------------------------------------------------- */

static uint64_t row_units(const struct index *x, struct bytes item)
{
	size_t bytes = row_bytes(x, item); /* it has a key, so it is not empty */

	if (x->dimensions > 0)
		return bytes > INDEX_VECTOR_BYTES_MIN ? bytes : INDEX_VECTOR_BYTES_MIN;
	return (bytes + UNIT_BYTES - 1) / UNIT_BYTES;
}

bool index_same_row(const struct index *x, struct bytes a, struct bytes b)
{
	struct walk v = walk(x, a), w = walk(x, b);
	bool more;

	if (x->projection == INDEX_ALL)
		return bytes_eq(a, b);
	do {
		more = walk_next(&v);
		if (more != walk_next(&w) || !bytes_eq(v.entry, w.entry))
			return false;
	} while (more);
	return true;
}

/* The item's key does not change, so two rows have the same key if the index's parts are equal. */
static bool same_own(const struct index *x, const struct value *a, const struct value *b)
{
	for (size_t i = 0; i < x->own; i++)
		if (!item_value_eq(a[i], b[i]))
			return false;
	return true;
}

uint64_t index_write_units(const struct index *x, struct bytes old, struct bytes new)
{
	struct value a[KEY_PARTS_MAX], b[KEY_PARTS_MAX];
	bool was = has_row(x, old, a), is = has_row(x, new, b), stays = was && is && same_own(x, a, b);
	uint64_t before, after;

	if (stays && index_same_row(x, old, new))
		return 0;
	before = was ? row_units(x, old) : 0;
	after = is ? row_units(x, new) : 0;
	if (!stays)
		return before + after;
	return before > after ? before : after;
}
