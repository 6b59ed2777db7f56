#include "join/join_token.h"

#include <assert.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "base/text.h"
#include "join/join_list.h"

#define CHECKSUM_BYTES 4
#define FIXED_BYTES (JOIN_TOKEN_PIN_BYTES + JOIN_TOKEN_SECRET_BYTES + CHECKSUM_BYTES)

/* --- keys and proofs */

static EVP_PKEY *private_key(const struct join_token *t)
{
	EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, t->seed, sizeof t->seed);

	assert(key != NULL);
	return key;
}

static void derive_keys(struct bytes secret, struct join_token *t)
{
	uint8_t hash[HASH_SHA256_BYTES];
	size_t n = sizeof t->verifier;
	EVP_PKEY *key;

	hash_sha256(secret, t->seed);
	key = private_key(t);
	assert(EVP_PKEY_get_raw_public_key(key, t->verifier, &n) == 1 && n == sizeof t->verifier);
	EVP_PKEY_free(key);
	hash_sha256((struct bytes){ t->verifier, n }, hash);
	for (size_t i = 0; i < JOIN_TOKEN_ID_DIGITS / 2; i++)
		snprintf(t->id + 2 * i, 3, "%02x", hash[i]);
}

static struct bytes view_of(const struct join_token_ends *e)
{
	static_assert(sizeof *e == 2 * CLUSTER_KEY_BYTES, "the ends have no padding");
	return (struct bytes){ (const uint8_t *)e, sizeof *e };
}

void join_token_sign(const struct join_token *t, const struct join_token_ends *e,
                     uint8_t out[JOIN_TOKEN_SIGNATURE_BYTES])
{
	EVP_PKEY *key = private_key(t);
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	size_t n = JOIN_TOKEN_SIGNATURE_BYTES;

	assert(ctx != NULL && EVP_DigestSignInit(ctx, NULL, NULL, NULL, key) == 1);
	assert(EVP_DigestSign(ctx, out, &n, view_of(e).p, view_of(e).n) == 1);
	EVP_MD_CTX_free(ctx);
	EVP_PKEY_free(key);
}

bool join_token_is_signed(struct bytes verifier, const struct join_token_ends *e, struct bytes signature)
{
	EVP_PKEY *key = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, verifier.p, verifier.n);
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	bool good = key != NULL && ctx != NULL && signature.n == JOIN_TOKEN_SIGNATURE_BYTES &&
	            EVP_DigestVerifyInit(ctx, NULL, NULL, NULL, key) == 1 &&
	            EVP_DigestVerify(ctx, signature.p, signature.n, view_of(e).p, view_of(e).n) == 1;

	ERR_clear_error();
	EVP_MD_CTX_free(ctx);
	EVP_PKEY_free(key);
	return good;
}

void join_token_prove(struct bytes verifier, const struct join_token_ends *e, uint8_t out[JOIN_TOKEN_PROOF_BYTES])
{
	struct hash_hmac m;

	hash_hmac_init(&m, verifier);
	hash_hmac(&m, view_of(e), out);
}

bool join_token_is_proven(const struct join_token *t, const struct join_token_ends *e, struct bytes proof)
{
	uint8_t wanted[JOIN_TOKEN_PROOF_BYTES];

	join_token_prove((struct bytes){ t->verifier, sizeof t->verifier }, e, wanted);
	return bytes_eq_const(proof, (struct bytes){ wanted, sizeof wanted });
}

/* --- text */

void join_token_print(const uint8_t pin[JOIN_TOKEN_PIN_BYTES], const uint8_t secret[JOIN_TOKEN_SECRET_BYTES],
                      const struct join_token_addrs *addrs, struct buf *out)
{
	uint8_t hash[HASH_SHA256_BYTES];
	struct buf raw = { 0 };

	assert(addrs->n > 0);
	buf_put(&raw, pin, JOIN_TOKEN_PIN_BYTES);
	buf_put(&raw, secret, JOIN_TOKEN_SECRET_BYTES);
	for (size_t i = 0; i < addrs->n; i++) {
		char *addr = endpoint_text(addrs->v[i].host, addrs->v[i].port);

		buf_fmt(&raw, "%s%s", i > 0 ? "," : "", addr);
		free(addr);
	}
	hash_sha256(buf_view(&raw), hash);
	buf_put(&raw, hash, CHECKSUM_BYTES);
	buf_str(out, JOIN_TOKEN_PREFIX);
	buf_hex(out, buf_view(&raw));
	text_forget(&raw);
}

