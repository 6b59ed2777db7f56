/* Source: the API reference, TableDescription. */
#include <stdlib.h>
#include <string.h>

#include "api/api_answer.h"
#include "base/clock.h"
#include "base/mem.h"
#include "data/attr.h"
#include "json/pjson.h"
#include "op/table/op_index.h"
#include "op/table/op_table.h"
#include "op/table/op_vector.h"

static void copy_member(struct json_write *w, struct bytes item, const char *name)
{
	pjson_write_member(w, item, name, name);
}

/* was: the settings before an update that is shown as in progress; all zeros if there is none. */
static void write_throughput(struct json_write *w, struct bytes d, const struct op_table_settings *t,
                             const struct op_table_settings *was)
{
	const struct op_table_settings *u = !t->on_demand && was->read > 0 ? was : t;
	struct value v;

	json_put_object(w, "ProvisionedThroughput");
	if (item_get(d, BYTES_LIT("ProvisionedThroughput"), &v) && v.tag == ITEM_M) {
		copy_member(w, v.body, "LastIncreaseDateTime");
		copy_member(w, v.body, "LastDecreaseDateTime");
	}
	json_put_u64(w, "NumberOfDecreasesToday", u->decreases);
	json_put_u64(w, "ReadCapacityUnits", u->read);
	json_put_u64(w, "WriteCapacityUnits", u->write);
	json_write_object_end(w);
}

/*
 * A table that was never on demand has no BillingModeSummary.  While the table is being created, the summary has no
 * time.
 */
static void write_billing(struct json_write *w, struct bytes d, const struct op_table_settings *t, bool creating)
{
	bool changed = attr_has(d, "LastUpdateToPayPerRequestDateTime");

	if (!t->on_demand && !changed)
		return;
	json_put_object(w, "BillingModeSummary");
	json_put_str(w, TABLE_BILLING, table_billing_name(t->on_demand));
	if (changed || !creating)
		pjson_write_member(w, d, changed ? "LastUpdateToPayPerRequestDateTime" : "CreationDateTime",
		                   "LastUpdateToPayPerRequestDateTime");
	json_write_object_end(w);
}

/* splitting: autoadmin is still splitting partitions for it. */
static void write_warm(struct json_write *w, const struct op_table_settings *t, const struct op_table_settings *was,
                       bool splitting)
{
	bool raised = t->warm_read != was->warm_read || t->warm_write != was->warm_write;

	json_put_object(w, "WarmThroughput");
	json_put_u64(w, "ReadUnitsPerSecond", t->warm_read);
	json_put_u64(w, "WriteUnitsPerSecond", t->warm_write);
	json_put_str(w, "Status", raised || splitting ? "UPDATING" : "ACTIVE");
	json_write_object_end(w);
}

/* Write the ARN of the table (kind ""), or of its stream or index (kind "/stream/" or "/index/"). */
static void write_arn(struct json_write *w, const char *name, struct bytes d, struct api_arn_scope scope,
                      const char *kind, struct bytes which)
{
	struct buf arn = { 0 };
	struct value table;

	if (!item_get(d, BYTES_LIT("TableName"), &table))
		return;
	table_arn(&arn, scope.region, scope.account, table.body);
	buf_str(&arn, kind);
	buf_bytes(&arn, which);
	json_put_string(w, name, buf_view(&arn));
	buf_fini(&arn);
}

static void write_stream(struct json_write *w, struct bytes d, struct api_arn_scope scope)
{
	struct value label;

	scope.region = api_arn_stream_region(scope);
	copy_member(w, d, "StreamSpecification");
	copy_member(w, d, "LatestStreamLabel");
	if (item_get(d, BYTES_LIT("LatestStreamLabel"), &label))
		write_arn(w, "LatestStreamArn", d, scope, "/stream/", label.body);
}

static void write_class(struct json_write *w, struct bytes d)
{
	struct value v;

	if (!item_get(d, BYTES_LIT("TableClass"), &v))
		return;
	json_put_object(w, "TableClassSummary");
	json_put_string(w, "TableClass", v.body);
	pjson_write_member(w, d, "TableClassDateTime", "LastUpdateDateTime");
	json_write_object_end(w);
}

static void write_size(struct json_write *w, struct bytes d, const char *name)
{
	if (attr_has(d, name)) {
		copy_member(w, d, name);
	} else {
		json_put_u64(w, name, 0);
	}
}

static int by_name(const void *a, const void *b)
{
	const struct value *const v[] = { a, b };
	struct value name[2] = { 0 };

	for (size_t i = 0; i < 2; i++)
		item_get(v[i]->body, BYTES_LIT("AttributeName"), &name[i]);
	return bytes_cmp(name[0].body, name[1].body);
}

