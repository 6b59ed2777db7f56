/* service/heat.c: what nodes report of their replicas, when the test says what each piece of work costs. */
#include "t/unit/ddb-node/node_world.h"

#include "base/prng.h"

#define OTHER 20u                                /* a group of another table */
#define CHILD 40u
#define SECOND 1000000u
#define PER_CENT (MSG_PRESSURE_FULL / 100)
#define STEP_PERCENT (STEP_US / 100)             /* work of this length in each step takes one per cent of a node */

/* Is this share, in millionths, within one point of so many per cent? */
#define CHECK_ABOUT(share, percent) CHECK_INT(about(share, percent), percent)

static unsigned about(uint32_t share, unsigned percent)
{
	return share + PER_CENT >= percent * PER_CENT && share <= (percent + 1) * PER_CENT ? percent : share / PER_CENT;
}

static struct host {
	uint64_t watch;                          /* what its stopwatch showed last */
	uint64_t busy_us;                        /* work for which no step has had time yet */
	struct pressure_totals totals;
} host[NODES + 1];                               /* by id */

static uint64_t cost_us;                         /* of the work under way: a message, unless submit() says otherwise */
static uint64_t request_us, dice, batches;

/* --- hosts --------------------------------------------------------------------------------------------------------- */

static uint64_t stopwatch(void *ctx)
{
	struct host *h = ctx;

	h->busy_us += cost_us;
	h->watch = (h->watch > w.now ? h->watch : w.now) + cost_us;
	return h->watch;
}

static void begin(void)
{
	start(3);
	create(OTHER, TABLE + 1, BYTES_NONE, BYTES_NONE, 1, 3);
	cost_us = batches = 0;
	dice = prng_seed(1);
	for (uint32_t id = 1; id <= w.nodes; id++) {
		host[id] = (struct host){ .totals = { .disk_bytes = 1000, .free_bytes = 300 } };
		node_set_stopwatch(up(id)->n, stopwatch, &host[id]);
	}
}

/* Time passes, and traffic is called in each step.  Its requests cost so many per cent of a step each. */
static void pass(uint64_t us, void (*traffic)(void), unsigned percent)
{
	request_us = (uint64_t)percent * STEP_PERCENT;
	for (uint64_t end = w.now + us; w.now < end;) {
		if (traffic != NULL)
			traffic();
		run(STEP_US);
		for (uint32_t id = 1; id <= w.nodes; id++) {
			struct host *h = &host[id];
			uint64_t busy_us = h->busy_us < STEP_US ? h->busy_us : STEP_US;

			h->busy_us -= busy_us;
			h->totals.idle_us += STEP_US - busy_us;
			node_measure(up(id)->n, &h->totals, w.now);
		}
	}
}

/* --- reports ------------------------------------------------------------------------------------------------------- */

/* Its groups lie in w.answer. */
static struct msg_pressure_told report(uint32_t id)
{
	struct msg_pressure_told m;

	node_request(up(id)->n, 1, 1, MSG_pressure_ask, BYTES_NONE, w.now);
	assert(w.type == MSG_pressure_told && msg_get_pressure_told(buf_view(&w.answer), &m, MSG_VERSION));
	return m;
}

/* All zero if the group is left out. */
static struct msg_group_heat heat(uint32_t id, uint64_t group)
{
	struct bytes rest = report(id).groups, part;
	struct msg_group_heat m;

	while (msg_list_next(&rest, &part))
		if (msg_get_group_heat(part, &m, MSG_VERSION) && m.group == group)
			return m;
	return (struct msg_group_heat){ 0 };
}

/* --- traffic ------------------------------------------------------------------------------------------------------- */

static void submit(struct peer *p, unsigned type, struct buf *body)
{
	uint64_t message_us = cost_us;

	cost_us = request_us;
	if (type == MSG_index_batch)
		node_message(p->n, type, buf_view(body), w.now);
	else
		node_request(p->n, 1, 1, type, buf_view(body), w.now);
	cost_us = message_us;
	turn(p);
	buf_fini(body);
}

