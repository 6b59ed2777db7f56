#include "restore/restore_schema.h"

#include "data/attr.h"
#include "data/index.h"
#include "data/table.h"
#include "data/table_policy.h"
#include "data/warm.h"

static bool is_deleting(struct bytes index)
{
	return bytes_is(attr_string(index, "IndexStatus"), "DELETING");
}

/* Leave out the attributes that autoadmin assigns to each new index. */
static void put_indexes(struct item_build *b, struct bytes list, bool global, bool whole)
{
	static const char *const kept[] = {
		"IndexName",          "KeySchema",      "Projection",         "ProvisionedThroughput",
		"OnDemandThroughput", "WarmThroughput", INDEX_VECTOR_MEMBERS, NULL,
	};
	struct item_iter it = item_iter(list);
	struct value index;

	item_build_open(b, ITEM_L);
	while (item_next_value(&it, &index)) {
		struct item_iter pairs = item_iter(index.body);
		struct bytes name;
		struct value v;

		if (is_deleting(index.body))
			continue;
		item_build_open(b, ITEM_M);
		while (item_next_pair(&pairs, &name, &v))
			if (bytes_listed(name, kept) || (whole && bytes_is(name, TABLE_INSIGHTS)))
				item_build_name(b, name), item_build_raw(b, v.raw);
		if (global)
			attr_put_str(b, "IndexStatus", "ACTIVE");
		item_build_close(b);
	}
	item_build_close(b);
}

void restore_schema_copy(struct item_build *b, struct bytes definition, struct bytes name, bool whole)
{
	static const char *const never[] = { "TableName",      "NextIndex", "IndexVersion", "ItemCount",
		                             "TableSizeBytes", "Restore",   WARM_ATTRIBUTE, NULL };
	static const char *const settings[] = { "Tags",
		                                TABLE_POLICY_ATTRIBUTE,
		                                "TimeToLive",
		                                "StreamSpecification",
		                                "LatestStreamLabel",
		                                "Recovery",
		                                "DeletionProtectionEnabled",
		                                "TableClass",
		                                "TableClassDateTime",
		                                TABLE_INSIGHTS,
		                                TABLE_STREAM_TAGS,
		                                NULL };
	struct item_iter it = item_iter(definition);
	struct bytes attribute;
	struct value v;

	item_build_reset(b);
	item_build_item(b);
	attr_put_s(b, "TableName", name);
	while (item_next_pair(&it, &attribute, &v)) {
		bool global = bytes_is(attribute, "GlobalSecondaryIndexes") || bytes_is(attribute, "VectorIndexes");

		if (bytes_listed(attribute, never) || (!whole && bytes_listed(attribute, settings)))
			continue;
		item_build_name(b, attribute);
		if (global || bytes_is(attribute, "LocalSecondaryIndexes"))
			put_indexes(b, v.body, global, whole);
		else
			item_build_raw(b, v.raw);
	}
	item_build_close(b);
}

/* Copy the definition and open its attribute Restore.  The caller closes both. */
static void begin_restore_attribute(struct item_build *b, struct bytes definition, struct bytes by)
{
	struct item_iter it = item_iter(definition);
	struct bytes name;
	struct value v;

	item_build_reset(b);
	item_build_item(b);
	while (item_next_pair(&it, &name, &v))
		item_build_name(b, name), item_build_raw(b, v.raw);
	attr_put_open(b, "Restore", ITEM_M);
	if (by.n > 0)
		item_build_name(b, BYTES_LIT("By")), item_build_b(b, by);
}

void restore_schema_for_import(struct item_build *b, struct bytes definition, const char *id, struct bytes by)
{
	begin_restore_attribute(b, definition, by);
	attr_put_str(b, "Import", id);
	item_build_close(b);
	item_build_close(b);
}

void restore_schema_for_restore(struct item_build *b, struct bytes definition, const struct restore_schema_source *from)
{
	begin_restore_attribute(b, definition, from->by);
	attr_put_s(b, "Backup", from->backup);
	attr_put_s(b, "Source", from->table->name);
	attr_put_s(b, "SourceArn", from->table->arn);
	if (from->cluster != NULL)
		attr_put_str(b, "Cluster", from->cluster);
	attr_put_u64(b, "Table", from->table->id);
	attr_put_u64(b, "Time", from->time);
	if (from->exact)
		attr_put_u64(b, "Exact", 1);
	item_build_close(b);
	item_build_close(b);
}
