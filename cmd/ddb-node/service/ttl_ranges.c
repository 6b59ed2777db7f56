#include "service/ttl_ranges.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define SPAN_RANGES_MAX 16 /* more than a slice reads */

void ttl_ranges_init(struct ttl_ranges *r)
{
	*r = (struct ttl_ranges){ .v = mem_new(sizeof *r->v), .n = 1, .room = 1 };
}

static void remove_ranges(struct ttl_ranges *r, size_t from, size_t to)
{
	if (from == to)
		return;
	for (size_t i = from; i < to; i++)
		free((void *)r->v[i].low.p);
	memmove(r->v + from, r->v + to, (r->n - to) * sizeof *r->v);
	r->n -= to - from;
}

void ttl_ranges_fini(struct ttl_ranges *r)
{
	remove_ranges(r, 0, r->n);
	free(r->v);
	r->v = NULL;
}

/* The index of the range that has key. */
static size_t search(const struct ttl_ranges *r, struct bytes key)
{
	size_t low = 0, high = r->n;

	while (high - low > 1) {
		size_t middle = low + (high - low) / 2;

		if (bytes_cmp(r->v[middle].low, key) <= 0)
			low = middle;
		else
			high = middle;
	}
	return low;
}

static void lower(struct ttl_range *range, uint64_t end_s)
{
	if (end_s < range->earliest_s)
		range->earliest_s = end_s;
}

void ttl_ranges_lower(struct ttl_ranges *r, struct bytes key, uint64_t end_s)
{
	lower(&r->v[search(r, key)], end_s);
}

uint64_t ttl_ranges_earliest_s(const struct ttl_ranges *r)
{
	struct ttl_range all = { .earliest_s = TTL_NEVER };

	for (size_t i = 0; i < r->n; i++)
		lower(&all, r->v[i].earliest_s);
	return all.earliest_s;
}

bool ttl_ranges_due(const struct ttl_ranges *r, struct bytes from, uint64_t now_s, struct ttl_span *out)
{
	size_t first = search(r, from), end;

	while (first < r->n && r->v[first].earliest_s > now_s)
		first++;
	if (first == r->n)
		return false;
	for (end = first + 1; end < r->n && end - first < SPAN_RANGES_MAX && r->v[end].earliest_s <= now_s; end++)
		continue;
	out->low = bytes_cmp(from, r->v[first].low) > 0 ? from : r->v[first].low;
	out->high = end < r->n ? r->v[end].low : BYTES_NONE;
	return true;
}

/* Lets a range begin at key, and returns its index.  Both parts keep what was known of the whole. */
static size_t split_at(struct ttl_ranges *r, struct bytes key)
{
	size_t at = search(r, key);

	if (bytes_eq(r->v[at].low, key))
		return at;
	if (r->n == r->room) {
		r->room *= 2;
		r->v = mem_resize(r->v, r->room * sizeof *r->v);
	}
	memmove(r->v + at + 1, r->v + at, (r->n++ - at) * sizeof *r->v);
	r->v[at + 1].low = bytes_copy(key);
	return at + 1;
}

void ttl_ranges_note(struct ttl_ranges *r, const struct ttl_range *read, struct bytes high, uint64_t weight_max)
{
	size_t at = split_at(r, read->low), end = high.n > 0 ? split_at(r, high) : r->n;

	if (at > 0 && (r->v[at - 1].weight + read->weight <= weight_max || r->n > TTL_RANGES_MAX)) {
		lower(&r->v[at - 1], read->earliest_s);
		r->v[at - 1].weight += read->weight;
		remove_ranges(r, at, end);
		return;
	}
	r->v[at].earliest_s = read->earliest_s;
	r->v[at].weight = read->weight;
	remove_ranges(r, at + 1, end);
}
