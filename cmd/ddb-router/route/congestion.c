#include "route/congestion.h"

#include <sys/param.h>

bool congestion_admits(const struct congestion *c)
{
	return c->limit == 0 || c->in_flight < c->limit + c->useful / CONGESTION_GROWTH;
}

void congestion_sent(struct congestion *c)
{
	c->in_flight++;
}

void congestion_ended(struct congestion *c)
{
	c->in_flight--;
	c->useful++;
}

/* A request that was sent before the last cut says nothing about the present limit. */
void congestion_wasted(struct congestion *c, uint64_t sent_ms, uint64_t now_ms)
{
	if (sent_ms > c->cut_ms) {
		c->limit = MAX(c->in_flight / CONGESTION_CUT, CONGESTION_LIMIT_MIN);
		c->cut_ms = now_ms;
		c->useful = 0;
	}
	c->in_flight--;
}

void congestion_wait(struct congestion *c, struct congestion_waiter *w)
{
	LIST_INSERT_HEAD(&c->waiting, w, link);
}

void congestion_leave(struct congestion_waiter *w)
{
	LIST_REMOVE(w, link);
}

struct congestion_waiter *congestion_pop(struct congestion *c)
{
	struct congestion_waiter *w = LIST_FIRST(&c->waiting);

	if (w == NULL || !congestion_admits(c))
		return NULL;
	congestion_leave(w);
	return w;
}
