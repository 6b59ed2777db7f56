/* Source: AWS Service Authorization Reference, on Application Auto Scaling. */
#include <stdlib.h>

#include "api/api_admin.h"
#include "auth/gate_values.h"
#include "auth/actions/actions.h"
#include "base/mem.h"
#include "data/attr.h"
#include "op/scaling/op_scaling.h"

static void add_tags(struct gate_values *v, struct bytes owner, bool with_values)
{
	struct bytes name;
	struct value value;

	for (struct item_iter it = item_iter(attr_body(owner, "Tags", ITEM_M)); item_next_pair(&it, &name, &value);) {
		gate_values_add(v, name);
		if (with_values)
			gate_values_add(v, value.body);
	}
}

/* q->own is the target's record, if there is one. */
static void scalable_values(struct gate_values *v, enum iam_key key, void *arg)
{
	struct api_req *q = arg;
	const struct bytes *record = q->own;
	struct bytes request = item_build_view(&q->item);
	bool names_key = v->need->action != IAM_TAG_SCALABLE_TARGET && attr_has(request, "ScalableDimension");
	struct value value;

	if (key == IAM_KEY_RESOURCE_TAG && record != NULL) {
		add_tags(v, *record, true);
	} else if (key == IAM_KEY_REQUEST_TAG) {
		add_tags(v, request, true);
	} else if (key == IAM_KEY_TAG_KEYS) {
		add_tags(v, request, false);
		for (struct item_iter it = attr_iter(request, "TagKeys"); item_next_value(&it, &value);)
			gate_values_add(v, value.body);
	} else if (key == IAM_KEY_SERVICE_NAMESPACE && names_key) {
		gate_values_add(v, attr_string(request, "ServiceNamespace"));
	} else if (key == IAM_KEY_SCALABLE_DIMENSION && names_key) {
		gate_values_add(v, attr_string(request, "ScalableDimension"));
	}
}

static void free_record(void *own)
{
	free((void *)((struct bytes *)own)->p);
	free(own);
}

static void on_target(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct bytes rest = m->body, record;
	bool exists = result == RESULT_OK && msg_list_next(&rest, &record);

	if (result != RESULT_OK || (exists && !item_check(record))) {
		op_scaling_fail(q, result == RESULT_OK ? RESULT_INTERNAL : result, m->text);
		return;
	}
	if (exists) {
		record = bytes_copy(record);
		q->own = mem_copy(&record, sizeof record);
		q->own_free = free_record;
	}
	gate_judge(q);
}

/* A target changes the table's capacity, so it must not be a way around the right to do that. */
void actions_scalable(struct api_req *q)
{
	struct gate_need n = { .action = api_action(q), .values = scalable_values, .arg = q };
	struct op_scaling_target target;

	if (!op_scaling_target(q, &target))
		return;
	n.scalable = bytes_str(target.id);
	gate_need(q, &n);
	if (n.action == IAM_REGISTER_SCALABLE_TARGET) {
		n.action = IAM_TAG_SCALABLE_TARGET;
		if (item_iter(attr_body(item_build_view(&q->item), "Tags", ITEM_M)).left > 0)
			gate_need(q, &n);
		gate_need(q, &(struct gate_need){ .action = IAM_UPDATE_TABLE, .table = target.key.table });
	}
	op_scaling_find(q, &target, on_target);
}

/* Nor must this be a way around a Deny of UpdateTable, here or in a region whose reads it sets. */
void actions_replica_scaling(struct api_req *q)
{
	struct gate_need n = { .action = api_action(q), .table = q->m[API_TABLE_NAME].s };
	struct bytes replicas;
	struct value v;

	gate_need(q, &n);
	n.action = IAM_UPDATE_TABLE;
	n.only_deny = true;
	gate_need(q, &n);
	attr_list(item_build_view(&q->item), "ReplicaUpdates", &replicas);
	for (struct item_iter it = item_iter(replicas); item_next_value(&it, &v);)
		if (attr_s(v.body, "RegionName", &n.region))
			gate_need(q, &n);
	gate_judge(q);
}
