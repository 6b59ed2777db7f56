#include "calls/call.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"

#define ADMIN_MS 3000 /* longer than autoadmin waits for memds and nodes after a change */

struct call {
	UT_hash_handle hh;
	uint64_t id;
	void (*done)(void *arg, const struct call_end *e);
	void *arg;
};

void call_start(struct call_table *t, const struct env_call *c, void (*done)(void *arg, const struct call_end *e),
                void *arg)
{
	struct call *call = mem_new(sizeof *call);
	struct env_call numbered = *c;

	*call = (struct call){ .id = ++t->last_id, .done = done, .arg = arg };
	HASH_ADD(hh, t->open, id, sizeof call->id, call);
	numbered.id = call->id;
	t->env.call(t->env.ctx, &numbered);
}

void call_end(struct call_table *t, uint64_t id, const struct call_end *e)
{
	struct call *call;

	HASH_FIND(hh, t->open, &id, sizeof id, call);
	if (call == NULL)
		return;
	HASH_DEL(t->open, call);
	call->done(call->arg, e);
	free(call);
}

void call_end_all(struct call_table *t)
{
	while (t->open != NULL)
		call_end(t, t->open->id, &(struct call_end){ .result = RESULT_UNAVAILABLE });
}

void call_admin(struct call_table *t, enum env_target target, struct admin_request request,
                void (*done)(void *arg, const struct call_end *e), void *arg)
{
	struct env_call c = { .target = target, .type = MSG_admin, .timeout_ms = ADMIN_MS };
	struct buf out = { 0 };

	admin_put(&out, &request);
	c.body = buf_view(&out);
	call_start(t, &c, done, arg);
	buf_fini(&out);
}

struct msg_admin_done call_admin_answer(const struct call_end *e)
{
	struct msg_admin_done m;

	if (e->type == MSG_admin_done && msg_get_admin_done(e->body, &m, MSG_VERSION) &&
	    (m.result != RESULT_NOT_READY || m.text.n > 0))
		return m;
	return (struct msg_admin_done){ .result = RESULT_UNAVAILABLE,
		                        .text = BYTES_LIT("no active autoadmin answers") };
}
