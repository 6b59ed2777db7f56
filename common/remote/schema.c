#include "remote/schema.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/warm.h"
#include "json/json_list.h"
#include "json/json_member.h"
#include "json/json_prune.h"
#include "remote/data.h"

/* --- reading */

static uint8_t tag_of(const char *type)
{
	if (strcmp(type, "S") == 0)
		return ITEM_S;
	if (strcmp(type, "N") == 0)
		return ITEM_N;
	return strcmp(type, "B") == 0 ? ITEM_B : ITEM_NONE;
}

/* [{"AttributeName":..,"AttributeType":..}]: the type of name. */
static uint8_t type_of(struct bytes definitions, const char *name)
{
	struct bytes raw;
	uint8_t tag = ITEM_NONE;

	for (struct json_list l = json_list_of(definitions); tag == ITEM_NONE && json_list_next(&l, &raw);) {
		char *n = json_member_text(raw, "AttributeName"), *t = json_member_text(raw, "AttributeType");

		if (n != NULL && t != NULL && strcmp(n, name) == 0)
			tag = tag_of(t);
		free(n);
		free(t);
	}
	return tag;
}

/* The elements of a KeySchema that are of a type, HASH or RANGE, in their order. */
static bool read_parts(struct key_schema *key, struct bytes schema, struct bytes definitions, const char *wanted)
{
	struct json_list l = json_list_of(schema);
	struct bytes element;
	bool ok = true;

	while (ok && json_list_next(&l, &element)) {
		char *name = schema_text(element, "AttributeName"), *type = schema_text(element, "KeyType");

		if (strcmp(type, wanted) == 0) {
			ok = key->n < KEY_PARTS_MAX && name[0] != '\0';
			if (ok) {
				key->part[key->n++] = (struct key_part){ bytes_str(name), type_of(definitions, name) };
				ok = key->part[key->n - 1].tag != ITEM_NONE;
				name = NULL;
			}
		}
		free(name);
		free(type);
	}
	return ok && l.whole;
}

/* Put the partition key first, whatever the order in the KeySchema. */
static bool read_key(struct key_schema *key, struct bytes schema, struct bytes definitions)
{
	bool ok;

	*key = (struct key_schema){ .n = 0 };
	ok = read_parts(key, schema, definitions, "HASH");
	key->hash_n = key->n;
	ok = ok && key->n > 0 && read_parts(key, schema, definitions, "RANGE");
	if (!ok)
		schema_free_key(key);
	return ok;
}

void schema_free_key(struct key_schema *key)
{
	for (size_t i = 0; i < KEY_PARTS_MAX; i++)
		free((void *)(uintptr_t)key->part[i].name.p);
	*key = (struct key_schema){ 0 };
}

bool schema_read(struct schema *s, struct bytes table)
{
	struct bytes schema, definitions;

	schema_fini(s);
	buf_bytes(&s->verbatim, table);
	json_prune(&s->text, table);
	return json_member(table, "KeySchema", &schema) && json_member(table, "AttributeDefinitions", &definitions) &&
	       read_key(&s->key, schema, definitions) && s->key.hash_n == 1 && s->key.n <= 2;
}

void schema_fini(struct schema *s)
{
	schema_free_key(&s->key);
	buf_fini(&s->verbatim);
	buf_fini(&s->text);
	buf_fini(&s->tags);
	free(s->ttl);
	*s = (struct schema){ 0 };
}

char *schema_text(struct bytes object, const char *name)
{
	struct bytes raw;
	char *text;

	if (!json_member(object, name, &raw))
		return mem_str("");
	text = json_member_decode(raw);
	return text != NULL ? text : mem_copy(raw.p, raw.n);
}

uint8_t schema_type(const struct schema *s, const char *attribute)
{
	struct bytes definitions;

	return json_member(buf_view(&s->text), "AttributeDefinitions", &definitions) ? type_of(definitions, attribute)
	                                                                             : ITEM_NONE;
}

/* Element *i of a list.  If the list is shorter, subtracts its length from *i. */
static bool list_at(struct bytes list, size_t *i, struct bytes *element)
{
	for (struct json_list l = json_list_of(list); json_list_next(&l, element);)
		if ((*i)-- == 0)
			return true;
	return false;
}

