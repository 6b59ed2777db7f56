#include "service/vector/vector_best.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

void vector_best_init(struct vector_best *b, size_t max)
{
	*b = (struct vector_best){ .v = mem_new(max * sizeof *b->v), .max = max };
}

void vector_best_fini(struct vector_best *b)
{
	while (b->n > 0)
		vector_best_remove(b, b->n - 1);
	free(b->v);
}

static bool is_before(double rank, struct bytes key, const struct vector_hit *h)
{
	return rank < h->rank || (rank == h->rank && bytes_cmp(key, h->key) < 0);
}

bool vector_best_wants(const struct vector_best *b, double rank, struct bytes key)
{
	return !b->cut || (b->n > 0 && is_before(rank, key, &b->v[b->n - 1]));
}

static size_t place_of(const struct vector_best *b, double rank, struct bytes key)
{
	size_t i;

	ARRAY_BISECT(i, b->n, !is_before(rank, key, &b->v[i]));
	return i;
}

struct vector_hit *vector_best_add(struct vector_best *b, double rank, struct bytes key)
{
	size_t i;

	if (b->n == b->max)
		vector_best_remove(b, b->n - 1);
	i = place_of(b, rank, key);
	memmove(b->v + i + 1, b->v + i, (b->n++ - i) * sizeof *b->v);
	b->v[i] = (struct vector_hit){ .rank = rank, .key = bytes_copy(key) };
	b->cut |= b->n == b->max;
	return &b->v[i];
}

void vector_best_remove(struct vector_best *b, size_t i)
{
	free((void *)b->v[i].key.p);
	free((void *)b->v[i].item.p);
	b->n--;
	memmove(b->v + i, b->v + i + 1, (b->n - i) * sizeof *b->v);
}
