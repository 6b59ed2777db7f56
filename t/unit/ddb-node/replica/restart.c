/* restart: a replica whose disk and store are in memory stops in one way or another, and comes back with every lease that it granted. */
#include "cmd/ddb-node/replica/replica_impl.h"

#include <assert.h>
#include <stdlib.h>

#include "check.h"
#include "base/mem.h"
#include "home/cluster.h"
#include "t/unit/ddb-node/node_stubs.h"

#define G 5u
#define SELF 1u
#define LEADER 2u
#define RIVAL 3u
#define TICK_US 20000u
#define SECOND 1000000u
#define LEASE_US 1100000u                        /* as whoever grants it counts */

static struct world {
	struct fake disk;
	struct store_mem *store;
	struct node *n;
	uint64_t now, serial, lease_us;          /* lease_us: what it is told to grant, as is its leader to take */
	bool granted, promised;                  /* by what was sent last */
	uint64_t upto, uncovered;                /* of the last answer to a heartbeat: the group it names, and how many those are: */
	unsigned nuncovered, inquiries;
	uint64_t beats;                          /* that were sent */
	uint64_t base, entries, missing;         /* of the last promise: of the slots it covers, how many it brings */
} w;

static void env_send(void *ctx, uint32_t replica, unsigned type, struct bytes body)
{
	struct msg_heartbeat_ack answer;
	struct msg_px px;
	struct bytes part;

	(void)ctx, (void)replica;
	w.beats += type == MSG_heartbeat;
	if (type == MSG_heartbeat_ack && msg_get_heartbeat_ack(body, &answer, MSG_VERSION)) {
		struct msg_cover c;

		w.granted = answer.upto != 0 && answer.uncovered.n == 0;
		w.upto = answer.upto;
		for (w.nuncovered = 0; msg_list_next(&answer.uncovered, &part); w.nuncovered++)
			w.uncovered = msg_get_cover(part, &c, MSG_VERSION) ? c.group : 0;
	}
	w.inquiries += type == MSG_px && msg_get_px(body, &px, MSG_VERSION) && px.type == PX_INQUIRE;
	if (type != MSG_px || !msg_get_px(body, &px, MSG_VERSION) || px.type != PX_PROMISE)
		return;
	w.promised = px.flags & 1;
	w.base = px.base;
	for (w.entries = 0; msg_list_next(&px.entries, &part);)
		w.entries++;
	w.missing = px.last + 1 - px.first - w.entries;
}

static void env_answer(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	(void)ctx, (void)conn, (void)rid, (void)type, (void)body;
}

static uint64_t env_wall(void *ctx)
{
	(void)ctx;
	return 1700000000000000u + w.now;
}

static void settle(void)
{
	settle_alone(w.n, w.now, &w.disk, w.store);
}

static bool starts(void)
{
	struct node_env env = { &w.disk, env_send, env_answer, env_changed, fake_random, env_wall, env_healthy, env_room, NULL, NULL };
	struct node_options o;

	node_options_default(&o);
	o.replica.boot_id = "the same";
	o.replica.lease_us = w.lease_us;
	o.replica.apply_delay_us = 0;
	w.n = try_boot(&env, &o, SELF, w.now, &w.disk, w.store);
	return w.n != NULL;
}

static void start(void)
{
	assert(starts());
}

/* What was written stays; what waits for the disk is gone. */
static void die(void)
{
	node_free(w.n);
	fake_crash(&w.disk, 0);
	store_mem_crash(w.store, NULL, NULL);
}

static void stop(void)
{
	node_stop(w.n, w.now);
	while (!node_stopped(w.n)) {
		w.now += TICK_US;
		node_tick(w.n, w.now);
		settle();
	}
	die();
}

static void make_group(uint64_t group, uint32_t leader)
{
	struct entry_member m[3] = { { SELF, PX_STORAGE }, { LEADER, PX_STORAGE }, { RIVAL, PX_STORAGE } };
	struct buf config = { 0 };

	entry_put_config(&config, 0, m, 3);
	CHECK_INT(node_bootstrap(w.n, &(struct msg_group_create){ .group = group, .table = G, .schema = 1, .incarnation = SELF,
		.config = buf_view(&config), .ballot = PX_BALLOT(1, leader) }, w.now), 0);
	buf_fini(&config);
	settle();
}

