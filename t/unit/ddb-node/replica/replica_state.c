/* replica_state: what a replica does on its way from a lost store to a new one. */
#include "t/unit/ddb-node/node_world.h"

#define SECOND 1000000u

static unsigned sent_by_3[PX_RELEASE + 1];

static struct group *group_on(uint32_t id)
{
	return replica_find(up(id)->n, BASE);
}

static enum fate count_messages(const struct packet *p)
{
	struct msg_px m;

	if (p->from == 3 && p->type == MSG_px && msg_get_px((struct bytes){ p->body, p->n }, &m, MSG_VERSION))
		sent_by_3[m.type]++;
	return DELIVER;
}

static enum fate lose_snapshots(const struct packet *p)
{
	return p->type == MSG_snap_rows ? LOSE : count_messages(p);
}

/* Writes until the log of that node no longer has the slot. */
static void trim_beyond(uint32_t id, uint64_t slot)
{
	struct replica_options *o = &up(id)->n->opt;

	o->trim_bytes = o->watermark_bytes = o->archive_us = 0;
	while (group_on(id)->log.base <= slot) {
		send_put("k", "v", NULL, 20000);
		CHECK_INT(answered(), RESULT_OK);
		run(SECOND / 4);
	}
}

TEST(a_replica_without_rows_votes_but_does_not_campaign)
{
	start(3);
	trim_beyond(3, 1);
	node_down(3);
	CHECK(store_mem_damage(w.peer[2].store, BASE));
	w.fate = lose_snapshots;
	boot(&w.peer[2]);
	memset(sent_by_3, 0, sizeof sent_by_3);
	node_down(1);
	put("k", "w", NULL);
	CHECK_INT(group_on(3)->state.rows, ROWS_MISSING);
	CHECK(sent_by_3[PX_PROMISE] > 0 && sent_by_3[PX_INQUIRE] == 0);
	CHECK(group_on(3)->meta.applied == 0 && !group_answers(group_on(3)));
	w.fate = NULL;
	run(5 * SECOND);
	CHECK_INT(group_on(3)->state.rows, ROWS_LOADED);
	CHECK_INT(group_on(3)->meta.applied, group_on(2)->chosen);
	stop();
}

TEST(a_replica_that_installs_a_snapshot_neither_votes_nor_campaigns)
{
	start(3);
	node_down(3);
	trim_beyond(1, group_on(1)->chosen + 2);
	boot(&w.peer[2]);
	run(STEP_US);
	w.peer[2].store_hangs = true;
	run(3 * SECOND);
	CHECK_INT(group_on(3)->state.phase, PHASE_INSTALLING);
	node_down(1);
	w.fate = count_messages;
	memset(sent_by_3, 0, sizeof sent_by_3);
	run(5 * SECOND);
	CHECK_INT(sent_by_3[PX_INQUIRE] + sent_by_3[PX_INQUIRED] + sent_by_3[PX_PREPARE] + sent_by_3[PX_PROMISE], 0);
	node_down(2);
	w.peer[2].store_hangs = false;
	run(5 * SECOND);
	CHECK_INT(group_on(3)->state.phase, PHASE_RUNNING);
	CHECK(sent_by_3[PX_INQUIRE] > 0);
	stop();
}

CHECK_MAIN(X(a_replica_without_rows_votes_but_does_not_campaign)
	X(a_replica_that_installs_a_snapshot_neither_votes_nor_campaigns))
