/* net_way, net_silence and net_detour: processes that hang, and links that break. */
#include "net_ways.h"

/* --- silence */

TEST(a_silent_peer_is_down_and_its_writes_wait_until_it_speaks)
{
	struct ask write, read;

	begin(false);
	dial_servers(1, NET_STAY);
	UNTIL(current() == 0);
	t.server[0].hangs = true;
	request(&write, 0, false);
	request(&read, 0, true);
	UNTIL(read.times == 1);
	CHECK(read.outcome == NET_LOST && !net_is_up(t.peer) && t.client.net->silences == 1);
	let_timers_run(NET_GIVE_UP_MS);
	CHECK_INT(write.times, 0);
	t.server[0].hangs = false;
	UNTIL(write.times == 1 && net_is_up(t.peer));
	CHECK(write.outcome == NET_ANSWERED && t.server[0].got == 2 && t.server[0].net->accepted == 1);
	end();
}

TEST(only_a_silent_peer_is_given_up)
{
	struct ask write;

	begin(false);
	dial_servers(1, NET_STAY);
	UNTIL(current() == 0);
	t.server[0].hangs = true;
	request(&write, 0, false);
	CHECK(!net_give_up(t.peer));
	UNTIL(!net_is_up(t.peer));
	CHECK(net_give_up(t.peer));
	UNTIL(write.times == 1);
	CHECK(write.outcome == NET_LOST);
	t.server[0].hangs = false;
	UNTIL(net_is_up(t.peer));
	end();
}

TEST(a_peer_that_takes_long_is_not_silent)
{
	struct ask read;

	begin(false);
	dial_servers(2, NET_PREFER_FIRST);
	UNTIL(current() == 0);
	t.server[0].holds = true;
	request(&read, 0, true);
	let_timers_run(SHORT_MS);
	reply(&t.server[0], t.server[0].held, 0);
	UNTIL(read.times == 1);
	CHECK(read.outcome == NET_ANSWERED && t.client.net->silences == 0 && t.server[0].got == 1);
	end();
}

TEST(time_in_which_the_caller_stood_still_does_not_count)
{
	struct ask read;

	begin(false);
	dial_servers(1, NET_STAY);
	UNTIL(current() == 0);
	t.server[0].hangs = true;
	request(&read, 0, true);
	UNTIL(t.peer->conn == NULL || t.peer->conn->ping_ticks > 0);
	wait_sleep_ms(SHORT_MS);
	run(&t.client);
	t.server[0].hangs = false;
	UNTIL(read.times == 1);
	CHECK(read.outcome == NET_ANSWERED && t.client.net->silences == 0);
	end();
}

/* The ping is far back in the queue, and the server reads little at a time. */
TEST(a_peer_that_is_still_receiving_is_not_silent)
{
	struct ask read;

	begin(false);
	dial_servers(1, NET_STAY);
	UNTIL(current() == 0);
	for (int i = 0; i < 4; i++) {
		pad(net_send(t.peer, MSG_heartbeat), 12 << 20);
		net_sent(t.peer);
	}
	request(&read, 0, true);
	for (uint64_t until = clock_ms() + SHORT_MS; clock_ms() < until; wait_sleep_ms(30))
		step();
	CHECK_INT(read.times, 0);
	UNTIL(read.times == 1);
	CHECK(read.outcome == NET_ANSWERED && t.client.net->silences == 0);
	end();
}

TEST(an_earlier_version_is_asked_for_its_metrics_instead)
{
	struct ask read;

	begin(false);
	dial_servers(1, NET_STAY);
	UNTIL(current() == 0);
	t.peer->conn->version = MSG_VERSION_PING - 1;
	t.server[0].holds = true;
	request(&read, 0, true);
	UNTIL(t.client.net->totals.bytes_in > 1000);
	CHECK(read.times == 0 && net_is_up(t.peer));
	t.server[0].hangs = true;
	UNTIL(read.times == 1);
	end();
}

TEST(an_idle_connection_on_one_host_costs_nothing)
{
	struct ask read;

	begin(false);
	dial_servers(2, NET_PREFER_FIRST);
	UNTIL(current() == 0);
	request(&read, 0, true);
	UNTIL(read.times == 1 && !uv_is_active((uv_handle_t *)&t.client.net->watch) && !t.client.net->ticking);
	end();
}

/* --- services */

