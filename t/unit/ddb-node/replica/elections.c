/* elections: many groups elect once each, those in use first, and slow nodes keep their leaders. */
#include "t/unit/ddb-node/node_world.h"

#include <sys/param.h>

#include "base/log.h"

#define SECOND 1000000u
#define FIRST 100u /* of the many groups */
#define MANY 300u
#define AT_ONCE 4u

static struct traffic {
	uint64_t of_type[PX_RELEASE + 1], px, px_to[NODES + 1], prepares_from[NODES + 1];
	uint64_t listed; /* groups in heartbeats */
	unsigned most_running;
} sent;
static unsigned groups;
static bool is_slow; /* the network keeps all messages */

static enum fate watch(const struct packet *p)
{
	struct bytes body = { p->body, p->n }, part;
	struct msg_heartbeat beat;
	struct msg_px m;

	if (p->type == MSG_px && msg_get_px(body, &m, MSG_VERSION)) {
		sent.of_type[m.type]++;
		sent.px++;
		sent.prepares_from[p->from] += m.type == PX_PREPARE;
		sent.px_to[p->to]++;
		sent.most_running = MAX(sent.most_running, up(p->from)->n->elections.running);
	}
	if (p->type == MSG_heartbeat && msg_get_heartbeat(body, &beat, MSG_VERSION))
		while (msg_list_next(&beat.list, &part))
			sent.listed++;
	return is_slow ? KEEP : DELIVER;
}

/* Group FIRST + i is led by node i % 3 + 1. */
static void begin(unsigned n)
{
	const struct entry_member members[] = { { 1, PX_STORAGE }, { 2, PX_STORAGE }, { 3, PX_STORAGE } };
	struct buf config = { 0 };

	log_limit(LOG_LEVEL_ERR);
	start(3);
	groups = n;
	entry_put_config(&config, 0, members, 3);
	for (uint32_t id = 1; id <= 3; id++) {
		w.opt.replica.campaigns_max = up(id)->n->opt.campaigns_max = AT_ONCE;
		group_free(up(id)->n, replica_find(up(id)->n, BASE));
		for (unsigned i = 0; i < n; i++) {
			struct msg_group_create m = { .group = FIRST + i, .table = TABLE, .schema = 1, .incarnation = id,
				                      .config = buf_view(&config), .ballot = PX_BALLOT(1, i % 3 + 1) };

			CHECK_INT(node_bootstrap(up(id)->n, &m, w.now), 0);
		}
	}
	buf_fini(&config);
	run(SECOND);
	sent = (struct traffic){ 0 };
	is_slow = false;
	w.fate = watch;
}

static bool serves(uint32_t id, uint64_t group)
{
	return up(id) != NULL && group_may_serve(up(id)->n, replica_find(up(id)->n, group));
}

static unsigned served_by(uint32_t id)
{
	unsigned n = 0;

	for (unsigned i = 0; i < groups; i++)
		n += serves(id, FIRST + i);
	return n;
}

static unsigned served(void)
{
	return served_by(1) + served_by(2) + served_by(3);
}

static uint64_t campaigns(void)
{
	return sent.of_type[PX_PREPARE] / 2;
}

/* Messages take up to latency_us, and none is lost. */
static void run_slowly(uint64_t us, uint64_t latency_us)
{
	is_slow = true;
	for (uint64_t end = w.now + us; w.now < end;) {
		run(latency_us);
		STAILQ_CONCAT(&w.way, &w.kept);
	}
	is_slow = false;
}

/* Returns the simulated time. */
static uint64_t await_leaders(uint64_t latency_us)
{
	uint64_t began = w.now;

	while (served() < groups && w.now < began + 100 * SECOND)
		run_slowly(SECOND / 10, latency_us);
	CHECK_INT(served(), groups);
	return w.now - began;
}

static void restart_all(void)
{
	for (uint32_t id = 1; id <= 3; id++)
		node_down(id);
	for (uint32_t id = 1; id <= 3; id++)
		boot(&w.peer[id - 1]);
}

TEST(after_a_restart_each_group_elects_once_and_the_leaders_are_spread)
{
	begin(MANY);
	restart_all();
	await_leaders(STEP_US);
	CHECK(campaigns() <= MANY + MANY / 20);
	CHECK_INT(sent.most_running, AT_ONCE);
	for (uint32_t id = 1; id <= 3; id++)
		CHECK(served_by(id) >= MANY / 4);
	stop();
}

/* An election takes three round trips. */
TEST(the_end_of_one_election_begins_the_next)
{
	const unsigned n = 3 * AWAKE_TICK_MAX;

	begin(n);
	node_down(1);
	run(2 * SECOND);
	CHECK(await_leaders(STEP_US) <= n / 3 / (2 * AT_ONCE) * 8 * STEP_US);
	CHECK(campaigns() <= n / 3 + n / 60);
	CHECK(served_by(2) >= n * 2 / 5 && served_by(3) >= n * 2 / 5);
	stop();
}

static void ask(uint32_t id, uint64_t group)
{
	struct buf ops = { 0 }, b = { 0 };

	add_item(&ops, "key", "a", NULL, 0);
	msg_put_write(&b, &(struct msg_write){ group, TABLE, 1, buf_view(&ops), 0, 0 }, MSG_VERSION);
	node_request(up(id)->n, 1, 1, MSG_write, buf_view(&b), w.now);
	buf_fini(&ops);
	buf_fini(&b);
}

