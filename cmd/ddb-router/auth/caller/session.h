/*
 * session: the session of a token, ready for requests: unsealed, joined with its role, and with its policy compiled.
 * It never changes.  When the role does, the token is opened again.
 */
#ifndef ROUTER_AUTH_CALLER_SESSION_H
#define ROUTER_AUTH_CALLER_SESSION_H

#include <uthash.h>

#include "auth/caller/principals.h"
#include "auth/caller/session_token.h"

struct session {
	UT_hash_handle hh; /* for the cache of callers.c */
	unsigned refs;
	struct cred_key key; /* with the token */
	const struct principal *role;
	struct iam_caller iam; /* its tags are the session's, and then the role's */
	struct iam_policy *policy;
	struct session_origin origin;
	uint64_t expires_s;
	struct buf text; /* what the views point into, but for the role's */
};

/*
 * Copies token and what t points to, and holds the role.  account is not copied.  The session has one reference.
 * NULL if this version cannot compile the policy.
 */
struct session *session_new(const struct session_token *t, struct bytes token, const struct principal *role,
                            struct bytes account);
void session_hold(struct session *s);
void session_release(struct session *s);

#endif
