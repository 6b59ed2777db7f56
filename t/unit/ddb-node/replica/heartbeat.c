/* heartbeat: two nodes speak only of the groups that they share, also while members change. */
#define NODES 24
#include "t/unit/ddb-node/node_world.h"

#include "base/log.h"

#define SECOND 1000000u
#define FIRST 100u                               /* of further groups */
#define LED 12u                                  /* groups that each node of a large cluster leads */

static struct traffic {
	uint64_t bytes, beats;
	uint64_t named, foreign;                 /* groups in heartbeats and answers; those of which the follower has no replica */
	uint64_t beats_to[NODES + 1];
} sent;
static uint32_t deaf, mute;                      /* it gets no heartbeats; its answers are kept; 0: nobody */

static void count_names(struct bytes list, uint32_t follower)
{
	struct msg_cover c;
	struct bytes part;

	while (msg_list_next(&list, &part) && msg_get_cover(part, &c, MSG_VERSION)) {
		sent.named++;
		sent.foreign += replica_find(up(follower)->n, c.group) == NULL;
	}
}

static enum fate watch(const struct packet *p)
{
	struct bytes body = { p->body, p->n };
	struct msg_heartbeat_ack ack;
	struct msg_heartbeat beat;

	if (p->type == MSG_heartbeat && msg_get_heartbeat(body, &beat, MSG_VERSION)) {
		sent.bytes += p->n;
		sent.beats++;
		sent.beats_to[p->to]++;
		count_names(beat.list, p->to);
		return p->to == deaf ? LOSE : DELIVER;
	}
	if (p->type == MSG_heartbeat_ack && msg_get_heartbeat_ack(body, &ack, MSG_VERSION)) {
		sent.bytes += p->n;
		count_names(ack.uncovered, p->from);
		return p->from == mute ? KEEP : DELIVER;
	}
	return DELIVER;
}

/* BASE is on the nodes 1, 2 and 3. */
static void begin(unsigned nodes)
{
	log_limit(LOG_LEVEL_ERR);
	start_with(nodes, 3);
	sent = (struct traffic){ 0 };
	deaf = mute = 0;
	w.fate = watch;
}

static void count_a_second(void)
{
	sent = (struct traffic){ 0 };
	run(SECOND);
}

static void put_members(struct buf *out, uint32_t a, uint32_t b, uint32_t c)
{
	entry_put_config(out, 0, (struct entry_member[]){ { a, PX_STORAGE }, { b, PX_STORAGE }, { c, PX_STORAGE } }, 3);
}

static void create_replica(uint32_t id, uint64_t group, const struct buf *config, uint64_t ballot)
{
	CHECK_INT(node_bootstrap(up(id)->n, &(struct msg_group_create){ .group = group, .table = group == BASE ? TABLE : group,
		.schema = 1, .incarnation = id, .config = buf_view(config), .ballot = ballot }, w.now), 0);
	turn(up(id));
}

/* a leads. */
static void create_on(uint64_t group, uint32_t a, uint32_t b, uint32_t c)
{
	const uint32_t order[] = { c, b, a };
	struct buf config = { 0 };

	put_members(&config, a, b, c);
	for (size_t i = 0; i < ARRAY_LEN(order); i++)
		create_replica(order[i], group, &config, PX_BALLOT(1, a));
	buf_fini(&config);
}

static struct group *at(uint32_t id, uint64_t group)
{
	return replica_find(up(id)->n, group);
}

static bool serves(uint32_t id, uint64_t group)
{
	return px_may_serve(&at(id, group)->px, w.now);
}

static bool counts(uint32_t member, uint64_t group)
{
	const struct px *px = &at(1, group)->px;

	for (uint32_t i = 0; i < px->npeers; i++)
		if (px->peer[i].replica == member)
			return px->peer[i].covers;
	return false;
}

/* Node 1 proposes itself, node 2 and `third` as the members of BASE. */
static void propose(uint32_t third)
{
	struct buf config = { 0 };

	put_members(&config, 1, 2, third);
	CHECK_INT(group_configure(up(1)->n, at(1, BASE), buf_view(&config), at(1, BASE)->config.slot), RESULT_OK);
	turn(up(1));
	buf_fini(&config);
}

