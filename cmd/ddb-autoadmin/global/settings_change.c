#include "global/settings_change.h"

#include <stdio.h>

#include "base/mem.h"
#include "base/timestamp.h"
#include "catalogue/attrs.h"
#include "data/attr.h"
#include "data/table.h"
#include "data/warm.h"

struct changing {
	struct item_build *b;
	struct bytes old; /* the definition; empty for a new table */
	struct settings have;
	const struct settings *wanted;
	struct bytes region;
	uint64_t wall_ms;
};

static bool differs(const struct changing *c, enum shared_kind kind)
{
	return c->old.n == 0 || !shared_value_eq(c->have.part[0].value[kind], c->wanted->part[0].value[kind]);
}

/* In a change, NULL removes an attribute. */
static void put_absent(const struct changing *c, const char *name)
{
	if (attr_has(c->old, name))
		attr_put_null(c->b, name);
}

/* --- capacity ----------------------------------------------------------------------------------------------------- */

/* A figure that is 0 is left out. */
static void put_figures(struct item_build *b, const char *name, const char *const names[2],
                        const struct shared_value *v)
{
	attr_put_open(b, name, ITEM_M);
	for (size_t i = 0; i < 2; i++)
		if (v[i].number > 0)
			attr_put_u64(b, names[i], v[i].number);
	item_build_close(b);
}

static bool has_limits(const struct shared_value *v)
{
	return v[SHARED_MAX_READ].number > 0 || v[SHARED_MAX_WRITE].number > 0;
}

/* old: the definition or the entry of the index, as it was. */
static void put_capacity(const struct changing *c, struct bytes old, const struct shared_value *v)
{
	static const char *const units[] = { "ReadCapacityUnits", "WriteCapacityUnits" };
	static const char *const limits[] = { "MaxReadRequestUnits", "MaxWriteRequestUnits" };
	static const char *const warm[] = { "ReadUnitsPerSecond", "WriteUnitsPerSecond" };
	struct warm unasked = { v[SHARED_READ].number, v[SHARED_WRITE].number };

	if (c->wanted->part[0].value[SHARED_ON_DEMAND].number)
		unasked = (struct warm){ WARM_READ_DEFAULT, WARM_WRITE_DEFAULT };
	attr_put_open(c->b, "ProvisionedThroughput", ITEM_M);
	attrs_copy_all_but(c->b, attr_body(old, "ProvisionedThroughput", ITEM_M), units, ARRAY_LEN(units));
	attr_put_u64(c->b, units[0], v[SHARED_READ].number);
	attr_put_u64(c->b, units[1], v[SHARED_WRITE].number);
	item_build_close(c->b);
	if (has_limits(v))
		put_figures(c->b, "OnDemandThroughput", limits, &v[SHARED_MAX_READ]);
	if (attr_has(old, "WarmThroughput") ||
	    warm_exceeds((struct warm){ v[SHARED_WARM_READ].number, v[SHARED_WARM_WRITE].number }, unasked))
		put_figures(c->b, "WarmThroughput", warm, &v[SHARED_WARM_READ]);
}

/* --- the table ---------------------------------------------------------------------------------------------------- */

static void put_billing(const struct changing *c, bool on_demand)
{
	static const char since[] = "LastUpdateToPayPerRequestDateTime";
	struct value created;

	table_put_billing(c->b, on_demand);
	if (!item_get(c->old, BYTES_LIT("CreationDateTime"), &created))
		return;
	if (on_demand)
		attr_put_time(c->b, since, c->wall_ms);
	else if (!attr_has(c->old, since))
		attr_put_raw(c->b, since, created.raw);
}

static void put_ttl(const struct changing *c, struct bytes attribute)
{
	if (attribute.n == 0) {
		put_absent(c, "TimeToLive");
		return;
	}
	attr_put_open(c->b, "TimeToLive", ITEM_M);
	attr_put_s(c->b, "AttributeName", attribute);
	attr_put_bool(c->b, "Enabled", true);
	item_build_close(c->b);
}

static void put_class(const struct changing *c, struct bytes class)
{
	if (class.n == 0) {
		put_absent(c, "TableClass");
		return;
	}
	attr_put_s(c->b, "TableClass", class);
	if (c->old.n > 0)
		attr_put_time(c->b, "TableClassDateTime", c->wall_ms);
}

