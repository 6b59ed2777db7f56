/* cmd/ddb-archive, import_define: what an imported table keeps of its description. */
#include "check.h"
#include "cmd/ddb-archive/import/import.h"
#include "data/warm.h"

TEST(the_warm_throughput_is_kept_but_no_pending_split)
{
	struct buf why = { 0 };
	struct item_build b;
	struct warm w;

	item_build_init(&b);
	CHECK(import_define(&b,
	                    BYTES_LIT("{\"Table\":{\"TableName\":\"music\","
	                              "\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"}],"
	                              "\"AttributeDefinitions\":[{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"}],"
	                              "\"WarmThroughput\":{\"ReadUnitsPerSecond\":30000,\"WriteUnitsPerSecond\":9000,"
	                              "\"Status\":\"UPDATING\"},\"Warming\":{\"0\":10}}}"),
	                    &why));
	w = warm_of(item_build_view(&b), true);
	CHECK_INT(w.read, 30000);
	CHECK_INT(w.write, 9000);
	CHECK(!warm_is_pending(item_build_view(&b)));
	item_build_fini(&b);
	buf_fini(&why);
}

CHECK_MAIN(X(the_warm_throughput_is_kept_but_no_pending_split))
