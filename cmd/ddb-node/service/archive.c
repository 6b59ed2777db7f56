/* Serves a group's log to ddb-archive(8). */
#include "service/service_impl.h"

#define BYTES_MAX (4u << 20) /* of one answer: other requests wait meanwhile */

/* The entries of consecutive slots from m->first on. */
static void read_entries(struct node *n, struct group *g, uint32_t bytes_max, struct msg_log_part *m,
                         struct buf *entries)
{
	struct buf scratch = { 0 };
	struct bytes raw;

	for (uint64_t slot = m->first; entries->n < bytes_max && group_entry(n, g, slot, &scratch, &raw); slot++)
		buf_lenbytes(entries, raw);
	m->entries = buf_view(entries);
	buf_fini(&scratch);
}

/*
 * The time up to which the group's log is complete.  A transaction may commit just after the time of its lock, so this
 * time cannot pass a lock.
 */
static uint64_t complete_until(struct node *n, struct group *g)
{
	uint64_t reached = group_reached(n, g), locked = tx_oldest_lock(n, g);

	return locked > 0 && locked <= reached ? locked - 1 : reached;
}

void archive_read(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_log_part part = { .result = RESULT_OK };
	struct buf entries = { 0 }, partition = { 0 }, out = { 0 };
	struct msg_log_read m;
	struct group *g;

	if (!msg_get_log_read(body, &m, MSG_VERSION)) {
		reply_refuse(n, NULL, conn, rid, MSG_log_part, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	g = replica_find(n, m.group);
	if (g == NULL || !group_is_ready(g) || group_table(g) != m.table) {
		reply_refuse(n, NULL, conn, rid, MSG_log_part, RESULT_NO_GROUP, NULL);
		return;
	}
	log_trim_keep(n, g, m.from, m.bytes_max == 0 && !m.consistent);
	if (m.consistent && !group_leads(g)) {
		reply_refuse(n, g, conn, rid, MSG_log_part, RESULT_NOT_LEADER, NULL);
		return;
	}
	part.first = m.from > group_log_begins(g) ? m.from : group_log_begins(g);
	part.chosen = group_chosen(g);
	part.time = m.consistent ? complete_until(n, g) : 0;
	if (attempt_missed(n))
		return;
	part.wall_us = turn_wall_us(n);
	read_entries(n, g, m.bytes_max < BYTES_MAX ? m.bytes_max : BYTES_MAX, &part, &entries);
	group_partition(g, &partition);
	part.partition = buf_view(&partition);
	msg_put_log_part(&out, &part, MSG_VERSION);
	if (m.consistent)
		reply_when_leased(n, g, 0, conn, rid, MSG_log_part, buf_view(&out));
	else
		turn_answer(n, conn, rid, MSG_log_part, buf_view(&out), 0);
	buf_fini(&out);
	buf_fini(&partition);
	buf_fini(&entries);
}

void archive_advance(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_barrier_done done = { .result = RESULT_OK };
	struct buf partition = { 0 }, out = { 0 };
	struct msg_log_advance m;
	struct group *g;
	enum result r;

	if (!msg_get_log_advance(body, &m, MSG_VERSION) || m.time > SERVICE_TIME_US_MAX) {
		reply_refuse(n, NULL, conn, rid, MSG_barrier_done, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	g = replica_find(n, m.group);
	if (g == NULL || !group_is_ready(g) || group_table(g) != m.table) {
		reply_refuse(n, NULL, conn, rid, MSG_barrier_done, RESULT_NO_GROUP, NULL);
		return;
	}
	r = group_leads(g) ? replica_room(n) : RESULT_NOT_LEADER;
	if (r == RESULT_OK && m.time > 0)
		r = group_advance(n, g, m.time, &done.slot);
	if (r != RESULT_OK) {
		reply_refuse(n, g, conn, rid, MSG_barrier_done, r, NULL);
		return;
	}
	group_partition(g, &partition);
	done.partition = buf_view(&partition);
	done.time = group_clock(g);
	msg_put_barrier_done(&out, &done, MSG_VERSION);
	reply_when_leased(n, g, done.slot, conn, rid, MSG_barrier_done, buf_view(&out));
	buf_fini(&out);
	buf_fini(&partition);
}
