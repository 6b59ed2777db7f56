/* px: one rule of the consensus step a test, on a single replica driven by hand.  What a group does: px_group.c. */
#include "cmd/ddb-node/paxos/px.h"

#include <string.h>
#include <time.h>

#include "check.h"

#define LEASE_US 400000
#define B(round, replica) PX_BALLOT(round, replica)

static const struct px_options options = { .election_us = 60000, .retry_us = 30000, .lease_us = LEASE_US };
static struct px_lease lease[2] = { { .replica = 1 }, { .replica = 3 } };
static const struct px_leases leases = { .n = 2, .v = lease };
static const struct px_config three = { .n = 3, .m = { { 1, PX_STORAGE }, { 2, PX_STORAGE }, { 3, PX_STORAGE } } };
static struct px px;
static struct px_actions out;

/* Replica 2 of three.  committed = top: everything there is, is chosen. */
static void begin_at(uint64_t promised, uint64_t committed)
{
	struct px_start s = { .self = 2, .role = PX_STORAGE, .promised = promised, .committed = committed, .base = 1,
		              .top = committed, .unknown_first = 1, .nconfig = 1, .config = { three } };

	memset(lease, 0, sizeof lease);
	lease[0].replica = 1;
	lease[1].replica = 3;
	px_init(&px, &options, &leases, &s, 1000000, &out);
}

static const struct px_action *find(enum px_action_type type)
{
	for (size_t i = 0; i < out.n; i++)
		if (out.v[i].type == type)
			return &out.v[i];
	return NULL;
}

static const struct px_msg *sent(enum px_msg_type type, uint32_t to)
{
	for (size_t i = 0; i < out.n; i++)
		if (out.v[i].type == PX_DO_SEND && out.v[i].msg.type == type && out.v[i].msg.to == to)
			return &out.v[i].msg;
	return NULL;
}

static uint64_t token_of(enum px_msg_type type)
{
	for (size_t i = 0; i < out.n; i++)
		if (out.v[i].type == PX_DO_SEND && out.v[i].msg.type == type)
			return out.v[i].token;
	return UINT64_MAX;
}

static void hear(struct px_msg m, uint64_t now)
{
	m.from = m.from != 0 ? m.from : PX_BALLOT_REPLICA(m.ballot);
	m.to = 2;
	px_message(&px, &m, now, 7, &out);
	px_check(&px);
}

static void hear_accept(uint64_t ballot, uint64_t first, uint64_t last, uint64_t committed, uint64_t now)
{
	hear((struct px_msg){ .type = PX_ACCEPT, .ballot = ballot, .first = first, .last = last, .committed = committed },
	     now);
}

static void hear_prepare(uint64_t ballot, uint64_t now)
{
	hear((struct px_msg){ .type = PX_PREPARE, .ballot = ballot, .prepare.wanted = 1 }, now);
}

TEST(accept_is_answered_after_its_record)
{
	begin_at(B(1, 1), 0);
	hear_accept(B(1, 1), 1, 3, 0, 1000000);
	CHECK_INT(find(PX_DO_PERSIST_ENTRIES)->first, 1);
	CHECK_INT(find(PX_DO_PERSIST_ENTRIES)->last, 3);
	CHECK_INT(token_of(PX_ACCEPTED), find(PX_DO_PERSIST_ENTRIES)->token);
	CHECK(sent(PX_ACCEPTED, 1)->ok && sent(PX_ACCEPTED, 1)->accepted.match == 3);
}

TEST(a_copy_is_forgetful_until_it_has_what_the_leader_has_inherited)
{
	struct px_msg m = { .type = PX_ACCEPT, .ballot = B(2, 1), .first = 6, .last = 6, .committed = 6, .accept.log_end = PX_END_UNKNOWN };

	begin_at(B(1, 1), 5);
	px_set_forgetful(&px, true);
	hear(m, 1000000);
	px_covered(&px, B(2, 1), 1000000);
	CHECK(px.forgetful);
	m.first = m.last = 7, m.accept.log_end = 9;
	hear(m, 1000000);
	CHECK(px.forgetful);
	m.first = 8, m.last = 9, m.accept.log_end = 20;
	hear(m, 1000000);
	CHECK(!px.forgetful);
}

