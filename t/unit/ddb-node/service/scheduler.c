/* service/scheduler.c: which request is served next, and how many in a turn. */
#include "cmd/ddb-node/service/scheduler.h"

#include <stdlib.h>

#include "base/mem.h"
#include "check.h"

enum table { QUIET, FLOOD, RESTORED, TABLES };

static struct rig {
	struct scheduler s;
	uint64_t cost_us;
	unsigned sent[TABLES], served[TABLES];
} r;

/* Tables compete. */
static void start(uint64_t cost_us)
{
	r = (struct rig){ .cost_us = cost_us };
	scheduler_init(&r.s);
	scheduler_note(&r.s, 1, 0);
	scheduler_note(&r.s, 2, 0);
}

/* conn stands for the table, and rid counts its requests. */
static void serve(const struct scheduler_request *q)
{
	CHECK_INT(q->rid, r.served[q->conn]++);
	CHECK(bytes_is(q->body, "body"));
	scheduler_charge(&r.s, r.cost_us);
}

static void arrive(enum table table, unsigned n)
{
	while (n-- > 0) {
		char body[] = "body";
		struct scheduler_request q = { .conn = table, .rid = r.sent[table]++, .body = bytes_str(body) };

		if (table != RESTORED && scheduler_admit(&r.s))
			serve(&q);
		else
			scheduler_add(&r.s, table, table == RESTORED, &q);
		body[0] = 0;
	}
}

/* Returns how many waiting requests it has served. */
static unsigned end_turn(void)
{
	unsigned n = 0;

	for (struct scheduler_request *q; (q = scheduler_next(&r.s)) != NULL; n++) {
		serve(q);
		free(q);
	}
	return n;
}

TEST(requests_wait_only_when_the_turn_has_spent_its_time)
{
	start(SCHEDULER_TURN_US / 5);
	arrive(FLOOD, 5);
	CHECK_INT(scheduler_waiting(&r.s), 0);
	arrive(FLOOD, 7);
	CHECK_INT(scheduler_waiting(&r.s), 7);
	CHECK_INT(end_turn(), 0);
	arrive(FLOOD, 1); /* the new turn has time, but others wait */
	CHECK_INT(end_turn(), 5);
	CHECK_INT(end_turn(), 3);
	arrive(FLOOD, 1);
	CHECK_INT(r.served[FLOOD], 14);
	scheduler_fini(&r.s);
}

TEST(a_single_table_has_long_turns)
{
	start(SCHEDULER_LONG_TURN_US / 10);
	scheduler_note(&r.s, 2, FAIR_QUEUE_CONTENDED_US);
	arrive(FLOOD, 30);
	CHECK_INT(r.served[FLOOD], 10);
	CHECK_INT(end_turn(), 0);
	CHECK_INT(end_turn(), 10);
	scheduler_note(&r.s, 1, FAIR_QUEUE_CONTENDED_US);
	CHECK_INT(end_turn(), 1);
	scheduler_fini(&r.s);
}

TEST(what_is_no_request_of_a_table_takes_no_time_from_the_turn)
{
	start(1);
	arrive(FLOOD, 1);
	scheduler_charge(&r.s, 10 * SCHEDULER_TURN_US);
	CHECK(scheduler_admit(&r.s));
	scheduler_fini(&r.s);
}

TEST(a_quiet_table_is_served_in_the_next_turn)
{
	start(2000);
	arrive(FLOOD, 1000);
	for (unsigned i = 1; i <= 100; i++) {
		for (unsigned k = 0; k < 4; k++)
			end_turn();
		arrive(QUIET, 1);
		CHECK_INT(end_turn(), 1);
		CHECK_INT(r.served[QUIET], i);
	}
	scheduler_fini(&r.s);
}

TEST(background_requests_get_their_share_while_clients_wait)
{
	start(2000);
	arrive(FLOOD, 2000);
	arrive(RESTORED, 2000);
	while (r.served[RESTORED] < 101)
		end_turn();
	CHECK(abs((int)r.served[FLOOD] - 100 * (SCHEDULER_SHARE - 1)) <= 2);
	scheduler_fini(&r.s);
}

TEST(background_requests_get_their_share_while_every_turn_has_clients)
{
	static const uint64_t costs_us[] = { 0, 10, 2000 };

	for (size_t c = 0; c < ARRAY_LEN(costs_us); c++) {
		start(costs_us[c]);
		arrive(RESTORED, 2000);
		for (unsigned i = 0; i < 100 * (SCHEDULER_SHARE - 1); i++) {
			arrive(FLOOD, 1);
			end_turn();
		}
		CHECK_INT(r.served[FLOOD], r.sent[FLOOD]);
		CHECK_INT(r.served[RESTORED], 100);
		scheduler_fini(&r.s);
	}
}

