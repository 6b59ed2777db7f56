/* service/index_stream_caps.c: clients' writes take no more from a partition of a global index than its cap. */
#include "index_world.h"

#define LARGE ((size_t)100 << 10)                /* of an item: 101 units to write, in the table and in its index */

static const struct index_def by_a = { 1, "a", "ALL", "ACTIVE", 21 };

/* The table led by node 1, the index's groups by 2 and 3. */
static void begin(void)
{
	start(3);
	create_index(&by_a, 2, 3);
	set_indexes(1, &by_a, 1);
}

/* A value whose rows are in the first group of the index, or in the second one: the number-th of them. */
static const char *value_in(bool second, unsigned number)
{
	static char text[8];
	struct buf key = { 0 };
	bool is;

	for (unsigned i = 0;; i++) {
		snprintf(text, sizeof text, "a%u", i);
		buf_clear(&key);
		key_begin(&key, w.hasher, (struct value){ .tag = ITEM_S, .body = bytes_str(text) });
		is = key.p[0] >= 0x80;
		if (is == second && number-- == 0)
			break;
	}
	buf_fini(&key);
	return text;
}

/* As routers write to tables with provisioned throughput: they want to know the cost. */
static void add_op(struct buf *ops, const char *key, const char *a, size_t bytes)
{
	struct buf plain = { 0 };
	struct bytes rest, part;
	struct msg_op op;

	add_item(&plain, key, a, a == NULL ? "b" : NULL, bytes);
	rest = buf_view(&plain);
	CHECK(msg_list_next(&rest, &part) && msg_get_op(part, &op, MSG_VERSION));
	op.measure = 1;
	MSG_LIST_PUT(ops, op, &op, MSG_VERSION);
	buf_fini(&plain);
}

static enum result ask(unsigned type, struct buf *b)
{
	w.type = 0;
	node_request(leader(BASE)->n, 1, 1, type, buf_view(b), w.now);
	turn(leader(BASE));
	for (unsigned i = 0; i < 200 && w.type == 0; i++)
		run(STEP_US);
	run(10 * STEP_US);                               /* the index has it, and has said what is left */
	buf_fini(b);
	return (enum result)load_u16(w.answer.p);
}

static enum result write_one(uint32_t cap, const char *key, const char *a, size_t bytes)
{
	struct buf ops = { 0 }, b = { 0 };

	add_op(&ops, key, a, bytes);
	msg_put_write(&b, &(struct msg_write){ BASE, TABLE, 1, buf_view(&ops), cap, 0 }, MSG_VERSION);
	buf_fini(&ops);
	return ask(MSG_write, &b);
}

static enum result prepare(uint32_t cap, const char *a)
{
	struct buf ops = { 0 }, b = { 0 };

	add_op(&ops, "t", a, 0);
	msg_put_tx_prepare(&b, &(struct msg_tx_prepare){ .group = BASE, .table = TABLE, .schema = 1, .txid = BYTES_LIT("0123456789abcdef"),
		.timestamp = WALL_US + 2 * w.now, .ledger_group = 99, .ledger_key = BYTES_LIT("l"), .ops = buf_view(&ops), .cap = cap }, MSG_VERSION);
	buf_fini(&ops);
	return ask(MSG_tx_prepare, &b);
}

static uint32_t named(struct bytes units)
{
	struct msg_index_units m = { 0 };
	struct bytes part;

	return msg_list_next(&units, &part) && msg_get_index_units(part, &m, MSG_VERSION) ? m.index : 0;
}

static void pass(unsigned s)
{
	run((uint64_t)s * 1000000);
}

/* Of the 600 units that 300 s bring.  A row that moves costs twice as much in the index as the item does in the table. */
static void use_up_first(void)
{
	CHECK_INT(write_one(2, "k", value_in(false, 0), LARGE), RESULT_OK);
	CHECK_INT(write_one(2, "k", value_in(false, 1), LARGE), RESULT_OK);
	CHECK_INT(write_one(2, "k", value_in(false, 0), LARGE), RESULT_OK);
	CHECK_INT(write_one(2, "k", value_in(false, 1), LARGE), RESULT_OK);      /* 707 */
}

