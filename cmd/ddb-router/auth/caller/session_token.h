/*
 * session_token: the SessionToken of AssumeRole.  It carries all that a router needs to know of a session, so sessions
 * are stored nowhere.
 *
 *   token   "ddb1", then in base64 the plain form, sealed (access_seal.h) with the session's key id as associated data
 *   plain   secret, role, role id, session name: bytes; expires u64; unchecked u8; origin's key bytes, check u64;
 *           policy bytes; then to the end key and value of each tag, bytes
 *
 * `bytes` is a varint length and the bytes.  A router refuses a token of a later form, whose digit is not 1.
 * The last tag may have an empty key, which no policy can name.  Its value is the time of issue, as text.
 * Does not: read a clock, know which roles and keys exist.
 */
#ifndef ROUTER_AUTH_CALLER_SESSION_TOKEN_H
#define ROUTER_AUTH_CALLER_SESSION_TOKEN_H

#include "access/access_seal.h"
#include "iam/iam.h"

#define SESSION_TOKEN_TAGS_MAX 50
#define SESSION_TOKEN_PACKED_BYTES_MAX 4096 /* of the policy and the tags together */
#define SESSION_TOKEN_BYTES_MAX 6400        /* that and the longest names, sealed and in base64 */

/* The long-term key that has assumed the role, or the first role of a chain.  The session ends with that key. */
struct session_origin {
	struct bytes key_id; /* of one that only --any-key accepts: empty, unless the router isolates */
	uint64_t check;      /* tells its secret from that of a later key with the same id; 0 for such a key */
	bool unchecked;      /* a router with --any-key has taken the caller's word for it */
};

struct session_token {
	struct bytes key_id, secret; /* the temporary key */
	struct bytes role, role_id, name;
	uint64_t expires_s;  /* since 1970 */
	struct bytes issued; /* 2026-12-23T16:00:00.000000Z; empty: not known */
	struct session_origin origin;
	struct bytes policy; /* or empty */
	struct iam_tag tag[SESSION_TOKEN_TAGS_MAX];
	size_t tags_n;
};

bool session_token_is_ours(struct bytes text); /* has some ddb made it, by its looks? */
size_t session_token_packed_bytes(const struct session_token *t);

/* Append the token of t, which keeps to the limits.  seal: the key for ACCESS_SEAL_SESSIONS. */
void session_token_put(const struct access_seal *seal, const struct session_token *t, struct buf *out);
/*
 * False if text was not made for this key id with this seal.  The views of *out point into plain, which is empty at
 * first and secret afterwards; out->key_id is the argument.
 */
bool session_token_get(const struct access_seal *seal, struct bytes key_id, struct bytes text, struct buf *plain,
                       struct session_token *out);

#endif
