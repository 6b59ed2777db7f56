/* rpc, and the blocking half of rpc_admin: processes that hang, stall, die and come back. */
#include <signal.h>

#include "base/signals.h"
#include "calls/rpc_admin.h"
#include "rpc_world.h"

static size_t active;

static bool ask(size_t i)
{
	buf_clear(&w.answer);
	return rpc_ask(w.rpc, w.p[i].addr, MSG_limits_ask, BYTES_NONE, &w.answer);
}

/* As if the caller had done something else for so long. */
static void pause_for(uint64_t ms)
{
	w.rpc->seen_ms -= ms;
}

TEST(a_process_of_this_host_that_stalls_is_waited_for)
{
	begin(echo);
	w.p[0].hangs_until_ms = clock_ms() + STALL_MS;
	CHECK(ask(0));
	net_watch(rpc_peer(w.rpc, w.p[0].addr)->net);
	w.p[0].hangs_until_ms = clock_ms() + STALL_MS / 2;
	CHECK(ask(0) && bytes_is(buf_view(&w.answer), "0"));
	CHECK_INT(w.p[0].got, 2);
	end();
}

TEST(a_dead_process_is_waited_for_once_and_again_after_a_long_pause)
{
	begin(echo);
	end_process(0);
	CHECK(!ask(0));
	w.turns = 0;
	CHECK(!ask(0) && !rpc_reaches(w.rpc, w.p[0].addr) && w.turns < FEW_TURNS);
	start_process(0);
	pause_for(6000);
	CHECK(ask(0));
	end();
}

TEST(time_in_which_the_loop_stands_still_does_not_count_against_a_peer)
{
	struct rpc_peer *p;

	begin(echo);
	CHECK(ask(0));
	p = rpc_peer(w.rpc, w.p[0].addr);
	end_process(0);
	while (rpc_is_up(p))
		rpc_turn(w.rpc, 1);
	start_process(0);
	wait_sleep_ms(1100);
	CHECK(ask(0));
	end();
}

TEST(a_signal_ends_a_rest)
{
	struct signals s;

	begin(echo);
	uv_timer_stop(&w.timer);
	CHECK_INT(signals_open(&s, (const int[]){ SIGUSR1, 0 }), 0);
	CHECK(rpc_rest_unless(w.rpc, &s, 5));
	raise(SIGUSR1);
	CHECK(!rpc_rest_unless(w.rpc, &s, 3600000));
	signals_close(&s);
	end();
}

TEST(the_next_gac_answers_while_the_first_hangs)
{
	begin(echo);
	CHECK(rpc_ask_gac(w.rpc, &w.cluster, MSG_limits_ask, BYTES_NONE, &w.answer));
	w.p[0].hangs_until_ms = FOR_EVER;
	CHECK(rpc_ask_gac(w.rpc, &w.cluster, MSG_limits_ask, BYTES_NONE, &w.answer));
	CHECK(bytes_is(buf_view(&w.answer), "01"));
	end();
}

static unsigned autoadmin(size_t i, unsigned type, struct bytes body, struct buf *answer)
{
	(void)type, (void)body;
	msg_put_admin_done(answer, &(struct msg_admin_done){ .result = i == active ? RESULT_OK : RESULT_NOT_READY }, MSG_VERSION);
	return MSG_admin_done;
}

/* No time limit of an answer ends these calls. */
static enum result call(enum admin_verb verb, bool once)
{
	const struct rpc_admin q = { .request.verb = verb, .patience_ms = 60000, .answer_ms = 3600000, .once = once };
	struct msg_admin_done m;

	return rpc_admin_call(w.rpc, &w.cluster, &q, &w.answer, &m);
}

static void hang_the_active_one(void)
{
	begin(autoadmin);
	active = 0;
	CHECK_INT(call(ADMIN_list, false), RESULT_OK);
	w.p[0].hangs_until_ms = FOR_EVER;
	active = 2;
}

TEST(a_read_goes_on_to_the_new_autoadmin_and_stays_there)
{
	int before;

	hang_the_active_one();
	CHECK_INT(call(ADMIN_describe, false), RESULT_OK);
	before = w.p[1].got;
	CHECK_INT(call(ADMIN_describe, false), RESULT_OK);
	CHECK(w.p[1].got == before && w.p[2].got == 2);
	end();
}

TEST(a_change_that_must_be_made_once_is_not_repeated)
{
	hang_the_active_one();
	CHECK_INT(call(ADMIN_deploy_event, true), RESULT_UNKNOWN);
	CHECK(w.p[1].got == 0 && w.p[2].got == 0);
	end();
}

TEST(a_lost_answer_does_not_count_against_the_next_autoadmin)
{
	hang_the_active_one();
	active = 1;
	CHECK_INT(call(ADMIN_create, false), RESULT_OK);
	CHECK(w.p[1].got == 1 && w.p[2].got == 0);
	end();
}

TEST(a_changed_list_of_instances_is_followed)
{
	begin(autoadmin);
	active = 2;
	w.cluster.autoadmin.n = 1;
	CHECK(rpc_admin_is_reached(w.rpc, &w.cluster));
	w.cluster.autoadmin.n = 3;
	CHECK_INT(call(ADMIN_list, false), RESULT_OK);
	end();
}

CHECK_MAIN(X(a_process_of_this_host_that_stalls_is_waited_for) X(a_dead_process_is_waited_for_once_and_again_after_a_long_pause)
	X(time_in_which_the_loop_stands_still_does_not_count_against_a_peer) X(a_signal_ends_a_rest)
	X(the_next_gac_answers_while_the_first_hangs) X(a_read_goes_on_to_the_new_autoadmin_and_stays_there)
	X(a_change_that_must_be_made_once_is_not_repeated) X(a_lost_answer_does_not_count_against_the_next_autoadmin)
	X(a_changed_list_of_instances_is_followed))