const char *join_token_parse_addrs(struct bytes text, struct join_token_addrs *a)
{
	for (size_t from = 0, end; from <= text.n; from = end + 1) {
		for (end = from; end < text.n && text.p[end] != ',';)
			end++;
		if (a->n == JOIN_TOKEN_ADDRS_MAX)
			return "there are more than 16 addresses";
		if (end == from || !join_list_parse_addr((struct bytes){ text.p + from, end - from }, &a->v[a->n]))
			return JOIN_LIST_ADDR_RULE;
		a->n++;
	}
	return NULL;
}

/* The bytes of a token, without their checksum.  False: the digits or the checksum are wrong. */
static bool decode(struct bytes text, struct buf *raw)
{
	uint8_t hash[HASH_SHA256_BYTES];
	struct buf digits = { 0 };
	size_t n;
	bool good;

	for (size_t i = strlen(JOIN_TOKEN_PREFIX); i < text.n; i++)
		if (!text_is_json_space(text.p[i]))
			buf_u8(&digits, text.p[i]);
	n = digits.n / 2;
	good = n > FIXED_BYTES && bytes_hex(buf_view(&digits), buf_room(raw, n), n);
	text_forget(&digits);
	if (!good)
		return false;
	raw->n = n - CHECKSUM_BYTES;
	hash_sha256(buf_view(raw), hash);
	return memcmp(hash, raw->p + raw->n, CHECKSUM_BYTES) == 0;
}

const char *join_token_parse(struct bytes text, struct join_token *t)
{
	const char *why = "the token is cut off or mistyped; copy all of it again";
	struct buf raw = { 0 };

	*t = (struct join_token){ .pinned = true };
	text = text_trim_json_space(text);
	if (text.n == 0)
		return "the token is empty";
	if (text.n > JOIN_TOKEN_TEXT_BYTES_MAX || !bytes_starts(text, BYTES_LIT(JOIN_TOKEN_PREFIX)))
		return "this is not a token: tokens from `ddb init` and `ddb token` begin with " JOIN_TOKEN_PREFIX;
	if (decode(text, &raw)) {
		struct cur c = cur_of(buf_view(&raw));

		memcpy(t->pin, cur_bytes(&c, sizeof t->pin).p, sizeof t->pin);
		derive_keys(cur_bytes(&c, JOIN_TOKEN_SECRET_BYTES), t);
		if (join_token_parse_addrs(cur_rest(&c), &t->addrs) == NULL)
			why = NULL;
	}
	text_forget(&raw);
	return why;
}

const char *join_token_parse_shared(struct bytes text, struct join_token *t)
{
	*t = (struct join_token){ .pinned = false };
	text = text_trim_json_space(text);
	if (bytes_starts(text, BYTES_LIT(JOIN_TOKEN_PREFIX)))
		return "this is a token, not a shared secret";
	if (text.n < JOIN_TOKEN_SHARED_BYTES_MIN || text.n > JOIN_TOKEN_TEXT_BYTES_MAX)
		return "a shared secret has 32 to 16384 random characters; `openssl rand -hex 32` makes one";
	derive_keys(text, t);
	return NULL;
}

bool join_token_is_id(struct bytes id)
{
	for (size_t i = 0; i < id.n; i++)
		if ((id.p[i] < '0' || id.p[i] > '9') && (id.p[i] < 'a' || id.p[i] > 'f'))
			return false;
	return id.n == JOIN_TOKEN_ID_DIGITS;
}

const char *join_token_state_name(unsigned state)
{
	static const char *const names[] = { "valid", "used up", "expired", "revoked" };

	return state < ARRAY_LEN(names) ? names[state] : "unknown";
}