static void put_encryption(const struct changing *c, const struct shared_value *v)
{
	struct buf arn = { 0 };

	if (!v[SHARED_ENCRYPTED].number) {
		put_absent(c, "SSEDescription");
		return;
	}
	if (v[SHARED_KEY].text.n > 0)
		buf_bytes(&arn, v[SHARED_KEY].text);
	else
		settings_key_arn(c->wanted, &arn, BYTES_NONE, c->region);
	attr_put_open(c->b, "SSEDescription", ITEM_M);
	attr_put_str(c->b, "Status", "ENABLED");
	attr_put_str(c->b, "SSEType", "KMS");
	attr_put_s(c->b, "KMSMasterKeyArn", buf_view(&arn));
	item_build_close(c->b);
	buf_fini(&arn);
}

static void put_table(const struct changing *c)
{
	const struct shared_value *v = c->wanted->part[0].value;

	put_capacity(c, c->old, v);
	if (!has_limits(v))
		put_absent(c, "OnDemandThroughput");
	if (differs(c, SHARED_ON_DEMAND))
		put_billing(c, v[SHARED_ON_DEMAND].number);
	if (differs(c, SHARED_TTL))
		put_ttl(c, v[SHARED_TTL].text);
	if (differs(c, SHARED_CLASS))
		put_class(c, v[SHARED_CLASS].text);
	if (differs(c, SHARED_ENCRYPTED) || differs(c, SHARED_KEY))
		put_encryption(c, v);
}

/* --- indexes ------------------------------------------------------------------------------------------------------ */

/* The part of `other` for the same index: it has p's name and shape.  NULL: there is none, or p is NULL. */
static const struct settings_part *counterpart(const struct settings_part *p, const struct settings *other)
{
	const struct settings_part *same = p != NULL ? settings_part(other, p->index) : NULL;

	return same != NULL && shape_eq(&p->shape, &same->shape) ? same : NULL;
}

static bool is_changing_indexes(struct bytes definition)
{
	struct value entry;

	for (struct settings_entries it = settings_entries(definition); settings_next_entry(&it, &entry);)
		if (!bytes_is(attr_string(entry.body, "IndexStatus"), "ACTIVE"))
			return true;
	return false;
}

static bool old_indexes_differ(const struct changing *c)
{
	for (size_t i = 1; i < c->have.n; i++) {
		const struct settings_part *wanted = counterpart(&c->have.part[i], c->wanted);

		if (wanted == NULL || !settings_part_eq(&c->have.part[i], wanted))
			return true;
	}
	return false;
}

static const struct settings_part *missing_index(const struct changing *c)
{
	for (size_t i = 1; i < c->wanted->n; i++)
		if (settings_part(&c->have, c->wanted->part[i].index) == NULL)
			return &c->wanted->part[i];
	return NULL;
}

static void put_old_index(const struct changing *c, struct bytes entry)
{
	static const char *const capacity[] = { "ProvisionedThroughput", "OnDemandThroughput", "WarmThroughput" };
	static const char *const status[] = { "IndexStatus" };
	const struct settings_part *wanted = counterpart(settings_part(&c->have, attr_string(entry, "IndexName")),
	                                                 c->wanted);

	item_build_open(c->b, ITEM_M);
	if (wanted != NULL) {
		attrs_copy_all_but(c->b, entry, capacity, ARRAY_LEN(capacity));
		if (wanted->shape.dimensions == 0)
			put_capacity(c, entry, wanted->value);
	} else {
		attrs_copy_all_but(c->b, entry, status, ARRAY_LEN(status));
		attr_put_str(c->b, "IndexStatus", "DELETING");
	}
	item_build_close(c->b);
}

static void put_list(const struct changing *c, bool vectors, const struct settings_part *new, size_t n)
{
	const char *name = vectors ? "VectorIndexes" : "GlobalSecondaryIndexes";
	struct item_iter it = attr_iter(c->old, name);
	bool any = it.left > 0;
	struct value entry;

	for (size_t i = 0; i < n; i++)
		any |= (new[i].shape.dimensions > 0) == vectors;
	if (!any)
		return;
	attr_put_open(c->b, name, ITEM_L);
	while (item_next_value(&it, &entry))
		put_old_index(c, entry.body);
	for (const struct settings_part *p = new; n > 0; p++, n--) {
		if ((p->shape.dimensions > 0) != vectors)
			continue;
		item_build_open(c->b, ITEM_M);
		shape_put_entry(c->b, p->index, &p->shape);
		if (!vectors)
			put_capacity(c, BYTES_NONE, p->value);
		item_build_close(c->b);
	}
	item_build_close(c->b);
}

