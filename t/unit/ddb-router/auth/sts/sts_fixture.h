/* sts_fixture: api_fixture with STS, with users, roles and keys that a test makes and deletes, and with clients that have any key. */
#ifndef T_STS_FIXTURE_H
#define T_STS_FIXTURE_H

#include <assert.h>

#include "cmd/ddb-router/auth/caller/callers.h"
#include "cmd/ddb-router/auth/sts/sts.h"
#include "t/unit/ddb-router/api_fixture.h"

#define IAM "arn:aws:iam::000000000000:"
#define POLICY(statements) "{\"Version\":\"2012-10-17\",\"Statement\":[" statements "]}"
#define MAY(effect, action, resource) "{\"Effect\":\"" effect "\",\"Action\":\"" action "\",\"Resource\":\"" resource "\"}"
#define TRUSTS(who, action, more) "{\"Effect\":\"Allow\",\"Principal\":{\"AWS\":\"" IAM who "\"},\"Action\":\"" action "\"" more "}"

static const struct access_seal access_key = { { 1, 2, 3 } };

/* --- the catalogue ------------------------------------------------------------------------------------------------ */

static inline void page_take(struct fixture *f, struct buf *notes, struct buf *records)
{
	struct access_set *set = principals_set(f->r.principals);
	const struct msg_access_read at = access_set_cursor(set);
	struct msg_access_page page = { at.history, at.last_record, at.last_note, .notes = buf_view(notes), .records = buf_view(records) };
	char fingerprint[ACCESS_FINGERPRINT_BYTES + 1];
	struct buf b = { 0 };

	access_seal_fingerprint(&access_key, fingerprint);
	page.fingerprint = bytes_str(fingerprint);
	page.whole = page.history == 0;
	page.history = 1;
	page.last_record++;
	msg_put_access_page(&b, &page, MSG_VERSION);
	assert(access_set_take(set, buf_view(&b), false));
	buf_fini(&b);
	buf_fini(notes);
	buf_fini(records);
}

static inline uint64_t next_version(struct fixture *f)
{
	return access_set_cursor(principals_set(f->r.principals)).last_record + 1;
}

static inline void record_put(struct fixture *f, struct access_record r)
{
	struct buf item = { 0 }, records = { 0 };
	char why[ACCESS_WHY_MAX];

	r.version = r.created_ms = next_version(f);
	assert(access_record_encode(&r, &item, why));
	buf_lenbytes(&records, buf_view(&item));
	page_take(f, &(struct buf){ 0 }, &records);
	buf_fini(&item);
}

static inline void record_delete(struct fixture *f, enum access_kind kind, const char *name)
{
	struct buf notes = { 0 };

	msg_put_access_note(&notes, &(struct msg_access_note){ (uint8_t)kind, bytes_str(name), next_version(f), BYTES_NONE }, MSG_VERSION);
	page_take(f, &notes, &(struct buf){ 0 });
}

static inline void key_put(struct fixture *f, const char *user, const char *secret, uint64_t expires_ms)
{
	struct buf sealed = { 0 };

	access_seal_put_secret(&access_key, bytes_str(user), bytes_str(secret), &sealed);
	record_put(f, (struct access_record){ .kind = ACCESS_KEY, .name = bytes_str(user), .user = bytes_str(user),
	                                      .sealed = buf_view(&sealed), .expires_ms = expires_ms });
	buf_fini(&sealed);
}

/* policy may be NULL.  The user's key has its name as id, and the secret "secret". */
static inline void user_put(struct fixture *f, const char *name, const char *policy)
{
	record_put(f, (struct access_record){ .kind = ACCESS_USER, .name = bytes_str(name), .id = BYTES_LIT("AIDAAAAAAAAAAAAAAAAAA"),
	                                      .policies = { { BYTES_LIT("p"), policy != NULL ? bytes_str(policy) : BYTES_NONE } },
	                                      .npolicies = policy != NULL });
	key_put(f, name, "secret", 0);
}

/* With sessions of up to two hours, and the tag team=red.  id: the last letter of its id. */
static inline void role_put(struct fixture *f, const char *name, char id, const char *trust, const char *policy)
{
	char whole[] = "AROAAAAAAAAAAAAAAAAAA";

	whole[ACCESS_ID_BYTES - 1] = id;
	record_put(f, (struct access_record){ .kind = ACCESS_ROLE, .name = bytes_str(name), .id = bytes_str(whole),
	                                      .tags = { { BYTES_LIT("team"), BYTES_LIT("red") } }, .ntags = 1,
	                                      .policies = { { BYTES_LIT("p"), policy != NULL ? bytes_str(policy) : BYTES_NONE } },
	                                      .npolicies = policy != NULL, .trust = bytes_str(trust), .session_s = 7200 });
}

