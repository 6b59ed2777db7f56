#include "disk/wal/wal_pace.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"

#define WEIGHT 16 /* the newest batch makes up one part in so many of the average */

/*
 * On a busy host most of a sync's time may be spent waiting for a processor, which is when the hand-overs to a thread
 * cost most.  So the disk is judged by its fastest recent sync, not by the average.
 */
void wal_pace_note(struct wal_pace *p, uint64_t records, uint64_t took_us, uint64_t now_us)
{
	uint64_t distrust_us = took_us * WAL_PACE_DISTRUST_TIMES;

	p->took_us[p->syncs++ % WAL_PACE_KEPT] = took_us;
	p->records = (p->records * (WEIGHT - 1) + records * 1000) / WEIGHT;
	if (took_us <= WAL_PACE_FAST_US)
		p->credit = WAL_PACE_SLOW_SYNCS;
	else if (p->credit > 0)
		p->credit--;
	if (distrust_us > WAL_PACE_DISTRUST_US_MAX)
		distrust_us = WAL_PACE_DISTRUST_US_MAX;
	if (took_us >= WAL_PACE_STALL_US && now_us + distrust_us > p->trusted_at)
		p->trusted_at = now_us + distrust_us;
}

bool wal_pace_is_shared(const struct wal_pace *p)
{
	return p->records > WAL_PACE_FEW_RECORDS * 1000;
}

bool wal_pace_is_quick(const struct wal_pace *p, size_t bytes, uint64_t now_us)
{
	return p->credit > 0 && now_us >= p->trusted_at && bytes <= WAL_PACE_QUICK_BYTES;
}

uint64_t wal_pace_median_us(const struct wal_pace *p)
{
	size_t n = (size_t)MIN(p->syncs, WAL_PACE_KEPT);
	struct wal_pace sorted = *p;

	qsort(sorted.took_us, n, sizeof *sorted.took_us, mem_order_u64);
	return n < WAL_PACE_KEPT_MIN ? 0 : MAX(sorted.took_us[n / 2], 1);
}
