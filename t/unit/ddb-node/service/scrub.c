/* scrub: replicas keep their rows as of a barrier, and tell what they add up to, while writes go on. */
#include "t/unit/ddb-node/service/index/index_bench.h"
#include "data/digest.h"

static uint64_t barrier(void)
{
	struct msg_barrier_done m = { .result = RESULT_UNKNOWN };
	struct buf b = { 0 };

	msg_put_barrier(&b, &(struct msg_barrier){ G, G }, MSG_VERSION);
	request_of(leader(), MSG_barrier, &b);
	CHECK(w.type == MSG_barrier_done && msg_get_barrier_done(buf_view(&w.answer), &m, MSG_VERSION));
	CHECK_INT(m.result, RESULT_OK);
	CHECK(m.time >= WALL_US);
	return m.slot;
}

/* m.next and the lists are valid until the next request. */
static struct msg_sums_part ask(struct peer *p, struct msg_sums_read q)
{
	struct msg_sums_part m = { .result = RESULT_UNKNOWN };
	struct buf b = { 0 };

	q.group = q.table = G;
	msg_put_sums_read(&b, &q, MSG_VERSION);
	request_of(p, MSG_sums_read, &b);
	CHECK(w.type == MSG_sums_part && msg_get_sums_part(buf_view(&w.answer), &m, MSG_VERSION));
	return m;
}

static void add_buckets(struct bytes list, struct digest_bucket *all)
{
	struct msg_bucket b;
	struct bytes part;

	while (msg_list_next(&list, &part) && msg_get_bucket(part, &b, MSG_VERSION))
		digest_add(all, &(struct digest_bucket){ b.items, b.bytes, b.low, b.high, b.rows, b.all });
}

static struct digest_bucket sum(struct peer *p, uint64_t slot, unsigned *answers)
{
	struct msg_sums_part m = { .next = BYTES_NONE };
	struct digest_bucket all = { 0 };
	struct buf next = { 0 };

	*answers = 0;
	do {
		m = ask(p, (struct msg_sums_read){ .slot = slot, .from = buf_view(&next) });
		CHECK_INT(m.result, RESULT_OK);
		add_buckets(m.buckets, &all);
		buf_clear(&next);
		buf_bytes(&next, m.next);
		++*answers;
	} while (m.result == RESULT_OK && next.n > 0);
	CHECK_INT(m.items, all.items);
	CHECK_INT(m.bytes, all.bytes);
	buf_fini(&next);
	return all;
}

static void put_many(unsigned from, unsigned to)
{
	char text[TEXT_MAX];

	for (; from < to; from++) {
		snprintf(text, sizeof text, "{'pk':'p%u','sk':'a','a':'x','v':'%01000u'}", from, from);
		put(text);
	}
}

TEST(all_replicas_have_the_same_sums_while_writes_go_on)
{
	struct digest_bucket first = { 0 }, one;
	unsigned answers;
	uint64_t slot;

	start(3);
	CHECK_INT(set_indexes(1, 1, LOCALS), RESULT_OK);
	put_many(0, 400);
	slot = barrier();
	put_many(200, 500);
	run(500000);
	for (uint32_t id = 1; id <= 3; id++) {
		one = sum(up(id), slot, &answers);
		CHECK(answers > 1);
		CHECK_INT(one.items, 400);
		CHECK(one.rows > 800);                   /* rows of the local index, and system rows */
		CHECK(id == 1 || digest_same(&one, &first));
		first = one;
		put_many(100, 101);
	}
	slot = barrier();
	run(500000);
	one = sum(up(2), slot, &answers);
	CHECK_INT(one.items, 500);
	stop();
}

