/* net_host, net_inquiry and net_carrier: what faults cost in handshakes, and links that are bad but not broken. */
#include "net_ways.h"

#define HANDSHAKES (t.client.net->handshakes_dialled)

/* Server 0 is the peer.  The client also dials server 1, which may carry. */
static void begin_connected(void)
{
	struct net_peer *third;

	begin_with_detours();
	t.client.net->detours.nodes_n = 0; /* none while the first handshakes compete for the CPU */
	third = net_dial(t.client.net, t.server[1].addr, NULL, NULL);
	dial_servers(1, NET_STAY);
	UNTIL(current() == 0 && net_is_up(third));
	allow_detours(&t.client, 2);
	HANDSHAKES = 0;
}

static bool has_fault(enum net_path_fault fault)
{
	size_t n;
	struct net_report_link *v = net_report_list(t.client.net, &n);
	bool has = strcmp(v[0].to, t.server[0].addr) == 0 && v[0].fault == fault;

	free(v);
	return has;
}

/* --- handshakes */

TEST(a_process_that_hangs_and_wakes_costs_no_handshake_and_is_no_break)
{
	begin_connected();
	t.server[0].hangs = true;
	UNTIL(t.peer->instances[0]->asks >= 4);
	t.server[0].hangs = false;
	UNTIL(net_is_up(t.peer) && LIST_EMPTY(&t.client.net->inquiries) && LIST_EMPTY(&t.server[1].net->inquiries));
	step();
	CHECK(HANDSHAKES == 0 && path()->breaks == 0 && t.client.net->conns.n == 2);
	end();
}

TEST(a_process_that_wakes_to_a_backlog_speaks_in_its_first_turn)
{
	struct ask write;
	uint64_t before;

	begin_connected();
	t.server[0].holds = true;
	request(&write, 0, false);
	UNTIL(t.server[0].got == 1);
	reply(&t.server[0], t.server[0].held, 0);
	UNTIL(write.times == 1);
	t.server[0].hangs = true;
	pad(net_send(t.peer, MSG_heartbeat), 4 << 20);
	net_sent(t.peer);
	UNTIL(!net_is_up(t.peer));
	before = t.server[0].net->totals.frames_out;
	run_once(&t.server[0]);
	CHECK(t.server[0].net->totals.frames_out > before && t.server[0].got == 1);
	end();
}

TEST(questions_about_a_dead_process_share_one_connection)
{
	begin_with_detours();
	end_process(&t.server[0]);
	dial_servers(1, NET_STAY);
	for (int i = 0; i < 20; i++)
		net_dial(t.client.net, t.server[0].addr, NULL, NULL);
	UNTIL(t.peer->instances[0]->asks >= 3 && t.server[1].net->knocks >= 3);
	CHECK_INT(HANDSHAKES, 1);
	end();
}

TEST(a_slow_handshake_is_not_begun_again)
{
	begin(true);
	t.server[0].hangs = true;
	dial_servers(1, NET_STAY);
	let_timers_run(NET_GREETING_MS);
	for (int turn = 0; turn < 10 && t.ups == 0; turn++) {
		run_once(&t.server[0]);
		let_timers_run(2 * NET_TRIAL_MS);
	}
	CHECK(t.ups == 1 && HANDSHAKES == 1 && t.server[0].net->handshakes_accepted == 1);
	end();
}

TEST(a_connection_that_the_network_has_stalled_is_replaced_once)
{
	begin(true);
	dial_servers(1, NET_STAY);
	UNTIL(current() == 0);
	cut(0);
	UNTIL(!net_is_up(t.peer) && !LIST_EMPTY(&t.client.net->inquiries));
	t.cut.s_addr = 0;
	UNTIL(t.ups == 2);
	CHECK(HANDSHAKES == 2 && path()->breaks == 1);
	end();
}

TEST(a_dialler_without_budget_waits_unless_its_connection_was_old)
{
	begin_connected();
	path()->handshakes.paid_us = UINT64_MAX / 2;
	t.peer->up_ms = 0;
	net_link_break(t.peer->conn, 0, NULL);
	UNTIL(net_is_up(t.peer));
	net_link_break(t.peer->conn, 0, NULL);
	UNTIL(t.client.net->handshakes_put_off >= 8);
	CHECK_INT(HANDSHAKES, 1);
	path()->handshakes.paid_us = 0;
	UNTIL(net_is_up(t.peer));
	CHECK(path()->handshakes.paid_us > 0);
	end();
}

TEST(a_server_without_budget_serves_its_connections_and_accepts_none)
{
	struct net *server;
	struct net_peer *late;
	struct ask read;

	begin_connected();
	server = t.server[0].net;
	CHECK(server->handshake_time.paid_us > 0);
	server->handshake_time.paid_us = UINT64_MAX / 2;
	late = net_dial(t.client.net, t.server[0].addr, NULL, NULL);
	UNTIL(server->handshakes_put_off >= 3);
	request(&read, 0, true);
	UNTIL(read.times == 1);
	CHECK(read.outcome == NET_ANSWERED && server->handshakes_accepted == 1);
	server->handshake_time.paid_us = 0;
	UNTIL(net_is_up(late));
	CHECK_INT(HANDSHAKES, 1);
	end();
}

