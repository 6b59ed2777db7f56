/* sts_trust: decides whether a caller may assume a role, by the role's trust policy and the caller's own policies. */
#ifndef ROUTER_AUTH_STS_STS_TRUST_H
#define ROUTER_AUTH_STS_STS_TRUST_H

#include "auth/caller/principals.h"
#include "auth/auth.h"
#include "auth/sts/sts_request.h"

struct sts_trust_case {
	const struct caller *caller;
	const struct principal *role; /* NULL: there is no such role */
	const struct sts_request *request;
	struct auth_source source;
	struct bytes region, user_agent, referer;
	uint64_t wall_us; /* since 1970 */
};

struct sts_trust_verdict {
	enum iam_action action;   /* the one that is refused, if any */
	enum iam_outcome outcome; /* without the role it is IAM_NO_TRUST_ALLOW, even for root */
};

struct sts_trust_verdict sts_trust_decide(const struct sts_trust_case *c);

#endif
