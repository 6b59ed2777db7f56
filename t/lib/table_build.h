/* table_build: makes the definition of a table from a struct table, for tests that play autoadmin. */
#ifndef T_LIB_TABLE_BUILD_H
#define T_LIB_TABLE_BUILD_H

#include <stdio.h>

#include "data/attr.h"
#include "data/table.h"

static void table_build_created(struct item_build *b, uint64_t ms)
{
	char text[32];
	struct num n;
	int len = snprintf(text, sizeof text, "%llu.%03u", (unsigned long long)(ms / 1000), (unsigned)(ms % 1000));

	num_parse(&n, (struct bytes){ (uint8_t *)text, (size_t)len });
	item_build_name(b, BYTES_LIT("CreationDateTime"));
	item_build_n(b, &n);
}

static void table_build_pair(struct item_build *b, const char *name, const char *first, uint64_t one,
                             const char *second, uint64_t two)
{
	attr_put_open(b, name, ITEM_M);
	attr_put_u64(b, first, one);
	attr_put_u64(b, second, two);
	item_build_close(b);
}

static void table_build_key(struct item_build *b, const struct key_schema *key)
{
	attr_put_open(b, "KeySchema", ITEM_L);
	for (size_t i = 0; i < key->n; i++) {
		item_build_open(b, ITEM_M);
		attr_put_s(b, "AttributeName", key->part[i].name);
		attr_put_s(b, "KeyType", bytes_str(i < key->hash_n ? "HASH" : "RANGE"));
		item_build_close(b);
	}
	item_build_close(b);
}

static void table_build_definitions(struct item_build *b, const struct table *t)
{
	struct value old;

	item_build_name(b, BYTES_LIT("AttributeDefinitions"));
	if (t->definition.n > 0 && item_get(t->definition, BYTES_LIT("AttributeDefinitions"), &old)) {
		item_build_raw(b, old.raw);
		return;
	}
	item_build_open(b, ITEM_L);
	for (size_t i = 0; i < t->key.n; i++) {
		if (key_repeats(&t->key, i))
			continue;
		item_build_open(b, ITEM_M);
		attr_put_s(b, "AttributeName", t->key.part[i].name);
		attr_put_s(b, "AttributeType", bytes_str(item_type_name(t->key.part[i].tag)));
		item_build_close(b);
	}
	item_build_close(b);
}

static bool table_build_is_ours(struct bytes name)
{
	static const char *const ours[] = { "Id",
		                            "Version",
		                            "Schema",
		                            "TableName",
		                            "TableStatus",
		                            "TableArn",
		                            "CreationDateTime",
		                            "KeySchema",
		                            "AttributeDefinitions",
		                            "BillingMode",
		                            "ProvisionedThroughput",
		                            "WarmThroughput" };

	for (size_t i = 0; i < sizeof ours / sizeof *ours; i++)
		if (bytes_is(name, ours[i]))
			return true;
	return false;
}

/*
 * Make the item of t: its fields, then whatever t->definition holds beside them.  AttributeDefinitions of the
 * definition are kept if there are any.  The result is item_build_view(b), valid if item_build_ok(b).
 */
static inline void table_build(struct item_build *b, const struct table *t)
{
	struct item_iter it = item_iter(t->definition);
	struct bytes name;
	struct value v;

	item_build_reset(b);
	item_build_item(b);
	attr_put_u64(b, "Id", t->id);
	attr_put_u64(b, "Version", t->version);
	attr_put_u64(b, "Schema", t->schema);
	attr_put_s(b, "TableName", t->name);
	attr_put_str(b, "TableStatus", table_status_name(t->status));
	attr_put_s(b, "TableArn", t->arn);
	attr_put_str(b, "BillingMode", t->billing == TABLE_PROVISIONED ? "PROVISIONED" : "PAY_PER_REQUEST");
	table_build_created(b, t->created_ms);
	table_build_key(b, &t->key);
	table_build_definitions(b, t);
	table_build_pair(b, "ProvisionedThroughput", "ReadCapacityUnits", t->read_units, "WriteCapacityUnits",
	                 t->write_units);
	if (t->warm_read > 0 || t->warm_write > 0)
		table_build_pair(b, "WarmThroughput", "ReadUnitsPerSecond", t->warm_read, "WriteUnitsPerSecond",
		                 t->warm_write);
	while (t->definition.n > 0 && item_next_pair(&it, &name, &v)) {
		if (!table_build_is_ours(name)) {
			item_build_name(b, name);
			item_build_raw(b, v.raw);
		}
	}
	item_build_close(b);
}

#endif
