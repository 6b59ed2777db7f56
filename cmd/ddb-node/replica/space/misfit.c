#include "replica/space/misfit.h"

#include <sys/param.h>

#define LAPSE_US 600000000ull /* it doubles with each failure */
#define FAILURES_MAX 16u
#define BYTES_MAX 1e18

void misfit_begin(struct misfit *m, uint64_t spare)
{
	*m = (struct misfit){ .spare = spare, .got = 1, .failures = m->failures };
}

void misfit_fail(struct misfit *m, uint64_t now_us)
{
	m->until = now_us + (LAPSE_US << m->failures);
	m->failures += m->failures < FAILURES_MAX;
	m->size = m->size_then = 0;
}

void misfit_set_size(struct misfit *m, uint64_t size)
{
	m->size = size;
	if (m->size_then == 0)
		m->size_then = size;
}

/* Other writers may have taken the room, so only repeated failures prove that rows grow on the disk. */
static double on_disk(const struct misfit *m, double size)
{
	return m->until == 0 ? size : size * MIN((double)m->spare / (double)m->got, 1u << (m->failures - 1));
}

/* The snapshot was larger than the part that came, whatever the leader has said. */
static double snapshot_size(const struct misfit *m)
{
	double least = m->until == 0 ? 0 : (double)m->got * 9 / 8;

	return m->size_then == 0 ? least : (double)m->size * MAX(1, least / (double)m->size_then);
}

uint64_t misfit_needs(const struct misfit *m, uint64_t now_us)
{
	return now_us < m->until ? (uint64_t)MIN(on_disk(m, snapshot_size(m)), BYTES_MAX) : 0;
}

bool misfit_fits_instead(const struct misfit *m, uint64_t own, uint64_t spare, double margin)
{
	return m->size > 0 && on_disk(m, snapshot_size(m)) * (1 + margin) < on_disk(m, (double)own) + (double)spare;
}
