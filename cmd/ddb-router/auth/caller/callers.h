/*
 * callers: finds the caller and the secret of an access key.  A key of the credentials file is root, a key of the
 * catalogue is its user, and a key with a token of ours is a session.  Sessions are cached.
 * Does not: check signatures, read a clock.
 */
#ifndef ROUTER_AUTH_CALLER_CALLERS_H
#define ROUTER_AUTH_CALLER_CALLERS_H

#include "auth/caller/caller.h"
#include "auth/caller/session.h"
#include "route/router.h"

#define CALLERS_SESSIONS_MAX 10000 /* in the cache; the token of another one is opened again */

struct callers;

struct callers *callers_new(const struct router *r, const struct cred *root_keys); /* neither is copied */
void callers_free(struct callers *c);

enum callers_found {
	CALLERS_FOUND,
	CALLERS_UNKNOWN, /* nobody has this key, or it has expired.  With --any-key it is root */
	CALLERS_INVALID, /* a token that is damaged or of another cluster, or whose role or origin is gone */
	CALLERS_EXPIRED, /* a session */
	/* This router cannot tell: */
	CALLERS_NOT_FRESH, /* it has not read the catalogue's records yet, or not for too long */
	CALLERS_BROKEN,    /* it cannot use a record, or lacks access.key */
};

/*
 * With CALLERS_FOUND and CALLERS_EXPIRED, *out and *key are that key's.  Otherwise *key is NULL and *out is root, for
 * the sake of --any-key.  Both are valid until the next call, in this turn of the loop.
 *   token    x-amz-security-token, or empty.  That of a long-term key is not looked at
 *   wall_ms  since 1970
 */
enum callers_found callers_find(struct callers *c, struct bytes id, struct bytes token, uint64_t wall_ms,
                                struct caller *out, const struct cred_key **key);

/* What a session that this caller begins depends on.  Call it in the turn in which the caller was found. */
struct session_origin callers_origin(const struct callers *c, const struct caller *who, uint64_t wall_ms);

#endif
