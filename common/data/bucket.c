#include "data/bucket.h"

static int64_t most(const struct bucket *b)
{
	return (int64_t)(b->rate * BUCKET_BURST_S * 1000);
}

static int64_t least(const struct bucket *b)
{
	return -(int64_t)(b->rate * BUCKET_DEBT_S * 1000);
}

static void bound(struct bucket *b)
{
	if (b->level > most(b))
		b->level = most(b);
	if (b->level < least(b))
		b->level = least(b);
}

uint64_t bucket_rate(uint64_t units)
{
	return (units < BUCKET_UNITS_MAX ? units : BUCKET_UNITS_MAX) * BUCKET_RATE_UNIT;
}

struct bucket bucket_full(uint64_t rate, uint64_t now_ms)
{
	struct bucket b = { .rate = rate, .from_ms = now_ms };

	b.level = most(&b);
	return b;
}

void bucket_fill(struct bucket *b, uint64_t now_ms)
{
	const uint64_t long_ms = (BUCKET_BURST_S + BUCKET_DEBT_S) * 1000;        /* fills any bucket, and does not overflow */
	uint64_t ms = now_ms > b->from_ms ? now_ms - b->from_ms : 0;

	if (ms == 0)
		return;
	b->level += (int64_t)(b->rate * (ms < long_ms ? ms : long_ms));
	b->from_ms = now_ms;
	bound(b);
}

void bucket_change(struct bucket *b, uint64_t rate, uint64_t now_ms)
{
	bucket_fill(b, now_ms);
	b->rate = rate;
	bound(b);
}

void bucket_charge(struct bucket *b, int64_t cost)
{
	b->level -= cost;
	bound(b);
}
