#include "disk/wal/wal_pace.h"

#define WEIGHT 16   /* the newest batch makes up one part in so many of a moving average */
#define SCALE 1000u /* averages are kept in thousandths */

static uint64_t moved(uint64_t average, uint64_t value)
{
	return (average * (WEIGHT - 1) + value * SCALE) / WEIGHT;
}

void wal_pace_note(struct wal_pace *p, uint64_t records, uint64_t took_us, uint64_t now_us)
{
	if (p->trusted_at == 0) {
		p->sync_us = took_us * SCALE;
		p->trusted_at = now_us;
	}
	p->records = moved(p->records, records);
	p->sync_us = moved(p->sync_us, took_us);
	if (took_us >= WAL_PACE_STALL_US)
		p->trusted_at = now_us + WAL_PACE_DISTRUST_US;
}

bool wal_pace_is_shared(const struct wal_pace *p)
{
	return p->records > WAL_PACE_FEW_RECORDS * SCALE;
}

bool wal_pace_is_quick(const struct wal_pace *p, size_t bytes, uint64_t now_us)
{
	return p->trusted_at != 0 && now_us >= p->trusted_at && p->sync_us <= WAL_PACE_FAST_US * SCALE &&
	       bytes <= WAL_PACE_QUICK_BYTES;
}
