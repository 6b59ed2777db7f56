#include "tables/ledger_table.h"

#include "control/level.h"
#include "data/ledger.h"
#include "env/reply.h"
#include "tables/tables_create.h"

static void put_attribute(struct item_build *b, const char *kind, const char *value)
{
	item_build_name(b, BYTES_LIT("AttributeName")), item_build_s(b, BYTES_LIT(LEDGER_PK));
	item_build_name(b, bytes_str(kind)), item_build_s(b, bytes_str(value));
	item_build_close(b);
}

/*
 * The ledger is billed on demand, so it gets as many partitions as a user's new table.  Its rows expire by their time
 * to live.
 */
static void define_ledger(struct item_build *b)
{
	item_build_item(b);
	item_build_name(b, BYTES_LIT("TableName")), item_build_s(b, BYTES_LIT(LEDGER_TABLE));
	item_build_name(b, BYTES_LIT("BillingMode")), item_build_s(b, BYTES_LIT("PAY_PER_REQUEST"));
	item_build_name(b, BYTES_LIT("KeySchema")), item_build_open(b, ITEM_L);
	item_build_open(b, ITEM_M);
	put_attribute(b, "KeyType", "HASH");
	item_build_close(b);
	item_build_name(b, BYTES_LIT("AttributeDefinitions")), item_build_open(b, ITEM_L);
	item_build_open(b, ITEM_M);
	put_attribute(b, "AttributeType", "S");
	item_build_close(b);
	item_build_name(b, BYTES_LIT("TimeToLive")), item_build_open(b, ITEM_M);
	item_build_name(b, BYTES_LIT("AttributeName")), item_build_s(b, BYTES_LIT(LEDGER_UNTIL));
	item_build_name(b, BYTES_LIT("Enabled")), item_build_bool(b, true);
	item_build_close(b);
	item_build_close(b);
}

void ledger_table_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct item_build b;

	(void)m;
	/* so that the first transaction has a commit timestamp, too */
	if (!level_may(a, FORMAT_LEVEL_COMMIT_TIMES) && a->level->rising) {
		reply_result(a, conn, rid, RESULT_IN_USE, "the format level is being raised");
		return;
	}
	item_build_init(&b);
	define_ledger(&b);
	tables_create_request(a, conn, rid, &(struct msg_admin){ .body = item_build_view(&b) });
	item_build_fini(&b);
}