/* A key whose hash begins with these two bytes. */
static struct bytes key_at(uint64_t position)
{
	static uint8_t key[KEY_HASH_N + 1];

	key[0] = (uint8_t)(position >> 8);
	key[1] = (uint8_t)position;
	return (struct bytes){ key, sizeof key };
}

/* One from 0x1000 to 0x5000, so the median is 0x3000. */
static struct bytes low_key(void)
{
	return key_at(0x1000 + prng_below(&dice, 0x4000));
}

static bool halves_low_keys(struct msg_group_heat m)
{
	return m.advice == MSG_HOT_SPLIT && m.key.n == KEY_HASH_N && m.key.p[0] >= 0x2a && m.key.p[0] < 0x36;
}

static void get(struct peer *p, uint64_t group, enum msg_read how, struct bytes key)
{
	struct buf b = { 0 };

	msg_put_get(&b, &(struct msg_get){ group, group == OTHER ? TABLE + 1 : TABLE, 1, (uint8_t)how, key, BYTES_NONE, 0 }, MSG_VERSION);
	submit(p, MSG_get, &b);
}

static void strong_reads(void)
{
	get(leader(BASE), BASE, MSG_READ_STRONG, low_key());
}

static void write_item(size_t bytes)
{
	struct buf ops = { 0 }, b = { 0 };
	char name[16];

	snprintf(name, sizeof name, "%u", (unsigned)prng_below(&dice, 1000));
	add_item(&ops, name, "v", NULL, bytes);
	msg_put_write(&b, &(struct msg_write){ BASE, TABLE, 1, buf_view(&ops), 0, 0 }, MSG_VERSION);
	submit(leader(BASE), MSG_write, &b);
	buf_fini(&ops);
}

static void writes(void)
{
	write_item(0);
}

/* --- heat ---------------------------------------------------------------------------------------------------------- */

static void all_kinds(void)
{
	writes();
	strong_reads();
	get(up(1), OTHER, MSG_READ_EVENTUAL, low_key());
	get(up(2), BASE, MSG_READ_EVENTUAL, low_key());
}

TEST(each_kind_of_work_is_its_own_part_of_the_heat)
{
	begin();
	cost_us = STEP_PERCENT;
	pass(20 * SECOND, all_kinds, 10);
	CHECK_ABOUT(heat(1, BASE).leading, 21);          /* with the messages of the followers */
	CHECK_INT(heat(1, BASE).following + heat(1, BASE).reading, 0);
	CHECK_ABOUT(heat(1, OTHER).reading, 10);
	CHECK_INT(heat(1, OTHER).table, TABLE + 1);
	CHECK_ABOUT(report(1).pressure, 31);
	CHECK_ABOUT(heat(2, BASE).reading, 10);
	CHECK(heat(3, BASE).following > PER_CENT * 9 / 10);
	CHECK_INT(heat(3, BASE).leading + heat(3, BASE).reading, 0);
	CHECK_INT(heat(3, OTHER).group, 0);
	CHECK_INT(report(3).disk_bytes, 1000);
	CHECK_INT(report(3).free_bytes, 300);
	stop();
}

static void misdirected(void)
{
	get(up(2), BASE, MSG_READ_STRONG, low_key());
}

TEST(a_request_that_is_sent_elsewhere_is_pressure_but_no_heat)
{
	begin();
	pass(20 * SECOND, misdirected, 10);
	CHECK_ABOUT(report(2).pressure, 10);
	CHECK_INT(report(2).groups.n, 0);
	stop();
}

static void reads_with_overhead(void)
{
	for (unsigned i = 0; i < 4; i++)
		get(up(1), i == 0 ? OTHER : BASE, MSG_READ_STRONG, low_key());
	host[1].busy_us += 8 * STEP_PERCENT;
}