/* Sorted by name.  An attribute that no key uses belonged to a deleted index, and is left out. */
static void write_attributes(struct json_write *w, struct bytes d)
{
	struct value list, name, v[OP_TABLE_DEFINITIONS_MAX];
	struct item_iter it;
	size_t n = 0;

	if (!item_get(d, BYTES_LIT("AttributeDefinitions"), &list) || list.tag != ITEM_L)
		return;
	for (it = item_iter(list.body); n < OP_TABLE_DEFINITIONS_MAX && item_next_value(&it, &v[n]);)
		n += item_get(v[n].body, BYTES_LIT("AttributeName"), &name) && op_index_uses(d, name.body);
	qsort(v, n, sizeof *v, by_name);
	json_put_array(w, "AttributeDefinitions");
	for (size_t i = 0; i < n; i++)
		pjson_write_value(w, v[i]);
	json_write_array_end(w);
}

static void write_index_state(struct json_write *w, struct bytes index, bool creating, bool updating,
                              const struct index_set *map)
{
	struct value v;

	json_write_name(w, "IndexStatus");
	if (creating) {
		json_write_str(w, "CREATING");
		return;
	}
	if (!item_get(index, BYTES_LIT("IndexStatus"), &v) || bytes_is(v.body, "ACTIVE")) {
		json_write_str(w, map != NULL && !op_index_known(index, map) ? "CREATING"
		                  : updating                                 ? "UPDATING"
		                                                             : "ACTIVE");
		return;
	}
	json_write_string(w, v.body);
	if (bytes_is(v.body, "CREATING"))
		copy_member(w, index, "Backfilling");
}

static void write_local(struct json_write *w, struct bytes d, struct bytes index, struct api_arn_scope scope)
{
	struct value name;

	write_size(w, index, "IndexSizeBytes");
	write_size(w, index, "ItemCount");
	if (item_get(index, BYTES_LIT("IndexName"), &name))
		write_arn(w, "IndexArn", d, scope, "/index/", name.body);
}

static void write_global(struct json_write *w, struct bytes d, struct bytes index, bool creating,
                         struct op_table_view view)
{
	uint64_t now_ms = clock_wall_us() / 1000;
	struct op_table_settings t = op_table_settings_of_index(d, index, now_ms), was = t;
	struct value name;
	uint64_t id;

	if (view.old.n > 0 && item_get(index, BYTES_LIT("IndexName"), &name))
		was = op_table_settings_of_index(view.old, op_index_in(view.old, name.body), now_ms);
	write_index_state(w, index, creating, was.read != t.read || was.write != t.write, view.map);
	write_throughput(w, index, &t, &was);
	write_local(w, d, index, view.scope);
	copy_member(w, index, "OnDemandThroughput");
	write_warm(w, &t, &was, attr_u64(index, "Id", UINT32_MAX, &id) && warm_shares(d, (uint32_t)id) > 0);
}

static void write_vector(struct json_write *w, struct bytes d, struct bytes index, bool creating,
                         struct op_table_view view)
{
	op_vector_write(w, index);
	write_index_state(w, index, creating, false, view.map);
	write_local(w, d, index, view.scope);
}

static void write_indexes(struct json_write *w, struct bytes d, const char *name, bool creating,
                          struct op_table_view view)
{
	struct value list, v;
	struct item_iter it;

	if (!item_get(d, bytes_str(name), &list) || list.tag != ITEM_L || item_count(list.body) == 0)
		return;
	json_put_array(w, name);
	for (it = item_iter(list.body); item_next_value(&it, &v);) {
		json_write_object(w);
		copy_member(w, v.body, "IndexName");
		copy_member(w, v.body, "KeySchema");
		copy_member(w, v.body, "Projection");
		if (strcmp(name, "GlobalSecondaryIndexes") == 0)
			write_global(w, d, v.body, creating, view);
		else if (strcmp(name, "VectorIndexes") == 0)
			write_vector(w, d, v.body, creating, view);
		else
			write_local(w, d, v.body, view.scope);
		json_write_object_end(w);
	}
	json_write_array_end(w);
}

/* While a table gets its first key, its SSEDescription has only the status. */
static void write_sse(struct json_write *w, struct bytes d, struct bytes old)
{
	if (old.n == 0 || attr_has(old, "SSEDescription") || !attr_has(d, "SSEDescription")) {
		copy_member(w, d, "SSEDescription");
		return;
	}
	json_put_raw(w, "SSEDescription", BYTES_LIT("{\"Status\":\"UPDATING\"}"));
}

static void write_status(struct json_write *w, struct bytes status)
{
	json_put_string(w, TABLE_STATUS, status);
}