TEST(accept_of_a_lower_ballot_is_refused)
{
	begin_at(B(5, 3), 0);
	hear_accept(B(4, 1), 1, 3, 0, 1000000);
	CHECK(find(PX_DO_PERSIST_ENTRIES) == NULL);
	CHECK(!sent(PX_ACCEPTED, 1)->ok && sent(PX_ACCEPTED, 1)->promised == B(5, 3));
}

TEST(accepted_slots_are_not_written_twice)
{
	begin_at(B(1, 1), 0);
	hear_accept(B(1, 1), 1, 3, 0, 1000000);
	hear_accept(B(1, 1), 2, 3, 0, 1000000);
	CHECK(find(PX_DO_PERSIST_ENTRIES) == NULL);
	hear_accept(B(1, 1), 2, 5, 0, 1000000);
	CHECK_INT(find(PX_DO_PERSIST_ENTRIES)->first, 4);
	CHECK_INT(find(PX_DO_PERSIST_ENTRIES)->last, 5);
}

TEST(a_gap_is_answered_with_the_place_to_go_on)
{
	begin_at(B(1, 1), 0);
	hear_accept(B(1, 1), 1, 3, 0, 1000000);
	hear_accept(B(1, 1), 7, 8, 0, 1000000);
	CHECK(find(PX_DO_PERSIST_ENTRIES) == NULL);
	CHECK(sent(PX_ACCEPTED, 1)->accepted.gap && sent(PX_ACCEPTED, 1)->accepted.match == 3);
}

TEST(a_notice_of_chosen_slots_is_answered_only_when_it_is_repeated)
{
	struct px_msg m = { .type = PX_ACCEPT, .ballot = B(1, 1), .first = 4, .last = 3, .committed = 2 };

	begin_at(B(1, 1), 0);
	hear_accept(B(1, 1), 1, 3, 0, 1000000);
	m.accept = (struct px_accept){ .restart_id = px.restart_id, .log_end = 3 };
	hear(m, 1000000);
	CHECK(px.committed == 2 && sent(PX_ACCEPTED, 1) == NULL);
	hear(m, 1000000);
	CHECK_INT(sent(PX_ACCEPTED, 1)->committed, 2);
	m.committed = m.accept.log_end = 4; /* a probe after a lost entry */
	hear(m, 1000000);
	CHECK_INT(sent(PX_ACCEPTED, 1)->committed, 3);
}

TEST(a_higher_ballot_starts_again_behind_committed)
{
	begin_at(B(1, 1), 0);
	hear_accept(B(1, 1), 1, 9, 4, 1000000);
	CHECK_INT(px.committed, 4);
	hear_accept(B(2, 3), 10, 12, 4, 1000000);
	CHECK(sent(PX_ACCEPTED, 3)->accepted.gap && sent(PX_ACCEPTED, 3)->accepted.match == 4);
	CHECK_INT(find(PX_DO_PERSIST_PROMISE)->ballot, B(2, 3));
	CHECK_INT(find(PX_DO_FOLLOW)->replica, 3);
	hear_accept(B(2, 3), 5, 6, 4, 1000000);
	CHECK_INT(find(PX_DO_PERSIST_ENTRIES)->first, 5);
	CHECK_INT(px.match, 6);
	CHECK_INT(px.top, 9);
}

TEST(committed_is_not_taken_beyond_what_is_here)
{
	begin_at(B(1, 1), 0);
	hear_accept(B(1, 1), 1, 3, 100, 1000000);
	CHECK_INT(px.committed, 3);
	CHECK_INT(find(PX_DO_CHOSEN)->last, 3);
}

TEST(a_promise_leaves_after_its_record)
{
	begin_at(B(1, 1), 0);
	hear_accept(B(1, 1), 1, 40, 2, 1000000);
	hear_prepare(B(2, 3), 5000000);
	CHECK_INT(find(PX_DO_PERSIST_PROMISE)->ballot, B(2, 3));
	CHECK_INT(token_of(PX_PROMISE), find(PX_DO_PERSIST_PROMISE)->token);
	CHECK(sent(PX_PROMISE, 3)->ok && sent(PX_PROMISE, 3)->promise.top == 40 && sent(PX_PROMISE, 3)->committed == 2);
	CHECK_INT(sent(PX_PROMISE, 3)->last, 2 + PX_PAGE_SLOTS);
	hear_prepare(B(2, 3), 5000000);
	CHECK(find(PX_DO_PERSIST_PROMISE) == NULL && sent(PX_PROMISE, 3)->ok);
	hear_prepare(B(1, 1), 5000000);
	CHECK(!sent(PX_PROMISE, 1)->ok && sent(PX_PROMISE, 1)->promised == B(2, 3));
}