TEST(the_time_between_requests_is_shared_in_proportion)
{
	begin();
	pass(20 * SECOND, reads_with_overhead, 1);
	CHECK_ABOUT(report(1).pressure, 12);
	CHECK_ABOUT(heat(1, BASE).leading, 9);
	CHECK_ABOUT(heat(1, OTHER).leading, 3);
	stop();
}

static void large_writes(void)
{
	if (w.now / STEP_US % 20 != 0)
		return;
	write_item(100u << 10);
	host[1].busy_us += 38 * STEP_PERCENT;
}

TEST(copying_large_items_is_their_heat)
{
	begin();
	pass(8 * SECOND, large_writes, 2);
	CHECK(report(1).pressure > PER_CENT);
	CHECK(heat(1, BASE).leading > report(1).pressure * 9 / 10);
	stop();
}

static void rare_reads_beside_a_snapshot(void)
{
	if (w.now / STEP_US % 20 == 0)
		strong_reads();
	host[1].busy_us = STEP_US;
}

TEST(neither_other_work_nor_a_stall_makes_a_quiet_partition_hot)
{
	begin();
	pass(25 * SECOND, rare_reads_beside_a_snapshot, 1);
	CHECK_ABOUT(report(1).pressure, 100);
	CHECK(heat(1, BASE).leading > 0 && heat(1, BASE).leading < PER_CENT / 2);
	request_us = 3 * SECOND;
	strong_reads();
	for (unsigned i = 0; i < 8; i++) {
		pass(SECOND / 2, NULL, 0);
		CHECK(heat(1, BASE).leading < PER_CENT / 2);
	}
	stop();
}

static void writes_to_a_slow_disk(void)
{
	writes();
	get(up(1), OTHER, MSG_READ_STRONG, low_key());
	host[1].totals.sync_us += STEP_US;
	host[1].totals.syncs++;
	host[1].totals.sync_bytes += 768u << 10;
}

TEST(the_pressure_of_a_disk_is_the_heat_of_those_who_log)
{
	begin();
	pass(25 * SECOND, writes_to_a_slow_disk, 5);
	CHECK_ABOUT(report(1).loop, 10);
	CHECK_ABOUT(report(1).sync, 100);
	CHECK_ABOUT(report(1).pressure, 75);
	CHECK_ABOUT(heat(1, BASE).leading, 70);
	CHECK_ABOUT(heat(1, OTHER).leading, 5);
	stop();
}

TEST(a_replica_without_work_is_forgotten)
{
	struct group *g;

	begin();
	g = replica_find(up(1)->n, BASE);
	pass(5 * SECOND, strong_reads, 20);
	CHECK(service_group(g)->heat != NULL);
	pass(50 * SECOND, NULL, 0);
	CHECK(LIST_EMPTY(&service_of(up(1)->n)->meter.warm));
	pass(SECOND, strong_reads, 20);
	drop_group(up(1)->n, g);
	CHECK_INT(report(1).groups.n, 0);
	stop();
}

/* --- transfers, splits, advice -------------------------------------------------------------------------------------- */

TEST(a_transfer_moves_the_heat_and_the_new_leader_soon_has_advice)
{
	begin();
	pass(20 * SECOND, strong_reads, 20);
	group_hand_over(up(1)->n, replica_find(up(1)->n, BASE), 2);
	for (unsigned i = 0; i < 5; i++) {
		pass(SECOND, strong_reads, 20);
		CHECK_ABOUT(heat(1, BASE).leading + heat(2, BASE).leading, 20);
	}
	CHECK(heat(2, BASE).leading > heat(1, BASE).leading);
	CHECK_INT(heat(1, BASE).advice, MSG_HOT_UNKNOWN);
	CHECK(halves_low_keys(heat(2, BASE)));
	stop();
}

/* 50 a second: of 2 ms each, they are a tenth of a slowed node. */
static void few_reads(void)
{
	if (w.now / STEP_US % 4 == 0)
		strong_reads();
}

