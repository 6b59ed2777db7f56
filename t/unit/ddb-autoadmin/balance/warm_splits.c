/* warm_splits, tables_warm: which changes of a table split it, among nodes that split at any key they are told. */
#include "cmd/ddb-autoadmin/balance/warm_splits.h"

#include "cmd/ddb-autoadmin/catalogue/state.h"
#include "cmd/ddb-autoadmin/tables/tables_update.h"
#include "data/catalogue.h"
#include "data/warm.h"
#include "ddb-autoadmin/fake_host.h"
#include "t/lib/table_build.h"

#define FIRST_GROUP 1000
#define ENOUGH_MS 60000

static struct fake_host host;
static struct autoadmin_table *tab;
static enum result leaders_say; /* to a request to split */
static unsigned asked;          /* how many such requests there were */

static void put_members(struct buf *out)
{
	for (uint32_t i = 1; i <= 3; i++)
		MSG_LIST_PUT(out, member, (&(struct msg_member){ i, PX_STORAGE }), MSG_VERSION);
}

/* All nodes have all groups, and node 1 leads them. */
static void answer_status(const struct fake_call *c)
{
	struct msg_group_state s = { .role = PX_STORAGE, .leader = 1, .applied = 5, .leading = c->peer == 1 ? 2 : 0 };
	struct buf members = { 0 }, groups = { 0 };

	put_members(&members);
	s.members = buf_view(&members);
	for (size_t i = 0; i <= (tab != NULL ? tab->nparts : 0); i++) {
		s.group = i == 0 ? CATALOGUE_GROUP : tab->part[i - 1].group;
		MSG_LIST_PUT(&groups, group_state, &s, MSG_VERSION);
	}
	FAKE_ANSWER(&host, c, node_state, .incarnation = c->peer, .groups = buf_view(&groups));
	buf_fini(&members);
	buf_fini(&groups);
}

static void answer_split(const struct fake_call *c)
{
	struct buf members = { 0 }, child = { 0 };
	const struct autoadmin_table *of;
	struct msg_group_split m;

	CHECK(msg_get_group_split(c->body, &m, MSG_VERSION));
	asked++;
	put_members(&members);
	msg_put_partition(&child,
	                  &(struct msg_partition){ .group = m.child, .low = m.key, .members = buf_view(&members),
	                                           .high = state_partition_of(host.a, m.group, &of)->high },
	                  MSG_VERSION);
	FAKE_ANSWER(&host, c, group_parted, .result = (uint16_t)leaders_say, .partition = buf_view(&child));
	buf_fini(&members);
	buf_fini(&child);
}

static void answer(const struct fake_call *c)
{
	struct item_build lease;

	item_build_init(&lease);
	item_build_item(&lease);
	item_build_name(&lease, BYTES_LIT("epoch")), item_build_u64(&lease, 1);
	item_build_close(&lease);
	if (c->type == MSG_write)
		FAKE_ANSWER(&host, c, written, .attributes = item_build_view(&lease));
	else if (c->type == MSG_scan)
		FAKE_ANSWER(&host, c, page, .result = RESULT_OK);
	else if (c->type == MSG_node_status)
		answer_status(c);
	else if (c->type == MSG_group_split)
		answer_split(c);
	else
		FAKE_ANSWER(&host, c, done, .result = RESULT_OK);
	item_build_fini(&lease);
}

static void run_for(uint64_t ms)
{
	for (uint64_t until = host.now + ms; host.now < until || host.ncalls > 0; core_flush(host.a, host.now))
		if (host.ncalls > 0)
			answer(host.calls);
		else
			core_tick(host.a, host.now = core_tick_at(host.a));
}

/* A table with one partition, whatever its throughput. */
static void start(enum table_billing billing, uint64_t units, uint64_t warm)
{
	const struct table t = { .id = 5, .version = 1, .schema = 1, .name = BYTES_LIT("tab"), .arn = BYTES_LIT("arn"),
		                 .key = { .part = { { BYTES_LIT("pk"), ITEM_S } }, .n = 1, .hash_n = 1 },
		                 .status = TABLE_ACTIVE, .billing = billing, .read_units = units, .write_units = units,
		                 .warm_read = warm, .warm_write = warm };
	struct buf members = { 0 }, partitions = { 0 };

	tab = NULL;
	asked = 0;
	leaders_say = RESULT_OK;
	fake_start(&host, "ABC");
	run_for(200);
	put_members(&members);
	MSG_LIST_PUT(&partitions, partition, (&(struct msg_partition){ .group = FIRST_GROUP, .members = buf_view(&members) }),
	             MSG_VERSION);
	table_build(&host.a->build, &t);
	tab = state_add_table(host.a, item_build_view(&host.a->build), buf_view(&partitions));
	run_for(2000);
	CHECK(tab->serving);
	buf_fini(&members);
	buf_fini(&partitions);
}

