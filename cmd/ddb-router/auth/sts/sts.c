#include "auth/sts/sts.h"

#include <string.h>

#include "api/api_audit.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "auth/caller/callers.h"
#include "proto/format_level.h"
#include "auth/sts/sts_trust.h"

#define XMLNS " xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\""

struct call {
	struct api *api;
	struct http_req *http;
	const struct auth *auth;
	struct form form;
	struct buf why; /* the message of a refusal */
};

/* --- answers ------------------------------------------------------------------------------------------------------ */

/* text is UTF-8.  XML has no way to write most control characters. */
static void put_element(struct buf *out, const char *name, struct bytes text)
{
	buf_fmt(out, "<%s>", name);
	for (size_t i = 0; i < text.n; i++) {
		if (text.p[i] < ' ')
			buf_u8(out, ' ');
		else if (strchr("<>&", text.p[i]) != NULL)
			buf_fmt(out, "&#%d;", text.p[i]);
		else
			buf_u8(out, text.p[i]);
	}
	buf_fmt(out, "</%s>", name);
}

static void send_xml(struct http_req *http, int status, struct buf *out)
{
	http_answer(http, status, "text/xml", buf_view(out));
	text_forget(out);
}

static void refuse(struct http_req *http, int status, const char *code, struct bytes text)
{
	struct buf out = { 0 };

	buf_str(&out, "<ErrorResponse" XMLNS "><Error>");
	put_element(&out, "Type", bytes_str(status < 500 ? "Sender" : "Receiver"));
	put_element(&out, "Code", bytes_str(code));
	put_element(&out, "Message", text);
	buf_str(&out, "</Error></ErrorResponse>\n");
	send_xml(http, status, &out);
}

static void answer_identity(const struct call *c)
{
	const struct iam_caller *who = &c->auth->caller.iam;
	struct buf out = { 0 };

	buf_str(&out, "<GetCallerIdentityResponse" XMLNS "><GetCallerIdentityResult>");
	put_element(&out, "Arn", who->arn);
	put_element(&out, "UserId", who->id);
	put_element(&out, "Account", who->account);
	buf_str(&out, "</GetCallerIdentityResult></GetCallerIdentityResponse>\n");
	send_xml(c->http, 200, &out);
}

static void answer_session(const struct call *c, const struct session *s, size_t packed_bytes)
{
	struct buf out = { 0 };

	buf_room(&out, 2 * SESSION_TOKEN_BYTES_MAX); /* growing would leave copies of the secret behind */
	buf_str(&out, "<AssumeRoleResponse" XMLNS "><AssumeRoleResult><Credentials>");
	put_element(&out, "AccessKeyId", s->key.id);
	put_element(&out, "SecretAccessKey", s->key.secret);
	put_element(&out, "SessionToken", s->key.token);
	buf_str(&out, "<Expiration>");
	timestamp_print_seconds(&out, s->expires_s * 1000000); /* some clients know only whole seconds */
	buf_str(&out, "</Expiration></Credentials><AssumedRoleUser>");
	put_element(&out, "AssumedRoleId", s->iam.id);
	put_element(&out, "Arn", s->iam.arn);
	buf_str(&out, "</AssumedRoleUser>");
	if (packed_bytes > 0)
		buf_fmt(&out, "<PackedPolicySize>%zu</PackedPolicySize>",
		        (100 * packed_bytes - 1) / SESSION_TOKEN_PACKED_BYTES_MAX + 1);
	buf_str(&out, "</AssumeRoleResult></AssumeRoleResponse>\n");
	send_xml(c->http, 200, &out);
}

/* --- AssumeRole --------------------------------------------------------------------------------------------------- */

/* ddb's roles have no paths, so a path in the ARN is ignored.  With --any-key so is the account, as in tables' ARNs. */
static enum principals_found find_role(const struct router *r, struct bytes arn, const struct principal **role)
{
	const struct bytes start = BYTES_LIT("arn:aws:iam::"), kind = BYTES_LIT(":role/");
	struct cur c = cur_of(arn);
	bool ok = bytes_eq(cur_bytes(&c, start.n), start);
	const uint8_t *name;

