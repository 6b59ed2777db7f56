#include "iam/iam_domain.h"

#include <stdio.h>

#include "base/mem.h"
#include "iam/iam_shape.h"

#define DIGITS IAM_SHAPE_DIGITS

static bool is_partiql(enum iam_action a)
{
	return a >= IAM_PARTIQL_DELETE && a <= IAM_PARTIQL_UPDATE;
}

static bool is_single_write(enum iam_action a)
{
	return a == IAM_PUT_ITEM || a == IAM_UPDATE_ITEM || a == IAM_DELETE_ITEM || a == IAM_CONDITION_CHECK_ITEM;
}

static bool may_be_present(const struct iam_domain_scope *s, enum iam_key key)
{
	enum iam_action a = s->action;
	enum iam_target target = iam_action_target(a);
	bool of_items = target <= IAM_ON_VECTORS;
	bool sets_tags = target == IAM_ON_ROLE || a == IAM_CREATE_TABLE || a == IAM_TAG_RESOURCE ||
	                 a == IAM_PUT_RESOURCE_POLICY || a == IAM_REGISTER_SCALABLE_TARGET ||
	                 a == IAM_TAG_SCALABLE_TARGET;

	switch (key) {
	case IAM_KEY_UNKNOWN:
		return false;
	case IAM_KEY_USERNAME:
		return s->caller == IAM_CALLER_USER;
	case IAM_KEY_TOKEN_ISSUE_TIME:
	case IAM_KEY_MFA_PRESENT:
		return s->caller == IAM_CALLER_SESSION;
	case IAM_KEY_SELECT:
		return of_items && (target != IAM_ON_ITEMS || a == IAM_GET_ITEM || a == IAM_BATCH_GET_ITEM);
	case IAM_KEY_RETURN_VALUES:
		return is_single_write(a) || is_partiql(a) || a == IAM_BULK_PUT_ITEMS;
	case IAM_KEY_ENCLOSING_OPERATION:
		return is_single_write(a) || is_partiql(a) || a == IAM_GET_ITEM;
	case IAM_KEY_RETURN_CONSUMED_CAPACITY:
	case IAM_KEY_ATTRIBUTES:
		return of_items;
	case IAM_KEY_FULL_TABLE_SCAN:
		return a == IAM_PARTIQL_SELECT;
	case IAM_KEY_LEADING_KEYS:
		return of_items && a != IAM_SCAN;
	case IAM_KEY_SECOND_PARTITION_KEY_VALUES:
	case IAM_KEY_THIRD_PARTITION_KEY_VALUES:
	case IAM_KEY_FOURTH_PARTITION_KEY_VALUES:
		return a == IAM_QUERY || a == IAM_PARTIQL_SELECT;
	case IAM_KEY_RESOURCE_TAG:
		return !iam_action_stands_alone(a) || target == IAM_ON_SCALABLE;
	case IAM_KEY_REQUEST_TAG:
		return sets_tags;
	case IAM_KEY_TAG_KEYS:
		return sets_tags || a == IAM_UNTAG_RESOURCE || a == IAM_UNTAG_SCALABLE_TARGET;
	case IAM_KEY_BUCKET_PREFIX:
		return a == IAM_LIST_BUCKET;
	case IAM_KEY_SERVICE_NAMESPACE:
	case IAM_KEY_SCALABLE_DIMENSION:
		return a == IAM_REGISTER_SCALABLE_TARGET || a == IAM_DEREGISTER_SCALABLE_TARGET ||
		       a == IAM_PUT_SCALING_POLICY || a == IAM_DELETE_SCALING_POLICY;
	case IAM_KEY_EXTERNAL_ID:
	case IAM_KEY_ROLE_SESSION_NAME:
		return target == IAM_ON_ROLE;
	default:
		return true;
	}
}

/* May a request lack a key that others of its action have?  Restores and new replicas name no items. */
static bool is_optional(enum iam_key key)
{
	return key == IAM_KEY_PRINCIPAL_TAG || key == IAM_KEY_USER_AGENT || key == IAM_KEY_REFERER ||
	       key == IAM_KEY_EXTERNAL_ID || (IAM_KEY_BIT(key) & IAM_KEYS_MULTIVALUED) ||
	       (key >= IAM_KEY_SELECT && key <= IAM_KEY_REQUEST_TAG && key != IAM_KEY_FULL_TABLE_SCAN);
}

static void set_list(struct iam_domain *d, const char *const *shape, size_t n)
{
	d->shape = shape;
	d->shapes_n = n;
}