TEST(the_next_instance_serves_and_the_first_is_taken_again)
{
	struct ask lost, slow;

	begin(false);
	dial_servers(3, NET_PREFER_FIRST);
	UNTIL(current() == 0);
	t.server[0].hangs = t.server[1].hangs = true;
	request(&lost, 0, false);
	UNTIL(current() == 2);
	CHECK(lost.times == 1 && lost.outcome == NET_LOST);
	t.server[2].holds = true;
	request(&slow, 0, false);
	t.server[0].hangs = false;
	UNTIL(current() == 0 && t.server[2].got == 1);
	reply(&t.server[2], t.server[2].held, 0);
	UNTIL(slow.times == 1);
	CHECK(slow.outcome == NET_ANSWERED);
	end();
}

TEST(an_instance_that_hangs_again_and_again_waits_longer)
{
	struct ask read;

	begin(false);
	dial_servers(2, NET_PREFER_FIRST);
	for (unsigned relapses = 0; relapses < 2; relapses++) {
		UNTIL(current() == 0);
		t.server[0].hangs = true;
		request(&read, 0, true);
		UNTIL(current() == 1);
		CHECK_INT(t.peer->relapses, relapses);
		t.server[0].hangs = false;
	}
	end();
}

TEST(a_write_to_an_instance_that_hangs_ends_and_is_not_repeated)
{
	struct ask write;

	begin(false);
	dial_servers(2, NET_STAY);
	UNTIL(current() == 0);
	t.server[0].hangs = true;
	request(&write, 0, false);
	UNTIL(write.times == 1);
	CHECK(write.outcome == NET_LOST && current() == 1 && t.server[1].got == 0);
	t.server[0].hangs = false;
	let_timers_run(SHORT_MS);
	CHECK_INT(current(), 1);
	end();
}

TEST(late_answers_of_a_standby_do_not_lead_away_from_the_next_instance)
{
	struct ask first, late;
	struct asked held;

	begin(false);
	dial_servers(3, NET_STAY);
	UNTIL(current() == 0);
	t.server[0].holds = true;
	ask_standby(&late);
	UNTIL(t.server[0].got == 1);
	held = t.server[0].held;
	t.server[0].holds = false;
	ask_standby(&first);
	UNTIL(current() == 1);
	reply(&t.server[0], held, 0);
	UNTIL(late.times == 1);
	CHECK(late.outcome == NET_ANSWERED && current() == 1);
	end();
}

TEST(an_instance_that_hangs_is_awaited_only_in_the_first_round_of_standbys)
{
	struct ask a;

	begin(false);
	t.server[2].hangs = true;
	dial_servers(3, NET_STAY);
	for (int round = 0; round < 2; round++)
		for (int i = 0; i < 2; i++) {
			UNTIL(current() == i);
			ask_standby(&a);
			UNTIL(a.times == 1);
		}
	UNTIL(current() == 0);
	CHECK(t.peer->instances[2]->hangs && !t.peer->instances[1]->hangs && !net_hangs(t.peer));
	t.server[2].hangs = false;
	UNTIL(!t.peer->instances[2]->hangs);
	CHECK_INT(current(), 0);
	end();
}

TEST(a_doubted_instance_serves_until_another_is_reached)
{
	begin(false);
	t.server[1].hangs = t.server[2].hangs = true;
	dial_servers(3, NET_PREFER_FIRST);
	UNTIL(current() == 0);
	net_doubt(t.peer);
	let_timers_run(2 * NET_TRIAL_MS);
	CHECK(current() == 0 && t.downs == 0);
	t.peer->instances[0]->doubted_until_ms = UINT64_MAX;
	t.server[2].hangs = false;
	UNTIL(current() == 2);
	let_timers_run(SHORT_MS);
	CHECK_INT(current(), 2);
	t.peer->instances[0]->doubted_until_ms = 0;
	UNTIL(current() == 0);
	end();
}

TEST(a_peer_that_hangs_is_told_from_one_that_is_dead)
{
	begin(false);
	t.server[0].hangs = true;
	dial_servers(1, NET_STAY);
	CHECK(net_hangs(t.peer));
	end_process(&t.server[0]);
	UNTIL(!net_hangs(t.peer));
	CHECK(!net_is_up(t.peer));
	end();
}

TEST(a_process_that_wakes_spends_no_handshake_on_diallers_that_have_given_up)
{
	begin(true);
	t.server[0].hangs = true;
	for (int i = 0; i < 10; i++) {
		dial_servers(1, NET_STAY);
		step();
		net_hangup(t.peer);
	}
	dial_servers(1, NET_STAY);
	step();
	t.server[0].hangs = false;
	UNTIL(current() == 0);
	CHECK_INT(t.server[0].net->handshakes_accepted, 1);
	end();
}