TEST(rows_are_kept_until_they_are_released_or_forgotten)
{
	uint64_t one, two;

	start(3);
	w.peer[0].n->opt.barrier_us = w.peer[1].n->opt.barrier_us = w.peer[2].n->opt.barrier_us = 10000000;
	put("{'pk':'p','sk':'a'}");
	one = barrier();
	run(500000);
	CHECK_INT(ask(leader(), (struct msg_sums_read){ .slot = one + 1 }).result, RESULT_NOT_READY);
	CHECK_INT(ask(leader(), (struct msg_sums_read){ .slot = one - 1 }).result, RESULT_CONFLICT);
	run(8000000);
	CHECK_INT(ask(leader(), (struct msg_sums_read){ .slot = one }).result, RESULT_OK);
	run(8000000);
	CHECK_INT(ask(leader(), (struct msg_sums_read){ .slot = one }).result, RESULT_OK);
	two = barrier();                         /* only the newest is kept */
	run(500000);
	CHECK_INT(ask(leader(), (struct msg_sums_read){ .slot = one }).result, RESULT_CONFLICT);
	CHECK_INT(ask(leader(), (struct msg_sums_read){ .slot = two, .release = 1 }).result, RESULT_OK);
	CHECK_INT(ask(leader(), (struct msg_sums_read){ .slot = two }).result, RESULT_CONFLICT);
	CHECK_INT(ask(up(leader()->id % 3 + 1), (struct msg_sums_read){ .slot = two }).result, RESULT_OK);
	run(11000000);
	CHECK_INT(ask(up(leader()->id % 3 + 1), (struct msg_sums_read){ .slot = two }).result, RESULT_CONFLICT);
	stop();
}

TEST(rows_of_a_range_are_told_when_asked_for)
{
	struct msg_sums_part m;
	struct bytes rest, part;
	struct buf key = { 0 }, after = { 0 };
	struct msg_row row;
	unsigned n = 0;
	uint64_t slot;

	start(1);
	put_many(0, 20);
	slot = barrier();
	run(500000);
	base_key(item("{'pk':'p7','sk':'a'}"), &key);
	buf_bytes(&after, buf_view(&key));
	buf_u8(&after, 0);
	m = ask(leader(), (struct msg_sums_read){ .slot = slot, .from = buf_view(&key), .to = buf_view(&after), .rows = DIGEST_ROW_HASHES });
	for (rest = m.rows; msg_list_next(&rest, &part) && msg_get_row(part, &row, MSG_VERSION); n++)
		CHECK(bytes_eq(row.key, buf_view(&key)) && row.value.n == DIGEST_BYTES);
	CHECK_INT(n, 1);
	m = ask(leader(), (struct msg_sums_read){ .slot = slot, .from = buf_view(&key), .to = buf_view(&after), .rows = DIGEST_WHOLE_ROWS });
	rest = m.rows;
	CHECK(msg_list_next(&rest, &part) && msg_get_row(part, &row, MSG_VERSION) && row.value.n > 1000);
	m = ask(leader(), (struct msg_sums_read){ .slot = slot, .rows = DIGEST_WHOLE_ROWS + 1 });
	CHECK_INT(m.result, RESULT_INVALID);
	buf_fini(&key);
	buf_fini(&after);
	stop();
}

TEST(a_replica_that_was_down_keeps_nothing_old)
{
	uint32_t other;
	uint64_t slot;

	start(3);
	put("{'pk':'p','sk':'a'}");
	other = leader()->id % 3 + 1;
	slot = barrier();
	run(500000);
	CHECK_INT(ask(up(other), (struct msg_sums_read){ .slot = slot }).result, RESULT_OK);
	node_down(other);
	boot(&w.peer[other - 1]);
	run(2000000);
	CHECK(ask(up(other), (struct msg_sums_read){ .slot = slot }).result != RESULT_NOT_READY);
	slot = barrier();
	run(500000);
	CHECK_INT(ask(up(other), (struct msg_sums_read){ .slot = slot }).result, RESULT_OK);
	stop();
}

/* A repair has left it a row of an entry that it has yet to replay. */
TEST(a_replica_with_later_rows_keeps_nothing)
{
	struct peer *other;
	uint64_t slot;

	start(3);
	put("{'pk':'p','sk':'a'}");
	other = up(leader()->id % 3 + 1);
	replica_find(other->n, G)->install.newest = WALL_US + 3600000000u;
	slot = barrier();
	run(500000);
	CHECK_INT(ask(leader(), (struct msg_sums_read){ .slot = slot }).result, RESULT_OK);
	CHECK(ask(other, (struct msg_sums_read){ .slot = slot }).result != RESULT_OK);
	stop();
}

CHECK_MAIN(X(all_replicas_have_the_same_sums_while_writes_go_on) X(rows_are_kept_until_they_are_released_or_forgotten)
	X(rows_of_a_range_are_told_when_asked_for) X(a_replica_that_was_down_keeps_nothing_old) X(a_replica_with_later_rows_keeps_nothing))
