/*
 * offer: any bytes as the definition from a peer, to create a replica and to be merged into one.  What is accepted gives
 * a definition that is valid, that other regions accept in turn, and that needs no further change.
 */
#include <assert.h>

#include "cmd/ddb-autoadmin/catalogue/attrs.h"
#include "cmd/ddb-autoadmin/global/rules.h"
#include "cmd/ddb-autoadmin/global/settings.h"
#include "cmd/ddb-autoadmin/tables/tables_index.h"
#include "cmd/ddb-autoadmin/tables/tables_update.h"
#include "data/attr.h"

#define WALL_US 1798041600000000u

static struct rules_case case_of(const struct autoadmin_table *t)
{
	return (struct rules_case){ BYTES_LIT("notes"), t, BYTES_LIT("b"), WALL_US, 1 };
}

/* As tables_make does. */
static void complete(struct bytes asked, struct table *t)
{
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	attrs_copy_all_but(&b, asked, NULL, 0);
	attr_put_u64(&b, "Id", 2);
	attr_put_u64(&b, "Version", 2);
	attr_put_u64(&b, "Schema", 1);
	attr_put_str(&b, "TableStatus", "ACTIVE");
	assert(item_build_close(&b) && table_init(t, item_build_view(&b)));
	assert(tables_index_number(t, BYTES_NONE, FORMAT_LEVEL_LAST, WALL_US / 1000));
	item_build_fini(&b);
}

static void check_definition(const struct table *t, bool is_new)
{
	struct settings have, wanted;
	struct offer again;

	assert(offer_init(&again, t->definition, t->name));
	if (is_new && global_is(&again.global)) {
		settings_of_definition(&have, t->definition);
		settings_of_shared(&wanted, &again.shared, t->definition, again.global.region);
		assert(settings_eq(&have, &wanted));
	}
	offer_fini(&again);
}

static void merge_into(const struct table *ours, struct bytes definition)
{
	struct global g;
	struct autoadmin_table t = { .t = *ours, .serving = true, .global = &g };
	const struct rules_case c = case_of(&t);
	struct rules_verdict v;
	struct item_build b;
	struct table new;

	assert(global_init(&g, ours->definition) && global_is(&g));
	item_build_init(&b);
	if (rules_edit(&c, &(struct msg_global_edit){ .action = MSG_GLOBAL_MERGE, .body = definition }, &v) == RESULT_OK &&
	    v.effect == RULES_UPDATE) {
		assert(tables_update_apply(&b, ours->definition, item_build_view(&v.item), 3, &new) == RESULT_OK);
		check_definition(&new, false);
		table_fini(&new);
	}
	rules_fini(&v);
	item_build_fini(&b);
}

/* The replica in b of a global table with the Id 1 and the key id. */
static void make_replica(struct table *t)
{
	const struct key_schema key = { .part = { { BYTES_LIT("id"), ITEM_S } }, .n = 1, .hash_n = 1 };
	const struct global g = { 1, BYTES_LIT("b"), 2,
		                  { { BYTES_LIT("a"), 1, GLOBAL_ACTIVE, 0, 0 }, { BYTES_LIT("b"), 2, GLOBAL_ACTIVE, 0, 0 } }, false, 0 };
	struct shared shared = { 0 };
	struct item_build b;

	shared_enter(&shared, &(struct shared_setting){ .name.kind = SHARED_ON_DEMAND, .value.number = 1 });
	item_build_init(&b);
	item_build_item(&b);
	attr_put_str(&b, "TableName", "notes");
	attr_put_str(&b, "BillingMode", "PAY_PER_REQUEST");
	attrs_put_schema(&b, &key);
	attrs_put_types(&b, key.part, key.n);
	global_put(&b, &g);
	shared_put(&b, &shared);
	item_build_close(&b);
	complete(item_build_view(&b), t);
	item_build_fini(&b);
	shared_fini(&shared);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const struct bytes definition = { data, n };
	const struct rules_case c = case_of(NULL);
	struct rules_verdict v;
	struct table t;

	if (!item_check(definition))
		return 0;
	for (uint8_t action = MSG_GLOBAL_CHECK; action <= MSG_GLOBAL_MERGE; action++) {
		if (rules_edit(&c, &(struct msg_global_edit){ .action = action, .body = definition }, &v) == RESULT_OK) {
			complete(item_build_view(&v.item), &t);
			check_definition(&t, true);
			table_fini(&t);
		}
		rules_fini(&v);
	}
	make_replica(&t);
	merge_into(&t, definition);
	table_fini(&t);
	return 0;
}
