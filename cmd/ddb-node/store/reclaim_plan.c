#include "store/reclaim_plan.h"

#include <sys/param.h>

#define QUIET_DIVISOR 8 /* a quiet store changes by at most this fraction of a unit */
/* A search reads about a 64th of the store, so it waits until it may find as much. */
#define SEARCH_DIVISOR 64
#define SEARCH_UNITS_MAX 32
#define SEARCH_DIVISOR_FULL 256
#define SWEEP_DIVISOR 2 /* a sweep ends at the latest when this fraction of the store has changed */

void reclaim_plan_tick(struct reclaim_plan *p, uint64_t changed, uint64_t unit)
{
	bool busy = changed > p->changed + unit / QUIET_DIVISOR;

	if (busy || ++p->ticks == RECLAIM_PLAN_QUIET_TICKS)
		*p = (struct reclaim_plan){ .quiet = !busy, .changed = changed };
}

void reclaim_plan_sweep(struct reclaim_sweep *w, const struct reclaim_facts *f)
{
	if (f->disk_full || (w->active && f->live < w->least_live))
		*w = (struct reclaim_sweep){ .active = true, .least_live = f->live, .changed = f->changed };
	else if (w->active && ++w->ticks >= RECLAIM_PLAN_DELETE_TICKS)
		w->active = !f->idle && f->changed < w->changed + f->weight / SWEEP_DIVISOR;
}

uint64_t reclaim_plan_search_bytes(uint64_t weight, uint64_t unit, bool sweeping)
{
	if (sweeping)
		return MIN((weight + unit) / SEARCH_DIVISOR_FULL, unit) + 1;
	return MIN((weight + unit) / SEARCH_DIVISOR, SEARCH_UNITS_MAX * unit) + 1;
}
