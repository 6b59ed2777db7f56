#include "data/table_policy.h"

#include "data/attr.h"

struct item_iter table_policy_begin(struct bytes definition)
{
	struct value v;
	bool has = item_get(definition, BYTES_LIT(TABLE_POLICY_ATTRIBUTE), &v) && v.tag == ITEM_L;

	return item_iter(has ? v.body : ITEM_EMPTY);
}

bool table_policy_next(struct item_iter *it, struct table_policy *p)
{
	struct value map, text;

	*p = (struct table_policy){ .stream = TABLE_POLICY_OF_TABLE };
	while (item_next_value(it, &map))
		if (map.tag == ITEM_M && item_get(map.body, BYTES_LIT("Policy"), &text) && text.tag == ITEM_S) {
			*p = (struct table_policy){ attr_number(map.body, "Stream"), text.body,
				                    attr_number(map.body, "Revision") };
			return true;
		}
	return false;
}

bool table_policy_find(struct bytes definition, uint64_t stream, struct table_policy *p)
{
	struct item_iter it = table_policy_begin(definition);

	while (table_policy_next(&it, p))
		if (p->stream == stream)
			return true;
	return false;
}

void table_policy_put(struct item_build *b, const struct table_policy *p)
{
	item_build_open(b, ITEM_M);
	if (p->stream != TABLE_POLICY_OF_TABLE)
		attr_put_u64(b, "Stream", p->stream);
	attr_put_s(b, "Policy", p->text);
	attr_put_u64(b, "Revision", p->revision);
	item_build_close(b);
}
