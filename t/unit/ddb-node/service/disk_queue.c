/* Requests whose reads miss: they have no effect, are checked again, keep their order, and are bounded by table. */
#include "cmd/ddb-node/service/disk_queue.h"
#include "t/unit/ddb-node/service/cold_world.h"

static struct peer *start_cold(unsigned nodes)
{
	start_plain(nodes);
	put_items(3, "old");
	go_cold();
	w.answers = 0;
	return leader(BASE);
}

TEST(a_get_that_misses_is_answered_and_counted_once)
{
	struct peer *p = start_cold(1);

	send_get(p, STRONG, "k1");
	CHECK(w.answers == 0 && service_waiting_for_disk(p->n) == 1 && counted()->gets.v == 0);
	CHECK_STR(await_value(), "old");
	send_get(p, STRONG, "none");
	CHECK_STR(await_value(), "-");
	CHECK(w.answers == 2 && service_waiting_for_disk(p->n) == 0);
	CHECK(counted()->gets.v == 2 && counted()->disk_waited.v == 2 && replica_metrics(p->n)->refused.v == 0);
	check_never_blocked();
	stop();
}

TEST(a_get_that_misses_takes_no_tokens)
{
	struct peer *p = start_cold(1);
	const struct token_bucket *b = &service_group(led(BASE))->caps.bucket[CAPS_READ];

	send_get(p, (struct msg_get){ .consistent = 1, .cap = 1 }, "k1");
	CHECK_INT(b->level, token_bucket_full(b->rate, 0).level);
	CHECK_STR(await_value(), "old");
	CHECK_INT(b->level, token_bucket_full(b->rate, 0).level - TOKEN_BUCKET_UNIT);
	stop();
}

TEST(requests_go_on_while_another_one_waits)
{
	struct peer *p = start_cold(3);

	p->fetches_hang = true;
	send_get(p, STRONG, "k1");
	put("k2", "new", NULL);
	CHECK_INT(service_waiting_for_disk(p->n), 1);
	stop();
}

static enum fate lose_all(const struct packet *p)
{
	(void)p;
	return LOSE;
}

TEST(a_get_is_not_answered_if_the_lease_has_ended_during_its_wait)
{
	struct peer *p = start_cold(3);

	p->fetches_hang = true;
	send_get(p, STRONG, "k1");
	w.fate = lose_all;
	while (group_may_serve(p->n, replica_find(p->n, BASE)))
		run(STEP_US);
	p->fetches_hang = false;
	CHECK_INT(await_result(), RESULT_NOT_LEADER);
	stop();
}

TEST(a_write_meets_the_lock_that_came_during_its_wait)
{
	struct peer *p = start_cold(1);
	struct buf ops = { 0 };

	add_item(&ops, "k1", NULL, NULL, 0);
	send_ops(&ops);
	CHECK(w.type == 0 && counted()->writes.v == 3);
	store_mem_miss(p->store, 0, 0);
	p->fetches_hang = true;
	prepare("k1", "locked");
	p->fetches_hang = false;
	w.type = 0;
	CHECK_INT(await_result(), RESULT_CONFLICT);
	CHECK(counted()->writes.v == 4 && counted()->tx_conflicts.v == 1);
	stop();
}

TEST(a_get_is_sent_on_if_its_key_has_moved_during_its_wait)
{
	struct peer *p = start_cold(1);

	p->fetches_hang = true;
	send_get(p, STRONG, name_in(true, 0));
	split_in_half();
	p->fetches_hang = false;
	w.type = 0;
	CHECK_INT(await_result(), RESULT_NOT_LEADER);
	stop();
}

TEST(a_finish_stays_behind_its_prepare)
{
	struct peer *p = start_cold(1);
	struct buf ops = { 0 };

	add_item(&ops, "k1", "new", NULL, 0);
	send_prepare(&ops);
	store_mem_miss(p->store, 0, 0);
	finish("k1", false);
	run(10 * STEP_US);
	CHECK(w.answers == 2 && counted()->tx_prepared.v == 1 && counted()->tx_cancelled.v == 1);
	CHECK_INT(lock_table_count(group_locks(led(BASE))), 0);
	stop();
}