TEST(background_requests_have_the_turns_without_clients)
{
	start(SCHEDULER_TURN_US / 5);
	arrive(RESTORED, 1000);
	for (unsigned i = 0; i < 20; i++) {
		CHECK_INT(end_turn(), 5);
		arrive(QUIET, 1);
		CHECK_INT(r.served[QUIET], i + 1);
		CHECK(end_turn() <= 1);
	}
	scheduler_fini(&r.s);
}

TEST(background_requests_save_no_credit_while_none_waits)
{
	start(2000);
	arrive(FLOOD, 1000);
	for (unsigned i = 0; i < 500; i++)
		end_turn();
	arrive(RESTORED, 100);
	for (unsigned i = 0; i < SCHEDULER_SHARE - 1; i++)
		end_turn();
	CHECK_INT(r.served[RESTORED], 1);
	scheduler_fini(&r.s);
}

TEST(the_queue_is_full_by_number_or_by_bytes)
{
	struct scheduler_request large = { .body = { mem_new(SCHEDULER_BYTES_MAX), SCHEDULER_BYTES_MAX } };

	start(2000);
	arrive(RESTORED, SCHEDULER_REQUESTS_MAX);
	CHECK(!scheduler_is_full(&r.s));
	arrive(RESTORED, 1);
	CHECK(scheduler_is_full(&r.s));
	free(scheduler_take(&r.s));
	CHECK(!scheduler_is_full(&r.s));
	scheduler_fini(&r.s);

	start(2000);
	scheduler_add(&r.s, FLOOD, false, &large);
	CHECK(!scheduler_is_full(&r.s));
	arrive(RESTORED, 1);
	CHECK(scheduler_is_full(&r.s));
	free(scheduler_take(&r.s));
	CHECK(!scheduler_is_full(&r.s));
	scheduler_fini(&r.s);
	free((void *)large.body.p);
}

static unsigned rounds_run(unsigned rounds, bool busy)
{
	unsigned n = 0;

	while (rounds-- > 0) {
		end_turn();
		n += !scheduler_round_yields(&r.s, busy);
	}
	return n;
}

TEST(slices_yield_while_the_node_is_saturated_but_never_starve)
{
	start(2000);
	CHECK_INT(rounds_run(10, false), 10);
	CHECK_INT(rounds_run(10 * SCHEDULER_ROUNDS, true), 10);
	arrive(RESTORED, 20);
	CHECK_INT(rounds_run(20, false), 20);
	arrive(FLOOD, 10 * SCHEDULER_ROUNDS + 1);
	CHECK_INT(rounds_run(10 * SCHEDULER_ROUNDS, false), 10);
	CHECK_INT(rounds_run(10, false), 10);
	scheduler_fini(&r.s);
}

TEST(searches_get_a_slice_in_a_free_turn_and_else_a_third_of_the_time)
{
	uint64_t us = 0;

	start(SCHEDULER_TURN_US / 5);
	end_turn();
	CHECK_INT(scheduler_search_us(&r.s), 1);
	for (unsigned i = 0; i < 100; i++) { /* a lone client never waits for a slice behind its own request */
		arrive(FLOOD, 1);
		end_turn();
		CHECK_INT(scheduler_search_us(&r.s), 0);
		end_turn();
		CHECK_INT(scheduler_search_us(&r.s), 1);
	}
	for (unsigned i = 0; i < 100; i++) {
		arrive(FLOOD, 1);
		end_turn();
		us += scheduler_search_us(&r.s);
	}
	CHECK(us >= 10 * SCHEDULER_TURN_US && us <= 11 * SCHEDULER_TURN_US);
	scheduler_fini(&r.s);
}

CHECK_MAIN(X(requests_wait_only_when_the_turn_has_spent_its_time)
           X(a_single_table_has_long_turns)
           X(what_is_no_request_of_a_table_takes_no_time_from_the_turn)
           X(a_quiet_table_is_served_in_the_next_turn)
           X(background_requests_get_their_share_while_clients_wait)
           X(background_requests_get_their_share_while_every_turn_has_clients)
           X(background_requests_have_the_turns_without_clients)
           X(background_requests_save_no_credit_while_none_waits)
           X(searches_get_a_slice_in_a_free_turn_and_else_a_third_of_the_time)
           X(the_queue_is_full_by_number_or_by_bytes)
           X(slices_yield_while_the_node_is_saturated_but_never_starve))
