/* Hands out a group's writes to the peers of a global table: from its change log, and by a scan. */
#include "service/global/global_impl.h"

#define BYTES_MAX (1u << 20) /* of one page: other requests wait meanwhile */
#define ROWS_MAX 4000u

static void send_page(const struct global_request *q, enum global_when when, const struct msg_global_page *page)
{
	struct buf body = { 0 };

	msg_put_global_page(&body, page, MSG_VERSION);
	global_ask_answer(q, when, 0, buf_view(&body));
	buf_fini(&body);
}

/* --- changes ------------------------------------------------------------------------------------------------------ */

/* The definition that has made the group global is chosen, so this position is not before it, nor before its stream. */
static void send_newest(const struct global_request *q)
{
	if (!group_leads(q->g)) {
		global_ask_refuse(q, RESULT_NOT_LEADER, NULL);
		return;
	}
	group_hurry(q->n, q->g);
	send_page(q, GLOBAL_WHEN_LEASED,
	          &(struct msg_global_page){ .next_time = group_chosen_time(q->n, q->g), .next_n = UINT16_MAX });
}

/* Is the position of the query before the end of the entry that has this time? */
static bool is_before(const struct change_log_query *query, uint64_t time)
{
	return query->after_time < time || (query->after_time == time && query->after_n < UINT16_MAX);
}

/* Any replica may hand out the changes that it has.  Only "there are no more" needs a fresh one. */
static void send_changes(const struct global_request *q, const struct change_log_query *query,
                         const struct change_log_page *p)
{
	struct msg_global_page page = { .rows = buf_view(&p->changes), .next_time = p->next_time, .next_n = p->next_n };

	if (!p->more && p->next_time == group_stored(q->g)->clock)
		page.next_n = UINT16_MAX;
	fresh_renew(q->n, q->g);
	page.more = p->more || !fresh_is(q->n, q->g);
	if (page.more && page.next_time == query->after_time && page.next_n == query->after_n) {
		reply_pass_on(q->n, q->g, q->conn, q->rid, MSG_global_told);
		return;
	}
	heat_claim(q->n, q->g, HEAT_READING);
	send_page(q, GLOBAL_AT_ONCE, &page);
}

/*
 * Is the reader's witness from a history that this group has lost?  A record that is not found may have been trimmed.
 * But the parent of a split keeps its cursor, so a witness from before the group's birth is that of another child.
 */
static bool is_forked(const struct global_request *q, const struct change_log_query *query, uint64_t oldest)
{
	struct global_witness own;

	if (q->witness.time == 0)
		return false;
	own = change_log_witness_at(q->n, q->g, query->after_time, query->after_n);
	if (own.time == 0)
		return q->witness.time > oldest || q->witness.time < q->m.born;
	return own.time != q->witness.time || own.hash != q->witness.hash;
}

static void send_witnessed(struct global_request q, const struct change_log_query *query,
                           const struct change_log_page *p)
{
	bool has_moved = p->next_time != query->after_time || p->next_n != query->after_n;
	struct global_witness next = { 0 };

	if (is_forked(&q, query, p->oldest) && !attempt_missed(q.n)) {
		global_ask_refuse(&q, RESULT_CONFLICT, NULL);
		return;
	}
	if (has_moved || q.witness.time == 0)
		next = change_log_witness_at(q.n, q.g, p->next_time, p->next_n);
	if (attempt_missed(q.n))
		return;
	if (next.time != 0)
		q.witness = next;
	send_changes(&q, query, p);
}

static void read_changes(const struct global_request *q, const struct msg_global_changes *m)
{
	struct change_log_query query = { .limit = ROWS_MAX, .reader = CHANGE_LOG_FOR_PEER };
	struct change_log_page page = { 0 };

	query.stream = change_log_stream(q->n, q->g);
	query.bytes_max = service_limit(m->bytes_max, BYTES_MAX);
	query.after_time = m->after_time;
	query.after_n = m->after_n;
	if (is_before(&query, q->m.born)) { /* the parent's change log has the earlier changes */
		query.after_time = q->m.born;
		query.after_n = UINT16_MAX;
	}
	if (query.stream == 0 || !change_log_read(q->n, q->g, &query, &page))
		global_ask_refuse(q, RESULT_NOT_READY, "the stream has not begun here");
	else if (!is_before(&query, page.oldest))
		send_witnessed(*q, &query, &page);
	else if (page.missed == MSG_MISSED_COPYING && !attempt_missed(q->n))
		global_ask_refuse(q, RESULT_NOT_READY, "this replica is still copying the change log");
	else if (!attempt_missed(q->n))
		global_ask_refuse(q, RESULT_TRIMMED, NULL);
	buf_fini(&page.changes);
}