	ok &= bytes_is(cur_bytes(&c, strlen(r->account)), r->account) || r->origin_check.any_key;
	ok &= bytes_eq(cur_bytes(&c, kind.n), kind);
	if (!ok)
		return PRINCIPALS_UNKNOWN;
	name = (const uint8_t *)memrchr(arn.p, '/', arn.n) + 1;
	return principals_named(r->principals, ACCESS_ROLE, (struct bytes){ name, (size_t)(arn.p + arn.n - name) },
	                        role);
}

static void audit(const struct call *c, const struct sts_trust_case *x, struct audit_line line)
{
	struct buf resources = { 0 };

	buf_lenbytes(&resources, x->role != NULL ? x->role->arn : x->request->role_arn);
	line.operation = BYTES_LIT("AssumeRole");
	line.resources = buf_view(&resources);
	api_audit_log(c->api->r, x->caller, x->source.ip, line);
	buf_fini(&resources);
}

/* The key's id ties later lines to this one. */
static void audit_session(const struct call *c, const struct sts_trust_case *x, const struct session *s)
{
	struct buf detail = { 0 };

	buf_fmt(&detail, "%.*s has key %.*s for %llu s", BYTES_ARG(s->iam.arn), BYTES_ARG(s->key.id),
	        (unsigned long long)x->request->duration_s);
	audit(c, x,
	      (struct audit_line){ .kind = AUDIT_SESSION, .outcome = BYTES_LIT("ok"), .detail = buf_view(&detail) });
	buf_fini(&detail);
}

/* Only root and the audit log learn the reason, because it tells whether the role exists. */
static bool check_trust(struct call *c, const struct sts_trust_case *x)
{
	struct sts_trust_verdict v = sts_trust_decide(x);
	struct buf reason = { 0 };

	if (v.outcome == IAM_ALLOWED)
		return true;
	if (x->role != NULL)
		iam_reason(&reason, v.action, v.outcome);
	else
		buf_str(&reason, "because there is no such role");
	audit(c, x,
	      (struct audit_line){ .kind = AUDIT_REFUSAL,
	                           .action = bytes_str(iam_action_name(v.action)),
	                           .outcome = BYTES_LIT("AccessDenied"),
	                           .detail = buf_view(&reason) });
	buf_fmt(&c->why, "User: %.*s is not authorized to perform: %s on resource: %.*s", BYTES_ARG(x->caller->iam.arn),
	        iam_action_name(v.action), BYTES_ARG(x->request->role_arn));
	if (caller_is_root(x->caller))
		buf_fmt(&c->why, " %.*s", BYTES_ARG(reason));
	buf_fini(&reason);
	return false;
}

static void begin_session(const struct call *c, const struct sts_trust_case *allowed)
{
	const struct access_seal *seal = principals_session_seal(c->api->r->principals);
	struct session_token t = allowed->request->session;
	struct buf token = { 0 }, issued = { 0 };
	struct cred_fresh key;
	struct session *s;

	if (seal == NULL || cred_make(&key) != 0) {
		refuse(c->http, 503, "ServiceUnavailable",
		       bytes_str(seal == NULL ? AUTH_BROKEN : "The router's system gives no random numbers"));
		return;
	}
	memcpy(key.id, "ASIA", 4); /* as AWS marks temporary keys */
	t.key_id = bytes_str(key.id);
	t.secret = bytes_str(key.secret);
	t.role = allowed->role->name;
	t.role_id = allowed->role->id;
	t.expires_s = allowed->wall_us / 1000000 + allowed->request->duration_s;
	t.origin = callers_origin(c->api->callers, allowed->caller, allowed->wall_us / 1000);
	timestamp_print(&issued, allowed->wall_us);
	if (t.tags_n < SESSION_TOKEN_TAGS_MAX || c->api->r->peers->level >= FORMAT_LEVEL_TOKEN_TIME)
		t.issued = buf_view(&issued);
	session_token_put(seal, &t, &token);
	s = session_new(&t, buf_view(&token), allowed->role, allowed->caller->iam.account);
	audit_session(c, allowed, s);
	answer_session(c, s, session_token_packed_bytes(&t));
	session_release(s);
	explicit_bzero(&key, sizeof key);
	buf_fini(&token);
	buf_fini(&issued);
}

