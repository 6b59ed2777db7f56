#include "iam/iam.h"

#include "iam/iam_impl.h"
#include "iam/iam_shape.h"

struct decision {
	struct iam_context context;
	size_t last_field; /* where the last field of the resource begins; 0 if it is no ARN */
	struct bytes last; /* that field */
	bool many;         /* the resource stands for all objects with a prefix */
};

/* What the policies of one kind say. */
struct finding {
	const struct iam_policy *policy;
	const struct iam_statement *statement; /* the first Deny, or else the first of the closest Allows, or NULL */
	enum iam_naming allows;
};

static bool passes(const struct iam_probe *probe, struct bytes last)
{
	return probe->end == 0 ||
	       (probe->end <= last.n && load_u64(last.p + probe->end - sizeof probe->bytes) == probe->bytes);
}

/* The last field begins with r->prefix. */
static bool matches_rest(const struct iam_resource *r, struct decision *d, struct bytes arn)
{
	if (r->head.n > 0)
		return (r->open || d->last.n == r->prefix.n) && bytes_starts(arn, r->head);
	return iam_pattern_matches(&r->pattern, &d->context, arn, arn.n - d->last.n);
}

/* all: must it match every object with the prefix, or only one? */
static bool matches_many(const struct iam_resource *r, struct decision *d, bool all)
{
	struct bytes stem = { d->context.q->resource.p, d->context.q->resource.n - 1 };

	if (!all)
		return iam_shape_fits(&r->pattern, &d->context, stem, true);
	return r->pattern.end[-1].kind == IAM_PART_RUN &&
	       iam_pattern_matches(&r->pattern, &d->context, stem, d->last_field);
}

static bool covers_resource(const struct iam_statement *st, struct decision *d)
{
	const struct iam_request *q = d->context.q;
	bool doubt = false;

	if (st->any_resource)
		return !st->not_resource;
	for (const struct iam_resource *r = st->resource; r < st->resources_end; r++) {
		bool matches;

		if ((!passes(&r->probe, d->last) || !bytes_starts(d->last, r->prefix) || d->last_field == 0) &&
		    !d->many)
			continue;
		d->context.undetermined = false;
		if (d->many)
			matches = matches_many(r, d, st->deny == st->not_resource);
		else
			matches = matches_rest(r, d, q->resource) || (q->alias.n > 0 && matches_rest(r, d, q->alias));
		if (d->context.undetermined)
			doubt = true;
		else if (matches)
			return !st->not_resource;
	}
	return doubt ? st->deny : st->not_resource;
}

/* Adds what p says to f.  Returns true at a Deny. */
static bool denies(const struct iam_policy *p, struct decision *d, struct finding *f)
{
	const struct iam_request *q = d->context.q;
	const struct iam_statement *end = f->allows == IAM_NAMES_CALLER ? p->denies_end : p->end;
	uint64_t bit = (uint64_t)1 << q->action % 64;
	size_t word = q->action / 64;
	struct bytes last = d->last;

	for (const struct iam_statement *st = p->statement; st < end; st++) {
		enum iam_naming naming = IAM_NAMES_CALLER;

		if ((!passes(&st->probe, last) && !d->many) || !(st->actions[word] & bit) || !covers_resource(st, d))
			continue;
		if (p->kind == IAM_POLICY_RESOURCE || p->kind == IAM_POLICY_TRUST)
			naming = iam_principal_naming(&st->principals, q->caller);
		if (naming <= (st->deny ? IAM_NAMES_OTHERS : f->allows) ||
		    !iam_condition_holds(st->conditions, &d->context, st->deny))
			continue;
		*f = (struct finding){ p, st, naming };
		if (st->deny)
			return true;
		if (naming == IAM_NAMES_CALLER)
			end = p->denies_end;
	}
	return false;
}

static struct iam_verdict by(enum iam_outcome outcome, const struct finding *f)
{
	return (struct iam_verdict){ outcome, f->policy, (unsigned)(f->statement - f->policy->statement) + 1,
		                     f->statement->sid, 0 };
}

