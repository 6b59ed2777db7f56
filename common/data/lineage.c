#include "data/lineage.h"

#include "data/attr.h"

#define NAME "Splits"

struct item_iter lineage_begin(struct bytes definition)
{
	struct bytes list;

	return item_iter(attr_list(definition, NAME, &list) ? list : BYTES_NONE);
}

bool lineage_next(struct item_iter *it, struct lineage *out)
{
	struct value v;

	return item_next_value(it, &v) && v.tag == ITEM_M && attr_u64(v.body, "Group", UINT64_MAX, &out->group) &&
	       out->group > 0 && attr_u64(v.body, "Parent", UINT64_MAX, &out->parent) && out->parent > 0 &&
	       attr_u64(v.body, "Time", UINT64_MAX, &out->time) &&
	       attr_u64(v.body, "Slot", UINT64_MAX - 1, &out->slot) &&
	       attr_u64(v.body, "Token", UINT64_MAX, &out->token);
}

bool lineage_of(struct bytes definition, uint64_t group, struct lineage *out)
{
	struct item_iter it = lineage_begin(definition);

	while (lineage_next(&it, out))
		if (out->group == group)
			return true;
	*out = (struct lineage){ .group = group };
	return false;
}

static void put_one(struct item_build *b, const struct lineage *l)
{
	item_build_open(b, ITEM_M);
	attr_put_u64(b, "Group", l->group);
	attr_put_u64(b, "Parent", l->parent);
	attr_put_u64(b, "Time", l->time);
	attr_put_u64(b, "Slot", l->slot);
	if (l->token != 0)
		attr_put_u64(b, "Token", l->token);
	item_build_close(b);
}

void lineage_put(struct item_build *b, struct bytes definition, const struct lineage *more)
{
	struct item_iter it = lineage_begin(definition);
	struct lineage l;

	attr_put_open(b, NAME, ITEM_L);
	while (lineage_next(&it, &l))
		put_one(b, &l);
	put_one(b, more);
	item_build_close(b);
}

void lineage_put_all(struct item_build *b, const struct lineage *all, size_t n)
{
	attr_put_open(b, NAME, ITEM_L);
	for (size_t i = 0; i < n; i++)
		put_one(b, &all[i]);
	item_build_close(b);
}
