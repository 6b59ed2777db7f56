#include "auth/caller/vouch.h"

#include <string.h>

#include "base/hash.h"

static void sign(struct bytes claim, struct bytes authorization, struct bytes secret, uint8_t out[HASH_SHA256_BYTES])
{
	struct buf text = { 0 };
	struct hash_hmac mac;

	buf_str(&text, VOUCH_HEADER "\n");
	buf_bytes(&text, claim);
	buf_u8(&text, '\n');
	buf_bytes(&text, authorization);
	hash_hmac_init(&mac, secret);
	hash_hmac(&mac, buf_view(&text), out);
	explicit_bzero(&mac, sizeof mac);
	buf_fini(&text);
}

void vouch_put(struct buf *out, const struct http_source *from, struct bytes authorization, const struct cred_key *key)
{
	uint8_t mac[HASH_SHA256_BYTES];
	size_t start = out->n;

	buf_hex(out, (struct bytes){ from->ip.s6_addr, sizeof from->ip });
	buf_str(out, from->tls ? ";tls" : ";plain");
	sign((struct bytes){ out->p + start, out->n - start }, authorization, key->secret, mac);
	buf_fmt(out, ";%.*s;", BYTES_ARG(key->id));
	buf_hex(out, (struct bytes){ mac, sizeof mac });
}

/* Take the last part from *v, with the semicolon before it.  Without one, both become empty. */
static struct bytes take_last(struct bytes *v)
{
	const uint8_t *at = v->n > 0 ? memrchr(v->p, ';', v->n) : NULL;
	struct bytes part = at != NULL ? (struct bytes){ at + 1, (size_t)(v->p + v->n - at) - 1 } : BYTES_NONE;

	v->n = at != NULL ? (size_t)(at - v->p) : 0;
	return part;
}

static bool is_signed(struct bytes claim, struct bytes authorization, const struct cred_key *key, struct bytes mac)
{
	uint8_t given[HASH_SHA256_BYTES], wanted[HASH_SHA256_BYTES];

	if (key == NULL || !bytes_hex(mac, given, sizeof given))
		return false;
	sign(claim, authorization, key->secret, wanted);
	return bytes_eq_const((struct bytes){ given, sizeof given }, (struct bytes){ wanted, sizeof wanted });
}

bool vouch_get(struct bytes value, struct bytes authorization, const struct cred *keys, struct http_source *out)
{
	struct bytes mac = take_last(&value);
	struct bytes id = take_last(&value);
	struct bytes address = value;
	struct bytes transport = take_last(&address);
	struct http_source from = { .tls = bytes_is(transport, "tls") };

	if (!bytes_hex(address, from.ip.s6_addr, sizeof from.ip) || (!from.tls && !bytes_is(transport, "plain")))
		return false;
	if (keys != NULL && !is_signed(value, authorization, cred_find(keys, id), mac))
		return false;
	*out = from;
	return true;
}
