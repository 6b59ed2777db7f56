#include "route/pause.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"

struct pause {
	uv_timer_t timer;
	void (*then)(void *arg);
	void *arg;
};

static void on_closed(uv_handle_t *h)
{
	free(h->data);
}

static void on_end(uv_timer_t *t)
{
	struct pause *p = t->data;

	uv_close((uv_handle_t *)t, on_closed);
	p->then(p->arg);
}

struct pause *pause_for(uv_loop_t *loop, uint64_t ms, void (*then)(void *arg), void *arg)
{
	struct pause *p = mem_new(sizeof *p);

	p->then = then;
	p->arg = arg;
	uv_timer_init(loop, &p->timer);
	p->timer.data = p;
	uv_timer_start(&p->timer, on_end, ms, 0);
	return p;
}

void pause_cancel(struct pause *p)
{
	uv_close((uv_handle_t *)&p->timer, on_closed);
}

uint64_t pause_stretch(uint64_t backoff_ms, unsigned retrying)
{
	return MIN(backoff_ms * (1 + retrying / PAUSE_CROWD), PAUSE_STRETCHED_MS_MAX);
}
