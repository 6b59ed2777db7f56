#include "op/table/op_table_change.h"

#include <stdio.h>

#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "op/table/op_index_change.h"
#include "op/table/op_table_units.h"

struct change {
	struct api_req *q;
	const struct op_table_spec *s;
	struct bytes old;
	struct op_table_settings now;
	bool on_demand; /* after the update */
	uint64_t now_ms;
	struct item_build *b;
	struct buf *err;
};

/* --- which members may be combined -------------------------------------------------------------------------------- */

static bool given(const struct api_req *q, enum api_member m)
{
	const struct op_table_spec *s = q->own;

	if (m == API_VECTOR_INDEX_UPDATES)
		return s->vector_updates.n > 0;
	return m == API_GLOBAL_INDEX_UPDATES ? s->updates.n > 0 : q->m[m].given;
}

/* Does the request have members other than these two? */
static bool has_others(const struct api_req *q, enum api_member a, enum api_member b)
{
	static const uint16_t all[] = { API_PROVISIONED_THROUGHPUT,
		                        API_BILLING_MODE,
		                        API_ON_DEMAND_THROUGHPUT,
		                        API_STREAM,
		                        API_SSE,
		                        API_TABLE_CLASS,
		                        API_DELETION_PROTECTION,
		                        API_WARM_THROUGHPUT,
		                        API_GLOBAL_INDEX_UPDATES,
		                        API_REPLICA_UPDATES,
		                        API_MULTI_REGION,
		                        API_GLOBAL_TABLE_WITNESSES,
		                        API_GLOBAL_TABLE_SETTINGS,
		                        API_DISASSOCIATION_PROTECTION,
		                        API_VECTOR_INDEX_UPDATES };

	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		if (all[i] != a && all[i] != b && given(q, all[i]))
			return true;
	return false;
}

/* Some members may not be combined with others.  DynamoDB's message names the first member that breaks this rule. */
static const char *find_conflict(const struct api_req *q)
{
	if (given(q, API_SSE) && has_others(q, API_SSE, API_NO_MEMBER))
		return "Server-Side Encryption modification must be the only operation in the request";
	if (given(q, API_TABLE_CLASS) && has_others(q, API_TABLE_CLASS, API_NO_MEMBER))
		return "TableClass modification must be the only operation in the request";
	if (given(q, API_DELETION_PROTECTION) && has_others(q, API_DELETION_PROTECTION, API_NO_MEMBER))
		return "DeletionProtection modification must be the only operation in the request";
	if (given(q, API_WARM_THROUGHPUT) && has_others(q, API_WARM_THROUGHPUT, API_GLOBAL_INDEX_UPDATES))
		return "WarmThroughput must be the only operation in the request";
	if (given(q, API_REPLICA_UPDATES) && has_others(q, API_REPLICA_UPDATES, API_MULTI_REGION))
		return "Replica modification must be the only operation in the request";
	if (given(q, API_MULTI_REGION) && !given(q, API_REPLICA_UPDATES))
		return "MultiRegionConsistency can only be specified with ReplicaUpdates";
	if (given(q, API_DISASSOCIATION_PROTECTION) && has_others(q, API_DISASSOCIATION_PROTECTION, API_NO_MEMBER))
		return "DisassociationProtection modification must be the only operation in the request";
	if (given(q, API_ON_DEMAND_THROUGHPUT) && (given(q, API_STREAM) || given(q, API_PROVISIONED_THROUGHPUT)))
		return "OnDemandThroughput can only be combined with BillingMode in an UpdateTable request";
	if (given(q, API_STREAM) &&
	    (given(q, API_PROVISIONED_THROUGHPUT) || api_is(q, API_BILLING_MODE, "PROVISIONED")))
		return "You cannot modify stream status while updating table IOPS";
	return NULL;
}

static void check_stream(const struct api_req *q, const struct op_table_spec *s, struct buf *err)
{
	if (!given(q, API_STREAM) || s->stream == (s->view.p != NULL))
		return;
	buf_str(err, s->stream ? DJSON_PREFIX "If stream is being enabled then UpdateViewType is required"
	                       : DJSON_PREFIX "If stream is being disabled, then UpdateViewType must not be specified");
}