static void describe_caller(struct iam_domain *d, const struct iam_domain_scope *s, enum iam_key key)
{
	bool session = s->caller == IAM_CALLER_SESSION;

	if (key == IAM_KEY_USERNAME) {
		d->only = s->name;
	} else if (key == IAM_KEY_USERID) {
		d->only = session ? IAM_SHAPE_NAME ":" IAM_SHAPE_CALLER : IAM_SHAPE_NAME;
	} else if (key == IAM_KEY_PRINCIPAL_TYPE) {
		d->only = session ? "AssumedRole" : "User";
	} else if (key == IAM_KEY_PRINCIPAL_ARN) {
		snprintf(d->text, sizeof d->text, "arn:aws:iam::%s:%s/%s", s->account, session ? "role" : "user",
		         s->name);
		d->only = d->text;
		d->type = IAM_DOMAIN_ARN;
	} else if (key == IAM_KEY_PRINCIPAL_ACCOUNT || key == IAM_KEY_RESOURCE_ACCOUNT) {
		d->only = s->account;
	} else if (key == IAM_KEY_ROLE_SESSION_NAME) {
		d->only = IAM_SHAPE_CALLER;
	} else if (IAM_KEY_BIT(key) & IAM_KEYS_FALSE) {
		d->only = "false";
	}
}

static void describe_request(struct iam_domain *d, const struct iam_domain_scope *s, enum iam_key key)
{
	/* The first two of these lists are for all actions that have the key. */
	static const char *const selects[] = { "ALL_ATTRIBUTES", "SPECIFIC_ATTRIBUTES", "ALL_PROJECTED_ATTRIBUTES",
		                               "COUNT" };
	static const char *const returns[] = { "NONE", "ALL_OLD", "ALL_NEW", "UPDATED_OLD", "UPDATED_NEW" };
	static const char *const capacities[] = { "NONE", "TOTAL", "INDEXES" };
	static const char *const truths[] = { "false", "true" };
	enum iam_action a = s->action;

	if (key == IAM_KEY_SELECT) {
		set_list(d, selects, iam_action_target(a) != IAM_ON_ITEMS ? ARRAY_LEN(selects) : 2);
	} else if (key == IAM_KEY_RETURN_VALUES) {
		set_list(d, returns, a == IAM_UPDATE_ITEM || a == IAM_PARTIQL_UPDATE ? ARRAY_LEN(returns) : 2);
	} else if (key == IAM_KEY_RETURN_CONSUMED_CAPACITY) {
		set_list(d, capacities, ARRAY_LEN(capacities));
	} else if (key == IAM_KEY_FULL_TABLE_SCAN || key == IAM_KEY_SECURE_TRANSPORT) {
		set_list(d, truths, ARRAY_LEN(truths));
	} else if (key == IAM_KEY_REQUESTED_REGION) {
		set_list(d, s->region, s->regions_n);
	} else if (key == IAM_KEY_ENCLOSING_OPERATION) {
		d->only = is_partiql(a)       ? "ExecuteTransaction"
		          : a == IAM_GET_ITEM ? "TransactGetItems"
		                              : "TransactWriteItems";
	} else if (key == IAM_KEY_SERVICE_NAMESPACE) {
		d->only = "dynamodb";
	} else if (key == IAM_KEY_SOURCE_IP) {
		d->only = IAM_SHAPE_ADDRESS;
		d->type = IAM_DOMAIN_ADDRESS;
	} else if (key == IAM_KEY_CURRENT_TIME || key == IAM_KEY_EPOCH_TIME || key == IAM_KEY_TOKEN_ISSUE_TIME) {
		d->only = key == IAM_KEY_EPOCH_TIME ? DIGITS : DIGITS "-" DIGITS "-" DIGITS "T" IAM_SHAPE_ANY "Z";
		d->type = key == IAM_KEY_EPOCH_TIME ? IAM_DOMAIN_EPOCH : IAM_DOMAIN_DATE;
		d->earliest_us = key != IAM_KEY_TOKEN_ISSUE_TIME ? s->now_us : 0;
	}
}

void iam_domain_init(struct iam_domain *d, const struct iam_domain_scope *scope, enum iam_key key)
{
	*d = (struct iam_domain){ .may_be_absent = true, .only = IAM_SHAPE_RUN };
	if (!may_be_present(scope, key))
		return;
	d->may_be_absent = is_optional(key);
	set_list(d, &d->only, 1);
	describe_caller(d, scope, key);
	describe_request(d, scope, key);
}
