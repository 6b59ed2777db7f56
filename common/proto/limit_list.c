#include "proto/limit_list.h"

#include <stdlib.h>

#include "base/mem.h"

static int compare_limits(const void *pa, const void *pb)
{
	const struct msg_limit *a = pa, *b = pb;

	if (a->table != b->table)
		return a->table < b->table ? -1 : 1;
	return a->index != b->index ? (a->index < b->index ? -1 : 1) : a->write - b->write;
}

struct limit_list limit_list_of(struct bytes limits)
{
	struct limit_list l = { 0 };
	struct bytes part;

	for (struct bytes rest = limits; msg_list_next(&rest, &part);)
		l.n++;
	l.v = mem_new(l.n * sizeof *l.v);
	for (l.n = 0; msg_list_next(&limits, &part);)
		l.n += msg_get_limit(part, &l.v[l.n], MSG_VERSION);
	qsort(l.v, l.n, sizeof *l.v, compare_limits);
	return l;
}

const struct msg_limit *limit_list_find(const struct limit_list *l, uint64_t table, uint32_t index, bool write)
{
	const struct msg_limit like = { .table = table, .index = index, .write = write };

	return l->n > 0 ? bsearch(&like, l->v, l->n, sizeof *l->v, compare_limits) : NULL;
}
