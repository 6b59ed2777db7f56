/* snap: how fast a replica gets its snapshot, and the log that is kept for it. */
#include "t/unit/ddb-node/node_world.h"

#define ITEMS 40
#define JOINER 4

static enum fate keep_snapshots(const struct packet *p)
{
	return p->type == MSG_snap_rows ? KEEP : DELIVER;
}

/* Acknowledge each chunk at once, with no time passing.  Returns their number. */
static unsigned take_chunks(struct peer *from)
{
	unsigned chunks = 0;

	for (; !STAILQ_EMPTY(&w.kept); chunks++) {
		const struct packet *p = STAILQ_FIRST(&w.kept);
		struct msg_snap_rows m;
		struct buf b = { 0 };

		CHECK(STAILQ_NEXT(p, next) == NULL);
		CHECK(msg_get_snap_rows((struct bytes){ p->body, p->n }, &m, MSG_VERSION));
		msg_put_snap_got(&b, &(struct msg_snap_got){ BASE, JOINER, from->id, m.transfer, m.seq, 1 }, MSG_VERSION);
		drop_packets(&w.kept);
		node_message(from->n, MSG_snap_got, buf_view(&b), w.now);
		turn(from);
		buf_fini(&b);
	}
	return chunks;
}

/* A chunk is to have 4 bytes, so it has one row; 1,500 ticks with one chunk each would carry 6,000 bytes. */
static unsigned chunks_in_a_tick(size_t item_bytes)
{
	struct peer *from;
	unsigned chunks;
	char key[16];

	start_with(4, 3);
	for (unsigned i = 0; i < ITEMS; i++) {
		snprintf(key, sizeof key, "k%u", i);
		send_put(key, "a", NULL, item_bytes);
		CHECK_INT(answered(), RESULT_OK);
	}
	from = leader(BASE);
	from->n->opt.snapshot_bytes = 16;
	w.fate = keep_snapshots;
	snap_send_offer(from->n, replica_find(from->n, BASE), JOINER);
	for (unsigned i = 0; i < 100 && STAILQ_EMPTY(&w.kept); i++)
		run(STEP_US);
	chunks = take_chunks(from);
	stop();
	return chunks;
}

TEST(a_small_snapshot_gets_one_chunk_a_tick)
{
	CHECK_INT(chunks_in_a_tick(50), 1);
}

TEST(a_larger_one_gets_more_up_to_a_limit)
{
	CHECK_INT(chunks_in_a_tick(500), 4);
	CHECK_INT(chunks_in_a_tick(10000), 16);
}

TEST(the_only_replica_keeps_the_log_behind_a_snapshot_for_a_while)
{
	struct group *g;
	uint64_t slot;

	start_with(4, 1);
	send_put("k", "a", NULL, 50);
	CHECK_INT(answered(), RESULT_OK);
	run(STEP_US);
	leader(BASE)->n->opt.trim_bytes = 1;
	g = replica_find(leader(BASE)->n, BASE);
	slot = g->meta.applied;
	snap_send_offer(leader(BASE)->n, g, JOINER);
	for (unsigned i = 0; i < 4 * ITEMS; i++) {
		send_put("k", "a", NULL, 20000);
		CHECK_INT(answered(), RESULT_OK);
	}
	run(50000000);
	CHECK(g->log.base <= slot + 1);
	run(20000000);
	CHECK(g->log.base > slot + 1);
	stop();
}

static enum fate lose_snapshots(const struct packet *p)
{
	return p->type == MSG_snap_rows ? LOSE : DELIVER;
}

static enum fate lose_later_chunks(const struct packet *p)
{
	struct msg_snap_rows m;

	return p->type == MSG_snap_rows && msg_get_snap_rows((struct bytes){ p->body, p->n }, &m, MSG_VERSION) && m.seq > 0
	               ? LOSE
	               : DELIVER;
}