TEST(a_lease_forbids_promises_to_others)
{
	begin_at(B(1, 1), 0);
	CHECK(!px_consents(&px, B(2, 1)));
	CHECK(px_consents(&px, B(1, 1)));
	px_covered(&px, B(1, 1), 1000000);
	lease[0].granted_until = 2000000;
	CHECK(!px_wants_tick(&px, 1500000));
	hear_prepare(B(2, 3), 1999999);
	CHECK(!sent(PX_PROMISE, 3)->ok && sent(PX_PROMISE, 3)->healthy && px.promised == B(1, 1));
	hear((struct px_msg){ .type = PX_INQUIRE, .ballot = B(2, 3) }, 1999999);
	CHECK(!sent(PX_INQUIRED, 3)->ok && sent(PX_INQUIRED, 3)->healthy);
	hear_prepare(B(2, 3), 2000000);
	CHECK(sent(PX_PROMISE, 3)->ok);
	CHECK(!px_consents(&px, B(1, 1)) && px.covered == 0);
}

TEST(a_follower_draws_its_timeout_once_for_each_leader)
{
	uint64_t drawn;

	begin_at(B(1, 1), 0);
	CHECK(px.wait >= 2 * options.election_us); /* at a start, the previous leader comes first */
	px_covered(&px, B(1, 1), 1000000);
	drawn = px.wait;
	CHECK(drawn >= options.election_us && drawn < 2 * options.election_us);
	px_covered(&px, B(1, 1), 1200000);
	CHECK_INT(px.wait, drawn);
}

TEST(what_was_granted_stands_although_a_list_leaves_the_group_out)
{
	begin_at(B(1, 1), 0);
	px_covered(&px, B(1, 1), 1000000);
	lease[0].granted_until = 2000000;
	px_covered(&px, 0, 1100000);
	lease[0].granted_until = 9000000;        /* for other groups */
	hear_prepare(B(2, 3), 1999999);
	CHECK(!sent(PX_PROMISE, 3)->ok && sent(PX_PROMISE, 3)->healthy);
	hear_prepare(B(2, 3), 2000000);
	CHECK(sent(PX_PROMISE, 3)->ok);
}

TEST(a_lease_does_not_stand_in_the_way_of_its_holder)
{
	begin_at(B(1, 1), 0);
	px_covered(&px, B(1, 1), 1000000);
	lease[0].granted_until = 2000000;
	hear_prepare(B(2, 1), 1500000);
	CHECK(sent(PX_PROMISE, 1)->ok);
	begin_at(B(1, 1), 0);
	px_covered(&px, B(1, 1), 1000000);
	lease[0].granted_until = 2000000;
	hear((struct px_msg){ .type = PX_INQUIRE, .ballot = B(2, 1) }, 1500000);
	CHECK(sent(PX_INQUIRED, 1)->ok);
}

TEST(a_restarted_acceptor_is_silent)
{
	begin_at(B(1, 1), 0);
	px.silent_until = 2000000;
	hear_prepare(B(2, 3), 1999999);
	CHECK(!sent(PX_PROMISE, 3)->ok && px.promised == B(1, 1));
	hear((struct px_msg){ .type = PX_INQUIRE, .ballot = B(2, 3) }, 1999999);
	CHECK(!sent(PX_INQUIRED, 3)->ok && !sent(PX_INQUIRED, 3)->healthy);
	hear_accept(B(3, 3), 1, 1, 0, 1999999);
	CHECK(sent(PX_ACCEPTED, 3)->ok);
	hear_prepare(B(4, 1), 2000001);
	CHECK(sent(PX_PROMISE, 1)->ok);
}

/* Replica 2 after a crash at the time 1,000,000.  It has slots 1 to 5, and knows that they are chosen. */
static void restart_in(uint64_t promised, uint8_t role, const struct px_config *config)
{
	struct px_start s = { .self = 2, .role = role, .promised = promised, .committed = 5, .base = 1, .top = 5,
		              .unknown_first = 1, .silent_until = 2000000, .crashed = true, .nconfig = 1, .config = { *config } };

	px_init(&px, &options, &leases, &s, 1000000, &out);
}