TEST(the_budget_also_holds_for_a_connection_that_was_accepted_before)
{
	struct net *server;

	begin(true);
	server = t.server[0].net;
	t.client.hangs = true;
	dial_servers(1, NET_STAY);
	UNTIL(server->accepted == 1);
	server->handshake_time.paid_us = UINT64_MAX / 2;
	t.client.hangs = false;
	UNTIL(server->handshakes_put_off >= 3 && t.client.net->knocks > 0);
	CHECK_INT(server->handshakes_accepted, 0);
	server->handshake_time.paid_us = 0;
	UNTIL(net_is_up(t.peer));
	CHECK_INT(HANDSHAKES, 1);
	end();
}

TEST(a_process_that_is_seldom_scheduled_is_patient_but_notices_a_hang)
{
	struct ask read;
	int turns = 0;

	begin(false);
	dial_servers(1, NET_STAY);
	UNTIL(current() == 0);
	request(&read, 0, true);
	for (; net_is_up(t.peer) && turns < 40; turns++) {
		wait_sleep_ms(NET_TICK_MS + NET_LATE_MS + 1);
		run(&t.client);
	}
	CHECK(turns > 12 && turns < 40);
	end();
}

TEST(a_carrier_of_version_9_gets_a_detour_without_a_question)
{
	struct net_instance *third;

	begin_connected();
	third = LIST_FIRST(&net_host_find(t.client.net, t.server[1].addr)->instances);
	third->peer->conn->version = MSG_VERSION_REACH - 1;
	cut(0);
	UNTIL(is_detoured());
	CHECK_INT(t.server[1].net->knocks, 0);
	end();
}

TEST(a_malformed_question_ends_the_connection)
{
	begin(false);
	dial_servers(1, NET_STAY);
	UNTIL(current() == 0);
	pad(net_send(t.peer, MSG_reach), 3);
	net_sent(t.peer);
	UNTIL(t.server[0].net->bad == 1);
	end();
}

/* --- bad links */

TEST(a_large_knock_is_answered_in_kind_and_costs_no_handshake)
{
	struct net_knock *k;

	begin_connected();
	k = net_knock_new(t.client.net, &t.peer->instances[0]->addr, true, NULL, NULL);
	UNTIL(k->state == NET_KNOCK_ANSWERED);
	CHECK_INT(t.server[0].longest_send, NET_KNOCK_LARGE_BYTES);
	CHECK(t.server[0].net->handshakes_accepted == 1 && t.server[0].net->bad == 0);
	net_knock_free(k);
	end();
}

static void expect_bypass(enum net_path_fault fault)
{
	struct ask large;

	UNTIL(has_fault(fault) && is_detoured());
	request(&large, 100000, false);
	UNTIL(large.times == 1);
	CHECK(large.outcome == NET_ANSWERED);
}

/* The detour has cost two handshakes, and the return costs none. */
static void expect_return(void)
{
	UNTIL(has_fault(NET_PATH_SOUND) && net_is_up(t.peer) && !is_detoured());
	CHECK(HANDSHAKES == 2 && t.client.net->silences == 0);
	end();
}

TEST(a_black_hole_is_bypassed_before_a_request_falls_into_it)
{
	begin_connected();
	cut(0);
	t.passing_bytes = 1000;
	path()->strikes = NET_PATH_STRIKES - 1;
	path()->unproven = true;
	expect_bypass(NET_PATH_BLACK_HOLE);
	t.cut.s_addr = 0;
	expect_return();
}

TEST(a_slow_link_is_bypassed)
{
	begin_connected();
	cut(0);
	t.passing_bytes = SIZE_MAX;
	t.rtt_us = 300000;
	expect_bypass(NET_PATH_SLOW);
	t.cut.s_addr = 0;
	expect_return();
}

TEST(a_flapping_link_is_bypassed_while_it_works)
{
	begin_connected();
	path()->breaks = NET_PATH_FLAPS + 1;
	path()->mended_ms = clock_ms();
	expect_bypass(NET_PATH_FLAPPING);
	path()->breaks = 0;
	expect_return();
}

CHECK_MAIN(
	X(a_process_that_hangs_and_wakes_costs_no_handshake_and_is_no_break) X(questions_about_a_dead_process_share_one_connection)
	X(a_slow_handshake_is_not_begun_again) X(a_connection_that_the_network_has_stalled_is_replaced_once)
	X(a_process_that_wakes_to_a_backlog_speaks_in_its_first_turn) X(a_dialler_without_budget_waits_unless_its_connection_was_old)
	X(a_server_without_budget_serves_its_connections_and_accepts_none)
	X(the_budget_also_holds_for_a_connection_that_was_accepted_before)
	X(a_process_that_is_seldom_scheduled_is_patient_but_notices_a_hang) X(a_carrier_of_version_9_gets_a_detour_without_a_question)
	X(a_malformed_question_ends_the_connection) X(a_large_knock_is_answered_in_kind_and_costs_no_handshake)
	X(a_black_hole_is_bypassed_before_a_request_falls_into_it) X(a_slow_link_is_bypassed)
	X(a_flapping_link_is_bypassed_while_it_works) wait_for_all();)
