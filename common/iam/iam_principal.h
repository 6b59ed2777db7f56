/* iam_principal: the element Principal or NotPrincipal of a statement. */
#ifndef COMMON_IAM_IAM_PRINCIPAL_H
#define COMMON_IAM_IAM_PRINCIPAL_H

#include "iam/iam_source.h"

/* How closely a statement names a caller; the closest is last. */
enum iam_naming {
	IAM_NAMES_OTHERS,
	IAM_NAMES_ACCOUNT, /* an Allow leaves the decision to the caller's own policies */
	IAM_NAMES_GROUP,   /* everybody, or the session's role: a session policy limits an Allow */
	IAM_NAMES_CALLER,
};

struct iam_principal {
	struct iam_policy_principal who;
	struct bytes arn; /* without a path; empty for an account */
	const struct iam_principal *next;
};

struct iam_principals {
	const struct iam_principal *first; /* services and identity providers are left out: they never call ddb */
	bool everybody;
	bool negated;
};

bool iam_principal_compile(struct iam_principals *p, struct iam_source *s, const struct iam_node *element);
enum iam_naming iam_principal_naming(const struct iam_principals *p, const struct iam_caller *caller);
bool iam_principal_is_account(struct bytes v); /* 12 digits */

#endif
