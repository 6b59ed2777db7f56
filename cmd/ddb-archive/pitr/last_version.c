#include "pitr/last_version.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

struct cell { /* number 0: free */
	uint64_t a, b, number;
};

struct last_version {
	EVP_MD *sha;
	EVP_MD_CTX *ctx;
	struct cell *v;
	size_t n, cap; /* cap: a power of two, at most two thirds full */
};

struct last_version *last_version_new(void)
{
	struct last_version *n = mem_new(sizeof *n);

	n->sha = EVP_MD_fetch(NULL, "SHA256", NULL);
	n->ctx = EVP_MD_CTX_new();
	if (n->sha == NULL || n->ctx == NULL)
		abort();
	n->cap = 1024;
	n->v = mem_new(n->cap * sizeof *n->v);
	return n;
}

void last_version_free(struct last_version *n)
{
	if (n == NULL)
		return;
	EVP_MD_CTX_free(n->ctx);
	EVP_MD_free(n->sha);
	free(n->v);
	free(n);
}

static struct cell *probe_table(struct cell *v, size_t cap, uint64_t a, uint64_t b)
{
	size_t i = a & (cap - 1);

	while (v[i].number != 0 && (v[i].a != a || v[i].b != b))
		i = (i + 1) & (cap - 1);
	return &v[i];
}

static struct cell *cell_of(struct last_version *n, struct bytes key, uint64_t *a, uint64_t *b)
{
	uint8_t sum[EVP_MAX_MD_SIZE];

	if (EVP_DigestInit_ex2(n->ctx, n->sha, NULL) != 1 || EVP_DigestUpdate(n->ctx, key.p, key.n) != 1 ||
	    EVP_DigestFinal_ex(n->ctx, sum, NULL) != 1)
		abort();
	*a = load_u64(sum);
	*b = load_u64(sum + 8);
	return probe_table(n->v, n->cap, *a, *b);
}

static void grow(struct last_version *n)
{
	struct cell *old = n->v;
	size_t cap = n->cap;

	n->cap *= 2;
	n->v = mem_new(n->cap * sizeof *n->v);
	for (size_t i = 0; i < cap; i++)
		if (old[i].number != 0)
			*probe_table(n->v, n->cap, old[i].a, old[i].b) = old[i];
	free(old);
}

void last_version_set(struct last_version *n, struct bytes key, uint64_t number)
{
	uint64_t a, b;
	struct cell *p = cell_of(n, key, &a, &b);

	n->n += p->number == 0;
	*p = (struct cell){ a, b, number };
	if (n->n > n->cap / 3 * 2)
		grow(n);
}

uint64_t last_version_of(struct last_version *n, struct bytes key)
{
	uint64_t a, b;

	return n->n > 0 ? cell_of(n, key, &a, &b)->number : 0;
}
