#include "iam/iam_context.h"

static const struct iam_values absent;

static struct iam_values unless_empty(const struct bytes *v)
{
	return (struct iam_values){ .v = v, .n = v->n > 0 };
}

static struct iam_values principal_tag(struct iam_context *c, struct bytes key)
{
	const struct iam_caller *caller = c->q->caller;

	c->steps += caller->tags_n * IAM_CONTEXT_CALL_STEPS;
	for (size_t i = 0; i < caller->tags_n; i++)
		if (iam_key_same_tag(caller->tag[i].key, key))
			return (struct iam_values){ .v = &caller->tag[i].value, .n = 1 };
	return absent;
}

static struct iam_values of_request(struct iam_context *c, const struct iam_context_key *key)
{
	struct iam_values values = c->q->values != NULL ? c->q->values(c->q->arg, key->id, key->tag) : absent;

	c->steps += IAM_CONTEXT_CALL_STEPS;
	c->undetermined |= values.undetermined;
	return values.undetermined ? absent : values;
}

static struct iam_values false_by_default(struct iam_context *c, const struct iam_context_key *key)
{
	static const struct bytes no = { (const uint8_t *)"false", 5 };
	struct iam_values values = of_request(c, key);

	return values.n > 0 ? values : unless_empty(&no);
}

struct iam_values iam_context_values(struct iam_context *c, const struct iam_context_key *key)
{
	static const struct bytes user = { (const uint8_t *)"User", 4 }, role = { (const uint8_t *)"AssumedRole", 11 };
	const struct iam_caller *caller = c->q->caller;
	bool session = caller->type == IAM_CALLER_SESSION;

	switch (key->id) {
	case IAM_KEY_UNKNOWN:
		return absent;
	case IAM_KEY_USERNAME:
		return session ? absent : unless_empty(&caller->name);
	case IAM_KEY_USERID:
		return unless_empty(&caller->id);
	case IAM_KEY_PRINCIPAL_ARN:
		return unless_empty(session ? &caller->role_arn : &caller->arn);
	case IAM_KEY_PRINCIPAL_ACCOUNT:
		return unless_empty(&caller->account);
	case IAM_KEY_PRINCIPAL_TYPE:
		return unless_empty(session ? &role : &user);
	case IAM_KEY_PRINCIPAL_TAG:
		return principal_tag(c, key->tag);
	case IAM_KEY_TOKEN_ISSUE_TIME:
		c->undetermined |= session && caller->issued.n == 0;
		return unless_empty(&caller->issued);
	case IAM_KEY_MFA_PRESENT:
		return session ? false_by_default(c, key) : of_request(c, key);
	default:
		return IAM_KEY_BIT(key->id) & IAM_KEYS_FALSE ? false_by_default(c, key) : of_request(c, key);
	}
}