bool schema_index(const struct schema *s, size_t i, struct bytes *index, bool *global)
{
	struct bytes table = buf_view(&s->text), list;

	*global = false;
	if (json_member(table, "LocalSecondaryIndexes", &list) && list_at(list, &i, index))
		return true;
	*global = true;
	if (json_member(table, "GlobalSecondaryIndexes", &list) && list_at(list, &i, index))
		return true;
	return json_member(table, "VectorIndexes", &list) && list_at(list, &i, index);
}

bool schema_find(const struct schema *s, const char *name, struct bytes *index, bool *global)
{
	for (size_t i = 0; schema_index(s, i, index, global); i++)
		if (json_member_is(*index, "IndexName", name))
			return true;
	return false;
}

bool schema_replica(const struct schema *s, size_t i, struct bytes *replica)
{
	struct bytes list;

	return json_member(buf_view(&s->text), "Replicas", &list) && list_at(list, &i, replica);
}

bool schema_index_key(const struct schema *s, struct bytes index, struct key_schema *key)
{
	struct bytes schema, definitions;

	return json_member(index, "KeySchema", &schema) &&
	       json_member(buf_view(&s->text), "AttributeDefinitions", &definitions) &&
	       read_key(key, schema, definitions);
}

bool schema_is_vector(struct bytes index)
{
	struct bytes attribute;

	return json_member(index, "VectorAttribute", &attribute);
}

char *schema_search_attribute(struct bytes index, const char *type, size_t i)
{
	struct bytes list, element;

	if (!json_member(index, "SearchSchema", &list))
		return NULL;
	for (size_t k = 0; list_at(list, &(size_t){ k }, &element); k++)
		if (json_member_is(element, "SearchSchemaElementType", type) && i-- == 0)
			return schema_text(element, "AttributeName");
	return NULL;
}

bool schema_may_segment(const struct schema *s)
{
	char *arn = schema_text(buf_view(&s->text), "TableArn");
	bool may = strstr(arn, ":dynamodb:dynoxide:") == NULL;

	free(arn);
	return may;
}

bool schema_is(const struct schema *s, const char *status)
{
	char *text = json_member_text(buf_view(&s->text), "TableStatus");
	bool is = text != NULL && strcmp(text, status) == 0;

	free(text);
	return is;
}

bool schema_has_stream(struct bytes table)
{
	struct bytes stream = json_member_find(table, BYTES_LIT("StreamSpecification")), raw;

	if (json_member(stream, "StreamEnabled", &raw))
		return bytes_is(raw, "true");
	return json_member(stream, "StreamViewType", &raw) ||
	       (bytes_starts(stream, BYTES_LIT("{")) && json_member(table, "LatestStreamArn", &raw));
}

/* --- writing */

static void copy_member(struct json_write *w, struct bytes from, const char *name)
{
	struct bytes raw;

	if (!json_member(from, name, &raw))
		return;
	json_put_raw(w, name, raw);
}

/* Copy two figures of the object from.name, unless they are 0: a description has more than a request may have. */
static void copy_pair(struct json_write *w, struct bytes from, const char *name, const char *first, const char *second)
{
	struct bytes raw;

	if (!json_member(from, name, &raw) || (schema_number(raw, first) == 0 && schema_number(raw, second) == 0))
		return;
	json_put_object(w, name);
	if (schema_number(raw, first) != 0)
		copy_member(w, raw, first);
	if (schema_number(raw, second) != 0)
		copy_member(w, raw, second);
	json_write_object_end(w);
}

uint64_t schema_number(struct bytes object, const char *name)
{
	char *text = schema_text(object, name);
	uint64_t n = strtoull(text, NULL, 10);

	free(text);
	return n;
}

