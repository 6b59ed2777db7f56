/* sweep: a group of one on a disk and a store in memory; what has expired goes, and nothing else. */
#include "cmd/ddb-node/replica/replica_impl.h"

#include <assert.h>
#include <stdlib.h>

#include "check.h"
#include "item/item_build.h"
#include "base/mem.h"
#include "t/unit/ddb-node/node_stubs.h"

#define G 5
#define WALL_S 1700000000u
#define YEARS_5 (5u * 365 * 86400)
#define TICK_US 20000u

static struct world {
	struct fake disk;
	struct store_mem *store;
	struct node *n;
	uint64_t now, wall_s;
	unsigned type;                           /* of the last answer */
	struct buf answer, entry;
	struct item_build build;
} w;

static void env_send(void *ctx, uint32_t replica, unsigned type, struct bytes body)
{
	(void)ctx, (void)replica, (void)type, (void)body;
}

static void env_answer(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	(void)ctx, (void)conn, (void)rid;
	w.type = type;
	buf_clear(&w.answer);
	buf_bytes(&w.answer, body);
}

static uint64_t env_wall(void *ctx)
{
	(void)ctx;
	return w.wall_s * 1000000;
}

static void settle(void)
{
	settle_alone(w.n, w.now, &w.disk, w.store);
}

static void tick(unsigned n)
{
	while (n-- > 0) {
		w.now += TICK_US;
		node_tick(w.n, w.now);
		settle();
	}
}

static void request(unsigned type, struct buf *body)
{
	node_request(w.n, 1, 1, type, buf_view(body), w.now);
	buf_fini(body);
}

static enum result done(void)
{
	struct msg_done m;

	CHECK(w.type == MSG_done && msg_get_done(buf_view(&w.answer), &m, MSG_VERSION));
	return (enum result)m.result;
}

static enum result ttl(const char *attribute, uint64_t epoch, uint64_t group, uint32_t incarnation)
{
	struct buf b = { 0 };

	msg_put_group_ttl(&b, &(struct msg_group_ttl){ epoch, group, incarnation, bytes_str(attribute) }, MSG_VERSION);
	request(MSG_group_ttl, &b);
	settle();
	return done();
}

static void create(void)
{
	struct buf b = { 0 }, config = { 0 };

	entry_put_config(&config, 0, &(struct entry_member){ 1, PX_STORAGE }, 1);
	msg_put_group_create(&b, &(struct msg_group_create){ .epoch = 1, .group = G, .table = G, .schema = 1, .incarnation = 1,
		.config = buf_view(&config), .ballot = PX_BALLOT(1, 1) }, MSG_VERSION);
	request(MSG_group_create, &b);
	buf_fini(&config);
	settle();
	CHECK_INT(done(), RESULT_OK);
}

static void start(const struct node_options *o)
{
	struct node_env env = { &w.disk, env_send, env_answer, env_changed, fake_random, env_wall, env_healthy, env_room, NULL, NULL };

	w = (struct world){ .now = 1000000, .wall_s = WALL_S, .store = store_mem_new() };
	w.n = boot_node(&env, o, 1, w.now, &w.disk, w.store);
	item_build_init(&w.build);
	settle();
	create();
	tick(5);
	CHECK(px_may_serve(&replica_find(w.n, G)->px, w.now));
}

/* Every pass is over within a tick, and the next one begins at the next. */
static struct node_options eager(void)
{
	struct node_options o;

	node_options_default(&o);
	o.service.ttl_pass_us = 1;
	o.replica.apply_delay_us = 0;
	return o;
}

static void stop(void)
{
	replica_check(w.n);
	node_free(w.n);
	fake_crash(&w.disk, 0);
	store_mem_crash(w.store, NULL, NULL);
	store_mem_free(w.store);
	fake_fini(&w.disk);
	buf_fini(&w.answer);
	buf_fini(&w.entry);
	item_build_fini(&w.build);
}

/* --- items */

enum kind { NUMBER, AND_A_HALF, TEXT, NONE };