/* --- detours */

TEST(a_broken_link_is_noticed_while_idle_and_a_node_carries_the_connection)
{
	struct ask large[3];

	begin_with_detours();
	dial_servers(1, NET_STAY);
	UNTIL(current() == 0 && !is_detoured());
	cut(0);
	UNTIL(is_detoured());
	CHECK_INT(current(), 0);
	for (int i = 0; i < 3; i++)
		request(&large[i], 3 << 20, false);
	UNTIL(large[2].times == 1);
	for (int i = 0; i < 3; i++)
		CHECK(large[i].outcome == NET_ANSWERED && large[i].bytes == 3 << 20);
	CHECK(t.server[0].got == 3 && t.server[1].got == 0);
	t.cut.s_addr = 0;
	UNTIL(net_is_up(t.peer) && !is_detoured());
	net_way_working(t.peer->instances[0], NET_DETOURED)->spare_ticks = 1000; /* as if minutes had passed */
	net_carrier_expire(t.client.net, UINT64_MAX);
	UNTIL(t.server[1].net->conns.n == 0);
	CHECK(t.client.net->bad == 0 && t.server[1].net->bad == 0);
	end();
}

TEST(a_carrier_that_hangs_is_passed_over)
{
	begin(true);
	allow_detours(&t.client, 3);
	allow_detours(&t.server[2], 1);
	t.client.net->detours.first = 1;
	t.server[1].hangs = true;
	cut(0);
	dial_servers(1, NET_STAY);
	UNTIL(is_detoured());
	CHECK_STR(net_detour_carrier(t.peer->conn->detour), t.server[2].addr);
	end();
}

/* Server 2 has a detour to server 0 through server 1.  Returns its peer. */
static struct net_peer *begin_with_line(void)
{
	struct net_peer *far;

	begin(true);
	t.is_line = true;
	allow_detours(&t.client, 3);
	allow_detours(&t.server[2], 2);
	allow_detours(&t.server[1], 1);
	t.running = &t.server[2];
	far = net_dial(t.server[2].net, t.server[0].addr, NULL, NULL);
	net_watch(far);
	t.running = &t.client;
	UNTIL(net_is_up(far));
	CHECK(far->conn->detour != NULL);
	return far;
}

/* As a node's heartbeats do. */
static bool keeps_lively(struct net_peer *far)
{
	if (net_is_up(far) && far->conn->quiet_ticks > 0 && net_link_begin(far->conn, 0, MSG_ping) != NULL)
		net_link_end(far->conn);
	return true;
}

TEST(a_carrier_that_has_only_a_detour_passes_the_connection_on)
{
	struct net_peer *far = begin_with_line();
	struct ask large;

	dial_servers(1, NET_STAY);
	UNTIL(keeps_lively(far) && is_detoured());
	CHECK_INT(current(), 0);
	CHECK_STR(net_detour_carrier(t.peer->conn->detour), t.server[2].addr);
	request(&large, 3 << 20, false);
	UNTIL(large.times == 1);
	CHECK(large.outcome == NET_ANSWERED && large.bytes == 3 << 20);
	CHECK(t.server[0].got == 1 && t.server[1].got == 0 && t.server[2].got == 0);
	end_process(&t.server[1]);
	UNTIL(!net_is_up(t.peer));
	end();
}

TEST(a_second_carrier_is_not_offered_to_a_node)
{
	struct net_peer *far = begin_with_line();
	struct net_conn asker = { .net = t.server[2].net, .role = NET_ROUTER };

	CHECK(net_detour_onward(&asker, t.server[0].addr) == far->conn);
	asker.role = NET_NODE;
	CHECK(net_detour_onward(&asker, t.server[0].addr) == NULL);
	end();
}

/* Server 0 is dead, and the client is connected to the two others. */
static void begin_with_carriers(struct net_peer *node[SERVERS])
{
	begin(true);
	end_process(&t.server[0]);
	for (int i = 0; i < SERVERS; i++)
		node[i] = net_dial(t.client.net, t.server[i].addr, NULL, NULL);
	UNTIL(net_is_up(node[1]) && net_is_up(node[2]));
	allow_detours(&t.client, 3);
}

