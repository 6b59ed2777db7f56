#include "iam/iam_source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/escape.h"
#include "base/mem.h"
#include "base/text.h"

#define CAUSE_MAX 384 /* leaves room for the place, or for the service's beginning */

static void *pool_new(struct iam_pool *pool, size_t n)
{
	void *block = mem_new(n);

	if ((pool->n & (pool->n - 1)) == 0) /* 0 or a power of two: full */
		pool->block = mem_resize(pool->block, (2 * pool->n + 1) * sizeof *pool->block);
	return pool->block[pool->n++] = block;
}

void iam_source_free_pool(struct iam_pool *pool)
{
	while (pool->n > 0)
		free(pool->block[--pool->n]);
	free(pool->block);
}

void *iam_source_new(struct iam_source *s, size_t n)
{
	return pool_new(s->pool, n);
}

struct bytes iam_source_keep(struct iam_source *s, struct bytes v)
{
	return v.n == 0 ? BYTES_LIT("") : (struct bytes){ memcpy(iam_source_new(s, v.n + 1), v.p, v.n), v.n };
}

/* Reads the value that begins with the current token.  The reader limits the depth. */
static struct iam_node *read_node(struct iam_source *s)
{
	struct json_read *r = &s->json;
	struct iam_node *node = pool_new(&s->nodes, sizeof *node);
	const struct iam_node **link = &node->first;

	node->token = r->token;
	node->at = json_read_where(r);
	if (r->token == JSON_STRING || r->token == JSON_NUMBER)
		node->text = r->str;
	if (r->token == JSON_TRUE || r->token == JSON_FALSE)
		node->text = bytes_str(r->token == JSON_TRUE ? "true" : "false");
	if (r->token != JSON_OBJECT && r->token != JSON_ARRAY)
		return node;
	while (json_read_next(r) != JSON_ERROR && r->token != JSON_OBJECT_END && r->token != JSON_ARRAY_END) {
		struct bytes name = BYTES_NONE;
		struct iam_node *child;

		if (r->token == JSON_KEY) {
			name = r->str;
			json_read_next(r);
		}
		child = read_node(s);
		child->name = name;
		*link = child;
		link = &child->next;
		node->n++;
	}
	return node;
}

bool iam_source_init(struct iam_source *s, struct bytes text, struct iam_pool *pool, struct iam_policy_error *e)
{
	*s = (struct iam_source){ .text = text, .pool = pool, .error = e, .line = 1 };
	json_read_init(&s->json, text, IAM_SOURCE_DEPTH_MAX);
	json_read_next(&s->json);
	s->root = read_node(s);
	if (json_read_finish(&s->json))
		return true;
	iam_source_fail(s, &(struct iam_node){ .at = s->json.error_at }, "%s%s",
	                bytes_starts(bytes_str(s->json.error), BYTES_LIT("invalid JSON")) ? "" : "invalid JSON: ",
	                s->json.error);
	return iam_source_service(s, IAM_SOURCE_DOCUMENT "This policy contains invalid Json");
}

void iam_source_fini(struct iam_source *s)
{
	json_read_fini(&s->json);
	buf_fini(&s->warnings);
	iam_source_free_pool(&s->nodes);
}

const struct iam_node *iam_source_member(const struct iam_node *object, const char *name)
{
	const struct iam_node *member = object->first;

	while (member != NULL && !bytes_is(member->name, name))
		member = member->next;
	return member;
}

const struct iam_node *iam_source_first(const struct iam_node *list)
{
	return list->token == JSON_ARRAY ? list->first : list;
}

const struct iam_node *iam_source_next(const struct iam_node *list, const struct iam_node *element)
{
	return list->token == JSON_ARRAY ? element->next : NULL;
}

size_t iam_source_count(const struct iam_node *list)
{
	return list->token == JSON_ARRAY ? list->n : 1;
}

bool iam_source_strings(struct iam_source *s, const struct iam_node *member, bool scalars)
{
	if (iam_source_count(member) == 0)
		return iam_source_fail(s, member, "%s is an empty list; it needs at least one value",
		                       iam_source_quote(s, member->name));
	for (const struct iam_node *v = iam_source_first(member); v != NULL; v = iam_source_next(member, v)) {
		bool scalar = v->token == JSON_NUMBER || v->token == JSON_TRUE || v->token == JSON_FALSE;

		if (v->token != JSON_STRING && !(scalars && scalar))
			return iam_source_fail(s, v, "%s must be a string or a list of strings",
			                       iam_source_quote(s, member->name));
	}
	return true;
}

