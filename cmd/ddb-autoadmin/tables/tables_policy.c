#include "tables/tables_policy.h"

#include "catalogue/attrs.h"
#include "control/level.h"
#include "data/table_policy.h"

static bool sets_policy(struct bytes asked)
{
	return attr_is(asked, TABLE_POLICY_ATTRIBUTE, ITEM_L);
}

void tables_policy_prepare(struct autoadmin *a, struct bytes asked)
{
	if (sets_policy(asked))
		level_may(a, FORMAT_LEVEL_ACCESS);
}

enum result tables_policy_check(struct autoadmin *a, struct bytes asked, struct buf *why)
{
	return sets_policy(asked) ? level_need(a, FORMAT_LEVEL_ACCESS, "Resource policies", why) : RESULT_OK;
}
