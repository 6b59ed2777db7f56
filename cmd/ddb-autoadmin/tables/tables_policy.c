#include "tables/tables_policy.h"

#include "catalog/attrs.h"
#include "control/level.h"
#include "data/table_policy.h"

static bool sets_policy(struct bytes asked)
{
	return attrs_is(asked, TABLE_POLICY_ATTRIBUTE, ITEM_L);
}

void tables_policy_prepare(struct aa *a, struct bytes asked)
{
	if (sets_policy(asked))
		level_may(a, FORMAT_LEVEL_ACCESS);
}

enum result tables_policy_check(struct aa *a, struct bytes asked, struct buf *why)
{
	if (!sets_policy(asked) || level_may(a, FORMAT_LEVEL_ACCESS))
		return RESULT_OK;
	if (level_reach(a) >= FORMAT_LEVEL_ACCESS) {
		buf_str(why, "The cluster is raising its format level for resource policies. Try again in a moment");
		return RESULT_UNAVAILABLE;
	}
	buf_fmt(why,
	        "Resource policies need format level %u, and the cluster is at level %u. Upgrade all of its hosts, and "
	        "then run `ddb upgrade finish`",
	        FORMAT_LEVEL_ACCESS, a->level->current);
	return RESULT_NOT_SUPPORTED;
}
