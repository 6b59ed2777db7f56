/* service/service.c: which requests of a saturated node are queued, and what becomes of them. */
#include "data/catalogue.h"
#include "t/unit/ddb-node/node_world.h"

#define QUIET 20u /* a group of another table */
#define QUIET_TABLE 8u
#define COST_US SCHEDULER_LONG_TURN_US

static uint64_t read_at;

static uint64_t stopwatch(void *ctx)
{
	(void)ctx;
	read_at = (read_at > w.now ? read_at : w.now) + COST_US;
	return read_at;
}

/* Node 1 leads both groups, and each request fills a turn. */
static struct peer *start_slow(unsigned nodes)
{
	start(nodes);
	create(QUIET, QUIET_TABLE, BYTES_NONE, BYTES_NONE, 1, nodes);
	read_at = 0;
	node_set_stopwatch(up(1)->n, stopwatch, NULL);
	return up(1);
}

static void send_gets(uint64_t group, uint64_t table, unsigned n)
{
	struct buf b = { 0 };

	msg_put_get(&b, &(struct msg_get){ group, table, 1, MSG_READ_STRONG, BYTES_LIT("key"), BYTES_NONE, 0 }, MSG_VERSION);
	w.type = 0;
	while (n-- > 0)
		node_request(up(1)->n, 1, 1, MSG_get, buf_view(&b), w.now);
	buf_fini(&b);
}

static void send_write(bool background)
{
	struct buf ops = { 0 }, b = { 0 };

	add_item(&ops, "k", "v", NULL, 0);
	msg_put_write(&b, &(struct msg_write){ QUIET, QUIET_TABLE, 1, buf_view(&ops), 0, 0 }, MSG_VERSION);
	(background ? node_background_request : node_request)(up(1)->n, 1, 1, MSG_write, buf_view(&b), w.now);
	buf_fini(&ops);
	buf_fini(&b);
}

/* How many reads the node serves before the write that waits. */
static uint64_t reads_before_write(struct peer *p)
{
	const struct service_metrics *m = service_metrics(p->n);
	uint64_t gets = m->gets.v, writes = m->writes.v;

	while (m->writes.v == writes && node_queued(p->n) > 0)
		node_flush(p->n, w.now);
	CHECK_INT(m->writes.v, writes + 1);
	return m->gets.v - gets;
}

TEST(a_quiet_table_does_not_wait_behind_a_flood)
{
	struct peer *p = start_slow(1);

	send_gets(BASE, TABLE, 100);
	CHECK_INT(node_queued(p->n), 99);
	for (unsigned i = 0; i < 10; i++)
		node_flush(p->n, w.now);
	CHECK_INT(node_queued(p->n), 90);
	send_write(false);
	CHECK_INT(reads_before_write(p), 0);
	run(100 * STEP_US);
	CHECK_INT(service_metrics(p->n)->gets.v, 100);
	CHECK_INT(service_metrics(p->n)->queued[0].v, 100);
	stop();
}

TEST(background_writes_wait_for_their_share)
{
	struct peer *p = start_slow(1);

	send_write(true);
	CHECK_INT(node_queued(p->n), 1);
	CHECK_INT(reads_before_write(p), 0);
	send_gets(BASE, TABLE, 100);
	send_write(true);
	send_write(true);
	reads_before_write(p);
	CHECK_INT(reads_before_write(p), SCHEDULER_SHARE - 1);
	CHECK_INT(service_metrics(p->n)->queued[1].v, 3);
	stop();
}

TEST(the_catalogue_commands_and_the_archive_are_not_queued)
{
	struct peer *p = start_slow(1);
	struct buf b = { 0 };

	send_gets(BASE, TABLE, 10);
	send_gets(CATALOGUE_GROUP, CATALOGUE_TABLE, 1);
	CHECK_INT(w.type, MSG_got);
	node_request(p->n, 1, 1, MSG_pressure_ask, BYTES_NONE, w.now);
	CHECK_INT(w.type, MSG_pressure_told);
	msg_put_log_read(&b, &(struct msg_log_read){ .group = BASE, .table = TABLE, .from = 1 }, MSG_VERSION);
	node_request(p->n, 1, 1, MSG_log_read, buf_view(&b), w.now);
	CHECK_INT(w.type, MSG_log_part);
	CHECK_INT(node_queued(p->n), 9);
	buf_fini(&b);
	stop();
}

TEST(a_full_queue_serves_and_refuses_nothing)
{
	struct peer *p = start_slow(1);

	send_gets(BASE, TABLE, SCHEDULER_REQUESTS_MAX + 50);
	CHECK_INT(node_queued(p->n), SCHEDULER_REQUESTS_MAX);
	CHECK_INT(service_metrics(p->n)->gets.v, 50);
	send_write(false);
	CHECK_INT(service_metrics(p->n)->writes.v, 1);
	CHECK_INT(replica_metrics(p->n)->refused.v, 0);
	stop();
}

TEST(a_former_leader_refuses_what_it_had_queued)
{
	struct peer *p = start_slow(3);

	send_gets(BASE, TABLE, 500);
	group_hand_over(p->n, replica_find(p->n, BASE), 2);
	while (node_queued(p->n) > 0)
		run(STEP_US);
	CHECK(leader(BASE) == up(2));
	CHECK(w.type == MSG_got && load_u16(w.answer.p) == RESULT_NOT_LEADER);
	stop();
}

TEST(a_node_stops_with_empty_queues)
{
	struct peer *p = start_slow(1);

	send_gets(BASE, TABLE, 10000);
	node_stop(p->n, w.now);
	for (unsigned i = 0; i < 1000 && !node_stopped(p->n); i++)
		run(STEP_US);
	CHECK(node_stopped(p->n));
	CHECK_INT(node_queued(p->n), 0);
	send_gets(BASE, TABLE, 10);
	CHECK_INT(node_queued(p->n), 0);
	CHECK_INT(w.type, MSG_got);
	stop();
}

CHECK_MAIN(X(a_quiet_table_does_not_wait_behind_a_flood)
           X(background_writes_wait_for_their_share)
           X(the_catalogue_commands_and_the_archive_are_not_queued)
           X(a_full_queue_serves_and_refuses_nothing)
           X(a_former_leader_refuses_what_it_had_queued)
           X(a_node_stops_with_empty_queues))
