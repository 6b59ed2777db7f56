/* tables_stream: which streams a table has and had, and when groups are told. */
#include "check.h"
#include "base/clock.h"
#include "cmd/ddb-autoadmin/tables/tables_index.h"
#include "cmd/ddb-autoadmin/tables/tables_stream.h"
#include "golden.h"
#include "item/item_build.h"

#define LABEL "2026-12-23T20:12:22.498"
#define LABEL_MS 1798056742498u
#define DAY_MS 86400000u

static struct item_build made;

static void put_s(const char *name, const char *value)
{
	item_build_name(&made, bytes_str(name)), item_build_s(&made, bytes_str(value));
}

/* A table with this version.  label NULL: it has no stream.  more: attributes that it has beside them, or NULL. */
static struct table table(uint64_t version, const char *label, struct bytes streams, uint64_t index_version)
{
	struct table t = { 0 };

	item_build_reset(&made);
	item_build_item(&made);
	put_s("TableName", "orders"), put_s("TableStatus", "ACTIVE"), put_s("TableArn", "arn"), put_s("BillingMode", "PAY_PER_REQUEST");
	item_build_name(&made, BYTES_LIT("Id")), item_build_u64(&made, 7);
	item_build_name(&made, BYTES_LIT("Schema")), item_build_u64(&made, 1);
	item_build_name(&made, BYTES_LIT("Version")), item_build_u64(&made, version);
	item_build_name(&made, BYTES_LIT("CreationDateTime")), item_build_u64(&made, 5);
	item_build_name(&made, BYTES_LIT("KeySchema")), item_build_open(&made, ITEM_L), item_build_open(&made, ITEM_M);
	put_s("AttributeName", "pk"), put_s("KeyType", "HASH"), item_build_close(&made), item_build_close(&made);
	item_build_name(&made, BYTES_LIT("AttributeDefinitions")), item_build_open(&made, ITEM_L), item_build_open(&made, ITEM_M);
	put_s("AttributeName", "pk"), put_s("AttributeType", "S"), item_build_close(&made), item_build_close(&made);
	if (label != NULL) {
		item_build_name(&made, BYTES_LIT("StreamSpecification")), item_build_open(&made, ITEM_M);
		item_build_name(&made, BYTES_LIT("StreamEnabled")), item_build_bool(&made, true);
		put_s("StreamViewType", "KEYS_ONLY"), item_build_close(&made);
		put_s("LatestStreamLabel", label);
	}
	if (streams.n > 0)
		item_build_name(&made, BYTES_LIT("Streams")), item_build_raw(&made, streams);
	if (index_version > 0)
		item_build_name(&made, BYTES_LIT("IndexVersion")), item_build_u64(&made, index_version);
	item_build_close(&made);
	CHECK(item_build_ok(&made) && table_init(&t, item_build_view(&made)));
	return t;
}

/* The next version of the table: its stream is the one with this label, or none. */
static void become_at(struct table *t, const char *label, unsigned level)
{
	struct bytes old = bytes_copy(t->definition);
	struct value streams;
	uint64_t version = t->version, told = 0;

	item_get(old, BYTES_LIT("Streams"), &streams);
	catalogue_u64(old, "IndexVersion", &told);
	table_fini(t);
	*t = table(version + 1, label, streams.raw, told);
	CHECK(tables_index_number(t, old, level, clock_wall_us() / 1000));
	free((void *)old.p);
}

static void become(struct table *t, const char *label)
{
	become_at(t, label, FORMAT_LEVEL_LAST);
}

static uint64_t told(const struct table *t)
{
	uint64_t version;

	return catalogue_u64(t->definition, "IndexVersion", &version) ? version : 0;
}

/* Attribute of the stream at `at`, or 0. */
static uint64_t of(const struct table *t, size_t at, const char *name)
{
	struct value list, map;
	uint64_t v;

	return item_get(t->definition, BYTES_LIT("Streams"), &list) && item_list_get(list.body, at, &map) && catalogue_u64(map.body, name, &v) ? v : 0;
}

static void start(void)
{
	item_build_init(&made);
}

static void stop(struct table *t)
{
	table_fini(t);
	item_build_fini(&made);
}

