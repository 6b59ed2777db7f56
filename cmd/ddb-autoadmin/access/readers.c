#include "access/readers.h"

#include <stdlib.h>
#include <string.h>

#include "access/records.h"
#include "base/mem.h"
#include "catalogue/lease.h"
#include "env/reply.h"

#define PAGE_BYTES ((size_t)256 << 10) /* a page of this size takes no further record */

struct reader {
	uint64_t conn, rid;
	bool waiting;
	struct msg_access_read after; /* its last read */
	uint64_t until;               /* waiting: then it is answered.  Else: then it is taken to be gone */
};

struct held_answer {
	uint64_t conn, rid;
	uint64_t number; /* news.h */
	uint64_t until;
};

/* The epoch alone would not do: a recovered catalogue begins with the first epoch again. */
static uint64_t history(struct autoadmin *a)
{
	if (a->readers->history == 0)
		a->readers->history = (a->env.wall_us(a->env.ctx) << 12 ^ a->lease->epoch) | (uint64_t)1 << 63;
	return a->readers->history;
}

static bool can_go_on(struct autoadmin *a, const struct msg_access_read *after)
{
	return after->history == history(a) && after->last_note >= a->records->news.forgotten &&
	       after->last_note <= a->records->news.last && after->last_record <= after->last_note;
}

static bool has_news_up_to(struct autoadmin *a, const struct msg_access_read *after, uint64_t number)
{
	return can_go_on(a, after) && after->last_record >= number;
}

static void send_page(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_access_read *after)
{
	struct msg_access_page p = { .history = history(a),
		                     .last_note = a->records->news.last,
		                     .whole = !can_go_on(a, after),
		                     .version = a->records->state.version,
		                     .fingerprint = bytes_str(a->records->state.fingerprint) };
	const struct autoadmin_record *r = records_after(a, p.whole ? 0 : after->last_record);
	struct buf notes = { 0 }, records = { 0 }, body = { 0 };

	if (!p.whole)
		news_put(&a->records->news, after->last_note, &notes);
	for (; r != NULL && records.n < PAGE_BYTES; r = r->hh.next)
		buf_lenbytes(&records, r->item);
	p.last_record = r != NULL ? r->number - 1 : a->records->news.last;
	p.notes = buf_view(&notes);
	p.records = buf_view(&records);
	msg_put_access_page(&body, &p, MSG_VERSION);
	reply_admin(a, conn, rid, RESULT_OK, NULL, buf_view(&body), r != NULL);
	buf_fini(&notes);
	buf_fini(&records);
	buf_fini(&body);
}

/* A router takes an answer as proof that its copy is fresh, so one whose lease has run out must not give it. */
static void answer_reader(struct autoadmin *a, struct reader *r)
{
	if (lease_active(a))
		send_page(a, r->conn, r->rid, &r->after);
	else
		reply_result(a, r->conn, r->rid, RESULT_NOT_READY, NULL);
	r->waiting = false;
	r->until = a->now + READERS_LAG_MS;
}

/* NULL: there are too many. */
static struct reader *reader_of(struct readers *all, uint64_t conn)
{
	for (size_t i = 0; i < all->n; i++)
		if (all->v[i].conn == conn)
			return &all->v[i];
	if (all->n == REPLY_CLIENTS_MAX)
		return NULL;
	MEM_PUSH(all->v, all->n, (struct reader){ .conn = conn });
	return &all->v[all->n - 1];
}

void readers_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                     const struct msg_access_read *q)
{
	struct reader *r;

	(void)m;
	if (!q->wait) {
		send_page(a, conn, rid, q);
		return;
	}
	r = reader_of(a->readers, conn);
	if (r == NULL) {
		reply_result(a, conn, rid, RESULT_OVERLOADED, "too many routers follow this autoadmin");
		return;
	}
	if (r->waiting)
		answer_reader(a, r);
	*r = (struct reader){ conn, rid, true, *q, a->now + ACCESS_WAIT_MS };
	if (!has_news_up_to(a, q, a->records->news.last))
		answer_reader(a, r);
}

void readers_note_table(struct autoadmin *a, struct bytes name, uint64_t version)
{
	if (a->records->state.version != 0)
		news_add(&a->records->news, &(struct msg_access_note){ ACCESS_NOTE_TABLE, name, version, BYTES_NONE });
}

/* --- answers to changes ------------------------------------------------------------------------------------------- */

void readers_answer_when_told(struct autoadmin *a, uint64_t conn, uint64_t rid)
{
	struct readers *all = a->readers;

	if (all->nheld == READERS_HELD_MAX)
		reply_result(a, conn, rid, RESULT_OK, NULL);
	else
		MEM_PUSH(all->held, all->nheld,
		         (struct held_answer){ conn, rid, a->records->news.last, a->now + READERS_LAG_MS });
}

static bool is_due(struct autoadmin *a, const struct held_answer *h)
{
	for (size_t i = 0; i < a->readers->n && a->now < h->until; i++)
		if (!has_news_up_to(a, &a->readers->v[i].after, h->number))
			return false;
	return true;
}

static void send_due_answers(struct autoadmin *a)
{
	struct readers *all = a->readers;
	size_t sent = 0;

	for (; sent < all->nheld && is_due(a, &all->held[sent]); sent++)
		reply_result(a, all->held[sent].conn, all->held[sent].rid, RESULT_OK, NULL);
	if (sent == 0)
		return;
	all->nheld -= sent;
	memmove(all->held, all->held + sent, all->nheld * sizeof *all->held);
}

/* --- turns -------------------------------------------------------------------------------------------------------- */

void readers_flush(struct autoadmin *a)
{
	struct readers *all = a->readers;

	for (size_t i = 0; i < all->n && all->told != a->records->news.last; i++)
		if (all->v[i].waiting && !has_news_up_to(a, &all->v[i].after, a->records->news.last))
			answer_reader(a, &all->v[i]);
	all->told = a->records->news.last;
	send_due_answers(a);
}

void readers_tick(struct autoadmin *a)
{
	struct readers *all = a->readers;

	for (size_t i = all->n; i-- > 0;) {
		if (a->now < all->v[i].until)
			continue;
		if (all->v[i].waiting)
			answer_reader(a, &all->v[i]);
		else
			all->v[i] = all->v[--all->n];
	}
	send_due_answers(a);
}

void readers_end(struct autoadmin *a)
{
	struct readers *all = a->readers;

	for (size_t i = 0; i < all->n; i++)
		if (all->v[i].waiting)
			reply_result(a, all->v[i].conn, all->v[i].rid, RESULT_NOT_READY, NULL);
	all->n = 0;
	send_due_answers(a);
	free(all->v);
	free(all->held);
	*all = (struct readers){ 0 };
}