static void join_base(uint32_t id)
{
	struct buf config = { 0 };

	put_members(&config, 1, 2, 3);
	create_replica(id, BASE, &config, 0);
	buf_fini(&config);
	run(SECOND);
}

/* Node i is in the zone i % 3.  Each node leads LED groups, whose other members are spread over the other zones. */
static uint64_t idle_bytes_of_a_beat(uint32_t nodes)
{
	uint64_t group = FIRST, bytes;

	begin(nodes);
	for (uint32_t a = 0; a < nodes; a++)
		for (uint32_t k = 0; k < LED; k++)
			create_on(group++, a + 1, (a + 1 + 3 * k) % nodes + 1, (a + 2 + 3 * k) % nodes + 1);
	run(SECOND);
	CHECK(sent.named >= 2 * LED * nodes);
	CHECK_INT(sent.foreign, 0);
	count_a_second();
	for (uint64_t i = 0; i < LED * nodes; i++)
		CHECK(serves((uint32_t)(i / LED + 1), FIRST + i));
	CHECK_INT(sent.named, 0);
	CHECK_INT(sent.beats, 5 * nodes * (nodes * 2 / 3));
	printf("# %u nodes: an idle node sends %llu bytes of heartbeats and answers a second\n", nodes,
	       (unsigned long long)(sent.bytes / nodes));
	bytes = sent.bytes / sent.beats;
	stop();
	return bytes;
}

TEST(a_heartbeat_and_its_answer_do_not_grow_with_the_cluster)
{
	uint64_t of_three = idle_bytes_of_a_beat(3);

	for (uint32_t nodes = 6; nodes <= NODES; nodes *= 2)
		CHECK_INT(idle_bytes_of_a_beat(nodes), of_three);
}

TEST(a_new_leadership_is_news_only_to_its_members)
{
	begin(5);
	create_on(FIRST, 1, 4, 5);
	run(SECOND);
	sent = (struct traffic){ 0 };
	for (uint64_t i = 1; i <= 20; i++) {
		create_on(FIRST + i, 1, 4, 5);
		run(SECOND / 20);
	}
	CHECK_INT(sent.beats_to[2], 5);
	CHECK(sent.beats_to[4] >= 20);
	CHECK_INT(sent.foreign, 0);
	stop();
}

/* Node 4 renews its lease all along, for another group. */
TEST(the_lease_of_a_new_member_counts_only_when_it_has_heard_of_the_group)
{
	begin(5);
	create_on(FIRST, 1, 4, 5);
	join_base(4);
	mute = 4;
	run(SECOND / 5);
	deaf = 4;
	propose(4);
	run(SECOND / 20);
	CHECK(at(1, BASE)->config.slot > 0 && !STAILQ_EMPTY(&w.kept));
	mute = 0;
	STAILQ_CONCAT(&w.way, &w.kept);
	run(STEP_US);
	CHECK(counts(4, FIRST) && !counts(4, BASE) && at(4, BASE)->covered_by == 0);
	deaf = 0;
	run(SECOND / 2);
	CHECK(counts(4, BASE) && at(4, BASE)->covered_by == 1);
	deaf = 2;
	run(2 * SECOND);
	CHECK(serves(1, BASE));
	stop();
}

/* Node 3 renews its lease all along, for another group. */
TEST(a_former_member_is_withdrawn_and_counts_only_when_it_has_confirmed_its_return)
{
	begin(4);
	create_on(FIRST, 1, 2, 3);
	join_base(4);
	propose(4);
	run(SECOND / 10);
	CHECK(at(3, BASE)->covered_by == 0 && at(3, FIRST)->covered_by == 1 && !counts(3, BASE));
	CHECK(at(3, BASE)->px.honoured_until > w.now);
	run(SECOND);
	count_a_second();
	CHECK_INT(sent.named, 0);
	deaf = 3;
	propose(3);
	CHECK(!counts(3, BASE));
	run(SECOND / 4);
	CHECK(!counts(3, BASE) && counts(3, FIRST));
	deaf = 0;
	run(SECOND / 4);
	CHECK(counts(3, BASE) && at(3, BASE)->covered_by == 1);
	stop();
}