static void first_start(void)
{
	w = (struct world){ .now = SECOND, .store = store_mem_new(), .lease_us = SECOND };
	start();
	make_group(G, LEADER);
}

static void end(void)
{
	die();
	store_mem_free(w.store);
	fake_fini(&w.disk);
}

static void give(unsigned type, struct buf *b)
{
	node_message(w.n, type, buf_view(b), w.now);
	buf_fini(b);
}

/* The leader's heartbeat: it leads `groups` groups from G on.  after: as in the message. */
static void beat_for(uint64_t lease_us, uint64_t after, unsigned groups)
{
	struct buf b = { 0 }, list = { 0 };

	for (unsigned i = 0; i < groups; i++)
		MSG_LIST_PUT(&list, cover, (&(struct msg_cover){ G + i, PX_BALLOT(1, LEADER) }), MSG_VERSION);
	w.granted = false;
	msg_put_heartbeat(&b, &(struct msg_heartbeat){ .from = LEADER, .to = SELF, .nonce = 77, .lease_us = lease_us, .restart_id = 1,
						       .after = after, .upto = ++w.serial, .list = buf_view(&list) }, MSG_VERSION);
	buf_fini(&list);
	give(MSG_heartbeat, &b);
}

static void beat(uint64_t lease_us, bool leads)
{
	beat_for(lease_us, 0, leads);
}

/* Does the leader get its lease, once all is durable? */
static bool grants(void)
{
	beat(w.lease_us, true);
	settle();
	return w.granted;
}

/* Would it help another candidate, which asks for slots from `first` on? */
static bool promises_from(uint64_t first)
{
	struct buf b = { 0 };

	w.promised = false;
	msg_put_px(&b, &(struct msg_px){ .group = G, .type = PX_PREPARE, .from = RIVAL, .to = SELF, .ballot = PX_BALLOT(2, RIVAL),
					 .first = first }, MSG_VERSION);
	give(MSG_px, &b);
	settle();
	return w.promised;
}

static bool promises(void)
{
	return promises_from(1);
}

TEST(a_clean_stop_remembers_what_was_granted)
{
	first_start();
	CHECK(grants());
	stop();
	start();
	CHECK(!promises());
	w.now += LEASE_US;
	CHECK(promises());
	end();
}

TEST(a_clean_restart_waits_for_nobody)
{
	first_start();
	CHECK(grants());
	w.now += LEASE_US;
	stop();
	start();
	CHECK(promises());
	end();
}

/* The mark of the clean stop is the last thing in the log until something is written, and heartbeats write nothing. */
TEST(a_clean_stop_counts_once)
{
	first_start();
	stop();
	start();
	CHECK(grants());
	die();
	start();
	CHECK(!promises());
	w.now += LEASE_US;
	CHECK(promises());
	end();
}

TEST(a_lease_is_not_granted_before_the_mark_is_void)
{
	first_start();
	stop();
	start();
	beat(SECOND, true);
	CHECK(!w.granted);
	settle();
	CHECK(w.granted);
	end();
}

/* A list that was overtaken takes the group out again; what was granted stands. */
TEST(a_clean_stop_remembers_leases_of_a_former_list)
{
	first_start();
	CHECK(grants());
	beat(w.lease_us, false);
	CHECK(!promises());
	stop();
	start();
	CHECK(!promises());
	w.now += LEASE_US;
	CHECK(promises());
	end();
}

/* After a crash it is silent for as long as it would have granted. */
TEST(nobody_gets_a_longer_lease_than_is_granted_here)
{
	first_start();
	beat(SECOND + 1, true);
	settle();
	CHECK(!w.granted);
	CHECK(promises());
	end();
}

TEST(a_lease_outlives_an_option_that_shortens_it)
{
	first_start();
	w.lease_us = 5 * SECOND;
	stop();
	start();
	CHECK(grants());
	stop();
	w.lease_us = SECOND;
	start();
	settle();
	w.now += SECOND;
	die();
	start();
	w.now += 3 * SECOND;
	CHECK(!promises());
	w.now += 2 * SECOND;
	CHECK(promises());
	end();
}