void op_table_change_validate(struct api_req *q, struct buf *err)
{
	const struct op_table_spec *s = op_table_spec_of(q);
	const char *alone = find_conflict(q);

	if (!has_others(q, API_NO_MEMBER, API_NO_MEMBER))
		buf_str(err, "At least one of ProvisionedThroughput, BillingMode, UpdateStreamEnabled, "
		             "GlobalSecondaryIndexUpdates, "
		             "SSESpecification, ReplicaUpdates, MultiAccountReplicaReady, ReplicaTransitRoleArn, "
		             "MultiRegionConsistency, "
		             "DeletionProtectionEnabled, OnDemandThroughput, WarmThroughput or TableClass is required");
	else if (api_is(q, API_MULTI_REGION, "STRONG"))
		buf_str(err,
		        "MultiRegionConsistency STRONG and witnesses are not supported. One cluster with its three "
		        "zones at three sites gives the same promise: every write is at two sites before it is "
		        "answered; see ddb-regions(7)");
	else if (given(q, API_GLOBAL_TABLE_WITNESSES))
		buf_str(err, "MultiRegionConsistency must be set as STRONG when GlobalTableWitnessUpdates parameter is "
		             "present.");
	else if (alone != NULL)
		buf_fmt(err, DJSON_PREFIX "%s", alone);
	else if (api_is(q, API_BILLING_MODE, "PROVISIONED") && !given(q, API_PROVISIONED_THROUGHPUT))
		buf_str(err, DJSON_PREFIX "ProvisionedThroughput must be specified when BillingMode is PROVISIONED");
	else if (api_is(q, API_BILLING_MODE, "PAY_PER_REQUEST") && given(q, API_PROVISIONED_THROUGHPUT))
		buf_str(err,
		        DJSON_PREFIX "ProvisionedThroughput cannot be specified when BillingMode is PAY_PER_REQUEST");
	else
		op_table_units_validate(&s->t, BYTES_NONE, err);
	if (err->n == 0)
		op_index_change_validate(s, err);
	if (err->n == 0)
		check_stream(q, s, err);
	if (err->n == 0)
		op_table_change_validate_sse(s, err);
}

bool op_table_change_encrypts(const struct op_table_spec *s)
{
	return s->sse_given ? s->sse : s->sse_type.p != NULL || s->sse_key.p != NULL;
}

void op_table_change_validate_sse(const struct op_table_spec *s, struct buf *err)
{
	if (!op_table_change_encrypts(s)) {
		if (s->sse_type.p != NULL || s->sse_key.p != NULL)
			buf_fmt(err, DJSON_PREFIX "%s can not be specified if Enabled is false",
			        s->sse_type.p != NULL ? "SSEType" : "KMSMasterKeyId");
	} else if (bytes_is(s->sse_type, "AES256")) {
		buf_str(err, DJSON_PREFIX "SSEType AES256 is not supported");
	} else if (s->sse_key.p != NULL && s->sse_type.p == NULL) {
		buf_str(err, DJSON_PREFIX "SSEType KMS is required if KMSMasterKeyId is specified");
	}
}

/* --- changes ------------------------------------------------------------------------------------------------------ */

static enum result invalid(const struct change *c, const char *text)
{
	buf_str(c->err, text);
	return RESULT_INVALID;
}

static enum result to_on_demand(struct change *c)
{
	if (given(c->q, API_PROVISIONED_THROUGHPUT))
		return invalid(c, DJSON_PREFIX
		               "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is "
		               "PAY_PER_REQUEST");
	if (c->now.on_demand)
		return RESULT_OK;
	op_table_units_end(&c->now);
	table_put_billing(c->b, true);
	attr_put_time(c->b, "LastUpdateToPayPerRequestDateTime", c->now_ms);
	op_table_settings_put_throughput(c->b, &c->now);
	op_table_settings_put_warm(c->b, &c->now);
	return RESULT_OK;
}

static enum result to_provisioned(struct change *c)
{
	bool on_demand = c->now.on_demand;
	enum result r = op_table_units_set(&c->now, &c->s->t, BYTES_NONE, c->now_ms, c->err);
	uint64_t since;

