/* common/data/table_policy.c: the resource policies of a definition, and their bytes. */
#include "data/table_policy.h"

#include "check.h"
#include "golden.h"

TEST(policies_are_found_by_their_stream_and_keep_their_bytes)
{
	struct buf text = { 0 };
	struct table_policy p;
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT(TABLE_POLICY_ATTRIBUTE));
	item_build_open(&b, ITEM_L);
	table_policy_put(&b, &(struct table_policy){ TABLE_POLICY_OF_TABLE, BYTES_LIT("{table}"), 1 });
	table_policy_put(&b, &(struct table_policy){ 1798041600123, BYTES_LIT("{stream}"), 2 });
	item_build_close(&b);
	item_build_close(&b);
	CHECK(table_policy_find(item_build_view(&b), TABLE_POLICY_OF_TABLE, &p) && bytes_is(p.text, "{table}") && p.revision == 1);
	CHECK(table_policy_find(item_build_view(&b), 1798041600123, &p) && bytes_is(p.text, "{stream}") && p.revision == 2);
	CHECK(!table_policy_find(item_build_view(&b), 5, &p));
	golden_line(&text, "policies", item_build_view(&b));
	CHECK(golden_same("t/golden/table_policy-v7.txt", &text));
	buf_fini(&text);
	item_build_fini(&b);
}

CHECK_MAIN(X(policies_are_found_by_their_stream_and_keep_their_bytes))
