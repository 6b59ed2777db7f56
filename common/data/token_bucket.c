#include "data/token_bucket.h"

static int64_t most(const struct token_bucket *b)
{
	return (int64_t)(b->rate * TOKEN_BUCKET_BURST_S * 1000);
}

static int64_t least(const struct token_bucket *b)
{
	return -(int64_t)(b->rate * TOKEN_BUCKET_DEBT_S * 1000);
}

static void bound(struct token_bucket *b)
{
	if (b->level > most(b))
		b->level = most(b);
	if (b->level < least(b))
		b->level = least(b);
}

uint64_t token_bucket_rate(uint64_t units)
{
	return (units < TOKEN_BUCKET_UNITS_MAX ? units : TOKEN_BUCKET_UNITS_MAX) * TOKEN_BUCKET_RATE_UNIT;
}

struct token_bucket token_bucket_full(uint64_t rate, uint64_t now_ms)
{
	struct token_bucket b = { .rate = rate, .from_ms = now_ms };

	b.level = most(&b);
	return b;
}

void token_bucket_refill(struct token_bucket *b, uint64_t now_ms)
{
	/* long enough to refill any token bucket, and short enough not to overflow */
	const uint64_t long_ms = (TOKEN_BUCKET_BURST_S + TOKEN_BUCKET_DEBT_S) * 1000;
	uint64_t ms = now_ms > b->from_ms ? now_ms - b->from_ms : 0;

	if (ms == 0)
		return;
	b->level += (int64_t)(b->rate * (ms < long_ms ? ms : long_ms));
	b->from_ms = now_ms;
	bound(b);
}

void token_bucket_change(struct token_bucket *b, uint64_t rate, uint64_t now_ms)
{
	token_bucket_refill(b, now_ms);
	b->rate = rate;
	bound(b);
}

void token_bucket_charge(struct token_bucket *b, int64_t cost)
{
	b->level -= cost;
	bound(b);
}
