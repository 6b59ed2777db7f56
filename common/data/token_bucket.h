/*
 * token_bucket: a token bucket of capacity units.  Capacity that was not used is kept for TOKEN_BUCKET_BURST_S seconds.
 * A request is let in while there is anything left, and its whole cost is taken, even if it is more than that: what it
 * reads is known only afterwards.  Such a debt is paid by the seconds that follow, but never by more than
 * TOKEN_BUCKET_DEBT_S of them.
 * Source: ATC'22 paper, section 4; developer guide, "Burst and adaptive capacity".
 * Does not: read a clock.
 *
 * Invariant: -TOKEN_BUCKET_DEBT_S * rate <= level <= TOKEN_BUCKET_BURST_S * rate.  Levels are in millionths of a unit,
 * rates in thousandths a second: so a rate is what comes in a millisecond.
 */
#ifndef COMMON_DATA_TOKEN_BUCKET_H
#define COMMON_DATA_TOKEN_BUCKET_H

#include <stdbool.h>
#include <stdint.h>

#define TOKEN_BUCKET_BURST_S 300
#define TOKEN_BUCKET_DEBT_S 30
#define TOKEN_BUCKET_UNIT 1000000          /* of a level */
#define TOKEN_BUCKET_RATE_UNIT 1000        /* of a rate */
#define TOKEN_BUCKET_UNITS_MAX 1000000000u /* a second; more is taken for so much */

struct token_bucket {
	uint64_t rate;
	int64_t level;
	uint64_t from_ms; /* the level is that of this time, which may be in the future: nothing comes until then */
};

uint64_t token_bucket_rate(uint64_t units); /* of units a second, bounded */
struct token_bucket token_bucket_full(uint64_t rate, uint64_t now_ms);
/* The level of now. */
void token_bucket_refill(struct token_bucket *b, uint64_t now_ms);
/* Another rate from now on; what is above the new bounds is lost. */
void token_bucket_change(struct token_bucket *b, uint64_t rate, uint64_t now_ms);
/* Take cost, or give it back if it is negative. */
void token_bucket_charge(struct token_bucket *b, int64_t cost);

#endif