TEST(a_node_without_a_shared_group_gets_no_heartbeats)
{
	begin(4);
	join_base(4);
	propose(4);
	run(SECOND);
	count_a_second();
	CHECK(sent.beats_to[2] == 5 && sent.beats_to[3] == 0 && sent.beats_to[4] == 5);
	propose(3);
	run(SECOND);
	deaf = 2;
	count_a_second();
	run(SECOND);
	CHECK(serves(1, BASE) && sent.beats_to[4] == 0);
	stop();
}

/* Otherwise the peer would honour leases for a group that nobody leads, and never elect another leader. */
TEST(a_late_answer_does_not_hide_a_withdrawal)
{
	begin(5);
	mute = 4;
	create_on(FIRST, 1, 4, 5);
	run(SECOND / 10);
	CHECK_INT(at(4, FIRST)->covered_by, 1);
	deaf = 4;
	group_free(up(1)->n, at(1, FIRST));
	create_on(FIRST + 1, 1, 4, 5);
	mute = 0;
	STAILQ_CONCAT(&w.way, &w.kept);
	run(STEP_US);
	deaf = 0;
	run(SECOND / 2);
	CHECK(at(4, FIRST)->covered_by != 1 && at(4, FIRST + 1)->covered_by == 1);
	stop();
}

static void create_and_drop(uint64_t group)
{
	struct buf config = { 0 };

	put_members(&config, 1, 2, 3);
	create_replica(1, group, &config, PX_BALLOT(1, 1));
	CHECK(at(1, group)->listed != 0);
	group_free(up(1)->n, at(1, group));
	buf_fini(&config);
}

TEST(withdrawals_do_not_pile_up_for_a_peer_that_is_away)
{
	const struct heartbeat_peer *p;

	begin(3);
	deaf = 3;
	for (uint64_t i = 0; i < 1500; i++)
		create_and_drop(FIRST + i);
	p = &up(1)->n->peer[1];
	CHECK(p->replica == 3 && HASH_COUNT(p->listings) < 1100);
	deaf = 0;
	run(SECOND);
	CHECK(HASH_COUNT(p->listings) == 1 && counts(3, BASE) && at(3, BASE)->covered_by == 1);
	stop();
}

/* It counts every group of its list that the answer does not name. */
TEST(a_leader_of_version_8_is_told_which_of_its_groups_we_lack)
{
	struct buf b = { 0 }, list = { 0 };

	begin(3);
	for (uint64_t group = BASE; group < BASE + 3; group++)
		MSG_LIST_PUT(&list, cover, (&(struct msg_cover){ group, PX_BALLOT(1, 1) }), 8);
	msg_put_heartbeat(&b, &(struct msg_heartbeat){ .from = 1, .to = 2, .nonce = 1, .lease_us = SECOND, .restart_id = 2, .upto = 3,
						       .list = buf_view(&list) }, 8);
	node_message(up(2)->n, MSG_heartbeat, buf_view(&b), w.now);
	turn(up(2));
	CHECK(sent.named == 2 && sent.foreign == 2 && at(2, BASE)->covered_by == 1);
	buf_fini(&b);
	buf_fini(&list);
	stop();
}

CHECK_MAIN(X(a_heartbeat_and_its_answer_do_not_grow_with_the_cluster) X(a_new_leadership_is_news_only_to_its_members)
	   X(the_lease_of_a_new_member_counts_only_when_it_has_heard_of_the_group)
	   X(a_former_member_is_withdrawn_and_counts_only_when_it_has_confirmed_its_return)
	   X(a_node_without_a_shared_group_gets_no_heartbeats) X(a_late_answer_does_not_hide_a_withdrawal)
	   X(withdrawals_do_not_pile_up_for_a_peer_that_is_away) X(a_leader_of_version_8_is_told_which_of_its_groups_we_lack))
