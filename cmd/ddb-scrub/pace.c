#include "pace.h"

bool pace_begin(struct pace *p, uint64_t now)
{
	bool over = p->began == 0 || ((p->done >= p->total || p->ended) && now >= p->began + p->interval);

	/* If the clock was set back, a new pass begins. */
	if (!over && p->began <= now)
		return false;
	/* Passes begin one interval apart, unless a whole interval was missed. */
	if (p->began > 0 && p->interval > 0 && now < p->began + 2 * p->interval && p->began <= now)
		p->began += p->interval;
	else
		p->began = now;
	p->done = 0;
	p->ended = false;
	return true;
}

bool pace_due(const struct pace *p, uint64_t now)
{
	uint64_t passed = now > p->began ? now - p->began : 0;

	if (p->done >= p->total)
		return false;
	return p->done == 0 || passed >= p->interval ||
	       (double)p->done < (double)p->total * ((double)passed / (double)p->interval);
}

uint64_t pace_finish(const struct pace *p, uint64_t now)
{
	uint64_t end = p->began + p->interval, passed = now > p->began ? now - p->began : 0;
	double whole;

	if (p->done >= p->total)
		return p->interval > 0 ? end : now;
	if (p->done == 0)
		return p->interval > 0 && now < end ? end : 0;
	whole = (double)passed * (double)p->total / (double)p->done;
	return p->interval > 0 && p->began + (uint64_t)whole < end ? end : p->began + (uint64_t)whole;
}