static void tick(uint64_t now)
{
	out.n = 0;
	if (px_wants_tick(&px, now))
		px_tick(&px, now, now * 0x9e3779b97f4a7c15u, &out);
	px_check(&px);
}

TEST(a_restarted_leader_releases_its_ballot_and_names_one_successor)
{
	for (uint8_t role = 0; role < 2; role++) {
		const struct px_msg *m;

		restart_in(B(4, 2), role == 0 ? PX_STORAGE : PX_LOG, &three);    /* PX_LOG: it has lost its rows */
		tick(1000000);
		m = sent(PX_RELEASE, 1);
		CHECK(m != NULL && m->ballot == B(4, 2) && (m->release.target == 1 || m->release.target == 3));
		CHECK(m != NULL && sent(PX_RELEASE, 3)->release.target == m->release.target && sent(PX_RELEASE, 2) == NULL);
		CHECK(m != NULL && m->committed == 0);
	}
}

TEST(a_restarted_leader_still_does_not_vote)
{
	restart_in(B(4, 2), PX_STORAGE, &three);
	tick(1000000);
	hear((struct px_msg){ .type = PX_PREPARE, .ballot = B(5, 3), .prepare.wanted = 1, .prepare.vouched = B(4, 2) }, 1999999);
	CHECK(!sent(PX_PROMISE, 3)->ok && px.promised == B(4, 2));
}

TEST(a_restarted_leader_repeats_its_release_ever_more_rarely_and_tries_each_successor)
{
	unsigned releases = 0, targets = 0;

	restart_in(B(4, 2), PX_STORAGE, &three);
	for (uint64_t now = 1000000; now < 3000000; now += 10000) {
		tick(now);
		if (sent(PX_RELEASE, 1) == NULL)
			continue;
		releases++;
		targets |= 1u << sent(PX_RELEASE, 1)->release.target;
	}
	CHECK_INT(releases, 7);                  /* after 0, 10, 30, 70, 150, 310 and 630 ms */
	CHECK_INT(targets, 1u << 1 | 1u << 3);
}

TEST(a_restarted_replica_releases_only_its_own_ballot)
{
	restart_in(B(4, 2), PX_STORAGE, &three);
	hear_accept(B(5, 3), 6, 6, 5, 1000000);
	tick(1000000);
	CHECK(sent(PX_RELEASE, 1) == NULL);
	restart_in(B(4, 3), PX_STORAGE, &three);
	tick(1000000);
	CHECK(sent(PX_RELEASE, 1) == NULL);
}

TEST(a_late_release_does_not_end_a_later_lease_of_its_sender)
{
	begin_at(B(3, 1), 0);
	px_covered(&px, B(3, 1), 1000000);
	lease[0].granted_until = 2000000;
	hear((struct px_msg){ .type = PX_RELEASE, .ballot = B(1, 1), .release.target = 2 }, 1100000);
	CHECK(px.state == PX_FOLLOWER && px_consents(&px, B(3, 1)));
	hear((struct px_msg){ .type = PX_PREPARE, .ballot = B(4, 3), .prepare.wanted = 1, .prepare.vouched = B(1, 1) }, 1100000);
	CHECK(!sent(PX_PROMISE, 3)->ok);
}

TEST(the_only_replica_campaigns_right_after_its_restart)
{
	static const struct px_config one = { .n = 1, .m = { { 2, PX_STORAGE } } };

	restart_in(B(4, 2), PX_STORAGE, &one);
	tick(1000000);
	CHECK(px.state == PX_PREPARING && px.ballot == B(5, 2));
	restart_in(B(4, 3), PX_STORAGE, &one);   /* a former member may still have its lease */
	tick(1000000);
	CHECK_INT(px.state, PX_FOLLOWER);
}

TEST(a_release_ends_the_lease_for_good)
{
	begin_at(B(1, 1), 0);
	px_covered(&px, B(1, 1), 1000000);
	lease[0].granted_until = 2000000;
	hear((struct px_msg){ .type = PX_RELEASE, .ballot = B(1, 1), .release.target = 3 }, 1100000);
	CHECK_INT(px.leader, 0);
	CHECK(!px_consents(&px, B(1, 1)));
	hear_prepare(B(2, 3), 1100000);
	CHECK(sent(PX_PROMISE, 3)->ok);
}