static struct iam_verdict decide(const struct iam_policies *p, struct decision *d)
{
	struct finding identity = { 0 }, resource = { 0 }, session = { 0 };

	for (size_t i = 0; i < p->identity_n; i++)
		if (denies(p->identity[i], d, &identity))
			return by(IAM_IDENTITY_DENY, &identity);
	if (p->resource != NULL && denies(p->resource, d, &resource))
		return by(IAM_RESOURCE_DENY, &resource);
	if (p->session != NULL && denies(p->session, d, &session))
		return by(IAM_SESSION_DENY, &session);

	if (resource.allows == IAM_NAMES_CALLER)
		return by(IAM_ALLOWED, &resource);
	if (p->resource != NULL && p->resource->kind == IAM_POLICY_TRUST && resource.statement == NULL)
		return (struct iam_verdict){ .outcome = IAM_NO_TRUST_ALLOW };
	if (identity.statement == NULL && resource.allows < IAM_NAMES_GROUP)
		return (struct iam_verdict){ .outcome = IAM_NO_IDENTITY_ALLOW };
	if (p->session != NULL && session.statement == NULL)
		return (struct iam_verdict){ .outcome = IAM_NO_SESSION_ALLOW };
	return by(IAM_ALLOWED, identity.statement != NULL ? &identity : &resource);
}

struct iam_verdict iam_decide(const struct iam_policies *policies, const struct iam_request *q)
{
	struct decision d = { .context = { .q = q, .steps = q->steps } };
	struct iam_verdict verdict;

	if (q->caller->type == IAM_CALLER_ROOT)
		return (struct iam_verdict){ .outcome = IAM_ALLOWED };
	d.last_field = q->last_field > 0 ? q->last_field : iam_pattern_last_field(q->resource);
	if (d.last_field > 0)
		d.last = (struct bytes){ q->resource.p + d.last_field, q->resource.n - d.last_field };
	d.many = (q->action == IAM_GET_OBJECT || q->action == IAM_PUT_OBJECT) && d.last.n > 0 &&
	         d.last.p[d.last.n - 1] == '*';
	verdict = decide(policies, &d);
	if (iam_context_is_spent(&d.context))
		verdict = (struct iam_verdict){ .outcome = IAM_TOO_COSTLY };
	verdict.steps = d.context.steps;
	return verdict;
}

void iam_reason(struct buf *out, enum iam_action action, enum iam_outcome outcome)
{
	static const char *const kinds[] = {
		[IAM_NO_IDENTITY_ALLOW] = "identity-based", [IAM_NO_SESSION_ALLOW] = "session",
		[IAM_NO_TRUST_ALLOW] = "resource-based",    [IAM_IDENTITY_DENY] = "an identity-based",
		[IAM_RESOURCE_DENY] = "a resource-based",   [IAM_SESSION_DENY] = "a session",
	};

	switch (outcome) {
	case IAM_NO_IDENTITY_ALLOW:
	case IAM_NO_SESSION_ALLOW:
	case IAM_NO_TRUST_ALLOW:
		buf_fmt(out, "because no %s policy allows the %s action", kinds[outcome], iam_action_name(action));
		break;
	case IAM_IDENTITY_DENY:
	case IAM_RESOURCE_DENY:
	case IAM_SESSION_DENY:
		buf_fmt(out, "with an explicit deny in %s policy", kinds[outcome]);
		break;
	case IAM_TOO_COSTLY:
		buf_str(out, "because its policies need too many comparisons for this request");
		break;
	case IAM_ALLOWED:
		break;
	}
}

void iam_refusal(struct buf *out, const struct iam_request *q, enum iam_outcome outcome)
{
	buf_fmt(out, "User: %.*s is not authorized to perform: %s on resource: %.*s ", BYTES_ARG(q->caller->arn),
	        iam_action_name(q->action), BYTES_ARG(q->resource));
	iam_reason(out, q->action, outcome);
}
