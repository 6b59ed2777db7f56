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
	item_build_name(b, BYTES_LIT("Group")), item_build_u64(b, l->group);
	item_build_name(b, BYTES_LIT("Parent")), item_build_u64(b, l->parent);
	item_build_name(b, BYTES_LIT("Time")), item_build_u64(b, l->time);
	item_build_name(b, BYTES_LIT("Slot")), item_build_u64(b, l->slot);
	if (l->token != 0)
		item_build_name(b, BYTES_LIT("Token")), item_build_u64(b, l->token);
	item_build_close(b);
}

void lineage_put(struct item_build *b, struct bytes definition, const struct lineage *more)
{
	struct item_iter it = lineage_begin(definition);
	struct lineage l;

	item_build_name(b, BYTES_LIT(NAME)), item_build_open(b, ITEM_L);
	while (lineage_next(&it, &l))
		put_one(b, &l);
	put_one(b, more);
	item_build_close(b);
}