/* While the table is being restored. */
static void write_restore(struct json_write *w, struct bytes d, struct api_arn_scope scope)
{
	struct buf arn = { 0 };
	struct value v, from;
	uint64_t time;

	if (!item_get(d, BYTES_LIT("Restore"), &v) || v.tag != ITEM_M)
		return;
	json_put_object(w, "RestoreSummary");
	if (item_get(v.body, BYTES_LIT("Backup"), &from) && from.body.n > 0)
		json_put_string(w, "SourceBackupArn", from.body);
	if (item_get(v.body, BYTES_LIT("Source"), &from)) {
		table_arn(&arn, scope.region, scope.account, from.body);
		json_put_string(w, "SourceTableArn", buf_view(&arn));
		buf_fini(&arn);
	}
	if (attr_u64(v.body, "Time", UINT64_MAX, &time))
		api_answer_time(w, "RestoreDateTime", time);
	json_put_bool(w, "RestoreInProgress", true);
	copy_member(w, d, "Progress");
	json_write_object_end(w);
}

/* Throughput, sizes, ARN, id and billing of the table. */
static void write_counts(struct json_write *w, struct bytes d, const struct op_table_settings *t,
                         const struct op_table_settings *was, bool creating, struct api_arn_scope scope)
{
	write_throughput(w, d, t, was);
	write_size(w, d, "TableSizeBytes");
	write_size(w, d, "ItemCount");
	write_arn(w, "TableArn", d, scope, "", BYTES_NONE);
	copy_member(w, d, "TableId");
	write_billing(w, d, t, creating);
}

static void write_protection(struct json_write *w, struct bytes d)
{
	json_put_bool(w, "DeletionProtectionEnabled", op_table_settings_protected(d));
}

static void write_replica(struct json_write *w, struct bytes d, struct bytes replica, struct api_arn_scope scope)
{
	struct bytes name = attr_string(replica, "RegionName");
	char *region = mem_fmt("%.*s", BYTES_ARG(name));
	struct value v;

	json_write_object(w);
	for (struct item_iter it = item_iter(replica); item_next_pair(&it, &name, &v);)
		json_write_key(w, name), pjson_write_value(w, v);
	scope.region = region;
	write_arn(w, "ReplicaArn", d, scope, "", BYTES_NONE);
	json_write_object_end(w);
	free(region);
}

/* autoadmin adds these members, in the API's form, while the table is global. */
static void write_replicas(struct json_write *w, struct bytes d, struct api_arn_scope scope)
{
	struct bytes list;
	struct value v;

	if (!attr_list(d, "Replicas", &list) || list.n == 0)
		return;
	copy_member(w, d, "GlobalTableVersion");
	json_put_array(w, "Replicas");
	for (struct item_iter it = item_iter(list); item_next_value(&it, &v);)
		if (v.tag == ITEM_M)
			write_replica(w, d, v.body, scope);
	json_write_array_end(w);
	copy_member(w, d, "GlobalTableSettingsReplicationMode");
	copy_member(w, d, "DisassociationProtectionEnabled");
}

void op_table_write(struct json_write *w, struct bytes d, struct op_table_view view)
{
	uint64_t now_ms = clock_wall_us() / 1000;
	struct op_table_settings t = op_table_settings_of(d, now_ms),
				 was = view.old.n > 0 ? op_table_settings_of(view.old, now_ms) : t;
	struct bytes status = bytes_str(view.status != NULL ? view.status : table_status_name(table_status_of(d)));
	bool creating = bytes_is(status, "CREATING");

	json_write_object(w);
	write_attributes(w, d);
	copy_member(w, d, "TableName");
	copy_member(w, d, "KeySchema");
	write_status(w, status);
	copy_member(w, d, "CreationDateTime");
	write_counts(w, d, &t, &was, creating, view.scope);
	write_indexes(w, d, "LocalSecondaryIndexes", creating, view);
	write_indexes(w, d, "GlobalSecondaryIndexes", creating, view);
	write_indexes(w, d, "VectorIndexes", creating, view);
	write_class(w, d);
	write_stream(w, d, view.scope);
	write_replicas(w, d, view.scope);
	write_sse(w, d, view.old);
	write_restore(w, d, view.scope);
	copy_member(w, d, "OnDemandThroughput");
	write_protection(w, d);
	write_warm(w, &t, &was, warm_shares(d, WARM_TABLE) > 0);
	json_write_object_end(w);
}

void op_table_write_deleted(struct json_write *w, struct bytes d, struct api_arn_scope scope)
{
	struct op_table_settings t = op_table_settings_of(d, clock_wall_us() / 1000);

	json_write_object(w);
	copy_member(w, d, "TableName");
	write_status(w, BYTES_LIT("DELETING"));
	write_counts(w, d, &t, &t, false, scope);
	write_protection(w, d);
	json_write_object_end(w);
}