/* Is its warm throughput above that of a new table or index of its kind? */
static bool is_warmer(struct bytes from, bool provisioned)
{
	struct bytes warm, units = BYTES_LIT("{}");

	if (!json_member(from, "WarmThroughput", &warm))
		return false;
	json_member(from, "ProvisionedThroughput", &units);
	return schema_number(warm, "ReadUnitsPerSecond") >
	               (provisioned ? schema_number(units, "ReadCapacityUnits") : WARM_READ_DEFAULT) ||
	       schema_number(warm, "WriteUnitsPerSecond") >
	               (provisioned ? schema_number(units, "WriteCapacityUnits") : WARM_WRITE_DEFAULT);
}

uint64_t schema_units(struct bytes description, const char *name)
{
	return schema_number(json_member_find(description, BYTES_LIT("ProvisionedThroughput")), name);
}

/* Of a table or of a global index. */
static void copy_throughput(struct json_write *w, struct bytes from, bool provisioned, bool warm)
{
	if (provisioned)
		copy_pair(w, from, "ProvisionedThroughput", "ReadCapacityUnits", "WriteCapacityUnits");
	else
		copy_pair(w, from, "OnDemandThroughput", "MaxReadRequestUnits", "MaxWriteRequestUnits");
	if (warm && is_warmer(from, provisioned))
		copy_pair(w, from, "WarmThroughput", "ReadUnitsPerSecond", "WriteUnitsPerSecond");
}

static void copy_indexes(struct json_write *w, const struct schema *s, const char *name, bool global, bool provisioned)
{
	static const char *const members[] = { "IndexName",        "KeySchema",    "VectorAttribute", "Dimensions",
		                               "DistanceFunction", "SearchSchema", "Projection" };
	struct bytes list, index;

	if (!json_member(buf_view(&s->text), name, &list))
		return;
	json_put_array(w, name);
	for (struct json_list l = json_list_of(list); json_list_next(&l, &index);) {
		json_write_object(w);
		for (size_t i = 0; i < ARRAY_LEN(members); i++)
			copy_member(w, index, members[i]);
		if (global && provisioned && schema_units(index, "ReadCapacityUnits") == 0)
			copy_throughput(w, buf_view(&s->text), true, false);
		else if (global)
			copy_throughput(w, index, provisioned, s->warm);
		json_write_object_end(w);
	}
	json_write_array_end(w);
}

static void put_flag(struct json_write *w, const char *name)
{
	json_put_bool(w, name, true);
}

/* Copy the settings that are off by default. */
static void copy_settings(struct json_write *w, struct bytes table)
{
	struct bytes part;
	char *class = json_member(table, "TableClassSummary", &part) ? schema_text(part, "TableClass") : mem_str("");
	char *protected = schema_text(table, "DeletionProtectionEnabled");
	char *encrypted = json_member(table, "SSEDescription", &part) ? schema_text(part, "Status") : mem_str("");

	if (class[0] != '\0' && strcmp(class, "STANDARD") != 0)
		json_put_str(w, "TableClass", class);
	if (strcmp(protected, "true") == 0)
		put_flag(w, "DeletionProtectionEnabled");
	if (strcmp(encrypted, "ENABLED") == 0) { /* without the KMS key, which another account could not use */
		json_put_object(w, "SSESpecification");
		put_flag(w, "Enabled");
		json_write_object_end(w);
	}
	free(class);
	free(protected);
	free(encrypted);
}

/* Tags whose keys begin with aws: are reserved, and a request with them is refused. */
static void put_tags(struct json_write *w, struct bytes tags)
{
	struct bytes tag;
	bool any = false;

	for (struct json_list l = json_list_of(tags); json_list_next(&l, &tag);) {
		char *key = schema_text(tag, "Key");

		if (strncmp(key, "aws:", 4) != 0 && !bytes_starts(bytes_str(key), BYTES_LIT(SCHEMA_SYNC_TAGS))) {
			if (!any)
				json_put_array(w, "Tags");
			any = true;
			json_write_raw(w, tag);
		}
		free(key);
	}
	if (any)
		json_write_array_end(w);
}

void schema_put_ttl(struct json_write *w, const char *attribute, bool on)
{
	json_put_object(w, "TimeToLiveSpecification");
	json_put_str(w, "AttributeName", attribute);
	json_put_bool(w, "Enabled", on);
	json_write_object_end(w);
}

