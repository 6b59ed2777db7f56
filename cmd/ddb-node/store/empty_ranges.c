#include "store/empty_ranges.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

void empty_ranges_init(struct empty_ranges *e)
{
	*e = (struct empty_ranges){ .sorted = mem_new((EMPTY_RANGES_MAX + 1) * sizeof *e->sorted) };
	TAILQ_INIT(&e->lru);
}

/* The index of the first range that ends behind key, or lies in a later space. */
static size_t search_ranges(const struct empty_ranges *e, uint32_t space, struct bytes key)
{
	size_t i;

	ARRAY_BISECT(i, e->n,
	             e->sorted[i]->space != space ? e->sorted[i]->space < space
	                                          : bytes_cmp(buf_view(&e->sorted[i]->high), key) <= 0);
	return i;
}

static bool begins_by(const struct empty_ranges *e, size_t at, uint32_t space, struct bytes key)
{
	return at < e->n && e->sorted[at]->space == space && bytes_cmp(buf_view(&e->sorted[at]->low), key) <= 0;
}

const struct empty_range *empty_ranges_find(const struct empty_ranges *e, uint32_t space, struct bytes key)
{
	size_t at = search_ranges(e, space, key);

	return begins_by(e, at, space, key) ? e->sorted[at] : NULL;
}

/* Takes ownership of r's keys.  The caller puts the result into the list. */
static struct empty_range *insert_at(struct empty_ranges *e, size_t at, const struct empty_range *r)
{
	memmove(e->sorted + at + 1, e->sorted + at, (e->n++ - at) * sizeof *e->sorted);
	e->bytes += r->low.n + r->high.n;
	return e->sorted[at] = mem_copy(r, sizeof *r);
}

static void remove_at(struct empty_ranges *e, size_t at)
{
	struct empty_range *r = e->sorted[at];

	memmove(e->sorted + at, e->sorted + at + 1, (--e->n - at) * sizeof *e->sorted);
	e->bytes -= r->low.n + r->high.n;
	TAILQ_REMOVE(&e->lru, r, lru);
	buf_fini(&r->low);
	buf_fini(&r->high);
	free(r);
}

void empty_ranges_fini(struct empty_ranges *e)
{
	while (e->n > 0)
		remove_at(e, e->n - 1);
	free(e->sorted);
}

static void evict(struct empty_ranges *e)
{
	while (e->n > EMPTY_RANGES_MAX || e->bytes > EMPTY_RANGES_BYTES_MAX) {
		const struct empty_range *r = TAILQ_FIRST(&e->lru);

		remove_at(e, search_ranges(e, r->space, buf_view(&r->low)));
	}
}

/* after: the smallest key after `key` instead. */
static void set_key(struct empty_ranges *e, struct buf *to, struct bytes key, bool after)
{
	e->bytes -= to->n;
	buf_set(to, key);
	if (after)
		buf_u8(to, 0);
	e->bytes += to->n;
}

/* Joins the range at `at` with those behind it that it overlaps or touches. */
static void join(struct empty_ranges *e, size_t at)
{
	struct empty_range *r = e->sorted[at];

	while (begins_by(e, at + 1, r->space, buf_view(&r->high))) {
		struct bytes high = buf_view(&e->sorted[at + 1]->high);

		if (bytes_cmp(high, buf_view(&r->high)) > 0)
			set_key(e, &r->high, high, false);
		remove_at(e, at + 1);
	}
}

void empty_ranges_add(struct empty_ranges *e, uint32_t space, struct bytes first, struct bytes last)
{
	size_t at = search_ranges(e, space, first);
	struct empty_range *r;

	if (at > 0 && e->sorted[at - 1]->space == space && bytes_eq(buf_view(&e->sorted[at - 1]->high), first))
		at--;
	if (begins_by(e, at, space, last)) {
		r = e->sorted[at];
		TAILQ_REMOVE(&e->lru, r, lru);
	} else {
		r = insert_at(e, at, &(struct empty_range){ .space = space });
	}
	TAILQ_INSERT_TAIL(&e->lru, r, lru);
	if (r->high.n == 0 || bytes_cmp(first, buf_view(&r->low)) < 0)
		set_key(e, &r->low, first, false);
	if (bytes_cmp(last, buf_view(&r->high)) >= 0)
		set_key(e, &r->high, last, true);
	join(e, at);
	evict(e);
}

/* Takes the keys from first to last out of the range at `at`, which has both.  What remains is as old as it was. */
static void cut(struct empty_ranges *e, size_t at, struct bytes first, struct bytes last)
{
	struct empty_range *r = e->sorted[at], behind = { .space = r->space };

	buf_bytes(&behind.low, last);
	buf_u8(&behind.low, 0);
	if (bytes_eq(buf_view(&behind.low), buf_view(&r->high))) {
		buf_fini(&behind.low);
	} else {
		struct empty_range *added;

		buf_bytes(&behind.high, buf_view(&r->high));
		added = insert_at(e, at + 1, &behind);
		TAILQ_INSERT_AFTER(&e->lru, r, added, lru);
	}
	if (bytes_eq(first, buf_view(&r->low)))
		remove_at(e, at);
	else
		set_key(e, &r->high, first, false);
	evict(e);
}

/* A batch cuts each range only once, or a load into a range would leave a small one between every two of its rows. */
void empty_ranges_fill(struct empty_ranges *e, uint32_t space, const struct store_row *rows, size_t n)
{
	for (size_t i = 0; i < n;) {
		size_t at = search_ranges(e, space, rows[i].key), first = n, last = n;

		if (!begins_by(e, at, space, rows[n - 1].key))
			return;
		for (; i < n && bytes_cmp(rows[i].key, buf_view(&e->sorted[at]->high)) < 0; i++)
			if (rows[i].row.n > 0 && begins_by(e, at, space, rows[i].key)) {
				first = first < n ? first : i;
				last = i;
			}
		if (first < n)
			cut(e, at, rows[first].key, rows[last].key);
	}
}