TEST(groups_are_told_when_a_stream_begins_and_when_it_ends)
{
	struct table t;

	start();
	t = table(1, NULL, BYTES_NONE, 0);
	become(&t, NULL);
	CHECK_INT(told(&t), 0);
	become(&t, LABEL);
	CHECK_INT(told(&t), 3);
	CHECK(of(&t, 0, "Label") == LABEL_MS && of(&t, 0, "Ended") == 0);
	become(&t, LABEL);
	CHECK_INT(told(&t), 3);
	become(&t, NULL);
	CHECK_INT(told(&t), 5);
	CHECK(of(&t, 0, "Label") == LABEL_MS && of(&t, 0, "Ended") + DAY_MS > clock_wall_us() / 1000);
	become(&t, "2026-12-23T20:12:23.000");
	CHECK_INT(told(&t), 6);
	CHECK(of(&t, 0, "Ended") > 0 && of(&t, 1, "Label") == LABEL_MS + 502 && of(&t, 1, "Ended") == 0);
	stop(&t);
}

TEST(a_stream_that_an_earlier_version_enabled_is_due_until_groups_are_told)
{
	struct table t;

	start();
	t = table(1, LABEL, BYTES_NONE, 0);
	CHECK(tables_stream_is_due(t.definition));
	become(&t, LABEL);
	CHECK(!tables_stream_is_due(t.definition));
	CHECK_INT(told(&t), 2);
	stop(&t);
}

TEST(groups_are_told_the_newest_stream_and_whether_it_has_ended)
{
	struct item_build b;
	uint64_t label = 0;
	struct value v;
	struct table t;

	start();
	item_build_init(&b);
	t = table(1, NULL, BYTES_NONE, 0);
	become(&t, LABEL);
	for (int ended = 0; ended < 2; ended++) {
		item_build_reset(&b);
		item_build_item(&b);
		tables_stream_for_groups(t.definition, &b);
		item_build_close(&b);
		CHECK(catalogue_u64(item_build_view(&b), "Stream", &label) && label == LABEL_MS);
		CHECK_INT(item_get(item_build_view(&b), BYTES_LIT("StreamEnded"), &v), ended);
		become(&t, NULL);
	}
	item_build_fini(&b);
	stop(&t);
}

TEST(a_stream_keeps_the_format_of_the_level_at_which_it_began)
{
	struct table t;

	start();
	t = table(1, NULL, BYTES_NONE, 0);
	become_at(&t, LABEL, FORMAT_LEVEL_SHARD_MS - 1);
	CHECK_INT(tables_stream_level(t.definition), FORMAT_LEVEL_FIRST);
	become_at(&t, LABEL, FORMAT_LEVEL_SHARD_MS);
	CHECK_INT(tables_stream_level(t.definition), FORMAT_LEVEL_FIRST);
	become_at(&t, "2026-12-23T20:12:23.000", FORMAT_LEVEL_SHARD_MS);
	CHECK_INT(tables_stream_level(t.definition), FORMAT_LEVEL_SHARD_MS);
	become_at(&t, NULL, FORMAT_LEVEL_FIRST);
	CHECK_INT(tables_stream_level(t.definition), FORMAT_LEVEL_SHARD_MS);
	stop(&t);
}

static void add_streams(struct buf *text, const char *name, const struct table *t)
{
	struct value streams;

	CHECK(item_get(t->definition, BYTES_LIT("Streams"), &streams));
	golden_line(text, name, streams.raw);
}

TEST(the_list_of_streams_has_the_bytes_of_its_level_also_after_an_upgrade)
{
	struct buf text = { 0 };
	struct table t;

	start();
	t = table(1, NULL, BYTES_NONE, 0);
	become_at(&t, LABEL, FORMAT_LEVEL_SHARD_MS - 1);
	add_streams(&text, "level-3", &t);
	become_at(&t, LABEL, FORMAT_LEVEL_SHARD_MS);
	add_streams(&text, "upgraded", &t);
	table_fini(&t);
	t = table(1, NULL, BYTES_NONE, 0);
	become_at(&t, LABEL, FORMAT_LEVEL_SHARD_MS);
	add_streams(&text, "level-4", &t);
	CHECK(golden_same("t/golden/streams-v1.txt", &text));
	buf_fini(&text);
	stop(&t);
}

CHECK_MAIN(X(a_stream_keeps_the_format_of_the_level_at_which_it_began)
X(the_list_of_streams_has_the_bytes_of_its_level_also_after_an_upgrade)
X(groups_are_told_when_a_stream_begins_and_when_it_ends)
X(a_stream_that_an_earlier_version_enabled_is_due_until_groups_are_told)
X(groups_are_told_the_newest_stream_and_whether_it_has_ended))
