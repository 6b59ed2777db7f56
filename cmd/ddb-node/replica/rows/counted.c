#include "replica/rows/counted.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

struct counted *counted_new(struct bytes v)
{
	struct counted *c = mem_resize(NULL, sizeof *c + v.n);

	assert(v.n <= UINT32_MAX);
	c->refs = 1;
	c->n = (uint32_t)v.n;
	if (v.n > 0)
		memcpy(c->bytes, v.p, v.n);
	return c;
}

struct counted *counted_hold(struct counted *c)
{
	if (c != NULL)
		c->refs++;
	return c;
}

void counted_drop(struct counted *c)
{
	if (c != NULL && --c->refs == 0)
		free(c);
}

struct bytes counted_view(const struct counted *c)
{
	return (struct bytes){ c->bytes, c->n };
}
