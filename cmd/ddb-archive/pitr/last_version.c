#include "pitr/last_version.h"

#include <stdlib.h>

#include "base/hash.h"
#include "base/mem.h"

struct cell { /* number 0: free */
	uint64_t a, b, number;
};

struct last_version {
	struct cell *v;
	size_t n, cap; /* cap: a power of two, at most two thirds full */
};

struct last_version *last_version_new(void)
{
	struct last_version *n = mem_new(sizeof *n);

	n->cap = 1024;
	n->v = mem_new(n->cap * sizeof *n->v);
	return n;
}

void last_version_free(struct last_version *n)
{
	if (n == NULL)
		return;
	free(n->v);
	free(n);
}

/* The cell that has the hash of c, or else the free one where it belongs. */
static struct cell *find_cell(struct last_version *n, struct cell c)
{
	size_t i = c.a & (n->cap - 1);

	while (n->v[i].number != 0 && (n->v[i].a != c.a || n->v[i].b != c.b))
		i = (i + 1) & (n->cap - 1);
	return &n->v[i];
}

static struct cell make_cell(struct bytes key, uint64_t number)
{
	uint8_t sum[HASH_SHA256_BYTES];

	hash_sha256(key, sum);
	return (struct cell){ load_u64(sum), load_u64(sum + 8), number };
}

static void grow(struct last_version *n)
{
	struct cell *old = n->v;
	size_t cap = n->cap;

	n->cap *= 2;
	n->v = mem_new(n->cap * sizeof *n->v);
	for (size_t i = 0; i < cap; i++)
		if (old[i].number != 0)
			*find_cell(n, old[i]) = old[i];
	free(old);
}

void last_version_set(struct last_version *n, struct bytes key, uint64_t number)
{
	struct cell c = make_cell(key, number), *p = find_cell(n, c);

	n->n += p->number == 0;
	*p = c;
	if (n->n > n->cap / 3 * 2)
		grow(n);
}

uint64_t last_version_of(struct last_version *n, struct bytes key)
{
	return n->n > 0 ? find_cell(n, make_cell(key, 0))->number : 0;
}