TEST(a_split_halves_the_heat_at_once_and_the_samples_begin_anew)
{
	struct buf b = { 0 };

	begin();
	cost_us = STEP_PERCENT;
	pass(20 * SECOND, writes, 18);
	CHECK_INT(heat(1, BASE).advice, MSG_HOT_SPLIT);
	request_us = 0;
	msg_put_group_split(&b, &(struct msg_group_split){ 1, BASE, CHILD, HALF }, MSG_VERSION);
	submit(up(1), MSG_group_split, &b);
	pass(SECOND / 10, NULL, 0);
	CHECK_ABOUT(heat(1, BASE).leading, 10);
	CHECK_ABOUT(heat(1, CHILD).leading, 10);
	CHECK(heat(2, CHILD).following > PER_CENT / 3);
	CHECK_INT(heat(1, BASE).advice, MSG_HOT_UNKNOWN);
	pass(5 * SECOND, few_reads, 40);
	CHECK(halves_low_keys(heat(1, BASE)));
	CHECK_INT(heat(1, CHILD).advice, MSG_HOT_UNKNOWN);
	stop();
}

static void one_item(void)
{
	get(up(1), BASE, MSG_READ_STRONG, key_at(0x2000));
}

static void sweep(void)
{
	get(up(1), BASE, MSG_READ_STRONG, key_at(0x1000 + w.now / STEP_US));
}

TEST(advice_needs_some_heat_and_follows_the_traffic)
{
	begin();
	pass(10 * SECOND, strong_reads, 2);
	CHECK_INT(heat(1, BASE).advice, MSG_HOT_UNKNOWN);
	pass(5 * SECOND, one_item, 20);
	CHECK_INT(heat(1, BASE).advice, MSG_HOT_ONE_ITEM);
	CHECK_INT(heat(1, BASE).key.n, 0);
	pass(5 * SECOND, sweep, 20);
	CHECK_INT(heat(1, BASE).advice, MSG_HOT_MOVING);
	pass(5 * SECOND, strong_reads, 20);
	CHECK(halves_low_keys(heat(1, BASE)));
	stop();
}

/* BASE stands for a partition of an index. */
static void index_batches(void)
{
	struct buf rows = { 0 }, b = { 0 };

	batches++;
	for (unsigned i = 0; i < 8; i++)
		MSG_LIST_PUT(&rows, index_row, (&(struct msg_index_row){ .time = batches, .key = low_key() }), MSG_VERSION);
	msg_put_index_batch(&b, &(struct msg_index_batch){ .group = BASE, .source = OTHER, .from = 2, .after = batches - 1,
		.upto = batches, .rows = buf_view(&rows) }, MSG_VERSION);
	submit(up(1), MSG_index_batch, &b);
	buf_fini(&rows);
}

TEST(the_batches_for_an_index_are_heat_and_give_advice)
{
	begin();
	pass(20 * SECOND, index_batches, 15);
	CHECK_ABOUT(heat(1, BASE).leading, 15);
	CHECK(halves_low_keys(heat(1, BASE)));
	stop();
}

CHECK_MAIN(X(each_kind_of_work_is_its_own_part_of_the_heat) X(a_request_that_is_sent_elsewhere_is_pressure_but_no_heat)
           X(the_time_between_requests_is_shared_in_proportion) X(neither_other_work_nor_a_stall_makes_a_quiet_partition_hot)
           X(copying_large_items_is_their_heat)
           X(the_pressure_of_a_disk_is_the_heat_of_those_who_log) X(a_replica_without_work_is_forgotten)
           X(a_transfer_moves_the_heat_and_the_new_leader_soon_has_advice)
           X(a_split_halves_the_heat_at_once_and_the_samples_begin_anew) X(advice_needs_some_heat_and_follows_the_traffic)
           X(the_batches_for_an_index_are_heat_and_give_advice))
