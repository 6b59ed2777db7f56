#include "replica/rows/refbuf.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

struct refbuf *refbuf_new(struct bytes v)
{
	struct refbuf *c = mem_resize(NULL, sizeof *c + v.n);

	assert(v.n <= UINT32_MAX);
	c->refs = 1;
	c->n = (uint32_t)v.n;
	if (v.n > 0)
		memcpy(c->bytes, v.p, v.n);
	return c;
}

struct refbuf *refbuf_hold(struct refbuf *c)
{
	if (c != NULL)
		c->refs++;
	return c;
}

void refbuf_drop(struct refbuf *c)
{
	if (c != NULL && --c->refs == 0)
		free(c);
}

struct bytes refbuf_view(const struct refbuf *c)
{
	return (struct bytes){ c->bytes, c->n };
}