/* The node that gets the next question about this peer, or 0. */
static int next_carrier(const struct net_peer *to)
{
	net_flush(t.client.net);
	return net_carrier_seek(to->instances[0]) ? (int)TAILQ_FIRST(&t.client.net->dirty)->incarnation - 1 : 0;
}

TEST(targets_that_ask_in_turn_each_get_every_carrier)
{
	struct net_peer *node[SERVERS];
	int got[2] = { 0 };

	begin_with_carriers(node);
	dial_servers(1, NET_STAY);
	for (int i = 0; i < 4; i++)
		got[i % 2] |= 1 << next_carrier(i % 2 ? t.peer : node[0]);
	CHECK(got[0] == 6 && got[1] == 6);
	end();
}

TEST(a_node_that_is_known_to_hang_is_no_carrier_until_it_wakes)
{
	struct net_peer *node[SERVERS];

	begin_with_carriers(node);
	t.server[1].hangs = true;
	UNTIL(!net_is_up(node[1]));
	for (int i = 0; i < 4; i++)
		CHECK_INT(next_carrier(node[0]), 2);
	allow_detours(&t.client, 2);
	CHECK_INT(next_carrier(node[0]), 0);
	t.server[1].hangs = false;
	UNTIL(net_is_up(node[1]));
	CHECK_INT(next_carrier(node[0]), 1);
	end();
}

TEST(detours_do_not_get_rare_while_the_link_is_silent)
{
	struct net_instance *to;

	begin_with_detours();
	t.server[1].hangs = true;
	cut(0);
	dial_servers(1, NET_STAY);
	to = t.peer->instances[0];
	to->asks = 100;
	UNTIL(to->asks > 100);
	CHECK(to->hangs && to->ask_at_ms <= clock_ms() + NET_RETRY_MS_MAX);
	t.server[1].hangs = false;
	UNTIL(is_detoured());
	end();
}

TEST(a_carrier_is_not_asked_again_while_it_works_on_a_detour)
{
	struct net_instance *to;
	uint64_t began;

	begin(true);
	t.server[0].hangs = t.server[1].hangs = true;
	dial_servers(1, NET_STAY);
	to = t.peer->instances[0];
	began = clock_ms();
	CHECK(net_way_bypass(to, t.server[1].addr, began));
	while (!net_way_bypass(to, t.server[1].addr, clock_ms()) && clock_ms() < began + PATIENCE_MS)
		step();
	CHECK(clock_ms() >= began + NET_DETOUR_STEP_MS && to->redials == 1);
	end();
}

/* The carrier runs once in a quarter of the time for a step.  The two handshakes take more than four such turns. */
TEST(a_slow_carrier_gets_the_time_to_finish_a_detour)
{
	uint64_t end_ms = clock_ms() + PATIENCE_MS;

	begin_with_detours();
	t.server[1].hangs = true;
	cut(0);
	dial_servers(1, NET_STAY);
	while (t.ups == 0 && clock_ms() < end_ms) {
		let_timers_run(NET_DETOUR_STEP_MS / 4);
		run_once(&t.server[1]);
	}
	CHECK(t.ups > 0);
	end();
}

TEST(a_carrier_holds_little_for_a_target_that_hangs)
{
	struct ask large;

	begin_with_detours();
	cut(0);
	dial_servers(1, NET_STAY);
	UNTIL(is_detoured());
	t.server[0].hangs = true;
	request(&large, 16 << 20, false);
	UNTIL(!net_is_up(t.peer));
	CHECK(t.server[1].net->totals.bytes_in < 12 << 20 && t.server[1].net->bad == 0);
	t.server[0].hangs = false;
	UNTIL(large.times == 1);
	end();
}

TEST(the_last_words_of_the_target_pass_the_detour)
{
	struct ask unread;

	begin_with_detours();
	cut(0);
	dial_servers(1, NET_STAY);
	UNTIL(is_detoured());
	request(&unread, 0, false);
	net_leave(t.server[0].net);
	end_process(&t.server[0]);
	UNTIL(unread.times == 1);
	CHECK(unread.outcome == NET_UNSENT);
	start_server(0);
	UNTIL(is_detoured());
	end();
}

TEST(a_request_is_lost_with_its_carrier)
{
	struct ask write;

	begin_with_detours();
	cut(0);
	dial_servers(1, NET_STAY);
	UNTIL(is_detoured());
	t.server[0].holds = true;
	request(&write, 0, false);
	UNTIL(t.server[0].got == 1);
	end_process(&t.server[1]);
	UNTIL(write.times == 1);
	CHECK(write.outcome == NET_LOST && !net_is_up(t.peer));
	end();
}

