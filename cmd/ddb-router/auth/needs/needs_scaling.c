/* Source: AWS Service Authorization Reference, on Application Auto Scaling. */
#include "auth/gate_values.h"
#include "auth/needs/needs.h"
#include "data/attr.h"
#include "op/scaling/op_scaling.h"

static void tag_values(struct gate_values *v, enum iam_key key, void *arg)
{
	struct bytes request = item_build_view(&((struct api_req *)arg)->item), name, keys;
	struct value value;

	if (key != IAM_KEY_REQUEST_TAG && key != IAM_KEY_TAG_KEYS)
		return;
	for (struct item_iter it = item_iter(attr_body(request, "Tags", ITEM_M)); item_next_pair(&it, &name, &value);) {
		gate_values_add(v, name);
		if (key == IAM_KEY_REQUEST_TAG)
			gate_values_add(v, value.body);
	}
	if (key == IAM_KEY_TAG_KEYS && attr_list(request, "TagKeys", &keys))
		for (struct item_iter it = item_iter(keys); item_next_value(&it, &value);)
			gate_values_add(v, value.body);
}

/* A target changes the table's capacity, so it must not be a way around the right to do that. */
void needs_scalable(struct api_req *q)
{
	struct gate_need n = { .action = api_action(q), .values = tag_values, .arg = q };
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
	gate_judge(q);
}

/* Nor must this be a way around a Deny of UpdateTable, here or in a region whose reads it sets. */
void needs_replica_scaling(struct api_req *q)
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