/* Some servers give no BillingModeSummary for an on-demand table, only 0 capacity units. */
bool schema_is_provisioned(const struct schema *s)
{
	struct bytes table = buf_view(&s->text), part;

	if (json_member(table, "BillingModeSummary", &part) && json_member_is(part, "BillingMode", "PAY_PER_REQUEST"))
		return false;
	return schema_units(table, "ReadCapacityUnits") > 0;
}

void schema_line(const struct schema *s, bool typed, struct buf *out)
{
	struct bytes table = buf_view(&s->text);
	struct json_write w = { .b = out };
	bool provisioned = schema_is_provisioned(s) && !s->on_demand;

	json_write_object(&w);
	json_put_u64(&w, "DumpVersion", SCHEMA_DUMP_VERSION);
	json_put_str(&w, "Items", typed ? "typed" : "plain");
	copy_member(&w, table, "TableName");
	copy_member(&w, table, "AttributeDefinitions");
	copy_member(&w, table, "KeySchema");
	json_put_str(&w, "BillingMode", provisioned ? "PROVISIONED" : "PAY_PER_REQUEST");
	copy_throughput(&w, table, provisioned, s->warm);
	copy_indexes(&w, s, "LocalSecondaryIndexes", false, provisioned);
	copy_indexes(&w, s, "GlobalSecondaryIndexes", true, provisioned);
	copy_indexes(&w, s, "VectorIndexes", false, provisioned);
	if (!s->no_stream && schema_has_stream(table))
		copy_member(&w, table, "StreamSpecification");
	copy_settings(&w, table);
	put_tags(&w, buf_view(&s->tags));
	if (s->ttl != NULL)
		schema_put_ttl(&w, s->ttl, true);
	json_write_object_end(&w);
	buf_str(out, "\n");
}

char *schema_line_ttl(struct bytes line)
{
	struct bytes ttl, name;
	char *on, *attribute = NULL;

	if (!json_member(line, "TimeToLiveSpecification", &ttl))
		return NULL;
	on = schema_text(ttl, "Enabled");
	if (strcmp(on, "true") == 0 && json_member(ttl, "AttributeName", &name))
		attribute = json_member_decode(name);
	free(on);
	return attribute;
}

static bool is_array(struct bytes line, const char *member)
{
	struct bytes raw;

	return json_member(line, member, &raw) && raw.n > 0 && raw.p[0] == '[';
}

bool schema_is_line(struct bytes line, bool *typed)
{
	char *items;

	*typed = false;
	if (!is_array(line, "KeySchema") || !is_array(line, "AttributeDefinitions"))
		return false;
	items = json_member_text(line, "Items");
	*typed = items != NULL && strcmp(items, "typed") == 0;
	free(items);
	return true;
}

/* Write a list of global indexes; those without provisioned throughput get units. */
static void put_provisioned(struct json_write *w, struct bytes list, const char *units)
{
	struct bytes index, own;

	json_write_array(w);
	for (struct json_list l = json_list_of(list); json_list_next(&l, &index);) {
		if (json_member(index, "ProvisionedThroughput", &own)) {
			json_write_raw(w, index);
			continue;
		}
		json_write_object(w);
		copy_member(w, index, "IndexName");
		copy_member(w, index, "KeySchema");
		copy_member(w, index, "Projection");
		copy_member(w, index, "WarmThroughput");
		json_write_raw(w, bytes_str(units));
		json_write_object_end(w);
	}
	json_write_array_end(w);
}

