#include "auth/caller/session_token.h"

#include <assert.h>
#include <openssl/evp.h>

#include "aws/cred.h"
#include "base/text.h"
#include "json/json.h"

#define FAMILY "ddb"
#define PREFIX FAMILY "1"

static_assert(SESSION_TOKEN_BYTES_MAX <= CRED_TOKEN_BYTES_MAX, "ddb's own clients must take every token");

bool session_token_is_ours(struct bytes text)
{
	return bytes_starts(text, BYTES_LIT(FAMILY));
}

size_t session_token_packed_bytes(const struct session_token *t)
{
	size_t n = t->policy.n;

	for (size_t i = 0; i < t->tags_n; i++)
		n += t->tag[i].key.n + t->tag[i].value.n + 4; /* each length takes at most two bytes */
	return n;
}

static void put_plain(const struct session_token *t, struct buf *b)
{
	buf_lenbytes(b, t->secret);
	buf_lenbytes(b, t->role);
	buf_lenbytes(b, t->role_id);
	buf_lenbytes(b, t->name);
	buf_u64(b, t->expires_s);
	buf_u8(b, t->origin.unchecked);
	buf_lenbytes(b, t->origin.key_id);
	buf_u64(b, t->origin.check);
	buf_lenbytes(b, t->policy);
	for (size_t i = 0; i < t->tags_n; i++) {
		buf_lenbytes(b, t->tag[i].key);
		buf_lenbytes(b, t->tag[i].value);
	}
	if (t->issued.n > 0) {
		buf_lenbytes(b, BYTES_NONE);
		buf_lenbytes(b, t->issued);
	}
}

static bool get_plain(struct bytes plain, struct session_token *t)
{
	struct cur c = cur_of(plain);

	t->secret = cur_lenbytes(&c);
	t->role = cur_lenbytes(&c);
	t->role_id = cur_lenbytes(&c);
	t->name = cur_lenbytes(&c);
	t->expires_s = cur_u64(&c);
	t->origin.unchecked = cur_u8(&c) != 0;
	t->origin.key_id = cur_lenbytes(&c);
	t->origin.check = cur_u64(&c);
	t->policy = cur_lenbytes(&c);
	t->issued = BYTES_NONE;
	for (t->tags_n = 0; cur_rest(&c).n > 0;) {
		struct bytes key = cur_lenbytes(&c), value = cur_lenbytes(&c);

		if (key.n == 0) {
			t->issued = value;
			break;
		}
		if (t->tags_n == SESSION_TOKEN_TAGS_MAX)
			return false;
		t->tag[t->tags_n++] = (struct iam_tag){ key, value };
	}
	return cur_done(&c) && t->secret.n > 0 && t->secret.n <= CRED_SECRET_BYTES_MAX;
}

void session_token_put(const struct access_seal *seal, const struct session_token *t, struct buf *out)
{
	struct buf plain = { 0 }, sealed = { 0 };
	uint8_t text[SESSION_TOKEN_BYTES_MAX];

	buf_room(&plain, sizeof text); /* growing would leave copies of the secret behind */
	put_plain(t, &plain);
	access_seal_put(seal, t->key_id, buf_view(&plain), &sealed);
	assert(sizeof PREFIX + (sealed.n + 2) / 3 * 4 <= sizeof text);
	buf_str(out, PREFIX);
	buf_put(out, text, (size_t)EVP_EncodeBlock(text, sealed.p, (int)sealed.n));
	text_forget(&plain);
	buf_fini(&sealed);
}

bool session_token_get(const struct access_seal *seal, struct bytes key_id, struct bytes text, struct buf *plain,
                       struct session_token *out)
{
	const struct bytes prefix = BYTES_LIT(PREFIX);
	uint8_t sealed[SESSION_TOKEN_BYTES_MAX];
	size_t n;

	out->key_id = key_id;
	return text.n <= SESSION_TOKEN_BYTES_MAX && bytes_starts(text, prefix) &&
	       json_base64_decode((struct bytes){ text.p + prefix.n, text.n - prefix.n }, sealed, &n) &&
	       access_seal_get(seal, key_id, (struct bytes){ sealed, n }, plain) && get_plain(buf_view(plain), out);
}
