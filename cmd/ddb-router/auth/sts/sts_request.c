#include "auth/sts/sts_request.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"

#define INVALID "ValidationError"
#define SHOWN_BYTES_MAX 200 /* of a value in a message */

/* The model's constraints on a string. */
struct shape {
	bool required;
	size_t min, max;     /* characters */
	const char *others;  /* allowed beside ASCII's letters and digits; NULL: everything */
	bool any_script;     /* all beyond ASCII is allowed, since ddb has no Unicode tables */
	const char *pattern; /* as the service words that */
};

static const struct shape role_arn = { true, 20, 2048, NULL, true, NULL };
static const struct shape session_name = { true, 2, 64, "_+=,.@-", false, "[\\w+=,.@-]*" };
static const struct shape external_id = { false, 2, 1224, "_+=,.@:/-", false, "[\\w+=,.@:\\/-]*" };
static const struct shape policy = { false, 1, IAM_POLICY_SESSION_BYTES_MAX, NULL, true, NULL };
static const struct shape tag_key = { true, 1, 128, " _.:/=+-@", true, "[\\p{L}\\p{Z}\\p{N}_.:/=+\\-@]+" };
static const struct shape tag_value = { true, 0, 256, " _.:/=+-@", true, "[\\p{L}\\p{Z}\\p{N}_.:/=+\\-@]*" };

/* --- constraints -------------------------------------------------------------------------------------------------- */

struct failures {
	unsigned n;
	struct buf text;
};

/* The caller appends the rest of the sentence. */
static struct buf *fail(struct failures *f, const char *member, struct bytes v)
{
	buf_str(&f->text, f->n++ > 0 ? "; Value " : "Value ");
	if (v.p == NULL)
		buf_str(&f->text, "null");
	else
		buf_fmt(&f->text, "'%.*s'", BYTES_ARG(text_cut(v, SHOWN_BYTES_MAX)));
	buf_fmt(&f->text, " at '%s' failed to satisfy constraint: Member must ", member);
	return &f->text;
}

static bool is_allowed(const struct shape *s, uint8_t c)
{
	return c >= 0x80 ? s->any_script : s->others == NULL || isalnum(c) || (c != 0 && strchr(s->others, c) != NULL);
}

static struct bytes checked(struct failures *f, const char *member, struct bytes v, const struct shape *s)
{
	size_t characters = 0;
	bool matches = true;

	if (v.p == NULL) {
		if (s->required)
			buf_str(fail(f, member, v), "not be null");
		return v;
	}
	for (size_t i = 0; i < v.n; i++) {
		characters += (v.p[i] & 0xc0) != 0x80;
		matches &= is_allowed(s, v.p[i]);
	}
	if (!matches)
		buf_fmt(fail(f, member, v), "satisfy regular expression pattern: %s", s->pattern);
	if (characters < s->min)
		buf_fmt(fail(f, member, v), "have length greater than or equal to %zu", s->min);
	if (characters > s->max)
		buf_fmt(fail(f, member, v), "have length less than or equal to %zu", s->max);
	return v;
}

static uint64_t checked_duration(struct failures *f, struct bytes v)
{
	bool negative = v.n > 1 && v.p[0] == '-', digits = v.n > 0;
	uint64_t s = 0;

	if (v.p == NULL)
		return STS_REQUEST_DURATION_S_DEFAULT;
	for (size_t i = negative; digits && i < v.n; i++) {
		digits = isdigit(v.p[i]);
		if (digits && s <= ACCESS_SESSION_S_MAX)
			s = 10 * s + (v.p[i] - '0');
	}
	if (!digits)
		buf_str(fail(f, "durationSeconds", v), "be a whole number");
	else if (negative || s < STS_REQUEST_DURATION_S_MIN)
		buf_fmt(fail(f, "durationSeconds", v), "have value greater than or equal to %d",
		        STS_REQUEST_DURATION_S_MIN);
	else if (s > ACCESS_SESSION_S_MAX)
		buf_fmt(fail(f, "durationSeconds", v), "have value less than or equal to %d", ACCESS_SESSION_S_MAX);
	return s;
}

/* --- tags --------------------------------------------------------------------------------------------------------- */

static struct bytes take_tag_part(struct form *form, size_t number, const char *part)
{
	char name[64];

	snprintf(name, sizeof name, "Tags.member.%zu.%s", number, part);
	return form_take(form, name);
}

