#include "template/template_node.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define BLOCK_BYTES 65536
#define VISIT_BYTES 32 /* budget charged for visiting a node, besides its text */
#define MESSAGE_MAX 700
#define CHOICES_MAX 12

struct template_block {
	struct template_block *next;
	size_t n, used;
	alignas(void *) uint8_t p[];
};

void template_node_fini(struct template_tree *t)
{
	while (t->blocks != NULL) {
		struct template_block *next = t->blocks->next;

		free(t->blocks);
		t->blocks = next;
	}
	free(t->error);
	buf_fini(&t->repeats);
}

/* --- messages */

/* One line, with its position and its newline; to be freed. */
__attribute__((format(printf, 2, 0))) static char *message(const struct template_node *at, const char *fmt, va_list ap)
{
	char text[MESSAGE_MAX];

	vsnprintf(text, sizeof text, fmt, ap);
	for (char *p = text; (p = strchr(p, '\n')) != NULL;)
		*p = ' ';
	return mem_fmt("%.*s: line %u: %s\n", MESSAGE_MAX, at->file, at->line, text);
}

char *template_node_choices(const struct template_node *node)
{
	struct buf all = { 0 };

	for (size_t i = 0; i < node->n && i < CHOICES_MAX; i++)
		buf_fmt(&all, "%s%.40s", i > 0 ? ", " : "",
		        (node->v[i].key != NULL ? node->v[i].key : node->v[i].value)->text);
	buf_str(&all, node->n == 0 ? "none" : node->n > CHOICES_MAX ? ", ..." : "");
	return buf_take_str(&all);
}

void template_node_report(struct buf *report, const char *text)
{
	report->max = TEMPLATE_REPORT_BYTES_MAX;
	for (const char *end; !report->over && (end = strchr(text, '\n')) != NULL; text = end + 1) {
		size_t n = (size_t)(end - text) + 1;

		if (report->n == 0 || memmem(report->p, report->n, text, n) == NULL)
			buf_put(report, text, n);
	}
}

void template_node_remark(struct buf *report, const struct template_node *at, const char *fmt, ...)
{
	va_list ap;
	char *line;

	if (report->over)
		return;
	va_start(ap, fmt);
	line = message(at, fmt, ap);
	va_end(ap);
	template_node_report(report, line);
	free(line);
}

void template_node_fail(struct template_tree *t, const struct template_node *at, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (t->error == NULL)
		t->error = message(at, fmt, ap);
	va_end(ap);
}

/* --- the budget */

bool template_node_spend(struct template_tree *t, const struct template_node *at, size_t n)
{
	bool over = n > TEMPLATE_BUDGET_BYTES_MAX - t->spent;

	if (over)
		template_node_fail(t, at,
		                   "the file's values take more than %zu MB, with aliases and references expanded",
		                   TEMPLATE_BUDGET_BYTES_MAX >> 20);
	t->spent = over ? TEMPLATE_BUDGET_BYTES_MAX : t->spent + n;
	return t->error == NULL;
}

bool template_node_enter(struct template_tree *t, const struct template_node *node)
{
	if (t->depth == TEMPLATE_DEPTH_MAX)
		template_node_fail(t, node, "this value refers to itself, or is nested more than %d levels deep",
		                   TEMPLATE_DEPTH_MAX);
	if (!template_node_spend(t, node, VISIT_BYTES + node->length))
		return false;
	t->depth++;
	return true;
}

void template_node_leave(struct template_tree *t)
{
	t->depth--;
}

/* Allocate zeroed memory.  This succeeds even if the budget is spent: the caller stops at its next node. */
static void *allocate(struct template_tree *t, const struct template_node *at, size_t n)
{
	struct template_block *b = t->blocks;
	bool large = n > BLOCK_BYTES / 8;

	n = (n + alignof(void *) - 1) & ~(alignof(void *) - 1);
	template_node_spend(t, at, n);
	if (b == NULL || n > b->n - b->used) {
		/* A large value gets a block of its own, after the one that is being filled. */
		struct template_block **link = large && b != NULL ? &b->next : &t->blocks;

		b = mem_new(sizeof *b + (large ? n : BLOCK_BYTES));
		b->n = large ? n : BLOCK_BYTES;
		b->next = *link;
		*link = b;
	}
	b->used += n;
	return b->p + b->used - n;
}

/* --- making nodes */

static struct template_node *new_node(struct template_tree *t, const struct template_node *at, enum template_kind kind)
{
	struct template_node *node = allocate(t, at, sizeof *node);

	*node = (struct template_node){ .kind = kind, .line = at->line, .file = at->file, .text = "" };
	return node;
}

