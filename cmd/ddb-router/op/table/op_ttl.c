/*
 * The table's definition names the attribute (common/data/table.h), and autoadmin passes it to the nodes.
 * Source: the API reference.  The error messages are as DynamoDB's users quote them.
 */
#include "api/api_admin.h"
#include "api/api_answer.h"
#include "api/api_validate.h"
#include "base/clock.h"
#include "data/attr.h"
#include "data/table.h"
#include "op/table/op_table.h"
#include "op/table/op_table_settings.h"
#include "op/table/op_ttl.h"

const uint16_t op_ttl_describe_members[] = { API_TABLE_NAME, API_NO_MEMBER };
const uint16_t op_ttl_update_members[] = { API_TABLE_NAME, API_TIME_TO_LIVE | API_REQUIRED, API_NO_MEMBER };

struct setting {
	struct bytes name;
	bool enabled;
	uint64_t changed_ms; /* since 1970; 0: never */
};

/* The setting in a definition; by default nothing expires. */
static struct setting ttl_of(struct bytes definition)
{
	struct setting s = { .changed_ms = 0 };
	struct value ttl, v;
	struct num n;

	if (!item_get(definition, BYTES_LIT("TimeToLive"), &ttl) || ttl.tag != ITEM_M)
		return s;
	if (item_get(ttl.body, BYTES_LIT("AttributeName"), &v) && v.tag == ITEM_S)
		s.name = v.body;
	s.enabled = item_get(ttl.body, BYTES_LIT("Enabled"), &v) && v.tag == ITEM_TRUE;
	if (!item_get(ttl.body, BYTES_LIT("Changed"), &v) || !item_value_num(v, &n) || !num_to_u64(&n, &s.changed_ms))
		s.changed_ms = 0;
	return s;
}

/* --- describe ----------------------------------------------------------------------------------------------------- */

static void answer_ttl(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct setting s;
	struct json_write *w;

	if (!op_table_definition_ok(q, result, m))
		return;
	s = ttl_of(m->body);
	w = api_begin(q);
	json_put_object(w, "TimeToLiveDescription");
	json_put_str(w, "TimeToLiveStatus", s.enabled ? "ENABLED" : "DISABLED");
	if (s.enabled)
		json_put_string(w, "AttributeName", s.name);
	json_write_object_end(w);
	api_end(q);
}

void op_ttl_describe(struct api_req *q)
{
	api_admin_describe(q, q->m[API_TABLE_NAME].s, answer_ttl, answer_ttl);
}

/* --- update ------------------------------------------------------------------------------------------------------- */

void op_ttl_validate(struct api_req *q)
{
	static const char where[] = "timeToLiveSpecification.attributeName";
	const struct op_table_spec *s = op_table_spec_of(q);

	if (!q->m[API_TIME_TO_LIVE].given)
		return;
	if (s->ttl_attribute.p == NULL)
		api_constraint(q, where, BYTES_NONE, "Member must not be null");
	else if (s->ttl_attribute.n == 0)
		api_constraint(q, where, BYTES_LIT(""), "Member must have length greater than or equal to 1");
	else if (s->ttl_attribute.n > TABLE_TTL_MAX)
		api_constraint(q, where, s->ttl_attribute, "Member must have length less than or equal to 255");
	if (!s->ttl_given)
		api_constraint(q, "timeToLiveSpecification.enabled", BYTES_NONE, "Member must not be null");
}

static enum result check_change(struct api_req *q, const struct op_table_spec *s, const struct setting *old,
                                uint64_t now_ms)
{
	if (old->enabled && !bytes_eq(old->name, s->ttl_attribute)) {
		buf_str(&q->failed, "TimeToLive is active on a different AttributeName: current AttributeName is ");
		buf_bytes(&q->failed, old->name);
	} else if (old->enabled == s->ttl) {
		buf_fmt(&q->failed, "TimeToLive is already %s", s->ttl ? "enabled" : "disabled");
	} else if (old->changed_ms > 0 && now_ms >= old->changed_ms && now_ms - old->changed_ms < q->r->ttl_change_ms) {
		buf_str(&q->failed, "Time to live has been modified multiple times within a fixed interval");
	} else {
		return RESULT_OK;
	}
	return RESULT_INVALID;
}

static enum result change_ttl(struct api_req *q, struct bytes definition)
{
	const struct op_table_spec *s = op_table_spec_of(q);
	uint64_t now_ms = clock_wall_us() / 1000;
	struct setting old = ttl_of(definition);
	struct item_build *b = &q->item;

	if (check_change(q, s, &old, now_ms) != RESULT_OK)
		return RESULT_INVALID;
	op_table_settings_begin(b, definition);
	attr_put_open(b, "TimeToLive", ITEM_M);
	attr_put_s(b, "AttributeName", s->ttl_attribute);
	attr_put_bool(b, "Enabled", s->ttl);
	attr_put_u64(b, "Changed", now_ms);
	item_build_close(b);
	item_build_close(b);
	return RESULT_OK;
}

static void on_ttl_changed(struct api_req *q, struct bytes definition)
{
	const struct op_table_spec *s = op_table_spec_of(q);
	struct json_write *w = api_begin(q);

	op_replica_access_audit(q, definition, true);
	json_put_object(w, "TimeToLiveSpecification");
	json_put_string(w, "AttributeName", s->ttl_attribute);
	json_put_bool(w, "Enabled", s->ttl);
	json_write_object_end(w);
	api_end(q);
}

static void edit_table(struct api_req *q)
{
	op_table_edit(q, q->m[API_TABLE_NAME].s, change_ttl, on_ttl_changed);
}

void op_ttl_update(struct api_req *q)
{
	op_replica_access_check(q, edit_table);
}