/* As a router does it, which always sends the warm throughput that results. */
static void update(const char *billing, uint64_t warm_read, uint64_t warm_write)
{
	uint64_t before = tab->t.warm_write;
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("BillingMode")), item_build_s(&b, bytes_str(billing));
	item_build_name(&b, BYTES_LIT("WarmThroughput")), item_build_open(&b, ITEM_M);
	item_build_name(&b, BYTES_LIT("ReadUnitsPerSecond")), item_build_u64(&b, warm_read);
	item_build_name(&b, BYTES_LIT("WriteUnitsPerSecond")), item_build_u64(&b, warm_write);
	item_build_close(&b);
	item_build_close(&b);
	tables_update(host.a, tab->t.name, item_build_view(&b));
	run_for(0);
	CHECK(tab->t.warm_write == warm_write && warm_write >= before);
	item_build_fini(&b);
}

static void check_ends_with(size_t partitions)
{
	run_for(ENOUGH_MS);
	CHECK_INT(tab->nparts, partitions);
	CHECK(!warm_is_pending(tab->t.definition));
	fake_stop(&host);
}

TEST(a_higher_warm_throughput_splits_once_for_each_new_partition)
{
	start(TABLE_PAY_PER_REQUEST, 0, 0);
	update("PAY_PER_REQUEST", 12000, 11000);
	CHECK_INT(warm_shares(tab->t.definition, WARM_TABLE), 11);
	check_ends_with(11);
	CHECK_INT(asked, 10);
}

TEST(it_can_be_raised_again_meanwhile)
{
	start(TABLE_PROVISIONED, 5, 0);
	update("PROVISIONED", 5, 4000);
	run_for(CORE_TICK_MS);
	CHECK(tab->nparts > 1 && tab->nparts < 4);
	update("PROVISIONED", 24000, 4000);
	check_ends_with(8);
}

TEST(the_defaults_split_nothing)
{
	start(TABLE_PROVISIONED, 5, 0);
	update("PAY_PER_REQUEST", WARM_READ_DEFAULT, WARM_WRITE_DEFAULT);
	check_ends_with(1);
	start(TABLE_PAY_PER_REQUEST, 0, 0);
	update("PROVISIONED", WARM_READ_DEFAULT, WARM_WRITE_DEFAULT);
	check_ends_with(1);
}

TEST(what_an_earlier_version_has_raised_waits_for_the_next_rise)
{
	start(TABLE_PAY_PER_REQUEST, 0, 20000);
	update("PAY_PER_REQUEST", 20000, 20000);
	run_for(ENOUGH_MS);
	CHECK_INT(tab->nparts, 1);
	update("PAY_PER_REQUEST", 20001, 20000);
	check_ends_with(20);
}

TEST(one_partition_means_one)
{
	start(TABLE_PAY_PER_REQUEST, 0, 0);
	host.a->options.one_partition = true;
	update("PAY_PER_REQUEST", 40000, 40000);
	check_ends_with(1);
}

TEST(a_leader_that_refuses_for_good_is_asked_once_for_each_rise)
{
	start(TABLE_PAY_PER_REQUEST, 0, 0);
	leaders_say = RESULT_NOT_SUPPORTED;
	update("PAY_PER_REQUEST", 12000, 5000);
	run_for(ENOUGH_MS);
	CHECK_INT(asked, 1);
	CHECK(!warm_is_pending(tab->t.definition));
	leaders_say = RESULT_OK;
	update("PAY_PER_REQUEST", 12000, 6000);
	check_ends_with(6);
}

TEST(a_leader_that_is_not_ready_is_waited_for)
{
	start(TABLE_PAY_PER_REQUEST, 0, 0);
	leaders_say = RESULT_NOT_READY;
	update("PAY_PER_REQUEST", 12000, 5000);
	run_for(ENOUGH_MS);
	CHECK(warm_is_pending(tab->t.definition));
	leaders_say = RESULT_OK;
	check_ends_with(5);
}

CHECK_MAIN(X(a_higher_warm_throughput_splits_once_for_each_new_partition) X(it_can_be_raised_again_meanwhile)
           X(the_defaults_split_nothing) X(what_an_earlier_version_has_raised_waits_for_the_next_rise)
           X(one_partition_means_one) X(a_leader_that_refuses_for_good_is_asked_once_for_each_rise)
           X(a_leader_that_is_not_ready_is_waited_for))