TEST(a_candidate_may_carry_the_release_itself)
{
	begin_at(B(1, 1), 0);
	px_covered(&px, B(1, 1), 1000000);
	lease[0].granted_until = 2000000;
	hear((struct px_msg){ .type = PX_PREPARE, .ballot = B(2, 3), .prepare.wanted = 1, .prepare.vouched = B(1, 1) }, 1100000);
	CHECK(sent(PX_PROMISE, 3)->ok);
}

TEST(the_target_of_a_release_campaigns_at_once)
{
	begin_at(B(1, 1), 0);
	px_covered(&px, B(1, 1), 1000000);
	lease[0].granted_until = 2000000;
	hear((struct px_msg){ .type = PX_RELEASE, .ballot = B(1, 1), .release.target = 2 }, 1100000);
	CHECK_INT(px.state, PX_PREPARING);
	CHECK_INT(sent(PX_PREPARE, 3)->prepare.vouched, B(1, 1));
}

TEST(prepare_waits_for_the_candidates_own_promise)
{
	begin_at(B(1, 1), 0);
	px_tick(&px, 9000000, 1, &out);
	CHECK(px.state == PX_INQUIRING && sent(PX_INQUIRE, 1) != NULL && sent(PX_INQUIRE, 3) != NULL);
	hear((struct px_msg){ .type = PX_INQUIRED, .from = 3, .ballot = px.ballot, .ok = true }, 9000000);
	CHECK_INT(px.state, PX_PREPARING);
	CHECK_INT(token_of(PX_PREPARE), find(PX_DO_PERSIST_PROMISE)->token);
	CHECK_INT(token_of(PX_PROMISE), find(PX_DO_PERSIST_PROMISE)->token);
	CHECK(sent(PX_PROMISE, 2) != NULL);
}

TEST(one_healthy_answer_calls_off_an_election)
{
	begin_at(B(1, 1), 0);
	px_tick(&px, 9000000, 1, &out);
	hear((struct px_msg){ .type = PX_INQUIRED, .from = 3, .ballot = px.ballot, .healthy = true }, 9000000);
	CHECK_INT(px.state, PX_FOLLOWER);
	CHECK_INT(px.promised, B(1, 1));
	px_tick(&px, 9000000 + options.election_us - 1, 1, &out);
	CHECK_INT(px.state, PX_FOLLOWER);
}

TEST(a_log_replica_never_campaigns)
{
	begin_at(B(1, 1), 0);
	px.role = PX_LOG;
	px_tick(&px, 9000000, 1, &out);
	CHECK_INT(px.state, PX_FOLLOWER);
	CHECK(!px_wants_tick(&px, 9000000));
}

TEST(who_lacks_slots_below_its_configuration_does_not_campaign)
{
	begin_at(B(1, 1), 0);
	px.config[0].slot = 10;
	px_tick(&px, 9000000, 1, &out);
	CHECK_INT(px.state, PX_FOLLOWER);
}

TEST(a_restarted_follower_greets_its_leader)
{
	begin_at(B(1, 1), 5);
	CHECK(px_wants_tick(&px, 1000000));
	px_tick(&px, 1030000, 1, &out);
	CHECK(sent(PX_ACCEPTED, 1) != NULL && sent(PX_ACCEPTED, 1)->accepted.gap && sent(PX_ACCEPTED, 1)->accepted.match == 5);
	hear((struct px_msg){ .type = PX_ACCEPT, .ballot = B(1, 1), .first = 6, .last = 5, .accept.restart_id = 7 }, 1040000);
	px_tick(&px, 1090000, 1, &out);
	CHECK(sent(PX_ACCEPTED, 1) != NULL);     /* that was meant for an earlier life */
	hear((struct px_msg){ .type = PX_ACCEPT, .ballot = B(1, 1), .first = 6, .last = 5, .accept.restart_id = px.restart_id }, 1100000);
	px_tick(&px, 1150000, 1, &out);
	CHECK(sent(PX_ACCEPTED, 1) == NULL);
}

TEST(an_accepted_configuration_that_is_overwritten_vanishes)
{
	struct px_config next = { .slot = 3, .n = 3, .m = { { 1, PX_STORAGE }, { 2, PX_STORAGE }, { 4, PX_STORAGE } } };

	begin_at(B(1, 1), 2);
	hear((struct px_msg){ .type = PX_ACCEPT, .ballot = B(1, 1), .first = 3, .last = 3, .committed = 2, .config = &next },
	     1000000);
	CHECK_INT(px.nconfig, 2);
	hear_accept(B(2, 3), 3, 4, 2, 1000000);
	CHECK_INT(px.nconfig, 1);
	CHECK_INT(px.config[0].slot, 0);
}