/* Wiped disks come back as other replicas: in a long life a node meets more than it has room for. */
TEST(who_is_no_member_any_more_makes_room)
{
	first_start();
	CHECK(grants());
	for (uint32_t replica = 100; replica < 100 + 2 * REPLICA_PEERS_MAX; replica++) {
		struct px_config c = { .n = 2, .m = { { SELF, PX_STORAGE }, { replica, PX_STORAGE } } };
		bool there = false;

		heartbeat_members(w.n, &c);
		for (uint32_t i = 0; i < w.n->leases.n; i++)
			there |= w.n->lease[i].replica == replica && w.n->peer[i].replica == replica;
		CHECK(there);
	}
	CHECK(grants());
	end();
}

/* Replicas are spread over all nodes of the other zones. */
TEST(a_node_has_room_for_all_nodes_of_the_largest_cluster)
{
	uint32_t before;

	first_start();
	before = w.n->leases.n;
	for (uint32_t replica = 100; replica < 100 + CLUSTER_NODES_MAX; replica++)
		heartbeat_members(w.n, &(struct px_config){ .n = 2, .m = { { SELF, PX_STORAGE }, { replica, PX_STORAGE } } });
	CHECK_INT(w.n->leases.n, before + CLUSTER_NODES_MAX);
	end();
}

/* The leader has no-ops chosen in slots 1 to n, and says so. */
static void accept_upto(uint64_t n)
{
	struct buf b = { 0 }, list = { 0 };

	for (uint64_t slot = 1; slot <= n; slot++) {
		struct buf entry = { 0 };

		entry_put_noop(&entry, slot);
		MSG_LIST_PUT(&list, slot_entry, (&(struct msg_slot_entry){ slot, PX_BALLOT(1, LEADER), buf_view(&entry) }), MSG_VERSION);
		buf_fini(&entry);
	}
	msg_put_px(&b, &(struct msg_px){ .group = G, .type = PX_ACCEPT, .from = LEADER, .to = SELF, .ballot = PX_BALLOT(1, LEADER),
					 .first = 1, .last = n, .committed = n, .entries = buf_view(&list) }, MSG_VERSION);
	buf_fini(&list);
	give(MSG_px, &b);
}

/* They are applied, too. */
static void choose(uint64_t n)
{
	accept_upto(n);
	for (int i = 0; i < 10; i++) {
		settle();
		w.now += TICK_US;
		node_tick(w.n, w.now);
	}
	CHECK_INT(replica_find(w.n, G)->meta.applied, n);
}

static void rot(uint64_t slot)
{
	uint64_t at = WAL_SEGMENT_HEADER_BYTES + glog_at(&replica_find(w.n, G)->log, slot)->position + WAL_SEGMENT_RECORD_BYTES;

	fake_find(&w.disk, 1)->p[at] ^= 1;
}

/* A slot that a promise covers and brings nothing for is one where nothing was accepted: another value may be chosen there. */
TEST(a_promise_passes_over_nothing_that_cannot_be_read)
{
	first_start();
	choose(8);
	CHECK(promises());
	CHECK_INT(w.entries, 8);
	CHECK_INT(w.missing, 0);
	rot(5);
	CHECK(promises());
	CHECK_INT(w.entries, 4);
	CHECK_INT(w.missing, 0);
	CHECK(!promises_from(5));                /* nothing is said */
	CHECK(promises_from(5));
	CHECK_INT(w.base, 6);                    /* now it knows: whoever wants slot 5 needs a snapshot */
	CHECK_INT(w.missing, 0);
	end();
}

/* --- gaps in the log */

static void accept_one(uint64_t slot, uint64_t round, uint64_t committed)
{
	struct buf b = { 0 }, list = { 0 }, entry = { 0 };

	entry_put_noop(&entry, slot);
	MSG_LIST_PUT(&list, slot_entry, (&(struct msg_slot_entry){ slot, PX_BALLOT(round, LEADER), buf_view(&entry) }), MSG_VERSION);
	msg_put_px(&b, &(struct msg_px){ .group = G, .type = PX_ACCEPT, .from = LEADER, .to = SELF, .ballot = PX_BALLOT(round, LEADER),
					 .first = slot, .last = slot, .committed = committed, .entries = buf_view(&list) }, MSG_VERSION);
	buf_fini(&entry);
	buf_fini(&list);
	give(MSG_px, &b);
	settle();
}

static void lose_batch(uint64_t position)
{
	memset(fake_find(&w.disk, 1)->p + WAL_SEGMENT_HEADER_BYTES + position / WAL_SEGMENT_BLOCK * WAL_SEGMENT_BLOCK, 0, WAL_SEGMENT_BLOCK);
}