TEST(a_group_that_a_request_waits_for_goes_first)
{
	const uint64_t last = FIRST + MANY - 3;
	uint32_t successor;

	begin(MANY);
	node_stop(up(1)->n, w.now);
	run(3 * STEP_US);
	ask(2, last);
	ask(3, last);
	successor = leader(last)->id; /* the other one works through its own share of the groups meanwhile */
	CHECK(sent.prepares_from[successor] / 2 <= 5 * AT_ONCE);
	stop();
}

TEST(a_group_that_was_just_written_goes_first)
{
	const uint64_t last = FIRST + MANY - 3;

	begin(MANY);
	ask(1, last);
	run(SECOND / 10);
	node_down(1);
	leader(last);
	CHECK(campaigns() <= 2);
	stop();
}

static enum fate cut_off_first_half(const struct packet *p)
{
	return p->type == MSG_px && load_u64(p->body) < FIRST + MANY / 2 ? LOSE : DELIVER;
}

TEST(requests_for_groups_without_a_quorum_do_not_starve_idle_groups)
{
	begin(MANY);
	node_down(1);
	w.fate = cut_off_first_half;
	for (unsigned i = 0; i < 20; i++) {
		for (uint64_t id = FIRST; id < FIRST + MANY / 2; id += 3) {
			ask(2, id);
			ask(3, id);
		}
		run(SECOND / 4);
	}
	CHECK_INT(served(), MANY - MANY / 6);
	stop();
}

TEST(the_successors_of_a_node_that_stops_take_turns)
{
	begin(MANY);
	node_stop(up(1)->n, w.now);
	await_leaders(STEP_US);
	CHECK_INT(campaigns(), MANY / 3);
	CHECK_INT(sent.most_running, AT_ONCE);
	stop();
}

TEST(a_node_that_is_away_gets_no_message_for_each_group_and_catches_up_later)
{
	begin(MANY);
	node_down(1);
	await_leaders(STEP_US);
	run(2 * SECOND);
	sent = (struct traffic){ 0 };
	run(2 * SECOND);
	CHECK_INT(sent.px + sent.listed, 0);
	CHECK_INT(up(2)->n->awake_n + up(3)->n->awake_n, 0);
	boot(&w.peer[0]);
	run(SECOND);
	for (uint64_t id = FIRST; id < FIRST + MANY; id++)
		CHECK_INT(replica_find(up(1)->n, id)->chosen, replica_find(up(2)->n, id)->chosen);
	stop();
}

TEST(a_node_without_a_quorum_asks_for_few_groups_at_a_time)
{
	begin(MANY);
	node_down(1);
	node_down(2);
	run(4 * SECOND);
	sent = (struct traffic){ 0 };
	run(SECOND);
	CHECK(sent.px_to[1] > 0 && sent.px_to[1] <= 10 * AT_ONCE);
	boot(&w.peer[0]);
	await_leaders(STEP_US);
	stop();
}

TEST(answers_that_come_after_the_next_heartbeat_still_grant_leases)
{
	begin(30);
	run_slowly(6 * SECOND, SECOND / 4);
	CHECK_INT(served(), 30);
	CHECK_INT(sent.px, 0);
	stop();
}

TEST(answers_that_take_longer_than_a_lease_grant_none_and_depose_nobody)
{
	begin(30);
	run_slowly(10 * SECOND, SECOND * 7 / 10);
	CHECK_INT(served(), 0);
	await_leaders(STEP_US);
	CHECK_INT(sent.px, 0);
	stop();
}

TEST(slow_elections_are_not_repeated)
{
	begin(MANY);
	node_down(1);
	await_leaders(SECOND / 4);
	CHECK(campaigns() <= MANY / 3 + MANY / 20);
	stop();
}

TEST(nodes_that_were_all_paused_lose_their_leases_and_keep_their_leaders)
{
	begin(30);
	w.now += 5 * SECOND;
	run(STEP_US);
	CHECK_INT(served(), 0);
	run(3 * SECOND);
	CHECK_INT(served(), 30);
	CHECK_INT(sent.px, 0);
	stop();
}

TEST(nodes_that_pause_all_the_time_still_replace_a_dead_leader)
{
	begin(30);
	node_down(1);
	for (unsigned i = 0; i < 30; i++) {
		w.now += SECOND / 2;
		run(4 * STEP_US);
	}
	CHECK_INT(served(), 30);
	stop();
}

CHECK_MAIN(X(requests_for_groups_without_a_quorum_do_not_starve_idle_groups)
	   X(after_a_restart_each_group_elects_once_and_the_leaders_are_spread)
	   X(the_end_of_one_election_begins_the_next)
	   X(a_group_that_a_request_waits_for_goes_first)
	   X(a_group_that_was_just_written_goes_first)
	   X(the_successors_of_a_node_that_stops_take_turns)
	   X(a_node_that_is_away_gets_no_message_for_each_group_and_catches_up_later)
	   X(a_node_without_a_quorum_asks_for_few_groups_at_a_time)
	   X(answers_that_come_after_the_next_heartbeat_still_grant_leases)
	   X(answers_that_take_longer_than_a_lease_grant_none_and_depose_nobody)
	   X(slow_elections_are_not_repeated)
	   X(nodes_that_were_all_paused_lose_their_leases_and_keep_their_leaders)
	   X(nodes_that_pause_all_the_time_still_replace_a_dead_leader))