static void send_put(const char *key, enum kind kind, uint64_t end)
{
	struct buf b = { 0 }, ops = { 0 };
	char text[32];
	int n = snprintf(text, sizeof text, "%llu%s", (unsigned long long)end, kind == AND_A_HALF ? ".5" : "");
	struct num exact;

	item_build_reset(&w.build);
	item_build_item(&w.build);
	item_build_name(&w.build, BYTES_LIT("pk")), item_build_s(&w.build, bytes_str(key));
	if (kind != NONE)
		item_build_name(&w.build, BYTES_LIT("end"));
	if (kind == NUMBER)
		item_build_u64(&w.build, end);
	else if (kind == AND_A_HALF && num_parse(&exact, bytes_str(text)) == NUM_OK)
		item_build_n(&w.build, &exact);
	else if (kind == TEXT)
		item_build_s(&w.build, (struct bytes){ (uint8_t *)text, (size_t)n });
	item_build_close(&w.build);
	assert(item_build_ok(&w.build));
	MSG_LIST_PUT(&ops, op, (&(struct msg_op){ .kind = MSG_OP_PUT, .key = bytes_str(key), .item = item_build_view(&w.build) }),
		     MSG_VERSION);
	msg_put_write(&b, &(struct msg_write){ G, G, 1, buf_view(&ops), 0, 0 }, MSG_VERSION);
	request(MSG_write, &b);
	buf_fini(&ops);
}

static enum result written(void)
{
	struct msg_written m;

	CHECK(w.type == MSG_written && msg_get_written(buf_view(&w.answer), &m, MSG_VERSION));
	return (enum result)m.result;
}

static void put(const char *key, enum kind kind, uint64_t end)
{
	send_put(key, kind, end);
	settle();
	CHECK_INT(written(), RESULT_OK);
}

static bool has(const char *key)
{
	struct buf b = { 0 };
	struct msg_got m;

	msg_put_get(&b, &(struct msg_get){ G, G, 1, 1, bytes_str(key), BYTES_NONE, 0 }, MSG_VERSION);
	request(MSG_get, &b);
	settle();
	CHECK(w.type == MSG_got && msg_get_got(buf_view(&w.answer), &m, MSG_VERSION) && m.result == RESULT_OK);
	return m.found;
}

static void put_one(unsigned i, uint64_t end)
{
	char key[16];

	snprintf(key, sizeof key, "k%05u", i);
	put(key, NUMBER, end);
}

static void put_many(unsigned n, uint64_t end)
{
	for (unsigned i = 0; i < n; i++)
		put_one(i, end);
	tick(1);
}

static uint64_t gone(void)
{
	return service_metrics(w.n)->expired.v;
}

/* The newest entry of the log. */
static struct entry newest(void)
{
	struct group *g = replica_find(w.n, G);
	struct entry e = { 0 };
	struct bytes raw;

	buf_clear(&w.entry);
	CHECK(wire_entry(w.n, g, glog_top(&g->log), &w.entry, &raw) && entry_get(raw, &e));
	return e;
}

/* --- what goes */

TEST(what_has_expired_goes_and_nothing_else)
{
	struct node_options o = eager();

	start(&o);
	put("past", NUMBER, WALL_S - 1000);
	put("now", NUMBER, WALL_S);
	put("soon", NUMBER, WALL_S + 1);
	put("ms", NUMBER, (uint64_t)(WALL_S - 1000) * 1000);
	put("text", TEXT, WALL_S - 1000);
	put("none", NONE, 0);
	put("five years", NUMBER, WALL_S - YEARS_5);
	put("nearly", NUMBER, WALL_S - YEARS_5 + 1);
	put("zero", NUMBER, 0);
	tick(3);
	CHECK(has("past") && has("now") && gone() == 0);
	CHECK_INT(ttl("end", 1, G, 1), RESULT_OK);
	tick(3);
	CHECK(!has("past") && !has("now") && !has("nearly"));
	CHECK(has("soon") && has("ms") && has("text") && has("none") && has("five years") && has("zero"));
	CHECK_INT(gone(), 3);
	w.wall_s++;
	tick(3);
	CHECK(!has("soon"));
	CHECK_INT(gone(), 4);
	stop();
}