static uint64_t position_of(uint64_t slot)
{
	return glog_at(&replica_find(w.n, G)->log, slot)->position;
}

static unsigned keep_nothing(void *arg, uint64_t group, unsigned n)
{
	(void)arg, (void)group, (void)n;
	return 0;
}

TEST(a_gap_before_the_redo_point_costs_no_promise)
{
	for (uint64_t at = 0, redo = 1; at < redo; at += WAL_SEGMENT_BLOCK) {
		first_start();
		choose(8);
		CHECK(promises());
		redo = wal_end(w.n->wal);
		stop();
		lose_batch(at);
		start();
		CHECK_INT(replica_find(w.n, G)->px.promised, PX_BALLOT(2, RIVAL));
		CHECK_INT(replica_find(w.n, G)->chosen, 8);
		CHECK_INT(wal_damaged_files(w.n->wal), 1);
		CHECK(promises());
		CHECK_INT(w.base + w.entries, 9);
		end();
	}
}

TEST(a_gap_that_may_hold_the_last_promise_loses_the_log)
{
	uint64_t promise;

	first_start();
	choose(8);
	promise = wal_end(w.n->wal);
	CHECK(promises());
	replica_fenced(w.n, 7);
	settle();
	die();
	lose_batch(promise);
	CHECK(!starts());
	end();
}

TEST(a_gap_with_an_entry_that_is_not_chosen_loses_the_log)
{
	uint64_t vote;

	first_start();
	choose(8);
	accept_one(9, 1, 8);
	vote = position_of(9);
	stop();
	lose_batch(vote);
	CHECK(!starts());
	end();
}

TEST(a_gap_with_entries_that_the_store_lacks_loses_the_log)
{
	uint64_t vote;

	first_start();
	choose(8);
	vote = position_of(1);
	stop();
	store_mem_crash(w.store, keep_nothing, NULL);
	lose_batch(vote);
	CHECK(!starts());
	end();
}

/* Group G has records only in segment 1, unless a stop has described it again. */
static bool starts_without_oldest_segment(void (*leave)(void))
{
	bool started;

	first_start();
	choose(8);
	die();
	start();
	make_group(G + 1, LEADER);
	leave();
	fake_recycle(&w.disk, 1, KEYRING_NONE);
	started = starts();
	CHECK(!started || replica_find(w.n, G) != NULL);
	end();
	return started;
}

static void trim_as_an_earlier_version(void)
{
	struct buf b = { 0 };

	log_trim_advance_redo(w.n);
	msg_put_node_desc(&b, &(struct msg_node_desc){ 0 }, 1);
	wal_append(w.n->wal, WAL_SEGMENT_NODE, 0, 0, 0, buf_view(&b));
	buf_fini(&b);
	settle();
	die();
}

TEST(the_oldest_segment_is_missed_if_it_is_needed)
{
	CHECK(!starts_without_oldest_segment(die));
	CHECK(starts_without_oldest_segment(stop));
	CHECK(starts_without_oldest_segment(trim_as_an_earlier_version));
}

TEST(a_follower_takes_nothing_while_its_stores_are_too_far_behind)
{
	first_start();
	w.n->behind = 2 * w.n->opt.overlay_bytes_max;
	accept_upto(3);
	CHECK_INT(glog_top(&replica_find(w.n, G)->log), 0);
	w.now += TICK_US;
	node_tick(w.n, w.now);                   /* looks again */
	choose(3);
	end();
}

static uint64_t beats_in_half_a_second(void)
{
	uint64_t before = w.beats;

	for (uint64_t end = w.now + SECOND / 2; w.now < end; w.now += TICK_US) {
		node_tick(w.n, w.now);
		settle();
	}
	return w.beats - before;
}

/* DESIGN, D4. */
TEST(one_heartbeat_serves_all_groups_of_two_nodes)
{
	uint64_t of_one;

	first_start();
	CHECK_INT(beats_in_half_a_second(), 0);          /* it leads nothing */
	make_group(G + 1, SELF);
	of_one = beats_in_half_a_second();
	CHECK(of_one >= 4);
	for (uint64_t i = 2; i < 12; i++)
		make_group(G + i, SELF);
	CHECK(beats_in_half_a_second() <= of_one + 2);   /* to two peers, and at once when a group is new */
	end();
}