	if (r != RESULT_OK)
		return r;
	table_put_billing(c->b, false);
	if (on_demand) {
		since = attr_time(c->old, "LastUpdateToPayPerRequestDateTime");
		attr_put_time(c->b, "LastUpdateToPayPerRequestDateTime",
		              since > 0 ? since : attr_time(c->old, "CreationDateTime"));
		attr_put_null(c->b, "OnDemandThroughput");
	}
	op_table_settings_put_throughput(c->b, &c->now);
	op_table_settings_put_warm(c->b, &c->now);
	return RESULT_OK;
}

static enum result change_limits(struct change *c)
{
	enum result r = op_table_units_limit(&c->now, &c->s->t, BYTES_NONE, c->on_demand, c->err);

	if (r != RESULT_OK)
		return r;
	if (c->now.max_read == 0 && c->now.max_write == 0)
		attr_put_null(c->b, "OnDemandThroughput");
	else
		op_table_settings_put_limits(c->b, &c->now);
	return RESULT_OK;
}

static enum result change_warm(struct change *c)
{
	enum result r = op_table_units_warm(&c->now, &c->s->t, BYTES_NONE, c->err);

	if (r == RESULT_OK)
		op_table_settings_put_warm(c->b, &c->now);
	return r;
}

/* Nodes tell a table's streams apart by their labels, which must rise even if the clock was set back. */
static uint64_t next_label_ms(const struct change *c)
{
	struct bytes label;
	char text[64];
	uint64_t us;

	if (!attr_s(c->old, "LatestStreamLabel", &label) || label.n == 0)
		return c->now_ms;
	snprintf(text, sizeof text, "%.*sZ", BYTES_ARG(label));
	return timestamp_parse(text, 0, &us) && us / 1000 >= c->now_ms ? us / 1000 + 1 : c->now_ms;
}

static enum result change_stream(struct change *c)
{
	struct bytes name = c->q->m[API_TABLE_NAME].s;
	bool enabled = attr_has(c->old, "StreamSpecification");

	if (c->s->stream == enabled) {
		buf_fmt(c->err, "%s: TableName: %.*s",
		        enabled ? "Table already has an enabled stream" : "Table has no stream to disable",
		        BYTES_ARG(name));
		return RESULT_INVALID;
	}
	if (enabled)
		attr_put_null(c->b, "StreamSpecification");
	else
		op_table_settings_put_stream(c->b, c->s, next_label_ms(c));
	return RESULT_OK;
}

static enum result change_encryption(struct change *c)
{
	struct value old, arn;
	bool encrypted = item_get(c->old, BYTES_LIT("SSEDescription"), &old) && old.tag == ITEM_M;

	if (op_table_change_encrypts(c->s)) {
		if (encrypted && item_get(old.body, BYTES_LIT("KMSMasterKeyArn"), &arn) &&
		    bytes_eq(arn.body, c->s->sse_key))
			return invalid(
				c, DJSON_PREFIX
				"Table is already encrypted with given KMSMasterKeyId. Use KMSMasterKeyId parameter "
				"if you want to change Master Key");
		op_table_settings_put_sse(c->b, c->s, api_arn_own(c->q));
		return RESULT_OK;
	}
	if (!encrypted)
		return invalid(c, DJSON_PREFIX "Table is already encrypted by default");
	attr_put_null(c->b, "SSEDescription");
	return RESULT_OK;
}

static void change_class(struct change *c)
{
	struct bytes wanted = c->q->m[API_TABLE_CLASS].s;
	struct value old;
	bool same = item_get(c->old, BYTES_LIT("TableClass"), &old) ? bytes_eq(old.body, wanted)
	                                                            : bytes_is(wanted, "STANDARD");

	if (same)
		return;
	attr_put_s(c->b, "TableClass", wanted);
	attr_put_time(c->b, "TableClassDateTime", c->now_ms);
}

static enum result change_disassociation(struct change *c)
{
	if (!attr_has(c->old, "Replicas"))
		return invalid(c, DJSON_PREFIX "DisassociationProtectionEnabled can only be set for a global table");
	attr_put_bool(c->b, "DisassociationProtectionEnabled", c->q->m[API_DISASSOCIATION_PROTECTION].i != 0);
	return RESULT_OK;
}

