/*
 * Creates the ledger when the first transaction needs it, so that a cluster without transactions has no groups for it.
 */
#include "data/ledger.h"

#include "autoadmin.h"

static void attribute(struct item_build *b, const char *kind, const char *value)
{
	item_build_name(b, BYTES_LIT("AttributeName")), item_build_s(b, BYTES_LIT(LEDGER_PK));
	item_build_name(b, bytes_str(kind)), item_build_s(b, bytes_str(value));
	item_build_close(b);
}

/*
 * The ledger is billed on demand, so it gets as many partitions as a user's new table.  Its rows expire by their time
 * to live.
 */
static void define(struct item_build *b)
{
	item_build_item(b);
	item_build_name(b, BYTES_LIT("TableName")), item_build_s(b, BYTES_LIT(LEDGER_TABLE));
	item_build_name(b, BYTES_LIT("BillingMode")), item_build_s(b, BYTES_LIT("PAY_PER_REQUEST"));
	item_build_name(b, BYTES_LIT("KeySchema")), item_build_open(b, ITEM_L);
	item_build_open(b, ITEM_M);
	attribute(b, "KeyType", "HASH");
	item_build_close(b);
	item_build_name(b, BYTES_LIT("AttributeDefinitions")), item_build_open(b, ITEM_L);
	item_build_open(b, ITEM_M);
	attribute(b, "AttributeType", "S");
	item_build_close(b);
	item_build_name(b, BYTES_LIT("TimeToLive")), item_build_open(b, ITEM_M);
	item_build_name(b, BYTES_LIT("AttributeName")), item_build_s(b, BYTES_LIT(LEDGER_UNTIL));
	item_build_name(b, BYTES_LIT("Enabled")), item_build_bool(b, true);
	item_build_close(b);
	item_build_close(b);
}

void ledger_make(struct aa *a, uint64_t conn, uint64_t rid)
{
	struct item_build b;
	struct buf request = { 0 };

	/* so that the first transaction has a commit timestamp, too */
	if (!level_may(a, FORMAT_LEVEL_COMMIT_TIMES) && a->rising) {
		reply_admin(a, conn, rid, RESULT_IN_USE, "the level is being raised", BYTES_NONE, false);
		return;
	}
	item_build_init(&b);
	define(&b);
	msg_put_admin(&request, &(struct msg_admin){ .verb = BYTES_LIT("create"), .body = item_build_view(&b) },
	              MSG_VERSION);
	admin_dispatch(a, conn, rid, buf_view(&request));
	buf_fini(&request);
	item_build_fini(&b);
}