/* NULL, or what is wrong. */
static const char *check_duration(const struct sts_trust_case *c)
{
	if (c->caller->session != NULL && c->request->duration_s > STS_CHAINED_S_MAX)
		return "The requested DurationSeconds exceeds the 1 hour session limit for roles assumed by role "
		       "chaining.";
	if (c->request->duration_s > c->role->session_s)
		return "The requested DurationSeconds exceeds the MaxSessionDuration set for this role.";
	return NULL;
}

static void assume_role(struct call *c)
{
	const struct router *r = c->api->r;
	struct sts_request request;
	struct sts_trust_case x = {
		.caller = &c->auth->caller,
		.request = &request,
		.source = auth_source_of(c->api, c->http, &c->auth->caller),
		.region = bytes_str(r->region), /* not the one of the signature, which the client may choose */
		.user_agent = httpmsg_header(http_msg(c->http), "user-agent", NULL),
		.referer = httpmsg_header(http_msg(c->http), "referer", NULL),
		.wall_us = clock_wall_us(),
	};
	const char *wrong = sts_request_read(&c->form, &request, &c->why);
	enum principals_found found;

	if (wrong != NULL) {
		refuse(c->http, 400, wrong, buf_view(&c->why));
		return;
	}
	found = find_role(r, request.role_arn, &x.role);
	if (found != PRINCIPALS_FOUND)
		x.role = NULL;
	if (principals_state(r->principals) != PRINCIPALS_FRESH) /* only root comes so far */
		refuse(c->http, 503, "ServiceUnavailable", BYTES_LIT(AUTH_NOT_FRESH));
	else if (found == PRINCIPALS_BROKEN)
		refuse(c->http, 503, "ServiceUnavailable", BYTES_LIT(AUTH_BROKEN));
	else if (!check_trust(c, &x))
		refuse(c->http, 403, "AccessDenied", buf_view(&c->why));
	else if ((wrong = check_duration(&x)) != NULL)
		refuse(c->http, 400, "ValidationError", bytes_str(wrong));
	else
		begin_session(c, &x);
}

/* --- dispatch ----------------------------------------------------------------------------------------------------- */

static bool run_action(struct call *c)
{
	struct bytes action = form_take(&c->form, "Action");
	bool is_identity = bytes_is(action, "GetCallerIdentity");

	if (c->auth->peer != NULL && !(is_identity && c->auth->has_root_key))
		return false;
	form_take(&c->form, "Version"); /* there has been only one */
	if (action.n == 0)
		refuse(c->http, 400, "MissingAction", BYTES_LIT("The request has no parameter Action"));
	else if (is_identity)
		answer_identity(c);
	else if (bytes_is(action, "AssumeRole"))
		assume_role(c);
	else
		refuse(c->http, 400, "InvalidAction",
		       BYTES_LIT("GetCallerIdentity and AssumeRole are the only actions of STS that ddb has"));
	return true;
}

bool sts_answer(struct api *a, struct http_req *http, const struct auth *auth, const struct auth_refusal *refusal)
{
	struct call c = { .api = a, .http = http, .auth = auth };
	bool answered = true;
	const char *wrong;

	if (refusal != NULL) {
		refuse(http, refusal->error.sts_status, refusal->error.sts_code, bytes_str(refusal->message));
		return true;
	}
	wrong = form_init(&c.form, http_msg(http)->query, http_msg(http)->body);
	if (wrong != NULL)
		refuse(http, 400, "MalformedQueryString", bytes_str(wrong));
	else
		answered = run_action(&c);
	form_fini(&c.form);
	buf_fini(&c.why);
	return answered;
}