/* The lists of the old indexes and of n new ones. */
static void put_indexes(const struct changing *c, const struct settings_part *new, size_t n)
{
	put_list(c, false, new, n);
	put_list(c, true, new, n);
}

/* AttributeDefinitions for the key and the local indexes of a definition, and for all wanted indexes. */
static void put_types(const struct changing *c, struct bytes definition)
{
	struct shape_room room;

	shape_room_init(&room, definition);
	for (size_t i = 1; i < c->wanted->n; i++)
		shape_room_take(&room, &c->wanted->part[i].shape);
	attrs_put_types(c->b, room.attribute, room.nattributes);
}

bool settings_change_next(struct item_build *b, struct bytes definition, const struct settings *wanted,
                          struct bytes region, uint64_t wall_ms)
{
	struct changing c = { .b = b, .old = definition, .wanted = wanted, .region = region, .wall_ms = wall_ms };
	const struct settings_part *new;
	bool table_differs, indexes_differ;

	settings_of_definition(&c.have, definition);
	table_differs = !settings_part_eq(&c.have.part[0], &wanted->part[0]);
	indexes_differ = old_indexes_differ(&c);
	new = indexes_differ || is_changing_indexes(definition) ? NULL : missing_index(&c);
	if (table_differs)
		put_table(&c);
	if (indexes_differ || new != NULL)
		put_indexes(&c, new, new != NULL);
	if (new != NULL)
		put_types(&c, definition);
	return table_differs || indexes_differ || new != NULL;
}

void settings_change_no_growth(struct settings *wanted, struct bytes definition)
{
	struct settings have;
	size_t n = 0;

	settings_of_definition(&have, definition);
	for (size_t i = 0; i < wanted->n; i++) {
		const struct settings_part *old = counterpart(&wanted->part[i], &have);

		if (old == NULL)
			continue;
		wanted->part[n] = wanted->part[i];
		for (enum shared_kind k = SHARED_READ; k <= SHARED_ON_DEMAND; k++)
			wanted->part[n].value[k] = old->value[k];
		n++;
	}
	wanted->n = n;
}

/* --- a new table -------------------------------------------------------------------------------------------------- */

static void put_local_indexes(struct item_build *b, struct bytes source)
{
	struct item_iter it = attr_iter(source, "LocalSecondaryIndexes");
	struct shape shape;
	struct value entry;

	if (it.left == 0)
		return;
	attr_put_open(b, "LocalSecondaryIndexes", ITEM_L);
	while (item_next_value(&it, &entry)) {
		shape_of_entry(&shape, entry.body, source);
		item_build_open(b, ITEM_M);
		shape_put_entry(b, attr_string(entry.body, "IndexName"), &shape);
		item_build_close(b);
	}
	item_build_close(b);
}

void settings_change_first(struct item_build *b, struct bytes source, const struct settings *wanted,
                           struct bytes region, uint64_t wall_ms)
{
	const struct changing c = { .b = b, .wanted = wanted, .region = region, .wall_ms = wall_ms };
	struct key_schema key;

	attr_key(source, attr_body(source, "AttributeDefinitions", ITEM_L), &key);
	attrs_put_schema(b, &key);
	put_types(&c, source);
	put_local_indexes(b, source);
	put_indexes(&c, wanted->part + 1, wanted->n - 1);
	put_table(&c);
}

void settings_change_stream(struct item_build *b, struct bytes definition, struct bytes view, uint64_t wall_ms)
{
	struct bytes last = attr_string(definition, "LatestStreamLabel");
	struct buf label = { 0 };
	char text[64];
	uint64_t us;

	snprintf(text, sizeof text, "%.*sZ", BYTES_ARG(last));
	if (last.n > 0 && timestamp_parse(text, 0, &us) && us / 1000 >= wall_ms)
		wall_ms = us / 1000 + 1;
	timestamp_print(&label, wall_ms * 1000);
	label.n -= sizeof "000Z" - 1;
	attr_put_s(b, "LatestStreamLabel", buf_view(&label));
	attr_put_open(b, "StreamSpecification", ITEM_M);
	attr_put_bool(b, "StreamEnabled", true);
	attr_put_s(b, "StreamViewType", view);
	item_build_close(b);
	buf_fini(&label);
}