static void check_early_restart(enum fate (*fate)(const struct packet *p))
{
	struct group *g;
	struct peer *from;

	start(3);
	node_down(3);
	put("k", "a", NULL);
	put("l", "a", NULL);
	run(5000000);
	from = leader(BASE);
	from->n->opt.snapshot_bytes = 16;
	g = replica_find(from->n, BASE);
	glog_trim(&g->log, g->meta.applied + 1);
	px_trimmed(&g->px, g->log.base);
	w.fate = fate;
	boot(&w.peer[2]);
	for (unsigned i = 0; i < 5000 && from->n->metrics.snapshots_sent.v == 0; i++)
		run(STEP_US);
	run(4 * STEP_US);
	CHECK_INT(from->n->metrics.snapshots_sent.v, 1);
	w.fate = NULL;
	run(SNAP_PATIENCE_US * 2 / 3);
	CHECK_INT(up(3)->n->metrics.snapshots_got.v, 1);
	stop();
}

TEST(a_transfer_whose_chunks_were_lost_begins_again_early)
{
	check_early_restart(lose_snapshots);
}

TEST(a_new_transfer_replaces_the_one_that_its_sender_has_given_up)
{
	check_early_restart(lose_later_chunks);
}

static uint64_t backlog_of(const struct peer *p)
{
	return p->n->store.ops->install_backlog(p->n->store.ctx);
}

/* The joiner asks for a snapshot of 400 chunks, and its store writes none. */
static struct peer *begin_with_hung_store(void)
{
	struct entry_member members[] = { { 1, PX_STORAGE }, { 2, PX_STORAGE }, { 3, PX_STORAGE } };
	struct buf config = { 0 };
	struct peer *to;
	char key[16];

	start_with(4, 3);
	for (unsigned i = 0; i < 400; i++) {
		snprintf(key, sizeof key, "k%u", i);
		send_put(key, "a", NULL, 1000);
		CHECK_INT(answered(), RESULT_OK);
	}
	run(100 * STEP_US);
	for (uint32_t id = 1; id <= JOINER; id++)
		up(id)->n->opt.snapshot_bytes = 1000;
	to = up(JOINER);
	to->store_hangs = true;
	entry_put_config(&config, 0, members, 3);
	CHECK_INT(node_bootstrap(to->n,
	                         &(struct msg_group_create){ .group = BASE, .table = TABLE, .schema = 1, .incarnation = JOINER,
	                                                     .config = buf_view(&config) },
	                         w.now), 0);
	buf_fini(&config);
	return to;
}

static uint64_t snapshots_sent(void)
{
	return up(1)->n->metrics.snapshots_sent.v + up(2)->n->metrics.snapshots_sent.v + up(3)->n->metrics.snapshots_sent.v;
}

TEST(the_sender_waits_for_a_slow_store_and_goes_on)
{
	struct peer *to = begin_with_hung_store();

	run(30000000);
	CHECK(backlog_of(to) > 16000 && backlog_of(to) < 20000);
	to->store_hangs = false;
	run(30000000);
	CHECK_INT(store_mem_digest(to->store, BASE), store_mem_digest(leader(BASE)->store, BASE));
	CHECK_INT(snapshots_sent(), 1);
	stop();
}

TEST(it_waits_for_a_minute_at_most)
{
	struct peer *to = begin_with_hung_store();

	run(70000000);
	CHECK_INT(snapshots_sent(), 2);
	CHECK(backlog_of(to) < 25000);
	stop();
}

CHECK_MAIN(X(the_sender_waits_for_a_slow_store_and_goes_on) X(it_waits_for_a_minute_at_most)
           X(the_only_replica_keeps_the_log_behind_a_snapshot_for_a_while)
           X(a_small_snapshot_gets_one_chunk_a_tick) X(a_larger_one_gets_more_up_to_a_limit)
           X(a_new_transfer_replaces_the_one_that_its_sender_has_given_up)
           X(a_transfer_whose_chunks_were_lost_begins_again_early))
