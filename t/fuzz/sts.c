/*
 * sts: any form gets one answer in UTF-8, and a session that it begins is one that works.  The same bytes are refused as a token, and as a
 * peer's word for where a request comes from.
 */
#include "cmd/ddb-router/auth/caller/vouch.h"
#include "t/unit/ddb-router/auth/sts/sts_fixture.h"

static void read_as_token(struct bytes in)
{
	struct buf text = { 0 }, plain = { 0 };
	struct session_token t;

	buf_str(&text, "ddb1");
	buf_bytes(&text, in);
	assert(!session_token_get(&access_key, BYTES_LIT("ASIA"), buf_view(&text), &plain, &t));
	buf_fini(&text);
	buf_fini(&plain);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static struct fixture f;
	const struct bytes in = { data, n };
	struct http_source from;
	struct http_req req;

	if (f.r.loop == NULL) {
		sts_setup(&f);
		user_put(&f, "ann", NULL);
		role_put(&f, "reader", 'B', POLICY(TRUSTS("user/ann", "sts:*", ",\"Condition\":{\"StringNotLike\":{\"aws:RequestTag/k\":\"no*\"}}")), NULL);
	}
	client_asks(&f, USER("ann"), &req, NULL, in);
	assert(req.answers == 1 && (req.status == 200 || req.status == 400 || req.status == 403) && bytes_utf8(buf_view(&req.body)));
	if (strstr(body_of(&req), "<Credentials>") != NULL) {
		struct client session = client_of(&req);

		done(&req);
		client_asks(&f, &session, &req, NULL, BYTES_LIT("Action=GetCallerIdentity"));
		assert(req.status == 200 && strstr(body_of(&req), ":assumed-role/reader/") != NULL);
	}
	done(&req);
	read_as_token(in);
	assert(!vouch_get(in, BYTES_LIT("x"), f.r.api->keys, &from));
	return 0;
}