static bool is_in_definitions(struct bytes list, const struct op_table_pair *p)
{
	struct item_iter it = item_iter(list);
	struct value v, name, type;

	while (item_next_value(&it, &v))
		if (v.tag == ITEM_M && item_get(v.body, BYTES_LIT("AttributeName"), &name) &&
		    bytes_eq(name.body, p->a) && item_get(v.body, BYTES_LIT("AttributeType"), &type) &&
		    bytes_eq(type.body, p->b))
			return true;
	return false;
}

static enum result refuse_unused(const struct change *c, struct bytes list)
{
	struct item_iter it = item_iter(list);
	struct value v, name;
	bool first = true;

	buf_str(c->err, DJSON_PREFIX "Some AttributeDefinitions are not used. AttributeDefinitions: [");
	for (size_t i = 0; i < c->s->definitions && i < OP_TABLE_DEFINITIONS_MAX; i++) {
		buf_str(c->err, i > 0 ? ", " : "");
		buf_bytes(c->err, c->s->definition[i].a);
	}
	buf_str(c->err, "], keys used: [");
	for (; item_next_value(&it, &v); first = false)
		if (v.tag == ITEM_M && item_get(v.body, BYTES_LIT("AttributeName"), &name)) {
			buf_str(c->err, first ? "" : ", ");
			buf_bytes(c->err, name.body);
		}
	buf_str(c->err, "]");
	return RESULT_INVALID;
}

/* Without a new index, AttributeDefinitions of the request must be ones that the table has. */
static enum result check_definitions(const struct change *c)
{
	struct value list;

	if (op_index_change_creates(c->s))
		return RESULT_OK;
	if (!item_get(c->old, BYTES_LIT("AttributeDefinitions"), &list) || list.tag != ITEM_L)
		return RESULT_OK;
	for (size_t i = 0; i < c->s->definitions && i < OP_TABLE_DEFINITIONS_MAX; i++) {
		const struct op_table_pair *p = &c->s->definition[i];

		if (is_in_definitions(list.body, p))
			continue;
		if (!c->q->r->origin_check.like_local || op_index_uses(c->old, p->a))
			return refuse_unused(c, list.body);
		op_index_warn_unused(c->q, p->a);
	}
	return RESULT_OK;
}

enum result op_table_change(struct api_req *q, struct bytes old, uint64_t now_ms, struct item_build *b, struct buf *err)
{
	struct change c = { .q = q,
		            .s = op_table_spec_of(q),
		            .old = old,
		            .now = op_table_settings_of(old, now_ms),
		            .now_ms = now_ms,
		            .b = b,
		            .err = err };
	enum result r = op_index_change_may(c.s, q->m[API_TABLE_NAME].s, old, err);

	c.on_demand = given(q, API_BILLING_MODE) ? api_is(q, API_BILLING_MODE, "PAY_PER_REQUEST") : c.now.on_demand;
	if (r == RESULT_OK)
		r = check_definitions(&c);
	op_table_settings_begin(b, old);
	if (r == RESULT_OK && (given(q, API_BILLING_MODE) || given(q, API_PROVISIONED_THROUGHPUT)))
		r = c.on_demand ? to_on_demand(&c) : to_provisioned(&c);
	if (r == RESULT_OK)
		r = op_index_change(c.s, old, c.on_demand, now_ms, b, err);
	if (r == RESULT_OK && given(q, API_ON_DEMAND_THROUGHPUT))
		r = change_limits(&c);
	if (r == RESULT_OK && given(q, API_WARM_THROUGHPUT))
		r = change_warm(&c);
	if (r == RESULT_OK && given(q, API_STREAM))
		r = change_stream(&c);
	if (r == RESULT_OK && given(q, API_SSE))
		r = change_encryption(&c);
	if (r == RESULT_OK && given(q, API_TABLE_CLASS))
		change_class(&c);
	if (r == RESULT_OK && given(q, API_DISASSOCIATION_PROTECTION))
		r = change_disassociation(&c);
	if (r == RESULT_OK && given(q, API_DELETION_PROTECTION))
		attr_put_bool(b, "DeletionProtectionEnabled", q->m[API_DELETION_PROTECTION].i != 0);
	return r == RESULT_OK && item_build_close(b) ? RESULT_OK : r;
}
