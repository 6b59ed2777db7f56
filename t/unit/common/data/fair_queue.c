/* fair_queue: whose item comes next. */
#include "data/fair_queue.h"

#include <stdlib.h>

#include "base/mem.h"
#include "check.h"

#define FLOWS 4

struct job {
	struct fair_item item;
	unsigned flow, number;
};

static struct rig {
	struct fair_queue q;
	uint64_t cost_us[FLOWS];
	unsigned pushed[FLOWS], served[FLOWS];
} r;

static void start(uint64_t cost0_us, uint64_t cost1_us)
{
	r = (struct rig){ .cost_us = { cost0_us, cost1_us, cost1_us, cost1_us } };
	fair_queue_init(&r.q);
}

static void push(unsigned flow, unsigned n)
{
	while (n-- > 0) {
		struct job *j = mem_new(sizeof *j);

		*j = (struct job){ .flow = flow, .number = r.pushed[flow]++ };
		fair_queue_push(&r.q, flow, &j->item);
	}
}

/* Returns the flow that was served, and checks that its items keep their order. */
static unsigned serve(void)
{
	struct job *j = (struct job *)fair_queue_pop(&r.q);
	unsigned flow = j->flow;

	CHECK_INT(j->number, r.served[flow]++);
	fair_queue_charge(&r.q, r.cost_us[flow]);
	free(j);
	return flow;
}

static void serve_many(unsigned n)
{
	while (n-- > 0)
		serve();
}

static void stop(void)
{
	while (r.q.n > 0)
		serve();
	CHECK(fair_queue_pop(&r.q) == NULL);
	for (unsigned i = 0; i < FLOWS; i++)
		CHECK_INT(r.served[i], r.pushed[i]);
	fair_queue_fini(&r.q);
}

TEST(a_flow_that_asks_for_little_goes_first)
{
	static const uint64_t costs_us[] = { 3, 40, 2000 };

	for (size_t c = 0; c < ARRAY_LEN(costs_us); c++) {
		start(costs_us[c], costs_us[c]);
		push(1, 2000);
		push(2, 2000);
		for (unsigned i = 0; i < 20; i++) {
			serve_many(100 + i);
			push(0, 1);
			CHECK_INT(serve(), 0);
		}
		stop();
	}
}

TEST(flows_get_equal_time_and_not_equal_numbers)
{
	start(999, 9);
	push(0, 100);
	push(1, 10000);
	while (r.served[0] < 51)
		serve();
	CHECK(r.served[1] >= 4990 && r.served[1] <= 5010);
	stop();
}

TEST(a_flow_with_one_item_at_a_time_gets_no_more_than_its_share)
{
	start(500, 500);
	push(1, 1000);
	push(0, 1);
	for (unsigned i = 0; i < 1000; i++)
		if (serve() == 0)
			push(0, 1);
	CHECK(r.served[0] >= 499 && r.served[0] <= 501);
	stop();
}

TEST(items_that_cost_nothing_take_turns_too)
{
	start(0, 0);
	push(0, 1000);
	push(1, 1000);
	serve_many(10 * FAIR_QUEUE_QUANTUM_US);
	CHECK_INT(r.served[0], r.served[1]);
	stop();
}

TEST(a_standstill_is_charged_only_up_to_a_limit)
{
	start(3600000000u, 999);
	push(0, 2);
	push(1, 1000);
	while (r.served[0] < 2)
		serve();
	CHECK(r.served[1] <= FAIR_QUEUE_COST_US_MAX / 1000 + 1);
	stop();
}

TEST(debts_end_when_nothing_waits)
{
	start(50000, 10);
	push(0, 1);
	serve();
	push(0, 1);
	push(1, 1);
	CHECK_INT(serve(), 0);
	stop();
}

CHECK_MAIN(X(a_flow_that_asks_for_little_goes_first)
           X(flows_get_equal_time_and_not_equal_numbers)
           X(a_flow_with_one_item_at_a_time_gets_no_more_than_its_share)
           X(items_that_cost_nothing_take_turns_too)
           X(a_standstill_is_charged_only_up_to_a_limit)
           X(debts_end_when_nothing_waits))
