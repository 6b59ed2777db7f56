#include "global/offer.h"

#include "base/mem.h"
#include "catalogue/attrs.h"
#include "data/attr.h"
#include "global/members.h"
#include "global/settings_change.h"

static bool has_valid_list(struct bytes definition, const char *list)
{
	struct shape shape;
	struct value v;

	for (struct item_iter it = attr_iter(definition, list); item_next_value(&it, &v);)
		if (!table_name_ok(attr_string(v.body, "IndexName")) || !shape_of_entry(&shape, v.body, definition))
			return false;
	return true;
}

static bool has_valid_indexes(struct bytes definition)
{
	struct index_set set;

	if (!index_set_init(&set, definition))
		return false;
	index_set_fini(&set);
	return has_valid_list(definition, "LocalSecondaryIndexes") &&
	       has_valid_list(definition, "GlobalSecondaryIndexes") && has_valid_list(definition, "VectorIndexes");
}

static bool read_view(struct offer *o)
{
	static const char *const views[] = { "NEW_AND_OLD_IMAGES", "NEW_IMAGE", "OLD_IMAGE", "KEYS_ONLY" };
	struct bytes stream = attr_body(o->t.definition, "StreamSpecification", ITEM_M);

	o->view = stream.n > 0 ? attr_string(stream, "StreamViewType") : bytes_str(views[0]);
	return bytes_among(o->view, views, ARRAY_LEN(views));
}

static bool read_shared(struct offer *o)
{
	struct settings none = { .n = 0 }, all;

	if (global_is(&o->global))
		return shared_init(&o->shared, o->t.definition) && o->shared.n > 0 && shared_fits(&o->shared);
	settings_of_definition(&all, o->t.definition);
	settings_stamp(&o->shared, &none, &all, BYTES_LIT("source"), (struct shared_version){ 0 });
	return shared_is_valid(&o->shared);
}

bool offer_init(struct offer *o, struct bytes definition, struct bytes name)
{
	*o = (struct offer){ 0 };
	if (table_name_ok(name) && table_init(&o->t, definition) && bytes_eq(o->t.name, name) &&
	    has_valid_indexes(o->t.definition) && global_init(&o->global, o->t.definition) &&
	    members_are_valid(&o->global) && read_view(o) && read_shared(o))
		return true;
	offer_fini(o);
	return false;
}

void offer_fini(struct offer *o)
{
	shared_fini(&o->shared);
	table_fini(&o->t);
	*o = (struct offer){ 0 };
}

bool offer_has_key(const struct offer *o, const struct key_schema *key)
{
	return shape_eq(&(struct shape){ .key = o->t.key }, &(struct shape){ .key = *key });
}

void offer_define(const struct offer *o, struct bytes region, uint64_t wall_ms, struct item_build *b)
{
	struct global ours = o->global;
	struct settings settings;

	ours.region = region;
	ours.last = false;
	settings_of_shared(&settings, &o->shared, o->t.definition, region);
	item_build_item(b);
	attr_put_s(b, "TableName", o->t.name);
	settings_change_first(b, o->t.definition, &settings, region, wall_ms);
	settings_change_stream(b, BYTES_NONE, o->view, wall_ms);
	if (global_is(&o->global) && global_is(&ours)) {
		global_put(b, &ours);
		shared_put(b, &o->shared);
	}
	item_build_close(b);
}

size_t offer_splits(const struct offer *o)
{
	return item_count(attr_body(o->t.definition, "Splits", ITEM_L));
}