TEST(a_carrier_that_wakes_passes_nothing_on_that_was_given_up)
{
	struct ask write;

	begin_with_detours();
	cut(0);
	dial_servers(1, NET_STAY);
	UNTIL(is_detoured());
	t.server[1].hangs = true;
	request(&write, 0, false);
	UNTIL(!net_is_up(t.peer));
	CHECK(net_give_up(t.peer));
	t.server[1].hangs = false;
	UNTIL(is_detoured());
	CHECK(write.outcome == NET_LOST && t.server[0].got == 0);
	end();
}

TEST(a_node_carries_only_to_addresses_that_it_knows)
{
	begin(true);
	allow_detours(&t.client, 2);
	cut(0);
	dial_servers(1, NET_STAY);
	UNTIL(t.server[1].net->totals.frames_in >= 3);
	CHECK_INT(t.server[1].net->knocks, 0);
	CHECK(net_way_bypass(t.peer->instances[0], t.server[1].addr, clock_ms()));
	UNTIL(t.server[1].net->handshakes_accepted == 2 && t.server[1].net->conns.n == 1);
	CHECK(t.ups == 0 && t.server[0].net->handshakes_accepted == 0);
	end();
}

TEST(bytes_outside_a_detour_end_the_connection)
{
	begin(false);
	dial_servers(1, NET_STAY);
	UNTIL(current() == 0);
	msg_put_detour_bytes(net_send(t.peer, MSG_detour_bytes), &(struct msg_detour_bytes){ 0 }, MSG_VERSION);
	net_sent(t.peer);
	UNTIL(t.server[0].net->bad == 1 && t.ups == 2);
	msg_put_detour(net_send(t.peer, MSG_detour), &(struct msg_detour){ BYTES_LIT("unix:none") }, MSG_VERSION);
	net_sent(t.peer);
	msg_put_detour_bytes(net_send(t.peer, MSG_detour_bytes), &(struct msg_detour_bytes){ .taken = 1 }, MSG_VERSION);
	net_sent(t.peer);
	UNTIL(t.server[0].net->bad == 2);
	end();
}

CHECK_MAIN(
	X(a_silent_peer_is_down_and_its_writes_wait_until_it_speaks) X(only_a_silent_peer_is_given_up)
	X(a_peer_that_takes_long_is_not_silent) X(time_in_which_the_caller_stood_still_does_not_count)
	X(a_peer_that_is_still_receiving_is_not_silent) X(an_earlier_version_is_asked_for_its_metrics_instead)
	X(an_idle_connection_on_one_host_costs_nothing) X(the_next_instance_serves_and_the_first_is_taken_again)
	X(an_instance_that_hangs_again_and_again_waits_longer) X(a_write_to_an_instance_that_hangs_ends_and_is_not_repeated)
	X(late_answers_of_a_standby_do_not_lead_away_from_the_next_instance)
	X(an_instance_that_hangs_is_awaited_only_in_the_first_round_of_standbys)
	X(a_doubted_instance_serves_until_another_is_reached) X(a_peer_that_hangs_is_told_from_one_that_is_dead)
	X(a_broken_link_is_noticed_while_idle_and_a_node_carries_the_connection) X(a_carrier_that_hangs_is_passed_over)
	X(a_carrier_that_has_only_a_detour_passes_the_connection_on) X(a_second_carrier_is_not_offered_to_a_node)
	X(targets_that_ask_in_turn_each_get_every_carrier) X(detours_do_not_get_rare_while_the_link_is_silent)
	X(a_node_that_is_known_to_hang_is_no_carrier_until_it_wakes)
	X(a_carrier_is_not_asked_again_while_it_works_on_a_detour) X(a_slow_carrier_gets_the_time_to_finish_a_detour)
	X(a_process_that_wakes_spends_no_handshake_on_diallers_that_have_given_up)
	X(a_carrier_holds_little_for_a_target_that_hangs) X(the_last_words_of_the_target_pass_the_detour)
	X(a_request_is_lost_with_its_carrier) X(a_node_carries_only_to_addresses_that_it_knows)
	X(a_carrier_that_wakes_passes_nothing_on_that_was_given_up)
	X(bytes_outside_a_detour_end_the_connection) wait_for_all();)
