#include "service/pressure.h"

#include <sys/param.h>

#include "proto/msg.h"

/*
 * A log that syncs small batches all the time is far from saturated, because more writes only make its batches larger.
 * So a sync counts by its size: half for this many bytes, and fully for many more.
 */
#define HALF_WEIGHT_BYTES (256u << 10)
/* A sync is counted when it ends, so a window may get more than its length.  One that hung gets no more than this. */
#define SYNC_SHARE_MAX 2.0

static double at_most(double v, double max)
{
	return v < max ? v : max;
}

void pressure_smooth(double *average, double value, const struct pressure_window *w)
{
	*average += (value - *average) * (double)w->us / (double)(w->us + PRESSURE_SMOOTH_US);
}

/* The kernel mostly stops a process at its quota while the loop waits for events, so that time looks idle. */
double pressure_share(const struct pressure_window *w, uint64_t work_us_max)
{
	double busy = (double)MIN(w->busy_us, work_us_max), limited = (double)MIN(w->cpu_us, work_us_max) * w->stretch;

	return at_most(MAX(busy, limited) / (double)w->us, 1);
}

static void add_window(struct pressure *p, const struct pressure_totals *t, const struct pressure_window *w)
{
	uint64_t syncs = t->syncs - p->totals.syncs, bytes = t->sync_bytes - p->totals.sync_bytes;
	double sync = at_most((double)(t->sync_us - p->totals.sync_us) / (double)w->us, SYNC_SHARE_MAX);
	double weight = bytes > 0 ? (double)bytes / (double)(bytes + syncs * HALF_WEIGHT_BYTES) : 0;

	pressure_smooth(&p->loop, pressure_share(w, UINT64_MAX), w);
	pressure_smooth(&p->sync, sync, w);
	pressure_smooth(&p->disk, sync * weight, w);
}

bool pressure_update(struct pressure *p, const struct pressure_totals *t, uint64_t now, struct pressure_window *ended)
{
	uint64_t us = now - p->from, idle_us = t->idle_us - p->totals.idle_us;
	bool begun = p->begun;

	if (begun && us < PRESSURE_WINDOW_US)
		return false;
	if (begun) {
		*ended = (struct pressure_window){ .us = us, .busy_us = us > idle_us ? us - idle_us : 0 };
		if (t->quota > 0 && p->totals.quota > 0) {
			ended->cpu_us = t->cpu_us - p->totals.cpu_us;
			ended->stretch = 1 / t->quota;
		}
		add_window(p, t, ended);
	}
	p->begun = true;
	p->from = now;
	p->totals = *t;
	return begun;
}

double pressure_of(const struct pressure *p)
{
	return at_most(p->disk > p->loop ? p->disk : p->loop, 1);
}

uint32_t pressure_millionths(double share)
{
	return (uint32_t)(at_most(share, 1) * MSG_PRESSURE_FULL);
}
