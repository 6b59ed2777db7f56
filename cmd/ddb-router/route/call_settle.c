/*
 * With --any-key, writes are answered when the global indexes have them: tests that were written for emulators query an
 * index right after a put.  The leader of the item's group knows when that is so.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "proto/msg.h"
#include "route/call.h"

#define WAIT_MS 5000 /* enough for a change of leaders, and for a machine that is busy */

struct settle {
	struct router *r;
	struct call_request q; /* as the caller made it; the key is owned */
	struct bytes answer;   /* owned */
};

static void encode(void *arg, const struct route_table *t, const struct route_part *p, unsigned version,
                   struct buf *out)
{
	struct settle *s = arg;

	s->q.encode(s->q.arg, t, p, version, out);
}

static bool whole(void *arg, const struct route_part *p)
{
	struct settle *s = arg;

	return s->q.whole == NULL || s->q.whole(s->q.arg, p);
}

static void finish(struct settle *s, enum result result, struct route_table *t, struct bytes body)
{
	s->q.done(s->q.arg, result, t, body);
	free((void *)s->answer.p);
	free((void *)s->q.key.p);
	free(s);
}

/* The indexes have the write, or time is over.  The write itself was carried out in any case. */
static void settled(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct settle *s = arg;

	(void)result;
	(void)body;
	finish(s, RESULT_OK, t, s->answer);
}

static void encode_wait(void *arg, const struct route_table *t, const struct route_part *p, unsigned version,
                        struct buf *out)
{
	(void)arg;
	(void)t;
	msg_put_index_wait(out, &(struct msg_index_wait){ .group = p->group }, version);
}

static void written(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct settle *s = arg;

	if (result != RESULT_OK) {
		finish(s, result, t, body);
		return;
	}
	s->answer = bytes_copy(body);
	call_start(s->r, t,
	           &(struct call_request){ .kind = CALL_READ_LEADER,
	                                   .type = MSG_index_wait,
	                                   .key = s->q.key,
	                                   .deadline_ms = clock_ms() + WAIT_MS,
	                                   .encode = encode_wait,
	                                   .done = settled,
	                                   .arg = s });
}

struct call_request call_settle(struct router *r, const struct route_table *t, const struct call_request *q)
{
	bool writes = q->type == MSG_write || q->type == MSG_tx_finish;
	struct call_request out = *q;
	struct settle *s;

	if (!r->guard.any_key || !writes || t->indexes.n == t->indexes.locals)
		return out;
	s = mem_new(sizeof *s);
	*s = (struct settle){ .r = r, .q = *q };
	s->q.key = bytes_copy(q->key);
	out.encode = encode;
	out.whole = whole;
	out.done = written;
	out.arg = s;
	return out;
}