TEST(writes_that_concern_a_hot_partition_of_an_index_are_refused)
{
	struct msg_written m;

	begin();
	use_up_first();
	CHECK_INT(write_one(2, "new", value_in(false, 0), 0), RESULT_THROTTLED);
	CHECK(msg_get_written(buf_view(&w.answer), &m, MSG_VERSION));
	CHECK_INT(named(m.indexes), by_a.id);            /* so that the router can say it */
	CHECK_INT(write_one(2, "k", value_in(true, 0), 0), RESULT_THROTTLED);    /* its old row is there */
	CHECK_INT(write_one(2, "k", NULL, 0), RESULT_THROTTLED);
	CHECK_INT(service_metrics(leader(BASE)->n)->index_throttled.v, 3);
	CHECK_INT(write_one(2, "other", value_in(true, 0), 0), RESULT_OK);
	CHECK_INT(write_one(2, "none", NULL, 0), RESULT_OK);
	settle();
	stop();
}

/* A refused write has cost nothing, and what was too much is paid by the seconds that follow. */
TEST(a_partition_of_an_index_gets_its_cap)
{
	unsigned n = 0, s;
	uint64_t from;

	begin();
	use_up_first();
	pass(25);                                        /* of 30: a debt is never larger */
	CHECK_INT(write_one(2, "new", value_in(false, 0), 0), RESULT_THROTTLED);
	pass(10);
	from = w.now;
	for (unsigned i = 0; i < 100; i++) {
		while (write_one(2, "new", value_in(false, n % 2), 0) == RESULT_OK)
			n++;
		pass(1);
	}
	s = (unsigned)((w.now - from) / 1000000);        /* two units came in each, and each write costs two */
	CHECK(n >= s - 2 && n <= s + 8);
	stop();
}

TEST(what_the_cluster_does_for_itself_is_never_refused_for_an_index)
{
	begin();
	use_up_first();
	for (unsigned i = 0; i < 10; i++)
		CHECK_INT(write_one(0, "k", value_in(false, i % 2), LARGE), RESULT_OK);
	pass(60);
	CHECK_INT(write_one(2, "new", value_in(false, 0), 0), RESULT_OK);        /* nor does it cost anything */
	stop();
}

TEST(transactions_are_refused_too)
{
	struct msg_tx_prepared m;
	struct msg_tx_result r;
	struct bytes part;

	begin();
	use_up_first();
	CHECK_INT(prepare(2, value_in(false, 0)), RESULT_THROTTLED);
	CHECK(msg_get_tx_prepared(buf_view(&w.answer), &m, MSG_VERSION) && msg_list_next(&m.results, &part) &&
	      msg_get_tx_result(part, &r, MSG_VERSION));
	CHECK_INT(r.result, RESULT_THROTTLED);
	CHECK_INT(named(r.indexes), by_a.id);
	CHECK_INT(prepare(2, value_in(true, 0)), RESULT_OK);
	stop();
}

TEST(transactions_pay_in_indexes)
{
	struct load_summary told;
	struct group *g;

	begin();
	for (unsigned i = 0; i < 3; i++)
		CHECK_INT(write_one(1, "k", value_in(false, 0), 0), RESULT_OK);
	g = replica_find(leader(21)->n, 21);
	CHECK_INT(service_group(g)->caps.bucket[CAPS_WRITE].level, 299000000);   /* rows that stay as they are cost nothing */
	CHECK_INT(prepare(1, value_in(false, 0)), RESULT_OK);
	CHECK_INT(write_one(1, "l", value_in(false, 0), 0), RESULT_OK);          /* the cost goes with the next batch */
	CHECK(service_group(g)->caps.bucket[CAPS_WRITE].level < 299000000);
	CHECK(!load_summarize(service_group(g)->caps.load, w.now / 1000, &told));
	stop();
}

TEST(malformed_messages_are_counted)
{
	struct buf b = { 0 };

	begin();
	node_message(leader(21)->n, MSG_index_cost, BYTES_LIT("what?"), w.now);
	node_message(leader(21)->n, MSG_index_spent, BYTES_LIT("what?"), w.now);
	CHECK_INT(replica_metrics(leader(21)->n)->bad_messages.v, 2);
	msg_put_index_spent(&b, &(struct msg_index_spent){ 99, BASE, 1000 }, MSG_VERSION);       /* of a group that has no index of ours */
	node_message(leader(BASE)->n, MSG_index_spent, buf_view(&b), w.now);
	CHECK_INT(write_one(1, "k", value_in(false, 0), 0), RESULT_OK);
	buf_fini(&b);
	stop();
}

CHECK_MAIN(X(writes_that_concern_a_hot_partition_of_an_index_are_refused) X(a_partition_of_an_index_gets_its_cap)
           X(what_the_cluster_does_for_itself_is_never_refused_for_an_index) X(transactions_are_refused_too)
           X(transactions_pay_in_indexes) X(malformed_messages_are_counted))
