#include "data/attr.h"
#include "data/decreases.h"
#include "op/table/op_table_settings.h"

#include <stdio.h>
#include <time.h>

/* --- reading a definition ----------------------------------------------------------------------------------------- */

bool op_table_settings_protected(struct bytes definition)
{
	return attr_is(definition, "DeletionProtectionEnabled", ITEM_TRUE);
}

static struct op_table_settings settings_of(struct bytes d, bool on_demand, uint64_t now_ms)
{
	struct bytes units = attr_map(d, "ProvisionedThroughput");
	struct warm warm = warm_of(d, on_demand);

	return (struct op_table_settings){
		.on_demand = on_demand,
		.warm_read = warm.read,
		.warm_write = warm.write,
		.read = attr_number(units, "ReadCapacityUnits"),
		.write = attr_number(units, "WriteCapacityUnits"),
		.increased_ms = attr_time(units, "LastIncreaseDateTime"),
		.decreased_ms = attr_time(units, "LastDecreaseDateTime"),
		.decreases = decreases_today(units, now_ms),
		.max_read = attr_number(attr_map(d, "OnDemandThroughput"), "MaxReadRequestUnits"),
		.max_write = attr_number(attr_map(d, "OnDemandThroughput"), "MaxWriteRequestUnits"),
	};
}

struct op_table_settings op_table_settings_of(struct bytes d, uint64_t now_ms)
{
	return settings_of(d, table_is_on_demand(d), now_ms);
}

struct op_table_settings op_table_settings_of_index(struct bytes d, struct bytes map, uint64_t now_ms)
{
	return settings_of(map, table_is_on_demand(d), now_ms);
}

/* --- writing one -------------------------------------------------------------------------------------------------- */

void op_table_settings_begin(struct item_build *b, struct bytes old)
{
	item_build_reset(b);
	item_build_item(b);
	attr_copy(b, old, "Version");
}

/* A number that is 0 is left out. */
static void put_pair(struct item_build *b, const char *name, const char *first, uint64_t a, const char *second,
                     uint64_t c)
{
	attr_put_open(b, name, ITEM_M);
	if (a > 0)
		attr_put_u64(b, first, a);
	if (c > 0)
		attr_put_u64(b, second, c);
	item_build_close(b);
}

void op_table_settings_put_throughput(struct item_build *b, const struct op_table_settings *t)
{
	attr_put_open(b, "ProvisionedThroughput", ITEM_M);
	attr_put_u64(b, "ReadCapacityUnits", t->read);
	attr_put_u64(b, "WriteCapacityUnits", t->write);
	attr_put_time(b, "LastIncreaseDateTime", t->increased_ms);
	attr_put_time(b, "LastDecreaseDateTime", t->decreased_ms);
	attr_put_u64(b, "NumberOfDecreasesToday", t->decreases);
	item_build_close(b);
}

void op_table_settings_put_warm(struct item_build *b, const struct op_table_settings *t)
{
	put_pair(b, "WarmThroughput", "ReadUnitsPerSecond", t->warm_read, "WriteUnitsPerSecond", t->warm_write);
}

void op_table_settings_put_limits(struct item_build *b, const struct op_table_settings *t)
{
	put_pair(b, "OnDemandThroughput", "MaxReadRequestUnits", t->max_read, "MaxWriteRequestUnits", t->max_write);
}

void op_table_settings_put_stream(struct item_build *b, const struct op_table_spec *s, uint64_t now_ms)
{
	time_t seconds = (time_t)(now_ms / 1000);
	char label[64], text[80];
	struct tm tm;

	strftime(label, sizeof label, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &tm));
	snprintf(text, sizeof text, "%s.%03u", label, (unsigned)(now_ms % 1000));
	attr_put_open(b, "StreamSpecification", ITEM_M);
	attr_put_bool(b, "StreamEnabled", true);
	attr_put_s(b, "StreamViewType", s->view);
	item_build_close(b);
	attr_put_str(b, "LatestStreamLabel", text);
}

/* The key's ARN, as far as it can be derived without KMS. */
static void key_arn(const struct op_table_spec *s, struct api_arn_scope scope, struct buf *out)
{
	struct bytes key = s->sse_key.n > 0 ? s->sse_key : BYTES_LIT(TABLE_DEFAULT_KEY);

	if (!bytes_starts(key, BYTES_LIT("arn:")))
		buf_fmt(out, "arn:aws:kms:%s:%s:%s", scope.region, scope.account,
		        bytes_starts(key, BYTES_LIT("alias/")) ? "" : "key/");
	buf_bytes(out, key);
}

void op_table_settings_put_sse(struct item_build *b, const struct op_table_spec *s, struct api_arn_scope scope)
{
	struct buf arn = { 0 };

	key_arn(s, scope, &arn);
	attr_put_open(b, "SSEDescription", ITEM_M);
	attr_put_str(b, "Status", "ENABLED");
	attr_put_str(b, "SSEType", "KMS");
	attr_put_s(b, "KMSMasterKeyArn", buf_view(&arn));
	item_build_close(b);
	buf_fini(&arn);
}

struct op_table_pitr op_table_settings_pitr(struct bytes definition)
{
	struct op_table_pitr r = { .enabled = false };
	struct value v;

	if (!item_get(definition, BYTES_LIT("Recovery"), &v) || v.tag != ITEM_M)
		return r;
	r.enabled = attr_is(v.body, "Enabled", ITEM_TRUE);
	r.days = attr_number(v.body, "Days");
	r.since = attr_number(v.body, "Since") * 1000;
	return r;
}
