#include "tables/ledger_table.h"

#include "control/level.h"
#include "data/attr.h"
#include "data/ledger.h"
#include "env/reply.h"
#include "tables/tables_create.h"
#include "tables/tables_update.h"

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
static void define_ledger(struct item_build *b, unsigned level)
{
	item_build_item(b);
	item_build_name(b, BYTES_LIT(LEDGER_LEVEL)), item_build_u64(b, level);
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
	bool is_short = level_reach(a) >= FORMAT_LEVEL_SHORT_TRANSACTIONS;
	struct item_build b;

	(void)m;
	/* so that the first transaction is like all later ones */
	if (!level_may(a, is_short ? FORMAT_LEVEL_SHORT_TRANSACTIONS : FORMAT_LEVEL_COMMIT_TIMES) && a->level->rising) {
		reply_result(a, conn, rid, RESULT_IN_USE, "the format level is being raised");
		return;
	}
	item_build_init(&b);
	define_ledger(&b, a->level->current);
	tables_create_request(a, conn, rid, &(struct msg_admin){ .body = item_build_view(&b) });
	item_build_fini(&b);
}

void ledger_table_follow_level(struct aa *a, struct aa_table *t)
{
	struct item_build change;
	uint64_t noted;

	if (!bytes_is(t->t.name, LEDGER_TABLE) || a->level->current < FORMAT_LEVEL_SHORT_TRANSACTIONS ||
	    (attr_u64(t->t.definition, LEDGER_LEVEL, UINT32_MAX, &noted) && noted >= a->level->current))
		return;
	item_build_init(&change);
	item_build_item(&change);
	item_build_name(&change, BYTES_LIT(LEDGER_LEVEL)), item_build_u64(&change, a->level->current);
	item_build_close(&change);
	t->stepped_at = a->now;
	tables_update(a, t->t.name, item_build_view(&change));
	item_build_fini(&change);
}