TEST(it_is_a_write_that_says_what_it_is)
{
	struct node_options o = eager();
	struct entry e;
	struct entry_row row;

	start(&o);
	put("a", NUMBER, WALL_S - 1);
	put("b", NUMBER, WALL_S - 1);
	tick(1);
	ttl("end", 1, G, 1);
	tick(2);
	e = newest();
	CHECK(e.type == ENTRY_WRITE && e.nrows == 2);
	CHECK(entry_row_next(&e.rows, &row) && row.flags == (ENTRY_ROW_DELETE | ENTRY_ROW_EXPIRED) && bytes_is(row.key, "a"));
	CHECK(entry_row_next(&e.rows, &row) && bytes_is(row.key, "b"));
	stop();
}

TEST(the_newest_proposed_image_decides)
{
	struct node_options o = eager();

	start(&o);
	put("later", NUMBER, WALL_S - 1);
	put("gone", NUMBER, WALL_S - 1);
	tick(1);
	ttl("end", 1, G, 1);
	/* Proposed, and neither chosen nor in the store. */
	send_put("later", NUMBER, WALL_S + 1000);
	w.now += TICK_US;
	node_tick(w.n, w.now);
	CHECK_INT(gone(), 1);
	/* The pass sees in the store what is deleted already, and leaves it at that. */
	w.now += TICK_US;
	node_tick(w.n, w.now);
	CHECK_INT(gone(), 1);
	settle();
	CHECK(has("later") && !has("gone"));
	stop();
}

static void prepare(const char *key)
{
	struct buf b = { 0 }, ops = { 0 };
	struct msg_tx_prepared m;

	MSG_LIST_PUT(&ops, op, (&(struct msg_op){ .kind = MSG_OP_CHECK, .key = bytes_str(key) }), MSG_VERSION);
	msg_put_tx_prepare(&b, &(struct msg_tx_prepare){ .group = G, .table = G, .schema = 1, .txid = BYTES_LIT("0123456789abcdef"),
		.timestamp = ((uint64_t)WALL_S + 1000) * 1000000, .ledger_group = G, .ledger_key = BYTES_LIT("l"),
		.ops = buf_view(&ops) }, MSG_VERSION);
	request(MSG_tx_prepare, &b);
	buf_fini(&ops);
	settle();
	CHECK(w.type == MSG_tx_prepared && msg_get_tx_prepared(buf_view(&w.answer), &m, MSG_VERSION) && m.result == RESULT_OK);
}

static void let_go(const char *key)
{
	struct buf b = { 0 }, keys = { 0 };

	buf_lenbytes(&keys, bytes_str(key));
	msg_put_tx_finish(&b, &(struct msg_tx_finish){ G, G, BYTES_LIT("0123456789abcdef"), 0, buf_view(&keys), 0 }, MSG_VERSION);
	request(MSG_tx_finish, &b);
	buf_fini(&keys);
	settle();
}

TEST(what_a_transaction_holds_stays)
{
	struct node_options o = eager();

	start(&o);
	put("held", NUMBER, WALL_S - 1);
	put("free", NUMBER, WALL_S - 1);
	prepare("held");
	tick(1);
	ttl("end", 1, G, 1);
	tick(3);
	CHECK(has("held") && !has("free"));
	let_go("held");
	tick(3);
	CHECK(!has("held"));
	CHECK_INT(gone(), 2);
	stop();
}

TEST(nothing_goes_unless_it_is_told_to)
{
	struct node_options o = eager();

	start(&o);
	ttl("end", 1, G, 1);
	ttl("", 1, G, 1);
	put("a", NUMBER, WALL_S - 1);
	tick(5);
	CHECK(has("a"));
	ttl("other", 1, G, 1);
	tick(5);
	CHECK(has("a"));
	ttl("end", 1, G, 1);
	tick(2);
	CHECK(!has("a"));
	stop();
}

/* --- how much at once */

TEST(an_entry_has_25_at_most)
{
	struct node_options o = eager();
	uint64_t top;

	start(&o);
	put_many(60, WALL_S - 1);
	ttl("end", 1, G, 1);
	top = glog_top(&replica_find(w.n, G)->log);
	tick(1);
	CHECK_INT(gone(), 60);
	CHECK_INT(newest().nrows, 10);
	CHECK_INT(glog_top(&replica_find(w.n, G)->log), top + 3);
	tick(3);
	CHECK_INT(gone(), 60);
	stop();
}

