#include "env/reply.h"

#include <stdlib.h>

#include "base/mem.h"

struct reply_request {
	TAILQ_ENTRY(reply_request) all;
	uint64_t conn, rid;
	uint64_t before;   /* so many events were recorded before it arrived */
	uint64_t last;     /* the last event for which it waits */
	uint64_t until_ms; /* 0: `last` is not known yet */
	/* NULL while the handler is at work */
	void (*resume)(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes saved);
	struct bytes saved; /* owned */
};

static void send_reply(struct autoadmin *a, uint64_t conn, uint64_t rid, unsigned type, struct bytes message)
{
	if (conn != 0 && !a->stopping)
		a->env.reply(a->env.ctx, conn, rid, type, message);
}

static void send_admin_done(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes message)
{
	send_reply(a, conn, rid, MSG_admin_done, message);
}

/* --- waiting for events ------------------------------------------------------------------------------------------- */

void reply_init(struct autoadmin *a)
{
	TAILQ_INIT(&a->replies->requests);
}

static void add_request(struct autoadmin *a, const struct reply_request *like)
{
	struct reply_request *q = mem_copy(like, sizeof *like);

	TAILQ_INSERT_TAIL(&a->replies->requests, q, all);
}

void reply_expect(struct autoadmin *a, uint64_t conn, uint64_t rid)
{
	if (conn != 0) /* handlers may leave out the response if there is no client */
		add_request(a, &(struct reply_request){ .conn = conn, .rid = rid, .before = a->replies->recorded });
}

void reply_after_events(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes saved,
                        void (*resume)(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes saved))
{
	add_request(a,
	            &(struct reply_request){ .conn = conn, .rid = rid, .resume = resume, .saved = bytes_copy(saved) });
}

static struct reply_request *find_expected(struct autoadmin *a, uint64_t conn, uint64_t rid)
{
	struct reply_request *q;

	TAILQ_FOREACH(q, &a->replies->requests, all)
		if (q->conn == conn && q->rid == rid && q->resume == NULL)
			return q;
	return NULL;
}

bool reply_flush(struct autoadmin *a)
{
	struct replies *s = a->replies;
	struct reply_request *q, *next;
	bool awaited = false;

	for (q = TAILQ_FIRST(&s->requests); q != NULL; q = next) {
		next = TAILQ_NEXT(q, all);
		if (q->until_ms == 0)
			q->last = s->recorded > q->before ? s->recorded : 0;
		if (q->until_ms == 0 && q->resume != NULL)
			q->until_ms = s->recorded_at + REPLY_EVENTS_MS;
		/* Events are written while their handler is still at work, so CreateTable hardly takes longer. */
		if (q->resume == NULL || (q->last > s->written && a->now < q->until_ms)) {
			awaited |= q->last > s->written;
			continue;
		}
		TAILQ_REMOVE(&s->requests, q, all);
		q->resume(a, q->conn, q->rid, q->saved);
		free((void *)q->saved.p);
		free(q);
	}
	return awaited;
}

void reply_stop_waiting(struct autoadmin *a)
{
	a->replies->written = a->replies->recorded;
	reply_flush(a);
}

/* --- responses ---------------------------------------------------------------------------------------------------- */

void reply_admin(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r, const char *text, struct bytes body,
                 bool more)
{
	const struct msg_admin_done m = { (uint16_t)r, text != NULL ? bytes_str(text) : BYTES_NONE, more, body };
	struct reply_request *q = find_expected(a, conn, rid);
	struct buf b = { 0 };

	msg_put_admin_done(&b, &m, MSG_VERSION);
	if (q != NULL) {
		q->resume = send_admin_done;
		q->saved = bytes_copy(buf_view(&b));
	} else {
		send_admin_done(a, conn, rid, buf_view(&b));
	}
	buf_fini(&b);
}

void reply_result(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r, const char *text)
{
	reply_admin(a, conn, rid, r, text, BYTES_NONE, false);
}

void reply_refusal(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r, struct buf *why)
{
	buf_u8(why, '\0');
	reply_result(a, conn, rid, r, (const char *)why->p);
}

void reply_ok(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes body)
{
	if (body.n > REPLY_BYTES_MAX)
		reply_result(a, conn, rid, RESULT_LIMIT,
		             "the response would exceed 18 MiB, the size limit of a message");
	else
		reply_admin(a, conn, rid, RESULT_OK, NULL, body, false);
}

void reply_join(struct autoadmin *a, uint64_t conn, uint64_t rid, enum result r, const char *text, uint32_t incarnation)
{
	struct buf b = { 0 };

	msg_put_joined(&b, &(struct msg_joined){ (uint16_t)r, bytes_str(text), incarnation }, MSG_VERSION);
	send_reply(a, conn, rid, MSG_joined, buf_view(&b));
	buf_fini(&b);
}