/* Tags after a gap in the numbers are left in the form, and so refused. */
static void read_tags(struct form *form, struct failures *f, struct session_token *t)
{
	for (size_t number = 1;; number++) {
		struct iam_tag tag = { take_tag_part(form, number, "Key"), take_tag_part(form, number, "Value") };
		char member[64];

		if (tag.key.p == NULL && tag.value.p == NULL)
			return;
		if (t->tags_n == SESSION_TOKEN_TAGS_MAX) {
			buf_fmt(fail(f, "tags", BYTES_LIT("[...]")), "have length less than or equal to %d",
			        SESSION_TOKEN_TAGS_MAX);
			return;
		}
		snprintf(member, sizeof member, "tags.%zu.member.key", number);
		checked(f, member, tag.key, &tag_key);
		snprintf(member, sizeof member, "tags.%zu.member.value", number);
		checked(f, member, tag.value, &tag_value);
		t->tag[t->tags_n++] = tag;
	}
}

static bool has_tag_twice(const struct session_token *t)
{
	for (size_t i = 0; i < t->tags_n; i++)
		for (size_t j = 0; j < i; j++)
			if (iam_key_same_tag(t->tag[i].key, t->tag[j].key))
				return true;
	return false;
}

/* --- the request -------------------------------------------------------------------------------------------------- */

/* SDKs send an empty list as its bare name. */
static bool check_nothing_left(struct form *form, struct buf *why)
{
	static const char *const lists[] = { "PolicyArns", "ProvidedContexts", "Tags", "TransitiveTagKeys" };
	const struct form_parameter *left;
	struct bytes name = BYTES_NONE;

	for (size_t i = 0; i < ARRAY_LEN(lists); i++)
		if (form_take(form, lists[i]).n > 0)
			name = bytes_str(lists[i]);
	left = form_left(form);
	if (left == NULL && name.n == 0)
		return true;
	buf_fmt(why,
	        "The parameter %.*s is not supported. AssumeRole takes RoleArn, RoleSessionName, DurationSeconds, "
	        "ExternalId, Policy and Tags",
	        BYTES_ARG(text_cut(left != NULL ? left->name : name, SHOWN_BYTES_MAX)));
	return false;
}

static bool check_policy(struct bytes text, struct buf *why)
{
	struct iam_policy_error e;
	struct iam_policy *p = iam_policy_new(IAM_POLICY_SESSION, text, &e);
	bool ok = p != NULL && iam_policy_check(p, NULL, NULL, &e);

	if (!ok)
		buf_fmt(why, "Syntax errors in policy: %s", e.message);
	iam_policy_free(p);
	return ok;
}

static const char *check_session(const struct session_token *t, struct buf *why)
{
	size_t packed = session_token_packed_bytes(t);

	if (has_tag_twice(t)) {
		buf_str(why, "Duplicate tag keys found. Please note that Tag keys are case insensitive.");
		return "InvalidParameterValue";
	}
	if (t->policy.n > 0 && !check_policy(t->policy, why))
		return "MalformedPolicyDocument";
	if (packed <= SESSION_TOKEN_PACKED_BYTES_MAX)
		return NULL;
	buf_fmt(why, "The session's policy and tags take %zu bytes, and a token has room for %d", packed,
	        SESSION_TOKEN_PACKED_BYTES_MAX);
	return "PackedPolicyTooLarge";
}

const char *sts_request_read(struct form *form, struct sts_request *out, struct buf *why)
{
	struct failures f = { .n = 0 };

	*out = (struct sts_request){ .duration_s = 0 };
	out->role_arn = checked(&f, "roleArn", form_take(form, "RoleArn"), &role_arn);
	out->session.name = checked(&f, "roleSessionName", form_take(form, "RoleSessionName"), &session_name);
	out->session.policy = checked(&f, "policy", form_take(form, "Policy"), &policy);
	out->duration_s = checked_duration(&f, form_take(form, "DurationSeconds"));
	read_tags(form, &f, &out->session);
	out->external_id = checked(&f, "externalId", form_take(form, "ExternalId"), &external_id);
	if (f.n > 0) {
		buf_fmt(why, "%u validation error%s detected: ", f.n, f.n > 1 ? "s" : "");
		buf_bytes(why, buf_view(&f.text));
		buf_fini(&f.text);
		return INVALID;
	}
	return check_nothing_left(form, why) ? check_session(&out->session, why) : INVALID;
}
