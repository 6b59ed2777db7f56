/* Definitions of tables and changes to them, as a router sends them to autoadmin. */
#include "control.h"
#include "data/attr.h"
#include "item/item_build.h"

#define PARTITION_UNITS 1000u /* autoadmin gives a new table one partition for so many write units */
#define GLOBALS "GlobalSecondaryIndexes"

/* --- the main table ----------------------------------------------------------------------------------------------- */

static bool has_ttl(const struct sim *s)
{
	return world_lot(s, 100) % 5 < 2;
}

static unsigned first_partitions(const struct sim *s)
{
	return s->nbases - (s->late != 0);
}

/* autoadmin cuts the hashes evenly.  The group that comes late shares a partition with the one before it. */
void schema_init(struct sim *s)
{
	for (unsigned i = 0; i < s->nbases; i++) {
		unsigned partition = i - (s->late != 0 && i >= s->late);

		s->group[i].hash = (uint8_t)(partition * 256 / first_partitions(s) + 8 +
		                             (s->late != 0 && i == s->late));
		s->group[i].ttl = has_ttl(s);
	}
}

/* The second index is there from the start, if at all, so it gets the lower id. */
struct schema_index schema_global(const struct sim *s, unsigned which)
{
	bool second = s->nshelves > s->nfirst;
	unsigned projection = (unsigned)(world_lot(s, 203 + 10 * which) % 3);

	if (which == 0)
		return (struct schema_index){ "first", NULL, SCHEMA_LOCAL + 1 + second, projection, s->nfirst };
	return (struct schema_index){ "second", "v", second ? SCHEMA_LOCAL + 1 : 0, projection, 1 };
}

struct schema schema_main(const struct sim *s, bool first)
{
	struct schema t = { SCHEMA_MAIN, first_partitions(s), has_ttl(s), s->streamed, s->indexed, { { 0 } }, 0 };

	if (s->nshelves > s->nfirst)
		t.global[t.nglobals++] = schema_global(s, 1);
	if (s->indexed && first)
		t.global[t.nglobals++] = schema_global(s, 0);
	return t;
}

/* --- items -------------------------------------------------------------------------------------------------------- */

static void put_s(struct item_build *b, const char *name, const char *value)
{
	item_build_name(b, bytes_str(name));
	item_build_s(b, bytes_str(value));
}

static void put_u64(struct item_build *b, const char *name, uint64_t value)
{
	item_build_name(b, bytes_str(name));
	item_build_u64(b, value);
}

static void open_named(struct item_build *b, const char *name, uint8_t tag)
{
	item_build_name(b, bytes_str(name));
	item_build_open(b, tag);
}

static struct item_build *begin(struct sim *s)
{
	item_build_reset(s->build);
	item_build_item(s->build);
	return s->build;
}

static struct bytes finish(struct sim *s)
{
	if (!item_build_close(s->build) || !item_build_ok(s->build))
		world_fail(s, "a definition cannot be made");
	return item_build_view(s->build);
}

static void put_key(struct item_build *b, const char *hash, const char *sort)
{
	open_named(b, "KeySchema", ITEM_L);
	for (int i = 0; i < (sort != NULL ? 2 : 1); i++) {
		item_build_open(b, ITEM_M);
		put_s(b, "AttributeName", i == 0 ? hash : sort);
		put_s(b, "KeyType", i == 0 ? "HASH" : "RANGE");
		item_build_close(b);
	}
	item_build_close(b);
}

static void put_throughput(struct item_build *b, unsigned partitions)
{
	open_named(b, "ProvisionedThroughput", ITEM_M);
	put_u64(b, "ReadCapacityUnits", 1);
	put_u64(b, "WriteCapacityUnits", (uint64_t)partitions * PARTITION_UNITS);
	item_build_close(b);
}

/* An index without partitions is a local one.  autoadmin replaces Id, IndexStatus and Table; derive.c needs them. */
static void put_index(struct item_build *b, const struct schema_index *x)
{
	static const char *const projections[] = { "ALL", "KEYS_ONLY", "INCLUDE" };

	item_build_open(b, ITEM_M);
	put_s(b, "IndexName", x->name);
	if (x->id != 0)
		put_u64(b, "Id", x->id);
	put_key(b, x->partitions > 0 ? "g" : "pk", x->sort);
	open_named(b, "Projection", ITEM_M);
	put_s(b, "ProjectionType", projections[x->projection]);
	if (x->projection == 2) {
		open_named(b, "NonKeyAttributes", ITEM_L);
		item_build_s(b, BYTES_LIT("n"));
		item_build_close(b);
	}
	item_build_close(b);
	if (x->partitions > 0) {
		put_s(b, "IndexStatus", "ACTIVE");
		put_s(b, "Table", "#rows");
		put_throughput(b, x->partitions);
	}
	item_build_close(b);
}