TEST(a_configuration_governs_once_chosen)
{
	struct px_config next = { .slot = 3, .n = 3, .m = { { 1, PX_STORAGE }, { 2, PX_STORAGE }, { 4, PX_STORAGE } } };
	const struct px_config *g;

	begin_at(B(1, 1), 2);
	hear((struct px_msg){ .type = PX_ACCEPT, .ballot = B(1, 1), .first = 3, .last = 3, .committed = 2, .config = &next },
	     1000000);
	CHECK_INT(px_governing(&px, 3, &g), 0);
	CHECK_INT(px_governing(&px, 4, &g), 3);
	CHECK(find(PX_DO_CONFIG) == NULL);
	hear_accept(B(1, 1), 4, 4, 3, 1000000);
	CHECK(find(PX_DO_CONFIG) != NULL && find(PX_DO_CONFIG)->config->m[2].replica == 4);
	CHECK_INT(px.nconfig, 1);
}

TEST(a_configuration_in_the_log_proves_what_is_chosen)
{
	struct px_start s = { .self = 2, .role = PX_STORAGE, .promised = B(1, 1), .committed = 4, .base = 1, .top = 10,
		              .unknown_first = 1, .nconfig = 2, .config = { three, three } };

	s.config[1].slot = 10;
	px_init(&px, &options, &leases, &s, 1000000, &out);
	CHECK_INT(px.committed, 9);
	CHECK_INT(find(PX_DO_CHOSEN)->last, 9);
	s.config_passed = true;
	px_init(&px, &options, &leases, &s, 1000000, &out);
	CHECK_INT(px.committed, 10);
	CHECK(find(PX_DO_CONFIG) != NULL && px.nconfig == 1 && px.config[0].slot == 10);
}

TEST(lost_slots_are_known_again_when_accepted_again)
{
	struct px_start s = { .self = 2, .role = PX_STORAGE, .promised = B(1, 1), .committed = 8, .base = 1, .top = 10,
		              .unknown_first = 5, .unknown_last = 6, .nconfig = 1, .config = { three } };

	px_init(&px, &options, &leases, &s, 1000000, &out);
	CHECK_INT(px.committed, 4);
	hear_prepare(B(2, 3), 5000000);
	CHECK(sent(PX_PROMISE, 3)->promise.unknown_first == 5 && sent(PX_PROMISE, 3)->promise.unknown_last == 6);
	hear_accept(B(2, 3), 5, 5, 4, 5000000);
	CHECK(px.unknown_first == 6 && px.unknown_last == 6);
	hear_accept(B(2, 3), 6, 7, 4, 5000000);
	CHECK(px.unknown_first > px.unknown_last);
}

TEST(who_joined_without_the_log_helps_nobody_who_knows_less)
{
	struct px_start s = { .self = 2, .role = PX_STORAGE, .promised = B(1, 1), .base = 1, .unknown_first = 1, .nconfig = 1, .config = { three } };

	s.config[0].slot = 9;
	px_init(&px, &options, &leases, &s, 1000000, &out);
	hear((struct px_msg){ .type = PX_INQUIRE, .ballot = B(2, 3), .inquire.config_slot = 8 }, 5000000);
	CHECK(!sent(PX_INQUIRED, 3)->ok && !sent(PX_INQUIRED, 3)->healthy);
	hear((struct px_msg){ .type = PX_PREPARE, .ballot = B(2, 3), .prepare.wanted = 1, .prepare.config_slot = 8 }, 5000000);
	CHECK(!sent(PX_PROMISE, 3)->ok && px.promised == B(1, 1));
	hear((struct px_msg){ .type = PX_PREPARE, .ballot = B(2, 3), .prepare.wanted = 1, .prepare.config_slot = 9 }, 5000000);
	CHECK(sent(PX_PROMISE, 3)->ok);
}