bool schema_members(struct json_write *w, struct bytes line, const char *units, bool own_warm,
                    char message[SCHEMA_MESSAGE_MAX])
{
	static const char *const ours[] = {
		"DumpVersion",      "Items", "TableName", "TimeToLiveSpecification", SCHEMA_RECOVERY,
		SCHEMA_STREAM_TAGS, NULL
	};
	static const char *const billing[] = { "BillingMode", "ProvisionedThroughput", NULL };
	struct json_read r;
	struct buf pruned = { 0 };
	bool ok = true, has_billing = false;

	json_prune(&pruned, line);
	json_read_init(&r, buf_view(&pruned), DATA_DEPTH_MAX);
	if (json_read_next(&r) != JSON_OBJECT) {
		ok = false;
		snprintf(message, SCHEMA_MESSAGE_MAX, "a table's schema is a JSON object");
	}
	while (ok && json_read_next(&r) == JSON_KEY) {
		bool skip = bytes_listed(r.str, ours) ||
		            (units != NULL &&
		             (bytes_listed(r.str, billing) || bytes_is(r.str, "OnDemandThroughput"))) ||
		            (own_warm && bytes_is(r.str, "WarmThroughput"));
		bool version = bytes_is(r.str, "DumpVersion");
		struct bytes name = bytes_copy(r.str), raw;

		has_billing |= bytes_listed(r.str, billing);
		json_read_next(&r);
		if (version && (r.token != JSON_NUMBER || !bytes_is(r.str, "1"))) {
			ok = false;
			snprintf(message, SCHEMA_MESSAGE_MAX,
			         "the dump is from a later version of ddb; upgrade to read it");
		} else if (json_read_raw(&r, &raw) && !skip) {
			json_write_key(w, name);
			if (units != NULL && bytes_is(name, "GlobalSecondaryIndexes"))
				put_provisioned(w, raw, units);
			else
				json_write_raw(w, raw);
		}
		free((void *)(uintptr_t)name.p);
	}
	if (ok && !json_read_finish(&r)) {
		ok = false;
		snprintf(message, SCHEMA_MESSAGE_MAX, "byte %zu: %s", r.error_at, r.error);
	}
	json_read_fini(&r);
	buf_fini(&pruned);
	if (ok && !has_billing && units == NULL)
		json_put_str(w, "BillingMode", "PAY_PER_REQUEST");
	return ok;
}

void schema_key_text(const struct key_schema *key, struct buf *out)
{
	for (size_t i = 0; i < key->n; i++) {
		buf_str(out, i == 0 ? "" : i == key->hash_n && i > 1 ? " / " : ", ");
		buf_bytes(out, key->part[i].name);
		buf_fmt(out, " (%s)", item_type_name(key->part[i].tag));
	}
}

static void put_search_attributes(const struct schema *s, struct bytes index, const char *type, const char *word,
                                  struct buf *out)
{
	char *name;

	for (size_t i = 0; (name = schema_search_attribute(index, type, i)) != NULL; i++) {
		buf_fmt(out, ", %s %s (%s)", word, name, item_type_name(schema_type(s, name)));
		free(name);
	}
}

void schema_index_text(const struct schema *s, struct bytes index, struct buf *out)
{
	struct key_schema key;
	struct bytes vector;

	if (json_member(index, "VectorAttribute", &vector)) {
		char *name = schema_text(vector, "AttributeName"), *distance = schema_text(index, "DistanceFunction");

		buf_fmt(out, "%s (%" PRIu64 ", %s)", name, schema_number(index, "Dimensions"), distance);
		put_search_attributes(s, index, "HASH", "hash", out);
		put_search_attributes(s, index, "INLINE_FILTER", "filter", out);
		free(name);
		free(distance);
	} else if (schema_index_key(s, index, &key)) {
		schema_key_text(&key, out);
		schema_free_key(&key);
	}
}

const char *schema_index_kind(struct bytes index, bool global)
{
	return schema_is_vector(index) ? "vector" : global ? "global" : "local";
}

void schema_projection_text(struct bytes index, struct buf *out)
{
	struct bytes projection, list;
	struct json_read r;
	char *type;
	const char *comma = "";

	if (!json_member(index, "Projection", &projection))
		return;
	type = schema_text(projection, "ProjectionType");
	if (strcmp(type, "INCLUDE") == 0 && json_member(projection, "NonKeyAttributes", &list)) {
		json_read_init(&r, list, DATA_DEPTH_MAX);
		json_read_next(&r);
		for (; json_read_next(&r) == JSON_STRING; comma = ",") {
			buf_str(out, comma);
			buf_bytes(out, r.str);
		}
		json_read_fini(&r);
	} else {
		buf_str(out, strcmp(type, "KEYS_ONLY") == 0 ? "keys" : "all");
	}
	free(type);
}