/* Is the key of another service, whose actions the statement has, too? */
static bool is_foreign_key(const struct iam_source *s, struct bytes name)
{
	struct bytes service = text_take_until(&name, ':');

	if (bytes_is(service, "sts") || iam_action_resembles_dynamodb(service))
		return false;
	for (const struct iam_node *v = iam_source_first(s->actions); v != NULL; v = iam_source_next(s->actions, v)) {
		struct bytes action = v->text;

		if (bytes_eq(text_take_until(&action, ':'), service))
			return true;
	}
	return false;
}

static void note_unknown_key(struct iam_source *s, const struct iam_node *at, struct bytes name)
{
	const char *nearest = s->misspelling == NULL ? iam_key_nearest(name) : NULL;

	if (!is_foreign_key(s, name))
		iam_source_warn(s, at, "no request has the condition key %s; ddb-policy(5) lists the keys",
		                iam_source_quote(s, name));
	if (nearest != NULL)
		s->misspelling = iam_source_note(s, at, "DynamoDB has no condition key %s; did you mean %s?",
		                                 iam_source_quote(s, name), nearest);
}

struct iam_context_key iam_source_key(struct iam_source *s, const struct iam_node *at, struct bytes name)
{
	struct iam_context_key key;

	key.id = iam_key_find(name, &key.tag);
	key.tag = iam_source_keep(s, key.tag);
	if (key.id == IAM_KEY_UNKNOWN)
		note_unknown_key(s, at, name);
	else
		s->keys |= IAM_KEY_BIT(key.id);
	return key;
}

const char *iam_source_quote(struct iam_source *s, struct bytes v)
{
	size_t n = 0;

	s->quoted[n++] = '"';
	while (v.n > 0 && n < IAM_SOURCE_QUOTE_MAX)
		n += escape_next(&v, s->quoted + n);
	snprintf(s->quoted + n, sizeof s->quoted - n, "%s\"", v.n > 0 ? "..." : "");
	return s->quoted;
}

static size_t line_of(struct iam_source *s, size_t at)
{
	while (s->line_at < at && s->line_at < s->text.n)
		s->line += s->text.p[s->line_at++] == '\n';
	while (s->line_at > at)
		s->line -= s->text.p[--s->line_at] == '\n';
	return s->line;
}

/* Writes the place and the cause.  Returns where the cause begins. */
__attribute__((format(printf, 4, 0))) static size_t describe(struct iam_source *s, const struct iam_node *at,
                                                             char out[IAM_POLICY_MESSAGE_MAX], const char *fmt,
                                                             va_list ap)
{
	size_t n = (size_t)snprintf(out, IAM_POLICY_MESSAGE_MAX, "line %zu: ", line_of(s, at->at));

	if (s->statement > 0)
		n += (size_t)snprintf(out + n, IAM_POLICY_MESSAGE_MAX - n, "Statement %u: ", s->statement);
	vsnprintf(out + n, CAUSE_MAX, fmt, ap);
	return n;
}

const char *iam_source_note(struct iam_source *s, const struct iam_node *at, const char *fmt, ...)
{
	char text[IAM_POLICY_MESSAGE_MAX];
	va_list ap;

	va_start(ap, fmt);
	describe(s, at, text, fmt, ap);
	va_end(ap);
	return (const char *)iam_source_keep(s, bytes_str(text)).p;
}

void iam_source_warn(struct iam_source *s, const struct iam_node *at, const char *fmt, ...)
{
	char text[IAM_POLICY_MESSAGE_MAX];
	struct buf *all = &s->warnings;
	va_list ap;

	va_start(ap, fmt);
	describe(s, at, text, fmt, ap);
	va_end(ap);
	if (all->n > s->last_warning &&
	    bytes_is((struct bytes){ all->p + s->last_warning, all->n - s->last_warning - 1 }, text))
		return;
	s->last_warning = all->n;
	buf_fmt(all, "%s\n", text);
}

bool iam_source_fail(struct iam_source *s, const struct iam_node *at, const char *fmt, ...)
{
	char text[IAM_POLICY_MESSAGE_MAX];
	size_t cause;
	va_list ap;

	va_start(ap, fmt);
	cause = describe(s, at, text, fmt, ap);
	va_end(ap);
	strcpy(s->error->message, text);
	return iam_source_service(s, IAM_SOURCE_DOCUMENT "%s", text + cause);
}

bool iam_source_service(struct iam_source *s, const char *fmt, ...)
{
	size_t n = strlen(strcpy(s->error->service, IAM_SOURCE_INVALID));
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(s->error->service + n, sizeof s->error->service - n, fmt, ap);
	va_end(ap);
	return false;
}
