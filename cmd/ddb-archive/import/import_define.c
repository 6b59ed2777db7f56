/* import_define: builds the definition of an imported table from a description in JSON. */
#include "base/mem.h"
#include "data/attr.h"
#include "data/index.h"
#include "data/namespace.h"
#include "data/table.h"
#include "format/object.h"
#include "import/import.h"
#include "json/pjson.h"
#include "restore/restore_schema.h"

/* A table without capacity units is on-demand. */
static void put_throughput(struct item_build *b, struct bytes asked)
{
	struct bytes units = attr_map(asked, "ProvisionedThroughput");
	uint64_t read = attr_number(units, "ReadCapacityUnits"), write = attr_number(units, "WriteCapacityUnits");

	table_put_billing(b, read == 0 || write == 0);
	attr_put_open(b, "ProvisionedThroughput", ITEM_M);
	attr_put_u64(b, "ReadCapacityUnits", read);
	attr_put_u64(b, "WriteCapacityUnits", write);
	attr_put_u64(b, "NumberOfDecreasesToday", 0);
	item_build_close(b);
}

/* known: add the attributes that autoadmin would assign, so that table_init can validate the definition. */
static void build(struct item_build *b, struct bytes asked, bool known)
{
	static const char *const kept[] = { "AttributeDefinitions",  "GlobalSecondaryIndexes", "KeySchema",
		                            "LocalSecondaryIndexes", "OnDemandThroughput",     "TableClass",
		                            "VectorIndexes",         "WarmThroughput" };

	item_build_reset(b);
	item_build_item(b);
	for (size_t i = 0; i < ARRAY_LEN(kept); i++)
		attr_copy(b, asked, kept[i]);
	attr_put_s(b, "TableName", object_bytes(asked, "TableName"));
	put_throughput(b, asked);
	if (known) {
		attr_put_u64(b, "Id", 1), attr_put_u64(b, "Version", 1), attr_put_u64(b, "Schema", 1);
		table_put_status(b, TABLE_ACTIVE);
	}
	item_build_close(b);
}

/* Is the attribute missing, or a list of maps? */
static bool has_objects(struct bytes asked, const char *name)
{
	struct value v;

	for (struct item_iter it = attr_iter(asked, name); item_next_value(&it, &v);)
		if (v.tag != ITEM_M)
			return false;
	return !attr_has(asked, name) || attr_is(asked, name, ITEM_L);
}

bool import_define(struct item_build *b, struct bytes json, struct buf *why)
{
	char message[PJSON_MESSAGE_MAX];
	struct item_build read, full;
	struct json_read r;
	struct bytes asked;
	struct table t = { 0 };
	struct value v;
	bool fine;

	item_build_init(&read);
	item_build_init(&full);
	json_read_init(&r, json, JSON_DEPTH_MAX);
	json_read_next(&r);
	fine = pjson_item(&r, &read, message) && json_read_finish(&r);
	if (!fine)
		buf_fmt(why, "invalid JSON: %s", message[0] != '\0' ? message : r.error);
	asked = fine ? item_build_view(&read) : ITEM_EMPTY;
	if (item_get(asked, BYTES_LIT("Table"), &v) && v.tag == ITEM_M)
		asked = v.body; /* what describe-table prints */
	if (fine) {
		build(&full, asked, true);
		fine = has_objects(asked, "GlobalSecondaryIndexes") && has_objects(asked, "LocalSecondaryIndexes") &&
		       has_objects(asked, "VectorIndexes") && namespace_name_ok(object_bytes(asked, "TableName")) &&
		       item_build_ok(&full) && table_init(&t, item_build_view(&full));
		if (!fine)
			buf_str(why, "TableName, KeySchema and AttributeDefinitions are needed, as `aws dynamodb "
			             "create-table` takes them");
	}
	if (fine) {
		build(&full, asked, false);
		restore_schema_copy(b, item_build_view(&full), object_bytes(asked, "TableName"), true);
	}
	table_fini(&t);
	json_read_fini(&r);
	item_build_fini(&read);
	item_build_fini(&full);
	return fine;
}