const struct template_node *template_node_scalar(struct template_tree *t, const struct template_node *at,
                                                 enum template_kind kind, struct bytes text)
{
	struct template_node *node = new_node(t, at, kind);

	if (text.n > 0 && t->error == NULL) {
		node->text = memcpy(allocate(t, at, text.n + 1), text.p, text.n);
		node->length = text.n;
	}
	return node;
}

const struct template_node *template_node_string(struct template_tree *t, const struct template_node *at,
                                                 const char *text)
{
	return template_node_scalar(t, at, TEMPLATE_STRING, bytes_str(text));
}

const struct template_node *template_node_unknown(struct template_tree *t, const struct template_node *at,
                                                  const char *fmt, ...)
{
	const struct template_node *node;
	va_list ap;
	char *line;

	va_start(ap, fmt);
	line = message(at, fmt, ap);
	va_end(ap);
	node = template_node_scalar(t, at, TEMPLATE_UNKNOWN, bytes_str(line));
	free(line);
	return node;
}

const struct template_node *template_node_recover(struct template_tree *t, const struct template_node *at)
{
	const struct template_node *node;
	char *error = t->error;

	t->error = NULL;
	node = template_node_scalar(t, at, TEMPLATE_UNKNOWN, bytes_str(error));
	free(error);
	return node;
}

const struct template_node *template_node_doubts(struct template_tree *t, const struct template_node *a,
                                                 const struct template_node *b)
{
	const struct template_node *both;
	struct buf reasons = { 0 };

	if (!template_node_is(a, TEMPLATE_UNKNOWN))
		return template_node_is(b, TEMPLATE_UNKNOWN) ? b : NULL;
	if (!template_node_is(b, TEMPLATE_UNKNOWN))
		return a;
	template_node_report(&reasons, a->text);
	template_node_report(&reasons, b->text);
	both = template_node_scalar(t, a, TEMPLATE_UNKNOWN, buf_view(&reasons));
	buf_fini(&reasons);
	return both;
}

void template_node_add(struct template_tree *t, struct buf *members, const struct template_node *key,
                       const struct template_node *value)
{
	struct template_member m = { key, value };

	/* The budget is spent before the buffer is full. */
	if (template_node_spend(t, value, 2 * sizeof m))
		buf_put(members, &m, sizeof m);
}

static int by_key(const void *a, const void *b)
{
	const struct template_member *x = a, *y = b;

	return bytes_cmp(template_node_text(x->key), template_node_text(y->key));
}

static int by_key_and_line(const void *a, const void *b)
{
	const struct template_member *x = a, *y = b;
	int order = by_key(a, b);

	return order != 0 ? order : (x->key->line > y->key->line) - (x->key->line < y->key->line);
}

static bool is_same(struct template_tree *t, const struct template_node *a, const struct template_node *b)
{
	bool same = a->kind == b->kind && a->n == b->n;

	if (!same || !template_node_enter(t, a))
		return false;
	same = bytes_eq(template_node_text(a), template_node_text(b));
	for (size_t i = 0; same && i < a->n; i++)
		same = template_node_spend(t, a, template_node_text(a->v[i].key).n) &&
		       by_key(&a->v[i], &b->v[i]) == 0 && is_same(t, a->v[i].value, b->v[i].value);
	template_node_leave(t);
	return same;
}

/* The value of the key that all n members have.  Parsers disagree on which one counts, so none does. */
static const struct template_node *repeated_value(struct template_tree *t, const struct template_member *v, size_t n)
{
	const struct template_node *why = template_node_unknown(t, v[1].key, "the key %.200s occurs twice; see line %u",
	                                                        v[1].key->text, v[0].key->line);
	struct template_node *node;
	size_t same = 1;

	template_node_report(&t->repeats, why->text);
	while (same < n && is_same(t, v[0].value, v[same].value))
		same++;
	if (same == n)
		return v[0].value;
	node = new_node(t, why, TEMPLATE_UNKNOWN);
	*node = *why;
	node->v = memcpy(allocate(t, why, n * sizeof *v), v, n * sizeof *v);
	node->n = n;
	return node;
}

/* Sort the members of a map, and leave one for each key.  Returns their number. */
static size_t sort_members(struct template_tree *t, struct template_member *v, size_t n)
{
	size_t kept = 0;

	qsort(v, n, sizeof *v, by_key_and_line);
	for (size_t i = 0, end = 1; i < n && t->error == NULL; i = end++) {
		struct template_member m = v[i];

		while (end < n && by_key(&m, &v[end]) == 0)
			end++;
		if (end - i > 1)
			m.value = repeated_value(t, v + i, end - i);
		v[kept++] = m;
	}
	return kept;
}

