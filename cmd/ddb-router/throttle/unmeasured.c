#include "throttle/unmeasured.h"

#include "base/clock.h"
#include "calls/rpc_admin.h"
#include "data/scalable.h"

#define ANSWER_MS 10000

/* The next notice is the retry.  An autoadmin that does not know the verb scales nothing. */
static void ignore_answer(void *arg, enum result result, const struct msg_admin_done *m)
{
	(void)arg, (void)result, (void)m;
}

static void on_timer(uv_timer_t *t)
{
	const struct unmeasured *u = t->data;
	const struct rpc_admin_async notice = { .peer = u->autoadmin,
		                                .request = admin_unmeasured(),
		                                .deadline_ms = clock_ms() + ANSWER_MS };

	rpc_admin_send(&notice, ignore_answer, NULL);
}

void unmeasured_start(struct unmeasured *u, uv_loop_t *loop, struct net_peer *autoadmin)
{
	u->autoadmin = autoadmin;
	uv_timer_init(loop, &u->timer);
	u->timer.data = u;
	uv_timer_start(&u->timer, on_timer, SCALABLE_NOTICE_MS, SCALABLE_NOTICE_MS);
}

void unmeasured_stop(struct unmeasured *u)
{
	if (u->autoadmin != NULL)
		uv_close((uv_handle_t *)&u->timer, NULL);
}