/* The ledger's rows expire as fast as transactions are made. */
TEST(where_much_has_expired_more_is_looked_at)
{
	struct node_options o = eager();

	o.service.ttl_rows = 10;
	start(&o);
	put_many(200, WALL_S - 1);
	ttl("end", 1, G, 1);
	tick(1);
	CHECK_INT(gone(), 40);                   /* and no more than that in a tick */
	tick(1);
	CHECK_INT(gone(), 80);
	stop();
	start(&o);
	put_many(100, WALL_S + 1);
	put_one(0, WALL_S - 1);
	put_one(10, WALL_S - 1);
	tick(1);
	ttl("end", 1, G, 1);
	tick(1);
	CHECK_INT(gone(), 1);                    /* one of ten is not much */
	stop();
}

TEST(a_slice_is_bounded_in_rows_and_bytes)
{
	struct node_options o = eager();

	o.service.ttl_rows = 10;
	start(&o);
	put_many(34, WALL_S + 1);
	put("last", NUMBER, WALL_S - 1);
	tick(1);
	ttl("end", 1, G, 1);
	tick(3);
	CHECK_INT(gone(), 0);
	tick(1);
	CHECK_INT(gone(), 1);
	stop();
	o.service.ttl_rows = 1000;
	o.service.ttl_bytes = 1;                       /* and no more than one row beyond */
	start(&o);
	put_many(3, WALL_S + 1);
	put("last", NUMBER, WALL_S - 1);
	tick(1);
	ttl("end", 1, G, 1);
	tick(3);
	CHECK_INT(gone(), 0);
	tick(1);
	CHECK_INT(gone(), 1);
	stop();
}

TEST(passes_begin_at_intervals)
{
	struct node_options o = eager();

	o.service.ttl_pass_us = 10 * TICK_US;
	start(&o);
	ttl("end", 1, G, 1);
	tick(1);
	put("a", NUMBER, WALL_S - 1);
	tick(9);
	CHECK(has("a"));
	tick((unsigned)(o.replica.heartbeat_us / TICK_US));      /* a node at rest has no more ticks than that */
	CHECK(!has("a"));
	stop();
}

TEST(items_on_both_sides_of_a_hole_expire)
{
	struct node_options o = eager();
	struct group *g;

	start(&o);
	put_many(30, WALL_S - 1);
	g = replica_find(w.n, G);
	glog_trim(&g->log, 2); /* or the log would fill the hole */
	px_trimmed(&g->px, 2);
	CHECK(store_mem_hole(w.store, G, (struct hole){ BYTES_LIT("k00010"), BYTES_LIT("k00020") }, 1));
	CHECK_INT(ttl("end", 1, G, 1), RESULT_OK);
	tick(20);
	CHECK_INT(gone(), 20);
	CHECK(!has("k00009") && !has("k00020") && !has("k00029"));
	stop();
}

TEST(what_is_full_is_left_alone)
{
	struct node_options o = eager();

	o.replica.overlay_bytes_max = 1;
	start(&o);
	put("a", NUMBER, WALL_S - 1);
	tick(2);                                 /* applied, and that is known */
	ttl("end", 1, G, 1);
	send_put("b", NONE, 0);                  /* is in the overlay */
	w.now += TICK_US;
	node_tick(w.n, w.now);
	CHECK_INT(gone(), 0);
	settle();
	tick(3);                                 /* applied */
	CHECK_INT(gone(), 1);
	stop();
}

TEST(a_node_that_leaves_deletes_nothing)
{
	struct node_options o = eager();

	start(&o);
	put("a", NUMBER, WALL_S - 1);
	tick(1);
	ttl("end", 1, G, 1);
	node_stop(w.n, w.now);
	tick(20);
	CHECK_INT(gone(), 0);
	stop();
}

/* --- how much is read */

#define SECOND (1000000 / TICK_US)

/* Since the last call. */
static uint64_t rows_read(void)
{
	uint64_t n = service_metrics(w.n)->expiry_rows.v;

	service_metrics(w.n)->expiry_rows.v = 0;
	return n;
}

static bool rests(void)
{
	return awake_next(w.n, NULL) == NULL;
}

/* 2,000 items, of which item i expires after i + 1000 s, and the first pass over them. */
static void start_idle(const struct node_options *o)
{
	start(o);
	for (unsigned i = 0; i < 2000; i++)
		put_one(i, WALL_S + 1000 + i);
	tick(1);
	ttl("end", 1, G, 1);
	tick(SECOND);
	CHECK_INT(rows_read(), 2000);
}