TEST(a_table_with_too_many_cold_reads_does_not_crowd_out_another)
{
	struct peer *p = start_cold(1);

	create(BASE + 1, TABLE + 1, BYTES_NONE, BYTES_NONE, 1, 1);
	run(10 * STEP_US);
	for (unsigned i = 0; i < DISK_QUEUE_TABLE_REQUESTS_MAX; i++)
		send_get(p, STRONG, name_of(i));
	CHECK(w.answers == 0 && store_mem_reads(p->store)->waits == DISK_QUEUE_TABLE_PLACES);
	send_get(p, STRONG, "one more");
	CHECK(w.answers == 1 && await_result() == RESULT_OVERLOADED && counted()->disk_refused.v == 1);
	send_get(p, (struct msg_get){ .group = BASE + 1, .table = TABLE + 1, .consistent = 1 }, "k1");
	CHECK(w.answers == 1 && store_mem_reads(p->store)->waits == DISK_QUEUE_TABLE_PLACES + 1);
	for (unsigned i = 0; i < 1000 && service_waiting_for_disk(p->n) > 0; i++) {
		run(STEP_US);
		CHECK(store_mem_reads(p->store)->waits <= DISK_QUEUE_TABLE_PLACES + 1);
	}
	CHECK(w.answers == DISK_QUEUE_TABLE_REQUESTS_MAX + 2 && counted()->disk_refused.v == 1);
	check_never_blocked();
	stop();
}

TEST(a_table_has_places_of_its_own_when_others_have_taken_all)
{
	const unsigned tables = DISK_QUEUE_PLACES / DISK_QUEUE_TABLE_PLACES + 1;
	struct peer *p = start_cold(1);

	for (unsigned t = 1; t < tables; t++)
		create(BASE + t, TABLE + t, BYTES_NONE, BYTES_NONE, 1, 1);
	run(10 * STEP_US);
	for (unsigned t = 0; t < tables; t++)
		for (unsigned i = 0; i < DISK_QUEUE_TABLE_PLACES; i++)
			send_get(p, (struct msg_get){ .group = BASE + t, .table = TABLE + t, .consistent = 1 },
			         name_of(i));
	CHECK_INT(store_mem_reads(p->store)->waits, DISK_QUEUE_PLACES + DISK_QUEUE_OWN);
	check_never_blocked();
	CHECK_INT(w.answers, tables * DISK_QUEUE_TABLE_PLACES);
	stop();
}

TEST(a_write_takes_a_place_for_each_of_its_items)
{
	enum { WRITES = 20, ITEMS = 16 };
	struct peer *p = start_cold(1);

	for (unsigned i = 0; i < WRITES; i++) {
		struct buf ops = { 0 };

		for (unsigned k = 0; k < ITEMS; k++) {
			const struct msg_op op = { .kind = MSG_OP_DELETE, .key = key_of(name_of(i * ITEMS + k)) };

			MSG_LIST_PUT(&ops, op, &op, MSG_VERSION);
		}
		send_ops(&ops);
	}
	CHECK_INT(store_mem_reads(p->store)->waits, DISK_QUEUE_TABLE_PLACES / ITEMS);
	check_never_blocked();
	CHECK_INT(w.answers, WRITES);
	stop();
}

TEST(a_request_is_refused_if_the_disk_does_not_answer)
{
	struct peer *p = start_cold(1);
	uint64_t sent = w.now;

	p->fetches_hang = true;
	send_get(p, STRONG, "k1");
	CHECK(await_result() == RESULT_NOT_READY && w.type == MSG_got && w.now >= sent + DISK_QUEUE_WAIT_US_MAX);
	check_never_blocked();
	stop();
}

TEST(a_node_that_stops_answers_all_that_wait)
{
	struct peer *p = start_cold(1);
	const unsigned count = 2 * DISK_QUEUE_TABLE_PLACES;
	uint64_t sent = w.now;

	p->fetches_hang = true;
	for (unsigned i = 0; i < count; i++)
		send_get(p, (struct msg_get){ .consistent = 0 }, name_of(i));
	node_stop(p->n, w.now);
	while (!node_stopped(p->n))
		run(STEP_US);
	CHECK(w.answers == count && w.now < sent + DISK_QUEUE_WAIT_US_MAX);
	send_get(p, (struct msg_get){ .consistent = 0 }, "late");
	CHECK(w.answers == count + 1 && service_metrics(p->n)->disk_waited.v == count);
	CHECK_INT(store_mem_reads(p->store)->waits, 0);
	stop();
}

CHECK_MAIN(X(a_write_takes_a_place_for_each_of_its_items)
X(a_get_that_misses_is_answered_and_counted_once) X(a_get_that_misses_takes_no_tokens) X(
	requests_go_on_while_another_one_waits) X(a_get_is_not_answered_if_the_lease_has_ended_during_its_wait)
                   X(a_write_meets_the_lock_that_came_during_its_wait)
                           X(a_get_is_sent_on_if_its_key_has_moved_during_its_wait) X(a_finish_stays_behind_its_prepare)
                                   X(a_table_with_too_many_cold_reads_does_not_crowd_out_another)
                                           X(a_table_has_places_of_its_own_when_others_have_taken_all)
                                                   X(a_request_is_refused_if_the_disk_does_not_answer)
                                                           X(a_node_that_stops_answers_all_that_wait))
