/* usage: what replicated writes consume is reported by limit, and leaves less for the routers. */
#include "cmd/ddb-relay/usage.h"

#include <stdlib.h>

#include "cmd/ddb-gac/shares.h"
#include "data/token_bucket.h"
#include "t/lib/table_build.h"
#include "t/unit/common/data/index_fixture.h"

#define UNITS(n) ",\"ProvisionedThroughput\":" INDEX_MAP("\"ReadCapacityUnits\":{\"N\":\"1\"},\"WriteCapacityUnits\":{\"N\":\"" n "\"}")
#define INDEXES                                                                                                                  \
	INDEX_TABLE(INDEX_TYPE("x", "S"), INDEX_LOCAL("local", "1", INDEX_PART("pk", "HASH") "," INDEX_PART("x", "RANGE"), "ALL"), \
	            INDEX_MAP(INDEX_MEMBERS("global", "2", INDEX_PART("x", "HASH"), "ALL") UNITS("4")                            \
	                      ",\"IndexStatus\":{\"S\":\"ACTIVE\"},\"Table\":{\"S\":\"#7.2\"}"))

/* Two writes, each of 500 units in the table, 100 in its local index, 30 in its global one, and 9 in a deleted one. */
static void report(enum table_billing billing, struct buf *uses)
{
	static const struct msg_index_units parts[] = { { 1, 100 }, { 2, 30 }, { 3, 9 } };
	struct bytes indexes = index_item(INDEXES);
	struct table wanted = { .id = 7, .version = 3, .schema = 1, .name = BYTES_LIT("notes"), .billing = billing,
		                .read_units = 1, .write_units = 10, .definition = indexes }, t;
	struct buf list = { 0 };
	struct usage u = { 0 };
	struct item_build b;
	struct index_set s;

	CHECK(index_set_init(&s, indexes));
	wanted.key = s.base;
	item_build_init(&b);
	table_build(&b, &wanted);
	CHECK(table_init(&t, item_build_view(&b)));
	for (size_t i = 0; i < 3; i++)
		MSG_LIST_PUT(&list, index_units, &parts[i], MSG_VERSION);
	for (int i = 0; i < 2; i++)
		usage_add(&u, &t, &(struct msg_global_written){ .units = 500, .indexes = buf_view(&list) });
	table_fini(&t);
	CHECK_INT(usage_is_empty(&u), billing != TABLE_PROVISIONED);
	usage_take(&u, uses);
	CHECK(usage_is_empty(&u));
	buf_fini(&list);
	item_build_fini(&b);
	index_set_fini(&s);
	free((void *)indexes.p);
}

static struct msg_use next_use(struct bytes *rest)
{
	struct msg_use m = { 0 };
	struct bytes part;

	CHECK(msg_list_next(rest, &part) && msg_get_use(part, &m, MSG_VERSION));
	return m;
}

TEST(local_indexes_count_for_the_table_and_global_ones_for_themselves)
{
	struct buf uses = { 0 };
	struct bytes rest;
	struct msg_use m;

	report(TABLE_PROVISIONED, &uses);
	rest = buf_view(&uses);
	m = next_use(&rest);
	CHECK(m.table == 7 && m.index == 0 && m.write && m.version == 3 && m.units == 10 && bytes_is(m.name, "notes"));
	CHECK_INT(m.used / TOKEN_BUCKET_UNIT, 1200);
	m = next_use(&rest);
	CHECK(m.index == 2 && m.units == 4 && bytes_is(m.index_name, "global") && rest.n == 0);
	CHECK_INT(m.used / TOKEN_BUCKET_UNIT, 60);
	buf_fini(&uses);
}

TEST(on_demand_tables_are_not_reported)
{
	struct buf uses = { 0 };

	report(TABLE_PAY_PER_REQUEST, &uses);
	CHECK_INT(uses.n, 0);
}

TEST(gac_deducts_the_usage_and_gives_the_relay_no_share)
{
	struct shares *gac = shares_new();
	struct buf uses = { 0 };
	struct msg_share share;
	struct bytes rest;
	struct msg_use m;

	report(TABLE_PROVISIONED, &uses);
	rest = buf_view(&uses);
	m = next_use(&rest);
	share = shares_ask(gac, 1, &m, 1000);
	CHECK(share.tokens == 0 && share.rate == 0);
	m.used = m.leaves = 0; /* as a router would ask */
	share = shares_ask(gac, 2, &m, 1000);
	CHECK_INT(share.left / TOKEN_BUCKET_UNIT, 10 * TOKEN_BUCKET_BURST_S - 1200);
	CHECK_INT(share.rate, token_bucket_rate(10));
	shares_free(gac);
	buf_fini(&uses);
}

CHECK_MAIN(X(local_indexes_count_for_the_table_and_global_ones_for_themselves) X(on_demand_tables_are_not_reported)
           X(gac_deducts_the_usage_and_gives_the_relay_no_share))
