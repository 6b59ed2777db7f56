/* caller: who has sent a request: the account's root, a user, or a session of a role. */
#ifndef ROUTER_AUTH_CALLER_CALLER_H
#define ROUTER_AUTH_CALLER_CALLER_H

#include "http/http.h"
#include "iam/iam.h"

struct principal;
struct session;

/*
 * Valid in the turn of the loop in which it was found.  While it is held it stays valid and unchanged, whatever happens
 * to users and keys meanwhile.  A request holds its caller until it ends.
 */
struct caller {
	struct iam_caller iam;        /* type, ARN, tags; also of root */
	struct iam_policies policies; /* identity and session; resource is NULL */
	struct bytes key_id;          /* a view of the request's header.  With --any-key it may be empty */
	struct http_source source;    /* for auth_source; not set for root */
	/* What the other views belong to.  Root has neither. */
	const struct principal *user;
	struct session *session;
};

static inline bool caller_is_root(const struct caller *c)
{
	return c->iam.type == IAM_CALLER_ROOT;
}

struct bytes caller_first_key(const struct caller *c); /* key_id; of a session, the key that has assumed its role */

void caller_hold(const struct caller *c);
void caller_release(struct caller *c); /* a second call is harmless */

#endif
