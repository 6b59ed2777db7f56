#include "store/holes.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

static bool ends_after(struct hole range, struct bytes key)
{
	return range.until.n == 0 || bytes_cmp(range.until, key) > 0;
}

bool holes_intersect(struct hole *a, struct hole b)
{
	if (bytes_cmp(b.from, a->from) > 0)
		a->from = b.from;
	if (b.until.n > 0 && ends_after(*a, b.until))
		a->until = b.until;
	return ends_after(*a, a->from);
}

static struct hole copy_hole(struct hole of)
{
	return (struct hole){ bytes_copy(of.from), bytes_copy(of.until) };
}

static void free_holes(const struct hole *v, size_t first, size_t end)
{
	for (size_t i = first; i < end; i++) {
		free((void *)v[i].from.p);
		free((void *)v[i].until.p);
	}
}

struct holes *holes_hold(const struct holes *set)
{
	struct holes *h = (struct holes *)set; /* a reference does not change what the set has */

	if (h != NULL)
		h->refs++;
	return h;
}

void holes_drop(struct holes *h)
{
	if (h == NULL || --h->refs > 0)
		return;
	free_holes(h->v, 0, h->n);
	free(h->v);
	free(h);
}

static struct holes *unshare_holes(struct holes *of)
{
	struct holes *h;

	if (of != NULL && of->refs == 1)
		return of;
	h = mem_new(sizeof *h);
	h->refs = 1;
	for (size_t i = 0; of != NULL && i < of->n; i++)
		MEM_PUSH(h->v, h->n, copy_hole(of->v[i]));
	holes_drop(of);
	return h;
}

/* The n holes `by`, whose keys h takes over, replace those from first to before end. */
static struct holes *replace_holes(struct holes *h, size_t first, size_t end, const struct hole *by, size_t n)
{
	free_holes(h->v, first, end);
	h->v = mem_resize(h->v, (h->n + 1) * sizeof *h->v);
	memmove(h->v + first + n, h->v + end, (h->n - end) * sizeof *h->v);
	memcpy(h->v + first, by, n * sizeof *by);
	h->n = h->n + n - (end - first);
	if (h->n > 0)
		return h;
	holes_drop(h);
	return NULL;
}

static size_t first_ending_after(const struct holes *h, struct bytes key)
{
	size_t i;

	ARRAY_BISECT(i, h->n, !ends_after(h->v[i], key));
	return i;
}

/* key.n = 0: the end of all keys. */
static size_t count_beginning_by(const struct holes *h, struct bytes key)
{
	size_t i;

	ARRAY_BISECT(i, h->n, key.n == 0 || bytes_cmp(h->v[i].from, key) <= 0);
	return i;
}

void holes_add(struct holes **set, struct hole range)
{
	struct holes *h;
	size_t first, end;

	if (!ends_after(range, range.from))
		return;
	h = unshare_holes(*set);
	first = first_ending_after(h, range.from);
	first -= first > 0 && bytes_eq(h->v[first - 1].until, range.from);
	end = count_beginning_by(h, range.until);
	if (first < end && bytes_cmp(h->v[first].from, range.from) < 0)
		range.from = h->v[first].from;
	if (first < end && range.until.n > 0 && ends_after(h->v[end - 1], range.until))
		range.until = h->v[end - 1].until;
	range = copy_hole(range);
	*set = replace_holes(h, first, end, &range, 1);
}

void holes_remove(struct holes **set, struct hole range)
{
	struct hole rest[2] = { 0 };
	size_t first, end, n = 0;
	struct holes *h;

	if (*set == NULL || !ends_after(range, range.from))
		return;
	h = unshare_holes(*set);
	first = first_ending_after(h, range.from);
	end = count_beginning_by(h, range.until);
	if (first < end && bytes_cmp(h->v[first].from, range.from) < 0)
		rest[n++] = copy_hole((struct hole){ h->v[first].from, range.from });
	if (first < end && range.until.n > 0 && ends_after(h->v[end - 1], range.until))
		rest[n++] = copy_hole((struct hole){ range.until, h->v[end - 1].until });
	*set = replace_holes(h, first, end, rest, n);
}

void holes_subtract(struct holes **set, const struct holes *these)
{
	for (size_t i = 0; these != NULL && i < these->n; i++)
		holes_remove(set, these->v[i]);
}

bool holes_exceed(const struct holes *h, const struct holes *these)
{
	struct holes *rest = holes_hold(h);
	bool exceeds;

	holes_subtract(&rest, these);
	exceeds = rest != NULL;
	holes_drop(rest);
	return exceeds;
}

const struct hole *holes_next(const struct holes *h, struct bytes key)
{
	size_t i = h != NULL ? first_ending_after(h, key) : 0;

	return h != NULL && i < h->n ? &h->v[i] : NULL;
}

bool holes_have(const struct holes *h, struct bytes key)
{
	const struct hole *next = holes_next(h, key);

	return next != NULL && holes_reached(next, key, false);
}

const struct hole *holes_ahead(const struct holes *h, struct bytes from, struct bytes until, bool reverse)
{
	size_t i;

	if (h == NULL)
		return NULL;
	i = reverse ? count_beginning_by(h, from) : first_ending_after(h, from);
	if (reverse)
		return i > 0 && ends_after(h->v[i - 1], until) ? &h->v[i - 1] : NULL;
	return i < h->n && ends_after((struct hole){ from, until }, h->v[i].from) ? &h->v[i] : NULL;
}

bool holes_reached(const struct hole *ahead, struct bytes key, bool reverse)
{
	return reverse ? ends_after(*ahead, key) : bytes_cmp(key, ahead->from) >= 0;
}
