#include "expr/expr_subst.h"

#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/text.h"
#include "expr/expr_text.h"

void expr_subst_fini(struct expr_subst *s)
{
	free(s->names);
	free(s->values);
	*s = (struct expr_subst){ 0 };
}

static void add(struct expr_alias **list, size_t *n, size_t *cap, struct bytes alias, struct bytes to)
{
	MEM_GROW(*list, *n, *cap, 8);
	(*list)[(*n)++] = (struct expr_alias){ .alias = alias, .to = to };
}

void expr_subst_name(struct expr_subst *s, struct bytes alias, struct bytes name)
{
	assert(!s->sealed);
	s->bytes += alias.n + name.n;
	add(&s->names, &s->names_n, &s->names_cap, alias, name);
}

void expr_subst_value(struct expr_subst *s, struct bytes alias, struct bytes value)
{
	assert(!s->sealed);
	s->bytes += alias.n + value.n;
	add(&s->values, &s->values_n, &s->values_cap, alias, value);
}

static int compare_placeholders(const void *a, const void *b)
{
	return bytes_cmp(((const struct expr_alias *)a)->alias, ((const struct expr_alias *)b)->alias);
}

static bool well_formed(struct bytes alias, char first)
{
	return alias.n > 0 && alias.p[0] == first && text_is_word(bytes_from(alias, 1), "_", SIZE_MAX);
}

static bool check(const struct expr_alias *list, size_t n, char first, const char *what, struct buf *err)
{
	for (size_t i = 0; i < n; i++) {
		if (!well_formed(list[i].alias, first)) {
			buf_fmt(err, "%s contains invalid key: Syntax error; key: \"", what);
			expr_text_quote(list[i].alias, err);
			buf_str(err, "\"");
			return false;
		}
		if (list[i].alias.n > EXPR_ALIAS_BYTES_MAX) {
			buf_fmt(err,
			        "%s contains invalid key: The expression attribute map contains a key that is too "
			        "long; key: \"",
			        what);
			expr_text_quote(list[i].alias, err);
			buf_str(err, "\"");
			return false;
		}
	}
	return true;
}

static int compare_to(const void *a, const void *b)
{
	return bytes_cmp((*(struct expr_alias *const *)a)->to, (*(struct expr_alias *const *)b)->to);
}

/*
 * Paths are compared with each other, and names may have 64 KB and differ only in the last byte.  So the names are
 * compared here, once, and get numbers in their order.
 */
static void rank(struct expr_alias *list, size_t n)
{
	struct expr_alias **order = mem_new(n * sizeof *order);

	for (size_t i = 0; i < n; i++)
		order[i] = &list[i];
	qsort(order, n, sizeof *order, compare_to);
	for (size_t i = 1; i < n; i++)
		order[i]->rank = order[i - 1]->rank + (compare_to(&order[i - 1], &order[i]) != 0);
	free(order);
}

bool expr_subst_seal(struct expr_subst *s, struct buf *err)
{
	assert(!s->sealed);
	if (!check(s->names, s->names_n, '#', "ExpressionAttributeNames", err) ||
	    !check(s->values, s->values_n, ':', "ExpressionAttributeValues", err))
		return false;
	for (size_t i = 0; i < s->names_n; i++) {
		size_t n = s->names[i].to.n;

		if (n > 0 && n <= ITEM_NAME_MAX)
			continue;
		if (n > 0) {
			buf_str(err, ITEM_NAME_TOO_LARGE);
			return false;
		}
		buf_str(err,
		        "ExpressionAttributeNames contains invalid value: Invalid attribute name: An attribute name "
		        "must not be empty; key: ");
		buf_bytes(err, s->names[i].alias);
		return false;
	}
	if (s->bytes > EXPR_SUBST_BYTES_MAX) {
		buf_fmt(err,
		        "The total size of expression attribute names and values has exceeded the maximum allowed "
		        "size; size: %zu",
		        s->bytes);
		return false;
	}
	if (s->names_n > 0)
		qsort(s->names, s->names_n, sizeof *s->names, compare_placeholders);
	if (s->names_n > 1)
		rank(s->names, s->names_n);
	if (s->values_n > 0)
		qsort(s->values, s->values_n, sizeof *s->values, compare_placeholders);
	s->sealed = true;
	return true;
}

static struct expr_alias *find(struct expr_alias *list, size_t n, struct bytes alias)
{
	struct expr_alias key = { .alias = alias };

	return n > 0 ? bsearch(&key, list, n, sizeof *list, compare_placeholders) : NULL;
}

struct expr_alias *expr_subst_find_name(struct expr_subst *s, struct bytes alias)
{
	assert(s->sealed || s->names_n == 0);
	return find(s->names, s->names_n, alias);
}

struct expr_alias *expr_subst_find_value(struct expr_subst *s, struct bytes alias)
{
	assert(s->sealed || s->values_n == 0);
	return find(s->values, s->values_n, alias);
}

static bool unused(const struct expr_alias *list, size_t n, const char *what, struct buf *err)
{
	size_t shown = 0;

	for (size_t i = 0; i < n; i++) {
		if (list[i].used)
			continue;
		if (shown == 0)
			buf_fmt(err, "Value provided in %s unused in expressions: keys: {", what);
		else if (shown * EXPR_ALIAS_BYTES_MAX >= EXPR_MESSAGE_BYTES_MAX)
			break;
		buf_str(err, shown > 0 ? ", " : "");
		buf_bytes(err, list[i].alias);
		shown++;
	}
	if (shown > 0)
		buf_str(err, "}");
	return shown == 0;
}

bool expr_unused(const struct expr_subst *s, struct buf *err)
{
	return unused(s->names, s->names_n, "ExpressionAttributeNames", err) &&
	       unused(s->values, s->values_n, "ExpressionAttributeValues", err);
}
