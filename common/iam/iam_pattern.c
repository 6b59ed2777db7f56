#include "iam/iam_pattern.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"

struct parts {
	struct iam_part *v;
	size_t n;
};

static uint8_t lower(uint8_t c)
{
	return c >= 'A' && c <= 'Z' ? c | 0x20 : c;
}

bool iam_pattern_alike(struct bytes a, struct bytes b)
{
	if (a.n != b.n)
		return false;
	for (size_t i = 0; i < a.n; i++)
		if (lower(a.p[i]) != lower(b.p[i]))
			return false;
	return true;
}

/* The number of bytes before the first c. */
static size_t before(struct bytes v, char c)
{
	const uint8_t *found = v.n > 0 ? memchr(v.p, c, v.n) : NULL;

	return found != NULL ? (size_t)(found - v.p) : v.n;
}

static void add(struct parts *parts, enum iam_part_kind kind, struct bytes text)
{
	struct iam_part *last = parts->n > 0 ? &parts->v[parts->n - 1] : NULL;
	bool same = last != NULL && last->kind == kind;

	if (same && kind == IAM_PART_TEXT && last->text.p + last->text.n == text.p)
		last->text.n += text.n;
	else if (!same || kind != IAM_PART_RUN)
		MEM_PUSH(parts->v, parts->n, (struct iam_part){ .kind = kind, .text = text });
}

/* Takes "KEY}" or "KEY, 'DEFAULT'}" from *rest. */
static bool add_variable(struct parts *parts, struct iam_source *s, const struct iam_node *at, struct bytes *rest)
{
	size_t comma = before(*rest, ','), brace = before(*rest, '}');
	struct bytes name = text_trim((struct bytes){ rest->p, comma < brace ? comma : brace }), fallback = BYTES_NONE;

	if (brace == rest->n || name.n == 0)
		return false;
	if (comma < brace) {
		size_t quote = before(*rest, '\'');

		if (quote > brace || quote < comma ||
		    text_trim((struct bytes){ rest->p + comma + 1, quote - comma - 1 }).n > 0)
			return false;
		*rest = bytes_from(*rest, quote + 1);
		fallback = (struct bytes){ rest->p, before(*rest, '\'') };
		if (fallback.n == rest->n)
			return false;
		*rest = bytes_from(*rest, fallback.n + 1);
		brace = before(*rest, '}');
		if (brace == rest->n || text_trim((struct bytes){ rest->p, brace }).n > 0)
			return false;
	}
	*rest = bytes_from(*rest, brace + 1);
	if (fallback.p == NULL && (bytes_is(name, "*") || bytes_is(name, "?") || bytes_is(name, "$"))) {
		add(parts, IAM_PART_TEXT, name);
		return true;
	}
	add(parts, IAM_PART_VARIABLE, fallback);
	parts->v[parts->n - 1].key = iam_source_key(s, at, name);
	return true;
}

/* A variable may stand for several fields, so an ARN with one is taken to be whole. */
static void add_missing_fields(struct parts *parts)
{
	size_t colons = 0;

	for (size_t i = 0; i < parts->n; i++) {
		if (parts->v[i].kind == IAM_PART_VARIABLE)
			return;
		for (size_t k = 0; k < parts->v[i].text.n; k++)
			colons += parts->v[i].text.p[k] == ':';
	}
	for (; colons < IAM_PATTERN_ARN_COLONS; colons++) {
		add(parts, IAM_PART_TEXT, BYTES_LIT(":"));
		add(parts, IAM_PART_RUN, BYTES_NONE);
	}
}

bool iam_pattern_compile(struct iam_pattern *p, struct iam_source *s, const struct iam_node *string, unsigned flags)
{
	struct bytes rest = iam_source_keep(s, string->text);
	struct parts parts = { 0 };
	struct iam_part *kept;
	bool ok = true;

	while (ok && rest.n > 0) {
		bool variable = (flags & IAM_PATTERN_VARIABLES) && bytes_starts(rest, BYTES_LIT("${"));

		if (variable && s->variables) {
			rest = bytes_from(rest, 2);
			ok = add_variable(&parts, s, string, &rest);
			continue;
		}
		if (variable)
			iam_source_warn(s, string,
			                "${...} is plain text here; variables need \"Version\": \"2012-10-17\"");
		if ((flags & IAM_PATTERN_WILDCARDS) && (rest.p[0] == '*' || rest.p[0] == '?'))
			add(&parts, rest.p[0] == '*' ? IAM_PART_RUN : IAM_PART_ONE, BYTES_NONE);
		else
			add(&parts, IAM_PART_TEXT, (struct bytes){ rest.p, 1 });
		rest = bytes_from(rest, 1);
	}
	if (flags & IAM_PATTERN_ARN)
		add_missing_fields(&parts);
	kept = iam_source_new(s, parts.n * sizeof *kept);
	for (size_t i = 0; i < parts.n; i++)
		kept[i] = parts.v[i];
	*p = (struct iam_pattern){ kept, kept + parts.n, (flags & IAM_PATTERN_ANY_CASE) != 0,
		                   (flags & IAM_PATTERN_ARN) != 0 };
	free(parts.v);
	return ok || iam_source_fail(s, string, "%s has a malformed variable; write ${KEY} or ${KEY, 'DEFAULT'}",
	                             iam_source_quote(s, string->text));
}

