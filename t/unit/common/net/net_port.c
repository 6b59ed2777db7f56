/* net_port: three processes at one port, of which any may hang or be dead. */
#include <sys/resource.h>

#include "net_ways.h"

static void restart(int i)
{
	end_process(&t.server[i]);
	start_server(i);
}

/* Server i becomes process i + 1 at the port of server 0. */
static void make_sibling(int i)
{
	snprintf(t.server[i].addr, sizeof t.server[i].addr, "tls:%s:7000/%d", t.host[0], i + 1);
	restart(i);
}

static bool listens(int i)
{
	return LIST_FIRST(&t.server[i].net->servers)->seeking.step == 0;
}

static void begin_siblings(void)
{
	begin(true);
	make_sibling(1);
	make_sibling(2);
	UNTIL(listens(1) && listens(2));
}

static void dial_only(int i)
{
	net_hangup(t.peer);
	t.peer = net_dial(t.client.net, t.server[i].addr, NULL, NULL);
}

static void expect_served_by(int i)
{
	struct ask a;

	dial_only(i);
	UNTIL(current() == i);
	request(&a, 100, false);
	UNTIL(a.times == 1 && a.outcome == NET_ANSWERED);
}

static struct net_knock *knock_at(int i, bool large)
{
	struct net_addr a;
	struct net_knock *k;

	CHECK_INT(net_addr_init(&a, t.server[i].addr), 0);
	k = net_knock_new(t.client.net, &a, large, NULL, NULL);
	net_addr_fini(&a);
	return k;
}

static void expect_knock(struct net_knock *k, enum net_knock_state state)
{
	UNTIL(net_knock_state(k) == state);
	net_knock_free(k);
}

TEST(each_sibling_is_reached_while_all_others_hang)
{
	begin_siblings();
	for (int i = 0; i < SERVERS; i++) {
		for (int k = 0; k < SERVERS; k++)
			t.server[k].hangs = k != i;
		expect_served_by(i);
		expect_knock(knock_at(i, false), NET_KNOCK_ANSWERED);
		expect_knock(knock_at(i, true), NET_KNOCK_ANSWERED);
	}
	end();
}

/* With this limit a door holds 16 connections, and the siblings keep the others. */
TEST(no_sibling_answers_for_one_that_hangs)
{
	struct net_knock *knocks[24];

	CHECK_INT(setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 256, 256 }), 0);
	begin_siblings();
	for (int i = 0; i < SERVERS; i++) {
		t.server[i].hangs = true;
		for (size_t k = 0; k < ARRAY_LEN(knocks); k++)
			knocks[k] = knock_at(i, k % 2);
		expect_served_by((i + 1) % SERVERS);
		dial_only(i);
		let_timers_run(NET_TRIAL_MS);
		CHECK(net_hangs(t.peer) && !net_is_dead(t.peer));
		for (size_t k = 0; k < ARRAY_LEN(knocks); k++)
			CHECK_INT(knocks[k]->state, NET_KNOCK_WAITING);
		t.server[i].hangs = false;
		for (size_t k = 0; k < ARRAY_LEN(knocks); k++)
			expect_knock(knocks[k], NET_KNOCK_ANSWERED);
		UNTIL(current() == i);
	}
	end();
}

TEST(connections_for_one_that_hangs_do_not_crowd_out_the_others)
{
	struct net_knock *knocks[80];

	CHECK_INT(setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 256, 256 }), 0);
	begin_siblings();
	t.server[0].hangs = true;
	for (size_t k = 0; k < ARRAY_LEN(knocks); k++)
		knocks[k] = knock_at(0, false);
	expect_served_by(1);
	for (size_t k = 0; k < ARRAY_LEN(knocks); k++) {
		CHECK(knocks[k]->state != NET_KNOCK_ANSWERED);
		net_knock_free(knocks[k]);
	}
	end();
}

TEST(a_dead_sibling_refuses_and_costs_no_budget)
{
	begin_siblings();
	for (int i = 0; i < SERVERS; i++) {
		uint64_t handshakes, knocks;

		end_process(&t.server[i]);
		expect_served_by((i + 1) % SERVERS);
		expect_knock(knock_at(i, false), NET_KNOCK_FAILED);
		handshakes = t.client.net->handshakes_dialled;
		knocks = t.client.net->knocks;
		dial_only(i);
		UNTIL(net_is_dead(t.peer) && t.client.net->knocks >= knocks + 5);
		/* Each of the first pauses may be over before its knock is. */
		CHECK(t.client.net->handshakes_dialled <= handshakes + 5);
		CHECK(memcmp(&path()->handshakes, &(struct wait_budget){ 0 }, sizeof(struct wait_budget)) == 0);
		start_server(i);
		UNTIL(current() == i);
	}
	end();
}

TEST(a_process_takes_the_port_when_the_siblings_that_it_asked_have_died)
{
	begin_siblings();
	t.server[0].hangs = t.server[1].hangs = true;
	restart(2);
	CHECK(!listens(2));
	end_process(&t.server[0]);
	end_process(&t.server[1]);
	expect_served_by(2);
	end();
}

TEST(another_home_cannot_join_and_no_number_is_there_twice)
{
	struct net_identity id = there_id;
	char doors[96], addr[96];
	struct net *other;

	begin_siblings();
	for (int i = 0; i < SERVERS; i++)
		CHECK(net_listen(t.server[0].net, t.server[i].addr, on_message, NULL) == NULL);
	snprintf(doors, sizeof doors, "%s/other", t.dir);
	snprintf(addr, sizeof addr, "tls:%s:7000/4", t.host[0]);
	id.tls = t.dir;
	id.doors = doors;
	other = net_new(&t.client.loop, &id);
	CHECK(net_listen(other, addr, on_message, NULL) == NULL);
	net_free(other);
	for (int i = 0; i < SERVERS; i++)
		expect_served_by(i);
	end();
}

TEST(a_detour_leads_to_the_sibling)
{
	begin(true);
	make_sibling(2);
	allow_detours(&t.client, 3);
	allow_detours(&t.server[1], 3);
	cut(0);
	expect_served_by(2);
	CHECK(is_detoured());
	end();
}

TEST(a_number_has_one_spelling)
{
	static const char *const bad[] = { "tls:127.0.0.1:1/", "tls:127.0.0.1:1/0", "tls:127.0.0.1:1/1", "tls:127.0.0.1:1/02",
		"tls:127.0.0.1:1/129", "tls:127.0.0.1:1/2/3", "tls:127.0.0.1:/2", "tls:127.0.0.1:1/x", "tcp:127.0.0.1:1/2" };
	struct net_addr a;

	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		CHECK_INT(net_addr_init(&a, bad[i]), -1);
	CHECK_INT(net_addr_init(&a, "tls:[::1]:7000/128"), 0);
	CHECK(a.sibling == 128 && a.port == 7000 && strcmp(a.host, "::1") == 0);
	net_addr_fini(&a);
}

CHECK_MAIN(
	X(each_sibling_is_reached_while_all_others_hang) X(no_sibling_answers_for_one_that_hangs)
	X(connections_for_one_that_hangs_do_not_crowd_out_the_others) X(a_dead_sibling_refuses_and_costs_no_budget)
	X(a_process_takes_the_port_when_the_siblings_that_it_asked_have_died)
	X(another_home_cannot_join_and_no_number_is_there_twice) X(a_detour_leads_to_the_sibling)
	X(a_number_has_one_spelling) wait_for_all();)