TEST(an_idle_table_is_read_once_and_then_rests)
{
	struct node_options o = eager();

	start_idle(&o);
	w.wall_s += 999;
	tick(30 * SECOND);
	CHECK(rests() && rows_read() == 0);
	put_one(1500, WALL_S + 5000);
	put("none", NONE, 0);
	put("ancient", NUMBER, 1);
	tick(SECOND);
	CHECK(rests() && rows_read() == 0);
	stop();
}

TEST(an_expiry_costs_the_rows_of_one_range)
{
	struct node_options o = eager();

	start_idle(&o);
	w.wall_s += 1000;
	tick(SECOND);
	CHECK(gone() == 1 && rests());
	CHECK_INT(rows_read(), 256);
	put_one(1500, w.wall_s + 1);
	put("z", AND_A_HALF, w.wall_s + 1);
	w.wall_s++;
	tick(SECOND);
	CHECK(gone() == 3 && !has("k01500") && has("z"));
	CHECK_INT(rows_read(), 2 * 256);
	w.wall_s++;
	tick(SECOND);
	CHECK(gone() == 5 && !has("z"));
	stop();
}

TEST(another_attribute_or_leadership_reads_all_again)
{
	struct node_options o = eager();
	struct node_env env = { &w.disk, env_send, env_answer, env_changed, fake_random, env_wall, env_healthy, env_room, NULL, NULL };

	start_idle(&o);
	ttl("end", 1, G, 1);
	tick(SECOND);
	CHECK_INT(rows_read(), 0);
	ttl("other", 1, G, 1);
	put_one(7, WALL_S - 1);
	tick(SECOND);
	CHECK(rows_read() == 2000 && gone() == 0);
	ttl("end", 1, G, 1);
	tick(SECOND);
	CHECK(rows_read() == 2000 && gone() == 1);
	put_one(8, WALL_S - 1);
	node_free(w.n);
	store_mem_crash(w.store, NULL, NULL);
	w.n = boot_node(&env, &o, 1, w.now, &w.disk, w.store);
	settle();
	ttl("end", 1, G, 1);
	tick(5 * SECOND);
	CHECK_INT(rows_read(), 2000);            /* one is a tombstone */
	CHECK(gone() == 1 && !has("k00008") && rests());
	stop();
}

/* By the wrong clock all items are more than five years old. */
TEST(items_expire_after_a_clock_was_far_ahead)
{
	struct node_options o = eager();

	start(&o);
	put_many(100, WALL_S + 10);
	w.wall_s += 2 * YEARS_5;
	ttl("end", 1, G, 1);
	tick(SECOND);
	CHECK(rows_read() == 100 && gone() == 0 && rests());
	w.wall_s = WALL_S;
	tick(SECOND);
	CHECK(rows_read() == 100 && gone() == 0 && rests());
	w.wall_s += 10;
	tick(SECOND);
	CHECK_INT(gone(), 100);
	stop();
}

/* One item in each of the 8 ranges expires, twice.  Returns the ticks until the second ones have gone. */
static unsigned ticks_between_passes(uint64_t small_rows, unsigned items)
{
	struct node_options o = eager();
	unsigned ticks = 0;

	o.service.ttl_small_rows = small_rows;
	start_idle(&o);
	for (unsigned round = 1; round <= 2; round++) {
		for (unsigned i = 0; i < 8 * items; i++)
			put_one(i % 8 * 256 + round * 50 + i / 8, WALL_S);
		for (ticks = 0; ticks < 60 * SECOND && gone() < round * 8 * items; ticks++)
			tick(1);
		tick(10);
	}
	stop();
	return ticks;
}

/* The first of these passes keeps 1,992 rows, of which 8 * 64 were worth reading.  So the pause has 3 s. */
TEST(a_pass_that_deletes_little_delays_the_next_one_in_a_large_table)
{
	unsigned ticks = ticks_between_passes(1000, 1);

	CHECK(ticks > 3 * SECOND && ticks < 4 * SECOND);
	CHECK(ticks_between_passes(1000, 4) < SECOND);
	CHECK(ticks_between_passes(50000, 1) < SECOND);
}

