/* Serves the readers of a table's stream from the group's change log. */
#include "service/service_impl.h"

#define BYTES_MAX (1u << 20) /* of one answer: other requests wait meanwhile */
#define CHANGES_MAX 10000u

static void send_stream_page(struct node *n, const struct group *g, uint64_t conn, uint64_t rid,
                             const struct change_log_page *p)
{
	struct buf partition = { 0 };

	group_partition(g, &partition);
	TURN_ANSWER(n, conn, rid, 0, changes_page,
	            &(struct msg_changes_page){
			    .result = RESULT_OK,
			    .partition = buf_view(&partition),
			    .changes = buf_view(&p->changes),
			    .next_time = p->next_time,
			    .next_n = p->next_n,
			    .oldest_time = p->oldest,
			    .oldest_n = p->oldest_n,
			    .lost_time = p->lost_time,
			    .more = p->more,
			    .ended = p->ended,
			    .missed = (uint8_t)p->missed,
		    });
	buf_fini(&partition);
}

/*
 * Only a leader with a lease may name the newest position.  The reader will probably want the changes up to there next,
 * so they are applied at once.
 */
static void send_newest(struct node *n, struct group *g, uint64_t conn, uint64_t rid)
{
	struct msg_changes_page page = { .result = RESULT_OK, .next_n = UINT16_MAX };
	struct buf out = { 0 }, partition = { 0 };

	if (!group_leads(g)) {
		reply_refuse(n, g, conn, rid, MSG_changes_page, RESULT_NOT_LEADER, NULL);
		return;
	}
	group_hurry(n, g);
	page.next_time = group_chosen_time(n, g);
	group_partition(g, &partition);
	page.partition = buf_view(&partition);
	msg_put_changes_page(&out, &page, MSG_VERSION);
	reply_when_leased(n, g, 0, conn, rid, MSG_changes_page, buf_view(&out));
	buf_fini(&partition);
	buf_fini(&out);
}

/*
 * Any replica may return the changes that it has, however stale it is.  Only "there is nothing new" needs a fresh
 * replica.
 */
static bool is_news(const struct msg_changes *m, const struct change_log_page *p)
{
	return p->changes.n > 0 || p->ended || p->next_time > m->after_time;
}

static bool is_fresh(struct node *n, struct group *g)
{
	fresh_renew(n, g);
	return fresh_is(n, g);
}

static void answer_reader(struct node *n, struct group *g, uint64_t conn, uint64_t rid, const struct msg_changes *m,
                          const struct change_log_page *p)
{
	if (is_news(m, p) || is_fresh(n, g)) {
		heat_claim(n, g, HEAT_READING);
		send_stream_page(n, g, conn, rid, p);
	} else {
		reply_pass_on(n, g, conn, rid, MSG_changes_page);
	}
}

void stream_read(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct change_log_page page = { 0 };
	struct msg_changes m;
	struct group *g;

	if (!msg_get_changes(body, &m, MSG_VERSION)) {
		reply_refuse(n, NULL, conn, rid, MSG_changes_page, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	g = replica_find(n, m.group);
	if (g == NULL || !group_is_ready(g) || group_table(g) != m.table)
		reply_refuse(n, NULL, conn, rid, MSG_changes_page, RESULT_NO_GROUP, NULL);
	else if (!group_answers(g))
		reply_refuse(n, g, conn, rid, MSG_changes_page, RESULT_NOT_LEADER, NULL);
	else if (m.after_time == UINT64_MAX)
		send_newest(n, g, conn, rid);
	else if (!change_log_read(n, g,
	                          &(struct change_log_query){
					  m.stream, m.after_time, m.after_n, service_limit(m.limit, CHANGES_MAX),
					  service_limit(m.bytes_max, BYTES_MAX), CHANGE_LOG_FOR_STREAM },
	                          &page))
		reply_refuse(n, g, conn, rid, MSG_changes_page, RESULT_NOT_READY, "the stream has not begun here");
	else if (!attempt_missed(n))
		answer_reader(n, g, conn, rid, &m, &page);
	buf_fini(&page.changes);
}