TEST(strangers_are_ignored)
{
	struct px_config bad = { .slot = 1, .n = PX_MEMBERS_MAX + 1 };
	struct px_msg m = { .type = PX_ACCEPT, .from = 1, .to = 3, .ballot = B(1, 1), .first = 1, .last = 1 };

	begin_at(B(1, 1), 0);
	px_message(&px, &m, 1000000, 1, &out);
	CHECK_INT(out.n, 0);
	m.to = 2;
	m.from = 3;
	px_message(&px, &m, 1000000, 1, &out);
	CHECK(find(PX_DO_PERSIST_ENTRIES) == NULL);
	m.from = 1;
	m.config = &bad;
	px_message(&px, &m, 1000000, 1, &out);
	CHECK_INT(out.n, 0);
	m.config = NULL;
	m.first = 0;
	px_message(&px, &m, 1000000, 1, &out);
	CHECK(find(PX_DO_PERSIST_ENTRIES) == NULL);
}

/* --- speed -------------------------------------------------------------------------------------------------------- */

TEST(a_proposal_costs_about_a_microsecond)
{
	static struct px leader;
	struct px_start s = { .self = 1, .role = PX_STORAGE, .promised = B(1, 1), .base = 1, .unknown_first = 1, .nconfig = 1,
		              .config = { three }, .lead = true };
	enum { N = 200000 };
	struct timespec a, b;
	uint64_t slot;

	px_init(&leader, &options, &leases, &s, 0, &out);
	px_persisted(&leader, leader.token, 0, &out);
	clock_gettime(CLOCK_MONOTONIC, &a);
	for (int i = 0; i < N; i++) {
		struct px_msg m = { .type = PX_ACCEPTED, .from = 2, .to = 1, .ballot = B(1, 1), .ok = true };

		if (px_propose(&leader, NULL, 0, &slot, &out) != PX_OK)
			break;
		px_flush(&leader, 0, &out);
		px_persisted(&leader, leader.token, 0, &out);
		m.accepted.match = slot;
		px_message(&leader, &m, 0, 0, &out);
	}
	clock_gettime(CLOCK_MONOTONIC, &b);
	CHECK_INT(leader.committed, N + 1);
	printf("# %.0f ns a proposal, flushed, persisted and accepted\n",
	       ((double)(b.tv_sec - a.tv_sec) * 1e9 + (double)(b.tv_nsec - a.tv_nsec)) / N);
}

CHECK_MAIN(
	X(accept_is_answered_after_its_record) X(a_copy_is_forgetful_until_it_has_what_the_leader_has_inherited)
	X(accept_of_a_lower_ballot_is_refused) X(a_notice_of_chosen_slots_is_answered_only_when_it_is_repeated)
	X(accepted_slots_are_not_written_twice) X(a_gap_is_answered_with_the_place_to_go_on)
	X(a_higher_ballot_starts_again_behind_committed) X(committed_is_not_taken_beyond_what_is_here)
	X(a_promise_leaves_after_its_record) X(a_lease_forbids_promises_to_others) X(a_follower_draws_its_timeout_once_for_each_leader)
	X(what_was_granted_stands_although_a_list_leaves_the_group_out)
	X(a_lease_does_not_stand_in_the_way_of_its_holder) X(a_restarted_acceptor_is_silent)
	X(a_restarted_leader_releases_its_ballot_and_names_one_successor) X(a_restarted_leader_still_does_not_vote)
	X(a_restarted_leader_repeats_its_release_ever_more_rarely_and_tries_each_successor)
	X(a_restarted_replica_releases_only_its_own_ballot) X(a_late_release_does_not_end_a_later_lease_of_its_sender)
	X(the_only_replica_campaigns_right_after_its_restart)
	X(a_release_ends_the_lease_for_good) X(a_candidate_may_carry_the_release_itself)
	X(the_target_of_a_release_campaigns_at_once) X(prepare_waits_for_the_candidates_own_promise)
	X(one_healthy_answer_calls_off_an_election) X(a_log_replica_never_campaigns)
	X(who_lacks_slots_below_its_configuration_does_not_campaign) X(a_restarted_follower_greets_its_leader)
	X(an_accepted_configuration_that_is_overwritten_vanishes) X(a_configuration_governs_once_chosen)
	X(a_configuration_in_the_log_proves_what_is_chosen) X(lost_slots_are_known_again_when_accepted_again)
	X(who_joined_without_the_log_helps_nobody_who_knows_less) X(strangers_are_ignored) X(a_proposal_costs_about_a_microsecond))
