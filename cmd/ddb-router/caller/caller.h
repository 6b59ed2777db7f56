/* caller: who has sent a request: the account's root, a user, or a session of a role. */
#ifndef ROUTER_CALLER_CALLER_H
#define ROUTER_CALLER_CALLER_H

#include "iam/iam.h"

/* Everything in it stays valid and unchanged until the request ends, whatever happens to users and keys meanwhile. */
struct caller {
	struct iam_caller iam;        /* type, ARN, tags; also of root */
	struct iam_policies policies; /* identity and session; resource is NULL */
	struct bytes key_id;          /* a view of the request's header.  With --any-key it may be empty */
};

static inline bool caller_is_root(const struct caller *c)
{
	return c->iam.type == IAM_CALLER_ROOT;
}

#endif
