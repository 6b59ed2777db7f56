#include "auth/sts/sts_trust.h"

#include <stdio.h>

#include "base/timestamp.h"

/* The values of the condition keys. */
struct context {
	const struct sts_trust_case *c;
	struct bytes one[IAM_KEYS]; /* of the keys with one value; empty: absent */
	struct bytes tag_keys[SESSION_TOKEN_TAGS_MAX];
	struct buf time;
	char epoch[24];
	size_t steps; /* of the decisions so far */
};

static void context_init(struct context *x, const struct sts_trust_case *c)
{
	*x = (struct context){ .c = c };
	timestamp_print(&x->time, c->wall_us);
	snprintf(x->epoch, sizeof x->epoch, "%llu", (unsigned long long)(c->wall_us / 1000000));
	x->one[IAM_KEY_SOURCE_IP] = bytes_str(c->source.ip);
	x->one[IAM_KEY_SECURE_TRANSPORT] = bytes_str(c->source.tls ? "true" : "false");
	x->one[IAM_KEY_CURRENT_TIME] = buf_view(&x->time);
	x->one[IAM_KEY_EPOCH_TIME] = bytes_str(x->epoch);
	x->one[IAM_KEY_REQUESTED_REGION] = c->region;
	x->one[IAM_KEY_USER_AGENT] = c->user_agent;
	x->one[IAM_KEY_REFERER] = c->referer;
	x->one[IAM_KEY_RESOURCE_ACCOUNT] = c->caller->iam.account;
	x->one[IAM_KEY_EXTERNAL_ID] = c->request->external_id;
	x->one[IAM_KEY_ROLE_SESSION_NAME] = c->request->session.name;
	for (size_t i = 0; i < c->request->session.tags_n; i++)
		x->tag_keys[i] = c->request->session.tag[i].key;
}

static struct iam_values value_of_tag(const struct iam_tag *v, size_t n, struct bytes key)
{
	for (size_t i = 0; i < n; i++)
		if (iam_key_same_tag(v[i].key, key))
			return (struct iam_values){ .v = &v[i].value, .n = 1 };
	return (struct iam_values){ .n = 0 };
}

static struct iam_values values_of(void *arg, enum iam_key key, struct bytes tag)
{
	const struct context *x = arg;
	const struct session_token *session = &x->c->request->session;

	switch (key) {
	case IAM_KEY_RESOURCE_TAG:
		return value_of_tag(x->c->role->tags, x->c->role->ntags, tag);
	case IAM_KEY_REQUEST_TAG:
		return value_of_tag(session->tag, session->tags_n, tag);
	case IAM_KEY_SOURCE_IP:
		return (struct iam_values){ .v = &x->one[key],
			                    .n = x->one[key].n > 0,
			                    .undetermined = x->one[key].n == 0 };
	case IAM_KEY_TAG_KEYS:
		return (struct iam_values){ .v = x->tag_keys, .n = session->tags_n };
	default:
		return (struct iam_values){ .v = &x->one[key], .n = x->one[key].n > 0 };
	}
}

static struct sts_trust_verdict decide(struct context *x, enum iam_action action)
{
	const struct sts_trust_case *c = x->c;
	const struct iam_request q = { .caller = &c->caller->iam,
		                       .action = action,
		                       .resource = c->role->arn,
		                       .values = values_of,
		                       .arg = x,
		                       .steps = x->steps };
	struct iam_policies policies = c->caller->policies;
	struct iam_verdict verdict;

	policies.resource = c->role->trust;
	verdict = iam_decide(&policies, &q);
	x->steps = verdict.steps;
	return (struct sts_trust_verdict){ action, verdict.outcome };
}

struct sts_trust_verdict sts_trust_decide(const struct sts_trust_case *c)
{
	struct sts_trust_verdict v = { IAM_ASSUME_ROLE, IAM_NO_TRUST_ALLOW };
	struct context x;

	if (c->role == NULL)
		return v;
	context_init(&x, c);
	v = decide(&x, IAM_ASSUME_ROLE);
	if (v.outcome == IAM_ALLOWED && c->request->session.tags_n > 0)
		v = decide(&x, IAM_TAG_SESSION);
	buf_fini(&x.time);
	return v;
}