static inline void sts_setup(struct fixture *f)
{
	setup(f, 0);
	f->r.api->sts = sts_answer;
	page_take(f, &(struct buf){ 0 }, &(struct buf){ 0 });
	principals_set_seal(f->r.principals, &access_key);
}

/* --- clients ------------------------------------------------------------------------------------------------------ */

struct client {
	char id[32], secret[48], token[SESSION_TOKEN_BYTES_MAX + 1];
	const char *region;                      /* NULL: us-east-1 */
	struct http_source source;
	/* Further lines of the head, which are not signed. */
	void (*more)(struct buf *head, struct bytes authorization);
};

#define ROOT (&(struct client){ .id = "AKIATEST", .secret = "secret" })
#define USER(name) (&(struct client){ .id = name, .secret = "secret" })

static inline struct bytes service_for(const char *target)
{
	return bytes_str(target == NULL ? "sts" : strstr(target, "AnyScale") != NULL ? "application-autoscaling" : "dynamodb");
}

/* target NULL: to STS. */
static inline void client_asks(struct fixture *f, const struct client *c, struct http_req *req, const char *target, struct bytes body)
{
	const struct cred_key key = { .id = bytes_str(c->id), .secret = bytes_str(c->secret) };
	int64_t now = (int64_t)(clock_wall_us() / 1000000);
	char hash[SIGV4_HASH_BYTES], date[SIGV4_DATE_BYTES];
	struct httpmsg_header h[4] = { { BYTES_LIT("host"), BYTES_LIT("localhost") } };
	struct sigv4_req r = { .method = BYTES_LIT("POST"), .path = BYTES_LIT("/"), .headers = h, .headers_n = 1 };
	struct buf text = { 0 }, auth = { 0 };
	size_t used;

	sigv4_date(now, date);
	sigv4_hash(body, hash);
	r.body_hash = bytes_str(hash);
	h[r.headers_n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-date"), bytes_str(date) };
	if (target != NULL)
		h[r.headers_n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-target"), bytes_str(target) };
	if (c->token[0] != '\0')
		h[r.headers_n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-security-token"), bytes_str(c->token) };
	sigv4_sign(f->sigv4, &r, &key,
	           (struct sigv4_scope){ bytes_str(c->region != NULL ? c->region : "us-east-1"), service_for(target) }, now, &auth);
	buf_fmt(&text, "POST / HTTP/1.1\r\nAuthorization: %.*s\r\nContent-Length: %zu\r\n", BYTES_ARG(auth), body.n);
	for (size_t i = 0; i < r.headers_n; i++)
		buf_fmt(&text, "%.*s: %.*s\r\n", BYTES_ARG(h[i].name), BYTES_ARG(h[i].value));
	if (c->more != NULL)
		c->more(&text, buf_view(&auth));
	buf_str(&text, "\r\n");
	buf_bytes(&text, body);
	*req = (struct http_req){ .source = c->source };
	httpmsg_init(&req->m);
	for (struct bytes left = buf_view(&text); httpmsg_feed(&req->m, left, &used) != HTTPMSG_DONE; left.p += used, left.n -= used)
		assert(used > 0);
	buf_fini(&text);
	buf_fini(&auth);
	api_handle(req, f->r.api);
}

static inline void element_copy(const struct http_req *req, const char *start, char *out, size_t room)
{
	const char *at = strstr(body_of(req), start);

	assert(at != NULL);
	at += strlen(start);
	assert(strcspn(at, "<") < room);
	snprintf(out, room, "%.*s", (int)strcspn(at, "<"), at);
}

/* The credentials in an answer to AssumeRole. */
static inline struct client client_of(const struct http_req *req)
{
	struct client c = { .region = NULL };

	element_copy(req, "<AccessKeyId>", c.id, sizeof c.id);
	element_copy(req, "<SecretAccessKey>", c.secret, sizeof c.secret);
	element_copy(req, "<SessionToken>", c.token, sizeof c.token);
	return c;
}

#endif
