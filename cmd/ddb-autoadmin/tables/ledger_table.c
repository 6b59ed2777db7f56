#include "tables/ledger_table.h"

#include "control/level.h"
#include "data/attr.h"
#include "data/ledger.h"
#include "env/reply.h"
#include "tables/tables_create.h"
#include "tables/tables_update.h"

static void put_attribute(struct item_build *b, const char *kind, const char *value)
{
	attr_put_str(b, "AttributeName", LEDGER_PK);
	attr_put_str(b, kind, value);
	item_build_close(b);
}

/*
 * The ledger is billed on demand, so it gets as many partitions as a user's new table.  Its rows expire by their time
 * to live.
 */
static void define_ledger(struct item_build *b, unsigned level)
{
	item_build_item(b);
	attr_put_u64(b, LEDGER_LEVEL, level);
	attr_put_str(b, "TableName", LEDGER_TABLE);
	table_put_billing(b, true);
	attr_put_open(b, "KeySchema", ITEM_L);
	item_build_open(b, ITEM_M);
	put_attribute(b, "KeyType", "HASH");
	item_build_close(b);
	attr_put_open(b, "AttributeDefinitions", ITEM_L);
	item_build_open(b, ITEM_M);
	put_attribute(b, "AttributeType", "S");
	item_build_close(b);
	attr_put_open(b, "TimeToLive", ITEM_M);
	attr_put_str(b, "AttributeName", LEDGER_UNTIL);
	attr_put_bool(b, "Enabled", true);
	item_build_close(b);
	item_build_close(b);
}

void ledger_table_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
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

void ledger_table_follow_level(struct autoadmin *a, struct autoadmin_table *t)
{
	struct item_build change;
	uint64_t noted;

	if (!bytes_is(t->t.name, LEDGER_TABLE) || a->level->current < FORMAT_LEVEL_SHORT_TRANSACTIONS ||
	    (attr_u64(t->t.definition, LEDGER_LEVEL, UINT32_MAX, &noted) && noted >= a->level->current))
		return;
	item_build_init(&change);
	item_build_item(&change);
	attr_put_u64(&change, LEDGER_LEVEL, a->level->current);
	item_build_close(&change);
	t->stepped_at = a->now;
	tables_update(a, t->t.name, item_build_view(&change));
	item_build_fini(&change);
}
