/* service/caps.c: clients get what one partition may have, and the cluster's own requests are never refused for that. */
#include "proto/msg_compat.h"
#include "t/unit/ddb-node/node_world.h"

#define CHILD 40u
#define LARGE ((size_t)100 << 10)                /* of an item: 100 units to write, 25 to read, and a little more */

static unsigned version;                         /* of the protocol, as the router speaks it */

static void ask(struct peer *p, unsigned type, struct buf *b)
{
	struct buf room = { 0 };

	w.type = 0;
	node_request(p->n, 1, 1, type, msg_compat_up(type, buf_view(b), version, &room), w.now);
	turn(p);
	for (unsigned i = 0; i < 200 && w.type == 0; i++)
		run(STEP_US);
	buf_fini(&room);
	buf_fini(b);
}

static enum result result_of(void)
{
	return (enum result)load_u16(w.answer.p);        /* every answer begins with it */
}

static enum result write_key(uint64_t group, const char *key, uint32_t cap, size_t bytes)
{
	struct buf ops = { 0 }, b = { 0 };

	add_item(&ops, key, "v", NULL, bytes);
	msg_put_write(&b, &(struct msg_write){ group, TABLE, 1, buf_view(&ops), cap, 0 }, version);
	ask(leader(group), MSG_write, &b);
	buf_fini(&ops);
	return result_of();
}

static enum result write_one(uint32_t cap, size_t bytes)
{
	return write_key(BASE, "k", cap, bytes);
}

static enum result read_one(struct peer *p, uint32_t cap, bool consistent)
{
	struct buf key = { 0 }, b = { 0 };

	key_begin(&key, w.hasher, (struct value){ .tag = ITEM_S, .body = BYTES_LIT("k") });
	msg_put_get(&b, &(struct msg_get){ BASE, TABLE, 1, consistent, buf_view(&key), BYTES_NONE, cap }, version);
	ask(p, MSG_get, &b);
	buf_fini(&key);
	return result_of();
}

static enum result scan_all(uint32_t cap)
{
	struct buf b = { 0 };

	msg_put_scan(&b, &(struct msg_scan){ .group = BASE, .table = TABLE, .schema = 1, .consistent = 1, .cap = cap }, version);
	ask(leader(BASE), MSG_scan, &b);
	return result_of();
}

static enum result get_in_transaction(uint32_t cap)
{
	struct buf key = { 0 }, gets = { 0 }, b = { 0 };

	key_begin(&key, w.hasher, (struct value){ .tag = ITEM_S, .body = BYTES_LIT("k") });
	MSG_LIST_PUT(&gets, tx_key, (&(struct msg_tx_key){ .key = buf_view(&key) }), MSG_VERSION);
	msg_put_tx_get(&b, &(struct msg_tx_get){ BASE, TABLE, 1, buf_view(&gets), cap }, version);
	ask(leader(BASE), MSG_tx_get, &b);
	buf_fini(&key);
	buf_fini(&gets);
	return result_of();
}

static enum result prepare(uint32_t cap)
{
	struct buf ops = { 0 }, b = { 0 };

	add_item(&ops, "k", "v", NULL, 0);
	msg_put_tx_prepare(&b, &(struct msg_tx_prepare){ .group = BASE, .table = TABLE, .schema = 1, .txid = BYTES_LIT("0123456789abcdef"),
		.timestamp = WALL_US + 2 * w.now, .ledger_group = 99, .ledger_key = BYTES_LIT("l"), .ops = buf_view(&ops), .cap = cap }, version);
	ask(leader(BASE), MSG_tx_prepare, &b);
	buf_fini(&ops);
	return result_of();
}

static void begin(void)
{
	start(3);
	version = MSG_VERSION;
}

static void pass(uint64_t us)
{
	while (us >= STEP_US) {
		run(STEP_US);
		us -= STEP_US;
	}
}

