/*
 * With --any-key, writes are answered when the global indexes have them: tests that were written for emulators query an
 * index right after a put.  The leader of the item's group knows when that is so.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "proto/msg.h"
#include "route/call.h"

#define WAIT_MS 5000 /* enough for a failover on a busy machine */

struct index_wait {
	struct router *r;
	struct call_request q; /* as the caller made it; the key is owned */
	struct bytes answer;   /* owned */
};

static void encode_wrapped(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	struct index_wait *s = arg;

	s->q.encode(s->q.arg, t, p, out);
}

static bool is_whole(void *arg, const struct route_part *p)
{
	struct index_wait *s = arg;

	return s->q.whole(s->q.arg, p);
}

static void finish_wait(struct index_wait *s, enum result result, struct route_table *t, struct bytes body)
{
	s->q.done(s->q.arg, result, t, body);
	free((void *)s->answer.p);
	free((void *)s->q.key.p);
	free(s);
}

/* The indexes have the write, or the wait has timed out.  The write itself succeeded in either case. */
static void on_indexes_updated(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct index_wait *s = arg;

	(void)result;
	(void)body;
	finish_wait(s, RESULT_OK, t, s->answer);
}

static void encode_wait(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	(void)arg;
	(void)t;
	msg_put_index_wait(out, &(struct msg_index_wait){ .group = p->group }, MSG_VERSION);
}

static void on_written(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct index_wait *s = arg;

	if (result != RESULT_OK || msg_is_indexed(s->q.type, body)) {
		finish_wait(s, result, t, body);
		return;
	}
	s->answer = bytes_copy(body);
	call_start(s->r, t,
	           &(struct call_request){ .kind = CALL_READ_LEADER,
	                                   .type = MSG_index_wait,
	                                   .key = s->q.key,
	                                   .deadline_ms = clock_ms() + WAIT_MS,
	                                   .encode = encode_wait,
	                                   .done = on_indexes_updated,
	                                   .arg = s });
}

struct call_request call_index_wait(struct router *r, const struct route_table *t, const struct call_request *q)
{
	bool writes = msg_is_write(q->type) && q->type != MSG_tx_prepare; /* a prepare changes no item */
	struct call_request out = *q;
	struct index_wait *s;

	if (!r->origin_check.any_key || !writes || t->indexes.n == t->indexes.locals)
		return out;
	s = mem_new(sizeof *s);
	*s = (struct index_wait){ .r = r, .q = *q };
	s->q.key = bytes_copy(q->key);
	out.encode = encode_wrapped;
	out.whole = q->whole != NULL ? is_whole : NULL;
	out.done = on_written;
	out.arg = s;
	return out;
}