void global_read_changes(const struct global_request *q)
{
	struct msg_global_changes m;

	if (!msg_get_global_changes(q->m.body, &m, MSG_VERSION))
		global_ask_refuse(q, RESULT_INVALID, SERVICE_BAD_REQUEST);
	else if (m.after_time == UINT64_MAX)
		send_newest(q);
	else
		read_changes(q, &m);
}

/* This replica has not applied the entry of that time.  Only a leader with a lease knows that there is none. */
static void refuse_unapplied(const struct global_request *q, uint64_t time)
{
	if (time > group_clock(q->g) && group_may_serve(q->n, q->g)) {
		global_ask_refuse(q, RESULT_CONFLICT, NULL);
		return;
	}
	group_hurry(q->n, q->g);
	reply_pass_on(q->n, q->g, q->conn, q->rid, MSG_global_told);
}

void global_read_follow(const struct global_request *q)
{
	struct global_request witnessed = *q;
	struct msg_global_follow m;

	if (!msg_get_global_follow(q->m.body, &m, MSG_VERSION)) {
		global_ask_refuse(q, RESULT_INVALID, SERVICE_BAD_REQUEST);
		return;
	}
	witnessed.witness = (struct global_witness){ m.witness_time, m.witness_hash };
	if (m.after_time == UINT64_MAX)
		send_newest(q);
	else if (m.after_time < horizon_of(q->n, q->g).time)
		global_ask_refuse(q, global_ask_is_current(q) ? RESULT_EXPIRED_ITERATOR : RESULT_STALE_SCHEMA, NULL);
	else if (m.after_time > group_stored(q->g)->clock)
		refuse_unapplied(q, m.after_time);
	else
		read_changes(&witnessed, &(struct msg_global_changes){ m.after_time, m.after_n, m.bytes_max });
}

/* --- scans -------------------------------------------------------------------------------------------------------- */

/* A tombstone always passes: that of an expired item has the item's version, whichever region wrote it, and when. */
static bool passes(const struct msg_global_scan *m, struct item_version v)
{
	return v.deleted || ((m->origin == 0 || v.region == m->origin) && v.time > m->since);
}

static bool is_past(struct bytes key, struct bytes end)
{
	return end.n > 0 && bytes_cmp(key, end) >= 0;
}

/* False: a stored row is malformed, or a read has missed.  next stays empty at the end of the range. */
static bool scan_rows(const struct global_request *q, const struct msg_global_scan *m, struct buf *rows,
                      struct buf *next)
{
	size_t bytes = 0, bytes_max = service_limit(m->bytes_max, BYTES_MAX);
	unsigned count = 0;
	struct row_iter it;

	row_iter_open(&it, q->n, q->g, q->m.key, m->to, false, group_chosen(q->g));
	while (row_iter_next_or_tombstone(&it) && !is_past(it.key, m->to) && !is_past(it.key, group_high(q->g))) {
		struct item_version v = it.image.item_version;

		if (key_is_system(it.key) && !it.deleted)
			continue;
		if (count >= ROWS_MAX || bytes >= bytes_max) {
			buf_bytes(next, it.key);
			break;
		}
		count += it.deleted ? STORE_STEP_TOMBSTONES : 1;
		bytes += it.key.n + it.item.n;
		if (!it.deleted && key_local(it.key) == 0 && passes(m, v))
			MSG_LIST_PUT(rows, global_row,
			             (&(struct msg_global_row){ it.key, it.item, v.time, v.region, it.image.time }),
			             MSG_VERSION);
	}
	row_iter_close(&it);
	return !it.bad && !attempt_missed(q->n);
}

void global_read_scan(const struct global_request *q)
{
	struct buf rows = { 0 }, next = { 0 };
	struct msg_global_scan m;

	if (!msg_get_global_scan(q->m.body, &m, MSG_VERSION)) {
		global_ask_refuse(q, RESULT_INVALID, SERVICE_BAD_REQUEST);
		return;
	}
	heat_claim(q->n, q->g, HEAT_LEADING);
	heat_touch(q->n, q->m.key);
	if (scan_rows(q, &m, &rows, &next))
		send_page(q, GLOBAL_WHEN_LEASED,
		          &(struct msg_global_page){
				  .rows = buf_view(&rows), .more = next.n > 0, .next_key = buf_view(&next) });
	else if (!attempt_missed(q->n))
		global_ask_refuse(q, RESULT_INTERNAL, SERVICE_BAD_ROW);
	buf_fini(&rows);
	buf_fini(&next);
}