TEST(a_slice_that_has_missed_goes_on_when_the_disk_answers)
{
	struct node_options o = eager();
	uint64_t blocking;

	start(&o);
	put_many(200, WALL_S - 1);
	put("later", NUMBER, WALL_S + 1);
	tick(1);
	blocking = store_mem_reads(w.store)->blocking;
	store_mem_miss(w.store, 200, 1);
	ttl("end", 1, G, 1);
	for (unsigned ticks = 0; ticks < 3; ticks++) {
		w.now += TICK_US;
		node_tick(w.n, w.now);
		do
			settle();
		while (store_mem_fetch(w.store));
		CHECK_INT(gone(), ticks == 0 ? 100 : 200);
	}
	CHECK(store_mem_reads(w.store)->missed > 0 && store_mem_reads(w.store)->waits == 0);
	CHECK_INT(store_mem_reads(w.store)->blocking, blocking);
	store_mem_miss(w.store, 0, 1);
	CHECK(has("later"));
	stop();
}

/* --- who is told what */

TEST(only_the_present_autoadmin_is_heard_and_the_status_shows_it)
{
	static const char letters[257] = { [0 ... 255] = 'a' };
	struct node_options o = eager();
	struct buf b = { 0 };
	struct msg_node_state m;
	struct msg_group_state g;
	struct bytes part;

	start(&o);
	CHECK_INT(ttl("end", 7, G, 1), RESULT_OK);
	CHECK_INT(ttl("other", 6, G, 1), RESULT_FENCED);
	CHECK_INT(ttl("other", 7, G, 2), RESULT_FENCED);
	CHECK_INT(ttl("other", 7, G + 1, 1), RESULT_NO_GROUP);
	CHECK_INT(ttl(letters, 7, G, 1), RESULT_INTERNAL);
	msg_put_node_status(&b, &(struct msg_node_status){ .epoch = 7 }, MSG_VERSION);
	request(MSG_node_status, &b);
	CHECK(w.type == MSG_node_state && msg_get_node_state(buf_view(&w.answer), &m, MSG_VERSION));
	CHECK(msg_list_next(&m.groups, &part) && msg_get_group_state(part, &g, MSG_VERSION) && bytes_is(g.ttl, "end"));
	stop();
}

TEST(expiry_yields_on_a_saturated_node_unless_its_table_is_being_filled)
{
	struct node_options o = eager();
	uint64_t before;

	start(&o);
	put_many(2000, WALL_S - 1);
	CHECK_INT(ttl("end", 1, G, 1), RESULT_OK);
	tick(1);
	before = gone();
	CHECK_INT(before, 100);
	service_set_busy(w.n, true);
	tick(2 * SCHEDULER_ROUNDS);
	CHECK_INT(gone(), before + 200);
	CHECK_INT(service_metrics(w.n)->expiry_yielded.v, 2 * (SCHEDULER_ROUNDS - 1));
	put_many(25, WALL_S + 1);
	CHECK_INT(gone(), before + 300);
	service_set_busy(w.n, false);
	tick(3);
	CHECK_INT(gone(), before + 600);
	stop();
}

CHECK_MAIN(X(expiry_yields_on_a_saturated_node_unless_its_table_is_being_filled)
X(what_has_expired_goes_and_nothing_else)
X(it_is_a_write_that_says_what_it_is)
X(the_newest_proposed_image_decides) X(what_a_transaction_holds_stays)
X(nothing_goes_unless_it_is_told_to)
X(an_entry_has_25_at_most) X(where_much_has_expired_more_is_looked_at)
X(a_slice_is_bounded_in_rows_and_bytes)
X(passes_begin_at_intervals)
X(an_idle_table_is_read_once_and_then_rests) X(an_expiry_costs_the_rows_of_one_range) X(another_attribute_or_leadership_reads_all_again)
X(items_expire_after_a_clock_was_far_ahead) X(a_pass_that_deletes_little_delays_the_next_one_in_a_large_table)
X(a_slice_that_has_missed_goes_on_when_the_disk_answers)
X(items_on_both_sides_of_a_hole_expire)
X(what_is_full_is_left_alone)

X(a_node_that_leaves_deletes_nothing)
X(only_the_present_autoadmin_is_heard_and_the_status_shows_it))
