#include "data/scalable.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/hash.h"
#include "base/text.h"
#include "data/attr.h"
#include "data/namespace.h"

/* --- keys --------------------------------------------------------------------------------------------------------- */

const char *scalable_dimension(bool of_index, bool write)
{
	static const char *const names[2][2] = {
		{ "dynamodb:table:ReadCapacityUnits", "dynamodb:table:WriteCapacityUnits" },
		{ "dynamodb:index:ReadCapacityUnits", "dynamodb:index:WriteCapacityUnits" },
	};

	return names[of_index][write];
}

void scalable_resource(struct buf *out, const struct scalable_key *k)
{
	buf_str(out, "table/");
	buf_bytes(out, namespace_strip(k->table));
	buf_str(out, k->index.n > 0 ? "/index/" : "");
	buf_bytes(out, k->index);
}

bool scalable_key_read(struct scalable_key *k, struct bytes item)
{
	struct bytes resource, rest, dimension;
	struct buf again = { 0 };
	bool ok;

	*k = (struct scalable_key){ .write = false };
	if (!attr_s(item, "ResourceId", &resource) || !attr_s(item, "ScalableDimension", &dimension) || resource.n == 0)
		return false;
	rest = resource;
	text_take_until(&rest, '/');
	k->table = text_take_until(&rest, '/');
	text_take_until(&rest, '/');
	k->index = rest;
	k->write = bytes_is(dimension, scalable_dimension(k->index.n > 0, true));
	scalable_resource(&again, k);
	ok = bytes_eq(buf_view(&again), resource) && table_name_ok(k->table) &&
	     (k->index.n == 0 || table_name_ok(k->index)) &&
	     bytes_is(dimension, scalable_dimension(k->index.n > 0, k->write));
	buf_fini(&again);
	return ok;
}

void scalable_key_put(struct item_build *b, const struct scalable_key *k)
{
	struct buf resource = { 0 };

	scalable_resource(&resource, k);
	attr_put_s(b, "ResourceId", buf_view(&resource));
	attr_put_str(b, "ScalableDimension", scalable_dimension(k->index.n > 0, k->write));
	buf_fini(&resource);
}

void scalable_id(char out[SCALABLE_ID_BYTES], const struct scalable_key *k)
{
	uint8_t hash[HASH_SHA256_BYTES];
	struct buf text = { 0 };

	scalable_resource(&text, k);
	buf_fmt(&text, " %s", scalable_dimension(k->index.n > 0, k->write));
	hash_sha256(buf_view(&text), hash);
	buf_clear(&text);
	buf_hex(&text, (struct bytes){ hash, SCALABLE_ID_BYTES / 2 });
	snprintf(out, SCALABLE_ID_BYTES, "%.*s", BYTES_ARG(text));
	buf_fini(&text);
}

const char *scalable_metric(const struct scalable_key *k)
{
	return k->write ? "DynamoDBWriteCapacityUtilization" : "DynamoDBReadCapacityUtilization";
}

void scalable_policy_name(struct buf *out, const struct scalable_key *k)
{
	size_t end = out->n + SCALABLE_POLICY_NAME_MAX;

	buf_fmt(out, "%s:", scalable_metric(k));
	scalable_resource(out, k);
	if (out->n > end)
		out->n = end;
}

void scalable_put_policy_name(struct item_build *b, const struct scalable_key *k)
{
	struct buf name = { 0 };

	scalable_policy_name(&name, k);
	attr_put_s(b, "PolicyName", buf_view(&name));
	buf_fini(&name);
}

/* --- settings ----------------------------------------------------------------------------------------------------- */

static double percent_of(struct bytes policy)
{
	char text[NUM_PRINT_MAX];
	struct value v;
	struct num n;

	if (!item_get(policy, BYTES_LIT("TargetValue"), &v) || !item_value_num(v, &n))
		return 0;
	num_print(text, &n);
	return strtod(text, NULL);
}

/* These two return what is wrong, or NULL. */
static const char *read_bounds(struct scalable_settings *s, struct bytes item)
{
	struct bytes role;

	if (!attr_u64(item, "MinCapacity", SCALABLE_UNITS_MAX, &s->min) ||
	    !attr_u64(item, "MaxCapacity", SCALABLE_UNITS_MAX, &s->max) || s->min == 0 || s->max == 0)
		return "A scalable target needs a minimum and a maximum capacity, each from 1 to 2147483647";
	if (s->max < s->min)
		return "Maximum capacity cannot be less than minimum capacity";
	return attr_s(item, "RoleARN", &role) && role.n <= SCALABLE_ROLE_MAX ? NULL : "RoleARN is too long";
}

static const char *read_policy(struct scalable_settings *s, struct bytes item)
{
	struct value policy;

	if (!item_get(item, BYTES_LIT("Policy"), &policy) && !attr_has(item, "PolicyName"))
		return NULL;
	if (policy.tag != ITEM_M || !attr_s(item, "PolicyName", &s->policy) || s->policy.n == 0 ||
	    s->policy.n > SCALABLE_POLICY_NAME_MAX || !text_is_printable(s->policy))
		return "A policy needs a printable name of 1 to 256 bytes";
	s->percent = percent_of(policy.body);
	if (s->percent < SCALABLE_PERCENT_MIN || s->percent > SCALABLE_PERCENT_MAX)
		return "The target value of a policy for DynamoDB must be from 20 to 90 per cent";
	s->never_in = attr_is(policy.body, "DisableScaleIn", ITEM_TRUE);
	if (!attr_u64(policy.body, "ScaleInCooldown", INT32_MAX, &s->in_cooldown_s) ||
	    !attr_u64(policy.body, "ScaleOutCooldown", INT32_MAX, &s->out_cooldown_s))
		return "A cooldown must be from 0 to 2147483647 seconds";
	return NULL;
}

bool scalable_settings_read(struct scalable_settings *s, struct bytes item, struct buf *why)
{
	const char *wrong;

	*s = (struct scalable_settings){ 0 };
	wrong = read_bounds(s, item);
	if (wrong == NULL)
		wrong = read_policy(s, item);
	if (wrong != NULL && why != NULL)
		buf_str(why, wrong);
	return wrong == NULL;
}