/* How many are let in, one after the other. */
static unsigned writes(uint32_t cap)
{
	unsigned n = 0;

	while (n < 1000 && write_one(cap, LARGE) == RESULT_OK)
		n++;
	CHECK_INT(result_of(), RESULT_THROTTLED);
	return n;
}

TEST(unused_capacity_serves_a_burst_and_then_the_cap_holds)
{
	begin();
	CHECK_INT(writes(2), 6);                         /* 606 units of 600 */
	pass(2000000);
	CHECK_INT(write_one(2, 0), RESULT_THROTTLED);    /* the debt is paid first */
	pass(2000000);
	CHECK_INT(write_one(2, 0), RESULT_OK);
	CHECK_INT(service_metrics(leader(BASE)->n)->throttled[1].v, 2);
	stop();
}

/* What was saved serves bursts later: it is not lost. */
TEST(on_a_busy_node_a_partition_gets_its_cap_and_no_more)
{
	unsigned n = 0;

	begin();
	CHECK_INT(write_one(200, LARGE), RESULT_OK);
	service_set_busy(leader(BASE)->n, true);
	CHECK_INT(writes(200), 3);                       /* 200 units, and then some that came in */
	for (unsigned i = 0; i < 10; i++) {              /* 2,000 units come in */
		pass(1000000);
		while (n < 1000 && write_one(200, LARGE) == RESULT_OK)
			n++;
	}
	CHECK(n >= 18 && n <= 21);
	pass(10000000);
	CHECK_INT(writes(200), 3);                       /* who used nothing for ten seconds has no more than a second of it, either */
	service_set_busy(leader(BASE)->n, false);
	n = writes(200);
	CHECK_INT(n, 604);                               /* 60,000 units, and what came in meanwhile */
	stop();
}

TEST(what_the_cluster_does_for_itself_has_no_cap)
{
	begin();
	writes(1);
	CHECK_INT(write_one(0, LARGE), RESULT_OK);
	CHECK_INT(read_one(leader(BASE), 1, true), RESULT_OK);   /* reads have a bucket of their own */
	stop();
}

TEST(routers_of_earlier_versions_are_served_as_before)
{
	begin();
	writes(1);
	version = 1;
	CHECK_INT(write_one(1, LARGE), RESULT_OK);
	CHECK_INT(read_one(leader(BASE), 1, true), RESULT_OK);
	CHECK_INT(scan_all(1), RESULT_OK);
	CHECK_INT(get_in_transaction(1), RESULT_OK);
	CHECK_INT(prepare(1), RESULT_OK);
	stop();
}

TEST(every_kind_of_read_counts)
{
	unsigned n = 0;

	begin();
	CHECK_INT(write_one(0, LARGE), RESULT_OK);
	CHECK_INT(scan_all(1), RESULT_OK);               /* 26 units of 300 */
	CHECK_INT(get_in_transaction(1), RESULT_OK);     /* twice as many */
	while (n < 1000 && read_one(leader(BASE), 1, true) == RESULT_OK)
		n++;
	CHECK_INT(n, 9);
	CHECK_INT(result_of(), RESULT_THROTTLED);
	CHECK_INT(scan_all(1), RESULT_THROTTLED);
	CHECK_INT(get_in_transaction(1), RESULT_THROTTLED);
	stop();
}

TEST(transactions_cost_twice_as_much)
{
	begin();
	CHECK_INT(write_one(1, LARGE), RESULT_OK);
	CHECK_INT(write_one(1, LARGE), RESULT_OK);
	CHECK_INT(prepare(1), RESULT_OK);                /* the old item is the larger one: 202 units */
	CHECK_INT(write_one(1, 0), RESULT_THROTTLED);
	CHECK_INT(prepare(1), RESULT_THROTTLED);
	stop();
}

