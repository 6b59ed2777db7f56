/*
 * join_token: what admits a host to a cluster.
 *
 *   text       "ddb1-", then in hexadecimal digits: the pin, the secret, the addresses, and a checksum
 *   pin        the first 16 bytes of the hash of the authority's key (tls/cert.h)
 *   secret     16 random bytes
 *   addresses  HOST:PORT[,HOST:PORT...] of some hosts, as text
 *   checksum   the first 4 bytes of the SHA-256 of the three
 *
 * A shared secret is a text that the user has made before there was a cluster.  It has no pin and no addresses.
 *
 * The SHA-256 of either secret is the seed of an Ed25519 key.  The catalogue has only the public half, the verifier,
 * which nobody else learns.  The new host signs the keys of both ends of its connection, and the server answers with
 * their HMAC under the verifier.  So the secret is never sent, neither proof holds on another connection, and a host
 * that was removed before the token was made cannot pose as the cluster, although it has the authority's key.
 * Does not: do I/O, read a clock, draw random numbers.
 */
#ifndef COMMON_JOIN_JOIN_TOKEN_H
#define COMMON_JOIN_JOIN_TOKEN_H

#include "home/cluster.h"
#include "os/endpoint.h"

#define JOIN_TOKEN_PREFIX "ddb1-"
#define JOIN_TOKEN_PIN_BYTES 16
#define JOIN_TOKEN_SECRET_BYTES 16
#define JOIN_TOKEN_VERIFIER_BYTES 32
#define JOIN_TOKEN_SIGNATURE_BYTES 64
#define JOIN_TOKEN_PROOF_BYTES 32
#define JOIN_TOKEN_ID_DIGITS 12
#define JOIN_TOKEN_ADDRS_MAX 16
#define JOIN_TOKEN_SHARED_BYTES_MIN 32
#define JOIN_TOKEN_TEXT_BYTES_MAX 16384

enum join_token_state { JOIN_TOKEN_VALID, JOIN_TOKEN_USED_UP, JOIN_TOKEN_EXPIRED, JOIN_TOKEN_REVOKED };

struct join_token_addrs {
	struct endpoint v[JOIN_TOKEN_ADDRS_MAX];
	size_t n;
};

struct join_token { /* as secret as its text */
	uint8_t seed[32];
	uint8_t verifier[JOIN_TOKEN_VERIFIER_BYTES];
	char id[JOIN_TOKEN_ID_DIGITS + 1]; /* the beginning of the verifier's SHA-256; no secret */
	bool pinned;                       /* false: it is a shared secret */
	uint8_t pin[JOIN_TOKEN_PIN_BYTES];
	struct join_token_addrs addrs;
};

/* The ends of a connection, by the hashes of their keys. */
struct join_token_ends {
	uint8_t server[CLUSTER_KEY_BYTES], client[CLUSTER_KEY_BYTES];
};

/* Append the text of a new token.  addrs has at least one address. */
void join_token_print(const uint8_t pin[JOIN_TOKEN_PIN_BYTES], const uint8_t secret[JOIN_TOKEN_SECRET_BYTES],
                      const struct join_token_addrs *addrs, struct buf *out);
/*
 * Read the text of a token, or a shared secret.  Blanks and line ends around it do not count, and in a token none do.
 * Returns NULL, or a constant that says what is wrong.
 */
const char *join_token_parse(struct bytes text, struct join_token *t);
const char *join_token_parse_shared(struct bytes text, struct join_token *t);
/* Append HOST[:PORT][,HOST[:PORT]...] to a; returns as those do. */
const char *join_token_parse_addrs(struct bytes text, struct join_token_addrs *a);

void join_token_sign(const struct join_token *t, const struct join_token_ends *e,
                     uint8_t out[JOIN_TOKEN_SIGNATURE_BYTES]);
bool join_token_is_signed(struct bytes verifier, const struct join_token_ends *e, struct bytes signature);
void join_token_prove(struct bytes verifier, const struct join_token_ends *e, uint8_t out[JOIN_TOKEN_PROOF_BYTES]);
bool join_token_is_proven(const struct join_token *t, const struct join_token_ends *e, struct bytes proof);

bool join_token_is_id(struct bytes id);
const char *join_token_state_name(unsigned state); /* "valid", "used up", "expired", "revoked"; else "unknown" */

#endif