bool iam_pattern_has(const struct iam_pattern *p, enum iam_part_kind kind)
{
	for (const struct iam_part *part = p->part; part < p->end; part++)
		if (part->kind == kind)
			return true;
	return false;
}

size_t iam_pattern_last_field(struct bytes arn)
{
	size_t at = 0;

	for (int i = 0; i < IAM_PATTERN_ARN_COLONS; i++) {
		at += before(bytes_from(arn, at), ':');
		if (at++ == arn.n)
			return 0;
	}
	return at;
}

bool iam_pattern_last_prefix(const struct iam_pattern *p, struct bytes *prefix)
{
	size_t colons = 0;

	for (const struct iam_part *part = p->part; part < p->end && part->kind != IAM_PART_VARIABLE; part++)
		for (size_t i = 0; i < part->text.n; i++)
			if (part->text.p[i] == ':' && ++colons == IAM_PATTERN_ARN_COLONS) {
				*prefix = bytes_from(part->text, i + 1);
				return true;
			}
	return false;
}

/* A subject, and how far it has been matched. */
struct scan {
	const uint8_t *at, *last_field, *end;
};

static bool wildcard_takes(const struct scan *s)
{
	return s->at < s->end && (*s->at != ':' || s->at >= s->last_field);
}

static bool is_continuation(uint8_t c)
{
	return (c & 0xc0) == 0x80;
}

static bool take_character(struct scan *s)
{
	if (!wildcard_takes(s) || is_continuation(*s->at))
		return false;
	do
		s->at++;
	while (s->at < s->end && is_continuation(*s->at));
	return true;
}

bool iam_pattern_resolve(const struct iam_part *variable, struct iam_context *c, struct bytes *text)
{
	struct iam_values values = iam_context_values(c, &variable->key);

	if (values.n > 0 && (IAM_KEY_BIT(variable->key.id) & IAM_KEYS_MULTIVALUED))
		return false;
	*text = values.n > 0 ? values.v[0] : variable->text;
	return values.n > 0 || variable->text.p != NULL;
}

static bool take(const struct iam_pattern *p, const struct iam_part *part, struct iam_context *c, struct scan *s)
{
	struct bytes text = part->text;

	c->steps += IAM_CONTEXT_CALL_STEPS;
	if (part->kind == IAM_PART_ONE)
		return take_character(s);
	if (part->kind == IAM_PART_VARIABLE && !iam_pattern_resolve(part, c, &text))
		return false;
	if (text.n > (size_t)(s->end - s->at))
		return false;
	c->steps += text.n;
	if (p->any_case ? !iam_pattern_alike(text, (struct bytes){ s->at, text.n })
	                : text.n > 0 && memcmp(text.p, s->at, text.n) != 0)
		return false;
	s->at += text.n;
	return true;
}

/* Lets a star take the bytes at which the part after it cannot begin, unless a colon may be in its way. */
static void skip(const struct iam_pattern *p, const struct iam_part *next, struct iam_context *c, struct scan *s)
{
	size_t n;

	if (next->kind != IAM_PART_TEXT || p->any_case || (s->at < s->last_field && next->text.p[0] != ':'))
		return;
	n = before((struct bytes){ s->at, (size_t)(s->end - s->at) }, (char)next->text.p[0]);
	s->at += n;
	c->steps += n;
}

/*
 * After a mismatch only the latest star takes more.  To lengthen an earlier one would move the latest to the right
 * within its field, where it has been or will be anyway.
 */
bool iam_pattern_matches(const struct iam_pattern *p, struct iam_context *c, struct bytes subject, size_t last_field)
{
	const uint8_t *begin = subject.n > 0 ? subject.p : (const uint8_t *)"", *star_end = NULL;
	struct scan s = { begin, begin + last_field, begin + subject.n };
	const struct iam_part *part = p->part, *after_star = NULL;

	for (;;) {
		if (part == p->end) {
			if (s.at == s.end)
				return true;
		} else if (part->kind == IAM_PART_RUN) {
			after_star = ++part;
			if (part == p->end)
				return s.at >= s.last_field;
			skip(p, part, c, &s);
			star_end = s.at;
			continue;
		} else if (take(p, part, c, &s)) {
			part++;
			continue;
		}
		if (after_star == NULL || iam_context_is_spent(c))
			return false;
		s.at = star_end;
		if (!wildcard_takes(&s))
			return false;
		s.at++;
		part = after_star;
		skip(p, part, c, &s);
		star_end = s.at;
	}
}