/* They see a third of the eventually consistent reads each. */
TEST(replicas_that_do_not_lead_allow_a_third)
{
	struct peer *other;
	unsigned n = 0;

	begin();
	CHECK_INT(write_one(0, LARGE), RESULT_OK);
	pass(1000000);
	other = leader(BASE) == &w.peer[0] ? &w.peer[1] : &w.peer[0];
	read_one(other, 3, false);                       /* it asks the leader what is chosen */
	pass(4 * STEP_US);
	while (n < 1000 && read_one(other, 3, false) == RESULT_OK)
		n++;
	CHECK_INT(result_of(), RESULT_THROTTLED);
	CHECK_INT(n, 24);                                /* 13 units each, of 300 */
	stop();
}

static void lead_by(uint32_t id)
{
	struct buf b = { 0 };

	msg_put_group_lead(&b, &(struct msg_group_lead){ 1, BASE, id }, MSG_VERSION);
	ask(leader(BASE), MSG_group_lead, &b);
	for (unsigned i = 0; i < 1000 && leader(BASE) != up(id); i++)
		run(STEP_US);
	CHECK(leader(BASE) == up(id));
}

/* Otherwise it would get a burst by every hand-over. */
TEST(a_partition_with_another_leader_has_one_second_of_its_cap)
{
	begin();
	CHECK_INT(writes(200), 607);                     /* 60,000 units, and what came in meanwhile */
	lead_by(2);
	CHECK_INT(writes(200), 3);                       /* 200 units, and the same */
	lead_by(1);                                      /* the first one has not kept anything either */
	CHECK_INT(writes(200), 3);
	lead_by(3);
	pass(10000000);                                  /* unused capacity is saved up again, also before the first request */
	CHECK_INT(writes(200), 23);
	stop();
}

/* Otherwise a hot partition would get a burst by being split. */
TEST(after_a_split_both_parts_have_half_of_what_was_left)
{
	struct buf b = { 0 };
	char key[2] = "a", lower[2] = "a";

	begin();
	for (size_t i = 0; i < 10; i++)
		CHECK_INT(write_key(BASE, (const char[]){ (char)('a' + i), '\0' }, 10, 0), RESULT_OK);
	for (size_t i = 0; i < 20; i++)                  /* 2,020 units of 3,000 */
		CHECK_INT(write_key(BASE, "a", 10, LARGE), RESULT_OK);
	msg_put_group_split(&b, &(struct msg_group_split){ 1, BASE, CHILD, HALF }, MSG_VERSION);
	ask(leader(BASE), MSG_group_split, &b);
	CHECK_INT(w.type, MSG_group_parted);
	CHECK_INT(result_of(), RESULT_OK);
	while (write_key(CHILD, key, 0, 0) != RESULT_OK)
		key[0]++;
	for (size_t i = 0; i < 5; i++)                   /* of 485 */
		CHECK_INT(write_key(CHILD, key, 10, LARGE), RESULT_OK);
	CHECK_INT(write_key(CHILD, key, 10, LARGE), RESULT_THROTTLED);
	while (write_key(BASE, lower, 0, 0) != RESULT_OK)
		lower[0]++;
	while (write_key(BASE, lower, 10, LARGE) == RESULT_OK)
		continue;
	CHECK_INT(result_of(), RESULT_THROTTLED);
	CHECK_INT(write_key(BASE, key, 10, 0), RESULT_NOT_LEADER);     /* so that the router learns where the key is */
	stop();
}

CHECK_MAIN(X(unused_capacity_serves_a_burst_and_then_the_cap_holds) X(on_a_busy_node_a_partition_gets_its_cap_and_no_more)
           X(what_the_cluster_does_for_itself_has_no_cap)
           X(routers_of_earlier_versions_are_served_as_before) X(every_kind_of_read_counts) X(transactions_cost_twice_as_much)
           X(replicas_that_do_not_lead_allow_a_third) X(a_partition_with_another_leader_has_one_second_of_its_cap)
           X(after_a_split_both_parts_have_half_of_what_was_left))