/* DESIGN, D4.  While thousands of groups elect leaders, all others keep theirs. */
TEST(a_group_that_moves_costs_no_other_its_lease)
{
	struct buf b = { 0 };

	first_start();
	make_group(G + 1, LEADER);
	beat_for(SECOND, 0, 2);
	CHECK(w.granted);
	msg_put_px(&b, &(struct msg_px){ .group = G + 1, .type = PX_ACCEPT, .from = RIVAL, .to = SELF, .ballot = PX_BALLOT(2, RIVAL),
					 .first = 1 }, MSG_VERSION);
	give(MSG_px, &b);
	beat_for(SECOND, w.serial, 0);
	CHECK_INT(w.upto, w.serial);
	CHECK_INT(w.nuncovered, 1);
	CHECK_INT(w.uncovered, G + 1);
	end();
}

TEST(changes_that_do_not_join_what_is_known_are_not_taken)
{
	first_start();
	beat_for(SECOND, 7, 1);
	CHECK_INT(w.upto, 0);
	beat_for(SECOND, 0, 1);
	CHECK(w.granted);
	beat_for(SECOND, w.serial + 1, 0);
	CHECK_INT(w.upto, 0);
	beat_for(SECOND, w.serial - 1, 0);
	CHECK(w.granted);
	end();
}

TEST(a_group_sleeps_until_its_leader_is_silent)
{
	first_start();
	choose(2);
	for (int i = 0; i < 20; i++) {
		beat_for(SECOND, 0, 1);
		w.now += TICK_US;
		node_tick(w.n, w.now);
		settle();
	}
	CHECK(TAILQ_EMPTY(&w.n->awake));
	for (uint64_t end = w.now + 2 * SECOND; w.now < end; w.now += TICK_US) {
		node_tick(w.n, w.now);
		settle();
	}
	CHECK(w.inquiries > 0);
	end();
}

TEST(a_node_whose_groups_sleep_hardly_wakes)
{
	uint64_t ticks = 0, until;

	first_start();
	choose(2);
	for (int i = 0; i < 20; i++) {
		beat_for(SECOND, 0, 1);
		w.now += TICK_US;
		node_tick(w.n, w.now);
		settle();
	}
	for (until = w.now + SECOND / 2; node_tick_at(w.n) < until; ticks++) {
		w.now = node_tick_at(w.n);
		node_tick(w.n, w.now);
		settle();
	}
	CHECK(ticks > 0 && ticks < 4);
	accept_upto(3);
	CHECK(node_tick_at(w.n) <= w.now + TICK_US);
	end();
}

#define TESTS                                                                                                          \
	X(a_clean_stop_remembers_what_was_granted)                                                                     \
	X(a_clean_restart_waits_for_nobody)                                                                            \
	X(a_clean_stop_counts_once)                                                                                    \
	X(a_lease_is_not_granted_before_the_mark_is_void)                                                              \
	X(a_clean_stop_remembers_leases_of_a_former_list)                                                              \
	X(nobody_gets_a_longer_lease_than_is_granted_here)                                                             \
	X(a_lease_outlives_an_option_that_shortens_it)                                                                 \
	X(who_is_no_member_any_more_makes_room) X(a_node_has_room_for_all_nodes_of_the_largest_cluster)                                                                        \
	X(a_promise_passes_over_nothing_that_cannot_be_read)                                                           \
	X(a_gap_before_the_redo_point_costs_no_promise)                                                                \
	X(a_gap_that_may_hold_the_last_promise_loses_the_log)                                                          \
	X(a_gap_with_an_entry_that_is_not_chosen_loses_the_log)                                                        \
	X(a_gap_with_entries_that_the_store_lacks_loses_the_log)                                                       \
	X(the_oldest_segment_is_missed_if_it_is_needed)                                                                \
	X(a_follower_takes_nothing_while_its_stores_are_too_far_behind)                                                \
	X(one_heartbeat_serves_all_groups_of_two_nodes)                                                                \
	X(a_group_that_moves_costs_no_other_its_lease)                                                                 \
	X(changes_that_do_not_join_what_is_known_are_not_taken)                                                        \
	X(a_group_sleeps_until_its_leader_is_silent)                                                                   \
	X(a_node_whose_groups_sleep_hardly_wakes)

#define X CHECK_ONE
CHECK_MAIN(TESTS)