static void put_attributes(struct item_build *b)
{
	static const char *const names[] = { "pk", "sk", "v", "g" };

	open_named(b, "AttributeDefinitions", ITEM_L);
	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		item_build_open(b, ITEM_M);
		put_s(b, "AttributeName", names[i]);
		put_s(b, "AttributeType", "S");
		item_build_close(b);
	}
	item_build_close(b);
}

static void put_stream(struct item_build *b)
{
	open_named(b, "StreamSpecification", ITEM_M);
	put_s(b, "StreamViewType", "NEW_AND_OLD_IMAGES");
	item_build_close(b);
	put_s(b, "LatestStreamLabel", "2023-11-14T22:13:20.000"); /* SIM_WALL_S */
}

struct bytes schema_table(struct sim *s, const struct schema *t)
{
	struct schema_index local = { "local", "v", SCHEMA_LOCAL, (unsigned)(world_lot(s, 202) % 3), 0 };
	struct item_build *b = begin(s);

	put_s(b, "TableName", t->name);
	put_s(b, "BillingMode", "PROVISIONED");
	put_throughput(b, t->partitions);
	put_key(b, "pk", "sk");
	put_attributes(b);
	if (t->ttl) {
		open_named(b, "TimeToLive", ITEM_M);
		put_s(b, "AttributeName", "t");
		item_build_name(b, BYTES_LIT("Enabled"));
		item_build_bool(b, true);
		item_build_close(b);
	}
	if (complete_has_archive(s) && bytes_is(bytes_str(t->name), SCHEMA_MAIN)) {
		open_named(b, "Recovery", ITEM_M);
		item_build_name(b, BYTES_LIT("Enabled"));
		item_build_bool(b, true);
		item_build_close(b);
	}
	if (t->stream)
		put_stream(b);
	if (t->local) {
		open_named(b, "LocalSecondaryIndexes", ITEM_L);
		put_index(b, &local);
		item_build_close(b);
	}
	if (t->nglobals > 0) {
		open_named(b, GLOBALS, ITEM_L);
		for (unsigned i = 0; i < t->nglobals; i++)
			put_index(b, &t->global[i]);
		item_build_close(b);
	}
	return finish(s);
}

/* --- changes ------------------------------------------------------------------------------------------------------ */

static void copy_index(struct item_build *b, struct bytes map, const char *deleted)
{
	struct item_iter it = item_iter(map);
	struct bytes index, name;
	struct value v;

	attr_s(map, "IndexName", &index);
	item_build_open(b, ITEM_M);
	while (item_next_pair(&it, &name, &v)) {
		item_build_name(b, name);
		if (bytes_is(name, "IndexStatus") && bytes_is(index, deleted))
			item_build_s(b, BYTES_LIT("DELETING"));
		else
			item_build_raw(b, v.raw);
	}
	item_build_close(b);
}

/* The change names the version that it was made from, so it is carried out once at most. */
static struct bytes change(struct sim *s, struct bytes described, const struct schema_index *added, const char *deleted)
{
	struct item_build *b = begin(s);
	struct item_iter it;
	struct bytes list;
	struct value v;
	uint64_t version;

	attr_u64(described, "Version", UINT64_MAX, &version);
	attr_list(described, GLOBALS, &list);
	put_u64(b, "Version", version);
	open_named(b, GLOBALS, ITEM_L);
	for (it = item_iter(list); item_next_value(&it, &v);)
		copy_index(b, v.body, deleted);
	if (added != NULL)
		put_index(b, added);
	item_build_close(b);
	return finish(s);
}

struct bytes schema_add_stream(struct sim *s)
{
	put_stream(begin(s));
	return finish(s);
}

struct bytes schema_add_index(struct sim *s, struct bytes described, const struct schema_index *x)
{
	struct schema_index added = *x;

	added.id = 0;
	return change(s, described, &added, "");
}

struct bytes schema_delete_index(struct sim *s, struct bytes described, const char *name)
{
	return change(s, described, NULL, name);
}
