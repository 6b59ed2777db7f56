/* rpc_fanout: a pool polls three processes, one of them with two requests. */
#include "calls/rpc_fanout.h"

#include "rpc_world.h"

#define ASKS 4
#define NEVER_MS 3600000

static struct rpc_fanout_pool *pool;

static void open_pool(size_t keep)
{
	begin_processes(echo);
	pool = rpc_fanout_open(w.home, &w.cluster, keep);
	attach(*(struct rpc **)pool); /* its first member */
}

static void close_pool(void)
{
	detach();
	rpc_fanout_close(pool);
	end_processes();
}

/* The answers in a row, "-" for a missing one. */
static const char *poll_all(unsigned wait_ms)
{
	struct rpc_fanout *asks = mem_new(ASKS * sizeof *asks);
	static char all[ASKS + 1];

	for (size_t i = 0; i < ASKS; i++)
		asks[i] = (struct rpc_fanout){ .addr = mem_str(w.p[i % PROCESSES].addr), .type = MSG_limits_ask };
	rpc_fanout_again(pool, asks, ASKS, wait_ms);
	for (size_t i = 0; i < ASKS; i++)
		all[i] = asks[i].answered && asks[i].answer.n == 1 ? (char)asks[i].answer.p[0] : '-';
	rpc_fanout_free(asks, ASKS);
	return all;
}

TEST(only_so_many_connections_stay_open)
{
	open_pool(2);
	for (int i = 0; i < 3; i++) {
		CHECK_STR(poll_all(NEVER_MS), "0120");
		CHECK_INT(HASH_COUNT(w.rpc->peers), 2);
	}
	CHECK_INT(w.p[0].got, 6);
	close_pool();
}

TEST(a_process_that_has_restarted_answers_the_next_round)
{
	open_pool(RPC_FANOUT_KEEP);
	CHECK_STR(poll_all(NEVER_MS), "0120");
	end_process(0);
	start_process(0);
	CHECK_STR(poll_all(NEVER_MS), "0120");
	close_pool();
}

TEST(a_process_that_hangs_is_waited_for_once_and_asked_again_when_it_is_back)
{
	open_pool(RPC_FANOUT_KEEP);
	CHECK_STR(poll_all(NEVER_MS), "0120");
	w.p[0].hangs_until_ms = FOR_EVER;
	CHECK_STR(poll_all(500), "-12-");
	CHECK_STR(poll_all(NEVER_MS), "-12-");
	w.p[0].hangs_until_ms = 0;
	while (strcmp(poll_all(NEVER_MS), "0120") != 0)
		;
	close_pool();
}

static bool have_the_others_answered(void *arg)
{
	(void)arg;
	return w.p[0].got == 2 && w.p[2].got == 1;
}

TEST(the_caller_may_cut_the_wait_short)
{
	open_pool(0);
	end_process(1);
	rpc_fanout_cut_short(pool, 100, have_the_others_answered, NULL);
	CHECK_STR(poll_all(NEVER_MS), "0-20");
	CHECK_INT(HASH_COUNT(w.rpc->peers), 0);
	close_pool();
}

CHECK_MAIN(X(only_so_many_connections_stay_open) X(a_process_that_has_restarted_answers_the_next_round)
	X(a_process_that_hangs_is_waited_for_once_and_asked_again_when_it_is_back) X(the_caller_may_cut_the_wait_short))