const struct template_node *template_node_close(struct template_tree *t, const struct template_node *at,
                                                enum template_kind kind, struct buf *members)
{
	struct template_node *node = new_node(t, at, kind);

	if (members->n > 0 && t->error == NULL) {
		struct template_member *v = memcpy(allocate(t, at, members->n), members->p, members->n);

		node->v = v;
		node->n = members->n / sizeof *v;
		if (kind == TEMPLATE_MAP)
			node->n = sort_members(t, v, node->n);
	}
	buf_fini(members);
	return node;
}

/* Charge for the key too: sorting a map takes longer with long keys. */
static bool add_again(struct template_tree *t, struct buf *members, const struct template_node *key,
                      const struct template_node *value)
{
	template_node_add(t, members, key, value);
	return template_node_spend(t, value, key != NULL ? key->length : 0);
}

const struct template_node *template_node_merge(struct template_tree *t, const struct template_node *a,
                                                const struct template_node *b)
{
	struct buf members = { 0 };
	bool ok = true;

	if (b == NULL)
		return a;
	for (size_t i = 0, k = 0; ok && (i < a->n || k < b->n);) {
		int order = i == a->n ? 1 : k == b->n ? -1 : by_key(&a->v[i], &b->v[k]);
		const struct template_member *m = order <= 0 ? &a->v[i++] : &b->v[k];

		k += order >= 0;
		ok = add_again(t, &members, m->key, m->value);
	}
	return template_node_close(t, a, TEMPLATE_MAP, &members);
}

const struct template_node *template_node_with(struct template_tree *t, const struct template_node *map,
                                               const char *key, const struct template_node *value)
{
	const struct template_node *at = map != NULL ? map : value;
	struct buf one = { 0 };

	if (value == NULL || (map != NULL && map->kind != TEMPLATE_MAP))
		return map;
	template_node_add(t, &one, template_node_string(t, value, key), value);
	return template_node_merge(t, template_node_close(t, at, TEMPLATE_MAP, &one), map);
}

const struct template_node *template_node_without(struct template_tree *t, const struct template_node *map,
                                                  const char *key)
{
	return template_node_get(map, key) != NULL ? template_node_with(t, map, key, new_node(t, map, TEMPLATE_NULL))
	                                           : map;
}

const struct template_node *template_node_each(struct template_tree *t, const struct template_node *node,
                                               const struct template_node *(*each)(void *arg,
                                                                                   const struct template_node *value),
                                               void *arg)
{
	struct buf members = { 0 };
	bool ok = true;

	for (size_t i = 0; ok && i < node->n; i++)
		ok = add_again(t, &members, node->v[i].key, each(arg, node->v[i].value));
	return template_node_close(t, node, node->kind, &members);
}

/* --- looking at nodes */

bool template_node_is(const struct template_node *node, enum template_kind kind)
{
	return node != NULL && node->kind == kind;
}

bool template_node_is_text(const struct template_node *node)
{
	return template_node_is(node, TEMPLATE_STRING) || template_node_is(node, TEMPLATE_WORD);
}

struct bytes template_node_text(const struct template_node *node)
{
	return node != NULL ? (struct bytes){ (const uint8_t *)node->text, node->length } : BYTES_LIT("");
}

bool template_node_says(const struct template_node *node, const char *text)
{
	return template_node_is_text(node) && bytes_is(template_node_text(node), text);
}

bool template_node_is_one_of(const struct template_node *node, const char *const *texts)
{
	while (*texts != NULL && !template_node_says(node, *texts))
		texts++;
	return *texts != NULL;
}

const struct template_node *template_node_find(const struct template_node *map, struct bytes key)
{
	const struct template_node name = { .text = (const char *)key.p, .length = key.n };
	const struct template_member wanted = { &name, NULL }, *found;

	if (template_node_is(map, TEMPLATE_UNKNOWN))
		return map;
	if (!template_node_is(map, TEMPLATE_MAP) || map->n == 0)
		return NULL;
	found = bsearch(&wanted, map->v, map->n, sizeof wanted, by_key);
	return found != NULL && found->value->kind != TEMPLATE_NULL ? found->value : NULL;
}

const struct template_node *template_node_get(const struct template_node *map, const char *key)
{
	return template_node_find(map, bytes_str(key));
}

size_t template_node_count(const struct template_node *list)
{
	return template_node_is(list, TEMPLATE_LIST) ? list->n : 0;
}
